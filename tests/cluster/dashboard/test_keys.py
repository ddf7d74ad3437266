"""The list of keys, the search, and who may do what with them."""
from browser import Case, add_user, sherd
from values import get, put

HTML = "<img src=x onerror=alert(1)><b>bold</b>"
# Each key, and how the dashboard spells it.
ODD = {
    b".": ".", b"..": "..", b"a/../b": "a/../b", b"a+b c&d=#?%2e": "a+b c&d=#?%2e",
    b"C:\\dir": "C:\\dir", b"\\x41": r"\x5cx41", b"\xff\xfe": r"\xff\xfe",
    b"caf\xc3\xa9\xc3\x00\n": r"café\xc3\x00\x0a", b"end ": r"end\x20",
    "\ufeffa\u202eb".encode(): r"\xef\xbb\xbfa\xe2\x80\xaeb", HTML.encode(): HTML,
}


def setUpModule():
    for name in ("odd", "void"):
        sherd("ns", "create", name)
    add_user("rita", "reader")
    add_user("tina", "writer", "--ns", "default", "--prefix", "shop:")
    for i in range(120):
        put(f"logs/{i:03}", b"x" * i * 20)
    put("shop:cart", b"apples")


class Keys(Case):
    def listed(self):
        return self.text("a.key").split("\n")

    def test_pages_of_a_prefix(self):
        self.sign_in(address="keys")
        self.enter(prefix="logs/\n")
        self.until(lambda: "prefix=" in self.driver.current_url, "the address")
        self.find("[name=prefix]:focus")
        for first, last, button in ((0, 50, "Next"), (50, 100, "Next"), (100, 120, "Previous"),
                                    (50, 100, "First"), (0, 50, None)):
            wanted = [f"logs/{i:03}" for i in range(first, last)]
            self.until(lambda: self.listed() == wanted, f"the page from {first}")
            self.assertEqual(bool(self.named("Next")), last < 120)
            if last == 120:
                self.check_looks("keys")
            if button:
                self.click(button)

    def test_empty_states(self):
        self.sign_in(address="keys?prefix=nothing")
        self.see("No key has this prefix")
        self.assertFalse(self.find("[name=q]").is_enabled())
        self.enter(ns="void")
        self.see("There are no keys here yet")
        self.open("keys?ns=absent")
        self.see("There is no such namespace")
        self.open("keys?cursor=*")
        self.see("'cursor' must come from an earlier page", ".failure")
        self.assertEqual(self.named("Try again"), [])

    def test_odd_keys_are_read_changed_and_deleted(self):
        for key in ODD:
            put(key, key.hex().encode(), ns="odd")
        self.sign_in(address="keys?ns=odd")
        self.until(lambda: self.listed() == [ODD[key] for key in sorted(ODD)], "the spellings")
        self.assertEqual(self.all("main img, main b"), [])
        self.enter(prefix="\\xFF\n")
        self.until(lambda: self.listed() == [r"\xff\xfe"], "the one key")
        self.open("keys?ns=odd")
        for key, spelling in ODD.items():
            self.click(spelling, "main")
            self.see(key.hex(), "pre")
            self.see("3 of 3 shards held")
            self.assertEqual(self.text("h1"), spelling)
            self.click("Edit")
            self.enter(value="changed")
            self.click("Save")
            self.see("changed", "pre")
            self.assertEqual(get(key, "odd").body, b"changed")
            self.click("Delete")
            self.see(spelling, "dialog p")
            self.assertEqual(self.all("dialog img, dialog b"), [])
            self.click("Delete")
            self.see("Keys", "h1")
            self.assertEqual(get(key, "odd").status, 404)

    def test_a_reader_may_change_nothing(self):
        self.sign_in("rita", "keys?prefix=shop")
        self.see("shop:cart")
        self.assertEqual(self.named("New key"), [])
        self.click("shop:cart")
        self.see("apples", "pre")
        self.see("It survives")
        self.assertEqual(self.text("main button").split(), ["Reload", "Download", "Refresh"])
        self.open("key?ns=default")
        self.see("not create them")
        self.open("namespaces")
        self.see("void")
        self.assertEqual(self.all("main button"), [])

    def test_a_user_with_a_prefix_has_only_its_own_keys(self):
        self.sign_in("tina", "keys")
        self.see("shop:cart")
        self.assertEqual(self.listed(), ["shop:cart"])
        self.assertEqual(self.text("[name=ns]").split(), ["default"])
        self.click("New key")
        self.assertEqual(self.find("[name=key]").get_property("value"), "shop:")
        self.enter(key="logs/new", value="pears")
        self.click("Save")
        self.see("lacks the role", ".failure")
        self.assertEqual(get("logs/new").status, 404)
        self.enter(key="shop:new")
        self.click("Save")
        self.see("pears", "pre")
        self.open("key?ns=default&key=logs/001")
        self.see("lacks the role", ".failure")
        self.open("namespaces")
        self.see("default", "tbody")
        self.assertEqual(len(self.all("tbody tr")), 1)

    def search(self, query, count):
        def is_found():
            self.enter(q=query + "\n")
            self.find(".hits, .empty, .failure")
            return len(self.all(".hits li")) == count and not self.all(".notice")
        self.until(is_found, f"{count} hits")

    def test_search_shows_snippets_in_pages(self):
        sherd("ns", "create", "texts", "--search", "on")
        for i in range(25):
            put(f"fruit/{i}", f"Crate {i} holds red apples from the valley.".encode(), ns="texts")
        put(HTML, f"{HTML} crème".encode(), ns="texts")
        self.sign_in(address="keys?ns=texts")
        self.search("creme", 1)
        self.assertEqual((self.text("a.key"), self.text("mark")), (HTML, "crème"))
        self.assertIn("<b>bold</b>", self.text(".snippet"))
        self.assertEqual(self.all("main img, main b"), [])
        self.search("red AND apple*", 20)
        first = self.listed()
        self.click("Next")
        self.see("5 matches on this page")
        self.assertCountEqual(first + self.listed(), [f"fruit/{i}" for i in range(25)])
        self.check_looks("search")
        self.search("plums", 0)
        self.see("Nothing matches")
        self.enter(q='"red\n')
        self.see("quot", ".failure")
