#!/usr/bin/python3
"""Measures what accounting costs: the same load on two clusters, of which one charges for it.

Both clusters have six nodes at 4+2. The first never had accounting on. In the second, a tenant pays
for the load, and another one contributes a node, whose shards are therefore sampled. Each row runs
the clusters in turn and shows their medians. The exit code is 0 if all was measured, whether or not
the target is met.
"""

import argparse
import collections
import contextlib
import json
import os
import statistics
import sys
import time
from pathlib import Path

import harness

TARGET_PERCENT = 5

Row = collections.namedtuple("Row", "workload value ns")
ROWS = [
    Row("write", "100", "plain"),
    Row("read", "100", "plain"),
    Row("a", "1KiB", "plain"),
    Row("write", "1KiB", "ttl"),
    Row("write", "16KiB", "plain"),
]
NAMESPACES = {"plain": [], "ttl": ["--default-ttl", "1h"]}


class Cluster(harness.Cluster):
    """A local cluster with the namespaces of the rows. `stack` stops it."""

    def __init__(self, stack, options, base_port):
        super().__init__(stack, options, "--store", options.store, "--max-memory", "2GiB", base_port=base_port)
        self.operations = 0
        for name, rules in NAMESPACES.items():
            self.sherd("ns", "create", name, *rules)

    def charge(self):
        self.sherd(*"accounting on --price-mib-hour 100 --price-read 1 --price-write 5".split())
        self.sherd("tenant", "create", "payer", "--namespaces", ",".join(NAMESPACES))
        self.sherd("tenant", "create", "contributor", "--nodes", 5)
        self.sherd("credit", "add", "payer", 10**12)

    def bench(self, row, *words):
        words += "--ns", row.ns, "--value", row.value, "--records", 100 if self.options.quick else 10000
        result = super().bench(*words)
        self.operations += sum(kind["done"] for kind in result["kinds"].values())
        return result

    def await_charges(self):
        """A cluster that charges nothing would meet the target easily, so this is checked."""
        deadline = time.monotonic() + 60
        while True:
            use = json.loads(self.sherd("cost", "show", "payer", "--json"))["use"]
            charged = use["reads"] + use["writes"]
            # Reads of one key that are in flight together share a request, and are charged once.
            if charged >= self.operations * (0.5 if self.options.quick else 0.9):
                return charged
            if time.monotonic() > deadline:
                sys.exit(f"accounting.py: only {charged} of {self.operations} operations were charged")
            time.sleep(0.5)


def measure(options, row, off, on):
    results = {off: [], on: []}
    for cluster in results:
        cluster.bench(row, "load")
    duration = "100ms" if options.quick else "2s"
    for number in range(options.runs):
        for cluster in (on, off) if number % 2 else (off, on):  # Neither always runs second.
            words = "run", "-w", row.workload, "--wanted", "uniform", "--duration", duration, "--warmup", 0
            results[cluster].append(cluster.bench(row, *words))
    return results[off], results[on]


def median_of(results, name):
    return statistics.median(result[name] for result in results)


def print_row(options, row, off, on):
    rates = median_of(off, "ops_s"), median_of(on, "ops_s")
    cpu = median_of(off, "servers_cpu_us_op"), median_of(on, "servers_cpu_us_op")
    cost = 100 * (1 - rates[1] / rates[0])
    costs = [100 * (1 - b["ops_s"] / a["ops_s"]) for a, b in zip(off, on)]
    if options.json:
        figures = {"ops_s": rates, "servers_cpu_us_op": cpu, "cost_percent": cost, "runs": costs}
        print(json.dumps(row._asdict() | figures))
        return
    print(
        f"{row.workload:<5} {row.value:>5} {row.ns:<5} {rates[0]:9.0f} {rates[1]:9.0f} {cost:6.1f} "
        f"{min(costs):6.1f} {max(costs):7.1f} {cpu[0]:7.2f} {cpu[1]:7.2f}  "
        + ("met" if cost < TARGET_PERCENT else "MISSED")
    )


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("build", type=Path, help="the build folder, such as build/release")
    add("--store", choices=["memory", "disk"], default="memory", help="of the nodes (default: memory)")
    add("--runs", type=int, default=5, help="of each side of a row (default: 5)")
    add("--base-port", type=int, default=17400, help="the first of 40 ports (default: 17400)")
    add("--json", action="store_true", help="one line of JSON for each row")
    add("--quick", action="store_true", help="short runs on few records, to see that it works")
    options = parser.parse_args()
    if options.runs < 1:
        parser.error("--runs must be at least 1")
    options.build = options.build.resolve()
    for program in "client/cli/sherd", "bench/sherd-bench":
        if not (options.build / program).exists():
            parser.error(f"{options.build} has no {program}; build it first")
    return options


def main():
    options = parse_options()
    harness.begin()
    with contextlib.ExitStack() as stack:
        off = Cluster(stack, options, options.base_port)
        on = Cluster(stack, options, options.base_port + 20)
        on.charge()
        if not options.json:
            print(f"{os.cpu_count()} processors, load average {os.getloadavg()[0]:.2f}\n")
            print(f"{'ops/s':>32} {'cost in %':>20} {'servers us/op':>21}")
            print(f"{'off':>27} {'on':>9} median lowest highest     off      on  under {TARGET_PERCENT} %")
        for row in ROWS:
            print_row(options, row, *measure(options, row, off, on))
        charged = on.await_charges()
        if not options.json:
            print(f"\nThe ledger has {charged} reads and writes for {on.operations} operations.")


if __name__ == "__main__":
    main()
