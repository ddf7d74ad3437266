"""The life of a search index. search_index.sh runs this.

Replies leave stale hits out, so these tests also count the index's keys through the metrics.
"""

import json
import os
import pathlib
import re
import resource
import signal
import subprocess
import time
import unittest
import urllib.error
import urllib.request

CLUSTER = pathlib.Path(os.environ["CLUSTER"])
WORK = pathlib.Path(os.environ["WORK"])
COMMAND = [os.environ["GATEWAY"], "--dir", CLUSTER, "--http", "127.0.0.1:0"]


def sherd(*words):
    return subprocess.run([os.environ["SHERD"], *words], check=True, stdout=subprocess.PIPE).stdout


def signal_servers(number):
    for path in CLUSTER.glob("node-*.pid"):
        os.kill(int(path.read_text().split()[0]), number)


class IndexTest(unittest.TestCase):
    def setUp(self):
        self.ns = self.id().split("_")[-1]
        self.folder = WORK / self.ns
        self.file = self.folder / f"{self.ns}.sherd-index"
        self.gateway = None
        sherd("ns", "create", self.ns, "--search", "on")
        self.addCleanup(sherd, "ns", "drop", self.ns, "--yes")
        self.addCleanup(self.stop)

    def start(self, *options, has_folder=True):
        options += ("--metrics-port", os.environ["METRICS_PORT"])
        options += ("--search-dir", self.folder) if has_folder else ()
        self.gateway = subprocess.Popen(
            [*COMMAND, *options],
            stdout=subprocess.PIPE,
            env=dict(os.environ, TMPDIR=WORK),
            restore_signals=False,  # SIGXFSZ stays ignored, for the test of a full disk
        )
        address = self.gateway.stdout.readline().split()[1].decode()
        self.url = f"http://{address}/v1/namespaces/{self.ns}"
        self.until(lambda: self.metric("current"), 1)

    def stop(self, number=signal.SIGTERM):
        if self.gateway:
            self.gateway.send_signal(number)
            self.gateway.stdout.close()
            self.assertEqual(self.gateway.wait(60), 0 if number == signal.SIGTERM else -number)
        self.gateway = None

    def until(self, look, wanted):
        deadline = time.monotonic() + 60
        while look() != wanted and time.monotonic() < deadline:
            time.sleep(0.05)
        self.assertEqual(look(), wanted)

    def metric(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{os.environ['METRICS_PORT']}/metrics") as r:
            pattern = rf'sherd_gateway_search_{name}{{namespace="{self.ns}"}} (\d+)'
            found = re.search(pattern, r.read().decode())
        return found and int(found[1])

    def put(self, key, value):
        request = urllib.request.Request(f"{self.url}/keys/{key}", value, method="PUT")
        urllib.request.urlopen(request).close()

    def fill(self, count):
        for i in range(count):
            self.put(f"k{i}", b"old w%d" % i)
        self.until(lambda: self.metric("keys"), count)

    def find(self, word):
        try:
            with urllib.request.urlopen(f"{self.url}/search?q={word}&limit=100") as reply:
                return sorted(hit["key"] for hit in json.load(reply)["hits"])
        except urllib.error.HTTPError as error:
            with error:
                return error.code

    def test_it_follows_changes(self):
        self.start()
        self.fill(4)
        self.put("k0", b"new")
        self.put("k1", b"old " * 300000)
        sherd("--ns", self.ns, "del", "k2")
        self.until(lambda: self.metric("keys"), 2)
        self.until(lambda: self.find("new"), ["k0"])
        self.assertEqual(self.find("old"), ["k3"])
        sherd("--ns", self.ns, "set", "k3", "brief", "--ttl", "1s")
        self.until(lambda: self.metric("keys"), 1)
        self.assertEqual(self.folder.stat().st_mode & 0o777, 0o700)
        self.assertEqual({p.stat().st_mode & 0o777 for p in self.folder.iterdir()}, {0o600})

    def test_it_reads_only_the_changes_after_a_crash(self):
        self.start()
        self.fill(50)
        self.stop(signal.SIGKILL)
        sherd("--ns", self.ns, "set", "k0", "new")
        sherd("--ns", self.ns, "set", "added", "new")
        sherd("--ns", self.ns, "del", "k1")
        self.start()
        self.assertEqual((self.metric("keys"), self.metric("reads_total")), (50, 2))
        self.assertEqual(self.find("new"), ["added", "k0"])
        self.assertEqual(len(self.find("old")), 48)

    def test_it_is_rebuilt_after_damage(self):
        self.start()
        self.fill(20)
        for keep in (None, 0, 4096, -8192):
            self.stop()
            good = self.file.read_bytes()
            self.file.unlink()
            if keep is not None:
                self.file.write_bytes(good[:keep].ljust(len(good), b"\xa5"))
            self.start()
            self.until(lambda: self.find("w7"), ["k7"])
            self.until(lambda: self.metric("reads_total"), 20)

    def test_it_goes_with_its_rule(self):
        self.start()
        self.fill(3)
        (self.folder / "notes.txt").write_text("not the gateway's")
        sherd("ns", "set", self.ns, "--search", "off")
        self.until(lambda: os.listdir(self.folder), ["notes.txt"])
        sherd("ns", "set", self.ns, "--search", "on")
        self.until(lambda: self.find("w1"), ["k1"])
        sherd("ns", "drop", self.ns, "--yes")
        sherd("ns", "create", self.ns, "--search", "on")
        self.until(lambda: (self.metric("current"), self.metric("keys")), (1, 0))
        self.stop()
        sherd("ns", "set", self.ns, "--search", "off")
        self.assertTrue(self.file.exists())
        with subprocess.Popen([*COMMAND, "--search-dir", self.folder]) as gateway:
            try:
                self.until(self.file.exists, False)
            finally:
                gateway.terminate()

    def test_it_holds_the_partitions_of_its_shares(self):
        self.start()
        self.fill(20)
        where = [json.loads(sherd("--ns", self.ns, "where", f"k{i}", "--json")) for i in range(20)]
        for share in range(3):
            self.stop()
            self.start("--search-share", f"{share + 1}/3")
            self.assertEqual(self.metric("keys"), sum(w["partition"] % 3 == share for w in where))

    def test_it_catches_up_after_an_outage(self):
        self.start()
        self.fill(3)
        signal_servers(signal.SIGSTOP)
        try:
            self.until(lambda: self.metric("current"), 0)
        finally:
            signal_servers(signal.SIGCONT)
        self.until(lambda: self.metric("current"), 1)
        self.put("late", b"new")
        self.until(lambda: self.find("new"), ["late"])

    def test_it_fails_while_the_disk_is_full(self):
        self.start()
        self.fill(3)
        limits = resource.prlimit(self.gateway.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(self.gateway.pid, resource.RLIMIT_FSIZE, (1, limits[1]))
        self.put("late", b"new")
        self.until(lambda: self.find("new") in range(500, 600), True)
        resource.prlimit(self.gateway.pid, resource.RLIMIT_FSIZE, limits)
        self.until(lambda: self.find("new"), ["late"])
        self.assertEqual(len(self.find("old")), 3)

    def test_its_settings(self):
        self.start()
        for option, value, text in (
            ("--search-dir", self.folder, "another gateway uses it"),
            ("--search-dir", self.file / "x", "Not a directory"),
            ("--search-share", "0/2", "must be I/N"),
            ("--search-share", "3/2", "must be I/N"),
            ("--search-share", "1/17", "must be I/N"),
        ):
            done = subprocess.run([*COMMAND, option, value], capture_output=True, timeout=60)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(text, done.stderr.decode())
        self.stop()
        self.start(has_folder=False)
        (abandoned,) = WORK.glob("sherd-search-*")
        self.stop(signal.SIGKILL)
        self.start(has_folder=False)
        (in_use,) = WORK.glob("sherd-search-*")
        self.assertNotEqual(in_use, abandoned)
        environment = dict(os.environ, TMPDIR=WORK)
        with subprocess.Popen(COMMAND, stdout=subprocess.PIPE, env=environment) as other:
            other.stdout.readline()
            other.terminate()
        self.assertTrue((in_use / self.file.name).exists())
        self.stop()
        self.assertEqual(list(WORK.glob("sherd-search-*")), [])


if __name__ == "__main__":
    unittest.main()
