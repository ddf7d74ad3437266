#!/bin/sh
# s3_bench.sh: sherd-bench s3 counts what the server holds, and notices wrong bytes and listings.
. tests/cluster/s3/s3.sh

needs /usr/bin/aws
cluster_up --store disk
s3_up
bench() {
    "$SHERD_BUILD/bench/sherd-bench" s3 --endpoint "$S3_ENDPOINT" --depth 4 --duration 50ms "$@"
}

echo '== mistakes'
expect 2 bench --steps put,fetch
says "not 'fetch'"
expect 2 bench --bucket a/b
says --bucket
expect 2 bench --endpoint "127.0.0.1:$S3_PORT"
says http://
(AWS_SECRET_ACCESS_KEY=wrong && expect 1 bench && says SignatureDoesNotMatch) || exit 1
expect 1 bench --steps get
says NoSuchKey

echo '== the objects that it counts are there'
expect 0 bench --steps put --runs 1 --json
counted=$(sed 's/.*"objects":\([0-9]*\).*/\1/' "$out")
expect 0 aws s3 ls --recursive s3://sherd-bench
[ "$(grep -c ' 1024 put-' "$out")" -eq "$counted" ] || fail "there are not $counted objects"

echo '== all steps, with two pages and with large objects'
expect 0 bench --records 1001 --size 0 --runs 1 --json
[ "$(wc -l <"$out")" -eq 4 ] || fail "not one line for each step: $(cat "$out")"
expect 0 bench --records 1 --size 3MiB
prints '1 objects of 3145728 bytes, 4 in flight'
expect 0 bench --records 1 --size 3MiB --steps range,once --json
prints '"step":"range"'
prints '"step":"once","size":3145728,"records":1,"depth":4,"objects":1,'

echo '== one wrong byte, a short object and a missing key'
object=s3://sherd-bench/load-3145728-1/0000000000
expect 0 aws s3 cp $object "$work/changed"
head -c 3145727 "$work/changed" >"$work/short"
printf wrong | dd of="$work/changed" bs=1 seek=2000000 conv=notrunc status=none
for file in changed short; do
    expect 0 aws s3 cp "$work/$file" $object
    expect 1 bench --records 1 --size 3MiB --steps get
    says 'not the bytes that were stored'
done
expect 0 aws s3 rm s3://sherd-bench/load-0-1001/0000001000
expect 1 bench --records 1001 --size 0 --steps list
says 'does not have the keys'
