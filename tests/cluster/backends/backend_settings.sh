#!/bin/sh
# An origin that the servers may not use is refused when it is set, and `cluster up` allows others.
. tests/cluster/harness/lib.sh

mkdir -p "$work/allowed/photos" "$work/other"
(umask 077 && echo '{"s3://known": {"endpoint": "http://127.0.0.1:1"}}' >"$work/origins.json")
expect 2 sherd cluster up --dir "$work/cluster" --origin-dirs "$work/missing"
says 'No such file'
cluster_up --nodes 3 --code 2+1 --origin-dirs "$work/allowed" \
    --origin-credentials "$work/origins.json"

expect 2 sherd ns create bad --origin redis://alice:s3cret@127.0.0.1
says 'must not contain credentials'
expect 2 sherd ns create bad --origin "file://$work/allowed/../other"
says "'..'"
for url in "file://$work/other" "file://$work/allowed/missing" s3://unknown; do
    if sherd ns create bad --origin "$url" >"$out" 2>"$err"; then fail "$url is accepted"; fi
    case $url in
    file:*) says "within the servers' origin_dirs" ;;
    *) says "the servers' origin_credentials" ;;
    esac
done
grep -q "not within the server's origin_dirs" "$cluster"/node-*.log || fail "no reason is logged"

expect 0 sherd ns create bucket --origin s3://known/path
expect 0 sherd ns create photos --origin "file://$work/allowed/photos"
if sherd ns set photos --origin "file://$cluster" >"$out" 2>"$err"; then fail "it is changed"; fi
says "within the servers' origin_dirs"
expect 0 sherd ns show photos
prints "$work/allowed/photos"
