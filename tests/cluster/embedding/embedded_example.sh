#!/bin/sh
# embedded_example.sh [SANITIZERS]: the example of docs/embedding.md builds from the installed files,
# by pkg-config and by CMake, and serves a client.
# shellcheck disable=SC2016 # the backquotes are text
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
export CFLAGS="-std=c99 -Wall -Wextra -Wpedantic -Werror ${1:+-fsanitize=$1}"
port=$(random_port)

for component in library development node nodedev; do
    expect 0 cmake --install "$SHERD_BUILD" --prefix "$work/first" --component $component
done
mv "$work/first" "$work/moved"
PKG_CONFIG_LIBDIR=$(dirname "$(find "$work/moved" -name sherd-node.pc)")
export PKG_CONFIG_LIBDIR

sed -n '/^```c$/,/^```$/{/^```$/q;/^```/!p}' docs/embedding.md | sed "s/:7400/:$port/" >"$work/node.c"
sed -n '/^```cmake$/,/^```$/{/^```/!p}' docs/embedding.md >"$work/CMakeLists.txt"
[ "$(wc -l <"$work/node.c")" -le 20 ] || fail "the example has more than 20 lines"
cd "$work" || exit 2
# shellcheck disable=SC2046,SC2086 # lists of words
expect 0 cc $CFLAGS -o node node.c $(pkg-config --cflags --libs sherd-node) \
    -Wl,-rpath,"$(pkg-config --variable=libdir sherd-node)"
expect 0 cmake -S . -B build -G Ninja -DCMAKE_PREFIX_PATH="$work/moved"
expect 0 cmake --build build

# The program's input ends when the command has succeeded.
runs_while() { # PROGRAM ARGUMENT...
    program=$1
    shift
    (until_it_works sherd --seeds "tcp://127.0.0.1:$port" "$@") | "$program" 2>log ||
        fail "$program has failed: $(tail log)"
    tail -n 1 log | grep -q ': stopped$' || fail "$program has not ended in order"
}
runs_while ./node set fruit cherry
runs_while build/node get fruit
prints cherry
