# shellcheck shell=sh disable=SC2034,SC2154 # names for, and of, whoever sources it
# local.sh - for scripts of bench: source it, with $build, the build folder. Whatever happens, what
# was started is stopped again, and the scratch folder removed.
#
#   $sherd $bench $scratch     the two programs, and a folder for whatever is not to stay
#   cluster_up OPTION...       starts a local cluster in $dir, in memory unless --store says otherwise
#   cluster_try OPTION...      the same; false if it does not start, $scratch/up says why
#   free_cluster_up OPTION...  as cluster_up, on ports that are free
#   cluster_down               stops it
#   value_of NAME              its number in the line of JSON on stdin
#   check TEXT COMMAND...      prints whether it succeeds; if not, sets $failed to 1
find_program() { # NAME: below the build folder
    find "$build" -name "$1" -type f -perm -u+x 2>/dev/null | head -n 1
}
sherd=$(find_program sherd)
bench=$(find_program sherd-bench)
if [ -z "$sherd" ] || [ -z "$bench" ]; then
    echo "${0##*/}: sherd or sherd-bench is not in $build: run cmake --preset release, and" \
        "cmake --build --preset release" >&2
    exit 6
fi

scratch=$(mktemp -d "${TMPDIR:-/tmp}/sherd-bench.XXXXXX") || exit 6
running=''

cluster_try() {
    "$sherd" cluster up --dir "$dir" --store memory --max-memory 2GiB "$@" >"$scratch/up" 2>&1 &&
        running=yes
}

cluster_up() {
    cluster_try "$@" || {
        cat "$scratch/up" >&2
        exit 6
    }
}

random_port() { echo $((10000 + $(od -An -N2 -tu2 /dev/urandom) % 20000)); }

free_cluster_up() {
    for _ in 1 2 3 4 5; do
        cluster_try "$@" --base-port "$(random_port)" && return
        grep -q 'in use' "$scratch/up" || break
    done
    cat "$scratch/up" >&2
    exit 6
}

cluster_down() {
    [ -z "$running" ] || "$sherd" cluster down --dir "$dir" >/dev/null 2>&1
    running=''
}

finish() {
    cluster_down
    rm -rf "$scratch"
}
trap finish EXIT
trap 'exit 130' HUP INT TERM

value_of() {
    sed -n "s/.*\"$1\":\([0-9.]*\).*/\1/p"
}

failed=0

check() { # TEXT COMMAND...
    text=$1
    shift
    if "$@"; then echo "  ok: $text"; else
        echo "  FAILED: $text"
        failed=1
    fi
}
