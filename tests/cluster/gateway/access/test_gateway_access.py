"""The gateway's own credential, and its record of refusals. This runs after the other tests."""

import os
import re
import subprocess
import time
import unittest

import people
import redis
from people import user
from resp import PORT


def client_of(person, port=PORT):
    return redis.Redis("127.0.0.1", port, username=person.name, password=person.password)


def text_of(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


class GatewayAccess(unittest.TestCase):
    def start_gateway(self, *options):
        """Returns its port, and the path of its log."""
        path = options[-1] + ".log"
        command = [os.environ["GATEWAY"], *options, "--redis", "127.0.0.1:0"]
        with open(path, "wb") as log:
            gateway = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log)
        self.addCleanup(lambda: self.assertEqual(gateway.wait(), 0))
        self.addCleanup(gateway.terminate)
        with gateway.stdout:
            return int(gateway.stdout.readline().split(b":")[1]), path

    def assert_nobody_gets_in(self, port, *persons):
        for person in persons:
            with client_of(person, port) as client:
                self.assertRaisesRegex(redis.RedisError, "list of users", client.ping)

    def test_a_gateway_without_the_role(self):
        path, conf = user("writer").path, os.path.join(os.environ["CLUSTER"], "writer.conf")
        with open(conf, "w", encoding="utf-8") as file:
            file.write(text_of(os.environ["SHERD_CONF"]).replace("admin.key", path))
        for options in ["--credential", path], ["--conf", conf]:
            port, log = self.start_gateway(*options)
            self.assert_nobody_gets_in(port, user("writer"), user("boss"))
            self.assertIn("lacks the role gateway", text_of(log))

    def test_a_revoked_gateway(self):
        own = people.add("--role gateway")
        port, log = self.start_gateway("--credential", own.path)
        with client_of(user("boss"), port) as client:
            self.assertTrue(client.set("a", 1))
            people.revoke(own)
            self.assertRaisesRegex(redis.RedisError, "DENIED|Authentication|closed|reset",
                                   client.get, "a")
        people.wait_for(lambda: "refuses the gateway's own credential" in text_of(log))
        self.assert_nobody_gets_in(port, user("boss"))

    def test_refusals_are_counted_and_logged_at_a_bounded_rate(self):
        with client_of(user("reader")) as client:
            before = client.info()["refusals"]
            for _ in range(200):
                self.assertRaises(redis.exceptions.NoPermissionError, client.set, "a", 1)
            self.assertEqual(client.info()["refusals"], before + 200)
        log = text_of(os.path.join(people.WORK, "gateway.log"))
        self.assertRegex(log, r"a client is refused: .* \(\d+ refused so far\)")
        self.assertLess(len(log.splitlines()), time.monotonic() - people.STARTED + 10)
        self.assertFalse(re.search("|".join(map(re.escape, people.passwords)), log))
