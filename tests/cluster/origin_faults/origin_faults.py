"""origin_faults.py SHERD CLUSTER PART: origins that refuse, act late, or are not there."""
import gzip
import json
import os
import pathlib
import statistics
import subprocess
import threading
import time

from rig import (CLUSTER, FAILED, LOST, NOT_FOUND, UNCERTAIN, create, errors,
                 failed_puts, gets, headers, held, is_down, nodes, on, pool, puts, rot, run,
                 run_part, sherd, until, values)


def status():
    return json.loads(run("status", "--json").stdout)


def unwritten():
    return {row["key"]: row for row in json.loads(sherd("origin", "ls", "--json"))["unwritten"]}


def mset(ns, keys, value):
    on(ns, "mset", *[word for key in keys for word in (key, value)])


def headers_count():
    create("web", "none", "--default-ttl", "1h")
    date = "Thu, 01 Jan 2015 00:00:00 GMT"
    lifetimes = {  # in seconds; 0: it is not cached
        "plain": ({}, 3600),
        "no-store": ({"Cache-Control": "max-age=60, No-Store"}, 0),
        "private": ({"Cache-Control": "private"}, 0),
        "no-cache": ({"Cache-Control": "no-cache"}, 0),
        "cookie": ({"Cache-Control": 'private="a, no-store", max-age=600'}, 600),
        "shared": ({"Cache-Control": "max-age=5,s-maxage=900", "Age": "300"}, 600),
        "long": ({"Cache-Control": "max-age=99999999999999999999"}, 3600),
        "past": ({"Expires": date}, 0),
    }
    for key, (headers[key], seconds) in lifetimes.items():
        values[key] = b"41"
        assert on("web", "get", key) == b"41"
        if seconds == 0:
            values[key] = b"50"
            assert on("web", "get", key) == b"50", key
        else:
            left = json.loads(on("web", "ttl", key, "--json"))["ttl_ms"] / 1000
            assert seconds - 100 < left <= seconds and gets.count(key) == 1, (key, left)
    assert int(on("web", "incr", "no-store")) == 51

    headers["plain"] = {"Cache-Control": "no-store"}
    on("web", "refresh", "plain")
    values["plain"] = b"new"
    assert on("web", "get", "plain") == b"new"

    values.update(packed=gzip.compress(b"text"), odd=b"?", large=os.urandom(5 << 20))
    headers.update(packed={"Content-Encoding": "gzip", "Content-Type": "text/plain"},
                   odd={"Content-Encoding": "unheard-of"}, large={"Cache-Control": "no-store"})
    assert on("web", "get", "packed") == b"text" and b"text/plain" in on("web", "attrs", "packed")
    on("web", "get", "odd", code=FAILED)
    assert on("web", "get", "large") == values["large"]


def late_write_loses(ns):
    """A proxy answers 504, and its origin carries the write out after a later one."""
    theirs, ours = f"{ns}-theirs", f"{ns}-ours"
    for key in theirs, ours:
        errors[key] = 504
        on(ns, "set", key, "old", code=UNCERTAIN if ns == "through" else 0)
    until(lambda: {theirs, ours} <= set(failed_puts))
    if ns == "behind":  # before the old value's retry can succeed
        mset(ns, [theirs, ours], "new")
    del errors[theirs], errors[ours]
    if ns == "through":
        mset(ns, [theirs, ours], "new")
    until(lambda: values.get(theirs) == values.get(ours) == b"new")
    values.update({theirs: b"written by another program", ours: b"old"})
    until(lambda: values[ours] == b"new")
    checks = gets.count(theirs)
    until(lambda: gets.count(theirs) > checks)
    assert values[theirs] == b"written by another program" and on(ns, "get", ours) == b"new"


def seconds_to_origin(key):
    on("behind", "set", key, "v")
    began = time.monotonic()
    until(lambda: key in values)
    return time.monotonic() - began


def stuck_writes_hold_up_no_others():
    refused = [f"refused{n}" for n in range(9)]
    failing = [f"failing{n}" for n in range(30)]
    errors.update(dict.fromkeys(refused, 413) | dict.fromkeys(failing, 429))
    values["refused0"] = b"the origin's"
    mset("behind", refused + failing, "stuck")
    until(lambda: status()["origin_writes"] == {"failing": 30, "refused": 9, "lost": 0})
    # Behind the others, each would wait for several pauses of two seconds.
    assert statistics.median(seconds_to_origin(f"small{n}") for n in range(12)) < 2

    report = sherd("status", code=FAILED)
    assert b"refuses 9 acknowledged writes" in report and b"warning: 30 keys" in report, report
    rows = unwritten()
    assert {key for key in rows if rows[key]["state"] == "refused"} == set(refused), rows
    assert "413" in rows["refused0"]["reason"] and rows["failing0"]["state"] == "waiting"
    assert on("behind", "get", "refused0") == b"stuck"

    on("behind", "origin", "discard", "refused0")
    on("behind", "origin", "discard", "refused0", code=NOT_FOUND)
    assert on("behind", "get", "refused0") == b"the origin's"
    errors.clear()
    until(lambda: all(values.get(key) == b"stuck" for key in refused[1:] + failing))
    assert values["refused0"] == b"the origin's"


def stop_flushes():
    """The stop comes while the writes wait for their next attempt."""
    keys = [f"last{n}" for n in range(12)]
    errors.update(dict.fromkeys(keys, 429))
    mset("behind", keys, "v")
    until(lambda: all(failed_puts.count(key) >= 2 for key in keys))
    errors.clear()
    sherd("cluster", "down", "--dir", CLUSTER)
    assert set(keys) <= {key for key, _ in puts}


def delivery():
    create("through", "through")
    create("behind", "behind", "--tier", "disk")
    beside = [pool.submit(headers_count), pool.submit(late_write_loses, "through")]
    late_write_loses("behind")
    for done in beside:
        done.result()
    stuck_writes_hold_up_no_others()
    sherd("status", "--wait", "60")
    stop_flushes()


def without_space_for_the_later_write():
    create("small", "through", "--quota", "1M")
    errors["large"] = 504
    on("small", "set", "large", "old", code=UNCERTAIN)
    del errors["large"]
    on("small", "set", "large", "-", data=os.urandom(2 << 20), code=UNCERTAIN)


def unguarded():
    """The agent dies while the origin has its write, which is carried out after a later one."""
    without_space_for_the_later_write()
    create("through", "through", "--tier", "disk")
    release = held["k"] = threading.Event()
    first = pool.submit(run, "-n", "through", "set", "k", "old", "--timeout", "5s")
    until(lambda: not held)
    nodes("kill", 0, 1, 2)
    assert first.result().returncode == UNCERTAIN
    sherd("cluster", "start", "--dir", CLUSTER)
    on("through", "set", "k", "new")
    release.set()
    until(lambda: ("k", b"old") in puts and values["k"] == b"new")


def lost():
    """Writes on three of four nodes lose all three copies."""
    create("b", "behind", "--tier", "disk")
    sherd("status", "--wait", "60")
    values.update(a=b"old", b=b"old")
    is_down.set()
    nodes("kill", 3)
    mset("b", ["a", "b", "c"], "acknowledged")
    sherd("ns", "set", "b", "--write", "through", "--timeout", "30s")  # the journal stays guarded
    nodes("kill", 0, 2)
    nodes("wipe", 1, 2)
    rot(0)
    sherd("cluster", "start", "--dir", CLUSTER)
    is_down.clear()
    until(lambda: status()["origin_writes"]["lost"] == 3)
    assert status()["verdict"]["level"] == "data_lost"
    assert [row["state"] for row in unwritten().values()] == ["lost"] * 3
    on("b", "get", "a", code=LOST)

    on("b", "set", "a", "again")
    assert values["a"] == on("b", "get", "a") == b"again"
    assert b"2 writes" in on("b", "origin", "discard")
    assert on("b", "get", "b") == b"old" and unwritten() == {}
    sherd("status", "--wait", "60")


def unmounted():
    archive = pathlib.Path(os.environ["ARCHIVE"])
    volume = archive.with_name("volume")
    volume.mkdir()
    (archive / "below").mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "volume", volume], check=True)
    try:
        (volume / "below").mkdir()
        (volume / "below/count").write_text("41")
        use_archive(archive, volume)
    finally:
        subprocess.run(["umount", "--quiet", "--lazy", archive, volume], check=False)


def use_archive(archive, volume):
    def mount():
        subprocess.run(["mount", "--bind", volume, archive], check=True)

    def is_refused():
        for ns, key in ("top", "below/count"), ("below", "count"):
            for command in ("get", key), ("incr", key), ("set", key, "0"), ("del", key):
                on(ns, *command, code=FAILED)
        assert list(archive.rglob("*")) == [archive / "below"]

    mount()
    for ns, path, mode in (("top", archive, "through"), ("below", archive / "below", "through"),
                           ("later", archive, "behind")):
        sherd("ns", "create", ns, "--kind", "cache", "--origin", f"file://{path}", "--write", mode,
              "--tier", "disk" if mode == "behind" else "memory")
    keys = [f"k{n}" for n in range(24)]  # so that each server has been an agent
    for ns in "top", "below", "later":
        run("-n", ns, "mget", *keys)
    subprocess.run(["umount", archive], check=True)
    is_refused()
    on("later", "set", "journaled", "v")

    nodes("kill", 0, 1, 2)
    sherd("cluster", "start", "--dir", CLUSTER)
    sherd("status", "--wait", "60")
    is_refused()
    mount()
    assert int(on("below", "incr", "count")) == 42
    until((volume / "journaled").exists)

    subprocess.run(["umount", archive], check=True)
    (archive / ".sherd-origin").touch()
    on("top", "set", "moved", "for good")
    assert (archive / "moved").read_text() == "for good"


run_part({"delivery": delivery, "unguarded": unguarded, "lost": lost, "unmounted": unmounted})
