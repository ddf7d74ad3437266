"""The commands that story.py and books.py share, for the cluster of accounting_story.sh."""

import json
import os
import subprocess
import time

BUILD, CLUSTER, WORK = (os.environ[name] for name in ("SHERD_BUILD", "CLUSTER", "WORK"))
NOT_FOUND, REFUSED = 1, 3
PATIENCE_S = 90


def run(*words, data=b"", program="client/cli/sherd"):
    environment = dict(os.environ)
    if words[0] != "cluster":  # Servers inherit the environment, and must still search for leaks.
        environment["ASAN_OPTIONS"] += ":detect_leaks=0"
    command = [f"{BUILD}/{program}", *map(str, words)]
    return subprocess.run(command, input=data, env=environment, capture_output=True, check=False)


def sherd(*words, code=0, data=b""):
    done = run(*words, data=data)
    assert done.returncode == code, (words, done.returncode, done.stdout[:500], done.stderr)
    return done.stdout


def ask(*words, **more):
    return json.loads(sherd(*words, "--json", "--timeout", "60s", **more))


def cluster(*words):
    sherd("cluster", *words, "--dir", CLUSTER)


def tenant_when(name, condition):
    """Waits until the tenant's account meets the condition, and returns the account."""
    deadline = time.monotonic() + PATIENCE_S
    while not condition(tenant := ask("tenant", "show", name)):
        assert time.monotonic() < deadline, f"the condition never holds: {tenant}"
        time.sleep(1)
    return tenant


def worth(tenant):
    return tenant["balance"] + tenant["escrow"] + tenant["earnings"]


def close_books(paid_in):
    """Stops the charging, and checks that every unit that was paid in is in exactly one account.

    Returns the tenants by name.
    """
    ask("accounting", "off")
    state, tenants = ask("accounting", "show"), ask("tenant", "list")["tenants"]
    assert state["paid_in"] == paid_in, state
    assert state["operator"] + sum(map(worth, tenants)) == paid_in, (state, tenants)
    for tenant in tenants:
        totals = tenant["totals"]
        assert worth(tenant) == totals["paid_in"] + totals["earned"] - totals["charged"], tenant
    return {tenant["name"]: tenant for tenant in tenants}
