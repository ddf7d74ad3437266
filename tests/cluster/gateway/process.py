"""The limits that the gateway's protocols share, and its stop. gateway_process.sh runs this."""

import glob
import os
import pathlib
import signal
import socket
import subprocess
import time
import unittest

MIB = 1 << 20


def request(*words):
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def signal_servers(number):
    for path in glob.glob(os.environ["CLUSTER"] + "/node-*.pid"):
        os.kill(int(pathlib.Path(path).read_text().split()[0]), number)


class GatewayTest(unittest.TestCase):
    def start(self, *options):
        command = [os.environ["GATEWAY"], "--dir", os.environ["CLUSTER"], "--redis", "127.0.0.1:0"]
        # The sanitizer would otherwise keep freed memory, which one test measures.
        sanitizer = os.environ["ASAN_OPTIONS"] + ":quarantine_size_mb=4"
        self.gateway = subprocess.Popen(
            command + list(options),
            stdout=subprocess.PIPE,
            env=dict(os.environ, ASAN_OPTIONS=sanitizer),
        )
        self.addCleanup(self.stop)
        self.port = int(self.gateway.stdout.readline().split(b":")[1])

    def stop(self):
        self.gateway.terminate()
        self.gateway.stdout.close()
        self.assertEqual(self.gateway.wait(30), 0)

    def connect(self):
        with socket.create_connection(("127.0.0.1", self.port), timeout=30) as connection:
            stream = connection.makefile("rwb")
        self.addCleanup(stream.close)
        return stream

    def send(self, stream, data):
        stream.write(data)
        stream.flush()

    def ask(self, stream, *words):
        self.send(stream, request(*words))
        return stream.readline()

    def peak_memory(self):
        status = pathlib.Path(f"/proc/{self.gateway.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) << 10

    def test_a_connection_beyond_the_limit_is_refused(self):
        self.start("--max-connections", "2")
        first, second = self.connect(), self.connect()
        self.assertEqual(self.ask(first, b"PING"), b"+PONG\r\n")
        self.assertEqual(self.ask(second, b"PING"), b"+PONG\r\n")
        self.assertIn(b"max number of clients", self.connect().readline())
        self.assertEqual(self.ask(first, b"PING"), b"+PONG\r\n")

    def test_a_client_that_does_not_read_costs_bounded_memory(self):
        self.start()
        stalled, other = self.connect(), self.connect()
        self.assertEqual(self.ask(other, b"SET", b"big", b"x" * MIB), b"+OK\r\n")
        before = self.peak_memory()
        self.send(stalled, request(b"GET", b"big") * 1000)
        for count in range(1, 101):  # Each of these takes the gateway through a few turns.
            self.assertEqual(self.ask(other, b"INCR", b"turns"), b":%d\r\n" % count)
        self.assertLess(self.peak_memory() - before, 200 * MIB)
        for _ in range(1000):
            self.assertEqual(stalled.readline(), b"$%d\r\n" % MIB)
            self.assertEqual(len(stalled.read(MIB + 2)), MIB + 2)

    def test_sigterm_finishes_the_requests_in_flight(self):
        self.start()
        busy, idle = self.connect(), self.connect()
        self.assertEqual(self.ask(busy, b"SET", b"count", b"0"), b"+OK\r\n")
        signal_servers(signal.SIGSTOP)
        try:
            self.send(busy, request(b"INCR", b"count") * 3)
            self.assertEqual(self.ask(idle, b"PING"), b"+PONG\r\n")  # so it has read the others
            self.gateway.terminate()
            self.assertEqual(idle.read(), b"")
            time.sleep(0.1)
            self.assertIsNone(self.gateway.poll())
        finally:
            signal_servers(signal.SIGCONT)
        self.assertEqual(busy.read(), b":1\r\n:2\r\n:3\r\n")


if __name__ == "__main__":
    unittest.main()
