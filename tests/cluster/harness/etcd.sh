# shellcheck shell=sh disable=SC2034,SC2154 # it shares names with lib.sh and with the test
# etcd.sh - members of etcd on loopback, for cluster tests: source it after lib.sh. They are
# numbered from 0, keep their data and logs in $work/etcd, and are killed when the test ends. The
# test is skipped where etcd is not installed. ETCD names another program than the one in PATH.
#
#   etcd_up COUNT [OPTION...]  starts a new, empty cluster of 1 to 5 members with these options of
#                              etcd's, waits until it works, and sets $etcd_urls. With
#                              etcd_scheme=https, the options must name a certificate.
#   etcd_down                  kills all members and removes their data
#   etcd_kill N, etcd_start N  etcd_start does not wait; etcd_wait does
#   etcd_pause N, etcd_resume N
#   etcd_wait                  fails unless a linearizable read succeeds within a minute
#   etcd_url N                 prints the URL of one member
#   etcd_post METHOD JSON      prints the reply of the first member that accepts it; curl gets the
#                              options in $etcd_curl_options
#   etcd_keys PREFIX           prints the keys that begin so, one a line
etcd_program=${ETCD:-etcd}
if ! command -v "$etcd_program" >/dev/null || ! command -v curl >/dev/null; then
    echo "no etcd or curl"
    exit 77
fi
unset ETCD
etcd_scheme=http
etcd_curl_options=
etcd_urls=

etcd_url() { echo "$etcd_scheme://127.0.0.1:$((etcd_port + 2 * $1))"; }
etcd_peer_url() { echo "http://127.0.0.1:$((etcd_port + 2 * $1 + 1))"; }

etcd_post() {
    for etcd_asked in $etcd_members; do
        # shellcheck disable=SC2086 # a list of options
        curl -fs --noproxy '*' -m 3 $etcd_curl_options "$(etcd_url "$etcd_asked")/v3/$1" -d "$2" &&
            return
    done
    return 1
}

etcd_keys() {
    etcd_from=$(printf %s "$1" | base64 -w0)
    etcd_to=$(printf '%s\377' "$1" | base64 -w0)
    etcd_post kv/range "{\"key\":\"$etcd_from\",\"range_end\":\"$etcd_to\",\"keys_only\":true}" |
        grep -o '"key": *"[^"]*' | while IFS='"' read -r _ _ _ etcd_key; do
        echo "$etcd_key" | base64 -d
        echo
    done
}

etcd_start() {
    # shellcheck disable=SC2086 # a list of options
    "$etcd_program" --name "m$1" --data-dir "$work/etcd/$1" --logger zap \
        --listen-client-urls "$(etcd_url "$1")" --advertise-client-urls "$(etcd_url "$1")" \
        --listen-peer-urls "$(etcd_peer_url "$1")" \
        --initial-advertise-peer-urls "$(etcd_peer_url "$1")" --initial-cluster "$etcd_peers" \
        $etcd_options >>"$work/etcd/$1.log" 2>&1 &
    echo $! >"$work/etcd/$1.pid"
}

etcd_pause() { kill -STOP "$(cat "$work/etcd/$1.pid")"; }
etcd_resume() { kill -CONT "$(cat "$work/etcd/$1.pid")"; }

etcd_kill() {
    etcd_pid=$(cat "$work/etcd/$1.pid")
    rm "$work/etcd/$1.pid"
    kill -KILL "$etcd_pid" 2>/dev/null || :
    wait "$etcd_pid" 2>/dev/null || :
}

etcd_wait() {
    etcd_deadline=$(($(date +%s) + 60))
    until etcd_post kv/range '{"key":"AA=="}' >/dev/null; do
        [ "$(date +%s)" -lt $etcd_deadline ] || fail "etcd is down: $(tail -n 3 "$work"/etcd/*.log)"
        sleep 0.1
    done
}

etcd_down() {
    for etcd_member in 0 1 2 3 4; do
        [ ! -f "$work/etcd/$etcd_member.pid" ] || etcd_kill $etcd_member
    done
    rm -rf "$work/etcd"
}

# The ports stay the same throughout a test, so a second call replaces etcd's data by nothing.
etcd_up() {
    etcd_down
    mkdir -p "$work/etcd"
    etcd_members=$(seq 0 $(($1 - 1)))
    shift
    etcd_options=$*
    etcd_urls=
    etcd_peers=
    for etcd_member in $etcd_members; do
        etcd_urls=${etcd_urls:+$etcd_urls,}$(etcd_url "$etcd_member")
        etcd_peers=${etcd_peers:+$etcd_peers,}m$etcd_member=$(etcd_peer_url "$etcd_member")
    done
    for etcd_member in $etcd_members; do etcd_start "$etcd_member"; done
    etcd_all=$etcd_members
    for etcd_members in $etcd_all; do etcd_wait; done # each of them, and not just a quorum
    etcd_members=$etcd_all
}

etcd_port=${etcd_port:-$(random_port)}

# The servers stop first, so that the keeper can release its lease.
etcd_clean_up() {
    etcd_code=$?
    trap '' EXIT HUP INT TERM
    (cluster_down) || etcd_code=1
    etcd_down
    rm -rf "$work"
    exit "$etcd_code"
}
trap etcd_clean_up EXIT
