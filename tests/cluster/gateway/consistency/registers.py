"""Pipelined calls on a few keys, recorded in the format of tests/history/check_history."""

import collections
import itertools
import json
import random
import threading
import time

from clients import UNKNOWN, MemcachedClient, RedisClient, Refused

PIPELINE_MAX = 4
ABANDON_RATE = 0.01

# `f` is the checker's name of the operation. The reply `miss` says that the key's state refused it.
Operation = collections.namedtuple("Operation", "f request hit miss", defaults=(None, None))
MISS_ERRORS = {"cas": "conflict", "replace": "not_found", "remove": "not_found"}
OPERATIONS = {
    (RedisClient, "register"): [
        Operation("get", "GET {key}"),
        Operation("set", "SET {key} {value}", "OK"),
        Operation("cas", "SET {key} {value} NX", "OK", None),
        Operation("replace", "SET {key} {value} XX", "OK", None),
        Operation("remove", "DEL {key}", 1, 0),
    ],
    (RedisClient, "counter"): [
        Operation("get", "GET {key}"),
        Operation("incr", "INCRBY {key} {value}"),
    ],
    (MemcachedClient, "register"): [
        Operation("get", "get {key}"),
        Operation("set", "set {key} {value}", "STORED"),
        Operation("cas", "add {key} {value}", "STORED", "NOT_STORED"),
        Operation("replace", "replace {key} {value}", "STORED", "NOT_STORED"),
        Operation("remove", "delete {key}", "DELETED", "NOT_FOUND"),
    ],
    (MemcachedClient, "counter"): [Operation("get", "get {key}")],
}
# `erasure` is the delete that follows, at any later time, if a memcached set fails.
Call = collections.namedtuple("Call", "operation key value erasure", defaults=(None,))
ERASURE = Operation("remove", None)


def ending_of(call, reply):
    """Returns the members of the event that ends a call."""
    operation = call.operation
    if reply is UNKNOWN:
        return {"type": "info"}
    if isinstance(reply, Refused):
        return {"type": "fail"}
    if operation.f in ("get", "incr"):
        return {"type": "ok", "value": None if reply is None else int(reply)}
    if reply == operation.hit:
        return {"type": "ok"}
    assert operation.f in MISS_ERRORS and reply == operation.miss, f"{call} gave {reply!r}"
    return {"type": "fail", "error": MISS_ERRORS[operation.f]}


class Registers:
    """Each call has a value of its own, which also serves as its process in the history."""

    def __init__(self, file):
        self.file = file
        self.lock = threading.Lock()
        self.values = itertools.count(1)
        self.generation = 0
        self.endings = collections.Counter()
        self.succeeded = set()
        self.errors = collections.Counter()

    def change_keys(self):
        """Calls of unknown outcome make the checker's search grow, so no key collects many."""
        self.generation += 1

    def record(self, call, **members):
        event = {"process": call.value, "f": call.operation.f, "key": call.key, "value": None}
        with self.lock:
            print(json.dumps({**event, **members, "time": time.monotonic_ns()}), file=self.file)
            self.endings[members["type"]] += 1
        if call.erasure and members["type"] != "invoke":
            self.record(call.erasure, type="fail" if members["type"] == "ok" else "info")

    def invoke(self, client):
        kind = random.choice(("register", "register", "counter"))
        operation = random.choice(OPERATIONS[type(client), kind])
        call = Call(operation, f"{kind}-{self.generation}", next(self.values))
        if isinstance(client, MemcachedClient) and operation.f == "set":
            call = call._replace(erasure=Call(ERASURE, call.key, next(self.values)))
            self.record(call.erasure, type="invoke")
        arguments = {"get": None, "remove": None, "cas": [None, call.value]}
        self.record(call, type="invoke", value=arguments.get(operation.f, call.value))
        return call

    def step(self, client):
        """Runs one pipeline, and returns whether a write in it succeeded."""
        calls = [self.invoke(client) for _ in range(random.randint(1, PIPELINE_MAX))]
        requests = [c.operation.request.format(key=c.key, value=c.value).split() for c in calls]
        if random.random() < ABANDON_RATE:
            client.send(requests)
            client.close()
            for call in calls:
                self.record(call, type="info")
            return False
        has_written = False
        for call, reply in zip(calls, client.pipeline(*requests)):
            ending = ending_of(call, reply)
            self.record(call, **ending)
            if ending["type"] == "ok":
                self.succeeded.add(call.operation)
                has_written |= call.operation.f != "get"
            elif "error" not in ending:
                self.errors["unknown" if reply is UNKNOWN else "refused"] += 1
        return has_written

    def check(self):
        """A history in which an operation always fails would be linearizable too."""
        missing = set(itertools.chain(*OPERATIONS.values())) - self.succeeded
        assert not missing, f"these never succeeded: {missing}"
        print("events:", dict(self.endings), "errors:", dict(self.errors))
