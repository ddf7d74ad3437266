#!/bin/sh
# etcd_secure.sh - the client of etcd with TLS, a client certificate, and a user who has rights to
# the cluster's keys only.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/etcd.sh
. "$(dirname "$0")/../harness/etcd.sh"
command -v openssl >/dev/null || { echo "no openssl"; exit 77; }

certify() { # NAME SUBJECT [OPTION...]
    name=$1 subject=$2
    shift 2
    expect 0 openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 \
        -subj "$subject" -out "$work/$name.crt" -keyout "$work/$name.pem" "$@"
}

issue() { # NAME SUBJECT
    certify "$1" "$2" -CA "$work/ca.crt" -CAkey "$work/ca.pem" \
        -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
}

certify ca /CN=ca
certify other /CN=other
issue member /O=member
issue client /O=client
issue named /CN=named # With users, etcd's gateway refuses a certificate that has a common name.

etcd_scheme=https
etcd_curl_options="--cacert $work/ca.crt --cert $work/client.crt --key $work/client.pem"
etcd_up 1 --cert-file "$work/member.crt" --key-file "$work/member.pem" \
    --trusted-ca-file "$work/ca.crt" --client-cert-auth --bcrypt-cost 4

keys="\"key\":\"$(printf /sherd/test/ | base64)\",\"range_end\":\"$(printf /sherd/test0 | base64)\""
expect 0 etcd_post auth/user/add '{"name":"root","password":"for root"}'
expect 0 etcd_post auth/role/add '{"name":"root"}'
expect 0 etcd_post auth/user/grant '{"user":"root","role":"root"}'
expect 0 etcd_post auth/user/add '{"name":"sherd","password":"pass \"word\""}'
expect 0 etcd_post auth/role/add '{"name":"sherd"}'
expect 0 etcd_post auth/role/grant "{\"name\":\"sherd\",\"perm\":{\"permType\":\"READWRITE\",$keys}}"
expect 0 etcd_post auth/user/grant '{"user":"sherd","role":"sherd"}'
"$SHERD_BUILD/tests/etcd_cases" secure "$etcd_urls" "$work" || fail "the cases"
