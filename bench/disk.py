#!/usr/bin/python3
"""Measures the store on disk, in local clusters that it makes and removes.

Each BUILD is the folder of a build. Several are measured in turns, and each figure is the median of
its runs. The part `large` needs root and version 1 of control groups.
"""

import argparse
import contextlib
import json
import mmap
import os
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

Figures = dict[str, float]
MIB = 1 << 20


class Cluster:
    def __init__(self, build: Path, folder: Path) -> None:
        self.build, self.folder = build, folder

    def sherd(self, *words: str) -> str:
        environment = {**os.environ, "SHERD_SERVER": str(self.build / "server/sherd-server")}
        command = [str(self.build / "client/cli/sherd"), *words, "--dir", str(self.folder)]
        return subprocess.check_output(command, env=environment, text=True)

    def start_bench(self, *words: object) -> "subprocess.Popen[str]":
        command = [self.build / "bench/sherd-bench", *words, "--dir", self.folder, "--json",
                   "--timeout", 60000]
        return subprocess.Popen([str(word) for word in command], stdout=subprocess.PIPE, text=True)

    def bench(self, *words: object) -> dict[str, Any]:
        return result_of(self.start_bench(*words))

    def pid(self) -> int:
        return int((self.folder / "node-0.pid").read_text().split()[0])

    def disk_bytes(self) -> int:
        return sum(path.stat().st_blocks * 512 for path in self.folder.glob("*.state/**/*"))

    def restart(self, meanwhile: Callable[[], None] = lambda: None) -> float:
        """Kills the only node. Returns the seconds from its start to the first answer."""
        self.sherd("set", "probe", "value", "--timeout", "60s")
        self.sherd("cluster", "kill", "0")
        meanwhile()
        began = time.monotonic()
        self.sherd("cluster", "start", "0", "--timeout", "600s")
        self.sherd("get", "probe", "--timeout", "600s")
        return time.monotonic() - began


def result_of(process: "subprocess.Popen[str]") -> dict[str, Any]:
    result: dict[str, Any] = json.loads(process.communicate()[0])
    if process.returncode != 0:
        raise SystemExit(f"operations have failed: {result['failures']}")
    return result


@contextlib.contextmanager
def cluster(build: Path, options: argparse.Namespace, nodes: int,
            port: int = 0) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(dir=options.folder) as folder:
        made = Cluster(build, Path(folder))
        made.sherd("cluster", "up", "--nodes", str(nodes), "--code", "4+2" if nodes == 6 else "1+0",
                   "--store", "disk", "--base-port", str(options.port + port))
        try:
            yield made
        finally:
            made.sherd("cluster", "down", "--purge")


def device_of(folder: Path) -> str:
    number = folder.stat().st_dev
    return f"{os.major(number)}:{os.minor(number)}"


def device_bytes(folder: Path) -> int:
    """What the device has written, once the page cache has nothing left for it."""
    os.sync()
    for line in Path("/proc/diskstats").read_text().splitlines():
        fields = line.split()
        if ":".join(fields[:2]) == device_of(folder):
            return int(fields[9]) * 512
    raise SystemExit(f"{folder} is on no block device")


def evict(folder: Path) -> None:
    """Takes the files in a folder out of the page cache."""
    os.sync()
    for path in filter(Path.is_file, folder.glob("**/*")):
        with contextlib.suppress(OSError), open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@contextlib.contextmanager
def cached(folder: Path) -> Iterator[None]:
    """Maps the files of a cluster, since a virtual machine may reclaim idle pages at any time."""
    with contextlib.ExitStack() as maps:
        for path in folder.glob("*.state/**/*"):
            with contextlib.suppress(OSError, ValueError), open(path, "rb") as file:
                maps.enter_context(mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ,
                                             flags=mmap.MAP_SHARED | mmap.MAP_POPULATE))
        yield


def load(build: Path, options: argparse.Namespace) -> Figures:
    """Loads values of 1 KiB into six nodes, and reads them."""
    records = "--records", options.records
    read = "run", "-w", "read", *records, "--warmup", 0
    with cluster(build, options, 6) as c:
        before = device_bytes(c.folder)
        figures = {"load, a second": c.bench("load", *records, "--depth", 256)["ops_s"]}
        loaded = options.records * 1024
        figures["device bytes for each byte"] = (device_bytes(c.folder) - before) / loaded
        figures["disk bytes for each byte"] = c.disk_bytes() / loaded
        with cached(c.folder):
            c.bench(*read, "--duration", "4s")
            # A compaction of the indexes can take ten seconds, so a shorter sample is luck.
            figures["cached reads, a second"] = c.bench(*read, "--duration", "20s")["ops_s"]
    return figures


def sizes(build: Path, options: argparse.Namespace) -> Figures:
    """Overwrites and reads values of several sizes on six nodes."""
    figures = {}
    for size, records, depth in (("1KiB", 2000, 1), ("1KiB", 20000, 64), ("16KiB", 5000, 64),
                                 ("1MiB", 200, 16)):
        shape = "--records", records, "--value", size
        with cluster(build, options, 6) as c:
            c.bench("load", *shape)
            for kind in "write", "read":
                figures[f"{kind}s of {size}, {depth} in flight"] = c.bench(
                    "run", "-w", kind, *shape, "--depth", depth, "--duration", "2s",
                    "--warmup", 0)["ops_s"]
    return figures


def start(build: Path, options: argparse.Namespace) -> Figures:
    """Kills one node that has twice as many keys as `load` writes."""
    with cluster(build, options, 1) as c:
        c.bench("load", "--records", 2 * options.records, "--value", 256, "--depth", 1024)
        return {"seconds to serve after SIGKILL": c.restart(lambda: evict(c.folder))}


def tiers(build: Path, options: argparse.Namespace) -> Figures:
    """Reads a cache in memory while 40 MB a second go to the same cluster's disks, or another's."""
    figures = {}
    with cluster(build, options, 6) as c, cluster(build, options, 6, 100) as other:
        c.sherd("ns", "create", "quick", "--kind", "cache", "--tier", "memory")
        c.bench("load", "--ns", "quick", "--records", 10000)
        for name, target in ("the same", c), ("another", other):
            writer = target.start_bench("load", "--records", 270, "--value", "1MiB", "--target", 38)
            figures[f"p90 in us, writes to {name} cluster"] = c.bench(
                "run", "-w", "read", "--ns", "quick", "--records", 10000, "--target", 1000,
                "--duration", "6s", "--warmup", 0)["latency_us"]["p90"]
            result_of(writer)
    return figures


@contextlib.contextmanager
def confined(controller: str) -> Iterator[Path]:
    """A control group below this process's own, for the processes that it starts meanwhile."""
    lines = [line.split(":") for line in Path("/proc/self/cgroup").read_text().splitlines()]
    own = [Path(f"/sys/fs/cgroup/{controller}{path}") for _, name, path in lines
           if name == controller]
    if not own:
        raise SystemExit(f"there is no control group of version 1 for {controller}")
    group = own[0] / f"sherd-bench-{os.getpid()}"
    group.mkdir()
    try:
        yield group
    finally:
        for pid in (group / "cgroup.procs").read_text().split():
            (own[0] / "cgroup.procs").write_text(pid)
        group.rmdir()


def anonymous_bytes(pid: int) -> int:
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.split("RssAnon:")[1].split()[0]) * 1024


def large(build: Path, options: argparse.Namespace) -> Figures:
    """One node with ten times the keys of `load`, and a tenth of their size as page cache."""
    shape = "--records", 10 * options.records, "--value", 256
    run = "run", *shape, "--duration", "8s", "--warmup", 0, "--wanted", "uniform"
    with confined("memory") as memory, confined("blkio") as disk, cluster(build, options, 1) as c:
        figures = {"load, a second": c.bench("load", *shape, "--depth", 1024)["ops_s"]}
        figures["MiB of memory"] = anonymous_bytes(c.pid()) / MIB
        figures["MiB of disk"] = c.disk_bytes() / MIB
        figures["seconds to serve after SIGKILL"] = c.restart(lambda: evict(c.folder))
        (memory / "cgroup.procs").write_text(str(c.pid()))
        (disk / "cgroup.procs").write_text(str(c.pid()))
        evict(c.folder)
        growth = max(int(figures["MiB of memory"] * MIB) - anonymous_bytes(c.pid()), 0)
        (memory / "memory.limit_in_bytes").write_text(str(c.disk_bytes() // 10 + growth))
        device = device_of(c.folder)
        for name, depth in ("this disk", 64), ("150 requests a second", 16):
            figures[f"reads a second, {name}"] = c.bench(
                *run, "-w", "read", "--depth", depth)["ops_s"]
            figures[f"half reads and half updates a second, {name}"] = c.bench(
                *run, "-w", "a", "--depth", depth)["ops_s"]
            for kind in "read", "write":
                (disk / f"blkio.throttle.{kind}_iops_device").write_text(f"{device} 150")
        for kind in "read", "write":
            (disk / f"blkio.throttle.{kind}_iops_device").write_text(f"{device} 0")
    return figures


PARTS = {part.__name__: part for part in (load, sizes, start, tiers, large)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("builds", nargs="+", type=lambda path: Path(path).resolve(),
                        metavar="BUILD")
    parser.add_argument("--part", action="append", choices=PARTS, help="default: all but large")
    parser.add_argument("--records", type=int, default=1000000)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--folder", default="/var/tmp", help="on the disk to measure")
    parser.add_argument("--port", type=int, default=23400)
    options = parser.parse_args()
    for name in options.part or list(PARTS)[:-1]:
        runs = [[PARTS[name](build, options) for build in options.builds]
                for _ in range(options.runs)]
        print(f"{name}: {PARTS[name].__doc__}")
        for figure in runs[0][0]:
            medians = [statistics.median(run[i][figure] for run in runs)
                       for i in range(len(options.builds))]
            ratio = f"{medians[0] / medians[1]:8.2f} times" if len(medians) == 2 else ""
            columns = "".join(f"{median:10.5g}" for median in medians)
            print(f"  {figure:58}{columns}{ratio}", flush=True)


if __name__ == "__main__":
    main()
