#!/bin/sh
# build.sh [FOLDER [CMAKE_OPTION...]]: builds the Debian packages into FOLDER, by default build/deb.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
folder=${1:-$root/build/deb}
[ $# -eq 0 ] || shift
case $folder in -*)
    echo "usage: $0 [FOLDER [CMAKE_OPTION...]]" >&2
    exit 2
esac
for tool in cmake ninja dpkg-buildflags dpkg-shlibdeps file; do
    command -v $tool >/dev/null && continue
    echo "$tool is missing: run conf/install-deps.sh, and install dpkg-dev and file" >&2
    exit 1
done

umask 022
export DEB_BUILD_MAINT_OPTIONS=hardening=+all DEB_BUILD_PATH="$root"
compile_flags="$(dpkg-buildflags --get CPPFLAGS) $(dpkg-buildflags --get CFLAGS)"
link_flags=$(dpkg-buildflags --get LDFLAGS)
CFLAGS=$compile_flags LDFLAGS=$link_flags cmake -S "$root" -B "$folder" -G Ninja \
    -DCMAKE_BUILD_TYPE=RelWithDebInfo -DBUILD_TESTING=OFF -DSHERD_PACKAGES=ON \
    -DCMAKE_INSTALL_PREFIX=/usr -DCMAKE_SKIP_INSTALL_RPATH=ON "$@"
rm -f "$folder"/*.deb
cmake --build "$folder" --target package
