#!/bin/sh
# named_files.sh: `sherd-server -n` checks the files that the configuration names, and a server
# without keys says that a certificate does not encrypt its connections.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
# shellcheck source=tests/cluster/harness/by_hand.sh
. "$(dirname "$0")/../../harness/by_hand.sh"
cd "$work" || exit 2

configure() { # LINE...
    printf '%s\n' 'code = "1+0"' 'store = "memory"' 'self = 0' \
        "node 0 { endpoint = \"tcp://127.0.0.1:$(random_port)\" }" "$@" >conf
}

check() { # CODE TEXT LINE...
    status=$1 text=$2
    shift 2
    configure "$@"
    expect "$status" "$SHERD_SERVER" --config conf -n
    if [ -n "$text" ]; then says "$text"; else [ ! -s "$err" ] || fail "it complains of $*"; fi
}

for name in one two; do
    expect 0 openssl req -x509 -newkey ed25519 -nodes -subj /CN=$name -keyout $name.key -out $name.crt
done
etcd='etcd = "https://127.0.0.1:1"' certificate='etcd_cert_path = "one.crt"'
check 0 '' "$etcd" 'etcd_ca_path = "two.crt"' "$certificate" 'etcd_key_path = "one.key"'
check 2 'none.crt: No such file' "$etcd" 'etcd_ca_path = "none.crt"'
check 2 'holds no certificate' "$etcd" 'etcd_ca_path = "one.key"'
check 2 'holds no unencrypted key' "$etcd" "$certificate" 'etcd_key_path = "one.crt"'
check 2 'not the key of etcd_cert_path' "$etcd" "$certificate" 'etcd_key_path = "two.key"'

check 0 '' "origin_dirs = \"$work, /tmp\""
check 2 "origin_dirs: $work/none: No such file" "origin_dirs = \"$work, $work/none\""
check 2 'Not a directory' "state_dir = \"$work/one.crt\""
check 0 'only a new node or cluster starts without it' "keeper_dir = \"$work/none\""

secrets='origin_credentials = "origins.json"'
check 2 'No such file' "$secrets"
echo '{"https://example.org/": {"token": "t", "ca_path": "one.crt"}}' >origins.json
chmod 644 origins.json
check 2 'chmod 600' "$secrets"
chmod 600 origins.json
check 0 '' "$secrets"
echo '{"redis://example.org": {"password": "p"}, "s3://bucket": {"access_key": "a"}}' >origins.json
check 2 'needs an entry with an "endpoint"' "$secrets"

check 0 'connections are not encrypted' 'tls_cert_path = "one.crt"' 'tls_key_path = "one.key"'

echo '== a running server says the same, and goes on'
configure 'tls_cert_path = "one.crt"' "$secrets" "keeper_dir = \"$work/keeper\"" \
    "keeper = \"tcp://127.0.0.1:$(random_port)\""
serve conf --init
file_says log 'node 0 serves'
file_says log "make keys with 'sherd cluster init'"
file_says log 'needs an entry with an "endpoint"'
stop_all
