"""The interfaces behind sockets: Redis, memcached, HTTP, S3 and MQTT.

Client libraries for Python cost more than the gateway does, so requests are encoded and signed
before the clock starts. Every reply is checked. The methods that measure return seconds.
"""

import base64
import collections
import contextlib
import json
import re
import socket
import struct
import time
import urllib.parse

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from harness import HOST, PATIENCE_S, require

from .inputs import pairs

PAGE_KEYS = 1000
User = collections.namedtuple("User", "name password")


def expect(reply, wanted):
    if reply != wanted:
        require(False, f"expected {wanted!r:.200}, and got {reply!r:.400}")


class Protocol:
    """A subclass encodes requests, as pairs of their bytes and their reply, and reads replies."""

    PIPELINE = 16  # requests in flight on one connection

    def __init__(self, port, tls=None, user=None):
        self.port, self.tls, self.user = port, tls, user

    def connect(self, stack):
        """Returns a connection that has signed in, and has had a reply."""
        raw = stack.enter_context(socket.create_connection((HOST, self.port), PATIENCE_S))
        raw.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.tls:
            raw = stack.enter_context(self.tls.wrap_socket(raw, server_hostname=HOST))
        link = stack.enter_context(raw.makefile("rwb", 1 << 16))
        self.greet(link)
        return link

    def ask(self, link, request):
        link.write(request)
        link.flush()
        return self.read(link)

    def check(self, link, wanted):
        for reply in wanted:
            expect(self.read(link), reply)

    def play(self, requests, depth):
        size = min(depth, self.PIPELINE)
        groups = [tuple(zip(*requests[at : at + size])) for at in range(0, len(requests), size)]
        with contextlib.ExitStack() as stack:
            turns = collections.deque((self.connect(stack), ()) for _ in range(depth // size))
            began = time.monotonic()
            for encoded, replies in groups:
                link, wanted = turns.popleft()
                self.check(link, wanted)
                link.write(b"".join(encoded))
                link.flush()
                turns.append((link, replies))
            for link, wanted in turns:
                self.check(link, wanted)
            return time.monotonic() - began

    def set(self, records, depth):
        return self.play([self.encode_set(*record) for record in records], depth)

    def get(self, records, depth):
        return self.play([self.encode_get(*record) for record in records], depth)

    def delete(self, records, depth):
        return self.play([self.encode_delete(key) for key, _ in records], depth)

    def open(self, count):
        with contextlib.ExitStack() as stack:
            began = time.monotonic()
            for _ in range(count):
                self.connect(stack)
            return time.monotonic() - began

    def converse(self, function):
        """Times function(connection), and returns its result too."""
        with contextlib.ExitStack() as stack:
            link = self.connect(stack)
            began = time.monotonic()
            result = function(link)
            return time.monotonic() - began, result

    def time_scan(self, records):
        seconds, keys = self.converse(lambda link: list(self.list_keys(link)))
        require(set(keys) == {key for key, _ in records}, "a scan returned the wrong keys")
        return seconds

    def time_transactions(self, records):
        return self.converse(lambda link: [self.rewrite(link, pair) for pair in pairs(records)])[0]


class Redis(Protocol):
    name = "Redis"
    scan, transact = Protocol.time_scan, Protocol.time_transactions

    @staticmethod
    def command(*words):
        return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)

    def read(self, link):
        line = link.readline()
        if line[:1] == b"$" and line[1:2] != b"-":
            return link.read(int(line[1:]) + 2)[:-2]
        return [self.read(link) for _ in range(int(line[1:]))] if line[:1] == b"*" else line[:-2]

    def greet(self, link):
        if self.user:
            expect(self.ask(link, self.command(b"AUTH", *self.user)), b"+OK")
        expect(self.ask(link, self.command(b"GET", b"absent")), b"$-1")

    def encode_set(self, key, value):
        return self.command(b"SET", key, value), b"+OK"

    def encode_get(self, key, value):
        return self.command(b"GET", key), value

    def encode_delete(self, key):
        return self.command(b"DEL", key), b":1"

    def list_keys(self, link):
        cursor = None
        while cursor != b"0":
            cursor, keys = self.ask(link, self.command(b"SCAN", cursor or b"0", b"COUNT", b"%d" % PAGE_KEYS))
            yield from keys

    def rewrite(self, link, pair):
        keys, values = zip(*pair)
        expect(self.ask(link, self.command(b"WATCH", *keys) + self.command(b"MGET", *keys)), b"+OK")
        expect(self.read(link), list(values))
        sets = b"".join(self.command(b"SET", *record) for record in pair)
        expect(self.ask(link, self.command(b"MULTI") + sets + self.command(b"EXEC")), b"+OK")
        self.check(link, [b"+QUEUED", b"+QUEUED", [b"+OK", b"+OK"]])


class Memcached(Protocol):
    name = "memcached"

    def read(self, link):
        line = link.readline()
        if not line.startswith(b"VALUE "):
            return line[:-2]
        return link.read(int(line.split()[3]) + len(b"\r\nEND\r\n")).removesuffix(b"\r\nEND\r\n")

    def greet(self, link):
        if self.user:
            expect(self.ask(link, self.encode_set(b"auth", b" ".join(self.user))[0]), b"STORED")
        expect(self.ask(link, b"get absent\r\n"), b"END")

    def encode_set(self, key, value):
        return b"set %b 0 0 %d\r\n%b\r\n" % (key, len(value), value), b"STORED"

    def encode_get(self, key, value):
        return b"get %b\r\n" % key, value

    def encode_delete(self, key):
        return b"delete %b\r\n" % key, b"DELETED"


class Web(Protocol):
    """What HTTP and S3 share. A reply is its status and its body."""

    PIPELINE = 1

    def encode(self, method, target, body=b""):
        headers = {"Host": f"{HOST}:{self.port}", "Content-Length": len(body), **self.sign(method, target, body)}
        lines = [f"{method} {target} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items())]
        return "\r\n".join([*lines, "", ""]).encode() + body

    def read(self, link):
        status, size = int(link.readline()[9:12]), 0
        while len(line := link.readline()) > 2:
            if line.startswith(b"Content-Length:"):
                size = int(line[15:])
        return status, link.read(size)

    def fetch(self, link, method, target, body=b""):
        status, text = self.ask(link, self.encode(method, target, body))
        require(status == 200, f"{method} {target} got {status}: {text}")
        return text

    def greet(self, link):
        expect(self.ask(link, self.encode("GET", self.KEYS + "absent"))[0], 404)

    def encode_set(self, key, value):
        return self.encode("PUT", self.KEYS + key.decode(), value), (self.STORED, b"")

    def encode_get(self, key, value):
        return self.encode("GET", self.KEYS + key.decode()), (200, value)

    def encode_delete(self, key):
        return self.encode("DELETE", self.KEYS + key.decode()), (204, b"")


class Http(Web):
    name = "HTTP"
    scan, transact = Protocol.time_scan, Protocol.time_transactions
    NAMESPACE = "/v1/namespaces/default/"
    KEYS, STORED = NAMESPACE + "keys/", 204

    def sign(self, *_):
        return {"Authorization": "Basic " + base64.b64encode(b":".join(self.user)).decode()} if self.user else {}

    def call(self, link, route, body=None):
        request = ("POST", self.NAMESPACE + route, json.dumps(body).encode()) if body else ("GET", self.NAMESPACE + route)
        return json.loads(self.fetch(link, *request))

    def list_keys(self, link):
        query = {"limit": PAGE_KEYS}
        while query.get("cursor", True):
            page = self.call(link, "keys?" + urllib.parse.urlencode(query))
            yield from (item["key"].encode() for item in page["keys"])
            query["cursor"] = page["cursor"]

    def rewrite(self, link, pair):
        items = self.call(link, "batch/get", {"keys": [key.decode() for key, _ in pair]})["items"]
        expect([item["value"].encode() for item in items], [value for _, value in pair])
        conditions = [{"key": item["key"], "version": item["version"]} for item in items]
        puts = [{"key": item["key"], "value": item["value"]} for item in items]
        self.call(link, "transaction", {"conditions": conditions, "put": puts})

    def watch(self, stack):
        link = self.connect(stack)
        link.write(self.encode("GET", self.NAMESPACE + "changes").replace(b"HTTP/1.1", b"HTTP/1.0"))  # no chunks
        link.flush()
        return link, b"event: ready", b"event: set"

    def is_indexed(self):
        with contextlib.ExitStack() as stack:
            status, text = self.ask(self.connect(stack), self.encode("GET", self.NAMESPACE + "search?q=absent"))
            return status == 200 and not json.loads(text)["building"]

    def search(self, words):
        seconds, pages = self.converse(lambda link: [self.call(link, f"search?q={word}") for word in words])
        require(all(page["hits"] for page in pages), "a search found nothing")
        return seconds


class S3(Web):
    """`user` has the access key and its secret."""

    name = "S3"
    scan = Protocol.time_scan
    BUCKET = "/bench"
    KEYS, STORED = BUCKET + "/", 200

    def sign(self, method, target, body):
        request = AWSRequest(method, f"http://{HOST}:{self.port}{target}", data=body)
        S3SigV4Auth(Credentials(*self.user), "s3", "us-east-1").add_auth(request)
        return dict(request.headers)

    def greet(self, link):
        """Signing takes Python longer than connecting, so all connections send the same request."""
        if not hasattr(self, "greeting"):
            self.fetch(link, "PUT", self.BUCKET)
            self.greeting = self.encode("GET", self.KEYS + "absent")
        expect(self.ask(link, self.greeting)[0], 404)

    def list_keys(self, link):
        query = {"list-type": 2}
        while True:
            page = self.fetch(link, "GET", f"{self.BUCKET}?{urllib.parse.urlencode(query)}")
            yield from re.findall(rb"<Key>([^<]*)", page)
            if not (token := re.search(rb"<NextContinuationToken>([^<]*)", page)):
                return
            query["continuation-token"] = token[1]


class Mqtt(Protocol):
    """MQTT 5 at QoS 0, through a broker. A reply is its payload."""

    name = "MQTT"
    PIPELINE = 1  # Replies come in any order.
    GATEWAY = "bench"
    CONNECT, PUBLISH, SUBSCRIBE, RESPONSE_TOPIC = 0x10, 0x30, 0x82, b"\x08"

    @staticmethod
    def text(data):
        return struct.pack(">H", len(data)) + data

    @staticmethod
    def sized(data):
        digits = [len(data) >> shift & 127 for shift in range(0, max(1, len(data).bit_length()), 7)]
        return bytes([digit | 128 for digit in digits[:-1]] + digits[-1:]) + data

    @staticmethod
    def read_size(next_byte):
        size = shift = 0
        while (byte := next_byte()) & 128:
            size, shift = size | (byte & 127) << shift, shift + 7
        return size | byte << shift

    def read(self, link):
        kind = link.read(1)[0]
        body = bytearray(link.read(self.read_size(lambda: link.read(1)[0])))
        if kind != self.PUBLISH:
            return body
        del body[: 2 + int.from_bytes(body[:2], "big")]
        del body[: self.read_size(lambda: body.pop(0))]
        return body

    def play(self, requests, depth):
        """Each connection has a topic for its replies, and the requests go to the connections in turn."""
        self.connected = 0
        return super().play([(self.publish(*words, at % depth), reply) for at, (words, reply) in enumerate(requests)], depth)

    def greet(self, link):
        topic, self.connected = b"replies/%d" % self.connected, self.connected + 1
        connect = self.text(b"MQTT") + bytes([5, 2, 0, 0, 0]) + self.text(b"")  # a clean start, and no client id
        expect(self.ask(link, bytes([self.CONNECT]) + self.sized(connect))[1], 0)
        subscribe = bytes([0, 1, 0]) + self.text(topic) + bytes([0])
        expect(self.ask(link, bytes([self.SUBSCRIBE]) + self.sized(subscribe))[-1], 0)

    def publish(self, verb, key, payload, connection):
        topic = self.text(b"sherd/%b/%b/default/%b" % (self.GATEWAY.encode(), verb, key))
        properties = self.sized(self.RESPONSE_TOPIC + self.text(b"replies/%d" % connection))
        return bytes([self.PUBLISH]) + self.sized(topic + properties + payload)

    def encode_set(self, key, value):
        return (b"set", key, value), b"OK"

    def encode_get(self, key, value):
        return (b"get", key, b""), value

    def encode_delete(self, key):
        return (b"delete", key, b""), b"OK"
