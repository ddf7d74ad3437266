#!/bin/sh
# backup.sh: an archive keeps values, attributes, expiry and rules, restores into a smaller cluster,
# and neither damage nor a mistake costs any data.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

archive=$work/first/backup.sherd
is_file() { expect 0 sherd get "$1" --out "$work/got"; cmp "$work/got" "$2" || fail "$1 differs"; }
# shellcheck disable=SC2016 # for the inner shell
restore_from_pipe() { sh -c 'file=$1; shift; cat "$file" | "$0" restore - "$@"' "$sherd" "$@"; }
notes() { grep -qF -- "$1" "$err" || fail "no notice says '$1'"; }

head -c 9000000 /dev/urandom >"$work/large"
cluster_up --nodes 4 --code 3+1
expect 0 sherd ns create orders --compress lz4 --default-ttl 5000 --quota 100M
expect 0 sherd ns create hot --kind cache
expect 0 sherd set large --file "$work/large" --attr content-type=image/png --ttl 9000
expect 0 sherd mset empty '' 'a key' value doomed 1 changed old
expect 0 sherd -n orders set lasting 0123456789 --ttl 0 --attr colour=red
expect 0 sherd ns set orders --max-value 5
expect 0 sherd -n hot set k v

echo '== a backup is private, and never replaces another'
expect 0 sherd -n orders set brief 1 --ttl 3
expect 0 sherd backup "$work/first";            says 'namespace hot: a cache is left out'
[ "$(stat -c %a "$work/first" "$archive" | xargs)" = '700 600' ] || fail "it is not private"
expect 2 sherd backup "$work/first";            says 'has a backup already'
expect 2 sherd backup "$work/none" -n absent;   says "no namespace 'absent'"
[ -z "$(ls "$work/none")" ] || fail "a failed backup has left a file"
expect 6 sherd restore "$work/none" --verify;   says 'no complete backup'
expect 0 sherd backup "$work/cache" -n hot --json; prints '"values":1,'

echo '== what changes while the output is blocked is in the archive'
"$sherd" backup - -n default | {
    dd bs=1 count=1 status=none
    { sherd del doomed && sherd mset changed new added 1 &&
        sherd set large --file "$archive"; } >&2
    cat
} >"$work/second"

echo '== a restore does not mix with other keys'
expect 3 sherd restore "$work/first";           says 'namespace default has keys'
expect 2 sherd restore "$work/first" -n hot;    says "the archive has no namespace 'hot'"
until_it_works sh -c "! '$sherd' -n orders get brief"

echo '== damage is found without a cluster, and before anything is written'
cluster_down
expect 0 sherd restore "$work/first" --verify;  prints 'intact: 2 namespaces'
cluster_up --nodes 3 --code 2+1
size=$(stat -c %s "$archive")
for at in 20 5000000 $((size - 1)); do
    { head -c $at "$archive"; tail -c +$((at + 1)) "$archive" | head -c 1 | tr '\0-\377' '\1-\377\0'
        tail -c +$((at + 2)) "$archive"; } >"$work/bad"
    expect 6 sherd restore "$work/bad";         says 'the archive is damaged'
done
head -c $((size - 27)) "$archive" >"$work/bad"
expect 6 sherd restore "$work/bad";             says 'the archive is incomplete'
cat "$archive" "$archive" >"$work/bad"
expect 6 sherd restore "$work/bad";             says 'goes on after its end'
expect 6 sherd restore "$work/large";           says 'is no backup'
expect 1 sherd get empty
expect 2 sherd ns show orders

echo '== a smaller cluster gets everything, under its own code'
expect 0 sherd restore "$work/first";           notes 'namespace orders: its code is 2+1 here, not 3+1'
is_file large "$work/large"
is_file empty /dev/null
expect 0 sherd get 'a key';                     prints value
expect 0 sherd attrs large;                     prints image/png
expect 0 sherd ttl large --json;                prints '"ttl_ms":8'
expect 0 sherd -n orders attrs lasting;         prints red
expect 0 sherd -n orders ttl lasting --json;    prints '"ttl_ms":null'
expect 1 sherd -n orders get brief
expect 0 sherd ns show orders;                  prints ' 5000 s '; prints lz4; prints 100
expect 2 sherd -n orders set k 0123456789
expect 0 sherd restore "$work/cache"
expect 0 sherd ns show hot;                     prints cache
expect 0 sherd -n hot get k

echo '== from a pipe, later records override earlier ones, and a cut is reported'
empty_default() { for key in large empty 'a key' doomed changed added; do sherd del "$key" >"$out"; done; }
empty_default
head -c -27 "$work/second" >"$work/bad"
expect 6 restore_from_pipe "$work/bad";         notes 'only a part was restored'
expect 0 restore_from_pipe "$work/second"
is_file large "$archive"
expect 1 sherd get doomed
expect 0 sherd get changed;                     prints new
expect 0 sherd get added
