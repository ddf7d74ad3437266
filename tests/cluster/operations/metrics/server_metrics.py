"""Run by server_metrics.sh. The tests share a cluster of four nodes with keys and the code 2+2, and
run in the order of their names."""
import http.client
import os
import pathlib
import re
import subprocess
import time
import unittest

NODES = os.environ["NODES"].split()
CLUSTER = pathlib.Path(os.environ["CLUSTER"])
VALUE = os.urandom(1 << 20)
VALUES = 4


def sherd(*arguments, value=b""):
    return subprocess.run([os.environ["SHERD"], *arguments], input=value,
                          stdout=subprocess.DEVNULL).returncode


def cluster(verb, node):
    assert sherd("cluster", verb, str(node), "--dir", str(CLUSTER)) == 0


def request(node, path, method="GET"):
    """Returns the status and the body. The status is 0 if nobody listens."""
    connection = http.client.HTTPConnection(NODES[node], timeout=20)
    try:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except ConnectionRefusedError:
        return 0, ""
    finally:
        connection.close()


def health(node):
    return [request(node, "/health/" + probe)[0] for probe in ("live", "started", "ready")]


def samples(node, prefix):
    lines = request(node, "/metrics")[1].splitlines()
    return [float(line.split()[-1]) for line in lines if line.startswith(prefix)]


def total(prefix):
    return sum(sum(samples(node, prefix)) for node in range(len(NODES)))


class Server(unittest.TestCase):
    def until(self, function, wanted):
        deadline = time.monotonic() + 60
        while (got := function()) != wanted and time.monotonic() < deadline:
            time.sleep(0.02)
        self.assertEqual(got, wanted)

    def until_protected(self):
        for node in range(len(NODES)):
            self.until(lambda: health(node), [200, 200, 200])
        self.until(lambda: total("sherd_partitions_degraded "), 0)

    def keeper(self, nodes=range(len(NODES))):
        """Waits until exactly one of the nodes is the keeper, and returns it."""
        def keepers():
            return [node for node in nodes if samples(node, "sherd_is_keeper ") == [1]]
        self.until(lambda: len(keepers()), 1)
        return keepers()[0]

    def test_1_counts(self):
        self.until_protected()
        for i in range(VALUES):
            self.assertEqual(sherd("set", f"secret-{i}", "-", value=VALUE), 0)
        self.assertEqual([sherd("get", f"secret-{i}") for i in (0, 1, 99)], [0, 0, 1])
        self.until(lambda: total("sherd_misses_total"), 1)
        self.until(lambda: total("sherd_hits_total"), 2)
        self.until(lambda: total("sherd_namespace_keys"), VALUES)
        self.assertEqual(total("sherd_operation_duration_seconds_count"),
                         total("sherd_operations_total"))
        stored = total("sherd_namespace_stored_bytes") / (VALUES * len(VALUE))
        self.assertAlmostEqual(stored, 1, delta=0.01)
        keeper = self.keeper()
        self.assertEqual(samples(keeper, 'sherd_keeper_nodes{state="up"}'), [4])
        self.assertEqual(samples((keeper + 1) % 4, "sherd_keeper_nodes"), [])
        self.until(lambda: samples(keeper, "sherd_keeper_candidates "), [4])
        self.assertEqual(total('sherd_lease_reachable{backend="folder"}'), 4)
        self.assertAlmostEqual(samples(1, "sherd_clock_skew_seconds")[0], 7, delta=2)
        self.assertAlmostEqual(samples(2, "sherd_clock_skew_seconds")[0], 0, delta=2)

    def test_2_pages_are_valid_and_complete(self):
        self.assertEqual(sherd("ns", "set", "default", "--quota", "1GiB", "--hot", "10%"), 0)
        self.until(lambda: samples(0, "sherd_namespace_quota_bytes"), [1 << 30])
        self.until(lambda: len(samples(0, "sherd_hot_capacity_bytes")), 1)
        shown = set()
        for node in range(len(NODES)):
            page = request(node, "/metrics")[1]
            subprocess.run(["promtool", "check", "metrics"], input=page, text=True, check=True)
            series = re.findall(r"^([^#].*) ", page, re.M)
            self.assertEqual(len(series), len(set(series)))
            self.assertNotIn("secret", page)
            shown.update(re.findall(r"^# TYPE (\w+)", page, re.M))
        listed = re.findall(r'"((?:sherd|process)_(?!gateway)\w+)"',
                            pathlib.Path("client/metrics/table.h").read_text())
        on_etcd = {"sherd_etcd_members_down", "sherd_raft_failing"}  # See etcd_status.sh.
        self.assertEqual(shown, set(listed) - on_etcd)

    def test_3_other_requests(self):
        self.assertEqual(request(1, "/metrics", "HEAD"), (200, ""))
        self.assertEqual(request(1, "/metrics", "POST")[0], 405)
        self.assertEqual(request(1, "/health")[0], 404)

    def test_4_rebuild(self):
        cluster("wipe", 3)
        cluster("start", 3)
        self.until(lambda: request(3, "/health/ready"), (503, "The node is being rebuilt.\n"))
        self.assertEqual(request(3, "/health/live")[0], 200)
        self.assertEqual(request(3, "/health/started")[0], 200)
        self.assertEqual(health(1), [200, 200, 200])
        self.until(lambda: health(3), [200, 200, 200])
        self.until(lambda: samples(3, "sherd_rebuilt_keys_total"), [VALUES])
        self.until_protected()

    def test_5_failover(self):
        old = self.keeper()
        others = [node for node in range(len(NODES)) if node != old]
        partitions = samples(old, "sherd_keeper_partitions ")
        changes = samples(others[0], "sherd_keeper_changes_total ")[0]
        cluster("kill", old)
        new = self.keeper(others)
        self.until(lambda: samples(new, "sherd_keeper_candidates "), [3])
        self.until(lambda: samples(others[0], "sherd_keeper_changes_total ")[0] > changes, True)
        cluster("start", old)
        self.until_protected()
        self.assertEqual(samples(old, "sherd_keeper_partitions "), [])
        cluster("kill", 0)
        self.until(lambda: samples(1, "sherd_partitions_degraded "), partitions)
        self.until(lambda: samples(1, "sherd_keeper_reachable "), [1])
        self.assertEqual(health(1), [200, 200, 200])

    def test_6_no_quorum_and_a_start_that_waits(self):
        cluster("wipe", 3)
        self.until(lambda: health(1), [200, 200, 503])
        self.assertIn("quorum", request(1, "/health/ready")[1])
        cluster("kill", 1)
        cluster("kill", 2)
        # An empty node waits for the list of users, and nobody runs who could send it.
        with subprocess.Popen([os.environ["SHERD_SERVER"], "--config", CLUSTER / "node-3.conf"],
                              stderr=subprocess.DEVNULL) as server:
            try:
                self.until(lambda: health(3), [200, 503, 503])
                self.assertEqual(samples(3, "sherd_ready "), [0])
            finally:
                server.terminate()
        self.assertEqual(server.returncode, 0)

    def test_7_restart_from_disk(self):
        assert sherd("cluster", "start", "--dir", str(CLUSTER)) == 0
        self.until_protected()


unittest.main(failfast=True)
