# The image of sherd: server, gateway, command line and etcd. docs/containers.md explains it.
#
#   docker build -f docker/Dockerfile -t localhost/sherd .

# Debian 12, or an image that is derived from it.
ARG BASE=docker.io/library/debian:12-slim
# An image that has micromamba.
ARG MICROMAMBA=docker.io/mambaorg/micromamba:2

# Debian 12 has neither GCC 16 nor CMake 4.4, so they come from conda-forge. They are kept apart,
# because CMake brings libraries that the compiler must not find.
FROM ${MICROMAMBA} AS toolchain
USER root
RUN platform=linux-$(uname -m | sed s/x86_//) \
    && micromamba create -qy -p /opt/gcc --override-channels -c conda-forge gcc_impl_$platform=16 \
    && micromamba create -qy -p /opt/cmake --override-channels -c conda-forge cmake=4.4 \
    && ln -s /opt/gcc/bin/*-conda-linux-gnu-gcc /opt/gcc/bin/cc

FROM ${BASE} AS dependencies
COPY conf/install-deps.sh /src/conf/
RUN /src/conf/install-deps.sh
COPY --from=toolchain /opt /opt
ENV PATH=$PATH:/opt/cmake/bin CC="/opt/gcc/bin/cc --sysroot=/"

FROM dependencies AS build
WORKDIR /src
COPY CMakeLists.txt LICENSE *.md ./
COPY bench bench
COPY client client
COPY conf conf
COPY coord coord
COPY docs docs
COPY ecc ecc
COPY server server
ARG CMAKE_OPTIONS=
RUN cmake -S . -B /build -G Ninja -DBUILD_TESTING=OFF -DSHERD_WERROR=OFF \
        -DCMAKE_INSTALL_LIBDIR=lib ${CMAKE_OPTIONS} \
    && cmake --build /build \
    && for component in library server gateway cli; do \
        cmake --install /build --strip --component $component --prefix /out || exit; \
    done
# The packages that the final image needs are those of the libraries that the programs link.
RUN readelf --dynamic /out/bin/sherd* /out/lib/libsherd.so.* >/dynamic \
    && sed -n '/libsherd/d; s|.*(NEEDED).*\[\(.*\)\]|/*/\1|p' /dynamic \
        | xargs dpkg-query --search >/owners \
    && cut -d: -f1 /owners | sort -u >/packages

FROM ${BASE}
LABEL org.opencontainers.image.title="sherd" \
      org.opencontainers.image.description="Erasure-coded storage cluster and cache" \
      org.opencontainers.image.licenses="Apache-2.0"
# Each package brings its licence as /usr/share/doc/PACKAGE/copyright. The gateway needs the
# certificates to reach an OpenID Connect issuer. The scripts for Kubernetes need the last three.
COPY --from=build /packages /usr/local/share/sherd/packages
RUN apt-get -qq update \
    && DEBIAN_FRONTEND=noninteractive xargs -a /usr/local/share/sherd/packages \
        apt-get -qq -y --no-install-recommends install ca-certificates etcd-server \
        etcd-client curl jq openssl >/dev/null \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
# A new volume takes its owner from the folder on which it is mounted. The folders below /setup are
# those of the service `setup` in compose.yaml.
RUN groupadd --gid 10001 sherd \
    && useradd --uid 10001 --gid sherd --home-dir /var/lib/sherd --shell /usr/sbin/nologin sherd \
    && install -d -o sherd -g sherd -m 700 /etc/sherd /var/lib/sherd \
        /setup/keys/admin /setup/keys/gateway \
        $(seq -f /setup/keys/etcd-%g 0 2) $(seq -f /setup/data/etcd-%g 0 2) \
        $(seq -f /setup/keys/node-%g 0 5) $(seq -f /setup/data/node-%g 0 5)
COPY --from=build /out /usr/local
COPY docker/scripts /usr/local/libexec/sherd

USER 10001:10001
WORKDIR /var/lib/sherd
# Nodes, keeper, etcd's clients and peers, metrics of a server, metrics of a gateway.
EXPOSE 7500 7599 7600 7601 9898 9899
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s \
    CMD ["/usr/local/libexec/sherd/health.sh", "live"]
ENTRYPOINT ["/usr/local/libexec/sherd/entrypoint.sh"]
CMD ["sherd-server"]
