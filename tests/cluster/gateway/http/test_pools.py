"""The routes for pools."""
import json

from api import Case, call, sherd


class Pools(Case):
    def test_a_pool_is_created_changed_and_removed(self):
        pool = self.ok("PUT", "/pools/fast", {"nodes": "0-1", "policy": "two-choices"}).json
        self.assertEqual([node["node"] for node in pool["nodes"]], [0, 1])
        shown = json.loads(sherd("pool", "show", "fast", "--json"))
        self.assertEqual(pool, {name: shown[name] for name in pool})
        self.assert_error(call("PUT", "/pools/fast", {"nodes": "0"}), 409, "CONFLICT", "exists")
        pool = self.ok("PATCH", "/pools/fast", {"policy": "random"}).json
        self.assertEqual((pool["policy"], len(pool["nodes"])), ("random", 2))
        self.assertEqual(self.ok("GET", "/pools/fast").json, pool)
        self.assertEqual(self.ok("GET", "/pools").json["pools"][1:], [pool])
        self.ok("DELETE", "/pools/fast")
        self.assert_error(call("GET", "/pools/fast"), 404, "NOT_FOUND", "pool")

    def test_bad_requests(self):
        for body in ({}, {"nodes": [0]}, {"nodes": "0,"}, {"nodes": "0", "policy": "best"},
                     {"nodes": "0", "size": 1}, {"nodes": "0," * 2000 + "0"}):
            self.assert_error(call("PUT", "/pools/a", body), 400, "BAD_ARGUMENT")
        for name in ("A", "a%00b", "a" * 32):
            self.assert_error(call("PUT", "/pools/" + name, {"nodes": "0"}), 400, "BAD_ARGUMENT")
        self.assert_error(call("DELETE", "/pools/default"), 409, "CONFLICT")
