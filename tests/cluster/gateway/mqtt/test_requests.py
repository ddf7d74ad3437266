"""Set, get and delete, and requests that are delivered more than once."""

import concurrent.futures
import os
import unittest

from rig import Broker, Gateway, must, new_file, run, sherd, wait_for


def is_absent(key):
    return run(os.environ["SHERD"], "get", key).returncode == 1


class RequestTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = Broker(cls.addClassCleanup)
        cls.gateway = Gateway(cls.addClassCleanup, cls.broker.url)
        cls.other = Gateway(cls.addClassCleanup, cls.broker.url, "--mqtt-name", "other")
        cls.topic = cls.gateway.topic()
        cls.other.topic()

    def ask(self, rest, *arguments, **properties):
        return self.broker.ask(f"{self.topic}/{rest}", *arguments, **properties)

    def test_a_value_is_set_read_and_deleted(self):
        written = self.ask("set/default/a/b c/é", "red", "-D", "publish", "content-type", "text/x")
        self.assertEqual(written[:2], ("OK", b"OK"))
        self.assertEqual(sherd("get", "a/b c/é").strip(), b"red")
        read = self.ask("get/default/a/b c/é", None, "-D", "publish", "correlation-data", "c7")
        self.assertEqual(read, ("OK", b"red", written.properties, "c7", "text/x"))
        self.assertEqual(self.ask("delete/default/a/b c/é").outcome, "OK")
        self.assertEqual(self.ask("get/default/a/b c/é")[:2], ("NOT_FOUND", b""))
        self.assertRegex(self.ask("delete/default/a/b c/é").payload, b"^NOT_FOUND: ")

    def test_a_value_may_be_empty_or_have_4_mib(self):
        self.assertEqual(self.ask("set/default/size").outcome, "OK")
        self.assertEqual(self.ask("get/default/size")[:2], ("OK", b""))
        # A gateway of its own, because one that has just logged a failure logs no other.
        gateway = Gateway(self.addCleanup, self.broker.url, "--mqtt-name", "size")
        topic, value = gateway.topic(), os.urandom(4 << 20)
        for content in (value, value + b"!"):
            must("mosquitto_pub", *self.broker.address, "-q", "1", "-t",
                 f"{topic}/set/default/size", "-f", new_file(content))
        gateway.wait_for_log("TOO_BIG")
        self.assertTrue(self.broker.ask(f"{topic}/get/default/size").payload == value)

    def test_a_key_that_no_topic_can_hold_is_a_property(self):
        self.assertEqual(self.ask("set/default", "x", key="a+b/#").outcome, "OK")
        self.assertEqual(sherd("get", "a+b/#").strip(), b"x")

    def test_a_value_expires(self):
        self.assertEqual(self.ask("set/default/brief", "x", TTL="300ms").outcome, "OK")
        wait_for(lambda: is_absent("brief"))

    def test_the_writes_of_a_key_keep_their_order(self):
        lines = "".join(f"{number}\n" for number in range(300)).encode()
        topic = f"{self.topic}/set/default/counter"
        run("mosquitto_pub", *self.broker.address, "-q", "1", "-t", topic, "-l", input=lines)
        self.assertEqual(self.ask("get/default/counter").payload, b"299")

    def test_an_mqtt_3_client_can_set(self):
        must("mosquitto_pub", *self.broker.address, "-V", "311", "-q", "1", "-t",
             f"{self.topic}/set/default/old", "-m", "3")
        self.assertEqual(self.ask("get/default/old").payload, b"3")

    def test_a_bad_request_names_its_fault_and_stores_nothing(self):
        for rest, properties, outcome, words in (
            ("set", {}, "BAD_ARGUMENT", "needs a namespace"),
            ("set/default", {}, "BAD_ARGUMENT", "a key of 1 to 1024"),
            ("set/default/" + "k" * 1025, {}, "BAD_ARGUMENT", "a key of 1 to 1024"),
            ("set/nowhere/bad", {}, "NO_NAMESPACE", "no such namespace"),
            ("set/default/bad", {"key": "bad"}, "BAD_ARGUMENT", "not in both"),
            ("set/default/bad", {"ttl": "soon"}, "BAD_ARGUMENT", "such as 30s"),
            ("set/default/bad", {"ttl": "0"}, "BAD_ARGUMENT", "above zero"),
            ("set/default/bad", {"ttl": "1h", "TTL": "2h"}, "BAD_ARGUMENT", "twice"),
            ("set/default/bad", {"id": ""}, "BAD_ARGUMENT", "empty"),
            ("set/default/bad", {"id": "i" * 257}, "BAD_ARGUMENT", "256 bytes"),
            ("get/default/bad", {"ttl": "1h"}, "BAD_ARGUMENT", "only a set"),
        ):
            with self.subTest(rest=rest[:30], properties=properties):
                reply = self.ask(rest, "x", **properties)
                self.assertEqual(reply.outcome, outcome)
                self.assertIn(words, reply.properties["message"])
        self.assertTrue(is_absent("bad"))

    def test_a_reply_cannot_become_a_request_or_an_announcement(self):
        for target in ("sherd/other/set/default/echo", "sherd/other/gateways/x", "$SYS/x"):
            self.broker.publish(f"{self.topic}/set/default/echo", "x", "-D", "publish",
                                "response-topic", target)
        self.assertEqual(self.ask("get/default/echo").outcome, "NOT_FOUND")

    def test_a_repeated_write_does_not_undo_a_later_one(self):
        for key, rest, value in (("s", "set/default/s", "first"), ("d", "delete/default/d", None)):
            first = self.ask(rest, value, id=key)
            sherd("set", key, "later")
            for topic in (self.topic, "sherd/other"):
                again = self.broker.ask(f"{topic}/{rest}", value, id=key)
                self.assertEqual(again.properties, {**first.properties, "duplicate": "true"})
            self.assertEqual(sherd("get", key).strip(), b"later")

    def test_of_simultaneous_deliveries_one_takes_effect(self):
        topics = [f"{topic}/set/default/race" for topic in (self.topic, "sherd/other")] * 2
        with concurrent.futures.ThreadPoolExecutor(len(topics)) as pool:
            for number in range(10):
                asked = [pool.submit(self.broker.ask, t, "x", id=f"race{number}") for t in topics]
                replies = [future.result().properties for future in asked]
                self.assertEqual(len({reply["version"] for reply in replies}), 1, replies)
                self.assertEqual(sum("duplicate" not in reply for reply in replies), 1, replies)

    def test_an_id_belongs_to_one_request(self):
        self.assertEqual(self.ask("set/default/once", "1", id="taken").outcome, "OK")
        self.assertEqual(self.ask("set/default/once", "2", id="taken").outcome, "CONFLICT")
        self.assertEqual(sherd("get", "once").strip(), b"1")

    def test_a_write_that_failed_can_be_sent_again(self):
        sherd("ns", "create", "small", "--max-value", "4")
        self.assertEqual(self.ask("set/small/k", "too long", id="retry").outcome, "TOO_BIG")
        sherd("ns", "set", "small", "--max-value", "1KiB")
        wait_for(lambda: self.ask("set/small/k", "too long", id="retry").outcome == "OK")
