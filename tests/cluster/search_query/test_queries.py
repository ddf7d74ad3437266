"""Queries, pages, outdated values and rights, at one gateway."""
import json
import os

from api import PORT, call, sherd
from people import WORK
from searching import ADMIN, SearchCase, add_user, keys_of


class Queries(SearchCase):
    def test_syntax(self):
        self.put_all({"a": "a red apple", "b": "Apples are not always red", "c": "Crème brûlée",
                      "j": json.dumps({"title": "caf\u00e9 menu", "tags": ["red"], "year": 1999})})
        self.put("binary", b"red\x00\xff")
        self.wait_for("red", "abj")
        for q, keys in {"red AND apple*": "ab", "red apple": "a", '"red apple"': "a",
                        '"apple red"': "", "CREME": "c", "brûl*": "c", "cafe": "j", "1999": "j",
                        "title": "", "u00e9": "", "red NOT apple*": "j",
                        "(creme OR menu) NOT red": "c"}.items():
            self.assertEqual(self.found(q), list(keys), q)

    def test_a_snippet_is_text_in_parts(self):
        self.put(b"odd\xff", "<b>é</b> très rouge")
        self.wait_until(lambda: self.hits("tres"))
        [hit] = self.hits("tres")
        self.assertEqual((hit["key"], hit["key_base64"], hit["size"]), (None, "b2Rk/w==", 21))
        self.assertEqual([(part["text"], part["match"]) for part in hit["snippet"]],
                         [("<b>é</b> ", False), ("très", True), (" rouge", False)])
        self.assertEqual(self.cli(0, "tres").stdout, "odd\\xff\t<b>é</b> très rouge\n")

    def test_pages_are_ranked_and_complete(self):
        values = {f"k{i}": "pear " + "filler " * (i % 30) for i in range(250)}
        self.put_all(values)
        self.wait_for("pear", values)
        whole = self.hits("pear")
        self.assertEqual(self.hits("pear", limit=7), whole)
        scores = [hit["score"] for hit in whole]
        self.assertEqual(scores, sorted(scores, reverse=True))
        self.assertEqual(values[whole[0]["key"]], "pear ")
        first = json.loads(self.cli(0, "pear", "--json", "--limit", "130").stdout)
        done = self.cli(0, "pear", "--json", "--limit", "999", "--cursor", first["cursor"])
        rest = json.loads(done.stdout)
        self.assertEqual((first["hits"], rest["hits"], rest["cursor"]),
                         (whole[:130], whole[130:], None))

    def test_mistakes_are_named(self):
        self.wait_for("x", [])
        for q, cause in {"": "1 to 1024 bytes", "a" * 1025: "1 to 1024 bytes", '"red': "quotation",
                         "red AND": "after it", "(red": "parenthesis", "*": "*",
                         b"\xff": "UTF-8"}.items():
            self.assert_error(self.ask(q), 400, "BAD_QUERY", cause)
        for cursor in ("?", "x", "s.s", "abc", "a" * 500):
            self.assert_error(self.ask("red", cursor=cursor), 400, "BAD_CURSOR")
        self.assert_error(self.ask("red", limit=101), 400, "BAD_ARGUMENT", "limit")
        self.assert_error(self.ask("red", share="2/2"), 409, "WRONG_SHARE")
        self.assertIn("quotation", self.cli(2, '"red').stderr)
        self.assertIn("URL", self.cli(2, "red", url="localhost").stderr)

    def test_turning_it_off_and_on(self):
        self.put("k", "plum")
        self.wait_for("plum", "k")
        sherd("ns", "set", self.ns, "--search", "off")
        self.wait_until(lambda: self.ask("plum").status == 409)
        sherd("ns", "set", self.ns, "--search", "on")
        self.assertEqual(self.cli(0, "plum", "--timeout", "60s").stdout, "k\tplum\n")


class OldValues(SearchCase):
    def test_overwritten_and_deleted(self):
        for i in range(10):
            self.put("k", f"word{i}")
            self.assertEqual(self.found(f"word{i - 1}"), [])
            self.wait_for(f"word{i}", "k")
        self.ok("DELETE", f"/v1/namespaces/{self.ns}/keys/k", None, ADMIN)
        self.assertEqual(self.found("word*"), [])

    def test_expired(self):
        self.put("stays", "fig")
        self.wait_for("fig", ["stays"])
        self.put("goes", "fig", "?ttl=4")
        self.wait_for("fig", ["goes", "stays"])
        path = f"/v1/namespaces/{self.ns}/keys/goes"
        self.wait_until(lambda: call("HEAD", path, None, ADMIN).status == 404)
        self.assertEqual(self.found("fig"), ["stays"])

    def test_evicted(self):
        self.ns = self.create("--kind", "cache", "--evict", "fifo", "--quota", "2MiB")
        old = {f"old{i}": "quince " * 1000 for i in range(20)}
        self.put_all(old)
        self.wait_for("quince", old)

        def is_evicted():
            self.put(os.urandom(8).hex(), os.urandom(30000))
            reply = self.ok("GET", f"/v1/namespaces/{self.ns}/keys?prefix=old", None, ADMIN)
            return not reply.json["keys"]

        self.wait_until(is_evicted, 60)
        self.assertEqual(self.found("quince"), [])


class Users(SearchCase):
    def test_each_finds_only_what_it_may_read(self):
        path, tenant = add_user("tenant", "--role", "reader", "--ns", self.ns, "--prefix", "mine/")
        other_path, other = add_user("other", "--role", "writer", "--ns", "default")
        values = {"mine/1": "lime and more words", **{f"theirs/{i}": "lime" for i in range(150)}}
        self.put_all(values)
        self.wait_for("lime", values)
        page = self.page("lime", user=tenant, limit=1)
        self.assertEqual((keys_of(page), page["cursor"]), (["mine/1"], None))
        self.assertEqual(self.found("lime", prefix="mine"), ["mine/1"])
        self.assert_error(self.ask("lime", user=tenant, prefix="theirs/"), 403, "DENIED")
        self.assert_error(self.ask("lime", user=other), 403, "DENIED")
        self.assert_error(self.ask("lime", user={}), 401, "UNAUTHORIZED")
        self.assertEqual(self.cli(0, "lime", credential=path).stdout,
                         "mine/1\tlime and more words\n")
        for credential, cause in ((other_path, "lacks the role"), (None, "--credential")):
            reply = json.loads(self.cli(3, "lime", "--json", credential=credential).stdout)
            self.assertEqual(reply["outcome"], "DENIED")
            self.assertIn(cause, reply["error"])

    def test_a_password_needs_tls_beyond_loopback(self):
        # 0.0.0.0 would reach this test's gateway, but is no loopback address.
        self.assertIn("clear text", self.cli(2, "lime", url=f"http://0.0.0.0:{PORT}").stderr)
        self.assertIn("missing.key", self.cli(6, "lime", credential=WORK / "missing.key").stderr)
