"""origin_agent.py SHERD CLUSTER PART: the agents, against the HTTP origin of rig.py."""
import glob
import json
import os
import subprocess
import tempfile
import threading

from rig import (CLUSTER, FAILED, LOST, NOT_FOUND, REFUSED, SHERD, UNCERTAIN, URL, counter, create,
                 gets, is_down, is_open, nodes, on, pool, puts, rot, run, run_part, sherd, until,
                 values)


def during_fetch(ns, key, *command):
    """Runs the command while the origin holds back its answer to a get. Returns that get."""
    is_open.clear()
    get = pool.submit(run, "-n", ns, "get", key, "--timeout", "30s")
    until(lambda: key in gets)
    on(ns, *command)
    is_open.set()
    return get.result()


def races():
    create("none", "none")
    create("through", "through")
    values.update(hot=b"shared", a=b"old", b=b"old", c=b"old")

    is_open.clear()
    readers = [pool.submit(on, "none", "get", "hot") for _ in range(8)]
    until(lambda: gets and all(reader.running() for reader in readers))
    on("none", "set", "other", "is not held up")
    is_open.set()
    assert [reader.result() for reader in readers] == [b"shared"] * 8
    assert gets == ["hot"] and counter("fetches") == 1, gets

    assert during_fetch("none", "a", "set", "a", "new").stdout == b"new"
    assert on("none", "get", "a") == b"new" and values["a"] == b"old"
    assert during_fetch("through", "b", "set", "b", "new").stdout == b"new"
    assert on("through", "get", "b") == values["b"] == b"new"
    assert during_fetch("through", "c", "del", "c").returncode == NOT_FOUND
    on("through", "get", "c", code=NOT_FOUND)
    assert during_fetch("through", "absent", "set", "absent", "new").stdout == b"new"


def through():
    create("t", "through")
    values.update(count=b"40", taken=b"x", large=os.urandom(9 << 20))
    on("t", "cas", "taken", "none", "y", code=REFUSED)
    for done in [pool.submit(on, "t", "incr", "count") for _ in range(12)]:
        done.result()
    assert [value for key, value in puts] == [b"%d" % n for n in range(41, 53)], puts

    assert on("t", "get", "large") == values["large"]
    large = os.urandom(10 << 20)
    on("t", "set", "large", "-", data=large)
    assert values["large"] == large and on("t", "get", "large") == large
    assert gets.count("large") == 1

    values["count"] = b"7"
    assert on("t", "get", "count") == b"52"
    on("t", "refresh", "count")
    assert on("t", "get", "count") == b"7"

    is_down.set()
    on("t", "get", "unknown", code=FAILED)
    on("t", "refresh", "count", code=FAILED)
    assert on("t", "get", "count") == b"7"
    assert run("-n", "t", "set", "count", "8").returncode in (UNCERTAIN, FAILED)
    is_down.clear()
    assert on("t", "get", "count") == b"7"

    del values["count"]
    on("t", "refresh", "count", code=NOT_FOUND)
    on("t", "get", "count", code=NOT_FOUND)


def behind():
    create("b", "behind", "--tier", "disk")
    values["gone"] = b"old"
    assert on("b", "get", "gone") == b"old"
    wanted = {f"k{n}": b"v%d" % n for n in range(20)}
    is_down.set()
    for key, value in wanted.items():
        on("b", "set", key, "first")
        on("b", "set", key, value, "--ttl", "1ms" if key == "k0" else "1h")
    on("b", "del", "gone")
    assert counter("unwritten") == len(wanted) + 1

    nodes("kill", 0, 1, 2)
    nodes("start", 0, 1, 2)
    until(lambda: run("-n", "b", "get", "k1").stdout == b"v1")
    assert on("b", "get", "k0") == b"v0"  # it has expired from the cache, but not from the journal
    on("b", "get", "gone", code=NOT_FOUND)
    assert gets == ["gone"] and values == {"gone": b"old"}

    # The others take over from an agent that stays down.
    nodes("kill", 1)
    is_down.clear()
    until(lambda: values == wanted)
    nodes("start", 1)
    until(lambda: counter("unwritten") == 0)
    assert all(value != b"first" for key, value in puts)


def crash():
    """Agents are killed in the middle of writes. No increment is lost or made twice."""
    create("through", "through")
    create("behind", "behind", "--tier", "disk")
    is_over = threading.Event()

    def count(ns, key):
        done = []
        while not is_over.is_set():
            done.append(run("-n", ns, "incr", key, "--timeout", "2s"))
        return done

    def await_progress():
        before = len(puts)
        until(lambda: len(puts) > before + 40)

    keys = [(ns, f"{ns}{n}") for ns in ("through", "behind") for n in range(3)]
    counters = {key: [pool.submit(count, *key) for _ in range(2)] for key in keys}
    try:
        for node in range(3):
            await_progress()
            nodes("kill", node)
            await_progress()
            nodes("start", node)
    finally:
        is_over.set()
    for (ns, key), results in counters.items():
        done = [one for result in results for one in result.result()]
        numbers = [int(one.stdout) for one in done if one.returncode == 0]
        uncertain = sum(one.returncode == UNCERTAIN for one in done)
        last = int(on(ns, "incr", key))
        assert len(set(numbers)) == len(numbers) < last <= len(numbers) + uncertain + 1, key
        until(lambda key=key, last=last: values.get(key) == b"%d" % last)
        written = [int(value) for name, value in puts if name == key]
        assert written == sorted(written), (key, written)


def leave():
    """The origin changes under writers. One of the two origins gets each acknowledged write."""
    create("l", "behind", "--tier", "disk")
    is_over = threading.Event()

    def write(name):
        keys = []
        while not is_over.is_set():
            keys.append(f"{name}-{len(keys)}")
            on("l", "set", keys[-1], "v")
        return keys

    writers = [pool.submit(write, name) for name in "abc"]
    try:
        until(lambda: len(puts) > 20)
        sherd("ns", "set", "l", "--origin", URL + "new", code=REFUSED)
        sherd("ns", "set", "l", "--write", "through")
        until(lambda: run("ns", "set", "l", "--origin", URL + "new").returncode == 0)
        until(lambda: any(key.startswith("new/") for key in list(values)))
    finally:
        is_over.set()
    for key in [key for writer in writers for key in writer.result()]:
        assert key in values or "new/" + key in values, key


def restore():
    """A journal in a backup is restored as cached values, and is not sent."""
    create("r", "behind", "--tier", "disk")
    folder = tempfile.TemporaryDirectory()  # removed at the end of this function
    archive = os.path.join(folder.name, "archive")
    is_down.set()
    on("r", "set", "cached", "old")
    on("r", "set", "expired", "old", "--ttl", "1ms")
    on("r", "set", "deleted", "old")
    on("r", "del", "deleted")
    sherd("backup", archive, "-n", "r")
    sherd("ns", "drop", "r")
    create("r", "behind", "--tier", "disk")
    newer = {key: b"newer" for key in ("cached", "expired", "deleted")}
    values.update(newer)

    done = run("restore", archive)
    assert done.returncode == 0 and done.stderr.count(b"may not have reached") == 3, done
    assert json.loads(sherd("ns", "show", "r", "--json"))["unwritten"] == 0
    is_down.clear()
    assert [on("r", "get", key) for key in newer] == [b"old", b"old", b"newer"]
    assert values == newer


def stop():
    """A fetch that the origin holds up must not keep its server from saving its memory."""
    create("s", "through")
    sherd("ns", "create", "m", "--tier", "memory")
    on("m", "set", "kept", "value")
    values["slow"] = b"late"
    is_open.clear()
    with subprocess.Popen([SHERD, "-n", "s", "get", "slow", "--timeout", "60s"]) as get:
        until(lambda: "slow" in gets)
        get.kill()
    sherd("cluster", "down", "--dir", CLUSTER)
    images = glob.glob(f"{CLUSTER}/node-*.state/image-[0-9]")
    assert len(images) == 3, images
    sherd("cluster", "up", "--dir", CLUSTER)
    assert on("m", "get", "kept") == b"value"


def lost():
    """Values on five of six nodes lose three more shards."""
    for mode in ("none", "through"):
        sherd("ns", "create", mode, "--origin", URL, "--write", mode)
    sherd("status", "--wait", "60")
    nodes("kill", 5)
    values.update(page=b"text", large=os.urandom(5 << 20))
    on("none", "get", "page")
    on("through", "get", "large")
    on("none", "set", "local", "only here")
    on("through", "set", "count", "41")
    nodes("kill", 0, 3, 4)
    nodes("wipe", 1, 2)
    rot(3)
    sherd("cluster", "start", "--dir", CLUSTER)
    until(lambda: b'"lost_values_exact":true,"lost_values":4,' in run("status", "--json").stdout)

    assert on("none", "get", "page") == values["page"]
    assert run("-n", "through", "get", "large", "--timeout", "30s").returncode in (0, REFUSED)
    assert on("through", "get", "large") == values["large"]
    on("none", "get", "local", code=LOST)
    on("none", "del", "local")
    assert int(on("through", "incr", "count")) == 42


def fill(*options):
    create("f", "behind", "--tier", "disk", *options)
    is_down.set()
    wanted = {}
    while True:
        key, value = f"k{len(wanted)}", os.urandom(256 << 10)
        done = run("-n", "f", "set", key, "-", data=value)
        if done.returncode != 0:
            break
        wanted[key] = value
        assert len(wanted) < 600, "the limit is never reached"
    assert done.returncode == REFUSED and b"room" in done.stderr, done
    assert len(wanted) >= 12, len(wanted)
    for name, got in zip(wanted, pool.map(lambda name: on("f", "get", name), wanted)):
        assert got == wanted[name], name

    is_down.clear()
    until(lambda: values == wanted)
    until(lambda: run("-n", "f", "set", key, "-", data=value).returncode == 0)
    until(lambda: values.get(key) == value)


run_part({"races": races, "through": through, "behind": behind, "crash": crash,
          "leave": leave, "restore": restore, "lost": lost, "stop": stop,
          "quota": lambda: fill("--quota", "6MiB"), "disk": fill})
