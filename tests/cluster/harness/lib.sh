# shellcheck shell=sh disable=SC2034 # names for whoever sources it
# lib.sh - for cluster tests written in shell: source it. Local clusters on free ports, in a folder
# of their own; whatever happens, all that was started is stopped again, and the folder removed.
#
#   cluster_up [OPTION...]   starts one and sets SHERD_CONF, so that `sherd` means it; $cluster is its
#                            folder. One at a time: the one before is stopped. It keeps its data in
#                            memory, unless an OPTION is `--store disk`. If the first is `--one-keeper`, only
#                            node 0 can be the keeper, for tests of what happens while there is none.
#   stop_servers [--purge]   `cluster down`, also done at the end; fails unless each that ran ends in order
#   expect CODE COMMAND...   runs it, output to $out and $err; fails unless it exits with CODE
#   until_it_prints TEXT COMMAND...  `expect 0`, again and again for a minute, until it prints TEXT
#   until_it_works COMMAND...  runs it again and again for a minute, until it succeeds
#   says TEXT                fails unless the last command's error is one line with TEXT in it
#   prints TEXT              fails unless the last command's output has TEXT in it
#   status_says PATTERN [OPTION...]  fails unless `sherd status` has such a line within a minute
#   file_says FILE TEXT      fails unless FILE has TEXT in it within a minute
#   node VERB N              kill, start or wipe; fails unless that succeeds
#   restart_with_memory N SIZE  kills it, and starts it with this max_memory
#   replace_node N           wipes it, starts it, and waits until it is rebuilt
#   keeper_node              prints the number of the node that is the keeper, once there is one
#   keeper_waits MS          with --one-keeper: restarts node 0, which then vacates a node after so long
#   keeper_writes DIR yes|no  lets the present keeper with this folder write, or makes that fail
#   accept_loss_until PATTERN  ... is in `sherd status --json`; what that printed is in $work/accepted
#   faulty PROGRAM           prints the path of one whose disk does as $work/fault says (io_fault.h)
#   fill_cache NS FOLDER     imports more than fits, and fails if any write is refused
#   needs_hooks              skips the test in a build without them (client/base/test_hooks.h)
#   dies_at STEP COMMAND...  fails unless its client dies at this step
#   fail TEXT                ends the test
#
# sherd and sherd-server come from $SHERD_BUILD.
SHERD_BUILD=${SHERD_BUILD:?the build folder}
sherd=$SHERD_BUILD/client/cli/sherd
export SHERD_SERVER="${SHERD_SERVER:-$SHERD_BUILD/server/sherd-server}"
if [ ! -x "$sherd" ] || [ ! -x "$SHERD_SERVER" ]; then
    echo "no sherd or sherd-server in $SHERD_BUILD"
    exit 77
fi
work=$(mktemp -d) || exit 2
out=$work/out
err=$work/err
cluster=
unset SHERD_CONF SHERD_CREDENTIAL SHERD_LOG
[ ! -t 0 ] || exec </dev/null # at a terminal, some commands would ask a question
export XDG_STATE_HOME="$work/state"

# Sanitizers report to files: a command's stderr may be thrown away, and their exit code, 1, is also
# that of NOT_FOUND. With gcc, UBSan keeps to stderr: so it aborts, and ASan reports that, to the
# log_path of UBSan's options.
reports=$work/sanitizer
export ASAN_OPTIONS="${ASAN_OPTIONS:+$ASAN_OPTIONS:}log_path=$reports:handle_abort=1"
export UBSAN_OPTIONS="${UBSAN_OPTIONS:+$UBSAN_OPTIONS:}log_path=$reports:abort_on_error=1"

# A search for leaks takes a command longer than its work: once for each command, and each exit code
# that `expect` wants. Servers inherit the environment of `cluster`: they always search.
searched=
sherd() {
    case "${1-}" in
    cluster) "$sherd" "$@"; return ;;
    -n | --ns) found=" ${wanted-}${3-} " ;;
    *) found=" ${wanted-}${1-} " ;;
    esac
    case $searched in
    *"$found"*) ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 "$sherd" "$@" ;;
    *) searched="$searched$found"; "$sherd" "$@" ;;
    esac
}

# Fails, and prints it, if one has reported. One that cannot open its file says so in the log.
sanitizers_are_silent() {
    ! { grep -shE "Sanitizer|runtime error|ERROR: Can't open file" "$work"/cluster/*.log
        cat "$reports".* 2>/dev/null; } | grep '' >&2
}

# Reads go round a wrong shard: a test that only reads back would not notice who has made one.
left_out='a reader left out a shard'
spoils_shards=false
shards_were_right() { $spoils_shards || ! grep -sF "$left_out" "$work"/cluster/*.log >&2; }

# `cluster down` kills a server that does not end, and succeeds: only the server's log tells.
stop_servers() {
    listed=$("$sherd" cluster list --dir "$cluster") || listed=
    expect 0 "$sherd" cluster down --dir "$cluster" "$@"
    [ -n "$listed" ] || fail "the servers were not listed"
    for number in $(echo "$listed" | awk '/ pid [0-9]+$/ { print $2 }'); do
        tail -n 1 "$cluster/node-$number.log" | grep -q ': stopped$' ||
            fail "node $number has not ended in order: $(tail -n 5 "$cluster/node-$number.log")"
    done
}

cluster_down() {
    in_order=true
    if [ -n "$cluster" ] && [ -f "$cluster/cluster.conf" ]; then
        (stop_servers) || in_order=false # a sanitizer may know why
    fi
    unset SHERD_CONF
    cluster=
    sanitizers_are_silent || exit 1
    shards_were_right || exit 1
    $in_order || exit 1
}

clean_up() {
    code=$?
    trap '' EXIT HUP INT TERM
    (cluster_down) || code=1
    rm -rf "$work"
    exit "$code"
}
trap clean_up EXIT
trap 'exit 1' HUP INT TERM

fail() {
    echo "FAILED: $1" >&2
    [ ! -s "$err" ] || sed 's/^/  stderr: /' "$err" >&2
    exit 1
}

# Prints the first of 20 ports. Under ctest they come in turn from the test's own block of 120
# (tests/functions.cmake), so that no other test takes the port of a server while it is down.
random_port() {
    if [ -z "${SHERD_TEST_PORTS-}" ]; then
        echo $((10000 + $(od -An -N2 -tu2 /dev/urandom) % 20000))
        return
    fi
    echo >>"$work/ports-drawn"
    echo $((SHERD_TEST_PORTS + $(wc -l <"$work/ports-drawn") % 6 * 20))
}

# Prints the path of a server that takes the keeper's folder out of its file, unless it is node 0.
without_failover() {
    cat >"$work/without-failover" <<SCRIPT
#!/bin/sh
grep -qx 'self = 0' "\$2" || sed -i 's/^keeper_dir.*/keeper_dir = ""/' "\$2"
exec "$SHERD_SERVER" "\$@"
SCRIPT
    chmod +x "$work/without-failover"
    echo "$work/without-failover"
}

cluster_up() {
    cluster_down
    dir=$work/cluster
    first_server=$SHERD_SERVER
    if [ "${1-}" = --one-keeper ]; then
        first_server=$(without_failover)
        shift
    fi
    for attempt in 1 2 3 4 5; do
        base_port=$(random_port)
        if SHERD_SERVER=$first_server "$sherd" cluster up --dir "$dir" --base-port "$base_port" \
            --store memory "$@" >"$out" 2>"$err"; then
            cluster=$dir
            export SHERD_CONF="$dir/cluster.conf"
            return 0
        fi
        grep -q 'in use' "$err" || break
    done
    fail "cluster up, attempt $attempt"
}

expect() {
    wanted=$1
    shift
    code=0
    "$@" >"$out" 2>"$err" || code=$?
    [ "$code" -eq "$wanted" ] || fail "exit code $code instead of $wanted: $*"
}

until_it_prints() {
    text=$1
    shift
    deadline=$(($(date +%s) + 60))
    until expect 0 "$@" && grep -qF -- "$text" "$out"; do
        [ "$(date +%s)" -lt $deadline ] || fail "'$text' is never printed: $(head -c 300 "$out")"
        sleep 0.2
    done
}

until_it_works() {
    deadline=$(($(date +%s) + 60))
    until "$@" >"$out" 2>"$err"; do
        [ "$(date +%s)" -lt $deadline ] || fail "it never succeeds: $*"
        sleep 0.1
    done
}

says() {
    [ "$(wc -l <"$err")" -eq 1 ] || fail "not one line of error, expected '$1'"
    grep -qF -- "$1" "$err" || fail "the error does not say '$1'"
}

prints() { grep -qF -- "$1" "$out" || fail "the output has no '$1': $(head -c 300 "$out")"; }

status_says() {
    pattern=$1
    shift
    deadline=$(($(date +%s) + 60))
    until sherd status --timeout 300 "$@" 2>&1 | tee "$out" | grep -- "$pattern" >/dev/null; do
        [ "$(date +%s)" -lt $deadline ] || fail "status does not say '$pattern': $(cat "$out")"
        sleep 0.2
    done
}

file_says() { # FILE TEXT [SECONDS]
    deadline=$(($(date +%s) + ${3:-60}))
    until grep -qF -- "$2" "$1"; do
        [ "$(date +%s)" -lt $deadline ] || fail "$1 does not say '$2': $(tail -n 5 "$1")"
        sleep 0.1
    done
}

node() { expect 0 sherd cluster "$1" "$2" --dir "$cluster"; }

# NODE [all]: it is not running, and loses its shards of dense values, or of all.
rot() { expect 0 "$SHERD_BUILD/tests/rot" "$cluster/node-$1.state/store-$1" ${2:+"$2"}; }

restart_with_memory() {
    sed -i '/^max_memory/d' "$cluster/node-$1.conf"
    echo "max_memory = \"$2\"" >>"$cluster/node-$1.conf"
    node kill "$1"
    node start "$1"
}

replace_node() { # NODE [SECONDS]
    echo "== node $1"
    node wipe "$1"
    : >"$cluster/node-$1.log"
    node start "$1"
    file_says "$cluster/node-$1.log" 'rebuild: ' "${2:-60}"
}

keeper_node() {
    # shellcheck disable=SC2016 # for the inner shell
    until_it_works sh -c '"$0" status --json | python3 -c "$1"' "$sherd" \
        'import json, sys; print(json.load(sys.stdin)["keeper"]["node"])'
    cat "$out"
}

keeper_waits() {
    grep -q '^keeper_dir = ""' "$cluster/node-1.conf" || fail "keeper_waits needs --one-keeper"
    sed -i '/^vacate_after_ms/d' "$cluster/node-0.conf"
    echo "vacate_after_ms = $1" >>"$cluster/node-0.conf"
    node kill 0
    node start 0
}

keeper_writes() {
    for lease in "$1"/lease.*; do
        term=${lease##*/lease.}
        case $2 in
        yes) rmdir "$lease/staged.${term%.*}" ;;
        no) until_it_works mkdir "$lease/staged.${term%.*}" ;;
        esac
    done
}

# On a slow machine the keeper may not answer in time.
accept_loss_until() {
    deadline=$(($(date +%s) + 60))
    until sherd status --timeout 300 --json | grep -- "$1" >/dev/null; do
        [ "$(date +%s)" -lt $deadline ] || fail "the loss is not accepted"
        sherd recover --accept-loss >>"$work/accepted"
        sleep 0.2
    done
}

fill_cache() { expect 0 sherd -n "$1" import "$2"; }

needs_hooks() {
    grep -q SHERD_DIE_AT "$SHERD_BUILD/client/libsherd.so" && return
    echo "no test hooks in $SHERD_BUILD"
    exit 77
}

set_clock() { # FILE MS: for SHERD_CLOCK_FILE, 8 bytes in one write, the lowest first
    bytes=$(for bits in 0 8 16 24 32 40 48 56; do printf '\\0%o' $(($2 >> bits & 255)); done)
    printf %b "$bytes" | dd of="$1" conv=notrunc status=none
}

dies_at() {
    export SHERD_DIE_AT="$1"
    shift
    expect 137 "$@"
    unset SHERD_DIE_AT
}

faulty() {
    cat >"$work/faulty-${1##*/}" <<SCRIPT
#!/bin/sh
export LD_LIBRARY_PATH="$SHERD_BUILD/tests" LD_PRELOAD=libio_fault.so SHERD_IO_FAULT="$work/fault"
export ASAN_OPTIONS=\$ASAN_OPTIONS:verify_asan_link_order=0
exec "$1" "\$@"
SCRIPT
    chmod +x "$work/faulty-${1##*/}"
    echo "$work/faulty-${1##*/}"
}
