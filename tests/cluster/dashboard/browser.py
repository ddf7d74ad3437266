"""Headless Chromium and a local cluster, for the dashboard's tests. dashboard.sh sets them up."""
import base64
import os
import pathlib
import re
import shutil
import subprocess
import unittest

from selenium import webdriver
from selenium.common import exceptions
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.ui import Select, WebDriverWait

URL = os.environ["DASHBOARD_URL"]
CLUSTER = pathlib.Path(os.environ["DASHBOARD_CLUSTER"])
WORK = pathlib.Path(os.environ["DASHBOARD_WORK"])
SHOTS = os.environ.get("DASHBOARD_SHOTS")
DESKTOP, PHONE = (1280, 900), (390, 844)

# The browser resolves no name, so it can reach nothing but the gateway. Its sandbox needs
# privileges that containers lack.
SWITCHES = ["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
            "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--hide-scrollbars"]
TRANSIENT = (exceptions.StaleElementReferenceException, exceptions.ElementNotInteractableException,
             exceptions.ElementClickInterceptedException, exceptions.NoSuchElementException)


def sherd(*words, input=None):
    """Runs a command as the administrator, and returns what it printed."""
    return subprocess.run([os.environ["DASHBOARD_SHERD"], *map(str, words)], input=input,
                          stdout=subprocess.PIPE, check=True, timeout=120).stdout


def local_cluster(*words):
    return sherd("cluster", *words, "--dir", CLUSTER)


def add_user(name, role, *options):
    sherd("user", "add", name, "--role", role, *options, "--out", WORK / f"{name}.key")


def password_of(name):
    path = (CLUSTER if name == "admin" else WORK) / f"{name}.key"
    return re.search(r'password = "(.*)"', path.read_text())[1]


def start_browser():
    os.environ.update(SE_OFFLINE="true", SE_AVOID_STATS="true")
    options = webdriver.ChromeOptions()
    # The one in PATH is a wrapper script. The driver would end only that, and leave the browser.
    options.binary_location = "/usr/lib/chromium/chromium-headless-shell"
    for switch in SWITCHES:
        options.add_argument(switch)
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    return webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)


class Case(unittest.TestCase):
    """Each test begins signed out, and fails if a script throws or breaks the security policy.

    The methods wait until what they need is there. While a dialog is open, they look only at it.
    """

    @classmethod
    def setUpClass(cls):
        cls.driver = start_browser()
        cls.addClassCleanup(cls.driver.quit)

    def setUp(self):
        self.emulate(DESKTOP, "light")
        self.driver.get(URL + "dashboard/icon.svg")
        self.driver.execute_script("sessionStorage.clear(); localStorage.clear()")

    def tearDown(self):
        errors = [entry["message"] for entry in self.driver.get_log("browser")
                  if entry["source"] != "network"]
        self.assertEqual(errors, [])

    def emulate(self, size, scheme):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": False})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {
            "features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def until(self, condition, what="the condition", seconds=60):
        """Returns the first true result of condition()."""
        try:
            return WebDriverWait(self.driver, seconds, 0.1, TRANSIENT).until(lambda _: condition())
        except exceptions.TimeoutException:
            page = self.driver.find_element(By.TAG_NAME, "body").text
        self.fail(f"waited in vain for {what}; the page says:\n{page[:3000]}")

    def all(self, css):
        """The visible elements that match, without waiting."""
        return self.driver.execute_script(
            "const scope = document.querySelector('dialog[open]') ?? document;"
            "return [...document.querySelectorAll(arguments[0])]"
            "  .filter((e) => scope.contains(e) && e.checkVisibility())", css)

    def find(self, css):
        return self.until(lambda: self.all(css), css)[0]

    def text(self, css="body"):
        return "\n".join(element.text for element in self.all(css) or self.all("dialog[open]"))

    def see(self, text, css="body", seconds=60):
        self.until(lambda: text in self.text(css), f"{text!r} in {css}", seconds)

    def gone(self, css):
        self.until(lambda: not self.all(css), f"{css} to go")

    def named(self, name, within="body"):
        """The buttons and links with this text or aria-label, without waiting."""
        return self.driver.execute_script(
            "return arguments[0].filter((e) => [e.textContent.trim(), e.ariaLabel]"
            "  .includes(arguments[1]))", self.all(f"{within} :is(button, a, summary)"), name)

    def click(self, name, within="body"):
        def try_once():
            enabled = [element for element in self.named(name, within) if element.is_enabled()]
            return enabled and enabled[0].click() is None
        self.until(try_once, f"something to click named {name!r}")

    def enter(self, **values):
        """Fills in the controls with these names. A select takes the value of an option."""
        for name, value in values.items():
            control = self.find(f"[name='{name}']")
            if control.tag_name == "select":
                Select(control).select_by_value(value)
            elif isinstance(value, bool):
                if control.is_selected() != value:
                    control.click()
            else:
                control.clear()
                control.send_keys(value)

    def open(self, address=""):
        """Goes to an address such as "keys?ns=default"."""
        self.driver.get(f"{URL}#/{address}")

    def sign_in(self, name="admin", address=""):
        self.open(address)
        self.enter(user=name, password=password_of(name))
        self.click("Sign in")
        self.find("nav")

    def screenshot(self, path):
        width, height = self.driver.execute_script(
            "return [innerWidth, document.documentElement.scrollHeight]")
        reply = self.driver.execute_cdp_cmd("Page.captureScreenshot", {
            "captureBeyondViewport": True,
            "clip": {"x": 0, "y": 0, "width": width, "height": height, "scale": 1}})
        pathlib.Path(path).write_bytes(base64.b64decode(reply["data"]))

    def check_looks(self, name):
        """Checks that the page fits a phone and a desktop, and saves screenshots if asked to."""
        for look, size, scheme in (("phone", PHONE, "light"), ("dark", DESKTOP, "dark"),
                                   ("light", DESKTOP, "light")):
            self.emulate(size, scheme)
            if SHOTS:
                self.screenshot(f"{SHOTS}/{name}-{look}.png")
            width = self.driver.execute_script("return document.documentElement.scrollWidth")
            self.assertLessEqual(width, size[0], f"{name} is too wide for the {look} look")
