#!/usr/bin/python3
"""Compares sherd's S3 with MinIO, both at 4+2 on the disk of $TMPDIR, through `sherd-bench s3`.

Each row runs the servers in turn, and shows their medians. The exit code is 0 if all was measured,
whether or not the targets are met. It needs about 20 GiB of free space.
"""

import argparse
import collections
import contextlib
import json
import os
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

HOST = "127.0.0.1"
PATIENCE_S = 300
ONE, SIX = "MinIO", "6 MinIO"
INSIDE = "SHERD_BENCH_IN_NAMESPACE"

# For each step, how many times as fast as one MinIO and as six sherd is to be.
Size = collections.namedtuple("Size", "name records targets")
SIZES = [
    Size("1KiB", 3000, {"put": (10, 10), "get": (3, 3), "list": (3, 3)}),
    Size("64KiB", 1000, {"put": (10, 10), "get": (3, 3)}),
    Size("1MiB", 200, {"put": (3, 3), "get": (1.5, 1.5)}),
    Size("64MiB", 8, {"put": (1, 2), "get": (1, 2)}),
]


def require(condition, text):
    if not condition:
        sys.exit(f"s3.py: {text}")


def run(*words, **arguments):
    """Returns the output of a command that must succeed."""
    command = [str(word) for word in words]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, **arguments)
    require(done.returncode == 0, f"{' '.join(command)} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def background(stack, *words, **arguments):
    command = [str(word) for word in words]
    process = stack.enter_context(subprocess.Popen(command, text=True, **arguments))
    stack.callback(process.kill)
    return process


# ---- The servers. Each function returns an endpoint, and `stack` stops what it has started. ----


def start_sherd(stack, options):
    """Also puts its keys into the environment, from where MinIO and the client take them."""
    sherd, folder = options.build / "client/cli/sherd", options.scratch / "sherd"
    run(sherd, "cluster", "up", "--dir", folder, "--store", "disk", "--base-port", options.base_port)
    stack.callback(run, sherd, "cluster", "down", "--dir", folder)
    add = "user add bench --role admin --s3 --json".split()
    user = json.loads(run(sherd, "--conf", folder / "cluster.conf", *add, cwd=options.scratch))
    os.environ.update(AWS_ACCESS_KEY_ID=user["access_key"], AWS_SECRET_ACCESS_KEY=user["secret_key"])
    words = [options.build / "client/gateway/sherd-gateway", "--dir", folder, "--s3", f"{HOST}:0"]
    words += ["--threads", options.threads] if options.threads else []
    line = background(stack, *words, stdout=subprocess.PIPE).stdout.readline()
    require(line, "the gateway did not start")
    return "http://" + line.split()[1]


def start_minio_process(stack, options, address, drives, wrapper=()):
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": options.scratch,
        "MINIO_ROOT_USER": os.environ["AWS_ACCESS_KEY_ID"],
        "MINIO_ROOT_PASSWORD": os.environ["AWS_SECRET_ACCESS_KEY"],
        "MINIO_STORAGE_CLASS_STANDARD": "EC:2",
        "MINIO_CI_CD": "1",  # It otherwise refuses folders on the system's disk.
        "MINIO_UPDATE": "off",
        "MINIO_BROWSER": "off",
    }
    log = stack.enter_context(open(options.scratch / "minio.log", "ab"))
    words = [*wrapper, options.minio, "server", "--quiet", "--address", address, *drives]
    background(stack, *words, env=environment, stdout=log, stderr=log)


def await_minio(options, address):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            opener.open(f"http://{address}/minio/health/cluster", timeout=5).close()
            return f"http://{address}"
        time.sleep(0.1)
    sys.exit("s3.py: MinIO did not start:\n" + (options.scratch / "minio.log").read_text()[-2000:])


def start_one_minio(stack, options):
    address = f"{HOST}:{options.base_port + 19}"
    with socket.socket() as probe:
        require(probe.connect_ex((HOST, options.base_port + 19)) != 0, f"{address} is in use")
    start_minio_process(stack, options, address, [options.scratch / "one/{1...6}"])
    return await_minio(options, address)


def add_host(stack, number):
    """Makes a network namespace on the bridge, and returns the words that run a command in it."""
    hold = "unshare", "-n", "sh", "-c", "echo; exec cat"
    holder = background(stack, *hold, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    require(holder.stdout.readline(), "cannot make a network namespace")
    enter = "nsenter", "-n", "-t", holder.pid
    run("ip", *f"link add host{number} mtu 65000 type veth peer eth0 mtu 65000".split(), "netns", holder.pid)
    run("ip", *f"link set host{number} master hub up".split())
    inside = f"link set lo up\nlink set eth0 up\naddress add 10.0.0.{number}/24 dev eth0\n"
    run(*enter, "ip", "-batch", "-", input=inside)
    return enter


def start_six_minios(stack, options):
    bridge = "link add hub type bridge\naddress add 10.0.0.254/24 dev hub\nlink set hub up\n"
    run("ip", "-batch", "-", input=bridge)
    hosts = {number: add_host(stack, number) for number in range(1, 7)}
    drives = [f"http://10.0.0.{number}:9000{options.scratch}/six/{number}" for number in hosts]
    for number, enter in hosts.items():
        start_minio_process(stack, options, f"10.0.0.{number}:9000", drives, enter)
    return [await_minio(options, f"10.0.0.{number}:9000") for number in hosts][0]


def enter_own_network():
    """Starts this script again in an empty network namespace, where it may make a bridge."""
    if os.environ.get(INSIDE) != str(os.getpid()):
        os.environ[INSIDE] = str(os.getpid())
        os.execvp("unshare", ["unshare", "-rn", sys.executable, *sys.argv])
    run("ip", "link", "set", "lo", "up")


# ---- Measuring ----


def rate_of(options, endpoint, size, step):
    words = [options.build / "bench/sherd-bench", "s3", "--endpoint", endpoint, "--steps", step]
    words += ["--size", size.name, "--runs", 1, "--json"]
    if options.quick:
        words += ["--records", 2, "--depth", 2, "--duration", "20ms"]
    else:
        words += ["--records", size.records, "--duration", "1s"]
    os.sync()  # What one server has left unwritten is not to slow the next.
    return json.loads(run(*words))["objects_per_s"]


def print_row(options, size, step, rates):
    ours = rates.pop("sherd")
    for (rival, theirs), target in zip(rates.items(), size.targets[step]):
        medians = statistics.median(ours), statistics.median(theirs)
        ratio = medians[0] / medians[1]
        ratios = [a / b for a, b in zip(ours, theirs)]
        if options.json:
            row = {"step": step, "size": size.name, "rival": rival, "ratio": ratio}
            print(json.dumps({**row, "target": target, "ours": ours, "theirs": theirs}))
            continue
        print(
            f"{step:<4} {size.name:>5}  {rival:<7} {medians[0]:10.1f} {medians[1]:10.1f} "
            f"{ratio:6.2f} {min(ratios):6.2f} {max(ratios):7.2f} {target:6} "
            + ("met" if ratio >= target else "MISSED")
        )


def measure(options, endpoints, size):
    for endpoint in endpoints.values():
        rate_of(options, endpoint, size, "load")
    for step in size.targets:
        rates = {name: [] for name in endpoints}
        for _ in range(options.runs):
            for name, endpoint in endpoints.items():
                rates[name].append(rate_of(options, endpoint, size, step))
        print_row(options, size, step, rates)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("build", type=Path, help="the build folder, such as build/release")
    add("--minio", default="minio", help="the program (default: minio, from the PATH)")
    add("--six", action="store_true", help="also six MinIO processes, in network namespaces")
    add("--only", action="append", choices=[size.name for size in SIZES], help="only this size")
    add("--runs", type=int, default=3, help="of each side of a row (default: 3)")
    add("--threads", type=int, help="of the gateway (default: the gateway's own)")
    add("--base-port", type=int, default=17300, help="the first of 20 ports (default: 17300)")
    add("--json", action="store_true", help="one line of JSON for each row")
    add("--quick", action="store_true", help="few objects, to see that it works")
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
    if not shutil.which(options.minio):
        print(f"s3.py: no {options.minio}: see docs/benchmarking.md", file=sys.stderr)
        sys.exit(77)  # as a test, it is skipped
    if options.six:
        enter_own_network()
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that all is stopped
    sys.stdout.reconfigure(line_buffering=True)
    with contextlib.ExitStack() as stack:
        options.scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-bench.")))
        endpoints = {"sherd": start_sherd(stack, options), ONE: start_one_minio(stack, options)}
        if options.six:
            endpoints[SIX] = start_six_minios(stack, options)
        if not options.json:
            print(f"{os.cpu_count()} processors, load average {os.getloadavg()[0]:.2f}\n")
            print(f"{'objects/s':<12}{'rival':<7} {'sherd':>10} {'rival':>10}  ratio lowest highest target")
        for size in SIZES:
            if not options.only or size.name in options.only:
                measure(options, endpoints, size)


if __name__ == "__main__":
    main()
