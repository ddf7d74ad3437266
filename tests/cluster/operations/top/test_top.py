"""Tests of `sherd top` and of the verdict of `sherd status`. top.sh starts their cluster."""

import fcntl
import json
import os
import pty
import re
import select
import signal
import struct
import subprocess
import termios
import time
import unittest

SHERD = os.environ["TOP_SHERD"]
CLUSTER = os.environ["TOP_CLUSTER"]
READER = os.environ["TOP_READER"]
HOT_KEY = "hot\x1b[31m\n" + "x" * 100
PATIENCE_S = 30
QUICK = dict(os.environ, ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":detect_leaks=0")


def sherd(*words, code=0, env=QUICK):
    result = subprocess.run([SHERD, *words], capture_output=True, text=True, env=env, timeout=60)
    assert code in (None, result.returncode), result
    return result.stdout


def load():
    """Makes 300 reads of one key, and 100 of a key that has no value."""
    sherd("mget", "--", *([HOT_KEY] * 3 + ["absent"]) * 100, code=1)


def until(attempt):
    deadline = time.monotonic() + PATIENCE_S
    while not (result := attempt()):
        assert time.monotonic() < deadline, "the condition never held"
    return result


def setUpModule():
    sherd("set", HOT_KEY, "value")
    sherd("status", "--wait", "30")


class TopTest(unittest.TestCase):
    def start(self, *words, **options):
        process = subprocess.Popen([SHERD, "top", *words], **options)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process


class Snapshots(TopTest):
    def follow(self):
        """Returns a function that waits for a snapshot which meets a condition."""
        top = self.start("--json", "--interval", "300ms", stdout=subprocess.PIPE)

        def wait_for(condition):
            def attempt():
                snapshot = json.loads(top.stdout.readline())
                return condition(snapshot) and snapshot

            return until(attempt)

        wait_for(lambda snapshot: True)
        return wait_for

    def test_rates_add_up_to_the_operations(self):
        top = self.start("--json", "--interval", "1s", "--limit", "3", stdout=subprocess.PIPE)
        first = json.loads(top.stdout.readline())
        load()
        later = [json.loads(line) for line in top.stdout]
        self.assertEqual((top.wait(), len(later)), (0, 2))
        count = sum(
            now["per_second"] * (now["time_ms"] - before["time_ms"]) / 1000
            for before, now in zip([first] + later, later)
        )
        self.assertAlmostEqual(count, 400, delta=100)
        busy = max(later, key=lambda snapshot: snapshot["per_second"])
        self.assertAlmostEqual(busy["hit_ratio"], 0.75, delta=0.05)
        reads = busy["operations"][0]
        self.assertEqual((reads["kind"], reads["errors_per_second"]), ("get", 0))
        self.assertTrue(0 < reads["p50_us"] <= reads["p90_us"] <= reads["p99_us"], reads)
        self.assertIn(HOT_KEY, [row["key"] for row in later[-1]["hot_keys"]])
        self.assertTrue(all(node["rss_bytes"] > 0 for node in busy["nodes"]))

    def test_text_escapes_keys_and_follows_rights(self):
        load()
        once = ("top", "--interval", "100ms", "--limit", "1")
        text = sherd(*once, env=os.environ)
        self.assertIn("hot^[[31m\\nxxx", text)
        self.assertNotIn("\x1b", text)
        without_conf = {name: value for name, value in QUICK.items() if name != "SHERD_CONF"}
        text = sherd(*once, "--credential", READER, env=without_conf)
        self.assertIn("3 of 3 nodes answer", text)
        self.assertNotIn("xxx", text)

    def test_nodes_fail_and_return(self):
        def status(level):
            def attempt():
                report = json.loads(sherd("status", "--json", "--timeout", "500", code=None))
                return report["verdict"]["level"] == level and report

            report = until(attempt)
            return [report["verdict"][name] for name in ("data", "reads", "writes")], report

        answers, report = status("healthy")
        self.assertEqual((answers, report["next_steps"]), (["safe", "work", "work"], []))
        wait_for = self.follow()

        sherd("ns", "set", "default", "--min-shards", "3")
        sherd("cluster", "kill", "2", "--dir", CLUSTER)
        wait_for(lambda snapshot: snapshot["nodes"][2]["state"] == "down")
        answers, report = status("unavailable")
        self.assertEqual(answers, ["reduced", "work", "some_fail"])
        self.assertIn("cannot be written", report["problems"][0])
        self.assertEqual(sherd("get", HOT_KEY), "value")
        sherd("set", "fruit", "plum", "--timeout", "300", code=5)
        self.assertIn("sherd cluster start", " ".join(report["next_steps"]))

        sherd("cluster", "start", "--dir", CLUSTER)
        back = wait_for(lambda snapshot: snapshot["nodes"][2]["state"] != "down")
        self.assertTrue(0 <= back["nodes"][2]["cpu_percent"] < 100 * os.cpu_count(), back)
        self.assertTrue(0 <= back["per_second"] < 100, back)
        self.assertEqual(sherd("status", "--wait", "30").splitlines()[0], "healthy")


class Terminal(TopTest):
    def setUp(self):
        self.master, self.slave = pty.openpty()
        self.addCleanup(os.close, self.master)
        self.addCleanup(os.close, self.slave)
        self.mode = termios.tcgetattr(self.slave)
        self.output = ""

    def resize(self, columns, rows):
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

    def open(self, *words):
        self.resize(80, 24)
        top = self.start(
            *words,
            stdin=self.slave,
            stdout=self.slave,
            env=dict(QUICK, TERM="xterm"),
            start_new_session=True,
            preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
        )
        self.read_until(r"\x1b\[24;1H")
        return top

    def read_until(self, pattern):
        def attempt():
            if select.select([self.master], [], [], 0.1)[0]:
                self.output += os.read(self.master, 65536).decode()
            return re.search(pattern, self.output, re.DOTALL)

        match = until(attempt)
        self.output = self.output[match.end() :]
        return match

    def assert_restored(self):
        self.read_until(r"\x1b\[\?25h\x1b\[\?1049l")
        until(lambda: termios.tcgetattr(self.slave) == self.mode)

    def test_screen_follows_the_size(self):
        load()
        self.open("--interval", "200ms")
        for columns, rows in ((80, 24), (50, 14)):
            self.resize(columns, rows)
            row = r"\x1b\[\d+;1H\x1b\[K([^\x1b]*)"
            lines = self.read_until(r"(?=\x1b\[1;1H)" + row * rows + r"(?=\x1b\[1;1H)").groups()
            self.assertEqual(max(map(len, lines)), columns)
            self.assertIn("3 of 3 nodes answer", lines[0])
            self.assertIn("HOT KEY", "".join(lines))

    def test_every_end_restores_the_terminal(self):
        ends = {
            "q": lambda top: os.write(self.master, b"q"),
            "Ctrl-C": lambda top: os.write(self.master, b"\x03"),
            "SIGTERM": lambda top: top.terminate(),
        }
        for name, end in ends.items():
            with self.subTest(name):
                top = self.open("--interval", "1h")
                self.assertNotEqual(termios.tcgetattr(self.slave), self.mode)
                end(top)
                self.assert_restored()
                self.assertEqual(top.wait(PATIENCE_S), 0)

    def test_suspending_restores_the_terminal(self):
        top = self.open("--interval", "1h")
        os.write(self.master, b"\x1a")
        os.waitpid(top.pid, os.WUNTRACED)
        self.assert_restored()
        top.send_signal(signal.SIGCONT)
        self.read_until(r"\x1b\[\?1049h.*nodes answer")

    def test_last_snapshot_stays(self):
        top = self.open("--interval", "100ms", "--limit", "2")
        self.assert_restored()
        self.read_until("HOT KEY")
        self.assertEqual(top.wait(PATIENCE_S), 0)
