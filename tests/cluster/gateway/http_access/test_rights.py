"""Every operation of the OpenAPI document, tried by every kind of user."""
import http.client
import json
import time

from api import KEYS, MIB, NS, PATHS, Case, call, connect, sherd
from people import WORK, add_writer, basic, issued, setting, signed

ADMINS = {"admin"}
WRITERS = ADMINS | {"writer", "gateway"}
READERS = WRITERS | {"reader", "password"}
TENANT = {"tenant"}  # it may write the keys of `default` that begin with mine/
USERS = READERS | TENANT | {"stranger"}
ANYBODY = None

# For each operation: the method, the target, the body, and who may. KEY stands for a key, and ID
# for an open transaction of the same user. The tenant may wherever KEY is one of its own.
ITEM = {"key": "KEY", "value": "v"}
NO_NODE = "/v1/nodes/9/"  # whoever may use these routes gets as far as 400 or 404
TABLE = {
    "getValue": [("GET", KEYS + "KEY", None, READERS)],
    "headValue": [("HEAD", KEYS + "KEY", None, READERS)],
    "getWhere": [("GET", NS + "/where/KEY", None, READERS)],
    "getAlloc": [("GET", NS + "/alloc/KEY", None, READERS)],
    "putValue": [("PUT", KEYS + "KEY", "v", WRITERS)],
    "deleteValue": [("DELETE", KEYS + "KEY", None, WRITERS)],
    "listKeys": [("GET", NS + "/keys?prefix=KEY", None, READERS)],
    "search": [("GET", NS + "/search?q=v&prefix=KEY", None, READERS)],
    "streamChanges": [("GET", NS + "/changes?prefix=KEY", None, READERS)],
    "batchGet": [("POST", NS + "/batch/get", {"keys": ["mine/0", "KEY"]}, READERS)],
    "batchPut": [("POST", NS + "/batch/put", {"items": [{**ITEM, "key": "mine/0"}, ITEM]}, WRITERS)],
    "transact": [
        ("POST", NS + "/transaction", {"conditions": [{"key": "KEY", "exists": True}]}, READERS),
        ("POST", NS + "/transaction", {"get": ["KEY"]}, READERS),
        ("POST", NS + "/transaction", {"get": ["mine/0"], "put": [ITEM]}, WRITERS),
        ("POST", NS + "/transaction", {"delete": ["KEY"]}, WRITERS),
    ],
    "cacheGet": [("GET", "/cache?key=KEY", None, READERS),
                 ("GET", "/cache?key=KEY&transaction_id=ID", None, READERS)],
    "cacheSet": [("POST", "/cache", ITEM, WRITERS),
                 ("POST", "/cache?transaction_id=ID", ITEM, WRITERS)],
    "startTransaction": [("POST", "/transaction/start", None, READERS | TENANT)],
    "commitTransaction": [("POST", "/transaction/commit?transaction_id=ID", None, READERS | TENANT)],
    "rollbackTransaction": [
        ("POST", "/transaction/rollback?transaction_id=ID", None, READERS | TENANT)],
    "refresh": [("POST", "/v1/namespaces/fetched/refresh/page", None, WRITERS)],
    "getRules": [("GET", NS + "/rules", None, READERS | TENANT)],
    "getBuckets": [("GET", NS + "/buckets", None, ADMINS)],
    "getNamespaces": [("GET", "/v1/namespaces", None, USERS)],
    "getStats": [("GET", "/stats", None, USERS)],
    "getNodes": [("GET", "/nodes", None, ADMINS)],
    "getStatus": [("GET", "/v1/status", None, USERS)],
    "getTop": [("GET", "/v1/top", None, USERS)],
    "getUsage": [("GET", "/v1/du", None, USERS)],
    "getRebalance": [("GET", "/v1/rebalance", None, USERS)],
    "whatIfStop": [("GET", "/v1/whatif/stop?nodes=0", None, ADMINS)],
    "whatIfLose": [("GET", "/v1/whatif/lose?nodes=0", None, ADMINS)],
    "whatIfDrain": [("GET", "/v1/whatif/drain?node=0", None, ADMINS)],
    "getContext": [("GET", "/context?last=60", None, USERS)],
    "listPools": [("GET", "/pools", None, ADMINS)],
    "getPool": [("GET", "/pools/default", None, ADMINS)],
    "createPool": [("PUT", "/pools/a", {"nodes": "0"}, ADMINS)],
    "setPool": [("PATCH", "/pools/default", {"policy": "rendezvous"}, ADMINS)],
    "removePool": [("DELETE", "/pools/a", None, ADMINS)],
    "getSession": [("GET", "/v1/session", None, USERS)],
    "openSession": [("POST", "/v1/session", None, USERS)],
    "endSession": [],  # It needs a session, with which gateway_control tries it.
    "createNamespace": [("PUT", "/v1/namespaces/a", {"kind": "cache"}, ADMINS)],
    "setNamespace": [("PATCH", "/v1/namespaces/a", {"quota": "1GiB"}, ADMINS)],
    "dropNamespace": [("DELETE", "/v1/namespaces/a", None, ADMINS)],
    "getSettings": [("GET", "/v1/settings", None, ADMINS)],
    "setSetting": [("PUT", "/v1/settings/log_level", {"value": "info"}, ADMINS)],
    "unsetSetting": [("DELETE", "/v1/settings/log_level", None, ADMINS)],
    **{verb + "Node": [("POST", NO_NODE + verb, None, ADMINS)]
       for verb in ("drain", "activate", "stop", "kill", "start")},
    "pauseRebalance": [("POST", "/v1/rebalance/pause", None, ADMINS)],
    "resumeRebalance": [("POST", "/v1/rebalance/resume", None, ADMINS)],
    "getAccounting": [("GET", "/v1/accounting", None, USERS)],
    "getQuote": [("GET", NS + "/quote?size=1", None, READERS | TENANT)],
    "listTenants": [("GET", "/v1/tenants", None, USERS)],
    # gateway_accounts tries these two as the users of tenants.
    "getTenant": [("GET", "/v1/tenants/acme", None, ADMINS)],
    "getStatement": [("GET", "/v1/tenants/acme/statement", None, ADMINS)],
    "addCredit": [("POST", "/v1/tenants/acme/credit", {"amount": 1}, ADMINS)],
    "settleTenant": [("POST", "/v1/tenants/acme/settle", None, ADMINS)],
    "settle": [("POST", "/v1/settle", None, ADMINS)],
    "getBlocks": [("GET", "/v1/ledger/blocks", None, ADMINS)],
    "getHealth": [("GET", "/health", None, ANYBODY)],
    "getOpenApi": [("GET", "/openapi.json", None, ANYBODY)],
}


def lines(headers):
    return [f"{name}: {value}" for name, value in headers.items()]


def status_of(method, target, body, headers):
    if "/changes" not in target:
        return call(method, target, body, headers).status
    connection = connect()
    connection.request(method, target, None, headers)
    with connection.getresponse() as response:
        connection.close()
        return response.status


def start_transaction(headers):
    return call("POST", "/transaction/start", None, headers).json.get("transaction_id", "none")


class Rights(Case):
    @classmethod
    def setUpClass(cls):
        cls.users = {name: issued(name) for name in USERS - {"password"}}
        cls.users["password"] = basic("reader", setting(WORK / "reader.key", "password"))
        cls.admin = cls.users["admin"]

    def wait_until_refused(self, headers):
        self.wait_until(lambda: call("GET", "/cache?key=k", None, headers).status == 401)

    def outsiders(self):
        revoked, revoked_password = add_writer("revoked")
        rotated, rotated_password = add_writer("rotated")
        for headers in (revoked, revoked_password, rotated, rotated_password):
            self.ok("GET", "/cache?key=k", None, headers)  # also right after `user add`
        sherd("user", "revoke", "revoked")
        sherd("user", "rotate", "rotated", "--out", WORK / "rotated-new.key")
        self.ok("GET", "/cache?key=k", None, issued("rotated"))
        for headers in (revoked, revoked_password, rotated, rotated_password):
            self.wait_until_refused(headers)
        return {"no token": {}, "revoked": revoked, "rotated": rotated}

    def attempt(self, row, key, headers, expected):
        method, target, body, _ = row
        if isinstance(body, dict):
            body = json.loads(json.dumps(body).replace("KEY", key))
        if "=ID" in target:
            target = target.replace("=ID", "=" + start_transaction(headers))
        status = status_of(method, target.replace("KEY", key), body, headers)
        self.assertIn(status, expected)
        if status < 300 and (method == "DELETE" or "delete" in (body or ())):
            self.ok("PUT", KEYS + key, "v", self.admin)

    def test_table_has_every_operation(self):
        described = [operation["operationId"] for item in PATHS.values()
                     for method, operation in item.items() if method != "parameters"]
        self.assertCountEqual(described, TABLE)

    def test_table(self):
        people = {**self.users, **self.outsiders()}
        for key in ("theirs/1", "mine/1"):
            self.ok("PUT", KEYS + key, "v", self.admin)
        for row in (row for rows in TABLE.values() for row in rows):
            for name, headers in people.items():
                with self.subTest(row=row[:3], user=name):
                    may = row[3] is ANYBODY or name in row[3]
                    refusal = (403,) if name in USERS else (401,)
                    admitted = (400, 404) if NO_NODE in row[1] else (200, 204)
                    self.attempt(row, "theirs/1", headers, admitted if may else refusal)
                    if name in TENANT and "KEY" in str(row):
                        self.attempt(row, "mine/1", headers, (200, 204))
        self.assertGreater(self.ok("GET", "/stats", None, self.admin).json["refusals"], 100)

    def test_refused_batch_changes_nothing(self):
        items = [{"key": key, "value": "v"} for key in ("mine/refused", "theirs/refused")]
        reply = call("POST", NS + "/batch/put", {"items": items}, self.users["tenant"])
        self.assert_error(reply, 403, "DENIED")
        for item in items:
            self.assertEqual(call("GET", KEYS + item["key"], None, self.admin).status, 404)

    def test_refusal_comes_before_the_body_and_offers_no_basic(self):
        sock = self.send_head("PUT", KEYS + "k", f"Content-Length: {MIB}", "Expect: 100-continue")
        reply = self.reply_on(sock)
        self.assert_error(reply, 401, "UNAUTHORIZED")
        self.assertEqual(reply.headers.get_all("WWW-Authenticate"), ['Bearer realm="sherd"'])

    def test_bad_passwords(self):
        for headers in (basic("reader", "wrong"), basic("reader", ""), basic("", ""),
                        {"Authorization": "Basic !"}, {"Authorization": "Digest x"}):
            self.assert_error(call("GET", "/stats", None, headers), 401, "UNAUTHORIZED")

    def test_namespaces(self):
        stranger = self.users["stranger"]
        self.ok("PUT", "/v1/namespaces/other/keys/k", "v", stranger)
        self.assert_error(call("GET", "/v1/namespaces/missing/keys", None, stranger), 403, "DENIED")
        self.assertEqual(call("GET", "/v1/namespaces/other/keys/mine/1", None,
                              self.users["tenant"]).status, 403)

    def test_tenant_sees_only_its_own_keys(self):
        for key in ("mine/seen", "mind", "theirs/unseen"):
            self.ok("PUT", KEYS + key, "v", self.admin)
        for query in ("", "?prefix=min"):
            page = self.ok("GET", NS + "/keys" + query, None, self.users["tenant"]).json
            stream = self.open_stream(self.users["tenant"], query)
            events = [json.loads(line[5:]) for line in iter(stream.readline, b"event: ready\n")
                      if line.startswith(b"data:")]
            for keys in ({item["key"] for item in items} for items in (page["keys"], events)):
                self.assertIn("mine/seen", keys)
                self.assertEqual([key for key in keys if not key.startswith("mine/")], [])

    def test_transaction_belongs_to_its_user(self):
        query = "?transaction_id=" + start_transaction(self.users["writer"])
        self.ok("POST", "/cache" + query, ITEM, self.users["writer"])
        for method, target in (("GET", f"/cache{query}&key=KEY"),
                               ("POST", "/transaction/commit" + query),
                               ("POST", "/transaction/rollback" + query)):
            self.assert_error(call(method, target, None, self.admin), 404, "NOT_FOUND")
        self.ok("POST", "/transaction/commit" + query, None, self.users["writer"])

    def test_any_host_but_no_other_origin(self):
        headers = {**self.admin, "Host": "cache.example"}
        self.ok("GET", "/cache?key=k", None, {**headers, "Origin": "https://cache.example"})
        reply = call("GET", "/cache?key=k", None, {**headers, "Origin": "https://other.example"})
        self.assert_error(reply, 403, "FORBIDDEN_ORIGIN")

    def open_stream(self, headers, query=""):
        response = self.response_on(self.send_head("GET", NS + "/changes" + query, *lines(headers)))
        self.assertEqual(response.status, 200)
        return response

    def assert_signed_out(self, stream):
        self.assertTrue(stream.read().endswith(b'event: end\ndata: {"cause": "signed_out"}\n\n'))

    def test_stream_ends_with_its_token(self):
        self.assert_signed_out(self.open_stream(signed(exp=time.time() - 1)))  # within the leeway

    def test_revocation_ends_what_is_under_way(self):
        token, _ = add_writer("leaver")
        size = 24 * MIB  # more than the sockets can hold
        self.ok("PUT", KEYS + "large", bytes(size), token)
        stream = self.open_stream(token)
        download = self.response_on(self.send_head("GET", KEYS + "large", *lines(token)))
        uploads = {size: self.begin_put("late", size, *lines(token)) for size in (1, 5 * MIB)}

        sherd("user", "revoke", "leaver")
        self.assert_signed_out(stream)
        self.assertRaises(http.client.IncompleteRead, download.read)
        for size, sock in uploads.items():
            sock.sendall(bytes(size))
            self.assert_error(self.reply_on(sock), 401, "UNAUTHORIZED")
        self.assertEqual(call("GET", KEYS + "late", None, self.admin).status, 404)
