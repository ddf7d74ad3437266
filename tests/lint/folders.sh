#!/bin/sh
# folders.sh: fails if a folder has more than 36 C and shell files. Such a folder needs subfolders.
"$(dirname "$0")/sources.sh" | grep -v '\.py$' | awk -v limit=36 '
    { if (!sub(/\/[^\/]*$/, "")) $0 = "."; count[$0]++ }
    END {
        for (folder in count) if (count[folder] > limit) {
            printf "%s has %d source files; the limit is %d\n", folder, count[folder], limit
            failed = 1
        }
        exit failed || NR == 0
    }' >&2
