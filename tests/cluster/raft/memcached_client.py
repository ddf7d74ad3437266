"""memcached_client.py PORT "NAME PASSWORD": the commands of memcached, on a Raft namespace."""

import sys

from pymemcache.client.base import Client
from pymemcache.exceptions import MemcacheServerError

client = Client(("127.0.0.1", int(sys.argv[1])), default_noreply=False, timeout=20)
assert client.set("auth", sys.argv[2])
assert client.add("number", "1")
assert not client.add("number", "2")
assert not client.replace("missing", "2")
assert client.append("number", "0")
assert client.incr("number", 5) == 15
value, token = client.gets("number")
assert value == b"15"
assert client.cas("number", "16", token)
assert client.cas("number", "17", token) is False
assert client.touch("number", 100)
assert client.get_many(["number", "missing", "count"]) == {"number": b"16", "count": b"43"}
assert client.delete("number")
assert client.get("number") is None
try:
    client.set("number", b"x" * 262145)
    sys.exit("a value above the limit was stored")
except MemcacheServerError as error:
    assert "too large" in str(error), error
