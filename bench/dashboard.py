#!/usr/bin/python3
"""Times the dashboard's pages in headless Chromium, on a local cluster with many nodes and keys.

A time runs from the change of the address until the page's content is painted. `first` includes
loading the page's scripts. After its visits, each page stays open while it polls. `stall` is the
longest time in which it could not have reacted to a click, and 0 stands for less than 50 ms.

It needs chromium, chromium-driver and python3-selenium. The exit code is 0 if all was measured.
"""

import argparse
import contextlib
import http.client
import json
import os
import shutil
import signal
import socket
import statistics
import sys
import tempfile
import time
from pathlib import Path

from selenium import webdriver
from selenium.webdriver.chrome.service import Service

sys.dont_write_bytecode = True
from gateway import HOST, PATIENCE_S, require, run  # noqa: E402

BATCH = 1000
INDEX_S = 1800
WORDS = "red green ripe sour apple pear plum cherry crate basket valley".split()

# The browser resolves no name, so it can reach nothing but the gateway.
SWITCHES = ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
            "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
            f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {HOST}", "--window-size=1280,900"]

VISIT = """
const [address, content, done] = arguments;
const began = performance.now();
const check = () => {
  const failure = document.querySelector(".failure");
  if (failure) done(failure.textContent);
  else if (document.querySelector(content)) setTimeout(() => done(performance.now() - began));
  else requestAnimationFrame(check);
};
addEventListener("hashchange", () => requestAnimationFrame(check), { once: true });
location.hash = `#/${address}`;
"""
WATCH = """
window.stall = 0;
new PerformanceObserver((list) => {
  window.stall = Math.max(window.stall, ...list.getEntries().map((task) => task.duration));
}).observe({ type: "longtask" });
"""


def key_of(number):
    return f"doc/{number:08}"


def pages(options):
    """The name and the address of each, and a selector that matches once it is complete."""
    middle = options.keys // 2
    return [
        ("overview", "overview", ".health"),
        ("nodes", "nodes", ".gauge"),
        ("keys", "keys", "a.key"),
        ("keys of a prefix", f"keys?prefix={key_of(middle)[:-2]}", "a.key"),
        ("search, one match", f"keys?q=n{middle}", ".hits"),
        ("search, 9% match", "keys?q=red", ".hits"),
        ("a key", f"key?key={key_of(middle)}", ".shards"),
        ("namespaces", "namespaces", "tbody"),
        ("pools", "pools", ".card"),
        ("settings", "settings", ".setting"),
    ]


def port_of(address):
    return int(str(address).rpartition(":")[2])


@contextlib.contextmanager
def cluster(options):
    """Yields a function that runs `sherd`, and the gateway's addresses."""
    with tempfile.TemporaryDirectory(prefix="sherd-bench.") as scratch:
        def sherd(*words):
            program = options.build / "client/cli/sherd"
            return json.loads(run(program, *words, "--dir", Path(scratch) / "cluster", "--json"))

        up = sherd("cluster", "up", "--nodes", options.nodes, "--zones", min(options.nodes, 8),
                   "--store", "memory", "--max-memory", options.max_memory, "--gateway",
                   "--base-port", options.base_port)
        try:
            yield sherd, up["gateway"]
        finally:
            sherd("cluster", "down")


def write_keys(port, count):
    def command(n):
        return f'SET {key_of(n)} "{WORDS[n % len(WORDS)]} fruit from row{n % 997} n{n}"\r\n'

    with socket.create_connection((HOST, port), PATIENCE_S) as link, link.makefile() as replies:
        for first in range(0, count, BATCH):
            numbers = range(first, min(first + BATCH, count))
            link.sendall("".join(map(command, numbers)).encode())
            for _ in numbers:
                reply = replies.readline().strip()
                require(reply == "+OK", f"a write failed: {reply}")


def wait_for_index(port):
    deadline = time.monotonic() + INDEX_S
    while True:
        with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=PATIENCE_S)) as link:
            link.request("GET", "/v1/namespaces/default/search?q=n0")
            response = link.getresponse()
            reply = json.load(response)
        if response.status == 200 and reply["hits"] and not reply["building"]:
            return
        is_early = response.status in (200, 409, 503, 504)
        require(is_early and time.monotonic() < deadline, f"there is no index: {reply}")
        time.sleep(0.5)


def start_browser():
    os.environ.update(SE_OFFLINE="true", SE_AVOID_STATS="true", no_proxy="*")
    options = webdriver.ChromeOptions()
    for switch in SWITCHES:
        options.add_argument(switch)
    browser = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
    browser.set_script_timeout(PATIENCE_S)
    return browser


def visit(browser, address, content):
    """Returns milliseconds. It comes from the page for unknown addresses, which is nearly empty."""
    browser.execute_async_script(VISIT, f"none?{time.monotonic()}", ".empty")
    result = browser.execute_async_script(VISIT, address, content)
    require(not isinstance(result, str), f"{address} says: {result}")
    return result


def measure(options, port):
    with start_browser() as browser:
        browser.get(f"http://{HOST}:{port}/#/none")
        browser.execute_script(WATCH)
        print(f"{'page, in ms':20}{'first':>8}{'median':>8}{'slowest':>8}{'stall':>8}")
        for name, address, content in pages(options):
            browser.execute_script("window.stall = 0")
            times = [visit(browser, address, content) for _ in range(options.visits)]
            time.sleep(options.stay)
            row = times[0], statistics.median(times), max(times), browser.execute_script("return stall")
            print(f"{name:20}" + "".join(f"{ms:8.0f}" for ms in row))


def positive(text):
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="the build folder, such as build/release")
    for name, default, text in (("nodes", 64, "of the cluster, 6 or more"),
                                ("keys", 1000000, "with a short text each"),
                                ("visits", 9, "of each page"),
                                ("stay", 5, "seconds on each page"),
                                ("base-port", 27000, "the first of the cluster's ports")):
        parser.add_argument(f"--{name}", type=positive, default=default,
                            help=f"{text} (default: {default})")
    parser.add_argument("--max-memory", default="256MiB", help="of each node (default: 256MiB)")
    return parser.parse_args()


def main():
    options = parse_options()
    require(shutil.which("chromedriver"), "chromium-driver is not installed")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that all is stopped
    sys.stdout.reconfigure(line_buffering=True)
    with cluster(options) as (sherd, gateway):
        began = time.monotonic()
        write_keys(port_of(gateway["redis"]), options.keys)
        written = time.monotonic()
        print(f"{options.keys} keys written to {options.nodes} nodes in {written - began:.0f} s")
        sherd("ns", "set", "default", "--search", "on")
        wait_for_index(port_of(gateway["http"]))
        print(f"indexed in {time.monotonic() - written:.0f} s")
        measure(options, port_of(gateway["http"]))


if __name__ == "__main__":
    main()
