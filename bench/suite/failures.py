"""On loopback: the time to rebuild a node, and what clients see of failures."""

import contextlib

from harness import Cluster, is_wanted
from suite.loopback import MEMORY, shape

REBUILT = {"1 KiB": 100000, "1 MiB": 400}
EMPTIED = "--at", "warmup", "start-empty:3"
TWO_DEAD = "kill 3", "kill 4"  # before the run
# A situation, the limit of rebuilds, the workload, and the faults. 64 MiB/s is a server's default.
SITUATIONS = [
    ("All is well", "64MiB", "read", ()),
    ("One node is stopped for 50 of every 51 ms", "64MiB", "read", ("--at", "warmup", "slow:3:50ms")),
    ("Two nodes are dead", "64MiB", "read", TWO_DEAD),
    ("All is well", "64MiB", "a", ()),
    ("A node is rebuilt, with throttling", "64MiB", "a", EMPTIED),
    ("A node is rebuilt, without throttling", "0", "a", EMPTIED),
]


def measure_rebuilds(_stack, options, results):
    for store in "memory", "disk":
        for size in [size for size in REBUILT if is_wanted(options, size)]:
            with contextlib.ExitStack() as stack:
                cluster = Cluster(stack, options, "--store", store, "--recovery-rate", 0)
                words = "--runs", options.runs, "--depth", 512 if size == "1 KiB" else 16, "--timeout", "60s"
                result = cluster.bench("rebuild", *words, *shape(options, size, REBUILT[size]))
            seconds = result["seconds_from_start"]
            row = {"Store": store, "Value": size, "Keys": result["count"], "Seconds": seconds}
            row["Keys/s"] = result["count"] / seconds
            results.add("rebuild", row | {"MB/s of values": result["count"] * result["size"] / 1e6 / seconds})


def measure_situations(_stack, options, results):
    records = shape(options, "1 KiB", 60000)
    for situation, limit, workload, faults in SITUATIONS:
        with contextlib.ExitStack() as stack:
            cluster = Cluster(stack, options, *MEMORY, "--recovery-rate", limit)
            cluster.bench("load", "--depth", 512, *records)
            # Even a quick run must last until its node has been killed and started again.
            words = "run", "-w", workload, "--target", 1500, "--duration", "3s" if options.quick else "5s", *records
            if faults == TWO_DEAD:
                for command in faults:
                    cluster.sherd("cluster", *command.split())
            else:
                words += faults
            result = cluster.bench(*words)
        row = {"Load": "reads" if workload == "read" else "YCSB A", "Situation": situation}
        row |= {"p50, µs": result["latency_us"]["p50"], "p99, µs": result["latency_us"]["p99"]}
        results.add("failures", row | {"Protected after, s": result["protected_s"] if faults == EMPTIED else None})
