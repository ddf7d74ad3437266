"""Rates on loopback, where servers and client share the processors: sizes, YCSB and the engines."""

import json

from harness import Cluster, is_wanted, needs, program, ratio, run

MEMORY = "--store", "memory", "--max-memory", "8GiB"
SIZES = {"1 KiB": 60000, "4 KiB": 40000, "64 KiB": 5000, "1 MiB": 500}  # with about a second of records
YCSB = {
    "a": "50% reads, 50% updates",
    "b": "95% reads, 5% updates",
    "c": "reads",
    "d": "95% latest reads, 5% inserts",
    "e": "95% scans, 5% inserts",
    "f": "50% reads, 50% read and write back",
}


def shape(options, size, records):
    """The options of sherd-bench for so many records of a size such as "1 KiB"."""
    return "--value", size.replace(" ", ""), "--records", max(records // 100, 8) if options.quick else records


def duration(options, seconds):
    return "--duration", "100ms" if options.quick else f"{seconds}s"


def start_unordered(stack, options):
    """Without the ordered index, like a cache and like Redis."""
    cluster = Cluster(stack, options, *MEMORY)
    cluster.sherd("ns", "set", "default", "--ordered", "off")
    return cluster


def compare(cluster, baseline, *words):
    """Returns the rates of sherd and of the baseline, which `sherd-bench compare` runs in turn."""
    runs = [cluster.bench("compare", "--with", baseline, "--runs", 1, *words) for _ in range(cluster.options.runs)]
    return [each["sherd_ops_s"] for each in runs], [each["their_ops_s"] for each in runs]


def measure_sizes(stack, options, results):
    needs("redis-server")
    cluster = start_unordered(stack, options)
    for size in [size for size in SIZES if is_wanted(options, size)]:
        records = shape(options, size, SIZES[size])
        for operation, workload, baseline in ("set", "write", "redis-wait"), ("get", "read", "redis"):
            ours, theirs = compare(cluster, baseline, "-w", workload, *records)
            single = "run", "-w", workload, "--depth", 1, *duration(options, 1), *records
            latency = cluster.bench(*single)["latency_us"]
            row = {"Operation": f"{operation} {size}", "sherd, ops/s": ours, "Redis, ops/s": theirs}
            row |= {"Times as fast": ratio(ours, theirs), "Alone: p50, µs": latency["p50"], "p99, µs": latency["p99"]}
            results.add("loopback", row)


def measure_ycsb(stack, options, results):
    needs("redis-server")
    memory = Cluster(stack, options, *MEMORY)
    disk = Cluster(stack, options, "--store", "disk", base_port=options.base_port + 20)
    records = shape(options, "1 KiB", 50000)
    for cluster in memory, disk:
        cluster.bench("load", "--depth", 512, *records)
    for name, mix in YCSB.items():
        timed = "run", "-w", name, "--runs", options.runs, *duration(options, 1), *records
        if name == "e":  # Redis cannot scan a range of keys.
            ours, theirs = memory.bench(*timed)["runs_ops_s"], None
        else:
            ours, theirs = compare(memory, "redis-wait", "-w", name, *records)
        row = {"Workload": f"{name.upper()}: {mix}", "In memory, ops/s": ours, "Redis, ops/s": theirs}
        row |= {"Times as fast": theirs and ratio(ours, theirs), "On disk, ops/s": disk.bench(*timed)["runs_ops_s"]}
        results.add("ycsb", row)


def measure_engines(_stack, options, results):
    needs("etcd")
    names = {"erasure": "erasure coding, 4+2", "replication": "replication, 1+2", "raft": "Raft, in etcd"}
    words = "compare", "--engines", "--runs", options.runs, "--base-port", options.base_port, "--json"
    for line in run(program(options, "sherd-bench"), *words, *shape(options, "1 KiB", 5000)).splitlines():
        each = json.loads(line)
        row = {"Operation": each["of"], "Engine": names[each["engine"]], "Ops/s": each["ops_s"]}
        row |= {"p99, ms": each["p99_us"] / 1000, "Servers' CPU, µs": each["server_cpu_us"]}
        results.add("engines", row | {"Memory, MB": each["resident_bytes"] / 1e6})
