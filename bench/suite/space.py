"""The bytes of memory and of disk that all nodes take for each byte stored."""

import contextlib
import json
import os

from harness import Cluster, is_wanted, needs, program, run, scratch
from suite import s3_servers
from suite.loopback import MEMORY, shape, start_unordered

KEY = "--key", 24
IN_MEMORY = {"64 B": 40000, "256 B": 40000, "1 KiB": 40000, "4 KiB": 20000, "64 KiB": 2000}
# The records of sherd, whose whole folders count, and the objects of MinIO, whose growth counts.
ON_DISK = {"1 KiB": (200000, 500), "4 KiB": (50000, 500), "64 KiB": (5000, 200), "1 MiB": (400, 50)}
UNITS = {"B": 1, "KiB": 1 << 10, "MiB": 1 << 20}


def bytes_of(size):
    number, unit = size.split()
    return int(number) * UNITS[unit]


def allocated_bytes(*folders):
    os.sync()
    return sum(int(line.split()[0]) for line in run("du", "-s", "-B1", *folders).splitlines())


def measure_memory(_stack, options, results):
    needs("redis-server")
    for size in [size for size in IN_MEMORY if is_wanted(options, size)]:
        words = "held", *KEY, *shape(options, str(bytes_of(size)), IN_MEMORY[size])
        with contextlib.ExitStack() as stack:
            plain = start_unordered(stack, options).bench(*words)
            ordered = Cluster(stack, options, *MEMORY, base_port=options.base_port + 20).bench(*words)
        redis = json.loads(run(program(options, "sherd-bench"), *words, "--with", "redis-wait", "--json"))
        row = {"Value": size, "sherd": plain["bytes_byte"], "Redis": redis["bytes_byte"]}
        row |= {"Share of Redis": plain["bytes_byte"] / redis["bytes_byte"], "sherd, ordered": ordered["bytes_byte"]}
        results.add("memory", row | {"Bytes beside a shard": plain["beside_shard"]})


def measure_disk(outer, options, results):
    needs(options.minio)
    minio = s3_servers.one_minio(outer, options)
    minio.rate("load", "1", 1)  # makes the bucket
    buckets = list(minio.folder.glob("*/sherd-bench"))
    for size in [size for size in ON_DISK if is_wanted(options, size)]:
        records, objects = ON_DISK[size][0], 2 if options.quick else ON_DISK[size][1]
        with contextlib.ExitStack() as stack:
            cluster = Cluster(stack, options, "--store", "disk")
            depth = min(512, (16 << 20) // bytes_of(size))
            loaded = cluster.bench("load", *KEY, "--depth", depth, "--timeout", "60s", *shape(options, size, records))
            cluster.sherd("cluster", "down")
            ours = allocated_bytes(*cluster.folder.glob("node-*.state")) / loaded["records"] / bytes_of(size)
        before = allocated_bytes(*buckets)
        minio.rate("load", size, objects)
        theirs = (allocated_bytes(*buckets) - before) / objects / bytes_of(size)
        results.add("disk", {"Value": size, "sherd": ours, "MinIO": theirs, "Share of MinIO": ours / theirs})
