#!/bin/sh
# secure.sh: a local cluster with keys, the ways to name a credential, and the questions that
# commands ask at a terminal before they destroy data.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
cd "$work" || exit 2

at_terminal() { # INPUT WORD... of sherd; all that it prints goes to standard output
    input=$1
    shift
    printf '%b' "$input" | script -qec "$sherd $*" /dev/null
}

echo '== the folder is private, and names the administrator'
cluster_up --secure --nodes 3 --code 2+1 --store disk
[ -z "$(find "$cluster" "$cluster"/*.key "$cluster/jwt.conf" -prune -perm /077)" ] ||
    fail "others have access to secrets"
expect 0 sherd set fruit cherry --dir "$cluster"

echo '== a credential alone names the cluster, and every role gets a status'
expect 0 sherd user add rita --role reader --ns other --out rita.key
expect 0 sherd status --credential rita.key --wait 30 --json
prints '"secure":true'
expect 3 sherd get fruit --credential rita.key
says "'sherd user list' shows your rights"
expect 3 sherd recover 1 --credential rita.key
says 'denied'
expect 3 env SHERD_CREDENTIAL=rita.key "$sherd" set fruit plum --dir "$cluster"
expect 0 env -u SHERD_CONF SHERD_CREDENTIAL="$cluster/admin.key" "$sherd" get fruit
prints cherry
expect 6 sherd get fruit --credential missing.key
says 'missing.key'

echo "== another cluster's credential is refused, and does not disturb the commands for nodes"
expect 0 sherd cluster init --hosts 127.0.0.1 --code 1+0 --out other
export SHERD_CREDENTIAL="$work/other/admin/admin.key"
expect 3 sherd status --timeout 10s
says 'SHERD_CREDENTIAL'
node wipe 1
node start 1
stop_servers
expect 0 sherd cluster up --dir "$cluster"
unset SHERD_CREDENTIAL
expect 0 sherd status --wait 30
expect 0 sherd get fruit
prints cherry

echo '== at a terminal, only a yes destroys data'
for name in asked unasked scripted; do expect 0 sherd ns create $name --code 2+1; done
for answer in 'n\n' '\n' 'yesterday\n' '\004'; do
    expect 2 at_terminal "$answer" ns drop asked
    prints "The namespace 'asked'"
done
expect 2 at_terminal 'n\n' ns drop asked '2>/dev/null'
prints 'Go on?'
expect 0 sherd ns show asked
expect 0 at_terminal 'y\n' ns drop asked
expect 0 at_terminal '' ns drop unasked --yes
expect 0 sherd ns drop scripted </dev/null
expect 0 sherd ns list
! grep 'asked\|scripted' "$out" || fail "a namespace was not dropped"
expect 2 at_terminal 'no\n' recover --accept-loss
prints '0 partitions lost'
expect 0 at_terminal 'YES\n' recover --accept-loss
prints 'deleted 0 LOST values'

echo '== the keys go with the data'
stop_servers --purge
[ -z "$(find "$cluster" -type f ! -name '*.log')" ] || fail "files are left: $(ls "$cluster")"
