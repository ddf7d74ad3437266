#!/bin/sh
# dashboard.sh MODULE [UNITTEST_OPTION...]: runs a Python module of this folder against a local
# cluster with a gateway. A line `# cluster: OPTION...` in the module replaces the usual options of
# `sherd cluster up`. If DASHBOARD_SHOTS names a folder, screenshots are saved there.
. tests/cluster/harness/lib.sh
unset SHERD_GATEWAY

if ! command -v chromedriver >/dev/null || ! command -v chromium-headless-shell >/dev/null ||
    ! /usr/bin/python3 -c 'import selenium' 2>/dev/null; then
    echo "this needs chromium-headless-shell, chromium-driver and python3-selenium"
    exit 77
fi
options=$(sed -n 's/^# cluster: //p' "tests/cluster/dashboard/$1.py")
# shellcheck disable=SC2086 # several words
cluster_up --gateway ${options:---secure --nodes 4 --code 2+1 --zones 4}
DASHBOARD_URL=$(sed -n 's|.* curl \(http://[^/]*/\)v1/.*|\1|p' "$out" | head -n 1)
export DASHBOARD_URL DASHBOARD_SHERD="$sherd" DASHBOARD_CLUSTER="$cluster" DASHBOARD_WORK="$work"
export PYTHONPATH="$PWD/tests/cluster/dashboard" PYTHONDONTWRITEBYTECODE=1 no_proxy='*'
TMPDIR=$work /usr/bin/python3 -m unittest "$@" || fail "the Python tests"
