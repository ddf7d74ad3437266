#!/bin/sh
# layers.sh [ROOT]: fails if a file includes a header that layers.txt does not allow its folder.
# Includes are written from the root, so each line shows the folder that it reaches.
table=$(cd "$(dirname "$0")" && pwd)/layers.txt
cd "${1:-$(dirname "$0")/../..}" || exit 2

find ecc coord client server bench -name '*.[ch]' -exec awk '
function folder_of(path) { sub(/\/[^\/]*$/, "", path); return path }

function matches(pattern, path) {
    if (pattern ~ /\/\*$/) return index(path, substr(pattern, 1, length(pattern) - 1)) == 1
    return pattern == path || pattern == folder_of(path)
}

function is_allowed(header,    row, count, i, allowed) {
    if (folder_of(header) == folder_of(FILENAME)) return 1
    for (row in rows) {
        count = matches(row, FILENAME) ? split(rows[row], allowed) : 0
        for (i = 1; i <= count; i++) if (matches(allowed[i], header)) return 1
    }
    return 0
}

function refuse(why) { printf "%s:%d: %s: %s\n", FILENAME, FNR, $0, why; failed = 1 }

FILENAME == ARGV[1] { if ($2 == ":") { row = $1; $1 = $2 = ""; rows[row] = $0 }; next }
!/^[ \t]*#[ \t]*include/ { next }
/"/ { split($0, parts, "\""); if (!is_allowed(parts[2])) refuse("not allowed by layers.txt") }
FILENAME ~ /^(ecc|coord)\// && /<sherd\/sherd\.h>/ { refuse("the library is above this folder") }
FILENAME ~ /^coord\// && /<(sherd\/ecc\.h|zmq\.h|czmq\.h|pthread\.h|time\.h|sys\/|unistd\.h)/ {
    refuse("coord/ is pure: it has no socket, clock or thread")
}
FILENAME !~ /^(ecc|bench|client\/gateway\/s3\/auth)\// && /<(isa-l|erasure_code\.h|crc\.h)/ {
    refuse("only ecc/ and the checksums of S3 use ISA-L")
}
END { exit failed }' "$table" {} + >&2
