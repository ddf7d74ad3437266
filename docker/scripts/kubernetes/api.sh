# shellcheck shell=sh
# api.sh - requests to Kubernetes' API server, for the scripts beside it. They source this file.

account=/var/run/secrets/kubernetes.io/serviceaccount
# shellcheck disable=SC2034 # for whoever sources this
here=/api/v1/namespaces/$(cat $account/namespace)
answer=/tmp/answer.json

# api METHOD PATH [CURL OPTION...]: puts the answer into $answer, and fails if there is no such
# object. Any other error ends the script, so that it is never taken for a missing object.
api() {
    method=$1 path=$2 host=$KUBERNETES_SERVICE_HOST
    shift 2
    case $host in *:*) host="[$host]" ;; esac
    # The token goes through a pipe, because other processes can read a command line.
    status=$(sed 's/^/Authorization: Bearer /' $account/token |
        curl --silent --show-error --globoff --max-time 30 --noproxy '*' --cacert $account/ca.crt \
            --header @- --header 'Content-Type: application/json' --request "$method" \
            --output $answer --write-out '%{http_code}' "$@" \
            "https://$host:$KUBERNETES_SERVICE_PORT$path") || exit 1
    case $method:$status in
    *:2??) return 0 ;;
    GET:404 | DELETE:404) return 1 ;;
    esac
    echo "$method $path: $status $(jq -r .message $answer)" >&2
    exit 1
}
