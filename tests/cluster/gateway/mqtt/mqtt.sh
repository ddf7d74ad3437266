# shellcheck shell=sh disable=SC2154 # the variables are those of lib.sh and gateway.sh
# mqtt.sh - for the tests of MQTT; source it after gateway.sh.
PATH=$PATH:/usr/sbin
if ! command -v mosquitto >/dev/null || ! command -v mosquitto_rr >/dev/null; then
    echo "this needs mosquitto and mosquitto-clients"
    exit 77
fi

run_python() {
    PYTHONPATH=tests/cluster/gateway/mqtt SHERD=$sherd GATEWAY=$gateway CLUSTER=$cluster \
        WORK=$work /usr/bin/python3 -m unittest -v "$@" || fail "see above"
}
