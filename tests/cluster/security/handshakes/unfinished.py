"""Opens connections to a local server that never finish their handshake, and watches the server.

usage: unfinished.py PID COUNT NODE_PORT KEEPER_PORT SHERD [--full]
"""

import collections
import os
import resource
import socket
import subprocess
import sys
import time
import unittest

PID, COUNT, NODE_PORT, KEEPER_PORT = map(int, sys.argv[1:5])
SHERD = sys.argv[5]
IS_FULL = "--full" in sys.argv[6:]

HANDSHAKES_MAX = 512  # SHERD_HANDSHAKES_MAX
SLACK = 64  # descriptors of the test's own clients, and those that are being closed
GROWTH_KIB_MAX = 32 << 10

GREETING = b"\xff" + bytes(8) + b"\x7f\x03\x01" + b"CURVE".ljust(20, b"\0") + bytes(32)
HUGE_COMMAND = b"\x06" + (60 << 20).to_bytes(8, "big") + bytes(32 << 10)


def descriptors():
    return len(os.listdir(f"/proc/{PID}/fd"))


def memory_kib(field):
    with open(f"/proc/{PID}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith(field + ":"))


def established():
    """The server's connections with which it was reached, as pairs of addresses."""
    with open(f"/proc/{PID}/net/tcp") as table:
        rows = [line.split() for line in table][1:]
    ports = tuple(f":{port:04X}" for port in (NODE_PORT, KEEPER_PORT))
    return {(row[1], row[2]) for row in rows if row[3] == "01" and row[1].endswith(ports)}


def is_ended(connection, within_s):
    connection.settimeout(within_s)
    try:
        while connection.recv(4096):
            pass
    except TimeoutError:
        return False
    except ConnectionError:
        pass
    return True


class Unfinished(unittest.TestCase):
    def setUp(self):
        self.open = collections.deque()
        self.addCleanup(lambda: [connection.close() for connection in self.open])

    def connect(self, port, data=b"", source="127.0.0.2"):
        if len(self.open) >= resource.getrlimit(resource.RLIMIT_NOFILE)[0] - SLACK:
            self.open.popleft().close()
        connection = socket.create_connection(("127.0.0.1", port), 30, (source, 0))
        self.open.append(connection)
        try:
            connection.sendall(data)
        except ConnectionError:
            pass
        return connection

    def assert_served(self):
        """A new client reads and writes, and reaches the keeper."""
        for command in (["incr", "counter"], ["status"]):
            done = subprocess.run([SHERD, *command], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def flood(self, data, source="127.0.0.2"):
        peers, before = established(), descriptors()
        most = {field: memory_kib(field) for field in ("VmRSS", "VmSize")}
        first, most_descriptors = dict(most), before
        for number in range(1, COUNT + 1):
            self.connect((NODE_PORT, KEEPER_PORT)[number % 2], data, source)
            if number % 100 == 0:
                most_descriptors = max(most_descriptors, descriptors())
                most = {field: max(kib, memory_kib(field)) for field, kib in most.items()}
            if number in (COUNT * 3 // 4, COUNT):
                self.assert_served()
        print(f"descriptors {before} -> {most_descriptors}, KiB {first} -> {most}")
        self.assertLess(most_descriptors, before + HANDSHAKES_MAX + SLACK)
        self.assertLess(most["VmSize"], first["VmSize"] + (1 << 20))
        if IS_FULL:  # a sanitizer keeps what is freed
            self.assertLess(most["VmRSS"], first["VmRSS"] + GROWTH_KIB_MAX)
        peers = {pair for pair in peers if pair[1].startswith("0100007F")}
        self.assertTrue(peers)
        self.assertLessEqual(peers, established(), "a connection with a key was ended")

    def test_announced_and_fed(self):
        self.flood(GREETING + HUGE_COMMAND)
        self.assertTrue(is_ended(self.open[-1], 4))

    def test_greeting_only(self):
        self.flood(GREETING)

    def test_one_address_displaces_only_its_own(self):
        slow = self.connect(NODE_PORT, source="127.0.0.3")
        began = time.monotonic()
        for _ in range(HANDSHAKES_MAX + 1):
            self.connect(NODE_PORT)
        self.assertTrue(is_ended(self.open[1], 30))
        self.assertTrue(not is_ended(slow, 0.05) or time.monotonic() - began > 4)
        if IS_FULL:
            self.assertTrue(is_ended(slow, 10))

    def test_silent(self):
        self.flood(b"")

    def test_with_few_descriptors(self):
        limits = resource.prlimit(PID, resource.RLIMIT_NOFILE)
        self.addCleanup(resource.prlimit, PID, resource.RLIMIT_NOFILE, limits)
        deadline = time.monotonic() + 30
        while descriptors() > 100 and time.monotonic() < deadline:
            time.sleep(0.01)
        resource.prlimit(PID, resource.RLIMIT_NOFILE, (256, limits[1]))
        for number in range(400):
            self.connect((NODE_PORT, KEEPER_PORT)[number % 2])
        self.assert_served()
        self.assertLess(descriptors(), 200)


if __name__ == "__main__":
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    unittest.main(argv=sys.argv[:1], verbosity=2)
