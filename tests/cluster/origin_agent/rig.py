"""An HTTP origin that can stall and fail, and the commands by which tests drive its agents.

The test's arguments are SHERD CLUSTER PART.
"""
import contextlib
import http.server
import json
import os
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

SHERD, CLUSTER, PART = sys.argv[1:]
NOT_FOUND, REFUSED, UNCERTAIN, FAILED, LOST = 1, 3, 4, 5, 7
values, gets, puts, failed_puts = {}, [], [], []
headers = {}  # by key: those of the answer to a GET
errors = {}  # by key: the status of the answer to a PUT, which then changes nothing
held = {}  # by key: an event for which the next PUT waits, once it has its value
is_open, is_down = threading.Event(), threading.Event()
pool = ThreadPoolExecutor(16)


class Origin(http.server.BaseHTTPRequestHandler):
    """The first GET of a key reads its value at once, but answers only when `is_open` is set."""

    def answer(self, code, body=b""):
        self.send_response(code)
        self.send_header("Content-Length", str(len(body)))
        for name, value in headers.get(self.path[1:], {}).items():
            self.send_header(name, value)
        with contextlib.suppress(ConnectionError):  # the agent may have been killed
            self.end_headers()
            self.wfile.write(body)

    def do_GET(self):
        value = values.get(self.path[1:])
        is_first = self.path[1:] not in gets
        gets.append(self.path[1:])
        if is_first:
            is_open.wait()
        if is_down.is_set():
            return self.answer(503)
        return self.answer(404) if value is None else self.answer(200, value)

    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"]))
        if is_down.is_set() or len(value) < int(self.headers["Content-Length"]):
            return self.answer(503)
        if self.path[1:] in errors:
            failed_puts.append(self.path[1:])
            return self.answer(errors[self.path[1:]])
        if self.path[1:] in held:
            held.pop(self.path[1:]).wait(120)
        values[self.path[1:]] = value
        puts.append((self.path[1:], value))
        return self.answer(201)

    def do_DELETE(self):
        if is_down.is_set():
            return self.answer(503)
        values.pop(self.path[1:], None)
        return self.answer(204)

    def log_message(self, *_):
        pass


def run(*args, data=b""):
    return subprocess.run([SHERD, *args], input=data, capture_output=True, check=False)


def sherd(*args, code=0, data=b""):
    done = run(*args, data=data)
    assert done.returncode == code, (args, done.returncode, done.stderr)
    return done.stdout


def on(ns, *args, **more):
    return sherd("-n", ns, *args, "--timeout", "30s", **more)


def until(condition, seconds=90):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "the condition never holds"
        time.sleep(0.2)


def create(ns, mode, *options):
    sherd("ns", "create", ns, "--kind", "cache", "--origin", URL, "--write", mode, *options)


def counter(name):
    def total(item):
        if isinstance(item, list):
            return sum(map(total, item))
        if not isinstance(item, dict):
            return 0
        if "fetches" in item:
            return item[name]
        return sum(map(total, item.values()))

    return total(json.loads(run("status", "--json").stdout))


def nodes(verb, *numbers):
    for done in [pool.submit(sherd, "cluster", verb, str(n), "--dir", CLUSTER) for n in numbers]:
        done.result()


def rot(node):
    """The node is not running, and loses its shards of dense values."""
    subprocess.run([f"{os.environ['SHERD_BUILD']}/tests/rot",
                    f"{CLUSTER}/node-{node}.state/store-{node}"], check=True)


def run_part(parts):
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        parts[PART]()
    finally:
        is_open.set()


is_open.set()
http.server.ThreadingHTTPServer.request_queue_size = 128
server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Origin)
URL = f"http://127.0.0.1:{server.server_port}/"
