#!/bin/bash
# health.sh [live|ready|started]: exits with 0 if the server or gateway in this container answers
# that health check with 200, and otherwise with 1. It speaks HTTP itself, so the image needs no curl.
set -u

check=${1:-live}
address=${SHERD_METRICS_ADDRESS:-0.0.0.0}
case $address in
0.0.0.0) address=127.0.0.1 ;;
::) address=::1 ;;
esac

for port in ${SHERD_METRICS_PORT:-9898 9899}; do
    { exec 3<>"/dev/tcp/$address/$port"; } 2>/dev/null || continue
    printf 'GET /health/%s HTTP/1.0\r\n\r\n' "$check" >&3
    read -r -t 3 _ status _ <&3 || break
    timeout 1 sed '1,/^\r$/d' <&3 # The body gives the reason, which the engine records.
    [ "$status" = 200 ]
    exit
done
echo "no answer from $address, port ${SHERD_METRICS_PORT:-9898 or 9899}"
exit 1
