"""The gateway's /metrics and health paths. gateway_metrics.sh runs this."""

import contextlib
import http.client
import os
import pathlib
import re
import signal
import socket
import subprocess
import time
import unittest

REQUESTS = "sherd_gateway_requests_total"


def connect(name):
    return socket.create_connection(("127.0.0.1", int(os.environ[name + "_PORT"])), timeout=30)


def fetch(name, path, method="GET", body=None):
    port = int(os.environ[name + "_PORT"])
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as c:
        c.request(method, path, body)
        reply = c.getresponse()
        return reply.status, reply.read().decode()


def converse(name, text):
    """Sends requests, and returns once all are answered."""
    with connect(name) as connection:
        connection.sendall(text.encode())
        connection.shutdown(socket.SHUT_WR)
        while connection.recv(4096):
            pass


def samples(name, **wanted):
    """The values of one metric, by the values of the labels that are not given."""
    found = {}
    page = fetch("METRICS", "/metrics")[1]
    for labels, value in re.findall(rf"^{name}(?:{{(.*)}})? (\S+)$", page, re.M):
        labels = dict(re.findall(r'(\w+)="([^"]*)"', labels))
        if wanted.items() <= labels.items():
            found[" ".join(v for k, v in labels.items() if k not in wanted)] = float(value)
    return found


def health():
    return [fetch("METRICS", "/health/" + path)[0] for path in ("live", "started", "ready")]


def signal_servers(number):
    for path in pathlib.Path(os.environ["CLUSTER"]).glob("node-*.pid"):
        os.kill(int(path.read_text().split()[0]), number)


class MetricsTest(unittest.TestCase):
    """The tests share a gateway, and run in the order of their names."""

    maxDiff = None

    def await_equal(self, function, expected):
        deadline = time.monotonic() + 30
        while (found := function()) != expected and time.monotonic() < deadline:
            time.sleep(0.05)
        self.assertEqual(found, expected)

    def test_1_the_counters_equal_those_of_redis_benchmark(self):
        command = f"redis-benchmark -h 127.0.0.1 -p {os.environ['REDIS_PORT']} -n 400 -c 20 -q -t"
        for test in ("get", "set,get"):
            subprocess.run(command.split() + [test], check=True, capture_output=True)
        self.await_equal(lambda: samples(REQUESTS, kind="get"), {"redis ok default": 800})
        self.assertEqual(samples(REQUESTS, kind="set"), {"redis ok default": 400})
        self.assertEqual(samples("sherd_gateway_misses_total"), {"": 400})
        self.assertEqual(samples("sherd_gateway_hits_total"), {"": 400})
        duration = "sherd_gateway_request_duration_seconds"
        self.assertEqual(samples(duration + "_count", kind="get"), {"redis default": 800})
        self.assertTrue(0 < samples(duration + "_sum", kind="get")["redis default"] < 800 * 5)
        self.await_equal(lambda: samples("sherd_gateway_connections"), {"": 0})

    def test_2_redis_errors_are_counted_under_fixed_names(self):
        converse("REDIS", "nonsense1\r\nnonsense2\r\nSET word a\r\nINCR word\r\nDBSIZE\r\n")
        self.await_equal(lambda: samples(REQUESTS, kind="dbsize"), {"redis ok default": 1})
        self.assertEqual(samples(REQUESTS, kind="unknown"), {"redis bad_argument default": 2})
        self.assertEqual(samples(REQUESTS, kind="incr"), {"redis bad_argument default": 1})

    def test_3_memcached_counts_each_key(self):
        converse("MEMCACHED", "set a 0 0 1\r\nx\r\nadd a 0 0 1\r\ny\r\nget a b c\r\nnonsense\r\n")
        self.await_equal(
            lambda: samples(REQUESTS, protocol="memcached", namespace="default"),
            {
                "set ok": 1,
                "add conflict": 1,
                "get ok": 1,
                "get not_found": 2,
                "unknown bad_argument": 1,
            },
        )

    def test_4_http_names_only_namespaces_that_exist(self):
        fetch("HTTP", "/v1/namespaces/photos/keys/secret", "PUT", "value")
        fetch("HTTP", "/v1/namespaces/photos/keys/secret")
        fetch("HTTP", "/v1/namespaces/photos/keys/secret2")
        fetch("HTTP", "/v1/namespaces/nonsense/keys/secret")
        fetch("HTTP", "/nonsense")
        fetch("HTTP", "/v1/namespaces/nonsense/keys/%zz", "PUT", "value")
        self.await_equal(
            lambda: samples(REQUESTS, protocol="http"),
            {
                "put_value ok photos": 1,
                "get_value ok photos": 1,
                "get_value not_found photos": 1,
                "get_value no_namespace ": 1,
                "unknown not_found ": 1,
                "put_value bad_argument ": 1,
            },
        )

    def test_5_promtool_accepts_the_page_which_has_no_text_of_clients(self):
        converse("REDIS", "POST / HTTP/1.1\r\n")
        self.await_equal(lambda: samples("sherd_gateway_refusals_total")["access"], 1)
        page = fetch("METRICS", "/metrics")[1]
        subprocess.run(["promtool", "check", "metrics"], input=page.encode(), check=True)
        self.assertNotRegex(page, "nonsense|secret")

    def test_6_it_lives_but_is_not_ready_without_the_cluster(self):
        self.await_equal(health, [200, 200, 200])
        signal_servers(signal.SIGSTOP)
        try:
            self.await_equal(health, [200, 200, 503])
        finally:
            signal_servers(signal.SIGCONT)
        self.await_equal(health, [200, 200, 200])

    def test_7_it_is_not_ready_while_it_drains(self):
        with connect("HTTP") as upload:
            upload.sendall(
                b"PUT /v1/namespaces/photos/keys/a HTTP/1.1\r\nHost: localhost\r\n"
                b"Content-Length: 1\r\nExpect: 100-continue\r\n\r\n"
            )
            self.assertIn(b" 100 ", upload.recv(4096))
            os.kill(int(os.environ["GATEWAY_PID"]), signal.SIGTERM)
            self.await_equal(health, [200, 200, 503])
            upload.sendall(b"x")
            self.assertIn(b"HTTP/1.1 2", upload.recv(4096))


unittest.main()
