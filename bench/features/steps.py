"""The measurements of one setup. Each records seconds for one unit: a key, a command or a restart."""

import concurrent.futures
import contextlib
import itertools
import os
import time

from harness import require, run, wait_for

from .programs import timed
from .setups import PEER

DEPTH = 64
SET, GET, DELETE = "set, many", "get, many", "delete, many"
# The library is compared with Redis, and every other interface with the library.
REFERENCES = {PEER: None, "library": PEER}


def count_events(stream, event, wanted=None, until=None):
    """Reads lines up to the `wanted` event, or to the line `until`. Returns the number of events."""
    count = 0
    for line in stream:
        count += event in line
        if count == wanted or (until and until in line):
            return count
    return require(False, "a watch has ended early")


class Steps:
    """`records` are all keys of the setup, and `files` is a folder that holds them."""

    def __init__(self, setup, ranking, inputs, records, files):
        self.setup, self.ranking, self.inputs, self.records, self.files = setup, ranking, inputs, records, files
        self.sherd, self.options = setup.cluster.sherd, setup.options

    def add(self, feature, interface, seconds, reference=None, is_wait=False):
        if not reference and (other := REFERENCES.get(interface, "library")):
            reference = feature, other
        self.ranking.add(self.setup.kind, (feature, interface), seconds, reference, is_wait)

    def share(self, count):
        return max(2, count // 20) if self.options.quick else count

    # ---- All keys ----

    def load(self):
        count = len(self.records)
        seconds = timed(self.sherd, "import", *os.listdir(self.files), cwd=self.files)
        self.add("import", "CLI", seconds / count, (SET, "library"))
        self.setup.peer.set(self.records, DEPTH)

    def scan(self):
        objects = self.inputs.records(len(self.records) // 20)
        self.setup.s3.set(objects, DEPTH)
        for interface in self.setup.offering("scan"):
            records = objects if interface is self.setup.s3 else self.records
            self.add("scan", interface.name, interface.scan(records) / len(records))

    def export(self):
        count, copy, exported = len(self.records), self.setup.folder / "copy", self.setup.folder / "export"
        self.ranking.add(self.setup.kind, ("export", "cp -r"), timed(run, "cp", "-r", self.files, copy) / count)
        self.add("export", "CLI", timed(self.sherd, "export", exported) / count, ("export", "cp -r"))
        require(all((exported / key.decode()).read_bytes() == value for key, value in self.records), "the export differs")

    def backup(self, archive):
        self.add("backup", "CLI", timed(self.sherd, "backup", archive) / len(self.records), (GET, "library"))

    def restore(self, archive, library):
        """`library` is that of an empty cluster."""
        self.add("restore", "CLI", timed(library.cluster.sherd, "restore", archive) / len(self.records), (SET, "library"))
        library.get(self.records, DEPTH)

    def watch(self):
        """The events are timed from the start of the writer, so they are compared with its rate alone."""
        for interface in self.setup.offering("watch"):
            written = self.inputs.records(self.share(4000))
            with contextlib.ExitStack() as stack:
                began = time.monotonic()
                stream, ready, event = interface.watch(stack)
                require(count_events(stream, event, until=ready) == len(self.records), "a watch left keys out")
                self.add("watch, existing keys", interface.name, (time.monotonic() - began) / len(self.records), ("scan", "library"))
                writer = stack.enter_context(concurrent.futures.ThreadPoolExecutor(1))
                writing = writer.submit(self.setup.library.span, "set", written, DEPTH)
                count_events(stream, event, wanted=len(written))
                seconds = time.monotonic() - writing.result()[0]
                self.add("watch, changes", interface.name, seconds / len(written), (SET, "library"))
            self.setup.library.delete(written, DEPTH)

    def search(self):
        began = time.monotonic()
        self.sherd("ns", "set", "default", "--search", "on")
        wait_for("the search index", self.setup.http.is_indexed, patience_s=300)
        self.add("search, indexing", "HTTP", (time.monotonic() - began) / len(self.records), (GET, "library"))
        longest = max((value for _, value in self.records), key=len)
        words = longest.decode().split()[1 : 1 + self.share(20)]
        self.ranking.add(self.setup.kind, ("search", "HTTP"), self.setup.http.search(words) / len(words), is_wait=True)
        self.add("search", "CLI", self.setup.cli.search(words) / len(words), ("search", "HTTP"), is_wait=True)
        self.sherd("ns", "set", "default", "--search", "off")

    def restart(self):
        feature = "restart to healthy"
        self.add(feature, PEER, self.setup.peer.restart(), is_wait=True)
        for title, stop, start in (
            ("one node, after SIGKILL", ("kill", 3), ("start", 3)),
            ("all nodes", ("down",), ("up",)),
        ):
            self.sherd("cluster", *stop)
            seconds = timed(self.sherd, "cluster", *start) + timed(self.sherd, "status", "--wait", 120)
            self.add(feature, title, seconds, (feature, PEER))

    # ---- New keys beside those ----

    def cycle(self, interface, suffix, records, depth):
        for verb in "set", "get", "delete":
            self.add(f"{verb}, {suffix}", interface.name, getattr(interface, verb)(records, depth) / len(records))

    def single_keys(self, interfaces):
        for _, interface in itertools.product(range(self.options.runs), interfaces):
            count = self.share(500 if interface is self.setup.s3 else 3000)
            self.cycle(interface, "many", self.inputs.records(count), DEPTH)
        for interface in interfaces:
            count = self.share(200 if interface is self.setup.s3 else 1000)
            self.cycle(interface, "many large", self.inputs.records(count, scale=10), DEPTH)
            if interface is not self.setup.cli:
                self.cycle(interface, "one at a time", self.inputs.records(self.share(100)), 1)

    def transactions(self):
        for interface in self.setup.offering("transact"):
            records = self.inputs.records(2 * self.share(10 if interface is self.setup.cli else 50))
            interface.set(records, DEPTH)
            self.add("transaction", interface.name, interface.transact(records) / (len(records) // 2))

    def start_and_open(self):
        feature, records = "a command that gets one key", self.records[: self.share(20)]
        for key, value in records:
            self.ranking.add(self.setup.kind, (feature, "redis-cli"), timed(run, *self.setup.peer.cli, "GET", key.decode()))
            self.add(feature, "CLI", self.setup.cli.get([(key, value)], 1), (feature, "redis-cli"), is_wait=True)
        count = self.share(500)
        for interface in self.setup.offering("open"):
            feature = f"open {count} clients"
            reference = None if interface is self.setup.peer else (feature, PEER)
            self.add(feature, interface.name, interface.open(count), reference, is_wait=True)
