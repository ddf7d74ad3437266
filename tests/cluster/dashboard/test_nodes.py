"""The page of nodes."""
# cluster: --secure --nodes 4 --code 1+2 --zones 2
import json

from selenium.webdriver.common.keys import Keys

from browser import Case, add_user, local_cluster, sherd

# Makes the page see each of the four nodes 16 times, in eight zones. One has a zone with markup.
MULTIPLY = """
const real = window.fetch;
window.fetch = async (url, options) => {
  const reply = await (await real(url, options)).json();
  if (reply.nodes) reply.nodes = Array.from({length: 64}, (_, id) =>
    ({...reply.nodes[id % 4], id, zone: id < 63 ? `rack-${id >> 3}` : "<img src=x>"}));
  return Response.json(reply);
};"""


def tile(node, state=None):
    return f".node[data-key='{node}']" + (f"[data-state='{state}']" if state else "")


def member(node):
    return json.loads(sherd("node", "list", "--json"))["nodes"][node]


def setUpModule():
    add_user("rita", "reader")
    for i in range(20):
        sherd("set", f"key-{i}", "-", input=b"x" * 50000)


class Nodes(Case):
    def setUp(self):
        super().setUp()
        sherd("status", "--wait", "2min")

    def start_nodes(self, *nodes):
        """By keyboard: the first start moves the other buttons, and a mouse could miss them."""
        for node in nodes:
            self.until(lambda: [button.send_keys(Keys.ENTER)
                                for button in self.named(f"Start node {node}")])

    def test_shows_zones_and_load_and_filters(self):
        self.sign_in(address="nodes")
        zone = member(3)["zone"]
        self.see("2 of 2 answer", f"section[data-key='{zone}']")
        self.see("shards", f"section[data-key='{zone}'] {tile(3)}")
        self.until(lambda: "–" not in self.text(tile(3)), "the rates")
        self.check_looks("nodes")
        self.click(f"What if {zone} fails?")
        self.see("Not safe", "dialog")
        self.click("Close")
        self.gone("dialog")
        box = self.find("input[type=search]")
        box.send_keys(" 3")
        self.assertEqual([e.text for e in self.all(".node h3")], ["Node 3"])
        box.send_keys("x")
        self.see("No node matches")

    def test_a_node_dies_and_recovers(self):
        self.sign_in(address="nodes")
        self.find(tile(2, "up"))
        local_cluster("wipe", 2)
        self.find(tile(2, "down"))
        self.see("1 of 2 answer")
        self.see("See the reasons")
        self.check_looks("nodes-down")
        self.click("1 down")
        self.assertEqual([e.text for e in self.all(".node h3")], ["Node 2"])
        self.click("4 nodes")

        sherd("config", "set", "recovery_rate", "16KiB")
        self.addCleanup(sherd, "config", "unset", "recovery_rate")
        self.click("Start node 2")
        self.see("copied", ".notice")
        self.check_looks("nodes-rebuild")
        sherd("config", "set", "recovery_rate", "64MiB")
        self.find(tile(2, "up"))
        self.gone(".notice")
        self.assertEqual(sherd("get", "key-7").strip(), b"x" * 50000)

    def test_stops_and_starts_with_the_keyboard(self):
        self.sign_in(address="nodes")
        self.until(lambda: self.named("Stop node 3"))[0].send_keys(Keys.ENTER)
        self.see("Safe", "dialog")
        self.assertEqual(self.driver.switch_to.active_element.text, "Cancel")
        self.driver.switch_to.active_element.send_keys(Keys.TAB)
        self.driver.switch_to.active_element.send_keys(Keys.ENTER)
        self.find(tile(3, "down"))
        self.assertFalse(member(3)["up"])
        self.gone("[aria-disabled]")
        self.assertEqual(self.driver.switch_to.active_element.text, "Start")
        self.driver.switch_to.active_element.send_keys(Keys.ENTER)
        self.find(tile(3, "up"))

    def test_an_unsafe_stop_needs_the_name(self):
        self.sign_in(address="nodes")
        local_cluster("stop", 2)
        self.find(tile(2, "down"))
        self.click("Stop node 1")
        self.see("Not safe", "dialog")
        self.see("Already down: node 2", "dialog")
        self.assertFalse(self.named("Stop")[0].is_enabled())
        self.check_looks("nodes-stop-unsafe")
        self.enter(how="kill", confirmation="node 1")
        self.click("Stop")
        self.find(tile(1, "down"))
        self.gone("dialog, [aria-disabled]")
        self.start_nodes(1, 2)
        self.see("4 up")

    def test_a_stop_that_has_become_unsafe_is_asked_again(self):
        self.sign_in(address="nodes")
        self.click("Stop node 1")
        self.see("Safe", "dialog")
        local_cluster("stop", 2)
        self.click("Stop")
        self.see("the forecast has changed", "dialog")
        self.see("Already down: node 2", "dialog")
        self.assertFalse(self.named("Stop")[0].is_enabled())
        self.assertTrue(member(1)["up"])
        self.click("Cancel")
        self.click("Start node 2")
        self.see("4 up")

    def test_starts_nodes_when_all_are_down(self):
        self.sign_in(address="nodes")
        self.see("4 up")
        for node in range(4):
            local_cluster("stop", node)
        self.see("4 down")
        self.driver.refresh()
        self.start_nodes(*range(4))
        self.see("4 up")

    def test_drains_after_a_forecast(self):
        self.sign_in(address="nodes")
        self.click("Drain node 3")
        self.see(str(member(3)["slots"]), "dialog td")
        self.check_looks("nodes-drain")
        self.click("Cancel")
        self.gone("dialog, [aria-disabled]")
        self.assertEqual(member(3)["state"], "active")

        sherd("rebalance", "pause")
        self.click("Drain node 3")
        self.click("Drain", "dialog")
        self.find(tile(3, "draining"))
        self.see("Rebalancing is paused")
        self.check_looks("nodes-draining")
        self.click("Resume")
        self.until(lambda: self.all(tile(3, "drained")), "the drain", 180)
        self.assertEqual(member(3)["slots"], 0)

        self.click("Drain node 2")
        self.see("Node 2 cannot be drained", "dialog")
        self.assertEqual(self.named("Drain"), [])
        self.click("Close")

        self.click("Activate node 3")
        self.click("Activate", "dialog")
        self.find(tile(3, "up"))
        sherd("rebalance", "status", "--wait", "3min")
        self.assertGreater(member(3)["slots"], 0)

    def test_a_reader_is_offered_no_change(self):
        self.sign_in("rita", "nodes")
        self.see("shards", tile(3))
        self.assertEqual(self.all("main button"), self.all(".census button"))
        for page in ("pools", "settings"):
            self.assertEqual(self.named(page.title(), "nav"), [])
            self.open(page)
            self.see(page.title(), "h1")
            self.see("This page is for administrators")

    def test_64_nodes(self):
        self.sign_in(address="nodes")
        self.find(tile(3))
        self.driver.execute_script(MULTIPLY)
        self.until(lambda: len(self.all(".node")) == 64, "64 nodes")
        self.see("<img src=x>", "h2")
        self.assertEqual(self.all("main img"), [])
        self.check_looks("nodes-64")
        self.find("input[type=search]").send_keys("RACK-5")
        self.assertEqual(len(self.all(".node")), 8)
