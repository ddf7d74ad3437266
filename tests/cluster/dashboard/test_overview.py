"""The overview, while a cluster fills, serves, loses nodes and recovers. The tests run in order."""
import os
import re

from browser import Case, add_user, local_cluster, sherd
from traffic import traffic

MIB = 1 << 20
SAVED = "[aria-label='Saved against 3 copies']"


def part(title):
    return f"section[aria-label='{title}']"


class Overview(Case):
    def legend(self, title, pattern):
        self.until(lambda: re.search(pattern, self.text(part(title) + " .legend")), pattern)

    def test_1_a_new_cluster_is_healthy_and_empty(self):
        self.sign_in()
        self.see("Healthy", ".health h2")
        self.see("4 of 4", part("Nodes that answer"))
        self.see("nothing is stored yet", SAVED)
        self.see("No reads in this period.", part("Hit ratio"))
        self.see("balanced", part("Rebalance"))
        self.check_looks("overview-empty")

    def test_2_the_saving_is_what_the_code_saves(self):
        sherd("ns", "create", "photos", "--code", "2+1")
        for number in range(8):
            sherd("-n", "photos", "set", number, "-", input=os.urandom(MIB))
        self.sign_in()
        self.see("8 MiB\n12 MiB with parity", part("Stored"))
        self.see("12 MiB\n50% less than 24 MiB", SAVED)
        self.see("8\nin 2 namespaces", part("Keys"))

    def test_3_a_limited_reader_sees_only_its_own_figures(self):
        add_user("tenant", "reader", "--ns", "default")
        self.sign_in("tenant")
        self.see("Healthy", ".health h2")
        self.see("0\nin 1 namespace", part("Keys"))
        self.assertEqual(self.all("main button"), [])

    def test_4_the_charts_follow_the_traffic(self):
        self.sign_in()
        with traffic():
            self.legend("Operations a second", r"get [1-9]")
            self.legend("Latency, 99th percentile", r"get [\d.]+ [µm]?s")
            self.legend("Hit ratio", r"[1-9]\d(\.\d)?%")
            self.until(lambda: all(line.get_attribute("d").count("L") >= 2 for line in self.all(
                ".chart .rule + .line")), "lines in the charts")
            self.assertEqual(len(self.all(".chart svg")), 4)
            self.check_looks("overview")
        self.legend("Operations a second", r"get 0\s")

    def recovery(self):
        return self.driver.execute_script(
            "return import('/dashboard/api.js').then((api) => api.get('/v1/status'))")["recovery"]

    def test_5_a_node_dies_and_is_rebuilt(self):
        sherd("config", "set", "recovery_rate", "64KiB")
        self.sign_in()
        self.see("Healthy", ".health h2")
        local_cluster("wipe", 3)
        self.see("3 of 4", part("Nodes that answer"))
        self.see("Node 3", ".health [data-key=Why]")
        self.find(".health [data-key='What to do'] code")
        self.assertNotIn("Healthy", self.text(".health h2"))
        self.see("known when all shards are counted", SAVED)
        self.check_looks("overview-down")

        local_cluster("start", 3)
        self.see("rebuilding", part("Repair"))
        self.find(part("Repair") + " .bar")
        self.check_looks("overview-rebuild")
        sherd("config", "unset", "recovery_rate")
        self.see("Healthy", ".health h2", seconds=120)
        self.see("idle", part("Repair"))
        self.see("% less than", SAVED)

    def test_6_a_drain_shows_as_a_rebalance(self):
        sherd("rebalance", "pause")
        sherd("node", "drain", 3, "--no-wait")
        self.sign_in()
        self.see("paused", part("Rebalance") + " .badge")
        self.find(part("Rebalance") + " .bar")
        # Node 3 is not simply up, and its rebuild of the last test has ended.
        self.until(lambda: self.recovery() == {"done": 0, "total": 0, "bytes_done": 0})
        self.check_looks("overview-rebalance")
        sherd("rebalance", "resume")
        self.see("balanced", part("Rebalance"), seconds=180)

    def test_7_a_cluster_without_nodes_is_unavailable(self):
        self.sign_in()
        self.find(".health")
        for node in range(4):
            local_cluster("kill", node)
        self.see("Unavailable", ".health h2")
        self.see("0 of 4", part("Nodes that answer"))
        self.find(".stale .charts")
        self.check_looks("overview-unavailable")
