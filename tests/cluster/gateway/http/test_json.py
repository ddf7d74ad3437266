"""/cache, transactions, batches, listing and statistics."""
import base64

from api import KEYS, MIB, NS, Case, call

SUCCESS = {"success": True}
MISSING = {"value": None, "found": False}


class Cache(Case):
    def start(self):
        return self.ok("POST", "/transaction/start").json

    def get(self, key, transaction=None):
        query = f"&transaction_id={transaction['transaction_id']}" if transaction else ""
        return call("GET", f"/cache?key={key}{query}")

    def set(self, key, value, **more):
        reply = self.ok("POST", "/cache", {"key": key, "value": value, **more})
        self.assertEqual(reply.json, SUCCESS)

    def test_set_get_and_expiry(self):
        self.assertEqual(self.get("c").json, MISSING)
        self.set("c", "gr\u00fc\u00df\0", ttl=60)
        self.assertEqual(self.get("c").json, {"value": "gr\u00fc\u00df\0", "found": True})
        self.assertEqual(self.ok("GET", KEYS + "c").body, "gr\u00fc\u00df\0".encode())
        self.set("c", "", ttl=0.1)
        self.wait_until(lambda: self.get("c").json == MISSING)

    def test_bytes_that_are_not_utf8(self):
        for value in (b"\xff", b"\xed\xa0\x80", b"a\xc3", bytes(range(256))):
            coded = base64.b64encode(value).decode()
            self.ok("POST", "/cache", {"key": "bin", "value_base64": coded})
            self.assertEqual(self.ok("GET", KEYS + "bin").body, value)
            self.assertEqual(self.get("bin").json,
                             {"value": None, "value_base64": coded, "found": True})

    def test_large_value_is_not_cut(self):
        self.ok("PUT", KEYS + "huge", bytes(4 * MIB + 1))
        self.assert_error(self.get("huge"), 413, "TOO_BIG")
        item, = self.ok("POST", NS + "/batch/get", {"keys": ["huge"]}).json["items"]
        self.assertEqual((item["value"], item["too_large"], item["size"]),
                         (None, True, 4 * MIB + 1))

    def test_bad_bodies(self):
        good = {"key": "bad", "value": "v"}
        for body in ("", "[]", "{", b'{"\xff', '{"key":"a","key":"b","value":""}', {"key": "bad"},
                     {**good, "value": 1}, {**good, "key": ""}, {**good, "ttl": -1},
                     {**good, "ttl": "1"}, {**good, "transactionId": "\u00e9" * 99},
                     {**good, "value_base64": "AA=="}, {"key": "bad", "value_base64": "A"},
                     {"key": "bad", "value_base64": "AA\u00e9"}):
            self.assert_error(call("POST", "/cache", body), 400, "BAD_ARGUMENT")
        self.assert_error(call("GET", "/cache"), 400, "BAD_ARGUMENT")
        self.assertEqual(self.get("bad").json, MISSING)

    def test_commit_shows_all_writes_at_once(self):
        transaction = self.start()
        self.assertEqual(self.get("t1", transaction).json, MISSING)
        for key, value in (("t1", "first"), ("t1", "one"), ("t2", "two")):
            self.set(key, value, **transaction)
        self.assertEqual(self.get("t1", transaction).json, {"value": "one", "found": True})
        self.assertEqual(self.get("t1").json, MISSING)
        self.assertEqual(self.ok("POST", "/transaction/commit", transaction).json, SUCCESS)
        self.assertEqual([self.get(key).json["value"] for key in ("t1", "t2")], ["one", "two"])
        self.assert_error(call("POST", "/transaction/commit", transaction), 404, "NOT_FOUND")

    def test_rollback(self):
        transaction = self.start()
        self.set("undone", "v", **transaction)
        self.ok("POST", "/transaction/rollback?transaction_id=" + transaction["transaction_id"])
        late = {"key": "undone", "value": "v", **transaction}
        self.assert_error(call("POST", "/cache", late), 404, "NOT_FOUND")
        self.assert_error(self.get("undone", transaction), 404, "NOT_FOUND")
        self.assertEqual(self.get("undone").json, MISSING)
        self.ok("POST", "/transaction/commit", self.start())

    def test_commit_fails_if_a_read_key_has_changed(self):
        for _ in range(2):  # the key is missing at first, and then there
            transaction = self.start()
            self.get("watched", transaction)
            self.set("dependent", "v", **transaction)
            self.set("watched", "other")
            self.assert_error(self.get("watched", transaction), 409, "CONFLICT")
            self.assert_error(call("POST", "/transaction/commit", transaction), 409, "CONFLICT")
            self.assertEqual(self.get("dependent").json, MISSING)

    def test_stats_are_true(self):
        self.set("counted", "v")
        before = self.ok("GET", "/stats").json
        for target in ("/cache?key=counted", KEYS + "counted", "/cache?key=no", KEYS + "no"):
            call("GET", target)
        after = self.ok("GET", "/stats").json
        self.assertEqual([after[name] - before[name] for name in ("hits", "misses")], [2, 2])
        self.assertAlmostEqual(after["hit_ratio"],
                               after["hits"] / (after["hits"] + after["misses"]), 4)
        self.assertGreater(after["memory_bytes"], MIB)
        self.assertGreater(after["cluster"]["bytes"], 0)
        nodes = self.ok("GET", "/nodes").json["nodes"]
        self.assertEqual([node["stats"]["node"] for node in nodes], list(range(6)))


class Batches(Case):
    def values(self, *keys):
        items = self.ok("POST", NS + "/batch/get", {"keys": list(keys)}).json["items"]
        return [item["value"] for item in items]

    def test_batch_put_is_all_or_nothing(self):
        items = [{"key": f"b{i}", "value": str(i), "content_type": "a/b"} for i in range(257)]
        self.assert_error(call("POST", NS + "/batch/put", {"items": items}), 413, "TOO_BIG", "256")
        self.assert_error(call("POST", NS + "/batch/put", {"items": [items[0], "b1"]}),
                          400, "BAD_ARGUMENT", "items[1]")
        self.assertEqual(self.values("b0"), [None])
        self.ok("POST", NS + "/batch/put", {"items": items[:3]})
        self.assertEqual(self.values("b2", "b3", {"key_base64": "YjA="}, "b2"),
                         ["2", None, "0", "2"])
        self.assertEqual(self.ok("GET", KEYS + "b1").headers["Content-Type"], "a/b")

    def test_transaction_with_conditions(self):
        version = self.ok("PUT", KEYS + "from", b"10").headers["ETag"].strip('"')
        move = {"conditions": [{"key": "to", "exists": False}, {"key": "from", "version": version}],
                "get": ["from"], "put": [{"key": "to", "value": "10"}], "delete": ["from"]}
        item, = self.ok("POST", NS + "/transaction", move).json["items"]
        self.assertEqual((item["value"], item["version"]), ("10", version))
        self.assertEqual(self.values("from", "to"), [None, "10"])
        self.ok("DELETE", KEYS + "to")
        self.ok("PUT", KEYS + "from", b"10")
        self.assert_error(call("POST", NS + "/transaction", move),
                          412, "CONDITION_FAILED", "conditions[1]")
        self.assertEqual(self.values("from", "to"), ["10", None])

    def test_pages_have_each_key_once(self):
        keys = [b"page/%d" % i for i in range(40)] + [b"page/\xfb\xff"]
        items = [{"key_base64": base64.b64encode(key).decode(), "value": "v"} for key in keys]
        self.ok("POST", NS + "/batch/put", {"items": items})
        listed, cursor = [], ""
        while cursor is not None:
            page = self.ok("GET", f"{NS}/keys?prefix=page/&limit=7&cursor={cursor}").json
            cursor = page["cursor"]
            self.assertEqual(len(page["keys"]), 7 if cursor else 6)
            listed += [entry["key"].encode() if entry["key"] else
                       base64.b64decode(entry["key_base64"]) for entry in page["keys"]]
        self.assertCountEqual(listed, keys)
        for bad in ("limit=0", "limit=1001", "cursor=!", "cursor=AAAA", "prefix=" + "p" * 1025):
            self.assert_error(call("GET", f"{NS}/keys?{bad}"), 400, "BAD_ARGUMENT")
