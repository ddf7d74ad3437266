"""The routes of accounting. Each test has tenants of its own."""
import json

from api import MIB, PATHS, Case, call, sherd, succeeded
from people import WORK, issued

ADMIN = issued("admin")


def add_tenant(name, *options):
    """Makes a tenant with a namespace and a user of the same name, and returns its headers."""
    sherd("ns", "create", name)
    sherd("user", "add", name, "--role", "writer", "--ns", name, "--out", WORK / f"{name}.key")
    sherd("tenant", "create", name, "--users", name, "--namespaces", name, *options)
    return issued(name)


def pay(name, headers=ADMIN, **body):
    return call("POST", f"/v1/tenants/{name}/credit", body, headers)


class Accounts(Case):
    def get(self, path, headers=ADMIN):
        return self.ok("GET", "/v1/" + path, None, headers).json

    def test_writes_get_402_until_the_tenant_pays(self):
        user, ns = add_tenant("poor"), "/v1/namespaces/poor"
        item = {"key": "k", "value": "v"}
        for method, path, body in (("PUT", "/keys/k", "v"), ("PUT", "/keys/k", bytes(5 * MIB)),
                                   ("POST", "/batch/put", {"items": [item]}),
                                   ("POST", "/transaction", {"put": [item, {**item, "key": "l"}]})):
            with self.subTest(path=path, size=len(body)):
                reply = call(method, ns + path, body, user)
                self.assert_error(reply, 402, "NO_CREDIT")
                self.assertNotIn("Retry-After", reply.headers)
        self.assertEqual(self.get("namespaces/poor/keys", user)["keys"], [])
        self.assertEqual(pay("poor", amount=5000).json["totals"]["paid_in"], 5000)
        self.ok("PUT", ns + "/keys/k", "v", user)
        self.wait_until(lambda: self.get("tenants/poor", user)["totals"]["charged"] >= 10)

    def test_a_user_sees_only_its_own_tenant(self):
        user = add_tenant("ours")
        add_tenant("theirs")
        self.assertEqual([t["name"] for t in self.get("tenants", user)["tenants"]], ["ours"])
        self.assertLessEqual({"ours", "theirs"}, {t["name"] for t in self.get("tenants")["tenants"]})
        self.assertEqual(self.get("tenants/ours/statement", user)["entries"], [])
        refusals = [call("GET", f"/v1/tenants/{name}{path}", None, user)
                    for name in ("theirs", "absent") for path in ("", "/statement")]
        self.assertEqual({(r.status, r.body) for r in refusals}, {(403, refusals[0].body)})
        self.assert_error(call("GET", "/v1/tenants/absent", None, ADMIN), 404, "NOT_FOUND")
        self.assert_error(pay("ours", user, amount=1), 403, "DENIED")
        self.assert_error(call("GET", "/v1/ledger/blocks", None, user), 403, "DENIED")
        self.assertNotIn("operator", self.get("accounting", user))
        self.assertIn("operator", self.get("accounting"))
        sherd("tenant", "set", "ours", "--users", "")
        self.assertIn(call("GET", "/v1/tenants/ours", None, user).status, (401, 403))

    def test_a_quote_follows_the_contract_and_the_code(self):
        user = add_tenant("quoted", "--price-write", "70")
        quote = self.get("namespaces/quoted/quote?size=1MiB&ttl=1h", user)
        self.assertEqual((quote["write"], quote["storage"], quote["total"]), (70, 1500, 1570))
        for code in ("1+2", "1%2B2"):
            quote = self.get(f"namespaces/default/quote?size=1048576&ttl=7200&code={code}")
            self.assertEqual((quote["write"], quote["storage"]), (10, 6000))
        for query in ("", "size=much", "size=1&ttl=soon", "size=1&code=4", "size=1%00",
                      "size=1&code=%ff", "size=" + "9" * 40):
            reply = call("GET", "/v1/namespaces/quoted/quote?" + query, None, user)
            self.assert_error(reply, 400, "BAD_ARGUMENT")

    def test_a_payment_counts_once_and_a_bad_one_never(self):
        add_tenant("payer")
        for amount in (7, "7"):
            self.assertEqual(pay("payer", amount=amount, reference="bill 1").json["balance"], 7)
        self.assert_error(pay("payer", amount=8, reference="bill 1"), 409, "CONFLICT")
        for amount in (None, 0, -1, 1.5, "1e3", True, "", "9" * 19, "9" * 30):
            with self.subTest(amount=amount):
                self.assertIn(pay("payer", amount=amount).status, (400, 409))
        self.assert_error(pay("payer", amount=1, note="x"), 400, "BAD_ARGUMENT", "note")
        self.assert_error(pay("absent", amount=1), 404, "NOT_FOUND")
        for name in ("", "%00", "%ff", "x" * 100):
            for verb in ("credit", "settle"):
                reply = call("POST", f"/v1/tenants/{name}/{verb}", '{"amount": 1}', ADMIN)
                self.assertIn(reply.status, (400, 404), (name, verb))
        _, port = self.start_gateway()
        reply = call("POST", "/v1/tenants/payer/credit", {"amount": 1}, ADMIN, port)
        self.assert_error(reply, 403, "READ_ONLY")
        self.assertEqual(self.ok("GET", "/v1/tenants/payer", None, ADMIN, port).json["balance"], 7)

    def test_a_statement_comes_in_pages(self):
        user = add_tenant("paged")
        for amount in range(1, 6):
            pay("paged", amount=amount)
        pages = [self.get("tenants/paged/statement?limit=2", user)]
        while pages[-1]["next"]:
            pages.append(self.get(f"tenants/paged/statement?limit=2&before={pages[-1]['next']}", user))
        self.assertGreaterEqual(len(pages), 3)
        self.assertEqual([(e["kind"], e["amount"]) for page in pages for e in page["entries"]],
                         [("pay_in", amount) for amount in range(5, 0, -1)])

    def test_settling_moves_the_earnings(self):
        add_tenant("host", "--nodes", "0")
        self.ok("PUT", "/v1/namespaces/default/keys/bulk", bytes(4 * MIB), ADMIN)
        self.wait_until(lambda: self.get("tenants/host")["earnings"] > 0, 120)
        [host] = self.ok("POST", "/v1/tenants/host/settle", None, ADMIN).json["tenants"]
        self.assertGreater(host["balance"], 0)
        self.assertEqual(host["earnings"], 0)
        everybody = self.ok("POST", "/v1/settle", None, ADMIN).json["tenants"]
        self.assertIn("host", [tenant["name"] for tenant in everybody])

    def test_the_blocks_form_the_chain_that_the_command_verifies(self):
        verified = json.loads(sherd("ledger", "verify", "--json"))
        blocks, page = [], {"next": 0}
        while (page := self.get(f"ledger/blocks?limit=3&from={page['next']}"))["blocks"]:
            blocks += page["blocks"]
        self.assertEqual([block["height"] for block in blocks], list(range(len(blocks))))
        self.assertEqual([b["previous"] for b in blocks[1:]], [b["hash"] for b in blocks[:-1]])
        self.assertEqual(blocks[verified["blocks"] - 1]["hash"], verified["head"])


class Contract(Case):
    """It runs last, because of its name."""

    def test_each_operation_was_checked(self):
        described = {operation["operationId"] for item in PATHS.values()
                     for method, operation in item.items()
                     if method != "parameters" and "accounting" in operation.get("tags", ())}
        self.assertEqual(described - succeeded, set())
