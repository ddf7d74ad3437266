"""The pages of pools and settings."""
import json

from browser import Case, sherd

# Makes the session look like one of a gateway that has no administrator's credential.
READ_ONLY = """
const real = window.fetch;
window.fetch = async (url, options) => {
  const reply = await real(url, options);
  return !url.endsWith("/session") || !reply.ok ? reply : Response.json({...await reply.json(),
    can_change: false, can_control_nodes: false, why_not: "this gateway may not"});
};"""


def pools():
    return {pool["name"]: (pool["policy"], [node["node"] for node in pool["nodes"]])
            for pool in json.loads(sherd("pool", "list", "--json"))["pools"]}


def setting(name):
    rows = json.loads(sherd("config", "get", name, "--json"))["settings"]
    return [(row["text"], row["source"], row["nodes"]) for row in rows]


class Manage(Case):
    def toggle(self, *nodes):
        for node in nodes:
            self.find(f"[aria-label='Node {node}']").click()

    def test_a_pool_is_created_changed_and_removed(self):
        self.sign_in(address="pools")
        self.click("New pool")
        self.enter(name="<b>", policy="two-choices")
        self.click("Create")
        self.see("Choose at least one node", "dialog")
        self.toggle(0, 1, 3)
        self.click("Create")
        self.see("a-z", "dialog .failure")
        self.enter(name="fast ")
        self.check_looks("pools-new")
        self.click("Create")
        self.see("0-1,3", "[data-key=fast]")
        self.assertEqual(pools()["fast"], ("two-choices", [0, 1, 3]))

        self.click("Change fast")
        self.toggle(0, 2)
        sherd("pool", "set", "fast", "--policy", "random")  # Another's change stays.
        self.click("Save")
        self.see("1-3", "[data-key=fast]")
        self.assertEqual(pools()["fast"], ("random", [1, 2, 3]))

        sherd("ns", "create", "photos", "--code", "2+1", "--pool", "fast")
        self.see("photos", "[data-key=fast]")
        self.click("Shares and slots", "[data-key=fast]")
        self.see("Node 3", "[data-key=fast] table")
        self.check_looks("pools")
        self.click("Change fast")
        self.toggle(3)
        self.click("Save")
        self.see("photos", "dialog .failure")
        self.click("Cancel")
        self.click("Remove fast")
        self.see("is in use", "dialog")
        self.click("Close")

        sherd("ns", "set", "photos", "--pool", "default")
        self.see("photos", "[data-key=default]")
        self.click("Remove fast")
        self.see("Remove the pool fast?", "dialog")
        self.assertEqual(pools()["fast"], ("random", [1, 2, 3]))
        self.click("Remove", "dialog")
        self.see("has been removed")
        self.assertEqual(list(pools()), ["default"])

    def test_the_default_pool_changes_only_its_policy(self):
        self.sign_in(address="pools")
        self.see("0-3", "[data-key=default]")
        self.assertEqual(self.named("Remove default"), [])
        self.click("Change default")
        self.enter(policy="round-robin")
        self.click("Save")
        self.see("round-robin", "[data-key=default]")
        self.assertEqual(pools()["default"], ("round-robin", [0, 1, 2, 3]))

    def test_a_read_only_gateway_offers_no_change_and_says_why(self):
        self.open()
        self.find("[name=user]")
        self.driver.execute_script(READ_ONLY)
        self.sign_in()
        for page, shown in (("pools", "Policy"), ("settings", "scrub_rate"), ("nodes", "Node 3")):
            self.open(page)
            self.see(shown)
            self.see("This gateway may not.")
            self.assertEqual(self.all(":is(.card, .node, .heading) button, button.primary"), [])

    def test_a_setting_is_changed_and_reset(self):
        before = setting("scrub_rate")
        self.sign_in(address="settings")
        self.click("Change scrub_rate")
        self.enter(value="fast")
        self.click("Save")
        self.see("a size such as", "dialog .failure")
        self.check_looks("settings-change")
        self.enter(value="3M ")
        self.click("Save")
        self.see("3MiB", "[data-key=scrub_rate]")

        self.click("Change scrub_rate")
        self.enter(value="1MiB", node="0")
        self.click("Save")
        self.see("nodes 1-3", "[data-key=scrub_rate]")
        self.assertEqual(setting("scrub_rate"),
                         [("1MiB", "node", [0]), ("3MiB", "cluster", [1, 2, 3])])
        self.check_looks("settings")

        self.click("Reset scrub_rate for node 0")
        self.click("Reset", "dialog")
        self.until(lambda: setting("scrub_rate") == [("3MiB", "cluster", [0, 1, 2, 3])])
        self.click("Reset scrub_rate for the cluster")
        self.click("Reset", "dialog")
        self.until(lambda: setting("scrub_rate") == before)

        self.click("Change default_ttl")
        self.find("[name=value]")
        self.assertEqual(self.all("[name=node]"), [])
        self.enter(value="12h")
        self.click("Save")
        self.see("12h", "[data-key=default_ttl]")
