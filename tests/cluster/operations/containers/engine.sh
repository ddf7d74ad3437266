# shellcheck shell=sh
# engine.sh - a podman of the test's own: source it. Its images, containers, volumes and networks are
# below $store, so that it neither sees nor changes those of the machine.
#
#   engine_configure FOLDER   makes `podman` use that folder
#   engine_build IMAGE        builds docker/Dockerfile on a Debian root that mmdebstrap makes
#   engine_start SOCKET       starts the service that `docker-compose` then talks to
#   engine_stop               removes all containers, volumes and networks, and ends the service

engine_configure() {
    store=$1
    mkdir -p "$store"
    export CONTAINERS_CONF="$store/containers.conf" CONTAINERS_STORAGE_CONF="$store/storage.conf"
    unset CONTAINER_HOST CONTAINER_CONNECTION DOCKER_CONTEXT
    # podman's default limits are higher than some sandboxes let it set.
    cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=20000:20000", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
tmp_dir = "$store/tmp"
[network]
network_backend = "netavark"
network_config_dir = "$store/networks"
END
    cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "overlay"
graphroot = "$store/images"
runroot = "$store/run"
END
}

engine_build() {
    base=localhost/sherd-base
    if ! podman image exists $base; then
        mmdebstrap --quiet --variant=minbase --aptopt='Acquire::Check-Valid-Until "false"' \
            bookworm "$store/base.tar" && podman import --quiet "$store/base.tar" $base || return
        rm "$store/base.tar"
    fi
    # In place of micromamba's own image: this machine's program and certificates on that root.
    mkdir -p "$store/micromamba"
    cp "$(command -v micromamba)" /etc/ssl/certs/ca-certificates.crt "$store/micromamba" || return
    printf '%s\n' "FROM $base" "COPY micromamba /bin/" "COPY ca-certificates.crt /etc/ssl/certs/" \
        >"$store/micromamba/Dockerfile"
    podman build --quiet --layers --pull-never --tag localhost/micromamba "$store/micromamba" || return
    # Only the format `docker` can hold a health check.
    podman build --format docker --layers --pull-never --network host \
        --ulimit nofile=20000:20000 --ulimit nproc=4096:4096 \
        --build-arg BASE=$base --build-arg MICROMAMBA=localhost/micromamba \
        --file docker/Dockerfile --tag "$1" .
}

engine_start() {
    export DOCKER_HOST="unix://$1"
    podman system service --time 0 "$DOCKER_HOST" 2>"$1.log" &
    service=$!
    eventually podman --url "$DOCKER_HOST" version
}

engine_stop() {
    for _ in 1 2 3; do # It fails on a container that is just being restarted.
        podman rm --all --force --time 0 >/dev/null 2>&1 && break
    done
    podman volume rm --all >/dev/null
    podman network prune --force >/dev/null
    kill "$service"
    wait "$service"
}
