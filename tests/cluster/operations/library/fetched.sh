#!/bin/sh
# fetched.sh: another project gets the library by CMake's FetchContent, as docs/library.md shows,
# on a machine that has only the library's own dependencies.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

# A repository of the files as they are now, which need not have been committed.
mkdir "$work/sherd" "$work/app" "$work/pc"
cp -r CMakeLists.txt ecc coord client "$work/sherd"
expect 0 git -C "$work/sherd" init -b main
expect 0 git -C "$work/sherd" add .
expect 0 git -C "$work/sherd" -c user.name=test -c user.email=test@localhost commit -m test

example() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`\$/q;/^\`\`\`/!p}" docs/library.md; }
example c >"$work/app/prog.c"
example cmake | sed "s|GIT_REPOSITORY [^ ]*|GIT_REPOSITORY file://$work/sherd|" \
    >"$work/app/CMakeLists.txt"

# pkg-config sees only these, and what they require themselves.
allow() {
    cp "$(pkg-config --path "$1")" "$work/pc"
    for needed in $(pkg-config --print-requires --print-requires-private "$1" | cut -d' ' -f1); do
        [ -f "$work/pc/$needed.pc" ] || allow "$needed"
    done
}
for package in libisal libzmq libbsd libxxhash libsodium libconfuse liblz4; do allow $package; done

expect 0 env PKG_CONFIG_LIBDIR="$work/pc" cmake -S "$work/app" -B "$work/build" -G Ninja
expect 0 cmake --build "$work/build"
programs=$(find "$work/build/_deps/sherd-build" -type f -name 'sherd*' -perm -u+x)
[ -z "$programs" ] || fail "more than the library was built: $programs"

cluster_up
expect 0 "$work/build/prog" "tcp://127.0.0.1:$base_port"
prints cherry
