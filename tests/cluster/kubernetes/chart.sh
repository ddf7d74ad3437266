#!/bin/sh
# chart.sh CHECK: runs that check of chart.py, or skips it if its tools are not in PATH.
# conda-forge has them in kubernetes-helm, kubernetes-server and kubernetes-client.
set -u

skip() {
    echo "skipped: $1"
    exit 77
}

tools=helm
[ "$1" = lint ] || tools="$tools kube-apiserver kube-controller-manager kubectl etcd openssl ip"
[ "$1" = lint ] || [ "$1" = schema ] || tools="$tools curl jq redis-cli etcdctl"
for tool in $tools; do
    command -v "$tool" >/dev/null || skip "no $tool"
done
/usr/bin/python3 -c 'import yaml' || skip "no python3-yaml"

set -- /usr/bin/python3 -Bu "$(dirname "$0")/chart.py" "$1"
[ "$4" != lint ] || exec "$@"

# Nothing can reach another host from these namespaces, and all in them ends with the test.
if [ "$(id -u)" != 0 ] || ! unshare --net --mount --pid --fork true; then
    skip "namespaces need root"
fi
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
TMPDIR=$work unshare --net --mount --pid --kill-child --mount-proc "$@" &
trap 'kill -KILL $!; wait $!; exit 1' HUP INT TERM # unshare ignores these
wait $!
