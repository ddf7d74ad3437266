"""The part `scaling`: whether the cost of an operation grows with keys, nodes or connections.

All figures are processor time or memory, because one machine cannot show the rate of many. The
clusters are in memory and use the code 4+2. docs/scaling.md explains the tables.
"""

import contextlib
import functools
import json
import resource
import shutil
import statistics
import time

import harness

VALUE_BYTES = 100
RECORDS = 100_000
DEPTH = 64
NODES_MAX = 256
FULLEST_NODE = 7 / 6  # It may hold seven slots of `default` where its share is six.


def start(stack, options, nodes=6, memory="1GiB"):
    return harness.Cluster(stack, options, "--store", "memory", "--nodes", nodes, "--max-memory", memory)


def load(cluster, records):
    """Returns the processor time for each new key, in microseconds."""
    return cluster.bench("load", "--records", records, "--value", VALUE_BYTES, "--depth", 256)["cpu_us_op"]


def run(cluster, workload, records, *words):
    data = "--records", records, "--value", VALUE_BYTES
    return cluster.bench("run", "-w", workload, "--wanted", "uniform", *data, *words)


def measure(cluster, records, *words, clients=1):
    """Returns the reports of the runs of sets, and those of gets. Each client gets to do several."""
    duration_ms = 200 if cluster.options.quick else max(600, 3 * clients)
    length = "--warmup", max(2000, 6 * clients), "--duration", f"{duration_ms}ms"
    sides = (functools.partial(run, cluster, workload, records, *length, *words) for workload in ("write", "read"))
    return harness.in_turn(cluster.options.runs, *sides)


def costs(sets, gets):
    """Returns the cells for the processor time of clients and servers together."""
    return {"Set, µs": [each["cpu_us_op"] for each in sets], "Get, µs": [each["cpu_us_op"] for each in gets]}


def messages_for_a_set(cluster, records, depth):
    def received():
        status = json.loads(cluster.sherd("status", "--json"))
        return sum(node["stats"]["counters"]["messages"] for node in status["nodes"])

    sets = (10 if cluster.options.quick else 1000) * depth
    before = received()
    run(cluster, "write", records, "--depth", depth, "--warmup", 0, "--operations", sets)
    return (received() - before) / sets


def project(results, alone, batched):
    """Works out the rate of NODES_MAX nodes from the runs of the largest cluster that was measured."""
    limits = (
        ("One core for each server, full batches", batched, ("servers_cpu_us_op",) * 2, 1e6),
        ("One core for each server, no batches", alone, ("servers_cpu_us_op",) * 2, 1e6),
        ("1 Gbit/s for each server, full batches", batched, ("bytes_in_op", "bytes_out_op"), 1e9 / 8),
    )
    for name, both, fields, supply in limits:
        demands = (statistics.median(each[field] for each in runs) for runs, field in zip(both, fields))
        sets, gets = (NODES_MAX * supply / demand / FULLEST_NODE for demand in demands)
        results.add("scaling-projection", {"Limit": name, "Sets/s": sets, "Gets/s": gets})


def idle_percents(cluster):
    """Returns the share of one core that each server uses without clients."""
    pids = cluster.pids()
    began, before = time.monotonic(), [harness.cpu_seconds(pid) for pid in pids]
    time.sleep(0.2 if cluster.options.quick else 1.5)
    used = [harness.cpu_seconds(pid) - earlier for pid, earlier in zip(pids, before)]
    return [100 * seconds / (time.monotonic() - began) for seconds in used]


def raise_descriptor_limit(options):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    harness.require(options.quick or most >= 16384, "1,000 clients need 16,384 descriptors; see ulimit -Hn", 6)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def connection_counts(options):
    return (1, 10) if options.quick else (1, 10, 100, 1000)


def keys(_, options, results):
    for records in (10**3, 10**4) if options.quick else (10**4, 10**5, 10**6, 10**7):
        with contextlib.ExitStack() as stack:
            cluster = start(stack, options, memory="3GiB")
            row = {"Keys": records, "New key, µs": load(cluster, records)}
            results.add("scaling-keys", row | costs(*measure(cluster, records, "--depth", DEPTH)))


def nodes(_, options, results):
    records = 1000 if options.quick else RECORDS
    for count in (6, 12) if options.quick else (6, 12, 24):
        with contextlib.ExitStack() as stack:
            cluster = start(stack, options, count)
            load(cluster, records)
            runs = {}
            for depth in sorted({1, DEPTH, DEPTH * count // 6}):
                runs[depth] = measure(cluster, records, "--depth", depth)
                row = {"Nodes": count, "In flight": depth} | costs(*runs[depth])
                results.add("scaling-nodes", row | {"Messages for a set": messages_for_a_set(cluster, records, depth)})
    project(results, runs[1], runs[max(runs)])


def connections(stack, options, results):
    """Each client has one operation in flight, and a connection to every node."""
    raise_descriptor_limit(options)
    records = 1000 if options.quick else RECORDS
    cluster = start(stack, options)
    load(cluster, records)
    for count in connection_counts(options):
        # The first operation of each client waits while all the others connect.
        runs = measure(cluster, records, "--threads", count, "--timeout", 60_000, clients=count)
        results.add("scaling-connections", {"Clients": count} | costs(*runs))


def gateway(stack, options, results):
    """Each Redis connection has one command in flight. The load tool's own time is left out."""
    harness.require(shutil.which("redis-benchmark"), "redis-benchmark is missing", harness.SKIPPED)
    raise_descriptor_limit(options)
    records = 1000 if options.quick else RECORDS // 10
    cluster = start(stack, options)
    pid, ports = cluster.gateway(stack, ["redis"])
    pids = pid, *cluster.pids()

    def cost(command, count, requests):
        used = harness.cpu_seconds(*pids)
        words = "-h", harness.HOST, "-p", ports["redis"], "-r", records, "-d", VALUE_BYTES
        harness.run("redis-benchmark", "-q", "-t", command, "-c", count, "-n", requests, *words)
        return 1e6 * (harness.cpu_seconds(*pids) - used) / requests

    cost("set", 50, 5 * records)  # Over 99% of the keys then exist.
    for count in connection_counts(options):
        requests = records * min(count, 8) // 2
        runs = harness.in_turn(options.runs, *(functools.partial(cost, c, count, requests) for c in ("set", "get")))
        results.add("scaling-gateway", {"Connections": count, "SET, µs": runs[0], "GET, µs": runs[1]})


def idle(_, options, results):
    for count, namespaces in ((6, 1), (6, 2)) if options.quick else ((6, 1), (24, 1), (64, 1), (6, 128)):
        with contextlib.ExitStack() as stack:
            cluster = start(stack, options, count)
            for number in range(1, namespaces):
                cluster.sherd("ns", "create", f"space-{number}")
            idle_percents(cluster)  # The work that follows a new map is not idle cost.
            runs = [idle_percents(cluster) for _ in range(options.runs)]
            row = {"Nodes": count, "Namespaces": namespaces}
            row["Median server, % of a core"] = [statistics.median(each) for each in runs]
            row["Busiest server, % of a core"] = [max(each) for each in runs]
            row["Memory, MB"] = harness.resident_bytes(*cluster.pids()) / count / 1e6
            results.add("scaling-idle", row)


SECTIONS = {"keys": keys, "nodes": nodes, "connections": connections, "gateway": gateway, "idle": idle}
