"""S3 next to MinIO, through `sherd-bench s3`. Both use 4+2 on the disk of $TMPDIR, and sync their writes."""

import collections
import contextlib
import functools
import json
import os
import urllib.request

import network
from harness import HOST, Cluster, background, in_turn, is_wanted, needs, program, ratio, require, run, scratch, wait_for

Size = collections.namedtuple("Size", "name records steps")
SIZES = [
    Size("1 KiB", 2000, ("put", "get", "list")),
    Size("64 KiB", 500, ("put", "get")),
    Size("1 MiB", 100, ("put", "get")),
    Size("64 MiB", 8, ("put", "get")),
]
MINIO_PORT = 9000
MINIO_KEYS = "benchmark", "benchmark-secret"  # It listens only in the benchmark's own network.


class Server:
    def __init__(self, options, address, keys):
        self.options, self.endpoint = options, f"http://{address}"
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        self.environment |= {"AWS_ACCESS_KEY_ID": keys[0], "AWS_SECRET_ACCESS_KEY": keys[1]}

    def rate(self, step, size, records):
        words = ["s3", "--endpoint", self.endpoint, "--steps", step, "--size", size.replace(" ", "")]
        words += ["--records", records, "--runs", 1, "--json"]
        words += ["--depth", 2, "--duration", "20ms"] if self.options.quick else ["--duration", "1s"]
        os.sync()  # What one server has left unwritten is not to slow the next.
        return json.loads(run(program(self.options, "sherd-bench"), *words, env=self.environment))["objects_per_s"]


def start_sherd(stack, options):
    cluster = Cluster(stack, options, "--store", "disk")
    user = json.loads(cluster.sherd(*"user add bench --role admin --s3 --json".split(), cwd=cluster.folder))
    _, ports = cluster.gateway(stack, ["s3"])
    return Server(options, f"{HOST}:{ports['s3']}", (user["access_key"], user["secret_key"]))


def start_minio(stack, options, folder, places, drives):
    """Starts a process at each place, which is an address and the words that enter its host."""
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": folder,
        "MINIO_ROOT_USER": MINIO_KEYS[0],
        "MINIO_ROOT_PASSWORD": MINIO_KEYS[1],
        "MINIO_STORAGE_CLASS_STANDARD": "EC:2",
        "MINIO_CI_CD": "1",  # It otherwise refuses folders on the system's disk.
        "MINIO_UPDATE": "off",
        "MINIO_BROWSER": "off",
    }
    log, opener = folder / "minio.log", urllib.request.build_opener(urllib.request.ProxyHandler({}))
    output, processes = stack.enter_context(log.open("ab")), []
    for address, enter in places:
        words = *enter, options.minio, "server", "--quiet", "--address", f"{address}:{MINIO_PORT}", *drives
        processes.append(background(stack, *words, env=environment, stdout=output, stderr=output))

    def is_healthy(address):
        require(all(each.poll() is None for each in processes), f"MinIO has ended:\n{log.read_text()[-2000:]}")
        with contextlib.suppress(OSError), opener.open(f"http://{address}:{MINIO_PORT}/minio/health/cluster", timeout=5):
            return True
        return False

    for address, _ in places:
        wait_for("MinIO", functools.partial(is_healthy, address), patience_s=120)
    return Server(options, f"{places[0][0]}:{MINIO_PORT}", MINIO_KEYS)


def start_one_minio(stack, options, folder):
    return start_minio(stack, options, folder, [(HOST, ())], [folder / "{1...6}"])


def start_six_minios(stack, options, folder):
    hosts = network.make_hosts(stack, 6, mtu=65000)  # like loopback, which sherd's servers use here
    drives = [f"http://{host.address}:{MINIO_PORT}{folder}/{host.port}" for host in hosts]
    return start_minio(stack, options, folder, [(host.address, host.enter) for host in hosts], drives)


def measure(stack, options, results):
    needs(options.minio)
    servers = [start_sherd(stack, options)]
    servers += [start(stack, options, scratch(stack)) for start in (start_one_minio, start_six_minios)]
    for size in [size for size in SIZES if is_wanted(options, size.name)]:
        records = 2 if options.quick else size.records
        for server in servers:
            server.rate("load", size.name, records)
        for step in size.steps:
            sides = [functools.partial(server.rate, step, size.name, records) for server in servers]
            ours, one, six = in_turn(options.runs, *sides)
            row = {"Operation": f"{step} {size.name}", "sherd, objects/s": ours}
            results.add("s3", row | {"Times one MinIO": ratio(ours, one), "Times six MinIO": ratio(ours, six)})
