"""Redis on several hosts: a primary on each, with a replica on each of the next two hosts."""

import concurrent.futures
import contextlib
import itertools
import os
import socket
import subprocess
import time

from harness import background, require, scratch, wait_for

PORT = 6379  # of the primaries; replicas have the next two
COPIES = 3
CONNECTIONS = 4  # to each primary, so that its link stays busy while a WAIT blocks one of them
PATIENCE_MS = 60000


def encode(*words):
    return b"*%d\r\n" % len(words) + b"".join(map(bulk, words))


def bulk(word):
    data = word if isinstance(word, bytes) else str(word).encode()
    return b"$%d\r\n%s\r\n" % (len(data), data)


WAIT, WAITED = encode("WAIT", COPIES - 1, PATIENCE_MS), b":%d\r\n" % (COPIES - 1)


class Server:
    def __init__(self, stack, host, port, primary=None):
        self.host, self.address = host, (host.address, port)
        words = ["--bind", host.address, "--port", port, "--protected-mode", "no", "--dir", scratch(stack)]
        words += ["--save", "", "--repl-diskless-sync-delay", 0, "--repl-diskless-load", "on-empty-db"]
        words += ["--replicaof", *primary.address] if primary else []
        self.process = background(stack, *host.enter, "redis-server", *words, stdout=subprocess.DEVNULL)

    def connect(self):
        connection = socket.create_connection(self.address, timeout=PATIENCE_MS / 1000)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def ask(self, *words):
        """Returns a short reply as text, which is empty while the server does not listen."""
        with contextlib.suppress(ConnectionRefusedError), self.connect() as connection:
            connection.sendall(encode(*words))
            with connection.makefile("rb") as replies:
                line = replies.readline()
                return (replies.read(int(line[1:])) if line.startswith(b"$") else line).decode().strip()
        return ""

    def is_in_sync(self):
        return "master_link_status:up" in self.ask("INFO", "replication")


def exchange(connection, batches):
    """Sends each batch when the one before is answered, and checks every byte of the replies."""
    count = 0
    with connection.makefile("rb") as replies:
        for request, expected, operations in batches:
            connection.sendall(request)
            first = replies.readline()  # An error is shorter than what is expected.
            right = expected.startswith(first) and first + replies.read(len(expected) - len(first)) == expected
            require(right, f"Redis gave a wrong answer, which begins with {first[:80]!r}")
            count += operations
    return count


class Redis:
    def __init__(self, stack, hosts):
        self.stack = stack
        self.groups = []  # of the servers with the same keys, of which the first is the primary
        for number, host in enumerate(hosts):
            primary = Server(stack, host, PORT)
            wait_for("Redis to start", lambda: primary.ask("PING"))
            replicas = [Server(stack, hosts[(number + i) % len(hosts)], PORT + i, primary) for i in range(1, COPIES)]
            self.groups.append([primary, *replicas])
        self.await_replicas()

    def await_replicas(self):
        for replica in [replica for group in self.groups for replica in group[1:]]:
            wait_for("a replica of Redis", replica.is_in_sync, every_s=0.02)

    def drive(self, batches, repeat):
        """Runs repeat(batches) on every connection, with keys of its own. Returns the count and the rate."""
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(group[0].connect()) for group in self.groups for _ in range(CONNECTIONS)]
            with concurrent.futures.ThreadPoolExecutor(len(connections)) as pool:
                started = time.monotonic()
                count = sum(pool.map(exchange, connections, map(repeat, batches)))
            return count, count / (time.monotonic() - started)

    def load(self, size, records, in_flight):
        """Replaces all keys by this many, of 16 bytes like sherd's, and prepares the requests for them."""
        for group in self.groups:
            group[0].ask("FLUSHALL")
        lanes, value = len(self.groups) * CONNECTIONS, os.urandom(size)
        self.batches = {"set": [], "get": []}
        for lane in range(lanes):
            keys, step = [f"k{number:015}" for number in range(lane, records, lanes)], in_flight // lanes
            parts = [keys[at : at + step] for at in range(0, len(keys), step)]
            sets = [b"".join(encode("SET", key, value) for key in part) + WAIT for part in parts]
            gets = [b"".join(encode("GET", key) for key in part) for part in parts]
            values = {len(part): bulk(value) * len(part) for part in parts}
            self.batches["set"].append([(r, b"+OK\r\n" * len(p) + WAITED, len(p)) for r, p in zip(sets, parts)])
            self.batches["get"].append([(r, values[len(p)], len(p)) for r, p in zip(gets, parts)])
        self.drive(self.batches["set"], iter)

    def run(self, operation, seconds):
        def until_the_end(batches):
            end = time.monotonic() + seconds
            return itertools.takewhile(lambda _: time.monotonic() < end, itertools.cycle(batches))

        return self.drive(self.batches[operation], until_the_end)

    def rebuild(self, host):
        """Kills the servers of a host, and returns the seconds until empty ones have all their keys."""
        lost = [(group, server) for group in self.groups for server in group if server.host is host]
        for group, server in lost:
            server.process.kill()
            server.process.wait()
            group.remove(server)
            group[0].ask("REPLICAOF", "NO", "ONE")
            group[1].ask("REPLICAOF", *group[0].address)
        self.await_replicas()
        started = time.monotonic()
        for group, server in lost:
            group.append(Server(self.stack, host, server.address[1], group[0]))
        self.await_replicas()
        seconds = time.monotonic() - started
        for group, _ in lost:
            require(group[0].ask("DBSIZE") == group[-1].ask("DBSIZE") != ":0", "a new replica lacks keys")
        return seconds
