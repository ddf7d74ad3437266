#!/usr/bin/python3
"""Measures search through a gateway, on six local servers at 4+2 in memory.

It writes short documents, lets the gateway index them, and times queries over HTTP, including the
check of their hits. The exit code is 0 if all was measured, whether or not the targets are met.
"""

import argparse
import contextlib
import http.client
import json
import math
import random
import socket
import statistics
import subprocess
import tempfile
import time
import urllib.parse
from pathlib import Path

HOST = "127.0.0.1"
PATH = "/v1/namespaces/default"
QUERY_TARGET_MS, WRITE_TARGET_MS = 50, 1000
VOCABULARY, WORDS, PIPELINE, PATIENCE_S = 60000, 8, 500, 1800
QUERIES = {
    "a rare word": "w50000",
    "a word in every document": "common",
    "a common and a rare word": "common w50000",
    "two common words": "w1 w2",
    "either of them": "w1 OR w2",
    "a phrase of them": '"w1 w2"',
    "a short prefix": "w1*",
    "a word and a prefix": "red AND apple*",
    "a prefix in every document": "comm*",
}


def document(rng):
    """The numbered words follow Zipf's law. A tenth have each colour, and each fruit."""
    colour = rng.choice("red green blue black white grey pink brown gold teal".split())
    fruit = rng.choice("apple apples pear plum fig lime kiwi mango peach quince".split())
    words = (f"w{int(math.exp(rng.random() * math.log(VOCABULARY)))}" for _ in range(WORDS))
    return " ".join(["common", colour, fruit, *words])


def load(port, count):
    rng = random.Random(1)
    with socket.create_connection((HOST, port)) as connection, connection.makefile("rb") as replies:
        for first in range(0, count, PIPELINE):
            numbers = range(first, min(first + PIPELINE, count))
            connection.sendall("".join(f'SET d{i} "{document(rng)}"\r\n' for i in numbers).encode())
            for _ in numbers:
                if (reply := replies.readline()) != b"+OK\r\n":
                    raise SystemExit(f"a write failed: {reply}")


def call(connection, method, path, body=None):
    connection.request(method, PATH + path, body)
    reply = connection.getresponse()
    text = reply.read()
    if reply.status >= 300:
        raise SystemExit(f"{method} {path}: {reply.status} {text}")
    return text


def search(connection, query):
    return json.loads(call(connection, "GET", "/search?limit=20&q=" + urllib.parse.quote(query)))


def wait_ms(condition, pause_s):
    start = time.monotonic()
    while not condition():
        if time.monotonic() - start > PATIENCE_S:
            raise SystemExit("the index does not catch up")
        time.sleep(pause_s)
    return (time.monotonic() - start) * 1000


@contextlib.contextmanager
def gateway(options, folder):
    """Yields the port for Redis, and a connection for HTTP."""
    words = [options.build / "client/gateway/sherd-gateway", "--dir", folder / "cluster"]
    words += ["--redis", f"{HOST}:0", "--http", f"{HOST}:0", "--search-dir", folder / "search"]
    with subprocess.Popen(words, stdout=subprocess.PIPE) as process:
        try:
            redis, web = (int(process.stdout.readline().split(b":")[1]) for _ in range(2))
            with contextlib.closing(http.client.HTTPConnection(HOST, web)) as connection:
                yield redis, connection
        finally:
            process.terminate()


def catch_up(connection, what):
    took_ms = wait_ms(lambda: not search(connection, "absent")["building"], 0.1)
    print(f"{what}: {took_ms / 1000:.1f} s", flush=True)


def report(name, times_ms, target_ms):
    median = statistics.median(times_ms)
    verdict = "met" if median < target_ms else "MISSED"
    print(f"| {name} | {median:.1f} | {max(times_ms):.1f} | {target_ms}, {verdict} |", flush=True)


def time_query(connection, query):
    start = time.monotonic()
    search(connection, query)
    return (time.monotonic() - start) * 1000


def time_write(connection, word):
    call(connection, "PUT", f"/keys/{word}", word)
    return wait_ms(lambda: search(connection, word)["hits"], 0.002)


def measure(options, folder, sherd):
    with gateway(options, folder) as (port, _):
        load(port, options.documents)
    sherd("ns", "set", "default", "--search", "on", "--conf", folder / "cluster/cluster.conf")
    with gateway(options, folder) as (_, connection):
        catch_up(connection, f"indexing {options.documents} documents")
    print(f"the index: {sum(p.stat().st_size for p in (folder / 'search').iterdir()) >> 20} MiB")
    with gateway(options, folder) as (_, connection):
        catch_up(connection, "resuming after a restart")
        print("\n| | Median, ms | Slowest, ms | Target, ms |\n|---|---|---|---|")
        for name, query in QUERIES.items():
            times_ms = [time_query(connection, query) for _ in range(options.runs)]
            report(f"{name}: `{query}`", times_ms, QUERY_TARGET_MS)
        times_ms = [time_write(connection, f"fresh{i}") for i in range(options.runs)]
        report("from a write until it is found", times_ms, WRITE_TARGET_MS)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the build folder")
    parser.add_argument("--documents", type=int, default=1000000)
    parser.add_argument("--runs", type=int, default=21, help="of each query")
    parser.add_argument("--base-port", default="7600")
    options = parser.parse_args()

    def sherd(*words):
        command = [options.build / "client/cli/sherd", *words]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    with tempfile.TemporaryDirectory() as name:
        cluster = ["--dir", Path(name) / "cluster"]
        sherd("cluster", "up", *cluster, "--store", "memory", "--base-port", options.base_port)
        try:
            measure(options, Path(name), sherd)
        finally:
            sherd("cluster", "down", *cluster, "--purge")


if __name__ == "__main__":
    main()
