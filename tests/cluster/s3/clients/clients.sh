# shellcheck shell=sh disable=SC2154 # names of lib.sh and s3.sh
# clients.sh - round trips of a directory tree through unmodified S3 clients. Source it after s3.sh.
#
#   make_tree MIB FOLDER...   fills $tree with these folders, awkward names and a file of MIB MiB
#   with_aws, with_rclone, with_s3cmd, with_boto3 PYTHON
#                             each copies the tree to a new bucket and back, and compares
#   with_restic               backs it up, kills two servers, checks the backup and restores it
tree=$work/tree
copy=$work/copy
buckets=0

make_tree() {
    mkdir "$tree"
    head -c $(($1 * 1048576 + 1)) /dev/urandom >"$tree/large + odd.bin"
    shift
    cp -RL "$@" "$tree"
    mkdir -p "$tree/order/a" "$tree/a b+c/ü %2F/&"
    : >"$tree/empty"
    # A sync deletes good files unless the first five are listed in the order of their bytes.
    for name in order/a-b order/a.b order/a/b order/a0 order/A 'a b+c/ü %2F/&/deep' 'a b' a+b a%20b \
        100% 'q?x=1&y=2#z' '<tag>&amp;' "\"it's\"" 'a;b,c:d@e=f' '~!(x)*[y]{z}^|' 'back\slash' \
        ' leading' 'trailing ' .hidden dots... 日本語 😀 "$(printf 'e\314\201')" \
        "$(printf '%0200d' 7)"; do
        printf '%s\n' "$name" >"$tree/$name"
    done
}

new_bucket() {
    buckets=$((buckets + 1))
    bucket=tree-$buckets
    rm -rf "$copy"
    mkdir "$copy"
    echo "== $1, $S3_ENDPOINT"
}

is_equal() { diff -r "$tree" "${1:-$copy}" >&2 || fail "the tree came back changed"; }

# Gives a second sync one file to delete and one to replace.
add_stale() { echo stale >"$tree/order/a+stale"; }
change_tree() {
    rm "$tree/order/a+stale"
    echo more >>"$tree/a b"
}

with_aws() {
    new_bucket "$(aws --version)"
    add_stale
    expect 0 aws s3 mb "s3://$bucket"
    expect 0 aws s3 sync --no-progress "$tree" "s3://$bucket/up"
    change_tree
    expect 0 aws s3 sync --no-progress --delete --size-only --page-size 7 "$tree" "s3://$bucket/up"
    [ "$(wc -l <"$out")" -eq 2 ] || fail "the second sync did not do two things: $(cat "$out")"
    expect 0 aws s3 mv --recursive "s3://$bucket/up" "s3://$bucket/moved + on"
    expect 0 aws s3 sync "s3://$bucket/moved + on" "$copy"
    is_equal
    expect 0 aws s3 presign "s3://$bucket/moved + on/a+b"
    expect 0 curl -sf ${AWS_CA_BUNDLE:+--cacert "$AWS_CA_BUNDLE"} "$(cat "$out")"
    prints a+b
    expect 0 aws s3 rb --force "s3://$bucket"
}

# Its AWS library fails at the start if AWS_CA_BUNDLE is set.
run_rclone() {
    env -u AWS_CA_BUNDLE RCLONE_S3_ENDPOINT="$S3_ENDPOINT" rclone --config /dev/null \
        ${AWS_CA_BUNDLE:+--ca-cert "$AWS_CA_BUNDLE"} --s3-provider Other --s3-env-auth \
        --s3-upload-cutoff 5M --retries 1 --low-level-retries 1 "$@"
}

with_rclone() {
    new_bucket rclone
    add_stale
    expect 0 run_rclone sync "$tree" ":s3:$bucket/up"
    change_tree
    expect 0 run_rclone sync --s3-list-chunk 7 "$tree" ":s3:$bucket/up"
    expect 0 run_rclone check --fast-list "$tree" ":s3:$bucket/up"
    expect 0 run_rclone move --s3-copy-cutoff 5M ":s3:$bucket/up" ":s3:$bucket/moved"
    expect 0 run_rclone sync ":s3:$bucket/moved" "$copy"
    is_equal
    [ "$(stat -c %y "$tree/a+b")" = "$(stat -c %y "$copy/a+b")" ] || fail "a file's time was lost"
    expect 0 run_rclone purge ":s3:$bucket"
}

run_s3cmd() {
    tls=--no-ssl
    [ "$scheme" = http ] || tls="--ca-certs=$AWS_CA_BUNDLE"
    s3cmd --config /dev/null --host "127.0.0.1:$S3_PORT" --host-bucket "127.0.0.1:$S3_PORT" "$tls" \
        --multipart-chunk-size-mb 5 --stop-on-error "$@"
}

with_s3cmd() {
    new_bucket s3cmd
    add_stale
    expect 0 run_s3cmd mb "s3://$bucket"
    expect 0 run_s3cmd sync "$tree/" "s3://$bucket/up/"
    change_tree
    expect 0 run_s3cmd sync --delete-removed "$tree/" "s3://$bucket/up/"
    [ "$(grep -cE '^(upload|delete):' "$out")" -eq 2 ] || fail "the second sync: $(cat "$out")"
    expect 0 run_s3cmd cp "s3://$bucket/up/a+b" "s3://$bucket/copied"
    expect 0 run_s3cmd info "s3://$bucket/copied"
    prints "$(md5sum <"$tree/a+b" | cut -d ' ' -f 1)"
    expect 0 run_s3cmd sync "s3://$bucket/up/" "$copy/"
    is_equal
    expect 0 run_s3cmd rb --recursive --force "s3://$bucket"
}

with_boto3() {
    new_bucket boto3
    expect 0 "$1" tests/cluster/s3/clients/round_trip.py "$bucket" "$tree" "$copy"
    cat "$out"
    is_equal
}

run_restic() {
    RESTIC_PASSWORD=for-tests restic --no-cache --repo "s3:$S3_ENDPOINT/$bucket" \
        ${AWS_CA_BUNDLE:+--cacert "$AWS_CA_BUNDLE"} "$@"
}

with_restic() {
    new_bucket restic
    expect 0 run_restic init
    expect 0 run_restic backup "$tree"
    [ -z "$cluster" ] || node kill 1
    expect 0 run_restic check --read-data
    expect 0 run_restic restore latest --target "$copy"
    is_equal "$copy$tree"
}
