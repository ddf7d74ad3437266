"""Sign-in and credit, through a broker with TLS, client certificates, passwords and an ACL."""

import json
import os
import re
import unittest

from rig import WORK, Broker, Gateway, must, new_file, run, sherd, wait_for

# As in docs/mqtt.md.
ACL = b"""
user gateway
topic read sherd/#
topic write sherd/+/gateways/+
topic write replies/#

pattern write sherd/+/set/#
pattern write sherd/+/get/#
pattern write sherd/+/delete/#
pattern read sherd/+/gateways/+
pattern read replies/%u/#
"""


def make_certificate(name):
    certificate, key = WORK / f"{name}.crt", WORK / f"{name}.pem"
    must("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
         "-nodes", "-days", "1", "-subj", f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1",
         "-out", certificate, "-keyout", key)
    return certificate, key


def add_user(name, *options, verb="add"):
    path = WORK / f"{name}-{verb}.key"
    sherd("user", verb, name, *options, "--out", path)
    return {"user": name, "password": re.search(r'password = "(.*)"', path.read_text())[1]}


class AccessTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.ca, key = make_certificate("broker")
        passwords = new_file(b"gateway:gate word\nclient:client-word\n")
        must("mosquitto_passwd", "-U", passwords)
        cls.broker = Broker(
            cls.addClassCleanup,
            f"cafile {cls.ca}\ncertfile {cls.ca}\nkeyfile {key}\nrequire_certificate true\n"
            f"password_file {passwords}\nacl_file {new_file(ACL)}",
        )
        cls.broker.address += ["--cafile", cls.ca, "--cert", cls.ca, "--key", key]
        cls.broker.address += ["-u", "client", "-P", "client-word"]
        cls.url = f"mqtts://gateway@127.0.0.1:{cls.broker.port}"
        cls.identity = ["--mqtt-cert", cls.ca, "--mqtt-key", key]
        cls.password = ["--mqtt-password-file", new_file(b"gate word\r\n")]
        cls.options = [*cls.identity, *cls.password, "--mqtt-ca", cls.ca]
        cls.gateway = Gateway(cls.addClassCleanup, cls.url, *cls.options)
        cls.topic = cls.gateway.topic()

    def ask(self, rest, value=None, **properties):
        return self.broker.ask(f"{self.topic}/{rest}", value, "-e", "replies/client/1", **properties)

    def announcement(self):
        (found,) = self.broker.discover("--mqtt", self.url, *self.options)
        return found

    def test_a_connection_that_fails_says_why(self):
        trust, other = ["--mqtt-ca", self.ca], make_certificate("other")[0]
        wrong = ["--mqtt-password-file", new_file(b"wrong")]
        for url, options, words in (
            (self.url, [*trust, *wrong], "Not authorized"),
            (self.url, [*self.password, "--mqtt-ca", other], "certificate verify failed"),
            (self.url, self.password, "certificate verify failed"),
            (self.url.replace("127.0.0.1", "127.1"), [*trust, *self.password], "host name"),
        ):
            with self.subTest(url=url, options=options):
                options = [*options, *self.identity]
                result = run(os.environ["SHERD"], "discover", "--mqtt", url, *options, text=True)
                self.assertEqual(result.returncode, 6)
                self.assertIn(words, result.stderr)
                gateway = Gateway(self.addCleanup, url, *options)
                gateway.wait_for_log(words)
                gateway.stop()

    def test_each_user_has_only_its_rights(self):
        self.assertTrue(self.announcement()["sign_in"])
        writer = add_user("writer", "--role", "writer")
        for who, may_read, may_write in (
            (writer, True, True),
            ({}, False, False),
            ({"user": "writer"}, False, False),
            ({**writer, "password": "wrong"}, False, False),
            ({"token": sherd("user", "token", "writer").decode().strip()}, True, True),
            ({"token": "a.b.c"}, False, False),
            (add_user("reader", "--role", "reader"), True, False),
            (add_user("foreign", "--role", "writer", "--ns", "other"), False, False),
            (add_user("inside", "--role", "writer", "--prefix", "own/"), True, True),
            (add_user("outside", "--role", "writer", "--prefix", "else/"), False, False),
        ):
            sherd("set", "own/k", "secret")
            with self.subTest(who=who):
                self.assertEqual(self.ask("get/default/own/k", **who)[:2],
                                 ("OK", b"secret") if may_read else ("DENIED", b""))
                for verb in ("set", "delete"):
                    self.assertEqual(self.ask(f"{verb}/default/own/k", "x", **who).outcome,
                                     "OK" if may_write else "DENIED")
        self.assertNotIn(writer["password"], self.gateway.log.read_text())

    def test_a_rotation_ends_the_password_and_the_tokens(self):
        old = add_user("rotated", "--role", "reader")
        token = {"token": sherd("user", "token", "rotated").decode().strip()}
        new = add_user("rotated", verb="rotate")
        for who, outcome in ((new, "NOT_FOUND"), (old, "DENIED"), (token, "DENIED")):
            self.assertEqual(self.ask("get/default/none", **who).outcome, outcome)

    def test_users_do_not_share_ids(self):
        for name in ("ann", "ben"):
            who = add_user(name, "--role", "writer")
            self.assertEqual(self.ask("set/default/who", name, id="1", **who).outcome, "OK")
        self.assertEqual(sherd("get", "who").strip(), b"ben")

    def test_a_tenant_pays_once_for_each_write(self):
        wait_for(lambda: self.announcement()["accounting"] is False)
        payer = add_user("payer", "--role", "writer")
        sherd("ns", "create", "paid")
        sherd("-n", "paid", "set", "old", "x")
        sherd("accounting", "on", "--price-write", "10", "--timeout", "30s")
        sherd("tenant", "create", "acme", "--users", "payer", "--namespaces", "paid",
              "--timeout", "30s")
        prices = wait_for(lambda: self.announcement()["prices"])
        self.assertEqual(prices, {"mib_hour": 0, "read": 0, "write": 10})
        self.assertIn(b"10 per write", sherd("discover", "--mqtt", self.url, *self.options))

        # The tenant's user cannot avoid the charge by using one of the operator's namespaces.
        for request in ("set/default/free", "get/default/free", "get/sherd.ledger/authority"):
            self.assertEqual(self.ask(request, "v", **payer).outcome, "DENIED")
        self.assertRegex(self.ask("set/paid/k", "v", id="1", **payer).payload, b"^NO_CREDIT: ")
        self.assertEqual(self.ask("get/paid/k", **payer).outcome, "NOT_FOUND")
        self.assertEqual(self.ask("delete/paid/old", id="0", **payer).outcome, "OK")

        def balance():
            return json.loads(sherd("tenant", "show", "acme", "--json"))["balance"]

        sherd("credit", "add", "acme", "1000", "--timeout", "30s")
        for _ in range(3):
            self.assertEqual(self.ask("set/paid/k", "v", id="1", **payer).outcome, "OK")
        wait_for(lambda: balance() < 1000)
        self.assertEqual(self.ask("set/paid/k", "w", id="2", **payer).outcome, "OK")
        wait_for(lambda: balance() <= 980)
        self.assertEqual(balance(), 980)
