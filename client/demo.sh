#!/bin/sh
# demo.sh - sherd in a few minutes, from nothing: builds it, stores real files on six servers at
# 4+2, kills two, reads everything back, starts the two with empty disks, watches them being rebuilt,
# kills the keeper's server and another, and reads everything back again. On the way it shares keys
# between Redis, memcached and HTTP clients through the gateway.
#
#   client/demo.sh
#
# Installs missing packages (conf/install-deps.sh). Uses free ports and a temporary folder, and
# leaves nothing behind but build/release. Ends in "demo: success", or names the step that failed.
# If SHERD_BUILD names a build folder, it runs the programs in that, and builds nothing.
set -eu

case ${1-} in
'') ;;
--help | -h)
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
    exit 0
    ;;
*)
    echo "demo.sh: it takes no '$1'; see --help" >&2
    exit 2
    ;;
esac

cd "$(dirname "$0")/.."
preset=release
build=${SHERD_BUILD:-$PWD/build/$preset}
sherd=$build/client/cli/sherd
step="start"
work=

bytes_max=200000000
files_max=2000
value_max=4194304

say() { printf '\n== %s\n' "$*"; }

clean_up() {
    code=$?
    trap '' EXIT
    if [ -n "$work" ]; then
        [ ! -f "$work/cluster/cluster.conf" ] ||
            "$sherd" cluster down --purge --dir "$work/cluster" >/dev/null || code=1
        if [ "$code" -ne 0 ]; then tail -n 3 "$work"/cluster/*.log 2>/dev/null || :; fi
        rm -rf "$work"
    fi
    if [ "$code" -eq 0 ]; then
        printf '\ndemo: success (%s s)\n' $(($(date +%s) - began))
    else
        printf '\ndemo: FAILED at: %s\n' "$step" >&2
    fi
    exit "$code"
}
began=$(date +%s)
trap clean_up EXIT
trap 'exit 1' HUP INT TERM

build_it() {
    [ -z "${SHERD_BUILD-}" ] || return 0
    # Without the tests' libraries there are no tests to build.
    if pkg-config --exists cmocka; then tests=ON; else tests=OFF; fi
    mkdir -p build
    { cmake --preset "$preset" -DBUILD_TESTING=$tests &&
        cmake --build --preset "$preset" --target sherd_cli sherd_server sherd_gateway
    } >build/demo.log 2>&1 || {
        tail -n 30 build/demo.log
        return 1
    }
}

# Names, one a line: this tree, then /usr/share, sorted, until there are enough bytes or files.
choose_files() {
    set -- -type f -readable -size -$((value_max + 1))c ! -name '*\\*' ! -path '*
*' -printf '%s %p\n'
    {
        find . \( -path ./.git -o -path ./build \) -prune -o "$@" | LC_ALL=C sort -k 2
        find /usr/share "$@" 2>/dev/null | LC_ALL=C sort -k 2
    } | awk -v files="$files_max" -v bytes="$bytes_max" '
        NR > files || (sum += $1) > bytes { exit }
        { print substr($0, length($1) + 2) }'
}

# Ports may be taken between looking and binding, too: try a few.
start_cluster() {
    for _ in 1 2 3 4 5; do
        port=$((10000 + $(od -An -N2 -tu2 /dev/urandom) % 20000))
        if "$sherd" cluster up --nodes 6 --code 4+2 --dir "$work/cluster" --base-port $port \
            --gateway 2>"$work/error"; then
            return 0
        fi
        cat "$work/error" >&2
        grep -q 'in use' "$work/error" || return 1
    done
    return 1
}

cluster() { "$sherd" cluster "$@" --dir "$work/cluster"; }

# Every file, by what sha256sum found on the disk before; and three by sha256sum alone.
check_all() {
    "$sherd" verify --sums "$work/sums"
    for line in 1 $((count / 2 + 1)) "$count"; do
        name=$(sed -n "${line}p" "$work/list")
        there=$("$sherd" get "$name" | sha256sum)
        grep -qF -- "${there%% *}  $name" "$work/sums" || {
            echo "$name: sha256sum of what 'sherd get' prints differs"
            return 1
        }
    done
}

# reads TEXT COMMAND...: shows the command and its output, which must be TEXT.
reads() {
    wanted=$1
    shift
    got=$("$@")
    printf '$ %s\n%s\n' "$*" "$got"
    [ "$got" = "$wanted" ]
}

# The gateway's ports follow those of the six servers and the keeper.
all_clients_read() { # KEY VALUE
    reads "$2" redis-cli -p $((port + 7)) get "$1"
    reads "$2" memccat --servers=127.0.0.1:$((port + 8)) "$1"
    reads "$2" curl -fsS "http://127.0.0.1:$((port + 9))/v1/namespaces/default/keys/$1"
    reads "$2" "$sherd" get "$1"
}

number_of() { sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p"; }

step="installing packages (conf/install-deps.sh)"
say "$step"
conf/install-deps.sh --demo

step="building (build/demo.log)"
say "$step"
build_it
"$sherd" version

work=$(mktemp -d)

step="starting six servers and a gateway"
say "$step"
start_cluster
SHERD_CONF=$work/cluster/cluster.conf
export SHERD_CONF no_proxy=127.0.0.1

step="writing a key with redis-cli, reading it with Redis, memcached, HTTP and sherd clients"
say "$step"
reads OK redis-cli -p $((port + 7)) set fruit cherry
all_clients_read fruit cherry

step="storing real files"
say "$step"
choose_files >"$work/list"
count=$(wc -l <"$work/list")
xargs -d '\n' sha256sum -- <"$work/list" >"$work/sums"
"$sherd" import --list "$work/list" --json >"$work/import"
stored=$(number_of bytes <"$work/import")
"$sherd" verify --sums "$work/sums"
awk -v count="$count" -v bytes="$stored" -v seconds="$(sed -n 's/.*"seconds":\([0-9.]*\).*/\1/p' "$work/import")" \
    'BEGIN { printf "stored %d files, %.1f MB, in %.1f s: %.1f MB/s, %.0f files/s\n", count, bytes / 1e6,
             seconds, bytes / 1e6 / seconds, count / seconds }'
"$sherd" status --wait 30
held=$("$sherd" status --json | number_of bytes_held)

step="killing servers 1 and 4 (SIGKILL), reading every file back"
say "$step"
cluster kill 1
cluster kill 4
check_all

step="wiping the disks of 1 and 4, starting them again, and rebuilding them"
say "$step"
cluster wipe 1
cluster wipe 4
cluster start 1
cluster start 4
"$sherd" recover 1 --watch
"$sherd" recover 4 --watch
"$sherd" status --wait 60

step="killing server 0, which is the keeper: another takes over, and changes a namespace"
say "$step"
cluster kill 0
"$sherd" ns set default --max-value 8MiB --timeout 30s

step="killing server 2 as well, reading every file back"
say "$step"
cluster kill 2
check_all
all_clients_read fruit cherry

step="overhead"
say "$step"
awk -v held="$held" -v stored="$stored" 'BEGIN { printf "six servers held %.1f MB for %.1f MB stored: %.2f times; 4+2 alone is 1.50, three copies 3.00\n",
    held / 1e6, stored / 1e6, held / stored }'
