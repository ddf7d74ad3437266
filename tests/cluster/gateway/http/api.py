"""A client for the tests. It checks every reply against the gateway's own OpenAPI document."""
import collections
import http.client
import json
import os
import re
import socket
import subprocess
import time
import unittest

import jsonschema

PORT = int(os.environ["HTTP_PORT"])
NS = "/v1/namespaces/default"
KEYS = NS + "/keys/"
MIB = 1 << 20

Reply = collections.namedtuple("Reply", "status headers body json")
succeeded = set()  # the operations that were seen to succeed


def connect(port=PORT):
    return http.client.HTTPConnection("127.0.0.1", port, timeout=60)


def load_document():
    connection = connect()
    connection.request("GET", "/openapi.json")
    document = json.load(connection.getresponse())
    connection.close()
    return document


DOCUMENT = load_document()


def resolve(node):
    """Follows all references, and turns OpenAPI's `nullable` into JSON Schema."""
    if isinstance(node, list):
        return [resolve(element) for element in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        _, _, kind, name = node["$ref"].split("/")
        return resolve(DOCUMENT["components"][kind][name])
    node = {name: resolve(value) for name, value in node.items()}
    if node.get("nullable"):
        node["type"] = [node["type"], "null"]
    return node


PATHS = resolve(DOCUMENT["paths"])
SCHEMAS = resolve(DOCUMENT["components"]["schemas"])


def validate(value, schema):
    jsonschema.Draft4Validator(schema).validate(value)


def find_operation(method, target):
    for path, item in PATHS.items():
        pattern = re.sub("{(key|name)}", ".*", re.sub("{(ns|id)}", "[^/]*", path))
        if re.fullmatch(pattern, target.split("?")[0]):
            return item.get(method.lower())
    return None


def check_contract(method, target, sent, reply):
    operation = find_operation(method, target)
    if operation is None:
        validate(reply.json, SCHEMAS["Error"])
        return
    described = operation["responses"].get(str(reply.status))
    assert described, f"{method} {target}: {reply.status} is not described: {reply.body}"
    for name, header in described.get("headers", {}).items():
        assert name in reply.headers or not header["required"], f"{name} is missing"
    content = described.get("content", {})
    assert content or not reply.body
    if content and "*/*" not in content and method != "HEAD":
        media = content[reply.headers["Content-Type"]]
        if reply.json is not None:
            validate(reply.json, media["schema"])
    if reply.status < 300:
        succeeded.add(operation["operationId"])
        known = {parameter["name"] for parameter in operation.get("parameters", [])}
        assert set(re.findall(r"[?&](\w+)=", target)) <= known
        if isinstance(sent, dict):
            validate(sent, operation["requestBody"]["content"]["application/json"]["schema"])


def read_reply(response):
    body = response.read()
    is_json = body and response.headers["Content-Type"] == "application/json"
    return Reply(response.status, response.headers, body, json.loads(body) if is_json else None)


def call(method, target, body=None, headers=None, port=PORT):
    """A dict is sent as JSON, and an iterator in chunks."""
    connection = connect(port)
    try:
        data = json.dumps(body) if isinstance(body, dict) else body
        connection.request(method, target, data, headers or {})
        reply = read_reply(connection.getresponse())
    finally:
        connection.close()
    check_contract(method, target, body, reply)
    return reply


def sherd(*arguments):
    command = [os.environ["HTTP_SHERD"], *arguments, "--dir", os.environ["HTTP_CLUSTER"]]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout


class Case(unittest.TestCase):
    def ok(self, *arguments, **options):
        reply = call(*arguments, **options)
        self.assertIn(reply.status, (200, 204), reply.body)
        return reply

    def assert_error(self, reply, status, code, text=""):
        self.assertEqual(reply.status, status, reply.body[:300])
        self.assertEqual(reply.json["error"]["code"], code)
        self.assertIn(text, reply.json["error"]["message"])

    def wait_until(self, condition, seconds=30):
        deadline = time.monotonic() + seconds
        while not condition():
            self.assertLess(time.monotonic(), deadline, "the condition never held")
            time.sleep(seconds / 1000)

    def open_socket(self, port=PORT):
        sock = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.addCleanup(sock.close)
        return sock

    def send_head(self, method, target, *headers, port=PORT):
        sock = self.open_socket(port)
        lines = [f"{method} {target} HTTP/1.1", "Host: localhost", *headers, "", ""]
        sock.sendall("\r\n".join(lines).encode())
        return sock

    def begin_put(self, key, size, *headers, port=PORT):
        """Returns the socket once the gateway has asked for the body."""
        sock = self.send_head("PUT", KEYS + key, f"Content-Length: {size}",
                              "Expect: 100-continue", *headers, port=port)
        expected = b"HTTP/1.1 100 Continue\r\n\r\n"
        self.assertEqual(sock.recv(len(expected)), expected)
        return sock

    def response_on(self, sock):
        response = http.client.HTTPResponse(sock)
        self.addCleanup(response.close)
        response.begin()
        return response

    def reply_on(self, sock):
        return read_reply(self.response_on(sock))

    def start_gateway(self, *options):
        """Returns a gateway for this test alone, and its port."""
        command = [os.environ["HTTP_GATEWAY"], "--dir", os.environ["HTTP_CLUSTER"],
                   "--http", "127.0.0.1:0", *options]
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(lambda: self.assertEqual(process.wait(30), 0))
        self.addCleanup(process.terminate)
        with process.stdout:
            return process, int(process.stdout.readline().split(b":")[1])
