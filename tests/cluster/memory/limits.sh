#!/bin/sh
# limits.sh: a server that has few addresses says FULL, and stays; with too few for threads it says
# so. Not with a sanitizer, which needs terabytes of them.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

if [ "$(prlimit --stack --output HARD --noheadings --raw)" != unlimited ]; then
    echo "stacks have a hard limit here"
    exit 77
fi
server=$SHERD_SERVER
export SHERD_SERVER="$work/limited"
cat >"$SHERD_SERVER" <<END
#!/bin/sh
sed -i /^max_memory/d "\$2" # --config FILE
exec prlimit --as=$((288 << 20)) --stack=$((8 << 20)) "$server" "\$@"
END
chmod +x "$SHERD_SERVER"

echo '== max_memory is not set'
cluster_up --nodes 1 --code 1+0
head -c 1000000 /dev/zero >"$work/value"
for key in $(seq 200); do
    sherd set "$key" --file "$work/value" >"$out" 2>"$err" || break
done
says 'no room left'
expect 0 sherd del 1

echo '== only two threads find room for their stacks'
expect 6 prlimit --as=$((1 << 30)) --stack=$((400 << 20)) "$server" --config "$work/cluster/node-0.conf"
says 'too few threads'
