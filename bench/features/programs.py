"""The interfaces that reach the servers directly: the library, the command line and Python.

They have the methods of the interfaces in protocols.py, and check their results too.
"""

import importlib
import os
import subprocess
import sys
import time
from pathlib import Path

from harness import PATIENCE_S, program, require, run

from .inputs import pairs, write_records

ARGUMENT_BYTES = 1 << 20  # of one command; Linux allows about twice as many


def timed(function, *arguments, **named):
    began = time.monotonic()
    function(*arguments, **named)
    return time.monotonic() - began


def follow(stack, *words):
    """Starts a program, and returns its output as a binary stream."""
    command = [str(word) for word in ("timeout", PATIENCE_S, *words)]
    process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE))
    stack.callback(process.terminate)
    return process.stdout


class Library:
    name = "library"

    def __init__(self, cluster):
        self.cluster = cluster
        self.program = cluster.options.build / "bench/sherd-bench-library"
        require(self.program.exists(), f"there is no {self.program}; build it first", 2)
        self.file = cluster.folder.parent / "records"

    def command(self, step, records, number):
        self.file.unlink(missing_ok=True)  # A watcher may still have it mapped.
        write_records(records, self.file)
        return self.program, self.cluster.conf, step, self.file, number

    def span(self, step, records, number):
        """Returns the times of time.monotonic() at which the step began and ended."""
        return [float(word) for word in run(*self.command(step, records, number)).split()]

    def step(self, step, records=((b"k", b"v"),), number=1):
        began, ended = self.span(step, records, number)
        return ended - began

    def set(self, records, depth):
        return self.step("set", records, depth)

    def get(self, records, depth):
        return self.step("get", records, depth)

    def delete(self, records, depth):
        return self.step("delete", records, depth)

    def transact(self, records):
        return self.step("transact", records)

    def scan(self, records):
        return self.step("scan", sorted(records))

    def open(self, count):
        return self.step("open", number=count)

    def watch(self, stack):
        return follow(stack, *self.command("watch", [(b"k", b"v")], 1)), b"ready", b"set"


class CommandLine:
    """Its times include the start of each process. A depth of 1 means one process for each key."""

    name = "CLI"

    def __init__(self, cluster, gateway_words):
        self.cluster, self.gateway_words = cluster, gateway_words

    def each(self, verb, operands, depth):
        """Runs as few commands as the depth allows. Returns their seconds and their output."""
        batches, size = [], ARGUMENT_BYTES
        for words in operands:
            if depth == 1 or size >= ARGUMENT_BYTES:
                batches.append([])
                size = 0
            batches[-1] += [word.decode() for word in words]
            size += sum(len(word) + 9 for word in words)
        began = time.monotonic()
        outputs = [self.cluster.sherd(verb, "--", *batch) for batch in batches]
        return time.monotonic() - began, outputs

    def set(self, records, depth):
        return self.each("set" if depth == 1 else "mset", records, depth)[0]

    def get(self, records, depth):
        seconds, outputs = self.each("get" if depth == 1 else "mget", [[key] for key, _ in records], depth)
        values = [line.encode() for output in outputs for line in output.splitlines()]
        require(values == [value for _, value in records], "sherd printed a wrong value")
        return seconds

    def delete(self, records, depth):
        return self.each("del", [[key] for key, _ in records], depth)[0]

    def transact(self, records):
        lines = [[b"get %b\nset %b %b\n" % (key, key, value) for key, value in pair] for pair in pairs(records)]
        return sum(timed(self.cluster.sherd, "txn", input=b"".join(script).decode() + "commit\n") for script in lines)

    def scan(self, records):
        began = time.monotonic()
        output = self.cluster.sherd("scan")
        seconds = time.monotonic() - began
        require(output.encode().split() == sorted(key for key, _ in records), "sherd scan printed the wrong keys")
        return seconds

    def watch(self, stack):
        words = program(self.cluster.options, "sherd"), "--dir", self.cluster.folder, "watch", "--existing", "--json"
        return follow(stack, *words), b'"change":"ready"', b'"change":"set"'

    def search(self, words):
        began = time.monotonic()
        require(all(self.cluster.sherd("search", word, *self.gateway_words) for word in words), "a search found nothing")
        return time.monotonic() - began


def import_package(options, folder):
    """Builds the Python package in `folder`, and returns it."""
    source = Path(__file__).resolve().parents[2] / "client/python"
    run(sys.executable, "-B", "setup.py", "egg_info", "--egg-base", folder, "build_py", "--build-lib", folder, cwd=source)
    os.environ["SHERD_LIBRARY"] = str(options.build / "client/libsherd.so")
    sys.path.insert(0, str(folder))
    return importlib.import_module("sherd")


class Python:
    name = "Python"

    def __init__(self, stack, cluster, package):
        self.connect = lambda: package.Client(conf=cluster.conf, timeout=60)
        self.client = stack.enter_context(self.connect())

    def time(self, function):
        self.client.get("absent")  # After a pause, a client first asks for the newest map.
        began = time.monotonic()
        result = function()
        return time.monotonic() - began, result

    def set(self, records, depth):
        if depth > 1:
            return self.time(lambda: self.client.set_many(records))[0]
        return self.time(lambda: [self.client.set(*record) for record in records])[0]

    def get(self, records, depth):
        keys, wanted = zip(*records)
        seconds, values = self.time(lambda: self.client.get_many(keys) if depth > 1 else list(map(self.client.get, keys)))
        require(values == list(wanted), "Python returned a wrong value")
        return seconds

    def delete(self, records, depth):
        keys = [key for key, _ in records]
        return self.time(lambda: self.client.delete_many(keys) if depth > 1 else list(map(self.client.delete, keys)))[0]

    def rewrite(self, pair):
        def work(transaction):
            for key, value in pair:
                require(transaction.get(key) == value, "a transaction read a wrong value")
                transaction.set(key, value)

        self.client.transact(work)

    def transact(self, records):
        return self.time(lambda: list(map(self.rewrite, pairs(records))))[0]

    def scan(self, records):
        seconds, keys = self.time(lambda: list(self.client.scan()))
        require(keys == sorted(key for key, _ in records), "Python's scan returned the wrong keys")
        return seconds

    def open(self, count):
        clients = []

        def open_all():
            for _ in range(count):
                clients.append(self.connect())
                clients[-1].get("absent")

        try:
            return timed(open_all)
        finally:
            for client in clients:
                client.close()
