#!/usr/bin/python3
"""Measures sherd-gateway against its targets, on six local servers at 4+2 in memory.

Each row runs the gateway and its baseline in turn, and shows their medians. The exit code is 0 if
all was measured, whether or not the targets are met. `conf/install-deps.sh --compare` installs the
load tools and the baselines.
"""

import argparse
import concurrent.futures
import contextlib
import csv
import json
import os
import random
import re
import resource
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from harness import HOST, attempt, require, run

TOOLS = "redis-server redis-benchmark redis-cli memcached memcaslap wrk curl".split()
CONNECTIONS = 50
PIPELINE = 16
SMALL_BYTES, LARGE_BYTES = 100, 16384
MEMORY_TARGET_MIB = 100
COUNTER_TARGET = 30000
COUNTER_KEY = "counter:__rand_int__"  # what redis-benchmark increments without -r
REQUESTS_OF_UPDATE = 16  # at 4+2: four READs, six PREPAREs and six COMMITs
PATIENCE_S = 120
MIB = 1 << 20


# ---- Processes ----


@contextlib.contextmanager
def background(*words):
    command = [str(word) for word in words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


@contextlib.contextmanager
def cluster(options, memory="2GiB"):
    sherd = options.build / "client/cli/sherd"
    up = [sherd, "cluster", "up", "--dir", options.dir, "--store", "memory", "--max-memory", memory]
    for _ in range(5):
        result = attempt(*up, "--base-port", random.randrange(10000, 30000))
        if "in use" not in result.stderr:
            break
    require(result.returncode == 0, result.stderr)
    try:
        yield
    finally:
        run(sherd, "cluster", "down", "--dir", options.dir)


@contextlib.contextmanager
def gateway(options, threads=None):
    """Yields its process id, and the port of each protocol."""
    protocols = "redis", "memcached", "http"
    words = [options.build / "client/gateway/sherd-gateway", "--dir", options.dir]
    words += [f"--threads={threads or options.threads}"]
    words += [f"--{name}={HOST}:0" for name in protocols]
    with background(*words) as process:
        lines = [process.stdout.readline() for _ in protocols]
        require(all(lines), "the gateway did not start")
        yield process.pid, {line.split()[0]: int(line.rpartition(":")[2]) for line in lines}


@contextlib.contextmanager
def baseline_server(*words):
    """Starts a server on a free port, which it yields once the server listens."""
    with socket.create_server((HOST, 0)) as probe:
        port = probe.getsockname()[1]
    with background(*words, "--port", port) as process:
        while True:
            require(process.poll() is None, f"{words[0]} did not start")
            with contextlib.suppress(ConnectionRefusedError), socket.create_connection(
                (HOST, port)
            ):
                break
            time.sleep(0.02)
        yield port


# ---- Loads: each returns a function that runs once and returns operations a second ----


def count_of_keys(options, size):
    return options.keys if size == SMALL_BYTES else options.keys // 5


def sherd_bench(options, command, size, *words):
    program = options.build / "bench/sherd-bench"
    shape = "--records", count_of_keys(options, size), "--value", size
    return json.loads(run(program, command, "--dir", options.dir, "--json", *shape, *words))


def native_load(options, command, size, depth):
    words = ["-w", "write" if command == "SET" else "read", "--wanted", "uniform", "--warmup", 0]
    words += ["--depth", depth, "--duration", f"{options.milliseconds}ms"]
    return lambda: sherd_bench(options, "run", size, *words)["ops_s"]


def fill(options, port, size):
    """Writes every key that redis-benchmark may ask for, so that no read is a miss."""
    value = os.urandom(size // 2).hex()
    keys = range(count_of_keys(options, size))
    head = "*3\r\n$3\r\nSET\r\n$16\r\nkey:"
    requests = "".join(f"{head}{i:012}\r\n${size}\r\n{value}\r\n" for i in keys)
    run("redis-cli", "-h", HOST, "-p", port, "--pipe", input=requests)


def redis_load(options, port, command, size, pipeline):
    words = ["redis-benchmark", "-h", HOST, "-p", port, "--csv", "-t", command, "-d", size]
    words += ["-c", CONNECTIONS, "-P", pipeline, "-r", count_of_keys(options, size)]

    def rate_of(requests):
        (row,) = csv.DictReader(run(*words, "-n", requests).splitlines())
        return float(row["rps"])

    # redis-benchmark takes no duration, so a short run finds the number of requests.
    least = 2 * CONNECTIONS * PIPELINE
    requests = int(rate_of(max(least, options.keys // 10)) * options.milliseconds / 1000)
    return lambda: rate_of(max(least, requests))


def memcached_load(port):
    words = ["memcaslap", "-s", f"{HOST}:{port}", "-T", 1, "-c", CONNECTIONS, "-X", SMALL_BYTES]

    def measure():
        output = run(*words, "-w", "1k", "-t", "1s")
        require("get_misses: 0\n" in output and "ERROR" not in output, f"memcaslap:\n{output}")
        return float(re.search(r"TPS: (\d+)", output)[1])

    return measure


def key_url(port, key):
    return f"http://{HOST}:{port}/v1/namespaces/default/keys/{key}"


def http_load(options, port):
    script = options.scratch / "random_key.lua"
    script.write_text(
        "function request()\n"
        f"  local key = string.format('key:%012d', math.random(0, {options.keys - 1}))\n"
        "  return wrk.format('GET', wrk.path .. key)\n"
        "end\n"
    )

    def measure():
        output = run("wrk", "-t1", f"-c{CONNECTIONS}", "-d1s", "-s", script, key_url(port, ""))
        require("Non-2xx" not in output and "Socket errors" not in output, f"wrk:\n{output}")
        return float(re.search(r"Requests/sec:\s*([\d.]+)", output)[1])

    return measure


# ---- Rates ----


def verdict(is_met):
    return "met" if is_met else "MISSED"


def compare(options, title, ours, baseline_name, baseline, target=None):
    runs = [(ours(), baseline()) for _ in range(options.runs)]
    our_rate, their_rate = map(statistics.median, zip(*runs))
    ratio, ratios = our_rate / their_rate, [a / b for a, b in runs]
    judgement = f"  {target} {verdict(ratio >= target)}" if target else ""
    print(
        f"{title:<30} {our_rate:9.0f} {their_rate:9.0f}  {baseline_name:<12} {ratio:5.2f}"
        f"  {min(ratios):.2f}-{max(ratios):.2f}{judgement}"
    )


def compare_pipelined(options, port, size):
    for command in "SET", "GET":
        ours = redis_load(options, port, command, size, PIPELINE)
        native = native_load(options, command, size, CONNECTIONS * PIPELINE)
        compare(
            options, f"Redis {command}, {size} B, -P {PIPELINE}", ours, "sherd-bench", native, 0.7
        )


def compare_with_redis(options, port):
    quiet = "--save", "", "--logfile", os.devnull, "--dir", options.scratch
    with baseline_server("redis-server", "--bind", HOST, *quiet) as their_port:
        fill(options, their_port, SMALL_BYTES)
        for command in "SET", "GET":
            ours, theirs = (
                redis_load(options, p, command, SMALL_BYTES, 1) for p in (port, their_port)
            )
            compare(options, f"Redis {command}, {SMALL_BYTES} B", ours, "redis-server", theirs, 0.5)


def compare_with_memcached(options, port):
    # memcached needs --user when root starts it, and ignores it otherwise.
    words = "memcached", "--listen", HOST, "--threads=1", "--memory-limit=1024", "--user=nobody"
    with baseline_server(*words) as their_port:
        ours, theirs = (memcached_load(p) for p in (port, their_port))
        compare(options, f"memcached 90% get, {SMALL_BYTES} B", ours, "memcached", theirs)


def measure_rates(options):
    print(f"{'operations a second':<32} gateway  baseline{'':<15}ratio  range      target")
    with cluster(options), gateway(options) as (_, ports):
        for size in SMALL_BYTES, LARGE_BYTES:
            fill(options, ports["redis"], size)
            sherd_bench(options, "load", size)
            compare_pipelined(options, ports["redis"], size)
            if size != SMALL_BYTES:
                continue
            compare_with_redis(options, ports["redis"])
            compare_with_memcached(options, ports["memcached"])
            ours = http_load(options, ports["http"])
            native = native_load(options, "GET", size, CONNECTIONS)
            compare(options, f"HTTP GET, {size} B", ours, "sherd-bench", native)


# ---- One counter that all connections increment ----


def processor_us(pids):
    files = (file for pid in pids for file in Path(f"/proc/{pid}/task").glob("*/schedstat"))
    return sum(int(file.read_text(encoding="ascii").split()[0]) for file in files) / 1000


def count_requests(options):
    sherd = options.build / "client/cli/sherd"
    status = json.loads(attempt(sherd, "status", "--json", "--dir", options.dir).stdout)
    return sum(node["stats"]["counters"]["requests"] for node in status["nodes"])


def increment(ports, count):
    """Spreads the connections and `count` increments over the ports. Returns the rate."""
    words = ["redis-benchmark", "-h", HOST, "--csv", "-t", "incr", "-c", CONNECTIONS // len(ports)]
    redis_cli = "redis-cli", "-h", HOST, "-p", ports[0]

    def seconds_at(port):
        share = count // len(ports)
        (row,) = csv.DictReader(run(*words, "-p", port, "-n", share).splitlines())
        return share / float(row["rps"])

    run(*redis_cli, "DEL", COUNTER_KEY)
    with concurrent.futures.ThreadPoolExecutor(len(ports)) as pool:
        seconds = max(pool.map(seconds_at, ports))
    total = int(run(*redis_cli, "GET", COUNTER_KEY))
    require(total == count, f"the counter is {total} after {count} increments")
    return count / seconds


def measure_increments(options, title, gateway_count, threads):
    servers = [int(file.read_text(encoding="ascii")) for file in options.dir.glob("node-*.pid")]
    count = 2 * COUNTER_TARGET * options.milliseconds // 1000
    with contextlib.ExitStack() as stack:
        started = [stack.enter_context(gateway(options, threads)) for _ in range(gateway_count)]
        pids, ports = [pid for pid, _ in started], [ports["redis"] for _, ports in started]

        def costs():
            return processor_us(pids), processor_us(servers), count_requests(options)

        before = costs()
        rate = statistics.median(increment(ports, count) for _ in range(options.runs))
        ours, theirs, requests = ((b - a) / count / options.runs for a, b in zip(before, costs()))
    print(
        f"{title:<24} {rate:9.0f} {ours:11.1f} {theirs:11.1f} {REQUESTS_OF_UPDATE / requests:6.1f}"
        f"  {COUNTER_TARGET} {verdict(rate >= COUNTER_TARGET)}"
    )


def measure_counter(options):
    """A batch is the increments for each update's worth of requests, so retries make it smaller."""
    print(f"\n{'INCR of one key':<23} per second  gateway us  servers us  batch  target")
    with cluster(options):
        measure_increments(options, "one thread", 1, 1)
        measure_increments(options, "four threads", 1, 4)
        measure_increments(options, "two gateways", 2, 1)
        measure_increments(options, "five gateways", 5, 1)


# ---- Memory: each figure is the peak resident size of a new gateway ----

# A request, and how its reply ends.
GREETINGS = {
    "redis": (b"GET absent\r\n", b"$-1\r\n"),
    "memcached": (b"get absent\r\n", b"END\r\n"),
    "http": (
        b"HEAD /v1/namespaces/default/keys/absent HTTP/1.1\r\nHost: localhost\r\n\r\n",
        b"\r\n\r\n",
    ),
}


def print_peak(title, pid):
    status = Path(f"/proc/{pid}/status").read_text(encoding="ascii")
    peak_mib = int(re.search(r"VmHWM:\s*(\d+)", status)[1]) / 1024
    print(
        f"{title:<40} {peak_mib:9.1f}  {MEMORY_TARGET_MIB} {verdict(peak_mib < MEMORY_TARGET_MIB)}"
    )


def measure_idle(options, protocol):
    """Each connection has served one request, so whatever that leaves behind is counted."""
    request, ending = GREETINGS[protocol]
    with gateway(options) as (pid, ports), contextlib.ExitStack() as stack:
        for _ in range(options.idle):
            connection = socket.create_connection((HOST, ports[protocol]), PATIENCE_S)
            stack.enter_context(connection)
            connection.sendall(request)
            reply = b""
            while not reply.endswith(ending):
                part = connection.recv(4096)
                require(part, f"the gateway closed a connection after {reply}")
                reply += part
        print_peak(f"{options.idle} idle connections, {protocol}", pid)


def measure_stream(options):
    source = options.scratch / "value"
    source.touch()
    os.truncate(source, options.stream_mib * MIB)
    with gateway(options) as (pid, ports):
        curl = "curl", "-fsS", "--noproxy", "*", "-o", os.devnull, key_url(ports["http"], "stream")
        run(*curl, "-T", source)
        size = int(run(*curl, "-w", "%{size_download}"))
        require(size == options.stream_mib * MIB, f"only {size} bytes came back")
        print_peak(f"{options.stream_mib} MiB up and down through HTTP", pid)


def measure_memory(options):
    print(f"\n{'peak memory of the gateway':<40} {'MiB':>9}  target")
    with cluster(options):
        for protocol in GREETINGS:
            measure_idle(options, protocol)
        measure_stream(options)


MEASUREMENTS = {"rates": measure_rates, "counter": measure_counter, "memory": measure_memory}


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the build folder, such as build/release")
    parser.add_argument("--runs", type=int, help="of each side of a row (default: 3)")
    parser.add_argument("--threads", type=int, default=1, help="of the gateway (default: 1)")
    parser.add_argument("--only", choices=MEASUREMENTS, help="measure only this")
    parser.add_argument("--quick", action="store_true", help="tiny sizes, to see that it works")
    if parser.parse_args().quick:
        parser.set_defaults(runs=1, milliseconds=50, keys=500, idle=100, stream_mib=8)
    else:
        parser.set_defaults(runs=3, milliseconds=1000, keys=50000, idle=10000, stream_mib=1024)
    options = parser.parse_args()
    if options.runs < 1:
        parser.error("--runs must be at least 1")
    options.build = options.build.resolve()
    for program in "client/cli/sherd", "client/gateway/sherd-gateway", "bench/sherd-bench":
        if not (options.build / program).exists():
            parser.error(f"{options.build} has no {program}; build it first")
    return options


def main():
    options = parse_options()
    if missing := [tool for tool in TOOLS if not shutil.which(tool)]:
        print(
            f"gateway.py: no {', '.join(missing)}: run conf/install-deps.sh --compare",
            file=sys.stderr,
        )
        sys.exit(77)  # as a test, it is skipped
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    require(descriptors > options.idle + 500, "'ulimit -Hn' is too low for the idle connections")
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that all is stopped
    sys.stdout.reconfigure(line_buffering=True)
    print(f"{os.cpu_count()} processors, load average {os.getloadavg()[0]:.2f}\n")
    with tempfile.TemporaryDirectory(prefix="sherd-bench.") as scratch:
        options.scratch, options.dir = Path(scratch), Path(scratch) / "cluster"
        for name, measure in MEASUREMENTS.items():
            if options.only in (None, name):
                measure(options)


if __name__ == "__main__":
    main()
