# shellcheck shell=sh disable=SC2154,SC2034 # names of lib.sh and gateway.sh, and for the tests
# s3.sh - for tests of S3. Source it alone: it sources lib.sh and gateway.sh.
#
#   s3_up [--tls] [OPTION...]  starts a gateway with these options, and before it, unless there is
#                        one, a cluster on disk and the administrator `tester`. It exports
#                        S3_ENDPOINT, S3_PORT, GATEWAY_PID, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY
#                        and, with --tls, AWS_CA_BUNDLE. The certificate is good for 127.0.0.1,
#                        localhost and *.localhost.
#   s3_user NAME OPTION...  adds a user, and sets $access_key and $secret_key
#   s3_gateway_kill      kills the last gateway with SIGKILL
#   minio_up [--tls]     starts MinIO at 4+2 with the same keys, and exports MINIO_ENDPOINT. It skips
#                        the test unless the program is in $SHERD_TEST_TOOLS/bin or on the PATH.
#   s3_python ARG...     Debian's Python, which finds the module s3test and the test's own folder
#   aws ARG...           Debian's AWS CLI, or $aws_program, for $S3_ENDPOINT
#   needs PROGRAM...     skips the test unless all are installed
#
# With SHERD_TEST_S3=minio, s3_up starts MinIO instead, which shows whether a test itself is right.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

# No client may find the user's keys, settings or proxies, or ask a metadata service for any.
for name in $(env | grep -ioE '^((AWS|RCLONE|RESTIC|MINIO|BOTO|S3CMD)_[a-z0-9_]*|[a-z]+_proxy)=' |
    tr -d =); do
    unset "$name"
done
mkdir "$work/home"
export no_proxy='*' NO_PROXY='*' HOME="$work/home" XDG_CONFIG_HOME="$work/home/.config" \
    XDG_CACHE_HOME="$work/home/.cache" AWS_CONFIG_FILE="$work/home/aws.conf" \
    AWS_SHARED_CREDENTIALS_FILE=/dev/null BOTO_CONFIG=/dev/null AWS_EC2_METADATA_DISABLED=true \
    AWS_DEFAULT_REGION=us-east-1 AWS_PAGER='' LC_ALL=C.UTF-8 \
    SHERD="$sherd" GATEWAY="$gateway" WORK="$work"
minio_pid=

needs() {
    for program in "$@"; do
        command -v "$program" >/dev/null || { echo "this needs $program"; exit 77; }
    done
}

s3_python() { PYTHONPATH="tests/cluster/s3:$(dirname "$0")" /usr/bin/python3 "$@"; }

aws() { "${aws_program:-/usr/bin/aws}" --endpoint-url "$S3_ENDPOINT" "$@"; }

# Sets $scheme, and for --tls makes a certificate under the names that MinIO expects.
choose_scheme() {
    scheme=http
    [ "${1-}" = --tls ] || return 0
    scheme=https
    export AWS_CA_BUNDLE="$work/tls/public.crt"
    [ ! -d "$work/tls" ] || return 0
    mkdir "$work/tls"
    expect 0 openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 \
        -subj /CN=localhost -addext 'subjectAltName=IP:127.0.0.1,DNS:localhost,DNS:*.localhost' \
        -out "$AWS_CA_BUNDLE" -keyout "$work/tls/private.key"
}

json_field() { sed -n "s/.*\"$1\": *\"\\([^\"]*\\)\".*/\\1/p" "$out"; }

s3_user() {
    expect 0 env -C "$work" "$sherd" user add "$@" --s3 --json
    access_key=$(json_field access_key)
    secret_key=$(json_field secret_key)
    if [ -z "$access_key" ] || [ -z "$secret_key" ]; then fail "no keys in $(cat "$out")"; fi
}

s3_up() {
    if [ "${SHERD_TEST_S3-}" = minio ]; then
        minio_up "${1-}"
        export S3_ENDPOINT="$MINIO_ENDPOINT" S3_PORT="${MINIO_ENDPOINT##*:}"
        return
    fi
    [ -n "$cluster" ] || cluster_up --store disk --nodes 3 --code 2+1
    if [ "${CLUSTER-}" != "$cluster" ]; then
        s3_user tester --role admin
        export CLUSTER="$cluster" AWS_ACCESS_KEY_ID="$access_key" AWS_SECRET_ACCESS_KEY="$secret_key"
    fi
    choose_scheme "${1-}"
    if [ $scheme = https ]; then
        shift
        set -- --tls-cert-path "$AWS_CA_BUNDLE" --tls-key-path "$work/tls/private.key" "$@"
    fi
    gateway_up --s3 127.0.0.1:0 "$@"
    S3_PORT=$(gateway_port s3)
    export S3_PORT S3_ENDPOINT="$scheme://127.0.0.1:$S3_PORT" GATEWAY_PID="$gateway_pid"
}

s3_gateway_kill() {
    kill -KILL "$gateway_pid"
    wait "$gateway_pid" 2>/dev/null
    gateway_pids=${gateway_pids% "$gateway_pid"}
}

minio_down() {
    [ -n "$minio_pid" ] || return 0
    kill -KILL "$minio_pid"
    wait "$minio_pid" 2>/dev/null
    minio_pid=
}

minio_up() {
    minio=${SHERD_TEST_TOOLS:+$SHERD_TEST_TOOLS/bin/}minio
    needs "$minio" curl
    minio_down
    choose_scheme "${1-}"
    certificates=$work/home/no-certificates
    [ $scheme = http ] || certificates=$work/tls
    export AWS_ACCESS_KEY_ID="${AWS_ACCESS_KEY_ID:-tester}" \
        AWS_SECRET_ACCESS_KEY="${AWS_SECRET_ACCESS_KEY:-a-secret-for-tests}"
    minio_address=127.0.0.1:$(random_port)
    MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY MINIO_CI_CD=1 \
        MINIO_STORAGE_CLASS_STANDARD=EC:2 MINIO_UPDATE=off MINIO_BROWSER=off \
        "$minio" server --quiet --address "$minio_address" --certs-dir "$certificates" \
        "$work/minio/{1...6}" >>"$work/minio.log" 2>&1 &
    minio_pid=$!
    export MINIO_ENDPOINT="$scheme://$minio_address"
    until_it_works curl -sf ${AWS_CA_BUNDLE:+--cacert "$AWS_CA_BUNDLE"} \
        "$MINIO_ENDPOINT/minio/health/cluster"
}

trap 'was=$?; minio_down; gateways_down || was=1; (exit $was); clean_up' EXIT
