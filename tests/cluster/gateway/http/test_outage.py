"""What clients are told while nodes are down."""
from api import KEYS, Case, call, sherd


class Outage(Case):
    def test_nodes_go_down(self):
        self.ok("PUT", KEYS + "survivor", b"v")
        sherd("cluster", "kill", "5")
        nodes = self.ok("GET", "/nodes").json["nodes"]
        self.assertEqual([node["id"] for node in nodes if not node["up"]], [5])
        self.assertEqual(self.ok("GET", KEYS + "survivor").body, b"v")
        for node in "43":
            sherd("cluster", "kill", node)
        reply = call("PUT", KEYS + "survivor", b"w")
        self.assertIn((reply.status, reply.json["error"]["code"]),
                      ((503, "NO_QUORUM"), (503, "TIMEOUT"), (504, "UNCERTAIN")))
