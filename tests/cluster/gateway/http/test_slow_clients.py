"""Clients that stall. These tests take over a minute."""
import json
import time

from api import KEYS, MIB, NS, Case, call


class SlowClients(Case):
    def test_stalled_clients_cost_little_and_are_dropped(self):
        self.ok("PUT", KEYS + "stalled", bytes(200 * MIB))
        _, port = self.start_gateway()

        def stats():
            return self.ok("GET", "/stats", port=port).json

        started = time.monotonic()
        transaction = self.ok("POST", "/transaction/start", port=port).json
        self.ok("POST", "/cache", {"key": "k", "value": "v", **transaction}, port=port)
        self.begin_put("stalled", 1000, port=port).sendall(b"only a part")
        self.response_on(self.send_head("GET", KEYS + "stalled", port=port))

        def are_dropped():
            now = stats()
            self.assertLess(now["memory_bytes"], 100 * MIB)
            return (now["closed_for_limit"], now["buffered_bytes"]) == (2, 0)

        self.wait_until(are_dropped, 200)
        self.assertGreater(time.monotonic() - started, 59)
        self.assert_error(call("POST", "/transaction/commit", transaction, port=port),
                          404, "NOT_FOUND")

    def test_reader_that_lags_gets_the_latest_state(self):
        stream = self.response_on(self.send_head("GET", NS + "/changes?prefix=lag"))
        keys = [f"lag{i}".ljust(1000, "\1") for i in range(200)]  # 6 KB an event
        for size in range(40):
            self.ok("POST", NS + "/batch/put",
                    {"items": [{"key": key, "value": "v" * size} for key in keys]})
        sizes = {}
        while list(sizes.values()) != [39] * len(keys):
            line = stream.readline()
            self.assertTrue(line, "the stream has ended")
            if line.startswith(b'data: {"key"'):
                change = json.loads(line[len("data: "):])
                self.assertGreater(change["size"], sizes.get(change["key"], -1))
                sizes[change["key"]] = change["size"]
