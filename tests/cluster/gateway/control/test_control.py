"""Changes on a cluster with keys: what an administrator can do, and that nobody else can."""
import json

from api import KEYS, PATHS, PORT, Case, call, sherd, succeeded
from changes import CHANGES, FOREIGN_PAGES, shown, state
from people import CLUSTER, WORK, basic, issued, setting

ADMIN = issued("admin")


class AsAdministrator(Case):
    def do(self, method, target, body=None, port=PORT):
        return self.ok(method, target, body, ADMIN, port).json

    def refused(self, method, target, body, *error, port=PORT):
        self.assert_error(call(method, target, body, ADMIN, port), *error)


class Namespaces(AsAdministrator):
    def test_one_is_created_changed_and_dropped(self):
        path = "/v1/namespaces/pages"
        made = self.do("PUT", path, {"code": "1+1", "kind": "Cache", "evict": "lru", "search": True,
                                     "default_ttl": "1h", "max_value": 4096, "quota": None})
        sherd("ns", "create", "twin", "--code", "1+1", "--kind", "cache", "--evict", "lru",
              "--search", "on", "--default-ttl", "3600", "--max-value", "4KiB")
        self.assertEqual({**made, "name": "twin"}, shown("ns", "show", "twin"))
        self.do("PUT", path + "/keys/a", "value")
        self.refused("PUT", path, {}, 409, "CONFLICT", "there is a namespace")
        changed = self.do("PATCH", path, {"quota": "1G", "search": False})
        self.assertEqual(changed, {**made, "quota_bytes": 1 << 30, "search": False})
        self.assertEqual(self.do("DELETE", path), {"dropped": "pages"})
        self.refused("DELETE", path, None, 404, "NO_NAMESPACE")
        self.refused("PATCH", path, {"quota": 0}, 404, "NO_NAMESPACE")

    def test_bad_requests_change_nothing(self):
        before = shown("ns", "list")
        for body, text in (({"code": "four"}, "code must be"), ({"evict": "lru"}, "with kind cache"),
                           ({"size": 1}, "unknown"), ({"quota": -1}, "quota must be"),
                           ({"quota": [1]}, "quota must be"), ({"quota": 1.5}, "quota must be"),
                           ({"max_value": "2GiB"}, "max_value"), ({"min_shards": 9}, "2 to 3"),
                           ({"default_ttl": "5ms"}, "whole seconds"), ({"pool": "a\0b"}, "pool"),
                           ({"origin": "x" * 5000}, "origin"), ({"kind": "é" * 50}, "kind must be"),
                           ({"engine": "raft", "code": "1+1"}, "engine raft")):
            self.refused("PUT", "/v1/namespaces/bad", body, 400, "BAD_ARGUMENT", text)
        for name in ("A", "a%00b", "a" * 32, "%ff"):
            self.refused("PUT", "/v1/namespaces/" + name, {}, 400, "BAD_ARGUMENT", "1 to 31")
        self.refused("PUT", "/v1/namespaces/bad", {"pool": "none"}, 404, "NOT_FOUND", "pool")
        self.refused("PATCH", "/v1/namespaces/default", {}, 400, "BAD_ARGUMENT", "nothing")
        self.refused("PATCH", "/v1/namespaces/default", {"code": "1+1"}, 400, "BAD_ARGUMENT", "fixed")
        self.refused("DELETE", "/v1/namespaces/default", None, 400, "BAD_ARGUMENT", "dropped")
        for path in ("/v1/namespaces/", "/v1/namespaces/bad/"):
            self.refused("PUT", path, {}, 404, "NO_ROUTE")
        self.assertEqual(shown("ns", "list"), before)


class Settings(AsAdministrator):
    def rows(self, name):
        listing = self.do("GET", "/v1/settings")
        self.assertIn(name, [known["name"] for known in listing.pop("known")])
        self.assertEqual(listing, shown("config", "list"))
        return [(row["text"], row["source"], row["nodes"]) for row in listing["settings"]
                if row["name"] == name]

    def test_one_is_set_and_unset(self):
        path, before = "/v1/settings/scrub_rate", self.rows("scrub_rate")
        self.do("PUT", path, {"value": "7MiB"})
        self.assertEqual(self.do("PUT", "/v1/settings/Scrub-Rate?node=2", {"value": 1 << 20}),
                         {"name": "scrub_rate", "node": 2, "value": "1048576"})
        self.assertEqual(self.rows("scrub_rate"),
                         [("7MiB", "cluster", [0, 1, 3]), ("1MiB", "node", [2])])
        self.do("DELETE", path + "?node=2")
        self.do("DELETE", path)
        self.assertEqual(self.rows("scrub_rate"), before)

    def test_bad_requests(self):
        for target, body in (("nothing", {"value": "1"}), ("max_memory", {"value": "much"}),
                             ("max_memory", {}), ("max_memory", {"value": None}),
                             ("default_ttl?node=1", {"value": "1h"}), ("%ff", {"value": "1"}),
                             ("log_level?node=65535", {"value": "info"}),
                             ("replication_factor", {"value": 9})):
            self.refused("PUT", "/v1/settings/" + target, body, 400, "BAD_ARGUMENT")
        self.refused("PUT", "/v1/settings/log_level?node=9", {"value": "info"}, 404, "NOT_FOUND")


class Nodes(AsAdministrator):
    def is_up(self, node):
        return shown("node", "list")["nodes"][node]["up"]

    def test_a_node_is_drained_and_taken_back(self):
        self.assertEqual(self.do("POST", "/v1/rebalance/pause"), {"paused": True})
        self.assertTrue(shown("rebalance", "status")["paused"])
        self.assertEqual(self.do("POST", "/v1/nodes/3/drain")["state"], "draining")
        self.assertEqual(shown("node", "list")["nodes"][3]["state"], "draining")
        self.refused("POST", "/v1/nodes/2/drain", None, 409, "CONFLICT", "default")
        self.assertEqual(self.do("POST", "/v1/nodes/3/activate")["state"], "active")
        self.do("POST", "/v1/rebalance/resume")
        self.assertFalse(shown("rebalance", "status")["paused"])

    def test_a_node_is_stopped_killed_and_started(self):
        self.do("PUT", KEYS + "kept", "value")
        for verb, done in (("stop", "stopped"), ("kill", "killed")):
            self.assertEqual(self.do("POST", "/v1/nodes/3/" + verb)["state"], done)
            self.assertFalse(self.is_up(3))
            self.refused("POST", "/v1/nodes/3/" + verb, None, 409, "CONFLICT", "not running")
            self.assertEqual(self.ok("GET", KEYS + "kept", None, ADMIN).body, b"value")
            self.assertEqual(self.do("POST", "/v1/nodes/3/start")["state"], "started")
            self.refused("POST", "/v1/nodes/3/start", None, 409, "CONFLICT", "running already")
            sherd("status", "--wait", "60")

    def test_all_nodes_are_stopped_and_started(self):
        for verb in ("stop", "start"):
            for node in range(4):
                self.do("POST", f"/v1/nodes/{node}/{verb}")
        sherd("status", "--wait", "60")

    def test_only_the_number_of_a_node_is_taken(self):
        for verb in ("drain", "activate", "stop", "kill", "start"):
            self.refused("POST", "/v1/nodes/9/" + verb, None, 404, "NOT_FOUND")
            for node in ("--purge", "etcd-1", "1%20", "-1", "65536"):
                self.refused("POST", f"/v1/nodes/{node}/{verb}", None, 400, "BAD_ARGUMENT")

    def test_a_pool_is_created_and_removed(self):
        self.do("PUT", "/pools/fast", {"nodes": "0-2"})
        self.do("DELETE", "/pools/fast")


class Rights(AsAdministrator):
    def start_with_own_credential(self, *options):
        return self.start_gateway("--credential", CLUSTER / "gateway.key", *options)[1]

    def test_the_session_says_what_a_user_can_do(self):
        def session(headers):
            reply = self.ok("GET", "/v1/session", None, headers).json
            return [reply[name] for name in ("user", "role", "namespaces", "prefix", "can_write",
                                             "can_change", "can_control_nodes")]

        password = basic("admin", setting(CLUSTER / "admin.key", "password"))
        self.assertEqual(session(password), ["admin", "admin", None, "", True, True, True])
        self.assertEqual(session(issued("reader")),
                         ["reader", "reader", None, "", False, False, False])
        self.assertEqual(session(issued("tenant")),
                         ["tenant", "writer", ["default"], "mine/", True, False, False])
        self.assert_error(call("GET", "/v1/session"), 401, "UNAUTHORIZED")

    def test_a_user_lists_only_its_own_namespaces(self):
        self.do("PUT", "/v1/namespaces/private")
        for user, is_listed in (("reader", True), ("tenant", False)):
            listed = self.ok("GET", "/v1/namespaces", None, issued(user)).json["namespaces"]
            names = {namespace["name"] for namespace in listed}
            self.assertEqual(("default" in names, "private" in names), (True, is_listed))

    def test_other_users_and_other_pages_change_nothing(self):
        before = state()
        users = [issued(name) for name in ("reader", "writer", "tenant", "gateway")]
        for change in CHANGES:
            self.assert_error(call(*change), 401, "UNAUTHORIZED")
            for headers in users:
                self.assert_error(call(*change, headers), 403, "DENIED", "lacks the role admin")
            for headers in FOREIGN_PAGES:
                self.assert_error(call(*change, {**ADMIN, **headers}), 403, "FORBIDDEN_ORIGIN")
        self.assertEqual(state(), before)

    def test_a_gateway_without_the_credential_changes_nothing(self):
        port = self.start_with_own_credential()
        session = self.do("GET", "/v1/session", port=port)
        self.assertFalse(session["can_change"])
        for change in CHANGES:
            self.refused(*change, 403, "READ_ONLY", session["why_not"], port=port)

    def test_the_servers_check_the_credential(self):
        port = self.start_with_own_credential("--admin-credential", WORK / "writer.key")
        before = state()
        for change in CHANGES:
            if change[1].endswith(("/stop", "/kill", "/start")):
                self.refused(*change, 400, "UNSUPPORTED", "cluster up", port=port)
            elif change[0] != "DELETE":
                self.refused(*change, 403, "DENIED", "--admin-credential", port=port)
        self.assertEqual(state(), before)

    def test_an_administrator_who_is_revoked_during_a_request_changes_nothing(self):
        sherd("user", "add", "second", "--role", "admin", "--out", WORK / "second.key")
        second, body = issued("second"), json.dumps({"kind": "cache"}).encode()
        sock = self.send_head("PUT", "/v1/namespaces/late", f"Content-Length: {len(body)}",
                              "Expect: 100-continue", "Authorization: " + second["Authorization"])
        expected = b"HTTP/1.1 100 Continue\r\n\r\n"
        self.assertEqual(sock.recv(len(expected)), expected)
        sherd("user", "revoke", "second")
        self.wait_until(lambda: call("GET", "/v1/session", None, second).status == 401)
        sock.sendall(body)
        self.assert_error(self.reply_on(sock), 401, "UNAUTHORIZED")


class Sessions(Case):
    def open(self, headers):
        token = self.ok("POST", "/v1/session", None, headers).json["token"]
        return {"Authorization": "Bearer " + token}

    def test_one_has_the_users_rights_until_it_is_ended(self):
        session, other = self.open(ADMIN), self.open(ADMIN)
        self.assertEqual(self.ok("GET", "/v1/session", None, session).json["user"], "admin")
        self.assert_error(call("POST", "/v1/session", None, session), 400, "BAD_ARGUMENT")
        self.assert_error(call("DELETE", "/v1/session", None, ADMIN), 400, "BAD_ARGUMENT")
        stream = self.response_on(self.send_head("GET", "/v1/namespaces/default/changes?prefix=no",
                                                 "Authorization: " + session["Authorization"]))
        self.ok("DELETE", "/v1/session", None, session)
        self.assert_error(call("GET", "/v1/settings", None, session), 401, "UNAUTHORIZED", "ended")
        self.assertIn(b"signed_out", stream.read())
        self.ok("GET", "/v1/settings", None, other)

    def test_a_user_displaces_only_its_own_and_loses_them_when_revoked(self):
        sherd("user", "add", "many", "--role", "reader", "--out", WORK / "many.key")
        admins, many = self.open(ADMIN), issued("many")
        first, *rest = [self.open(many) for _ in range(33)]
        self.assertEqual([call("GET", "/v1/session", None, session).status
                          for session in (admins, first, rest[0])], [200, 401, 200])
        self.assert_error(call("GET", "/v1/settings", None, rest[0]), 403, "DENIED")
        sherd("user", "revoke", "many")
        self.wait_until(lambda: call("GET", "/v1/session", None, rest[0]).status == 401)


def tearDownModule():
    described = {operation["operationId"] for item in PATHS.values()
                 for method, operation in item.items()
                 if method != "parameters" and "control" in operation.get("tags", ())}
    assert described and described <= succeeded, described - succeeded
