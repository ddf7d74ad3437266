"""Where a value is, and where a write would go."""
from api import KEYS, NS, Case, call


class Where(Case):
    def test_a_value_lies_where_it_was_to_go(self):
        self.assert_error(call("GET", NS + "/where/located"), 404, "NOT_FOUND")
        planned = self.ok("GET", NS + "/alloc/located").json
        self.ok("PUT", KEYS + "located", "v")
        found = self.ok("GET", NS + "/where/located").json
        self.assertEqual([slot["node"] for slot in found["slots"]],
                         [slot["node"] for slot in planned["slots"]])
        self.assertEqual({slot["level"] for slot in found["slots"]} - {None}, {"memory"})

    def test_what_a_large_value_survives_is_unknown(self):
        self.ok("PUT", KEYS + "located-large", b"x" * 5000000)
        self.assertIsNone(self.ok("GET", NS + "/where/located-large").json["survives"])
