#!/bin/sh
# installed.sh: what `cmake --install` leaves is enough, also after it was moved: to run a cluster
# with a gateway, and to build the first program of docs/library.md, shared and static, by
# pkg-config and CMake.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

expect 0 cmake --install "$SHERD_BUILD" --prefix "$work/first"
prefix=$work/moved
mv "$work/first" "$prefix"
pc=$(find "$prefix" -name sherd.pc)
export PKG_CONFIG_LIBDIR="${pc%/*}" # no other package is needed
libdir=$(pkg-config --variable=libdir sherd)

sherd=$prefix/bin/sherd
unset SHERD_SERVER SHERD_GATEWAY
cluster_up --gateway
seed=tcp://127.0.0.1:$base_port

program=$(readlink "/proc/$(cat "$cluster/gateway.pid")/exe")
[ "$program" = "$(realpath "$prefix/bin/sherd-gateway")" ] ||
    fail "the gateway is not the installed one"
expect 0 redis-cli -p $((base_port + 7)) incr visits
prints 1

# The files that the server's help names.
expect 0 "$prefix/bin/sherd-server" --help
for file in $(grep -o 'conf/[a-z0-9-]*\.conf' "$out") README.md docs/operations.md; do
    [ -f "$prefix/share/doc/sherd/$file" ] || fail "$file is not installed"
done

sed -n '/^```c$/,/^```$/{/^```$/q;/^```/!p}' docs/library.md >"$work/prog.c"
runs() { # PROGRAM
    expect 0 "$1" "$seed"
    prints cherry
}

# shellcheck disable=SC2046 # lists of words
{
    expect 0 cc -std=c99 -Wall -Wextra -Wpedantic -Werror -o "$work/shared" "$work/prog.c" \
        $(pkg-config --cflags --libs sherd) -Wl,-rpath,"$libdir"
    expect 0 cc -o "$work/static" "$work/prog.c" \
        $(pkg-config --static --cflags --libs sherd | sed 's/-lsherd/-l:libsherd.a/')
    expect 0 clang-22 -x c++ -std=c++11 -Wall -Wextra -Wpedantic -Werror -fsyntax-only \
        $(pkg-config --cflags sherd) "$prefix/include/sherd/sherd.h"
}
runs "$work/shared"
runs "$work/static"

cat >"$work/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 4.4)
project(prog C)
find_package(sherd REQUIRED)
foreach(library sherd sherd_static)
  add_executable(with_${library} prog.c)
  target_link_libraries(with_${library} sherd::${library})
endforeach()
END
expect 0 cmake -S "$work" -B "$work/build" -G Ninja -DCMAKE_PREFIX_PATH="$prefix"
expect 0 cmake --build "$work/build"
runs "$work/build/with_sherd"
runs "$work/build/with_sherd_static"
