#!/bin/sh
# prepare.sh: the init container of a server, and the only one in its pod with a token for the API
# server. It finds the pod's zone, and in pod 0 moves the permit for the first map to the volume.
set -eu
# shellcheck source=docker/scripts/kubernetes/api.sh
. "$(dirname "$0")/api.sh"

: >/tmp/zone
if [ -n "$ZONE_LABEL" ]; then
    api GET "/api/v1/nodes/$HOST"
    jq -j '.metadata.labels[env.ZONE_LABEL] // ""' $answer >/tmp/zone
fi

# The permit is gone before the server starts, so a later, empty volume cannot get it.
if [ "$POD" = "$NAME-0" ] && api GET "$here/configmaps/$NAME-new-cluster"; then
    echo --init >/var/lib/sherd/once
    sync --file-system /var/lib/sherd
    api DELETE "$here/configmaps/$NAME-new-cluster"
fi
rm -f $answer
