#!/bin/sh
# compose.sh - docker/Dockerfile and docker/compose.yaml under podman, used as docs/containers.md says.
#
# It needs root, and Debian's archive and conda-forge to build the image. The containers run in network
# and process namespaces of the test's own. If SHERD_TEST_STORE names a folder, the images stay there for
# the next run, and SHERD_IMAGE may name one of them to be tested instead of a new build.
set -u
# shellcheck source=tests/cluster/operations/containers/engine.sh
. "$(dirname "$0")/engine.sh"

nodes="node-0 node-1 node-2 node-3 node-4 node-5"
keys=http://127.0.0.1:8080/v1/namespaces/default/keys

compose() { timeout 120 docker-compose --file docker/compose.yaml "$@" </dev/null; }
isolated() { unshare --net --mount --pid --mount-proc --kill-child "$@"; }
sherd() { compose run --rm sherd "$@"; }
inspect() { podman inspect --format "$2" "sherd-$1-1"; }
logs_have() { podman logs "sherd-$1-1" 2>&1 | grep -F "$2"; }

fail() {
    echo "FAILED: $*"
    cat "$work/out"
    for name in $(podman ps --all --format '{{.Names}}'); do
        podman logs --names --tail 8 "$name"
    done
    exit 1
}

must() { "$@" >"$work/out" 2>&1 || fail "$*"; }
must_not() { ! "$@" >"$work/out" 2>&1 || fail "succeeded: $*"; }

eventually() {
    end=$(($(date +%s) + 60))
    until "$@" >"$work/out" 2>&1; do
        [ "$(date +%s)" -lt $end ] || fail "not within a minute: $*"
        sleep 0.3
    done
}

# podman 4.3 does not always pass on the exit code of `compose run`, so the output decides.
is_healthy_soon() {
    sherd status --wait 90s | tee "$work/status"
    grep -q '^healthy' "$work/status"
}

# Without systemd, podman runs a health check only when it is asked to.
wait_until_healthy() {
    must is_healthy_soon
    for name in $nodes gateway; do
        eventually podman healthcheck run "sherd-$name-1"
    done
}

http() { curl --silent --show-error --fail --max-time 20 --noproxy '*' "$@"; }

sign_up() {
    must sherd user add shop --role writer
    password=$(compose run --rm password shop 2>"$work/out")
    [ -n "$password" ] || fail "no password"
    eventually http --user "shop:$password" --upload-file LICENSE "$keys/licence"
}

write_values() { # FIRST LAST
    for i in $(seq "$1" "$2"); do
        head -c $((i * i * 500)) /dev/urandom >"$work/values/$i"
        must http --user "shop:$password" --upload-file "$work/values/$i" "$keys/$i"
    done
}

read_values() {
    for file in "$work"/values/*; do
        must http --user "shop:$password" --output "$work/read" "$keys/${file##*/}"
        must cmp "$file" "$work/read"
    done
}

test_first_start() {
    must compose up -d
    wait_until_healthy
    sign_up
    write_values 1 40
    must_not http "$keys/1"
    must http http://127.0.0.1:9899/metrics
}

test_confinement() {
    for name in $nodes gateway; do
        # shellcheck disable=SC2016 # for the shell in the container
        must podman exec "sherd-$name-1" sh -exc '
            grep "^Uid:.10001.10001" /proc/1/status
            grep "^CapBnd:.0*$" /proc/1/status
            grep "^NoNewPrivs:.1" /proc/1/status
            grep "^[^ ]* / [^ ]* ro," /proc/mounts
            [ "$(find /etc/sherd /setup /var/lib/sherd -name "*.key" ! -name "etcd-client.key" | wc -l)" = 1 ]'
        must test "$(inspect "$name" '{{.HostConfig.Memory}}')" -gt 0
    done
    must podman exec sherd-node-1-1 grep -z '^SHERD_MAX_MEMORY=768MiB$' /proc/1/environ
    must podman port sherd-gateway-1
    must test "$(grep -c -- '-> 127.0.0.1:' "$work/out")/$(wc -l <"$work/out")" = 5/5
}

# A server that is configured by its environment alone, with nothing writable at all.
test_image_alone() {
    must podman run --detach --name alone --network none --read-only --read-only-tmpfs=false \
        --env SHERD_NODES=127.0.0.1:7500,127.0.0.1:7501 --env SHERD_KEEPER=tcp://127.0.0.1:7599 \
        --env SHERD_CODE=1+1 --env SHERD_SELF=1 --env SHERD_STORE=memory "$SHERD_IMAGE"
    eventually podman healthcheck run alone
    must_not podman exec alone /usr/local/libexec/sherd/health.sh ready
    # shellcheck disable=SC2016 # for the shell in the container
    must podman exec alone sh -exc 'test -s /usr/local/share/doc/sherd/LICENSE
        for package in $(cat /usr/local/share/sherd/packages); do
            test -s /usr/share/doc/$package/copyright
        done'
    must podman rm --force alone
}

# Node 0 is the first keeper. Only a keeper can change a namespace.
has_keeper() { sherd ns set default --max-value 8MiB --json | grep 8388608; }

test_killed_server() {
    must podman kill sherd-node-0-1 sherd-etcd-0-1
    read_values
    write_values 41 50
    eventually has_keeper
    must compose start node-0 etcd-0
    wait_until_healthy
}

# The gateway stays up, and has to notice that each name now stands for another address.
test_new_addresses() {
    address='{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}'
    before=$(inspect node-0 "$address")
    # shellcheck disable=SC2086 # a list of words
    must compose up -d --force-recreate $nodes
    must test "$(inspect node-0 "$address")" != "$before"
    wait_until_healthy
    eventually http --user "shop:$password" --output /dev/null "$keys/1"
    read_values
}

test_down_and_up() {
    must compose down
    must compose up -d
    wait_until_healthy
    read_values
    must_not podman exec sherd-node-0-1 grep -z -e --init /proc/1/cmdline
}

# podman may miss a container that is being restarted just then.
remove() { compose rm --stop --force "$1" && ! podman container exists "sherd-$1-1"; }

test_lost_volumes() {
    must compose down
    must podman volume rm sherd_node-0-data sherd_node-3-data
    must compose up -d
    eventually logs_have node-0 "state_dir /var/lib/sherd/node-0 does not exist"
    eventually logs_have node-3 "state_dir /var/lib/sherd/node-3 does not exist"
    for name in node-0 node-3; do
        eventually remove $name
        must compose run --rm --no-deps --entrypoint mkdir $name /var/lib/sherd/$name
    done
    must compose up -d
    wait_until_healthy
    read_values
}

test_lost_etcd() {
    must compose down
    must podman volume rm sherd_etcd-0-data sherd_etcd-1-data sherd_etcd-2-data
    must compose up -d
    eventually remove node-0
    must compose run --detach --name once --use-aliases node-0 --keeper-lost
    must is_healthy_soon
    must podman rm --force once
    must compose up -d
    wait_until_healthy
    read_values
}

test_new_keys() {
    must compose down
    must podman volume rm sherd_admin-key
    must compose run --rm --env NEW_KEYS=yes setup
    must compose up -d
    wait_until_healthy
    sign_up
    read_values
}

test_removal() {
    must compose down --volumes
    must test -z "$(podman ps --all --quiet)$(podman volume ls --quiet)"
}

if [ "${1-}" = --inside ]; then
    work=$2
    engine_configure "$3"
    mkdir "$work/values"
    must ip link set lo up
    must mount -t tmpfs tmpfs /run # podman's name server keeps its files there.
    # netavark 1.4 lets the bridge change its MAC address whenever a container comes or goes. Unless
    # that is announced, containers lose their name server for a minute.
    echo 1 >/proc/sys/net/ipv4/conf/all/arp_notify
    trap engine_stop EXIT
    trap 'exit 1' INT TERM
    engine_start "$work/podman.sock"
    for step in first_start confinement image_alone killed_server new_addresses down_and_up \
        lost_volumes lost_etcd new_keys removal; do
        echo "$(date +%T) $step"
        "test_$step"
    done
    exit 0
fi

for tool in podman runc mmdebstrap micromamba docker-compose iptables curl ip unshare; do
    command -v $tool >/dev/null || { echo "$tool is not installed" && exit 77; }
done
case $(docker-compose version --short) in
1.*) echo "docker-compose is older than version 2" && exit 77 ;;
esac
isolated true || { echo "cannot make namespaces" && exit 77; }

work=$(mktemp -d) || exit 2
trap 'umount "$work/store/images/overlay" 2>/dev/null; rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
engine_configure "${SHERD_TEST_STORE:-$work/store}"
if [ -z "${SHERD_IMAGE-}" ]; then
    export SHERD_IMAGE=localhost/sherd
    must engine_build $SHERD_IMAGE
fi
isolated "$0" --inside "$work" "$store"
