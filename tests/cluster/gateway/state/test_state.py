"""/v1/status, top, du, rebalance and whatif. The class Outage stops nodes, so it runs last."""
import concurrent.futures
import json
import os
import subprocess
import time

from api import KEYS, Case, call, sherd
from people import issued

HIDDEN = "/v1/namespaces/hidden/keys/"
ADMIN, LIMITED, TENANT = map(issued, ("admin", "limited", "tenant"))


def printed(*arguments):
    try:
        text = sherd(*arguments, "--json")
    except subprocess.CalledProcessError as unhealthy:
        text = unhealthy.stdout
    return {name: value for name, value in json.loads(text).items()
            if name not in ("outcome", "exit_code", "error")}


class State(Case):
    def get(self, path, user=ADMIN):
        return self.ok("GET", "/v1/" + path, None, user).json

    def wait_for_level(self, level):
        try:
            self.wait_until(lambda: self.get("status")["verdict"]["level"] == level, 60)
        except AssertionError:
            self.fail(f'not {level}: {self.get("status")["problems"]}, '
                      f'and the command line says {printed("status")["problems"]}')


class Healthy(State):
    def setUp(self):
        for keys in (KEYS, HIDDEN):
            self.ok("PUT", keys + "big", bytes(range(256)) * 1000, ADMIN)
        self.wait_for_level("healthy")

    def test_status_is_that_of_the_command_line_without_its_secrets(self):
        status, shown = self.get("status", LIMITED), printed("status", "--wait", "30")
        for name in ("healthy", "problems", "verdict", "next_steps"):
            self.assertEqual(status[name], shown[name])
        self.assertEqual([node["zone"] for node in status["nodes"]],
                         [node["zone"] for node in shown["nodes"]])
        self.assertEqual(status["keeper"]["node"], shown["keeper"]["node"])
        self.assertNotIn(shown["cluster"]["id"], json.dumps(status))

    def test_space_and_rebalance_are_those_of_the_command_line(self):
        self.wait_until(lambda: self.get("du")["namespaces"] == printed("du")["namespaces"])
        self.assertGreater(self.get("du")["total"]["stored_bytes"], 0)
        self.wait_until(lambda: self.get("rebalance") == printed("rebalance", "status"))

    def test_a_limited_user_sees_only_its_namespaces(self):
        self.ok("PUT", HIDDEN + "filler", os.urandom(2 << 20), ADMIN)
        sherd("ns", "set", "hidden", "--quota", "1M")
        self.addCleanup(sherd, "ns", "set", "hidden", "--quota", "1G")
        self.wait_until(lambda: self.get("status")["at_quota"] == ["hidden"])
        self.assertIn("hidden", str(self.get("status")["warnings"]))
        for path in ("status", "top", "du", "rebalance"):
            self.assertNotIn("hidden", json.dumps(self.get(path, LIMITED)))
        usage = self.get("du", LIMITED)
        self.assertEqual(usage["total"]["held_bytes"], usage["namespaces"][0]["held_bytes"])

    def test_rates_and_hot_keys_follow_the_rights(self):
        def has_seen_the_load():
            for _ in range(20):
                self.ok("GET", HIDDEN + "big", None, ADMIN)
            tops[:] = [self.get("top", user) for user in (ADMIN, LIMITED, TENANT)]
            return (len({top["time_ms"] for top in tops}) == 1 and tops[0]["hit_ratio"] == 1 and
                    any(row["ns"] == "hidden" for row in tops[0]["hot_keys"]))

        tops = []
        self.wait_until(has_seen_the_load)
        self.assertGreater(tops[0]["operations"][0]["p50_us"], 0)
        self.assertLess(tops[1]["per_second"], tops[0]["per_second"])
        self.assertNotIn("hidden", json.dumps(tops[1]))
        self.assertEqual(tops[2]["hot_keys"], [])

    def test_many_clients_share_few_surveys(self):
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            surveys = set(pool.map(lambda _: self.get("top")["time_ms"], range(128)))
        self.assertLessEqual(len(surveys), (time.monotonic() - began) / 0.8 + 2)

    def test_forecasts_are_those_of_the_command_line(self):
        zone = self.get("status")["nodes"][1]["zone"]
        for path, words in (("stop?nodes=1", ("stop", "1")), ("lose?nodes=1,2", ("lose", "1,2")),
                            ("stop?zone=" + zone, ("stop", "--zone", zone))):
            forecast = self.get("whatif/" + path)
            self.assertEqual(forecast.pop("summary").startswith("safe"), forecast["safe"])
            self.assertEqual(forecast, printed("whatif", *words))
        self.assertIn("data would be lost", self.get("whatif/lose?nodes=1,2")["summary"])

    def test_bad_questions(self):
        for query in ("stop", "stop?nodes=", "stop?nodes=1,", "stop?nodes=-1", "stop?nodes=256",
                      "lose?nodes=1x", "lose?zone=a%00", "lose?nodes=" + "1," * 1500 + "1",
                      "drain", "drain?node=x", "drain?nodes=1"):
            self.assert_error(call("GET", "/v1/whatif/" + query, None, ADMIN), 400, "BAD_ARGUMENT")
        for query in ("stop?nodes=4", "lose?zone=nowhere", "drain?node=4"):
            self.assert_error(call("GET", "/v1/whatif/" + query, None, ADMIN), 404, "NOT_FOUND")


class Outage(State):
    def test_a_drain_is_foreseen(self):
        drain = self.get("whatif/drain?node=3")
        self.assertFalse(drain["possible"])
        self.assertIn("'hidden' needs 4 nodes", drain["summary"])
        sherd("ns", "drop", "hidden", "--yes")
        self.wait_until(lambda: self.get("whatif/drain?node=3")["slots"] ==
                        self.get("status")["nodes"][3]["slots"])
        drain = self.get("whatif/drain?node=3")
        self.assertTrue(drain["possible"])
        self.assertGreater(drain["bytes"], 0)

    def test_nodes_die_and_come_back(self):
        sherd("cluster", "kill", "3")
        self.wait_for_level("needs_action")
        status = self.get("status")
        self.assertRegex(str(status["problems"]), "node 3 [^ ]+ does not answer")
        self.assertTrue(status["next_steps"])
        self.assertEqual(self.get("top")["nodes"][3], {"id": 3, "state": "down"})
        self.assertFalse(self.get("du")["total"]["exact"])
        for node in "012":
            sherd("cluster", "kill", node)
        self.wait_until(lambda: all(n["state"] == "down" for n in self.get("status")["nodes"]))
        self.assertEqual(self.get("status")["verdict"]["level"], "unavailable")
        for path in ("top", "du", "rebalance", "whatif/stop?nodes=1"):
            self.assert_error(call("GET", "/v1/" + path, None, ADMIN), 503, "NO_QUORUM")
        sherd("cluster", "start")
        self.wait_for_level("healthy")
