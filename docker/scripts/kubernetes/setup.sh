#!/bin/sh
# setup.sh OPTION...: the Helm chart's job before each install and upgrade. It keeps the Secret
# $NAME-keys if that exists, and otherwise makes it with `sherd cluster init OPTION...`. Only if no
# volume exists either does it leave the ConfigMap $NAME-new-cluster, the permit for the first map.
set -eu
umask 077
# shellcheck source=docker/scripts/kubernetes/api.sh
. "$(dirname "$0")/api.sh"

refuse() {
    echo "$*" | tee /dev/termination-log >&2
    exit 2
}

# create KIND NAME: its `data` comes from standard input.
create() {
    jq --arg kind "$1" --arg name "$2" '{apiVersion: "v1", kind: $kind, data: ., metadata: {
        name: $name, labels: (env.LABELS | fromjson), annotations: {"sherd/fixed": env.FIXED}}}' \
        >/tmp/object.json
    api POST "$here/$(echo "$1" | tr '[:upper:]' '[:lower:]')s" --data-binary @/tmp/object.json
}

# All servers share node 0's credential, so that a new replica needs no new key.
make_keys() {
    sherd cluster init --out /tmp/made "$@" >/dev/null
    mkdir /tmp/keys
    cd /tmp/made
    cp cluster.conf node-0/node.key admin/admin.key gateway/gateway.key /tmp/keys
    cp admin/sherd.conf /tmp/keys/admin.conf
    cp gateway/sherd.conf /tmp/keys/gateway.conf
    for member in etcd-*; do
        [ -d "$member" ] || continue
        cp node-0/etcd-* "$member/$member".* /tmp/keys
        cp "$member/etcd.yaml" "/tmp/keys/$member.yaml"
    done
    cd /tmp/keys
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 3650 \
        -subj /CN=sherd-gateway -addext "subjectAltName=$GATEWAY_NAMES" \
        -keyout gateway-tls.key -out gateway-tls.crt
    for file in *; do
        base64 -w 0 "$file" | jq -Rs --arg name "$file" '{($name): .}'
    done | jq -s add >/tmp/keys.json
}

# Stopping pods whose nodes still hold shards could lose data. $answer is the Secret.
check_shrinking() {
    jq -r '.data["node.key"]' $answer | base64 -d >/tmp/node.key
    api GET "/apis/apps/v1/${here#/api/v1/}/statefulsets/$NAME" || return 0
    [ "$(jq .spec.replicas $answer)" -gt "$REPLICAS" ] || return 0
    sherd node list --credential /tmp/node.key --json >/tmp/nodes.json
    left=$(jq -r '[.nodes[].endpoint | select(
        capture("^tcp://\(env.NAME)-(?<pod>[0-9]+)[.]").pod | tonumber >= (env.REPLICAS | tonumber)
        )] | join(", ")' /tmp/nodes.json)
    [ -z "$left" ] || refuse "Before you lower replicas, run 'sherd node remove' for $left."
}

if api GET "$here/secrets/$NAME-keys"; then
    fixed=$(jq -r '.metadata.annotations["sherd/fixed"]' $answer)
    [ "$fixed" = "$FIXED" ] ||
        refuse "The cluster was made with '$fixed', which cannot be changed to '$FIXED'."
    check_shrinking
    echo "The cluster exists already."
    exit
fi

api GET "$here/persistentvolumeclaims?labelSelector=$SELECTOR"
volumes=$(jq '.items | length' $answer)
if [ "$volumes" != 0 ] || [ "$IS_UPGRADE" = true ]; then
    [ "$REPLACE_KEYS" = true ] ||
        refuse "The cluster exists, but the Secret $NAME-keys is gone. Restore it, or set replaceKeys."
    make_keys "$@"
else
    make_keys "$@"
    # The Secret comes last, so that a run that is interrupted is repeated in full.
    api GET "$here/configmaps/$NAME-new-cluster" || echo '{}' | create ConfigMap "$NAME-new-cluster"
fi
create Secret "$NAME-keys" </tmp/keys.json
echo "Made the keys of the cluster."
