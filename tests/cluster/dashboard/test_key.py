"""The page of one key: its value, the editor, and its shards."""
# cluster: --secure --nodes 3 --code 2+1
import os

from browser import WORK, Case, add_user, local_cluster, sherd
from values import call, get, put

HTML = "<script>alert(1)</script></textarea><img src=x onerror=alert(1)>"


class Key(Case):
    def show(self, key, ns="default"):
        self.sign_in(address=f"key?ns={ns}&key={key}")
        self.see("Properties")

    def append(self, text):
        self.click("Edit")
        self.find("textarea").send_keys(text)
        self.click("Save")

    def saved(self):
        self.until(lambda: self.named("Edit"), "the editor to close")

    def test_create(self):
        put("taken", b"theirs")
        self.sign_in(address="keys")
        self.click("New key")
        self.enter(key="taken", value="a,b\n", type="text/csv", ttl="soon")
        self.click("Save")
        self.see("The expiry must be a time")
        self.enter(ttl=" 2H ")
        self.click("Save")
        self.see("This key exists already")
        self.assertEqual(get("taken").body, b"theirs")
        self.check_looks("key-new")
        self.enter(key=r"new\xff")
        self.click("Save")
        self.see("a,b", "pre")
        reply = get(b"new\xff")
        self.assertEqual((reply.body, reply.headers["Content-Type"]), (b"a,b\n", "text/csv"))
        self.assertIn(int(reply.headers["Sherd-TTL"]), range(7000, 7201))

    def test_an_edit_keeps_html_line_ends_expiry_and_attributes(self):
        given = {"Content-Type": "text/html", "Sherd-Meta-Owner": "<b>Ada</b>"}
        text = f"\ufeff\r\n{HTML}\r\n"
        put("page", text.encode(), given, "?ttl=3000")
        self.show("page")
        self.see(HTML, "pre")
        self.see("<b>Ada</b>", "dl")
        self.see("It survives")
        self.assertEqual(self.all("main :is(img, b)"), [])
        self.check_looks("key")
        self.append("é\n")
        self.saved()
        reply = get("page")
        self.assertEqual(reply.body.decode(), text + "é\r\n")
        self.assertEqual({name: reply.headers[name] for name in given}, given)
        self.assertIn(int(reply.headers["Sherd-TTL"]), range(2700, 3001))
        self.click("Edit")
        self.enter(ttl="1d")
        self.click("Save")
        self.saved()
        self.assertGreater(int(get("page").headers["Sherd-TTL"]), 86000)

    def test_an_edit_gives_a_lasting_value_no_default_expiry(self):
        sherd("ns", "create", "brief")
        put("lasting", b"", ns="brief")
        sherd("ns", "set", "brief", "--default-ttl", "1h")
        self.until(lambda: put("probe", b"", ns="brief") or get("probe", "brief").headers["Sherd-TTL"])
        self.show("lasting", "brief")
        self.see("The value is empty")
        self.append("text")
        self.saved()
        reply = get("lasting", "brief")
        self.assertEqual((reply.body, reply.headers["Sherd-TTL"]), (b"text", None))

    def test_anothers_change_is_not_lost(self):
        put("shared", b"first")
        self.show("shared")
        put("shared", b"theirs")
        self.click("Delete")
        self.see("cannot be undone", "dialog")
        self.click("Delete")
        self.see("has changed since it was shown", ".failure")
        self.click("Cancel")
        self.append(" mine")
        self.see("theirs", ".notice pre")
        self.assertEqual(get("shared").body, b"theirs")
        self.check_looks("key-conflict")
        self.click("Nodes")
        self.see("Discard your changes?")
        self.click("Cancel")
        call("DELETE", "default", "shared")
        self.click("Overwrite it")
        self.see("was deleted or has expired")
        self.assertEqual(get("shared").status, 404)
        self.click("Create it again")
        self.saved()
        self.assertEqual(get("shared").body, b"first mine")

    def test_typed_text_outlasts_the_sign_in(self):
        put("draft", b"first")
        add_user("leaver", "writer")
        self.sign_in("leaver", "key?key=draft")
        self.click("Edit")
        self.find("textarea").send_keys(" mine")
        sherd("user", "revoke", "leaver")
        self.until(lambda: self.click("Refresh") or self.all(".failure"))
        self.click("Save")
        self.see("Copy your text", "form .failure")
        self.assertEqual(self.find("textarea").get_property("value"), "first mine")
        self.assertEqual(get("draft").body, b"first")
        self.check_looks("key-signed-out")
        self.click("Sign out")
        self.click("Discard")
        self.see("Sign in", "h1")

    def test_other_values_go_only_through_files(self):
        self.driver.execute_cdp_cmd("Browser.setDownloadBehavior",
                                    {"behavior": "allow", "downloadPath": str(WORK / "saved")})
        self.sign_in()
        for key, value, shown, why in (
                ("mixed", b"one\r\ntwo\n", "two", "line ends"),
                ("large", "€".encode() * 3000001, "first 256 KiB", "larger than"),
                ("binary", b"\x89PNG\r\n" + os.urandom(999), "89 50 4e 47 0d 0a", "binary")):
            put(key, value, {"Content-Type": "image/png"})
            self.open(f"key?key={key}")
            self.see(shown)
            self.see("in chunks" if key == "large" else "It survives")
            self.click("Download")
            self.until(lambda: [path for path in (WORK / "saved").glob(key + "*")
                                if path.suffix != ".crdownload" and path.read_bytes() == value])
            self.click("Edit")
            self.see(why, "form")
            self.assertEqual(self.all("textarea"), [])
            (WORK / "new.txt").write_bytes(value[::-1])
            self.find("[name=file]").send_keys(str(WORK / "new.txt"))
            self.click("Save")
            self.saved()
            reply = get(key)
            self.assertTrue(reply.body == value[::-1])
            self.assertEqual(reply.headers["Content-Type"], "image/png")
        self.check_looks("key-binary")

    def test_shards_follow_a_node_that_stops_and_returns(self):
        put("spread", b"value")
        self.show("spread")
        self.see("It survives the loss of 1 node")
        self.assertCountEqual(self.text(".shards strong").split("\n"), ["Node 0", "Node 1", "Node 2"])
        local_cluster("stop", 2)
        try:
            self.refresh_until("It does not survive another failure")
            self.see("2 of 3 shards held")
            self.check_looks("key-degraded")
        finally:
            local_cluster("start", 2)
        self.refresh_until("It survives the loss of 1 node")

    def refresh_until(self, text):
        def shows_it():
            self.click("Refresh")
            self.gone(".loading")
            return text in self.text()
        self.until(shows_it, text)

    def test_an_idle_page_reads_nothing(self):
        put("idle", b"value")
        self.show("idle")
        self.see("It survives")
        count = "return performance.getEntriesByType('resource').length"
        before = self.driver.execute_script(count)
        self.driver.execute_async_script(
            "document.dispatchEvent(new Event('visibilitychange')); setTimeout(arguments[0], 4000)")
        self.assertEqual(self.driver.execute_script(count), before)
