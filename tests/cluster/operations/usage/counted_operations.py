"""The sums of the nodes' metrics equal what clients have done. See counted_operations.sh."""

import collections
import json
import os
import re
import subprocess
import time
import unittest
import urllib.request

BUILD = os.environ["SHERD_BUILD"]
PORTS = os.environ["METRICS_PORTS"].split()
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def run(program, *words, stdin=None):
    command = [f"{BUILD}/{program}", *map(str, words)]
    return subprocess.run(command, input=stdin, stdout=subprocess.PIPE, check=True).stdout


def sherd(*words, stdin=None):
    return run("client/cli/sherd", *words, stdin=stdin)


def bench(command, *words):
    return json.loads(run("bench/sherd-bench", command, "--json", "--value", 100, *words))


def scrape(namespace):
    """Sums over the nodes, by names such as "get ok", "get timed", "hits" and "misses"."""
    sums = collections.Counter()
    for port in PORTS:
        with OPENER.open(f"http://127.0.0.1:{port}/metrics", timeout=30) as response:
            text = response.read().decode()
        for name, label_text, value in re.findall(r"^sherd_(\w+)\{(.*)\} (\d+)$", text, re.M):
            labels = dict(re.findall(r'(\w+)="([^"]*)"', label_text))
            if labels.get("namespace") != namespace:
                continue
            if name == "operations_total":
                sums[f"{labels['kind']} {labels['outcome']}"] += int(value)
            elif name == "operation_duration_seconds_count":
                sums[f"{labels['kind']} timed"] += int(value)
            elif name in ("hits_total", "misses_total"):
                sums[name.removesuffix("_total")] += int(value)
    return +sums


class CountedOperations(unittest.TestCase):
    def assert_counts(self, namespace, operations):
        """Waits until the nodes have exactly these operations, and a latency for each."""
        expected = collections.Counter(operations)
        for name, count in operations.items():
            expected[f"{name.split()[0]} timed"] += count
        expected["hits"] = expected["get ok"]
        expected["misses"] = expected["get not_found"]
        deadline = time.monotonic() + 20
        while (found := scrape(namespace)) != +expected and time.monotonic() < deadline:
            time.sleep(0.1)
        self.assertEqual(dict(found), dict(+expected))

    def test_the_counters_equal_those_of_the_benchmark(self):
        sherd("ns", "create", "bench")
        common = ("--ns", "bench", "--clients", 2, "--warmup", 0)
        load = bench("load", "--ns", "bench", "--records", 300)["kinds"]
        mixed = bench("run", *common, "-w", "a", "--records", 300, "--operations", 1000)["kinds"]
        # Half of these records are missing, and the benchmark writes each one that it misses.
        cached = bench("run", *common, "-w", "read", "--records", 600, "--fill")
        reads = cached["kinds"]["read"]["done"]
        hits = round(reads * cached["hits_percent"] / 100)
        self.assertTrue(0 < hits < reads)
        self.assert_counts("bench", {
            "get ok": mixed["read"]["done"] + hits,
            "get not_found": reads - hits,
            "set ok": load["insert"]["done"] + mixed["update"]["done"] + reads - hits,
            # Each of the three commands first checks whether the records are there.
            "stat ok": 1,
            "stat not_found": 2,
        })

    def test_a_compound_operation_counts_once(self):
        sherd("ns", "create", "compound")
        large = bytes(5 << 20)
        sherd("-n", "compound", "set", "large", "-", stdin=large)
        self.assertEqual(sherd("-n", "compound", "get", "large"), large)
        sherd("-n", "compound", "txn", stdin=b"get a\nset a 1\nset b 2\ncommit\n")
        sherd("-n", "compound", "txn", stdin=b"set a 3\ncommit\n")
        sherd("-n", "compound", "scan")
        # The command line finds a large value with a get of its own before it downloads it.
        self.assert_counts("compound", {
            "upload ok": 1, "get ok": 1, "download ok": 1, "transaction ok": 2, "scan ok": 1,
        })

    def test_a_hot_key_is_found_among_many(self):
        sherd("ns", "create", "skewed")
        bench("run", "--ns", "skewed", "-w", "c", "--fill", "--wanted", "zipfian", "--records", 50,
              "--clients", 8, "--operations", 1000, "--warmup", 0)
        nodes = [node["stats"] for node in json.loads(sherd("status", "--json"))["nodes"]]
        rates = collections.Counter()
        for hot in (hot for node in nodes for hot in node["hot_keys"] if hot["ns"] == "skewed"):
            rates[hot["key"]] += hot["per_second"]
        # The first record gets a fifth of the operations, which weigh as if spread over 5 s.
        self.assertTrue(2 < max(rates.values()) < 100, rates)
        for node in nodes:
            self.assertGreater(node["rss_bytes"], 1 << 20)
            self.assertIn(node["connections"], range(1, 20))

    def test_counts_are_kept_until_a_node_is_reachable(self):
        self.assert_counts("default", {"touch no_cluster": 1})


if __name__ == "__main__":
    unittest.main()
