#!/bin/sh
# A tenant's users get nothing for free on any port, and nobody can harm the ledger by accident.
# shellcheck disable=SC2154 # out, err, work and cluster are lib.sh's
set -u
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

for tool in curl redis-cli; do
    command -v $tool >/dev/null || { echo "this needs $tool"; exit 77; }
done

as() {
    user=$1
    shift
    sherd "$@" --credential "$cluster/$user.key"
}

add_user() { expect 0 sherd user add "$@" --out "$cluster/$1.key"; }
password() { sed -n 's/^ *password = "\(.*\)"/\1/p' "$cluster/$1.key"; }

refused() {
    text=$1
    shift
    if "$@" >"$out" 2>"$err"; then fail "not refused: $*"; fi
    grep -qiF -- "$text" "$err" || fail "the error does not say '$text': $*"
}

is_denied() { ! "$@" >"$out" 2>"$err" && grep -qi denied "$err"; }

# http STATUS USER METHOD PATH
http() {
    [ "$(curl -s -o "$work/body" -w '%{http_code}' -u "$2:$(password "$2")" -X "$3" \
        "http://127.0.0.1:$HTTP_PORT/v1/$4")" = "$1" ]
}

redis_set() { REDISCLI_AUTH=$(password "$1") redis-cli -p "$REDIS_PORT" --user "$1" set k v; }

# s3 STATUS USER METHOD PATH
s3() {
    keys=$(sed -n 's/^ *\(export \)*AWS_[A-Z_]*KEY[_ID]*=//p' "$work/$2.s3" | paste -sd:)
    [ "$(curl -s -o "$work/body" -w '%{http_code}' --aws-sigv4 aws:amz:us-east-1:s3 -u "$keys" \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -H 'Content-Length: 0' -X "$3" \
        "http://127.0.0.1:$(gateway_port s3)/$4")" = "$1" ]
}

memcached_set() {
    python3 - "$MEMCACHED_PORT" "$1 $(password "$1")" <<'PYTHON'
import socket, sys
link = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 30).makefile("rw", newline="")
for value in (sys.argv[2], "v"):  # the first one signs in
    link.write(f"set k 0 0 {len(value)}\r\n{value}\r\n")
    link.flush()
    answer = link.readline()
print(answer)
PYTHON
}

reads() {
    sherd tenant show acme --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["use"]["reads"])'
}
has_read() { [ "$(reads)" -ge "$1" ]; }
free_rider() { SHERD_CREDENTIAL=$cluster/alice.key "$SHERD_BUILD/tests/free_rider" "$1" photos; }

cluster_up --secure --nodes 3 --code 2+1
for name in photos logs; do expect 0 sherd ns create $name; done
for name in alice bob staff; do
    add_user $name --role writer --s3
    cp "$out" "$work/$name.s3"
done
add_user boss --role admin
expect 0 sherd set -n photos kept value
refused "the ledger's" sherd ns create sherd.ledger
expect 0 sherd accounting on --price-write 1 --price-read 1 --timeout 30000

echo "== only readers and writers can belong to a tenant"
refused "no user nobody" sherd tenant create acme --users nobody --namespaces photos
refused "role admin" sherd tenant create acme --users boss --namespaces photos
expect 0 sherd tenant create acme --users alice --namespaces photos --timeout 30000
expect 0 sherd tenant create rival --users bob --timeout 30000

echo "== they cannot write outside its namespaces, even if it has none"
gateway_up --http 127.0.0.1:0 --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --threads 1 \
    --s3 127.0.0.1:0 --admin-credential "$cluster/admin.key"
until_it_works http 404 staff GET namespaces/logs/keys/none
expect 0 redis_set staff;       prints OK
expect 0 memcached_set staff;   prints STORED
s3 200 staff PUT free || fail "staff cannot make a bucket: $(cat "$work/body")"
for name in alice bob; do
    until_it_works is_denied as $name set -n logs k v
    until_it_works http 403 $name PUT namespaces/logs/keys/k
    s3 403 $name PUT free/k || fail "$name writes to a free bucket"
    grep -q AccessDenied "$work/body" || fail "S3 has another reason: $(cat "$work/body")"
    redis_set $name >"$out";    prints NOPERM
    expect 0 memcached_set $name; prints "permission denied"
done
refused denied as bob get -n photos kept
expect 0 as alice get -n photos kept

echo "== they see only their own account"
expect 0 as alice tenant list;  prints acme
! grep -q rival "$out" || fail "alice sees another tenant"
for command in "tenant show rival" "cost show rival" "ledger show" "credit add acme 5"; do
    # shellcheck disable=SC2086 # words
    ! as alice $command >"$out" 2>"$err" || fail "alice may run $command"
done

echo "== a modified client neither writes nor reads for free"
until_it_works free_rider write
for way in read list; do
    before=$(reads)
    expect 0 free_rider $way
    until_it_works has_read $((before + 100))
done

echo "== the ledger's namespace is closed"
for name in staff gateway bob; do
    refused denied as $name get -n sherd.ledger k
    refused denied as $name scan -n sherd.ledger
done
http 403 staff GET namespaces/sherd.ledger/keys/k || fail "a writer reads the ledger over HTTP"
for command in status du "txn ls" "ns list" "ns show default"; do
    # shellcheck disable=SC2086 # words
    expect 0 as staff $command # these go through all namespaces
done
http 200 staff GET namespaces || fail "a writer cannot list the namespaces over HTTP"
! grep -q sherd.ledger "$work/body" || fail "a writer is offered the ledger's namespace"
refused "the ledger's" sherd ns drop sherd.ledger --yes
refused "the ledger's" sherd ns set sherd.ledger --quota 1M
refused "a tenant pays" sherd ns drop photos --yes

echo "== a backup of a tenant's namespace says that it lacks the tenant"
expect 0 sherd backup "$work/archive" -n photos; says "not its tenant"

echo "== a user who leaves keeps no access, and a namespace that leaves can be dropped"
expect 0 sherd tenant set acme --users "" --timeout 30000
until_it_works is_denied as alice get -n photos kept
refused denied as alice set -n logs k v
expect 0 sherd tenant set acme --namespaces "" --timeout 30000
until_it_works sherd ns drop photos --yes
expect 0 sherd restore "$work/archive" -n photos
expect 0 sherd get -n photos kept; prints value
expect 0 sherd ledger verify
