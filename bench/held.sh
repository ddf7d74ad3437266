#!/bin/sh
# held.sh [OPTION...]: how many bytes are held for each byte stored, codes x sizes, and by Redis with
# two replicas for the same keys and values. Prints a table. Exit code 0 only when the limits below
# are kept.
#
#   --build DIR      a release build (default: build/release)
#   --codes "K+M.."  default: 1+2 2+2 4+2
#   --sizes "N..."   of values in bytes; default: 16 64 256 1024 4096 16384
#   --key BYTES      of a key (default: 24)
#   --small          fewer keys
#   --no-redis       without Redis. Else its redis-server is taken from $PATH
#
# The columns are bytes for each byte of the values: `held` by the counters of the stores, `RSS`
# what the processes have grown by since they were empty; of Redis `used` is used_memory of all
# three, less what they used empty. `beside` are bytes for each shard that are neither key nor
# payload.
set -u
root=$(cd "$(dirname "$0")/.." && pwd) || exit 6
build=$root/build/release codes='1+2 2+2 4+2' sizes='16 64 256 1024 4096 16384' key=24
small='' redis=yes

while [ $# -gt 0 ]; do
    case $1 in
    --small) small=yes ;;
    --no-redis) redis='' ;;
    --build | --codes | --sizes | --key)
        [ $# -ge 2 ] || { echo "held.sh: '$1' needs a value" >&2; exit 2; }
        case $1 in
        --build) build=$(cd "$2" && pwd) || exit 2 ;;
        --codes) codes=$2 ;;
        --sizes) sizes=$2 ;;
        --key) key=$2 ;;
        esac
        shift
        ;;
    *) echo "held.sh: unknown option '$1'" >&2; exit 2 ;;
    esac
    shift
done
if [ -n "$redis" ] && ! command -v redis-server >/dev/null; then
    echo "held.sh: no redis-server: run conf/install-deps.sh --compare, or see --no-redis" >&2
    exit 6
fi
# shellcheck source=bench/local.sh
. "$root/bench/local.sh"
dir=$scratch/cluster

count_of() { # SIZE: so many that what a store holds when it is empty does not count
    awk -v size="$1" -v small="$small" 'BEGIN {
        count = size <= 1024 ? 40000 : size <= 4096 ? 20000 : 10000
        print small == "" ? count : count / 2 }'
}

resident() { # PID...: bytes of all together
    for pid in "$@"; do
        sed -n 's/^VmRSS:[^0-9]*\([0-9]*\).*/\1/p' "/proc/$pid/status"
    done | awk '{ sum += $1 } END { printf "%d", sum * 1024 }'
}

divide() { awk -v a="$1" -v b="$2" -v digits="$3" 'BEGIN { printf "%.*f", digits, a / b }'; }

# ---- sherd ----
measure() { # CODE SIZE COUNT: sets held, beside, rss
    free_cluster_up --nodes $((${1%+*} + ${1#*+})) --code "$1"
    "$sherd" ns set default --ordered off --dir "$dir" >/dev/null || exit # as in a cache, and Redis
    pids=$(cat "$dir"/node-*.pid)
    # shellcheck disable=SC2086 # a list
    empty=$(resident $pids)
    line=$("$bench" held --json --dir "$dir" --value "$2" --key "$key" --records "$3") || exit
    # shellcheck disable=SC2086
    full=$(resident $pids)
    cluster_down
    rm -rf "$dir"
    held=$(echo "$line" | value_of bytes_byte)
    beside=$(echo "$line" | value_of beside_shard)
    rss=$(divide $((full - empty)) $(($2 * $3)) 3)
}

# ---- Redis: a primary and two replicas, nothing on disk ----
measure_redis() { # SIZE COUNT: sets used, redis_rss
    line=$("$bench" held --json --with redis-wait --value "$1" --key "$key" --records "$2") || exit
    used=$(echo "$line" | value_of bytes_byte)
    redis_rss=$(echo "$line" | value_of rss_byte)
}

# ---- The table ----
failed=''
judge() { # WHAT FIGURE LIMIT
    awk -v a="$2" -v b="$3" 'BEGIN { exit !(a != "" && a <= b) }' && return
    echo "    that is too much: $1 $2, the limit is $3"
    failed=yes
}

judge_row() { # CODE SIZE
    [ "$2" -gt 4096 ] || judge "bytes beside a shard" "$beside" 40
    [ "$1" = 4+2 ] && [ -n "$redis" ] || return 0
    [ "$2" -lt 4096 ] || judge "of Redis" "$ratio" 0.45
    [ "$2" -ne 1024 ] || judge "of Redis" "$ratio" 0.60
}

echo "keys of $key bytes; load average $(cut -d' ' -f1-3 /proc/loadavg), processors: $(nproc)"
[ -z "$redis" ] || redis-server --version | cut -d' ' -f1-3
echo "                        sherd                     | Redis, two replicas | sherd / Redis"
echo " size    keys code    held  beside      RSS       |   used     RSS      |   held    RSS"
for size in $sizes; do
    count=$(count_of "$size")
    used='' redis_rss='' ratio='' rss_ratio=''
    [ -z "$redis" ] || measure_redis "$size" "$count"
    for code in $codes; do
        measure "$code" "$size" "$count"
        if [ -n "$redis" ]; then
            ratio=$(divide "$held" "$used" 3) rss_ratio=$(divide "$rss" "$redis_rss" 3)
        fi
        printf '%5s %7s %4s %7.3f %7.1f %8.3f       | %7s %7s     | %6s %6s\n' "$size" "$count" \
            "$code" "$held" "$beside" "$rss" "$used" "$redis_rss" "$ratio" "$rss_ratio"
        judge_row "$code" "$size"
    done
done
if [ -n "$failed" ]; then
    echo "not all limits are kept"
    exit 1
fi
echo "all limits are kept"
