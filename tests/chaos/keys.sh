#!/bin/sh
# keys.sh [MINUTES]: a cluster that 'sherd cluster init' has set up passes the chaos test, and a
# capture of all its traffic holds no key or value. As a control, the same search finds both in the
# traffic of a cluster without keys. Needs root, tcpdump, and what run.sh needs.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../cluster/harness/lib.sh"
command -v tcpdump >/dev/null || { echo "no tcpdump"; exit 77; }

# What worker.c and events.c make. These are long enough not to occur by chance in encrypted bytes.
key='(hot|cold)-[0-9]+-[0-9]'
value='p[0-9]{2,}\.[0-9]{2,}/[0-9]{3,}\|'

capture() { # OPTION... of the chaos test
    "$(dirname "$0")/run.sh" --store lmdb --capture "$work/traffic" "$@" || exit
    bytes=$(wc -c <"$work/traffic")
    keys=$(LC_ALL=C grep -aoE "$key" "$work/traffic" | wc -l)
    values=$(LC_ALL=C grep -aoE "$value" "$work/traffic" | wc -l)
    echo "$bytes bytes were captured, with $keys keys and $values values"
    rm "$work/traffic"
}

echo '== without keys'
capture --security none --minutes 0.1
[ "$keys" -gt 100 ] || fail "the search finds no keys in plain traffic"
[ "$values" -gt 10 ] || fail "the search finds no values in plain traffic"
plain_bytes=$bytes

echo '== with keys'
capture --security keys --minutes "${1:-4}" --seed 4
[ "$bytes" -gt "$plain_bytes" ] || fail "too little was captured"
[ $((keys + values)) -eq 0 ] || fail "keys or values can be read on the network"
