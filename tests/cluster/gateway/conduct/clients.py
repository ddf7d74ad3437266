"""A gateway with all protocols, and bare connections to it that a test can leave at any time."""

import base64
import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import unittest
import uuid

import s3test

CLUSTER, WORK = pathlib.Path(os.environ["CLUSTER"]), pathlib.Path(os.environ["WORK"])
KEYS = "/v1/namespaces/default/keys/"


def sherd(*words, check=True):
    command = [os.environ["SHERD"], "--dir", CLUSTER, *words]
    return subprocess.run(command, capture_output=True, text=True, check=check)


def new_name():
    return "n" + uuid.uuid4().hex[:12]


def command(*words):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def store(key, value, options=""):
    return f"set {key} 0 0 {len(value)}{options}\r\n".encode() + value + b"\r\n"


def server_pid():
    return int((CLUSTER / "node-0.pid").read_text().split()[0])


@contextlib.contextmanager
def frozen(pid):
    os.kill(pid, signal.SIGSTOP)
    try:
        s3test.wait_until(lambda: ") T " in pathlib.Path(f"/proc/{pid}/stat").read_text())
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


@contextlib.contextmanager
def outage():
    sherd("cluster", "stop", "0")
    try:
        yield
    finally:
        sherd("cluster", "start", "0")


class User:
    def __init__(self):
        self.name = new_name()
        path = WORK / f"{self.name}.key"
        added = json.loads(sherd("user", "add", self.name, "--role", "admin", "--s3", "--json",
                                 "--out", path).stdout)
        self.keys = added["access_key"], added["secret_key"]
        self.password = re.search(r'password = "(.*)"', path.read_text())[1]
        self.basic = "Basic " + base64.b64encode(f"{self.name}:{self.password}".encode()).decode()


class Link:
    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.input = self.socket.makefile("rb")

    def close(self):
        self.input.close()
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data)

    def ask(self, data):
        """Returns the first line of the reply."""
        self.send(data)
        return self.input.readline()

    def read_head(self):
        status = int(self.input.readline().split()[1])
        lines = iter(self.input.readline, b"\r\n")
        return status, dict(line.decode().lower().strip().split(": ", 1) for line in lines)

    def fetch(self, request):
        """Returns the status and the body of an HTTP reply."""
        self.send(request)
        status, headers = self.read_head()
        return status, self.input.read(int(headers.get("content-length", 0)))


class Gateway:
    def __init__(self, user, *options):
        self.user, self.links = user, []
        protocols = "redis", "memcached", "http", "s3"
        addresses = [word for name in protocols for word in (f"--{name}", "127.0.0.1:0")]
        with open(WORK / "gateway.log", "a") as log:
            self.process = subprocess.Popen(
                [os.environ["GATEWAY"], "--dir", CLUSTER, *addresses, *options],
                stdout=subprocess.PIPE, stderr=log, text=True)
        with self.process.stdout as out:
            lines = [out.readline().split() for _ in protocols]
        self.ports = {name: int(address.split(":")[1]) for name, address in lines}
        self.endpoint = f"http://127.0.0.1:{self.ports['s3']}"

    def close_links(self):
        while self.links:
            self.links.pop().close()

    def stop(self):
        self.close_links()
        self.process.terminate()
        assert self.process.wait(60) == 0

    def sign_in_request(self, protocol, user=None):
        user = user or self.user
        if protocol == "redis":
            return command("AUTH", user.name, user.password)
        return store("auth", f"{user.name} {user.password}".encode())

    def connect(self, protocol, user=None, signs_in=True):
        link = Link(self.ports[protocol])
        self.links.append(link)
        if signs_in and protocol in ("redis", "memcached"):
            assert link.ask(self.sign_in_request(protocol, user)) in (b"+OK\r\n", b"STORED\r\n")
        return link

    def request(self, protocol, method, target, body=b"", headers=None, user=None):
        """The bytes of a request for "http" or "s3"."""
        user, headers = user or self.user, {"Content-Length": str(len(body)), **(headers or {})}
        if protocol == "s3":
            headers = s3test.sign(method, target, headers, body, self.endpoint, user.keys)
        headers = {"Host": f"127.0.0.1:{self.ports[protocol]}", "Authorization": user.basic,
                   **headers}
        lines = [f"{method} {target} HTTP/1.1", *(f"{n}: {v}" for n, v in headers.items()), "", ""]
        return "\r\n".join(lines).encode() + body

    def call(self, protocol, *request, **options):
        with contextlib.closing(self.connect(protocol)) as link:
            return link.fetch(self.request(protocol, *request, **options))

    def ok(self, *request, **options):
        status, body = self.call(*request, **options)
        assert status < 300, (status, body)
        return body

    def value(self, key):
        status, body = self.call("http", "GET", KEYS + key)
        assert status in (200, 404), (status, body)
        return body if status == 200 else None

    def info(self, name):
        with contextlib.closing(self.connect("redis")) as link:
            text = link.input.read(int(link.ask(command("INFO"))[1:])).decode()
        return int(re.search(rf"(?m)^{name}:(\d+)", text)[1])

    def wait_until_done(self):
        """Waits until it has finished the requests of all connections, which must be closed."""
        s3test.wait_until(lambda: self.info("connected_clients") == 1)


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.user = User()

    def start(self, *options):
        gateway = Gateway(self.user, *options)
        self.addCleanup(gateway.stop)
        return gateway
