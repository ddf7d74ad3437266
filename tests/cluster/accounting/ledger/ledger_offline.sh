#!/bin/sh
# `sherd ledger verify FILE` needs no cluster, and names the block that is changed, missing or moved.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
sherd=$(realpath "$sherd")
sample=$(realpath "$SHERD_BUILD/tests/ledger_sample")
cd "$work" || exit 2

verify() { "$sherd" ledger verify "$@"; }
from_pipe() { "$sample" | verify -; }

"$sample" >whole || fail "no sample"
"$sample" x >other || fail "no sample"
# Cuts the export into the files 0 to 3 as docs/ledger.md describes it, and prints the head.
head=$(
    python3 - <<'EOF'
import hashlib
rest, height, previous = open("whole", "rb").read(), 0, bytes(32)
while rest:
    size = int.from_bytes(rest[4:8], "little")
    block, rest = rest[:size], rest[size:]
    assert block[:4] == b"SLB1" and block[32:64] == previous
    assert int.from_bytes(block[16:24], "little") == height
    open(str(height), "wb").write(block)
    height, previous = height + 1, hashlib.sha256(block[:-64]).digest()
print(previous.hex())
EOF
) || fail "the export does not have the documented format"
authority=$(od -An -tx1 -j64 -N32 whole)

echo '== a sound export'
expect 0 verify whole
prints 'verified: 4 blocks'
prints "$head"
expect 0 verify whole --json --authority "$authority" --head "$(echo "$head" | tr a-f A-F)"
prints '"paid_in":1000,"operator":22'
prints '"name":"acme","id":1,"balance":873,"escrow":60'
expect 0 from_pipe

echo '== changed, missing and moved blocks'
cp 2 changed
printf X | dd of=changed bs=1 seek=100 conv=notrunc status=none
cat 0 1 changed 3 >bad
expect 7 verify bad
says 'block 2 was changed'
cat 0 2 3 >bad
expect 7 verify bad --json
prints '"block":1,"fault":"MISSING"'
cat 0 1 3 2 >bad
expect 7 verify bad
says 'block 2 is out of order'

echo '== a shortened or replaced ledger'
cat 0 1 2 >short
expect 7 verify short --head "$head"
says 'block 3 is missing'
expect 7 verify other --authority "$authority"
says 'another authority'

echo '== bad input'
: >empty
expect 7 verify empty
expect 7 verify "$sample"
says 'not a well-formed block'
expect 6 verify absent
expect 6 verify .
for pin in '' abcd "${head}00" "${head}z"; do
    expect 2 verify whole --head "$pin"
    says '64 hexadecimal digits'
done
