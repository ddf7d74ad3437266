#!/bin/sh
# python_client.sh: client/python installs into a venv without a network, and passes
# python_client.py and the examples of docs/python.md on a cluster.
# shellcheck disable=SC2016 # the backquotes are text
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
/usr/bin/python3 -c 'import cffi, pip, wheel' || exit 77

# pip builds in the source folder, so it gets a copy.
mkdir "$work/source"
cp -r --parents CMakeLists.txt client/python client/include coord/include "$work/source"
expect 0 /usr/bin/python3 -m venv --without-pip --system-site-packages "$work/venv"
expect 0 "$work/venv/bin/python" -m pip install --no-index --no-build-isolation --no-cache-dir \
    "$work/source/client/python"
rm -r "$work/source"

export SHERD_LIBRARY="$SHERD_BUILD/client/libsherd.so"
asan=$(ldd "$SHERD_LIBRARY" | awk '/libasan/ { print $3 }')
python() {
    LD_PRELOAD=${asan:+$asan libstdc++.so.6} ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 \
        "$work/venv/bin/python" -B -X dev "$@"
}

cp "$SHERD_LIBRARY" "$work/libsherd.so.99.0.0"
(SHERD_LIBRARY=$work/libsherd.so.99.0.0 && expect 1 python -c 'import sherd') || exit 1
grep -q 'ImportError: this package is for libsherd' "$err" || fail "another version is accepted"

cluster_up --code 2+1 --nodes 3
expect 0 sherd ns create small --code 2+1 --max-value 1KiB
export SEEDS="tcp://127.0.0.1:$base_port" NO_SEEDS="tcp://127.0.0.1:$((base_port + 19))"
python "$(dirname "$0")/python_client.py" 2>"$err" || fail "the tests of the package"
if grep -E 'Exception ignored|Warning' "$err"; then fail "a finalizer has failed"; fi

sed -n '/^```python$/,/^```$/{/^```/!p}' docs/python.md | sed "s,tcp://127.0.0.1:7400,$SEEDS," >"$work/doc.py"
expect 0 python "$work/doc.py"
prints cherry
expect 0 sherd get fruit
prints cherry

expect 0 sherd ns create unpaid --code 2+1
expect 0 sherd accounting on --price-write 1 --timeout 30s
expect 0 sherd tenant create acme --namespaces unpaid --timeout 30s
store="import sherd; sherd.Client('$SEEDS', namespace='unpaid', timeout=30).set('k', 'v')"
expect 1 python -c "$store"
grep -q 'NoCredit: NO_CREDIT' "$err" || fail "a write without credit does not raise NoCredit"
expect 0 sherd credit add acme 10 --timeout 30s
expect 0 python -c "$store"
