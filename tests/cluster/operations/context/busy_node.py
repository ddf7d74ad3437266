"""The steps of busy_node.sh. Arguments: sherd, sherd-bench and the cluster's folder."""

import contextlib
import json
import os
import subprocess
import sys
import time
from pathlib import Path

SHERD, BENCH, CLUSTER = sys.argv[1:]
RATE, PATIENCE_S = 1000, 60
CPUS = sorted(os.sched_getaffinity(0))


@contextlib.contextmanager
def background(*words):
    """In a session of its own, like a server, since Linux may share processors by session."""
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, start_new_session=True) as process:
        try:
            yield process
        finally:
            process.kill()


def until(what, condition):
    began = time.monotonic()
    while True:
        nodes = json.loads(subprocess.check_output([SHERD, "context", "--json"]))["nodes"]
        now = [node["context"] and node["context"]["now"] for node in nodes]
        if all(now) and condition(now):
            print(f"{what} after {time.monotonic() - began:.1f} s")
            return
        assert time.monotonic() - began < PATIENCE_S, (what, now)
        time.sleep(0.2)


def is_read(sample):
    return sample["requests_per_second"] > RATE / 2


def is_avoided(now):
    return (now[0]["busy_percent"] >= 75 and now[0]["requests_per_second"] < RATE / 5
            and is_read(now[1]) and is_read(now[2]))


os.sched_setaffinity(0, CPUS[1:])
for node in range(3):
    pid = Path(CLUSTER, f"node-{node}.pid").read_text().split()[0]
    for thread in os.listdir(f"/proc/{pid}/task"):
        os.sched_setaffinity(int(thread), CPUS[:1] if node == 0 else CPUS[1:])

with background(BENCH, "run", "--dir", CLUSTER, "-w", "read", "--records", "1000", "--warmup", "0",
                "--target", str(RATE), "--duration", "5m"):
    until("node 0 is read", lambda now: is_read(now[0]))
    with contextlib.ExitStack() as stack:
        for _ in range(8):
            spinner = stack.enter_context(background("sh", "-c", "while :; do :; done"))
            os.sched_setaffinity(spinner.pid, CPUS[:1])
        until("it is avoided", is_avoided)
    until("it is read again", lambda now: is_read(now[0]))
