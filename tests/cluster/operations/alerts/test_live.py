"""The dashboard's queries and the alerts, in a real Prometheus. alerts_live.sh runs this."""

import json
import math
import os
import pathlib
import subprocess
import time
import unittest
import urllib.parse
import urllib.request

import monitoring
import redis
import yaml

WORK = pathlib.Path(os.environ["WORK"])
ADDRESS = "127.0.0.1:" + os.environ["PROMETHEUS_PORT"]
NODES = json.loads((WORK / "up.json").read_text())["metrics"]["nodes"]


def write_configuration():
    """The configuration that we ship, with this cluster's addresses and a faster pace."""
    folder = monitoring.FOLDER / "prometheus"
    conf = yaml.safe_load((folder / "prometheus.yml").read_text())
    conf["global"] = {"scrape_interval": "1s", "evaluation_interval": "1s"}
    conf["rule_files"] = [str(folder / name) for name in conf["rule_files"]]
    targets = {"sherd": NODES, "sherd-gateway": ["127.0.0.1:" + os.environ["METRICS_PORT"]]}
    for job in conf["scrape_configs"]:
        job["static_configs"] = [{"targets": targets[job["job_name"]]}]
    (WORK / "prometheus.yml").write_text(yaml.safe_dump(conf))


def query(expression):
    """The series that have a number, after filling in Grafana's variables."""
    expression = expression.replace("$__rate_interval", "15s").replace("$namespace", ".*")
    url = f"http://{ADDRESS}/api/v1/query?" + urllib.parse.urlencode({"query": expression})
    with urllib.request.urlopen(url, timeout=30) as reply:
        found = json.load(reply)["data"]["result"]
    return [series for series in found if not math.isnan(float(series["value"][1]))]


def alerts(selector=""):
    found = query("ALERTS" + selector)
    return {(series["metric"]["alertname"], series["metric"].get("instance")) for series in found}


def is_ready():
    try:
        with urllib.request.urlopen(f"http://{ADDRESS}/-/ready", timeout=30):
            return True
    except OSError:
        return False


def empty_panels():
    return [title for title, expression in monitoring.queries() if not query(expression)]


class LiveTest(unittest.TestCase):
    def setUp(self):
        write_configuration()
        prometheus = subprocess.Popen(
            [
                "prometheus",
                f"--config.file={WORK}/prometheus.yml",
                f"--storage.tsdb.path={WORK}/prometheus",
                f"--web.listen-address={ADDRESS}",
                "--log.level=warn",
            ]
        )
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.terminate)
        self.client = redis.Redis("127.0.0.1", int(os.environ["REDIS_PORT"]))
        self.addCleanup(self.client.close)

    def load_until(self, function, expected, seconds=60):
        deadline = time.monotonic() + seconds
        while (found := function()) != expected and time.monotonic() < deadline:
            for i in range(10):
                self.client.set(f"key-{i}", "value" * 100)
                self.client.get(f"key-{2 * i}")
            time.sleep(0.5)
        self.assertEqual(found, expected)

    def test_the_dashboard_has_data_and_a_killed_node_fires_its_alert(self):
        self.load_until(is_ready, True)
        self.load_until(lambda: len(query("up == 1")), len(NODES) + 1)
        self.load_until(empty_panels, [])
        self.load_until(alerts, set())

        kill = [os.environ["SHERD"], "cluster", "kill", "3", "--dir", os.environ["CLUSTER"]]
        subprocess.run(kill, check=True)
        self.load_until(lambda: alerts('{alertstate="firing"}'), {("SherdNodeDown", NODES[3])}, 150)
        self.assertIn(("SherdDegraded", None), alerts('{alertstate="pending"}'))


unittest.main()
