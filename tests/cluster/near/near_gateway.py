"""near_gateway.py: which requests the gateway's near cache answers; see near_gateway.sh."""
import http.client
import os
import socket
import subprocess
import time
import urllib.request

import redis

PATH = "/v1/namespaces/default/keys/"
web = http.client.HTTPConnection("127.0.0.1", int(os.environ["HTTP_PORT"]))
db = redis.Redis(port=int(os.environ["REDIS_PORT"]), single_connection_client=True)
cache = socket.create_connection(("127.0.0.1", int(os.environ["MEMCACHED_PORT"]))).makefile("rwb")


def until(condition):
    deadline = time.monotonic() + 20
    while not condition():
        assert time.monotonic() < deadline, "it did not come true"
        time.sleep(0.02)


def ask(method, key, body=None, headers=None):
    web.request(method, PATH + key, body, headers or {})
    response = web.getresponse()
    return response.read(), response.getheader("Sherd-Read")


def warm(key):
    until(lambda: ask("GET", key)[1] == "local_hit")


def memcached(line, lines):
    cache.write(line + b"\r\n")
    cache.flush()
    return [cache.readline().strip() for _ in range(lines)]


def reads(source):
    total = 0
    for port in os.environ["METRICS_PORTS"].split():
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as page:
            for line in page.read().decode().splitlines():
                if line.startswith("sherd_reads_total") and f'source="{source}"' in line:
                    total += int(line.split()[-1])
    return total


# Each protocol sees its own writes.
for number in range(20):
    warm("fruit")
    db.set("fruit", number)
    assert db.get("fruit") == b"%d" % number
    assert db.incr("fruit") == number + 1 and db.get("fruit") == b"%d" % (number + 1)
    warm("fruit")
    db.mset({"fruit": "fig", "other": "1"})
    assert db.get("fruit") == b"fig"
    warm("fruit")
    assert memcached(b"set fruit 0 0 4\r\nkiwi", 1) == [b"STORED"]
    assert memcached(b"get fruit", 3)[1] == b"kiwi"
    ask("PUT", "fruit", b"plum")
    assert ask("GET", "fruit")[0] == b"plum"

# The writes of others arrive long before the bound.
warm("fruit")
subprocess.run([os.environ["SHERD"], "set", "fruit", "lime"], check=True)
until(lambda: db.get("fruit") == b"lime")

warm("fruit")
assert ask("GET", "fruit", headers={"Cache-Control": "No-Cache"}) == (b"lime", "skip")

# The requests above have made fewer than 1000 reads of each source.
for _ in range(1000):
    assert db.get("fruit") == b"lime" and memcached(b"get fruit", 3)[1] == b"lime"
until(lambda: reads("local_hit") >= 2000)
db.execute_command("WATCH", "fruit")
for _ in range(1000):
    assert db.get("fruit") == b"lime"
until(lambda: reads("skip") >= 1000)
assert reads("remote_hit") >= 1 and reads("miss") >= 1

db.execute_command("UNWATCH")
db.delete("fruit")
assert db.get("fruit") is None
