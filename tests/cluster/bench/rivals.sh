#!/bin/sh
# rivals.sh: sherd-bench compare gets right answers from the real Redis, memcached and etcd.
# shellcheck disable=SC2154 # out and work are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
compare() { timeout 120 "$SHERD_BUILD/bench/sherd-bench" compare --runs 1 --timeout 60000 --json "$@"; }

# ldd would also list the libnghttp2 that libcurl brings.
if ! hash redis-server memcached etcd 2>/dev/null ||
    ! readelf -d "$SHERD_BUILD/bench/sherd-bench" | grep -q nghttp2; then
    echo "needs conf/install-deps.sh --compare, before cmake"
    exit 77
fi
cluster_up --nodes 6 --code 4+2

expect 0 compare --records 500
[ "$(grep -c '"write_ops_s":[1-9].*"read_ops_s":[1-9]' "$out")" = 5 ] || fail "not five stores: $(cat "$out")"
for workload in d f; do
    expect 0 compare --records 500 -w $workload
    [ "$(grep -c "\"of\":\"$workload\".*\"their_ops_s\":[1-9]" "$out")" = 5 ] || fail "$workload: $(cat "$out")"
done
# More in both directions at once than sockets hold.
expect 0 compare --records 128 --value 1MiB -w a --with memcached
expect 2 compare -w e; says "has scans"

# Programs of the same names, in front of the real ones: one member of three ends when it has
# records; memory is short.
mkdir "$work/bin"
cat >"$work/bin/etcd" <<END
#!/bin/sh
[ "\$2" != 2 ] || while kill -0 \$\$; do
    ! du -k --threshold=1M 2/member/snap/db | grep -q . || kill -9 \$\$
    sleep 0.05
done &
exec $(command -v etcd) "\$@"
END
cat >"$work/bin/memcached" <<END
#!/bin/sh
exec $(command -v memcached) "\$@" -m 64
END
chmod +x "$work"/bin/*
PATH=$work/bin:$PATH
held() { timeout 120 "$SHERD_BUILD/bench/sherd-bench" held "$@"; }
expect 6 held --with etcd --value 1KiB --records 10000; says "a server of etcd has ended"
expect 1 held --with memcached --value 1MiB --records 200; says "a wrong answer"
