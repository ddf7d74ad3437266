"""The gateway's connection to its broker, its announcement, and `sherd discover`."""

import os
import pathlib
import signal
import socket
import unittest

from rig import GATEWAY, Broker, Gateway, new_file, run, sherd, wait_for

DISCOVER = [os.environ["SHERD"], "discover"]


def signal_servers(number):
    for path in pathlib.Path(os.environ["CLUSTER"]).glob("node-*.pid"):
        os.kill(int(path.read_text().split()[0]), number)


class ConnectionTest(unittest.TestCase):
    def start(self, settings=""):
        broker = Broker(self.addCleanup, f"allow_anonymous true\n{settings}")
        gateway = Gateway(self.addCleanup, broker.url)
        return broker, gateway, gateway.topic()

    def test_it_serves_again_after_the_broker_restarts(self):
        broker, gateway, topic = self.start()
        broker.publish(f"{topic}/set/default/kept", "before")
        first = broker.ask(f"{topic}/set/default/twice", "x", id="restart")
        announced = broker.discover()
        broker.stop()
        gateway.wait_for_log("keeps trying")
        broker.start()
        self.assertEqual(wait_for(broker.discover), announced)
        self.assertEqual(broker.ask(f"{topic}/get/default/kept").payload, b"before")
        again = broker.ask(f"{topic}/set/default/twice", "x", id="restart")
        self.assertEqual(again.properties, {**first.properties, "duplicate": "true"})
        broker.publish(f"{topic}/set/default/kept", "after")
        self.assertEqual(broker.ask(f"{topic}/get/default/kept").payload, b"after")

    def test_it_waits_for_a_broker_that_starts_later(self):
        broker = Broker(self.addCleanup)
        broker.stop()
        gateway = Gateway(self.addCleanup, broker.url)
        gateway.wait_for_log("Connection refused")
        broker.start()
        self.assertEqual(broker.ask(f"{gateway.topic()}/get/default/none").outcome, "NOT_FOUND")

    def test_gateways_share_a_topic_and_their_announcements_end_with_them(self):
        broker, first, topic = self.start()
        second = Gateway(self.addCleanup, broker.url, "--threads", "2")
        self.assertEqual(second.topic(), topic)
        found = broker.discover()
        self.assertEqual([(g["topic"], g["sign_in"]) for g in found], [(topic, False)] * 2)
        self.assertEqual(sherd("discover", "--mqtt", broker.url).count(topic.encode()), 2)
        for number in range(4):  # If both got it, one would find nothing to delete.
            sherd("set", "shared", str(number))
            self.assertEqual(broker.ask(f"{topic}/delete/default/shared").outcome, "OK")
        first.stop(signal.SIGKILL)
        wait_for(lambda: len(broker.discover()) == 1)
        for _ in range(2):
            self.assertEqual(broker.ask(f"{topic}/get/default/shared").outcome, "NOT_FOUND")
        second.stop()
        wait_for(lambda: broker.discover() == [])

    def test_sigterm_finishes_the_requests_in_flight(self):
        broker, gateway, topic = self.start()
        self.assertEqual(broker.ask(f"{topic}/set/default/drained", "0", id="d0").outcome, "OK")
        signal_servers(signal.SIGSTOP)
        try:
            for number in "123":
                broker.publish(f"{topic}/set/default/drained", number, id=f"d{number}")
            self.assertEqual(broker.ask(f"{topic}/set").outcome, "BAD_ARGUMENT")  # it has read all
            gateway.process.terminate()
            gateway.wait_for_log("stopping")
        finally:
            signal_servers(signal.SIGCONT)
        gateway.stop()
        self.assertEqual(sherd("get", "drained").strip(), b"3")

    def test_a_retained_request_is_not_run_at_a_connect(self):
        broker = Broker(self.addCleanup)
        broker.publish("sherd/late/set/default/stale", "x", "--retain")
        topic = Gateway(self.addCleanup, broker.url, "--mqtt-name", "late").topic()
        self.assertEqual(broker.ask(f"{topic}/get/default/stale").outcome, "NOT_FOUND")

    def test_it_keeps_to_the_limits_of_the_broker(self):
        broker, _, topic = self.start("max_packet_size 1000\nmax_qos 0")
        sherd("set", "long", "x" * 2000)
        self.assertEqual(broker.ask(f"{topic}/get/default/long")[:2], ("TOO_BIG", b""))
        self.assertEqual(len(broker.discover()), 1)

    def test_discover_ignores_what_is_no_announcement(self):
        broker = Broker(self.addCleanup)
        text = '{"topic":"sherd/a","gateway":"1","version":"\\u001b[2J","sign_in":true}'
        for topic, value in (("a/gateways/1", text), ("b/gateways/1", text), ("c/gateways/1", "{")):
            broker.publish(f"sherd/{topic}", value, "--retain")
        self.assertEqual([gateway["topic"] for gateway in broker.discover()], ["sherd/a"])
        self.assertNotIn(b"\x1b", sherd("discover", "--mqtt", broker.url))

    def test_discover_gives_up_on_a_silent_broker(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            url = f"mqtt://127.0.0.1:{silent.getsockname()[1]}"
            result = run(*DISCOVER, "--mqtt", url, "--timeout", "200ms")
        self.assertEqual(result.returncode, 6)
        self.assertIn(b"no answer within the timeout", result.stderr)

    def test_mistakes_in_the_options(self):
        port = Broker(self.addCleanup).port
        here, password = f"127.0.0.1:{port}", new_file(b"secret\n")
        # 127.1 leads to this broker, but is not written as a loopback address.
        elsewhere = f"mqtt://me@127.1:{port}"
        for options, words in (
            ([here], "must begin with mqtt://"),
            (["mqtt://"], "has no host"),
            (["mqtt://127.0.0.1:70000"], "port from 1 to 65535"),
            ([f"mqtt://{here}/topic"], "must end after"),
            ([f"mqtt://me:secret@{here}"], "must not hold a password"),
            ([f"mqtt://{here}", "--mqtt-password-file", password], "needs a user"),
            ([f"mqtt://me@{here}", "--mqtt-password-file", new_file()], "first line"),
            ([f"mqtt://{here}", "--mqtt-ca", password], "begins with mqtts://"),
            ([f"mqtts://{here}", "--mqtt-cert", password], "give both"),
            ([f"mqtts://{here}", "--mqtt-ca", f"{password}.none"], "No such file"),
            ([elsewhere, "--mqtt-password-file", password], "loopback"),
        ):
            for program in (GATEWAY, DISCOVER):
                with self.subTest(program=program[0], options=options):
                    result = run(*program, "--mqtt", *options, text=True)
                    self.assertIn(result.returncode, (2, 6))
                    self.assertIn(words, result.stderr)
                    self.assertNotIn("secret", result.stderr)
        result = run(*GATEWAY, "--mqtt", f"mqtt://{here}", "--mqtt-name", "a/#")
        self.assertEqual(result.returncode, 2)
        Gateway(self.addCleanup, elsewhere, "--security", "none").topic()
