#!/usr/bin/python3
"""Compares the policies two-choices and round-robin, with one of nine nodes loaded or filled.

Each policy gets a cluster of its own in memory, at 4+2, and the same load: YCSB A (half reads, half
writes) on uniform keys at a fixed rate.

loaded  Once the data is written, the last node has to share one processor with programs that spin.
        The other nodes and the client run on the other processors. The load goes on until the node
        has lost its slots, or --settle is over, and is then measured.
filled  Another namespace fills the last node to 85% before the data is written.

max/mean is the highest node's figure in `sherd context` divided by the mean of all nine, so 1 is
even. The exit code is 0 if all was measured, whoever wins.
"""

import argparse
import contextlib
import json
import os
import signal
import statistics
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
from gateway import attempt, background, require, run  # noqa: E402

NODES, ODD = 9, 8
POLICIES = "round-robin", "two-choices"
NAME = "trial"  # of the pool and of its namespace
FILLED_PERCENT = 85
FILLER = "--value", "64KiB", "--depth", 4
FILLER_STEP = 16  # values
NOTICE_S = 5  # in which clients learn that a node is busy


class Cluster:
    def __init__(self, options, folder):
        self.options, self.folder = options, folder

    def sherd(self, *words):
        program = self.options.build / "client/cli/sherd"
        return json.loads(run(program, *words, "--dir", self.folder, "--json"))

    def bench(self, command, ns, *words):
        """Operations that fail are part of the result."""
        program = self.options.build / "bench/sherd-bench"
        result = attempt(program, command, "--dir", self.folder, "--ns", ns, "--json", *words)
        require(result.returncode in (0, 1) and result.stdout, result.stderr)
        return json.loads(result.stdout)

    def create(self, name, nodes, code, policy):
        self.sherd("pool", "create", name, "--nodes", nodes, "--policy", policy)
        self.sherd("ns", "create", name, "--pool", name, "--code", code)

    def create_trial(self, policy):
        self.create(NAME, ",".join(map(str, range(NODES))), "4+2", policy)

    def means(self, seconds):
        """Returns a function that gives each node's mean of a figure in the last seconds."""
        nodes = self.sherd("context", "--last", seconds, "--timeout", "10s")["nodes"]
        require(all(node["up"] for node in nodes), "a node does not answer")
        histories = [node["context"]["history"] for node in nodes]
        return lambda name: [statistics.mean(s[name] for s in history) for history in histories]

    def now(self, name):
        """Waits for a sample of the odd node that is newer than this call."""
        began_ms = time.time() * 1000
        while True:
            now = self.sherd("context", "--node", ODD)["nodes"][0]["context"]["now"]
            if now and now["time_ms"] > began_ms:
                return now[name]
            time.sleep(0.1)

    def held_bytes(self):
        """What each node has of the trial's namespace."""
        program = self.options.build / "client/cli/sherd"
        status = attempt(program, "status", "--dir", self.folder, "--json", "--timeout", "10s")
        nodes = json.loads(status.stdout)["nodes"]  # also of a cluster that is not healthy
        return [next(ns["held_bytes"] for ns in node["stats"]["namespaces"] if ns["name"] == NAME)
                for node in nodes]

    def pin(self, node, cpus):
        pid = (self.folder / f"node-{node}.pid").read_text().split()[0]
        for thread in os.listdir(f"/proc/{pid}/task"):
            os.sched_setaffinity(int(thread), cpus)


@contextlib.contextmanager
def cluster(options):
    with tempfile.TemporaryDirectory(prefix="sherd-bench.") as scratch:
        c = Cluster(options, Path(scratch) / "cluster")
        c.sherd("cluster", "up", "--nodes", NODES, "--store", "memory", "--max-memory", "64MiB",
                "--base-port", options.base_port)
        try:
            yield c
        finally:
            c.sherd("cluster", "down")


def offer_load(c, shape, seconds):
    return c.bench("run", NAME, *shape, "-w", "a", "--wanted", "uniform", "--warmup", 0,
                   "--target", c.options.rate, "--duration", f"{seconds}s", "--seed", 1)


def measure(c, shape, figure):
    result = offer_load(c, shape, c.options.seconds)
    use, held = c.means(c.options.seconds)(figure), c.held_bytes()
    return {
        "p50, ms": result["latency_us"]["p50"] / 1000,
        "p99, ms": result["latency_us"]["p99"] / 1000,
        **{f"p99 of {kind}, ms": one["us"]["p99"] / 1000 for kind, one in result["kinds"].items()},
        "failed operations": result["failed"],
        "writes that lack a shard": result["exposed"],
        f"shards on node {ODD}, %": 100 * held[ODD] / sum(held),
        f"{figure} of node {ODD}": use[ODD],
        f"{figure} of the others": statistics.mean(use[:ODD]),
        f"{figure}, max/mean": max(use) / statistics.mean(use),
    }


@contextlib.contextmanager
def crowded(c):
    cpus = sorted(os.sched_getaffinity(0))
    require(len(cpus) >= 2, "it needs two processors")
    with contextlib.ExitStack() as stack:
        stack.callback(os.sched_setaffinity, 0, cpus)
        os.sched_setaffinity(0, cpus[:-1])
        for node in range(NODES):
            c.pin(node, cpus[-1:] if node == ODD else cpus[:-1])
        for _ in range(c.options.spinners):
            # Linux may share a processor out by session, and each server has one of its own.
            spinner = stack.enter_context(background("setsid", "sh", "-c", "while :; do :; done"))
            os.sched_setaffinity(spinner.pid, cpus[-1:])
        yield


def loaded(c, policy):
    shape = "--records", 5000, "--value", "1KiB"
    c.create_trial(policy)
    c.bench("load", NAME, *shape)
    with crowded(c):
        began = time.monotonic()
        offer_load(c, shape, NOTICE_S)
        while (policy == "two-choices" and time.monotonic() - began < c.options.settle
               and c.held_bytes()[ODD] > 0):
            offer_load(c, shape, 3)
        settled = time.monotonic() - began
        return {**measure(c, shape, "busy_percent"), "measured after, s": settled}


def filled(c, policy):
    shape = "--records", 3000, "--value", "32KiB"
    c.create("filler", ODD, "1+0", "rendezvous")
    records = FILLER_STEP * 16
    while True:
        c.bench("load", "filler", *FILLER, "--records", records)
        percent = c.now("full_percent")
        if percent >= FILLED_PERCENT:
            break
        records = max(records + FILLER_STEP, records * FILLED_PERCENT // max(percent, 1))
    c.now("full_percent")  # by the next sample, a heartbeat has told the keeper
    c.create_trial(policy)
    c.bench("load", NAME, *shape)
    return measure(c, shape, "full_percent")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="the build folder")
    parser.add_argument("--only", choices=("loaded", "filled"))
    parser.add_argument("--rate", type=int, default=1000, help="operations a second (1000)")
    parser.add_argument("--seconds", type=int, default=8, help="of each measurement (8)")
    parser.add_argument("--settle", type=int, default=75, help="seconds for the moves (75)")
    parser.add_argument("--spinners", type=int, default=8, help="programs that spin (8)")
    parser.add_argument("--base-port", type=int, default=17300, help="the first of 10 (17300)")
    return parser.parse_args()


def main():
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that all is stopped
    sys.stdout.reconfigure(line_buffering=True)
    for scenario in loaded, filled:
        if options.only not in (None, scenario.__name__):
            continue
        columns = []
        for policy in POLICIES:
            with cluster(options) as c:
                columns.append(scenario(c, policy))
        print(f"{'one node ' + scenario.__name__:30}" + "".join(f"{p:>13}" for p in POLICIES))
        for name in columns[0]:
            cells = (column[name] for column in columns)
            print(f"{name:30}" + "".join(f"{n:13}" if isinstance(n, int) else f"{n:13.2f}"
                                         for n in cells))
        print()


if __name__ == "__main__":
    main()
