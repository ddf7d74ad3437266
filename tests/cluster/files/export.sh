#!/bin/sh
# export.sh: files of any size come back as they were imported, and no key leads out of the folder.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 3 --code 2+1
reports() { grep -qF -- "$1" "$err" || fail "'$1' is not reported"; }

echo '== a round trip'
tree=$work/tree
mkdir -p "$tree/a/b"
head -c 9000001 /dev/urandom >"$tree/a/large"
head -c 4194304 /dev/urandom >"$tree/a/b/one operation"
: >"$tree/empty"
echo text >"$tree/two
lines"
expect 0 sherd import "$tree";                          prints 'stored: 4 files'; prints '13194310 bytes'
expect 0 sherd verify "$tree";                          prints 'equal: 4 files'; prints '13194310 bytes'
expect 0 sherd export "$work/copy" --prefix "$tree/";   prints 'written: 4 files'; prints '13194310 bytes'
expect 0 diff -r "$tree" "$work/copy"
expect 0 sherd export "$work/whole" --json;             prints '"written":4'
expect 0 diff -r "$tree" "$work/whole$tree"
expect 6 sherd export "$tree/empty";                    says 'cannot write in'

echo '== mget and scan -0'
expect 0 sherd mset before 1 after 2
expect 0 sherd mget before "$tree/a/large" after
{ echo 1; cat "$tree/a/large"; printf '\n2\n'; } | cmp - "$out" || fail 'mget of a large value'
expect 0 sherd mget "$tree/a/large" --json;             prints '"size":9000001'; prints '"outcome":"OK"'
cut -d '"' -f 4 "$out" | base64 -d | cmp - "$tree/a/large" || fail 'mget --json of a large value'
expect 0 sherd scan -0 "$tree"
find "$tree" -type f -print0 | sort -z >"$work/names"
sort -z "$out" | cmp - "$work/names" || fail 'scan -0'
expect 2 sherd scan -0 --json;                          says 'not both'
expect 0 sherd set zero -0;                             expect 0 sherd get zero; prints -0

echo '== the end of a large file counts, and one above the limit is refused'
echo >>"$tree/a/large"
expect 1 sherd verify "$tree/a/large";                  says differs
truncate -s 1025G "$work/huge"
expect 2 sherd import "$work/huge" "$tree/empty";       says 'limit of 1 TiB'; prints 'stored: 1 file'

echo '== keys that are no paths in the folder'
dir=$work/jail/dir
outside=$work/jail/outside
mkdir -p "$dir/folder" "$outside"
echo old >"$outside/file"
ln -s ../outside "$dir/link"
ln -s ../outside/file "$dir/file-link"
ln -s ../outside/new "$dir/dangling"
ln "$outside/file" "$dir/hard"
mkfifo "$dir/fifo"
(umask 077 && echo old >"$dir/private")
for key in ../outside/up a/../../outside/up link/file link/sub/file file-link dangling hard fifo \
    folder private "$outside/absolute" p p-q p/q same ./same slash/ '' "$(printf %0256d 0)"; do
    set -- "$@" "x:$key" "$key"
done
expect 0 sherd mset "$@"
set_with_nul() { printf 'x:n\0ul' | "$SHERD_BUILD/tests/set_key" "$SHERD_CONF"; }
expect 0 set_with_nul
expect 6 sherd export "$dir" --prefix x:;               prints 'written: 6 files'; prints 'FAILED: 14'
reports "x:../outside/up: not written: a part of it is '..'"
reports 'x:link/sub/file: not written: a symbolic link'
reports 'x:dangling: not written: a symbolic link'
reports 'x:p: not written: it is the folder of other keys'
reports 'x:./same: not written: another key'
reports 'more than 255 bytes'
reports 'it has a NUL byte'
[ "$(ls -A "$outside") $(cat "$outside/file")" = 'file old' ] || fail 'written outside'
[ "$(cat "$dir/hard" "$dir/p/q" "$dir/same" "$dir$outside/absolute")" = "hardp/qsame$outside/absolute" ] ||
    fail 'the other keys'
[ "$(stat -c %a "$dir/private")" = 600 ] || fail 'a private file was opened to others'
[ -z "$(find "$dir" -name '.sherd-*')" ] || fail 'a temporary file is left'
expect 6 sherd scan -0 x:n;                             says 'has a NUL byte'
[ ! -s "$out" ] || fail 'scan -0 has printed a key with a NUL'
