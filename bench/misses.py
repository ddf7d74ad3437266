#!/usr/bin/python3
"""Prints the misses of a sherd cache, and of Redis with two replicas, in the same total memory.

Each gets the same Zipf (0.99) sequence of reads of 4 KiB values, and a value that is missed is
written. Only the later half of the reads counts. sherd is six local servers at 4+2, reached through
sherd-gateway. Each of the three Redis servers has a third of the memory as its maxmemory, which
does not cover the whole process as sherd's max_memory does, so the resident memory is shown too.
The exit code is 0 if all was measured, whoever wins.
"""

import argparse
import contextlib
import itertools
import os
import random
import re
import shutil
import signal
import socket
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
from gateway import HOST, MIB, background, baseline_server, cluster, require, run  # noqa: E402

SERVERS, COPIES = 6, 3
VALUE_BYTES = 4096
SKEW = 0.99
BATCH = 256


class Connection:
    """Speaks as much of the Redis protocol as is needed here."""

    def __init__(self, port):
        self.socket = socket.create_connection((HOST, port), timeout=60)
        self.answers = self.socket.makefile("rb", buffering=MIB)

    def close(self):
        self.answers.close()
        self.socket.close()

    def read_answer(self):
        """Returns None for a miss."""
        line = self.answers.readline()
        require(line[:1] in (b"$", b"+", b":"), f"the server says {line!r}")
        if line[:1] != b"$":
            return line[1:-2]
        size = int(line[1:])
        return None if size < 0 else self.answers.read(size + 2)

    def ask(self, requests):
        self.socket.sendall(b"".join(requests))
        return [self.read_answer() for _ in requests]

    def ask_inline(self, text):
        return self.ask([text.encode() + b"\r\n"])[0]


def zipf_trace(options):
    sums = list(itertools.accumulate(rank**-SKEW for rank in range(1, options.keys + 1)))
    return random.Random(1).choices(range(options.keys), cum_weights=sums, k=options.reads)


def count_misses(connection, keys):
    value = b"$%d\r\n%s\r\n" % (VALUE_BYTES, os.urandom(VALUE_BYTES))
    misses = 0
    for start in range(0, len(keys), BATCH):
        batch = keys[start : start + BATCH]
        answers = connection.ask([b"*2\r\n$3\r\nGET\r\n$12\r\n%012d\r\n" % key for key in batch])
        missed = {key for key, answer in zip(batch, answers) if answer is None}
        connection.ask([b"*3\r\n$3\r\nSET\r\n$12\r\n%012d\r\n%s" % (key, value) for key in missed])
        misses += len(missed)
    return misses


def resident_bytes(pid):
    status = Path(f"/proc/{pid}/status").read_text()
    return int(re.search(r"^VmRSS:\s*(\d+)", status, re.MULTILINE)[1]) * 1024


def measure(name, port, pids, trace):
    half = len(trace) // 2
    with contextlib.closing(Connection(port)) as connection:
        count_misses(connection, trace[:half])
        misses = count_misses(connection, trace[half:])
        values = int(connection.ask_inline("DBSIZE"))
    resident = sum(map(resident_bytes, pids)) / MIB
    print(f"{name:18} {misses:8} {misses / (len(trace) - half):7.2%} {values:8} {resident:8.0f} MiB")


@contextlib.contextmanager
def sherd_cache(options, scratch):
    """Yields the gateway's port, and the process ids of the servers."""
    options.dir = scratch / "cluster"
    sherd = [options.build / "client/cli/sherd", "--dir", options.dir]
    gateway = [options.build / "client/gateway/sherd-gateway", "--dir", options.dir]
    with cluster(options, f"{options.memory // SERVERS}MiB"):
        run(*sherd, "ns", "create", "cache", "--kind", "cache")
        with background(*gateway, "--ns=cache", "--threads=1", f"--redis={HOST}:0") as process:
            line = process.stdout.readline()
            require(line, "the gateway did not start")
            pids = [int(file.read_text()) for file in options.dir.glob("node-*.pid")]
            yield int(line.rpartition(":")[2]), pids


def info(port, name):
    with contextlib.closing(Connection(port)) as connection:
        return re.search(rf"^{name}:(\w+)", connection.ask_inline("INFO").decode(), re.MULTILINE)[1]


@contextlib.contextmanager
def redis_cache(options, scratch, policy):
    """Yields the primary's port, and the process ids of all three servers."""
    words = ["redis-server", "--bind", HOST, "--save", "", "--dir", scratch]
    words += ["--logfile", os.devnull, "--repl-diskless-sync-delay", 0]
    words += ["--repl-diskless-load", "on-empty-db"]
    words += ["--maxmemory", options.memory * MIB // COPIES, "--maxmemory-policy", policy]
    with contextlib.ExitStack() as stack:
        primary = stack.enter_context(baseline_server(*words))
        replica = [*words, "--replicaof", HOST, primary]
        replicas = [stack.enter_context(baseline_server(*replica)) for _ in range(COPIES - 1)]
        deadline = time.monotonic() + 30
        while any(info(port, "master_link_status") != "up" for port in replicas):
            require(time.monotonic() < deadline, "the replicas do not connect")
            time.sleep(0.05)
        yield primary, [info(port, "process_id") for port in [primary, *replicas]]


def parse_options():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("build", type=Path, help="the build folder, such as build/release")
    add("--memory", type=int, default=576, help="MiB of all servers (default: %(default)s)")
    add("--keys", type=int, default=200000, help="that can be read (default: %(default)s)")
    add("--reads", type=int, default=400000, help="default: %(default)s")
    options = parser.parse_args()
    if options.memory < 64 * SERVERS or options.keys < 1 or options.reads < 2:
        parser.error(f"give at least {64 * SERVERS} MiB, one key and two reads")
    for program in "client/cli/sherd", "client/gateway/sherd-gateway":
        if not (options.build / program).exists():
            parser.error(f"{options.build} has no {program}; build it first")
    if not shutil.which("redis-server"):
        parser.error("there is no redis-server; run conf/install-deps.sh --compare")
    return options


def main():
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that all is stopped
    sys.stdout.reconfigure(line_buffering=True)
    trace = zipf_trace(options)
    print(f"{options.memory} MiB in all, {options.keys} keys, {options.reads} reads")
    print(f"{'':18} {'misses':>8} {'':7} {'values':>8} {'resident':>12}")
    with tempfile.TemporaryDirectory(prefix="sherd-bench.") as scratch:
        with sherd_cache(options, Path(scratch)) as (port, pids):
            measure("sherd 4+2", port, pids, trace)
        for policy in "allkeys-lru", "allkeys-lfu":
            with redis_cache(options, Path(scratch), policy) as (port, pids):
                measure(f"Redis {policy}", port, pids, trace)


if __name__ == "__main__":
    main()
