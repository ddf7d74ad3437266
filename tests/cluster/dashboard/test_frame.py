"""What all pages share: the files, signing in, addresses, the keyboard, themes and errors."""
# cluster: --secure --nodes 4 --code 2+1 --store disk
import os
import signal
import urllib.error
import urllib.request

from browser import CLUSTER, URL, Case, add_user, local_cluster, password_of, sherd
from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import Select

HTML = '<img src=x onerror="document.title=1">'


def fetch(path, **headers):
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    try:
        reply = urllib.request.urlopen(urllib.request.Request(URL + path, headers=headers))
    except urllib.error.HTTPError as error:
        reply = error
    with reply:
        return reply.status, reply.headers


class Frame(Case):
    def press(self, *keys):
        ActionChains(self.driver).send_keys(*keys).perform()

    def focused(self):
        return self.driver.switch_to.active_element

    def test_only_the_dashboards_own_files_may_run_scripts(self):
        for path, kind in (("", "text/html"), ("dashboard/app.js", "text/javascript"),
                           ("dashboard/style.css", "text/css")):
            status, headers = fetch(path)
            self.assertEqual((status, headers.get_content_type()), (200, kind))
            [policy] = headers.get_all("Content-Security-Policy")
            self.assertIn("frame-ancestors 'none'", policy)
            self.assertNotIn("unsafe", policy)
        for path in ("dashboard/none.js", "dashboard/../openapi.json", "dashboard/app.js%00"):
            status, headers = fetch(path)
            self.assertEqual(status, 404, path)
            self.assertIn("sandbox", headers["Content-Security-Policy"])

    def test_another_site_may_link_to_the_page_and_to_nothing_else(self):
        self.assertEqual(fetch("", Sec_Fetch_Site="cross-site")[0], 200)
        for path in ("dashboard/app.js", "v1/status"):
            self.assertEqual(fetch(path, Sec_Fetch_Site="cross-site")[0], 403)

    def test_the_browser_refuses_to_make_markup_of_text(self):
        self.sign_in()
        self.assertEqual(self.driver.execute_script(
            "try { document.body.innerHTML = arguments[0] } catch (e) { return e.name }", HTML),
            "TypeError")
        self.assertIn("TrustedHTML", str(self.driver.get_log("browser")))

    def test_a_password_signs_in_for_this_tab_until_signing_out(self):
        self.open()
        self.enter(user="admin", password="wrong")
        self.click("Sign in")
        self.see("The name or the password is wrong.", "[role=alert]")
        self.check_looks("signin")
        self.enter(user=" admin ", password=password_of("admin") + " ")
        self.click("Sign in")
        self.see("Overview", "h1")
        self.driver.refresh()
        self.see("admin", ".user")
        self.assertEqual(self.driver.get_cookies(), [])
        self.assertEqual(self.driver.execute_script("return Object.keys(localStorage)"),
                         ["sherd.theme"])
        self.click("Sign out")
        self.see("Sign in", "h1")
        self.assertEqual(self.driver.execute_script("return sessionStorage.length"), 0)

    def test_signing_out_holds_in_every_tab_and_at_the_gateway(self):
        def secret():
            return self.driver.execute_script("return sessionStorage['sherd.authorization']")

        self.sign_in(address="keys")
        first, secrets = self.driver.current_window_handle, [secret()]
        self.driver.execute_script("window.open(location.href)")  # It copies the tab's storage.
        self.driver.switch_to.new_window("tab")
        self.sign_in(address="keys")
        secrets.append(secret())
        self.assertEqual([fetch("v1/settings", Authorization=s)[0] for s in secrets], [200, 200])
        self.driver.switch_to.window(first)
        self.click("Sign out")
        for tab in set(self.driver.window_handles) - {first}:
            self.driver.switch_to.window(tab)
            self.see("Sign in", "h1")
            self.assertIsNone(secret())
            self.driver.close()
        self.driver.switch_to.window(first)
        self.until(lambda: {fetch("v1/settings", Authorization=s)[0] for s in secrets} == {401})

    def test_a_token_signs_in_until_its_user_is_revoked(self):
        add_user("guest", "reader")
        self.open()
        self.click("Use a token")
        self.enter(token="not a tøken")
        self.click("Sign in")
        self.see("That is not a token.")
        self.enter(token=sherd("user", "token", "guest").decode().strip())
        self.click("Sign in")
        self.see("guest", ".user")
        sherd("user", "revoke", "guest")
        self.see("Sign in", "h1")
        self.see("revoked", "[role=alert]")
        self.assertEqual(self.all("nav"), [])

    def test_a_reader_is_not_offered_the_administrators_pages(self):
        add_user("reader", "reader")
        self.sign_in("reader", "settings")
        self.see("This page is for administrators")
        self.assertEqual(self.text("nav a").split(),
                         ["Overview", "Nodes", "Keys", "Namespaces", "Accounts"])

    def test_every_page_opens_and_loads_nothing_from_elsewhere(self):
        self.sign_in()
        for title in self.text("nav a").split():
            self.click(title, "nav")
            self.see(title, "nav [aria-current]")
            self.find("main h1")
            self.gone(".loading")
            self.assertEqual(self.text(".failure"), "", title)
        loaded = self.driver.execute_script(
            "return performance.getEntriesByType('resource').map((entry) => entry.name)")
        self.assertIn(URL + "dashboard/app.js", loaded)
        self.assertEqual([name for name in loaded if not name.startswith(URL)], [])

    def test_an_unknown_address_leads_back(self):
        self.sign_in(address="../v1/namespaces/default/keys/" + HTML)
        self.see("There is no such page")
        self.click("Go to the overview")
        self.see("Overview", "h1")
        self.driver.back()
        self.see("There is no such page")

    def test_the_keyboard_alone_signs_in_and_keeps_its_place_in_a_live_page(self):
        self.open()
        self.find("[name=user]")
        self.press("admin", Keys.TAB, password_of("admin"), Keys.ENTER)
        self.find(".tile a")
        self.press(Keys.TAB)
        link = self.focused()
        self.assertEqual(link, self.find(".tile a"))
        sherd("set", "focus", "x" * 5000)
        self.see("KiB", "[aria-label=Stored]")
        self.assertEqual(self.focused(), link)
        self.press(Keys.ENTER)
        self.see("Nodes", "nav [aria-current]")

    def test_the_theme_follows_the_system_unless_one_is_chosen(self):
        def is_dark():
            colour = self.find("body").value_of_css_property("background-color")
            return int(colour.split("(")[1].split(",")[0]) < 128

        self.sign_in()
        self.assertFalse(is_dark())
        self.emulate((1280, 900), "dark")
        self.assertTrue(is_dark())
        Select(self.find("[aria-label=Theme]")).select_by_value("light")
        self.driver.refresh()
        self.find("nav")
        self.assertFalse(is_dark())

    def test_a_page_says_when_the_gateway_is_gone_and_recovers(self):
        self.sign_in()
        self.find(".health")
        local_cluster("down")
        try:
            self.see("The gateway does not answer.", "[role=alert]")
            self.find(".stale .health")
            self.assertTrue(self.named("Try again"))
            self.check_looks("gateway-gone")
        finally:
            local_cluster("up", "--gateway")
        self.see("The session has ended", ".signin")
        self.sign_in()
        self.see("Healthy", ".health h2")

    def test_a_gateway_that_hangs_does_not_look_healthy(self):
        pid = int((CLUSTER / "gateway.pid").read_text().split()[0])
        self.sign_in()
        self.find(".health")
        os.kill(pid, signal.SIGSTOP)
        try:
            self.see("The gateway is slow to answer.", seconds=30)
            self.find(".stale .health")
        finally:
            os.kill(pid, signal.SIGCONT)
        self.gone(".stale")
