#!/bin/sh
# packages.sh: builds the Debian packages, checks them with lintian, and installs them in a clean
# Debian 12 root. It then boots that root under podman, without a network, and runs inside.sh there.
# Making the root and installing the dependencies in it needs Debian's archive.
#
#   SHERD_DEBS        a folder with packages that are built already
#   SHERD_CLEAN_ROOT  a root to copy, from `mmdebstrap --variant=apt --include=systemd bookworm`
set -eu
for tool in dpkg-shlibdeps file lintian mmdebstrap podman runc; do
    command -v $tool >/dev/null || { echo "$tool is missing"; exit 77; }
done
[ "$(id -u)" -eq 0 ] || { echo "only root can make a Debian root"; exit 77; }

here=$(cd "$(dirname "$0")" && pwd)
repository=$here/../../../..
work=$(mktemp -d)
root=$work/root
container=
clean_up() {
    [ -z "$container" ] || podman rm --force --time 0 "$container" >/dev/null
    rm -rf --one-file-system "$work"
}
trap clean_up EXIT
trap 'exit 1' HUP INT TERM

apt_get() {
    DEBIAN_FRONTEND=noninteractive chroot "$root" apt-get -y --no-install-recommends \
        -o Dpkg::Options::=--force-unsafe-io "$@" >"$work/apt.log" 2>&1 ||
        { cat "$work/apt.log"; exit 1; }
}

echo "== build"
debs=${SHERD_DEBS:-$work/build}
[ -n "${SHERD_DEBS-}" ] || "$repository/conf/packaging/build.sh" "$debs"

echo "== lintian"
lintian --fail-on error "$debs"/*.deb

echo "== install"
if [ -n "${SHERD_CLEAN_ROOT-}" ]; then
    cp -a "$SHERD_CLEAN_ROOT" "$root"
else
    mmdebstrap --quiet --variant=apt --include=systemd bookworm "$root"
fi
mkdir "$root/test"
cp "$debs"/*.deb "$here/inside.sh" "$root/test"
apt_get update
# shellcheck disable=SC2046 # the names have no spaces
apt_get install $(cd "$root" && printf '/%s\n' test/*.deb)
# The test's own tools come later, so that they cannot hide a missing dependency.
for program in sherd sherd-bench sherd-gateway sherd-server; do
    chroot "$root" $program --help >/dev/null
done
apt_get install curl etcd-server gcc pkgconf redis-tools

echo "== boot"
# Without SYS_ADMIN, systemd would leave out the parts of the sandbox that need mounts. Podman's
# own defaults do not work everywhere: crun lacks hybrid cgroups, and its limits may exceed ours.
descriptors=$(prlimit --nofile --noheadings --raw --output HARD)
container=$(podman --runtime runc run --detach --network none --systemd always --cap-add SYS_ADMIN \
    --ulimit nofile="$descriptors" --ulimit nproc=4096 --rootfs "$root" /lib/systemd/systemd)
podman exec "$container" sh /test/inside.sh
