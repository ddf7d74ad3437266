"""Raw values under /v1/namespaces/{ns}/keys/{key}."""
import concurrent.futures
import json
import os
import urllib.parse

from api import KEYS, MIB, Case, call, sherd

LARGE = os.urandom(9 * MIB + 1)


def chunks(data):
    return (data[at:at + 70001] for at in range(0, len(data), 70001))


class Values(Case):
    def test_life_of_a_value(self):
        url = KEYS + "life"
        given = {"Content-Type": "text/html", "Sherd-Meta-Owner": "Ada L."}
        etag = self.ok("PUT", url + "?ttl=100", b"<p>", given).headers["ETag"]
        for method, body in (("GET", b"<p>"), ("HEAD", b"")):
            reply = self.ok(method, url)
            self.assertEqual(reply.body, body)
            for name, value in {**given, "ETag": etag, "Content-Length": "3"}.items():
                self.assertEqual(reply.headers[name], value)
            self.assertIn(int(reply.headers["Sherd-TTL"]), range(40, 101))
            self.assertEqual(reply.headers["X-Content-Type-Options"], "nosniff")
            self.assertIn("sandbox", reply.headers["Content-Security-Policy"])
        self.ok("DELETE", url)
        for method in ("GET", "DELETE"):
            self.assert_error(call(method, url), 404, "NOT_FOUND")

    def test_a_write_keeps_the_expiry_and_the_attributes(self):
        url = KEYS + "kept"
        given = {"Content-Type": "text/csv", "Sherd-Meta-Owner": "Ada"}
        match = {"If-Match": self.ok("PUT", url + "?ttl=900", b"old", given).headers["ETag"]}
        for query, headers in (("keep=ttl", {}), ("keep=ttl", {"If-Match": "*"}),
                               ("keep=all", match), ("keep=ttl&ttl=5", match),
                               ("keep=attributes", {**match, **given})):
            self.assert_error(call("PUT", f"{url}?{query}", b"", headers), 400, "BAD_ARGUMENT")
        for value in (LARGE, b"new"):
            stale = match
            written = self.ok("PUT", url + "?keep=ttl,attributes", value, match)
            match = {"If-Match": written.headers["ETag"]}
            reply = self.ok("HEAD", url)
            self.assertEqual({name: reply.headers[name] for name in given}, given)
            self.assertIn(int(reply.headers["Sherd-TTL"]), range(700, 901))
        self.assert_error(call("PUT", url + "?keep=ttl", b"", stale), 412, "CONDITION_FAILED")
        self.assertEqual(self.ok("GET", url).body, b"new")

    def test_a_key_may_be_in_the_query(self):
        self.ok("PUT", KEYS + "?key=..", b"dots")
        self.assertEqual(self.ok("GET", KEYS + "%2e%2e").body, b"dots")
        self.assert_error(call("GET", KEYS + "a?key=.."), 400, "BAD_ARGUMENT", "both")
        self.ok("DELETE", KEYS + "?key=..")
        self.assert_error(call("GET", KEYS + "?key=.."), 404, "NOT_FOUND")

    def test_keys_are_any_bytes(self):
        key = b"a/../b+ \0\xff?%/"
        self.ok("PUT", KEYS + urllib.parse.quote(key, safe="/+"), b"")
        self.assertEqual(self.ok("GET", KEYS + urllib.parse.quote(key, safe="")).body, b"")
        self.assertTrue(self.ok("GET", "/cache?key=" + urllib.parse.quote_plus(key)).json["found"])
        self.assertEqual(call("GET", KEYS + "a/../b+%20").status, 404)
        self.ok("PUT", KEYS + "%ff" * 1024, b"")
        for bad in ("", "%00a", "%", "%zz", "k" * 1025, "k?tll=1", "k?ttl=-1", "k?ttl=1&ttl=2"):
            self.assert_error(call("PUT", KEYS + bad, b"v"), 400, "BAD_ARGUMENT")

    def test_namespaces_have_their_own_keys_and_rules(self):
        url = "/v1/namespaces/small/keys/own"
        self.ok("PUT", url, b"x" * 1000)
        self.assertIn(int(self.ok("GET", url).headers["Sherd-TTL"]), range(3500, 3601))
        self.assertEqual(call("GET", KEYS + "own").status, 404)
        for body in (b"x" * 1001, chunks(LARGE)):
            self.assert_error(call("PUT", url, body), 413, "TOO_BIG", "1000 bytes")
        self.assert_error(call("GET", "/v1/namespaces/none/keys/k"), 404, "NO_NAMESPACE")

    def test_attributes_never_break_a_header(self):
        sherd("set", "odd", "v", "--attr", "content-type=a\r\nX-Extra: 1", "--attr", "a b=c",
              "--attr", "line=a\nb", "--attr", "good=yes")
        headers = self.ok("GET", KEYS + "odd").headers
        self.assertEqual(headers["Content-Type"], "application/octet-stream")
        self.assertEqual([name for name in headers if "Meta" in name or name == "X-Extra"],
                         ["Sherd-Meta-good"])

    def test_limits_of_metadata(self):
        most = {f"Sherd-Meta-{i:02}": "v" * 120 for i in range(64)}
        self.ok("PUT", KEYS + "meta", b"", most)
        headers = self.ok("GET", KEYS + "meta").headers
        self.assertEqual({name: headers[name] for name in most}, most)
        for bad in ({**most, "Sherd-Meta-x": "v"}, {"Sherd-Meta-x": "v" * 8192},
                    {"Sherd-Meta-Redis-Type": "hash"}, {"Content-Encoding": "gzip"}):
            self.assert_error(call("PUT", KEYS + "meta", b"", bad), 400, "BAD_ARGUMENT")

    def test_sizes_and_ranges(self):
        for size in (10, 4 * MIB, 4 * MIB + 1, len(LARGE)):
            url, value = KEYS + f"sized{size}", LARGE[:size]
            for body in (value, chunks(value)):
                etag = self.ok("PUT", url, body, {"Content-Type": "a/b"}).headers["ETag"]
                reply = self.ok("GET", url)
                self.assertTrue(reply.body == value)
                self.assertEqual(reply.headers["ETag"], etag)
            head = self.ok("HEAD", url).headers
            self.assertEqual((head["Content-Length"], head["Content-Type"]), (str(size), "a/b"))
            for text, first, last in (("2-4", 2, 4), ("-3", size - 3, size - 1),
                                      (f"{size // 3}-{size * 2}", size // 3, size - 1)):
                reply = call("GET", url, None, {"Range": "bytes=" + text, "If-Range": etag})
                self.assertEqual(reply.status, 206)
                self.assertEqual(reply.headers["Content-Range"], f"bytes {first}-{last}/{size}")
                self.assertTrue(reply.body == value[first:last + 1])
            self.assert_error(call("GET", url, None, {"Range": f"bytes={size}-"}), 416, "BAD_RANGE")
            self.assertEqual(call("GET", url, None, {"If-None-Match": "W/" + etag}).status, 304)
        for ignored in ({"Range": "bytes=0-1,4-5"}, {"Range": "bytes=0-1", "If-Range": '"old"'}):
            self.assertEqual(self.ok("GET", KEYS + "sized10", None, ignored).body, LARGE[:10])

    def test_preconditions(self):
        url = KEYS + "conditional"
        self.assertEqual(call("PUT", url, b"0", {"If-Match": "*"}).status, 412)
        old = self.ok("PUT", url, b"1", {"If-None-Match": "*"}).headers["ETag"]
        new = self.ok("PUT", url, b"2", {"If-Match": '"other", ' + old}).headers["ETag"]
        for method in ("PUT", "DELETE"):
            for failing in ({"If-Match": old}, {"If-Match": "W/" + new}, {"If-None-Match": "*"},
                            {"If-None-Match": new}):
                self.assert_error(call(method, url, b"3", failing), 412, "CONDITION_FAILED")
            self.assert_error(call(method, url, b"3", {"If-Match": new[1:-1]}), 400, "BAD_ARGUMENT")
        self.assertEqual(call("GET", url, None, {"If-Match": old}).status, 412)
        self.assertEqual(self.ok("GET", url, None, {"If-None-Match": old}).body, b"2")
        self.ok("DELETE", url, None, {"If-Match": new})

    def test_precondition_holds_at_the_write_and_not_only_at_the_start(self):
        for value in (b"small", LARGE[:5 * MIB]):
            key = f"overtaken{len(value)}"
            condition = "If-None-Match: *"
            for _ in range(2):
                sock = self.begin_put(key, len(value), condition)
                condition = "If-Match: " + self.ok("PUT", KEYS + key, b"faster").headers["ETag"]
                sock.sendall(value)
                self.assert_error(self.reply_on(sock), 412, "CONDITION_FAILED")
                self.assertEqual(self.ok("GET", KEYS + key).body, b"faster")

    def test_one_of_competing_writers_wins(self):
        condition = {"If-Match": self.ok("PUT", KEYS + "race", b"").headers["ETag"]}
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            replies = pool.map(lambda i: call("PUT", KEYS + "race", str(i), condition), range(8))
            statuses = [reply.status for reply in replies]
        self.assertEqual(sorted(statuses), [204] + [412] * 7)
        self.assertEqual(int(self.ok("GET", KEYS + "race").body), statuses.index(204))

    def test_slow_download_outlasts_an_overwrite(self):
        def stored_mib():
            namespaces = json.loads(sherd("du", "--json"))["namespaces"]
            return next(n["stored_bytes"] for n in namespaces if n["name"] == "slow") // MIB

        sherd("ns", "create", "slow")
        keys, value = "/v1/namespaces/slow/keys/", LARGE * 3
        self.wait_until(lambda: call("PUT", keys + "unread", LARGE[:5 * MIB]).status == 204)
        self.ok("PUT", keys + "read", value)
        response = self.response_on(self.send_head("GET", keys + "read"))
        self.ok("PUT", keys + "read", b"new")
        self.ok("DELETE", keys + "unread")
        self.wait_until(lambda: stored_mib() <= 27)
        self.assertTrue(response.read() == value)
        self.wait_until(lambda: stored_mib() == 0)
        sherd("ns", "drop", "slow")

    def test_upload_that_is_cut_short_changes_nothing(self):
        self.ok("PUT", KEYS + "cut", b"before")
        for size in (1000, 6 * MIB):
            with self.begin_put("cut", size + 1) as sock:
                sock.sendall(LARGE[:size])
        self.wait_until(lambda: self.ok("GET", "/stats").json["buffered_bytes"] == 0)
        self.assertEqual(self.ok("GET", KEYS + "cut").body, b"before")
