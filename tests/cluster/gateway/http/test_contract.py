"""The OpenAPI document. This runs after the other tests, whose replies api.py has checked."""
import json
import pathlib

from api import PATHS, Case, succeeded, validate

OPENAPI_SCHEMA = pathlib.Path("/usr/share/openapi-specification/schemas/v3.0/schema.json")


class Contract(Case):
    def test_a_gateway_reports_its_health(self):
        self.assertEqual(self.ok("GET", "/health").body, b"")

    def test_document_is_valid(self):
        validate(self.ok("GET", "/openapi.json").json, json.loads(OPENAPI_SCHEMA.read_text()))

    def test_each_operation_was_checked(self):
        described = [operation["operationId"] for item in PATHS.values()
                     for method, operation in item.items() if method != "parameters"]
        self.assertCountEqual(described, succeeded)
