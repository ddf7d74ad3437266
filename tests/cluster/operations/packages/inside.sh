#!/bin/sh
# inside.sh: what an operator does with the installed packages (docs/packages.md). packages.sh runs
# it in a throwaway root, where systemd is process 1 and the packages' files are in /test.
set -eu
[ -f /test/inside.sh ] || { echo "only packages.sh may run this"; exit 2; }
cd /test

fail() {
    echo "FAILED: $1"
    journalctl --no-pager --lines 30 --unit 'sherd-*'
    exit 1
}
eventually() {
    deadline=$(($(date +%s) + 60))
    until "$@" >/dev/null 2>&1; do
        [ "$(date +%s)" -lt $deadline ] || fail "never true: $*"
        sleep 0.2
    done
}
property() { systemctl show --value --property "$2" "$1"; }
has() { [ "$(property "$1" "$2")" = "$3" ]; }
logged() { journalctl --unit "$1" | grep -q "$2"; }
kept_files() { find /etc/sherd /var/lib/sherd -type f -exec sha256sum {} + | sort; }
reads_all() {
    for file in $files; do
        sherd get "$file" --out copy
        cmp "$file" copy
        rm copy
    done
}
packages='sherd sherd-server sherd-gateway libsherd0 libsherd-dev libsherd-node0 libsherd-node-dev'
files="/usr/bin/perl /usr/share/doc/sherd/README.md $(gcc -print-prog-name=cc1)"
others='sherd-node1 sherd-node2 sherd-node3 sherd-node4 sherd-node5'
eventually systemctl is-active multi-user.target

echo "== files"
# shellcheck disable=SC2086 # a list
[ -z "$(dpkg --verify $packages)" ] || fail "the checksums are wrong"
ls /usr/lib/*-linux-*/libsherd.so.0 /usr/share/man/man1/sherd.1.gz \
    /usr/share/man/man?/sherd-server.?.gz /usr/share/bash-completion/completions/sherd \
    /usr/share/zsh/vendor-completions/_sherd
if readelf -d /usr/bin/sherd* | grep -E 'RPATH|RUNPATH'; then fail "a program has a path"; fi

echo "== units without a configuration, and with a wrong one"
for unit in sherd-server sherd-etcd sherd-gateway; do
    systemd-analyze verify --man=no $unit.service
    systemd-analyze security --offline=yes --threshold=20 $unit.service >exposure
    tail -n 1 exposure
    systemctl start $unit
    has $unit ActiveState inactive || fail "$unit starts without a configuration"
done
echo nonsense >/etc/sherd/server/sherd.conf
echo ONCE=--init >/run/sherd-server.once
if systemctl start sherd-server 2>/dev/null; then fail "a wrong configuration starts"; fi
has sherd-server ExecMainStatus 2 || fail "the exit code is not 2"
has sherd-server SubState failed || fail "a wrong configuration is tried again"
[ ! -e /run/sherd-server.once ] || fail "--init outlives a failed start"

echo "== a cluster"
sherd cluster init --code 4+2 --etcd --max-memory 256MiB --out prod \
    --hosts "$(seq -s , -f 127.0.0.1:%g 7500 7505)" >/dev/null
install -g sherd -m 640 prod/node-0/* /etc/sherd/server/
echo ONCE=--init >/run/sherd-server.once
systemctl enable --now --no-block sherd-server
# Its etcd member is alone for longer than a server waits for a keeper.
eventually logged sherd-server 'waiting for etcd'
sleep 8
has sherd-server SubState start || fail "node 0 does not wait for the other hosts"
# Copies of the unit stand in for five more hosts.
for node in 1 2 3 4 5; do
    install -D -g sherd -m 640 -t /etc/sherd/node$node prod/node-$node/*
    own="s|/etc/sherd/server|/etc/sherd/node$node|; s/9898/990$node/; s/sherd-etcd/&$node/"
    sed "$own" /lib/systemd/system/sherd-server.service >/run/systemd/system/sherd-node$node.service
    sed "$own" /lib/systemd/system/sherd-etcd.service >/run/systemd/system/sherd-etcd$node.service
done
systemctl daemon-reload
# shellcheck disable=SC2086 # a list
systemctl start $others || fail "a node does not start"
export SHERD_CONF=/test/prod/admin/sherd.conf
sherd status --wait 1min >/dev/null || fail "the cluster is not healthy"
eventually has sherd-server ActiveState active
has sherd-server NRestarts 0 || fail "node 0 was restarted"
[ ! -e /run/sherd-server.once ] || fail "--init outlives the first start"
has sherd-etcd ActiveState active || fail "the server has not started its etcd member"
systemctl reload sherd-server
curl -fsS 127.0.0.1:9898/metrics | grep '^sherd_' >/dev/null || fail "the server has no metrics"
pid=$(property sherd-server MainPID)
has sherd-server LimitNOFILE 524288 || fail "the server has few descriptors"
grep -q ' / ro,' "/proc/$pid/mountinfo" || fail "the server's root is not read-only"

echo "== files through a failure"
for file in $files; do sherd set "$file" --file "$file"; done
systemctl stop sherd-node4
systemctl kill --signal KILL sherd-node1
reads_all
eventually has sherd-node1 NRestarts 1

echo "== a disk that is not mounted, and a new disk"
mv /var/lib/sherd/node-4 old-disk
if systemctl start sherd-node4 2>/dev/null; then fail "a node starts without its disk"; fi
eventually logged sherd-node4 'is its disk mounted'
[ ! -e /var/lib/sherd/node-4 ] || fail "state_dir was created"
install -d -o sherd -g sherd -m 700 /var/lib/sherd/node-4
systemctl restart sherd-node4
sherd status --wait 2min >/dev/null || fail "the node is not rebuilt"

echo "== a gateway"
install -g sherd-gateway -m 640 prod/gateway/* /etc/sherd/gateway/
sed -i 's/^#SHERD_HTTP/SHERD_HTTP/' /etc/default/sherd-gateway
sherd user add shop --role writer >/dev/null
systemctl enable --now sherd-gateway || fail "the gateway does not start"
REDISCLI_AUTH=$(sed -n 's/.*password = "\(.*\)"/\1/p' shop.key)
export REDISCLI_AUTH
eventually redis-cli -e --user shop set nut almond
gateway_pid=$(property sherd-gateway MainPID)
systemctl reload sherd-gateway
curl -fsS -u "shop:$REDISCLI_AUTH" 127.0.0.1:8080/v1/namespaces/default/keys/nut | grep -x almond
curl -fsS 127.0.0.1:9899/metrics | grep '^sherd_' >/dev/null || fail "the gateway has no metrics"

echo "== the library's first program, from the installed manual"
# shellcheck disable=SC2016 # the backquotes are Markdown
awk '/^```$/ && on { exit } on; /^```c$/ { on = 1 }' /usr/share/doc/sherd/docs/library.md >prog.c
# shellcheck disable=SC2046 # a list
gcc prog.c $(pkg-config --cflags --libs sherd) -o prog
SHERD_CREDENTIAL=shop.key ./prog tcp://127.0.0.1:7500 | grep -x cherry

echo "== an upgrade restarts nothing"
dpkg --install ./*.deb | grep 'sherd-server was not restarted'
has sherd-server MainPID "$pid" || fail "the server was restarted"
has sherd-gateway MainPID "$gateway_pid" || fail "the gateway was restarted"
grep -q ^SHERD_HTTP /etc/default/sherd-gateway || fail "a changed setting was lost"

echo "== removal and purge keep the data and the keys"
# shellcheck disable=SC2086 # lists
{
    systemctl stop $others sherd-etcd1 sherd-etcd2
    dpkg --remove $packages >/dev/null
    [ ! -e "/proc/$pid" ] || fail "the server still runs"
    [ ! -e "/proc/$gateway_pid" ] || fail "the gateway still runs"
    kept_files >before
    dpkg --purge $packages >/dev/null 2>&1
    kept_files | cmp - before
    [ -z "$(find /etc/systemd /etc/default -name 'sherd*')" ] || fail "the purge left a file"
    dpkg --install ./*.deb >/dev/null
    systemctl start sherd-server $others
}
sherd status --wait 2min >/dev/null || fail "the cluster does not come back"
reads_all
echo "== passed"
