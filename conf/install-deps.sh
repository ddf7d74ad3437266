#!/bin/sh
# install-deps.sh - the one list of Debian packages that sherd needs, and how to get them.
#
#   conf/install-deps.sh            installs what building needs and is missing
#   conf/install-deps.sh --tests    the same, with what tests/run.sh needs besides
#   conf/install-deps.sh --long     the same, with what tests/run.sh --long needs besides
#   conf/install-deps.sh --demo     what building needs, and the clients that client/demo.sh runs
#   conf/install-deps.sh --compare  what building needs, and what bench compares sherd with
#   ... --check                     installs nothing; prints what is missing, exits 1 if anything is
#
# GCC 16, CMake 4.4 and, for the tests, Node.js 26 are newer than Debian 12's, and must be there already.
# Says nothing when there is nothing to do. Needs root, or sudo, only to install.
set -eu

build="binutils libc6-dev ninja-build pkg-config libisal-dev libzmq3-dev libczmq-dev libbsd-dev
    libxxhash-dev libconfuse-dev libjansson-dev librocksdb-dev liblz4-dev libmd-dev libsodium-dev
    liblua5.1-0-dev libmicrohttpd-dev libgnutls28-dev libcjose-dev libssl-dev
    libcurl4-openssl-dev libexpat1-dev libhiredis-dev
    libmosquitto-dev libsqlite3-dev libsystemd-dev
    scdoc dpkg-dev file"
tests="libcmocka-dev clang-22 clang-format-22 clang-tidy-22 libclang-rt-22-dev git patch
    flake8 mypy
    e2fsprogs iproute2 nftables" # network namespaces: tests/chaos/run.sh
# The clients that the gateway must serve, and the servers that it is compared with.
demo="curl redis-tools libmemcached-tools"
tests="$tests $demo redis-server memcached node-redis python3
    python3-redis python3-django python3-django-redis python3-pymemcache python3-jsonschema
    openapi-specification openssl python3-jwt python3-cryptography tcpdump
    prometheus python3-yaml zsh man-db etcd-server etcd-client
    awscli python3-boto3 rclone s3cmd restic
    nginx-light python3-cffi python3-pip python3-setuptools python3-wheel python3-venv
    chromium-headless-shell chromium-driver python3-selenium fonts-dejavu-core
    mosquitto mosquitto-clients"
long="spin"
compare="redis-server memcached etcd-server libnghttp2-dev gnuplot-nox" # tests skip without these
compare="$compare redis-tools libmemcached-tools wrk python3" # for bench/gateway.py
compare="$compare iproute2" # for bench/performance.py
compare="$compare openssl mosquitto python3-botocore python3-cffi python3-setuptools" # its part features

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

die() {
    echo "install-deps.sh: $1" >&2
    exit "${2:-1}"
}

# Prints those of the packages given that are not installed.
missing_of() {
    for package in "$@"; do
        status=$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) || status=none
        # A foreign architecture of the same package repeats the word.
        case $status in installed*) ;; *) printf '%s ' "$package" ;; esac
    done
}

as_root() {
    if [ "$(id -u)" -eq 0 ]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo -- "$@"
    else
        die "not root, and there is no sudo; missing: $missing"
    fi
}

# shellcheck disable=SC2086 # a list of words
apt_install() {
    as_root env DEBIAN_FRONTEND=noninteractive apt-get -qq update &&
        as_root env DEBIAN_FRONTEND=noninteractive \
            apt-get -qq -y --no-install-recommends install $missing
}

check=no
packages=$build
for option in "$@"; do
    case $option in
    --check) check=yes ;;
    --tests) packages="$packages $tests" ;;
    --long) packages="$packages $tests $long" ;;
    --demo) packages="$packages $demo" ;;
    --compare) packages="$packages $compare" ;;
    --help | -h)
        usage
        exit 0
        ;;
    *) die "unknown option '$option'; see --help" 2 ;;
    esac
done

command -v dpkg-query >/dev/null || die "no dpkg here: install the equivalents of: $packages"
# shellcheck disable=SC2086 # a list of words
missing=$(missing_of $packages)
missing=${missing% }
[ -n "$missing" ] || exit 0
if [ "$check" = yes ]; then
    echo "missing: $missing"
    exit 1
fi
echo "installing: $missing"
# The tests want only their programs. The services would start at once, and listen on all addresses.
for package in $missing; do
    case $package in
    prometheus | mosquitto) service=$package ;;
    nginx-light) service=nginx ;;
    *) continue ;;
    esac
    if [ -d /run/systemd/system ] && [ -n "$(missing_of "$service")" ]; then
        echo "$service.service is masked; 'systemctl unmask $service' undoes that"
        as_root systemctl --quiet mask "$service.service"
    fi
done
apt_install >/dev/null || {
    echo "install-deps.sh: failed; once more in 5 s" >&2
    sleep 5
    apt_install >/dev/null || die "cannot install: $missing"
}
