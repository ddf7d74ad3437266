"""TLS through all three protocols. gateway_tls.sh runs this."""

import contextlib
import http.client
import os
import pathlib
import resource
import shutil
import signal
import socket
import ssl
import time
import unittest

import pymemcache
import redis

WORK = pathlib.Path(os.environ["WORK"])
PID = int(os.environ["GATEWAY_PID"])
PORTS = {name: int(os.environ[name.upper() + "_PORT"]) for name in ("redis", "memcached", "http")}
MIB = 1 << 20

CONTEXT = ssl.create_default_context(cafile=WORK / "first.crt")
CONTEXT.load_verify_locations(WORK / "second.crt")


def connect(protocol):
    return socket.create_connection(("127.0.0.1", PORTS[protocol]), timeout=30)


def connect_tls(protocol, context=CONTEXT):
    with connect(protocol) as plain:
        return context.wrap_socket(plain, server_hostname="127.0.0.1")


def certificate_name(protocol):
    with connect_tls(protocol) as connection:
        return connection.getpeercert()["subject"][0][0][1]


def resident_bytes():
    return int(pathlib.Path(f"/proc/{PID}/statm").read_text().split()[1]) * resource.getpagesize()


class TlsTest(unittest.TestCase):
    def wait_for(self, condition):
        deadline = time.monotonic() + 30
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    def check_all_protocols(self, value):
        with redis.Redis(port=PORTS["redis"], host="127.0.0.1", ssl=True,
                         ssl_ca_certs=WORK / "first.crt") as client:
            client.set("value", value)
            pipeline = client.pipeline(transaction=False)
            for _ in range(4):
                pipeline.get("value")
            self.assertEqual(pipeline.execute(), [value] * 4)
        client = pymemcache.Client(("127.0.0.1", PORTS["memcached"]), tls_context=CONTEXT)
        self.assertEqual(client.get("value"), value)
        client.close()
        web = http.client.HTTPSConnection("127.0.0.1", PORTS["http"], context=CONTEXT)
        with contextlib.closing(web):
            web.request("PUT", "/v1/namespaces/default/keys/copy", value * 2)
            web.getresponse().read()
            web.request("GET", "/v1/namespaces/default/keys/copy")
            self.assertEqual(web.getresponse().read(), value * 2)

    def test_values_that_span_many_records_arrive_whole(self):
        self.check_all_protocols(os.urandom(3 * MIB + 17))

    def test_plain_text_gets_no_answer(self):
        requests = {"redis": b"GET fruit\r\n", "memcached": b"get fruit\r\n",
                    "http": b"GET /v1/namespaces/default/keys/fruit HTTP/1.1\r\nHost: localhost\r\n\r\n"}
        for protocol, request in requests.items():
            with self.subTest(protocol), connect(protocol) as connection:
                connection.sendall(request)
                with contextlib.suppress(ConnectionResetError), connection.makefile("rb") as stream:
                    self.assertNotIn(b"cherry", stream.read())

    def test_a_client_that_has_shut_down_its_side_gets_its_replies(self):
        requests = {"redis": b"GET fruit\r\n", "memcached": b"get fruit\r\n"}
        for protocol, request in requests.items():
            with self.subTest(protocol), connect_tls(protocol) as connection:
                connection.sendall(request * 100)
                socket.socket.shutdown(connection, socket.SHUT_WR)  # TLS stays in use
                with connection.makefile("rb") as stream:
                    self.assertEqual(stream.read().count(b"cherry"), 100)

    def test_scripts_cannot_fill_the_log(self):
        script = "for i = 1, 16 do redis.log(redis.LOG_WARNING, 'hello') end"
        with redis.Redis(unix_socket_path=str(WORK / "redis")) as client:
            began = time.monotonic()
            for _ in range(50):
                client.eval(script, 0)
            seconds = int(time.monotonic() - began) + 2
        lines = (WORK / "gateway.log").read_text().count("script: hello")
        self.assertTrue(64 <= lines <= 64 * seconds, lines)

    def test_tls_1_2_is_accepted(self):
        context = ssl.create_default_context(cafile=WORK / "first.crt")
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        for protocol in PORTS:
            with self.subTest(protocol), connect_tls(protocol, context) as connection:
                self.assertEqual(connection.version(), "TLSv1.2")

    def test_unfinished_handshakes_do_not_crowd_out_clients(self):
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        before = resident_bytes()
        with contextlib.ExitStack() as stack:
            for i in range(min(10000, hard - 100)):
                connection = stack.enter_context(connect(list(PORTS)[i % 3]))
                connection.sendall(b"\x16\x03\x01\x3f\xff\x01")  # the start of a long ClientHello
            self.check_all_protocols(b"small")
            self.assertLess(len(os.listdir(f"/proc/{PID}/fd")), 1500)
            self.assertLess(resident_bytes() - before, 150 * MIB)

    def install(self, certificate, key):
        shutil.copy(WORK / f"{certificate}.crt", WORK / "tls.crt")
        shutil.copy(WORK / f"{key}.pem", WORK / "tls.pem")
        os.kill(PID, signal.SIGHUP)

    def test_sighup_replaces_the_certificate_and_keeps_connections(self):
        with connect_tls("redis") as old:
            self.install("second", "first")
            self.wait_for(lambda: "stays in use" in (WORK / "gateway.log").read_text())
            self.assertEqual({certificate_name(protocol) for protocol in PORTS}, {"first"})
            for name in "second", "first":
                self.install(name, name)
                self.wait_for(lambda: all(certificate_name(p) == name for p in PORTS))
            old.sendall(b"PING\r\n")
            self.assertEqual(old.recv(100), b"+PONG\r\n")


unittest.main()
