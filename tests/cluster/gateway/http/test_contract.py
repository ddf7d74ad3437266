"""The OpenAPI document. This runs after the other tests, whose replies api.py has checked."""
import json
import os
import pathlib

from api import PATHS, Case, call, sherd, succeeded, validate

OPENAPI_SCHEMA = pathlib.Path("/usr/share/openapi-specification/schemas/v3.0/schema.json")


class Contract(Case):
    def test_a_gateway_reports_its_health(self):
        self.assertEqual(self.ok("GET", "/health").body, b"")

    def test_a_gateway_reports_the_state_of_the_cluster(self):
        for path in ("status", "top", "du", "whatif/stop?nodes=0", "whatif/lose?nodes=0"):
            self.assertTrue(self.ok("GET", "/v1/" + path).json["nodes"])
        for path in ("rebalance", "whatif/drain?node=0"):
            self.assertTrue(self.ok("GET", "/v1/" + path).json["slots"])

    def test_a_gateway_reports_the_context_of_the_nodes(self):
        self.assertTrue(self.ok("GET", "/context").json["nodes"])

    def test_a_namespace_lists_its_buckets(self):
        self.assertEqual(self.ok("GET", "/v1/namespaces/default/buckets").json, {"buckets": []})

    def test_a_namespace_shows_its_origin_and_refreshes_a_key(self):
        folder = pathlib.Path(os.environ["HTTP_ORIGIN"])
        path = "/v1/namespaces/fetched"
        sherd("ns", "create", "fetched", "--origin", f"file://{folder}")
        rules = self.ok("GET", path + "/rules").json
        self.assertEqual((rules["origin"], rules.pop("unwritten")), (f"file://{folder}", 0))
        self.assertIn(rules, self.ok("GET", "/v1/namespaces").json["namespaces"])
        for text in (b"old", b"new"):
            (folder / "page").write_bytes(text)
            self.ok("POST", path + "/refresh/page")
            self.assertEqual(self.ok("GET", path + "/keys/page").body, text)
        self.assert_error(call("POST", "/v1/namespaces/default/refresh/page"), 400, "UNSUPPORTED")

    def test_a_searchable_namespace_finds_a_word(self):
        path = "/v1/namespaces/searched"
        sherd("ns", "create", "searched", "--search", "on")
        self.ok("PUT", path + "/keys/fruit", "a red apple")
        self.wait_until(lambda: self.ok("GET", path + "/search?q=apple").json["hits"])
        self.ok("PUT", path + "/keys/fruit", "a pear")
        self.assertEqual(self.ok("GET", path + "/search?q=apple").json["hits"], [])

    def test_document_is_valid(self):
        validate(self.ok("GET", "/openapi.json").json, json.loads(OPENAPI_SCHEMA.read_text()))

    def test_each_operation_was_checked(self):
        elsewhere = {"control", "accounting"}  # gateway_control and gateway_accounts check those
        described = [operation["operationId"] for item in PATHS.values()
                     for method, operation in item.items() if method != "parameters"
                     and elsewhere.isdisjoint(operation.get("tags", ()))]
        self.assertCountEqual(described, succeeded)
