#!/bin/sh
# cli.sh: the command line from end to end: every command, every exit code it can show, wrong input.
# shellcheck disable=SC2154 # work, out, cluster and base_port are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

# One line, which an object fills.
one_object() {
    [ "$(wc -l <"$out")" -eq 1 ] || fail "not one line"
    grep -q '^{.*"exit_code":[0-9].*}$' "$out" || fail "not one object: $(head -c 300 "$out")"
}

# A read that has one millisecond: mostly that is too short, but a fast machine needs some tries.
hurried() {
    for _ in $(seq 100); do
        hurry=0
        sherd get k --timeout 1 2>"$work/hurry" || hurry=$?
        if [ $hurry -eq 5 ] && grep -q 'raise --timeout' "$work/hurry"; then break; fi
    done
    cat "$work/hurry" >&2
    return $hurry
}

# ---- Wrong input, before there is a cluster ----
long_key=$(head -c 1025 /dev/zero | tr '\0' k)
expect 2 sherd;                               says "no command"
expect 2 sherd foo;                           says "unknown command 'foo'"
expect 2 sherd set;                           says "KEY is missing"
expect 2 sherd set k;                         says "VALUE is missing"
expect 2 sherd set '' v;                      says "the key is empty"
expect 2 sherd set "$long_key" v;             says "1025 bytes, the limit is 1024"
expect 2 sherd set k v w;                     says "one word too many"
expect 2 sherd get k --bar;                   says "unknown option '--bar'"
expect 2 sherd get k --ttl 3;                 says "takes no --ttl"
expect 2 sherd set k v --ttl soon;            says "--ttl must be a number"
expect 2 sherd get k --timeout 0;             says "--timeout must be a number from 1"
expect 2 sherd get k --dir;                   says "needs a value"
expect 2 sherd get k --dir /a --conf /b;      says "give only one"
expect 2 sherd incr k 1x;                     says "DELTA must be a number"
expect 2 sherd cas k nonsense v;              says "VERSION must be"
expect 2 sherd recover;                       says "NODE is missing"
expect 2 sherd set k v --ttl x --json;        prints '"exit_code":2'
expect 2 sherd import;                        says "no files"
expect 2 sherd cluster up --code 0+2;         says "--code must be K+M"
expect 2 sherd cluster up --code 30+10;       says "K+M at most 32"
expect 2 sherd cluster up --nodes 5;          says "needs at least 6 nodes"
expect 2 sherd cluster up --base-port 65530;  says "lower --base-port"
expect 2 sherd cluster up --max-memory much;  says "must be a size"
expect 2 sherd cluster up --store tape;       says "--store must be disk or memory"
expect 2 sherd cluster up --store lmdb --sync soon; says "--sync must be always"
expect 2 sherd cluster up --store memory --sync 100ms; says "--sync is for --store disk"
expect 6 sherd get k;                         says "start one with 'sherd cluster up'"
expect 6 sherd get k --conf /nonexistent;     says "no cluster: /nonexistent"
expect 6 sherd cluster down;                  says "no cluster in"
expect 6 sherd get k --json;                  prints '"exit_code":6'
expect 2 sherd cluster;                       says "up, down, list"
expect 0 sherd get --version;                 prints "sherd "
expect 0 sherd version --json;                prints '"outcome":"OK"'
expect 0 sherd help set --json;               one_object
expect 2 sherd "$(printf 'f\377')" --json;    says "unknown command 'f\xff'"; one_object

# ---- Interrupted: nothing stays running ----
# Whether $1 of the servers run that were started here; they never answer.
are_running() {
    running=0
    for pid in $(cat "$work/started" 2>/dev/null); do
        if readlink "/proc/$pid/exe" >/dev/null; then running=$((running + 1)); fi
    done
    [ $running -eq "$1" ]
}
soon() { for _ in $(seq 100); do if "$@"; then return; else sleep 0.1; fi; done; fail "not in time: $*"; }

printf '#!/bin/sh\necho $$ >>"%s"\nexec sleep 60\n' "$work/started" >"$work/server"
chmod +x "$work/server"
begin() {
    SHERD_SERVER=$work/server "$sherd" cluster up --dir "$work/other" --base-port "$(random_port)" 2>"$work/up" &
    soon eval 'are_running 6 || ! kill -0 $!'
    are_running 6
}
until begin; do grep -q 'in use' "$work/up" || fail "$(cat "$work/up")"; done
kill $!
expect 6 wait $!
cp "$work/up" "$err";                         says "interrupted"
soon are_running 0

# ---- A cluster ----
cluster_up --nodes 6 --code 4+2
sherd cluster list --dir "$cluster" --json >"$out" || fail "list"
[ "$(grep -o '"state":"running"' "$out" | wc -l)" -eq 6 ] || fail "six servers run"
expect 0 sherd cluster list;                  prints "$cluster  code 4+2" # those of --dir, too
expect 6 sherd cluster up --dir "$cluster";   says "running already"
expect 6 sherd cluster up --dir "$work/other" --base-port "$base_port"; says "port $base_port is in use"
expect 0 sherd status --wait 20;              prints "healthy"
expect 2 sherd cluster kill 6 --dir "$cluster"; says "unknown node"
expect 2 sherd recover 77;                    says "unknown node"

# ---- Values ----
expect 1 sherd get k;                         says "k: no value under this key"
expect 1 sherd get "$(printf 'k\377y')" --json; prints '"error":"k\\xffy: no value'; one_object
expect 5 hurried;                             says "all nodes can be reached now; raise --timeout"
expect 1 sherd exists k
expect 1 sherd del k
until_it_prints "6 of 6 shards" sherd set k 'Guten Morgen'
expect 0 sherd get k;                         [ "$(cat "$out")" = 'Guten Morgen' ] || fail "get"
expect 0 sherd --json get k;                  prints '"value":"Guten Morgen"'
expect 0 sherd exists k;                      prints "12 bytes"
expect 0 sherd ttl k;                         prints "never"
expect 0 sherd set t v --ttl 1000;            expect 0 sherd ttl t
grep -q '^9[0-9][0-9]' "$out" || fail "the time left: $(cat "$out")"
expect 0 sherd append k '!' --json;           prints '"size":13'
expect 0 sherd get k;                         prints 'Guten Morgen!'
expect 0 sherd incr n;                        prints 1
expect 0 sherd incr n -43;                    prints -42
expect 0 sherd incr n +2;                     prints -40
expect 3 sherd incr k;                        says "not a number"
expect 0 sherd set -- -k -v;                  expect 0 sherd get -- -k; prints -v
for size in 0 1 3 100 4095 4096 65537 1048576 4194304; do
    head -c "$size" /dev/urandom >"$work/value"
    expect 0 sherd set "size-$size" --file "$work/value"
    expect 0 sherd get "size-$size" --out "$work/back"
    cmp "$work/value" "$work/back" || fail "$size bytes"
    sherd set "size-$size-stdin" - <"$work/value" >/dev/null || fail "$size bytes from stdin"
    sherd get "size-$size-stdin" | cmp - "$work/value" || fail "$size bytes to stdout"
done
head -c 4194305 /dev/zero >"$work/value"
expect 2 sherd append k --file "$work/value"; says "larger than the limit of 4 MiB"
head -c 200000 /dev/zero | sherd set photo --file - >/dev/null || fail "set photo"
get_into_full() { "$sherd" get photo >/dev/full; }
expect 6 get_into_full;                       says "No space left"
expect 0 sherd del photo
expect 0 sherd set film --file "$work/value"; prints "shards held"
expect 0 sherd get film --out "$work/back";   cmp "$work/value" "$work/back" || fail "a large value differs"
expect 0 sherd explain film;                  prints "not of its chunks"
expect 0 sherd explain film --json;           prints '"survives":null'; prints '"large":true'
expect 6 sherd get film --range 0-1048575 --out /dev/full; says "No space left"
expect 6 prlimit --fsize=100000 "$sherd" get film --out "$work/back"; says "File too large"
sherd get film --out - | cmp - "$work/value" || fail "--out - is not standard output"
expect 0 sherd get film --range 4194303-4194304
[ "$(wc -c <"$out")" -eq 2 ] || fail "two bytes across two chunks"
expect 2 sherd get film --json;               prints '--out FILE'
expect 2 sherd get film --range 5-4;          says "--range must be"
truncate -s 1099511627777 "$work/huge"
expect 2 sherd set film --file "$work/huge";  says "larger than the limit of 1 TiB"
rm "$work/huge"
expect 6 sherd set k --file "$work/none";     says "cannot read"

# ---- Versions ----
until_it_prints '"survives":2' sherd explain k --json
version=$(sed -n 's/.*"version":"\([^"]*\)".*/\1/p' "$out")
expect 0 sherd cas k "$version" new;          expect 0 sherd get k; prints new
expect 3 sherd cas k "$version" newer;        says "not in the expected state"
expect 3 sherd cas k none newest;             says "not in the expected state"
version=$(sherd explain k --json | sed -n 's/.*"version":"\([^"]*\)".*/\1/p')
expect 3 sherd cas k none newest --json;      prints "\"version\":\"$version\""; one_object
expect 0 sherd cas fresh none first;          expect 0 sherd get fresh; prints first
expect 0 sherd del fresh;                     expect 1 sherd get fresh

# ---- Transactions ----
txn() { printf "$1" | sherd txn; }
late_txn() { # what it has read is changed by another one before it commits
    : >"$work/read"
    {
        printf 'get from\n'
        file_says "$work/read" 90
        txn 'set from 70\ncommit\n' >/dev/null
        printf 'set to 1\ncommit\n'
    } | sherd txn >>"$work/read"
}
expect 0 txn 'set from 90\nset to 110 and more\ncommit\n'; prints "ok: committed"
expect 0 txn 'get to\nset to 0\nget to\nrollback\n'; prints "110 and more"; prints "nothing changed"
expect 0 sherd get to;                        prints "110 and more"
expect 3 late_txn;                            says "from: nothing changed"
expect 0 txn 'del to\nset from 200\ncommit\n'
expect 1 sherd get to
mkfifo "$work/script" "$work/answers"        # whoever writes the script waits for the answer
(exec 3>"$work/script" && printf 'set asked 1\ncommit\n' >&3 && head -n 1 "$work/answers" >"$work/answer") &
timeout 10 "$sherd" txn <"$work/script" >"$work/answers" || fail "no answer before the script ends"
wait $!; grep -q committed "$work/answer" || fail "what was committed is not said"
expect 2 txn 'set from 1\n';                 says "ends without 'commit'"
expect 2 txn 'put from 1\n';                 says "line 1: 'put' is none of get"
expect 2 txn '\nset\n';                     says "line 2: usage: set KEY VALUE"
expect 0 sherd get from;                      prints 200
expect 0 txn '  set first 1\n\tcommit\nset second 2\ncommit\n'
expect 0 sherd mget first second
expect 2 txn 'set first 3\ncommit\nset second 3\n'; says "nothing changed since the last 'commit'"
expect 0 sherd mget first second --json;      prints '"value":"3"'; prints '"value":"2"'
expect 6 sherd set k - <"$work";              says "Is a directory"
expect 6 sherd txn <"$work";                  says "cannot read standard input"
unseen_txn() { printf 'get from\nset unseen 1\ncommit\n' | "$sherd" txn >/dev/full; }
expect 6 unseen_txn;                          expect 1 sherd get unseen
unseen_json() { printf 'get from\nset unseen 1\ncommit\n' | "$sherd" txn --json >/dev/full; }
expect 6 unseen_json;                         expect 1 sherd get unseen
t=$(sherd txn begin) || fail "txn begin"
expect 2 sherd txn "$t" use nowhere;          says "no such namespace"
expect 2 sherd txn "$t" set from 1;           says "no transaction"
for refused in 'set to' 'set to 1 --ttl 1x' '--tll 5 set to 1' 'set to 1 --limit 1' 'del to -n other' \
    'put get 1' 'get to 1' 'get from --bogus' 'set to -h' 'set to --version'; do
    t=$(sherd txn begin) || fail "txn begin"
    expect 0 sherd txn "$t" set from half
    # shellcheck disable=SC2086 # its words
    expect 2 sherd txn "$t" $refused
    expect 2 sherd txn "$t" commit;           says "no transaction"
done
t=$(sherd txn begin) || fail "txn begin"
expect 0 sherd txn "$t" set -- to -h;         expect 0 sherd txn "$t" get to; prints -h
expect 2 sherd txn set "$t" commit 1
expect 2 sherd txn "$t" commit;               says "no transaction"
t=$(sherd txn begin) || fail "txn begin"
for other in 'set txn' 'import'; do # these only mention it
    # shellcheck disable=SC2086 # its words
    expect 2 sherd $other "$t" --ttl never
    expect 0 sherd txn "$t" set from half
done
expect 2 sherd tnx "$t" set to 1
expect 2 sherd txn "$t" commit;               says "no transaction"
t=$(sherd txn begin) || fail "txn begin"
expect 2 sherd tnx "$t" --ttl 5 set to 1
expect 2 sherd txn "$t" commit;               says "no transaction"
seq 1000 >"$work/no-txn"
expect 2 sherd txn "$work/no-txn" set to 1;   [ -e "$work/no-txn" ] || fail "another file was removed"
no_utf8=$work/$(printf '\377'); mkdir "$no_utf8"
expect 6 env TMPDIR="$no_utf8" "$sherd" txn begin --json; rmdir "$no_utf8" || fail "its file stays"
expect 0 env TMPDIR= "$sherd" txn begin;      prints /tmp/sherd-txn-; rm "$(cat "$out")"
expect 2 sherd txn begin now;                 says "'now' is one word too many"
t=$(sherd txn begin) || fail "txn begin"
expect 0 sherd txn "$t" get from;             prints 200
expect 0 sherd txn "$t" set from 150
expect 0 sherd txn "$t" set to ' 50 '
expect 0 sherd txn "$t" get from;             prints 150
expect 0 sherd get from;                      prints 200
expect 0 sherd txn "$t" commit "";            prints "ok: committed" # no word is none
expect 0 sherd get to;                        prints ' 50 '
expect 2 sherd txn "$t" commit;               says "no transaction"
t=$(sherd txn begin) || fail "txn begin"
expect 0 sherd txn "$t" get from
expect 0 sherd set from 7
expect 3 sherd txn "$t" del to;               says "from: nothing changed"
expect 2 sherd txn "$t" commit;               says "no transaction"
expect 0 sherd exists to
# One whose client dies in the midst of it: in a build with test hooks.
dying() { printf 'set from 1\nset to 2\ncommit\n' | SHERD_DIE_AT=quorum sherd txn; }
expect 0 sherd txn ls;                        prints "no key waits"
# After two seconds anybody may end it: on a busy machine that can be before we do.
resolve_one() {
    for _ in $(seq 20); do
        sherd txn ls --json >"$work/left"
        t=$(sed -n '/^{.*"ns":"default".*"exit_code":0.*}$/s/.*"txn":"\([^"]*\)".*/\1/p' "$work/left")
        [ -z "$t" ] || ! sherd txn resolve "$t" || return 0
        dying
    done
    return 1
}
if dying >/dev/null 2>&1; then echo "no test hooks: no transaction is left undecided"; else
    expect 0 resolve_one;                     prints "rolled back"
    expect 0 sherd txn ls;                    prints "no key waits"
    expect 1 sherd txn resolve "$t";          says "no key waits for this"
    expect 0 sherd get to;                    prints ' 50 '
fi
expect 2 sherd txn resolve nonsense;          says "as 'sherd txn ls' shows it"

# ---- Without a place for the output ----
closed_watch() { "$sherd" watch --existing --timeout 2000 >&-; }
expect 6 closed_watch;                        says "Bad file descriptor"

# ---- Many ----
expect 0 sherd mset m1 one m2 'two words' m3 ''; prints "3 keys set"
expect 0 sherd mget m2 m3 m1;                 [ "$(cat "$out")" = "$(printf 'two words\n\none')" ] || fail "mget"
expect 1 sherd mget m1 none m2;               says "none: no value"; [ "$(sed -n 3p "$out")" = 'two words' ] || fail "mget"
expect 2 sherd mset m1 one m2;                says "the last key has no VALUE"
# shellcheck disable=SC2046 # words
expect 0 sherd mset $(seq 300 | sed 's/.*/n& &/');   prints "300 keys set"
# shellcheck disable=SC2046
expect 0 sherd mget $(seq -f 'n%g' 300);      [ "$(cat "$out")" = "$(seq 300)" ] || fail "mget of 300"
: >"$work/all"
last=
while expect 0 sherd scan n --limit 70 ${last:+--after "$last"}; [ -s "$out" ]; do
    cat "$out" >>"$work/all"
    last=$(tail -n 1 "$out")
done
[ "$(sort -u "$work/all" | wc -l)" -eq 301 ] && [ "$(wc -l <"$work/all")" -eq 301 ] ||
    fail "a scan in portions" # with `n` of before
expect 0 sherd set "$(printf 'lines/a\nprecious')" x # must not be read as two keys
expect 0 sherd scan lines/;                   [ "$(cat "$out")" = 'lines/a\nprecious' ] || fail "a key with a newline"
mkdir -p "$work/tree/sub"
for i in 1 2 3 4 5 6 7 8 9; do head -c "${i}000" /dev/urandom >"$work/tree/sub/$i"; done
expect 0 sherd import "$work/tree" --prefix p:; prints "stored: 9 files"
expect 0 sherd verify "$work/tree" --prefix p:; prints "equal: 9 files"
expect 0 sherd scan p: --json;                prints '"count":9'
ln -s 1 "$work/tree/sub/link" && mkfifo "$work/tree/sub/fifo"
expect 0 sherd verify "$work/tree" --prefix p: --json; prints '"skipped":2'; one_object
ln -s tree "$work/tree-link"                 # as a word it is what it leads to
expect 0 sherd import "$work/tree-link" --prefix l:; prints "stored: 9 files"
expect 6 sherd import "$work/none" "$work/tree" --prefix p:; prints "stored: 9 files"; prints "FAILED: 1"; says "cannot read"
import_dash() { (cd "$work" && echo real >./- && echo - | "$sherd" import --list - --prefix d:); }
expect 0 import_dash;                         expect 0 sherd get d:-; prints real
expect 0 sherd scan p: --limit 2;             [ "$(wc -l <"$out")" -eq 2 ] || fail "scan --limit"
(cd "$work/tree" && find sub -type f -exec sha256sum {} +) >"$work/sums"
expect 0 sherd verify --sums "$work/sums" --prefix "p:$work/tree/"; prints "equal: 9 files"
find "$work/tree/sub" -type f -print0 >"$work/names"
expect 0 sherd verify --list "$work/names" --prefix p:; prints "equal: 9 files"
find "$work/tree/sub" -type f >"$work/names"
expect 0 sherd verify --list "$work/names" --prefix p:; prints "equal: 9 files"
mkdir "$work/odd" && odd=$(printf '%s/odd/back\\slash\nline' "$work") && echo odd >"$odd"
expect 0 sherd import "$odd";                 sha256sum "$odd" >"$work/odd.sums"
expect 0 sherd verify --sums "$work/odd.sums"; prints "equal: 1 file"
echo changed >"$work/tree/sub/5"
expect 1 sherd verify "$work/tree" --prefix p:; says "sub/5: differs"

# ---- Slow and hasty neighbours in a pipe ----
slowly() { sleep 3.2; echo late; }
slowly | sherd set piped - --timeout 3000 >/dev/null &
setter=$!
mkfifo "$work/slow" && { slowly | timeout 60 tee "$work/slow" >/dev/null & }
expect 0 sherd import "$work/tree/sub/1" "$work/slow" --timeout 3000; prints "stored: 2 files"
wait $setter || fail "the wait for a small value has counted against its write"
expect 0 sherd get piped;                     prints late
seq 100000 >"$work/lines"                    # more than a pipe holds
expect 0 sherd set lines --file "$work/lines"
t=$(sherd txn begin) || fail "txn begin"
sherd txn "$t" get lines 2>/dev/null | { read -r first && timeout 60 "$sherd" txn "$t" set first "$first"; } ||
    fail "a transaction is locked while its value is printed"
expect 0 sherd set lines other
expect 3 sherd txn "$t" commit;               says "lines: nothing changed"
t=$(sherd txn begin) || fail "txn begin"
expect 0 sherd txn "$t" get lines
expect 0 sherd set lines --file "$work/value" # which it cannot read again
expect 2 sherd txn "$t" commit
expect 2 sherd txn "$t" commit;               says "no transaction"
expect 0 sherd del lines

# ---- Changes ----
expect 0 sherd watch m --existing --limit 3;  [ "$(grep -c '^set[*]' "$out")" -eq 3 ] || fail "three keys are there"
expect 0 sherd watch m --timeout 1500 --json; [ "$(grep -cv '"change":"ready"' "$out")" -eq 0 ] || fail "nothing has changed"
# What changes while it begins may be told as found: so not before it is ready.
watch_while() { # PREFIX COMMAND...: two changes, in $out
    : >"$work/changes"
    timeout 60 "$sherd" watch "$1" --limit 2 --json >"$work/changes" &
    watcher=$!
    shift
    file_says "$work/changes" '"change":"ready"'
    "$@" >/dev/null || fail "$*"
    wait $watcher || fail "not two changes: $(cat "$work/changes")"
    mv "$work/changes" "$out"
}
set_and_delete() { sherd set m1 other && sherd del m1; }
watch_while m1 set_and_delete;                prints '"change":"set","found":false'; prints '"change":"delete","found":false'
watch_while m2 sherd set m2 brief --ttl 1;    prints '"change":"expire"'

# ---- Failures ----
expect 0 sherd cluster kill 1 --dir "$cluster"
expect 6 sherd cluster kill 1 --dir "$cluster"; says "is not running"
expect 0 sherd set during one-down;           prints "5 of 6 shards"
expect 0 sherd cluster kill 4 --dir "$cluster"
expect 0 sherd verify --sums "$work/sums" --prefix "p:$work/tree/"; prints "equal: 9 files"
expect 0 sherd set dense two-down;            prints "4 of 6 shards"
expect 0 sherd where dense;                   prints "4 of 6 shards held, 2 needed"
expect 5 sherd status;                        prints "node 1"
expect 5 sherd status --json;                 prints '"degraded":256'; prints '"error":'; one_object
expect 0 sherd explain during --json;         prints '"survives":0'
expect 0 sherd cluster start 1 --dir "$cluster"
expect 6 sherd cluster start 1 --dir "$cluster"; says "running already"
expect 0 sherd cluster wipe 4 --dir "$cluster"
expect 0 sherd cluster start 4 --dir "$cluster"
expect 0 sherd recover 1 --watch;             prints "node 1 votes everywhere"
expect 0 sherd recover 4 --watch
expect 0 sherd status --wait 30;              prints "healthy"
# Nobody counts on the one that has just died when the other is back at once.
expect 0 sherd cluster kill 1 --dir "$cluster"
expect 0 sherd cluster kill 2 --dir "$cluster"
expect 0 sherd cluster start 1 --dir "$cluster"
expect 0 sherd get during;                    prints one-down
expect 0 sherd recover 1 --watch;             prints "node 1 votes everywhere"
expect 0 sherd cluster start 2 --dir "$cluster"
expect 0 sherd recover 2 --watch
expect 0 sherd status --wait 30;              prints "healthy"
expect 0 sherd cluster kill 2 --dir "$cluster"
expect 0 sherd cluster kill 3 --dir "$cluster"
expect 0 sherd verify --sums "$work/sums" --prefix "p:$work/tree/"; prints "equal: 9 files"
expect 0 sherd get during;                    prints one-down

# ---- More than the code can rebuild ----
timeout 300 "$sherd" watch m3 --json --limit 1 >"$work/lost" 2>"$work/warned" &
watcher=$!
file_says "$work/lost" ready
"$sherd" watch m3 --json --timeout 5000 >"$work/deaf" 2>&1 &
deaf=$!
file_says "$work/deaf" ready
expect 0 sherd cluster kill 4 --dir "$cluster"
expect 5 sherd txn resolve 0-18f2ab34c1d0000-9d2c01aa77e3b5f0 --timeout 300; says "may have been ended"
expect 5 sherd scan --json --timeout 1000;    one_object
expect 5 sherd watch --timeout 1000;          grep -q "has not begun everywhere yet" "$err" || fail "watch"
wait $deaf;                                   [ $? -eq 5 ] || fail "silence was taken for no change"
file_says "$work/warned" 'too few servers answer'
expect 0 sherd cluster start 2 --dir "$cluster"
expect 0 sherd cluster start 3 --dir "$cluster"
expect 0 sherd cluster start 4 --dir "$cluster"
expect 7 sherd recover 3 --watch;             grep -q -- "recover --accept-loss' lets" "$err" || fail "recover"
expect 7 sherd get during;                    says "sherd recover --accept-loss"
expect 7 sherd explain during;                says "sherd status"
expect 7 sherd scan;                          says "more shards are lost"
wait $watcher;                                grep -q '"change":"lose"' "$work/lost" || fail "a value that is lost"
expect 0 sherd watch --timeout 500            # lost partitions are in nobody's way
expect 5 sherd status;                        prints "node 3 has 256 lost partitions missing from its store"
                                              prints "node 1 has 256 lost partitions still in its store"
expect 0 sherd recover 3 --accept-loss --watch; prints "node 3 votes everywhere"
                                              prints "lost partitions begin anew"
expect 0 sherd status --wait 20;              prints "healthy"
expect 0 sherd recover --accept-loss;         prints "no partition is lost"
expect 1 sherd get during

# ---- A read quorum of two, one shard ----
cluster_up --nodes 3 --code 1+2
expect 0 sherd set k v
until_it_prints '"survives":1' sherd explain k --json
expect 0 sherd cluster kill 2 --dir "$cluster"
expect 0 sherd explain k --json;              prints '"survives":0'
expect 0 sherd get k;                         prints v

stop_servers; prints "the data is gone"

# ---- On disk ----
cluster_up --nodes 3 --code 2+1 --store lmdb
expect 0 sherd set k kept
for node in 0 1 2; do expect 0 sherd cluster kill $node --dir "$cluster"; done
expect 0 sherd cluster start --dir "$cluster"; prints "3 nodes started"
expect 0 sherd get k;                         prints kept
stop_servers; prints "the data stays in"
prints "'sherd cluster down --dir $cluster --purge'" # else it would be another one's
expect 2 sherd cluster up --dir "$cluster" --nodes 3 --code 2+1; says "holds a stopped cluster"
sed -i 's/^store = .*/store = "memory"/' "$cluster/cluster.conf"
expect 2 sherd cluster up --dir "$cluster" --zones 2; says "holds a stopped cluster" # it is still there
sed -i 's/^store = .*/store = "lmdb"/' "$cluster/cluster.conf"
mv "$cluster/cluster.conf" "$work/cluster.conf"
expect 6 sherd cluster up --dir "$cluster";   says "earlier cluster"
mv "$work/cluster.conf" "$cluster/cluster.conf"
expect 0 sherd cluster up --dir "$cluster" --base-port "$base_port" --nodes 3 --code 2+1 --store lmdb
prints "with what they had" # the same again
expect 0 sherd get k;                         prints kept
expect 0 sherd status --wait 20;              prints "healthy"
node kill 2 # the rebuild waits for it, and meanwhile the node forgets that it was asked
node wipe 1
node start 1
status_says 'node 1 has .* partitions'
: >"$work/waits"
timeout 120 "$sherd" recover 1 --watch >"$work/waits" 2>&1 &
watcher=$!
file_says "$work/waits" "node 1 "
node kill 1
node start 1
node start 2
wait $watcher || fail "recover, through a restart: $(tail -n 2 "$work/waits")"
file_says "$work/waits" "node 1 votes everywhere"
expect 0 sherd get k;                         prints kept

# ---- On disk, and not at once ----
# Killed, such a server would have lost all that it kept: it has the time to write it.
stop_servers --purge; prints "3 nodes stopped"
echo 'EIO fsync files' >"$work/fault" # nor is a configuration relied on before it is on the disk
expect 6 "$(faulty "$sherd")" cluster up --dir "$cluster" --base-port "$base_port" --nodes 3 --code 2+1
says "cannot write in"
rm "$work/fault"
real_server=$SHERD_SERVER
SHERD_SERVER=$(faulty "$SHERD_SERVER")
cluster_up --nodes 2 --code 1+1 --store lmdb --sync 100ms
SHERD_SERVER=$real_server
expect 0 sherd set k kept
echo 'slow fdatasync' >"$work/fault"
stop_servers; prints "the data stays in"
expect 0 sherd cluster up --dir "$cluster";   prints "with what they had"
expect 0 sherd get k;                         prints kept

# ---- The end ----
stop_servers --purge; prints "2 nodes stopped"
cluster=
expect 6 sherd get k;                         says "no cluster"
echo ok
