"""Receipts are nobody's data. These tests need a cluster of their own."""

import unittest

from rig import WORK, Broker, Gateway, sherd, wait_for


class ReceiptTest(unittest.TestCase):
    def setUp(self):
        self.broker = Broker(self.addCleanup)
        self.topic = Gateway(self.addCleanup, self.broker.url).topic()

    def ask(self, rest, *arguments, **properties):
        return self.broker.ask(f"{self.topic}/{rest}", *arguments, **properties).outcome

    def test_a_backup_and_a_restore_ignore_receipts(self):
        sherd("set", "saved", "a value")
        size = len(sherd("backup", "-"))
        self.assertEqual(self.ask("delete/default/none", id="none"), "NOT_FOUND")
        archive = sherd("backup", "-")
        self.assertEqual(len(archive), size)
        (WORK / "archive").write_bytes(archive)
        self.assertEqual(self.ask("delete/default/saved", id="saved"), "OK")
        sherd("restore", WORK / "archive")
        self.assertEqual(sherd("get", "saved").strip(), b"a value")

    def test_a_receipt_needs_no_credit(self):
        sherd("set", "owed", "a value")
        sherd("accounting", "on", "--price-write", "1", "--timeout", "30s")
        sherd("tenant", "create", "poor", "--namespaces", "default", "--timeout", "30s")
        wait_for(lambda: self.ask("set/default/more", "x") == "NO_CREDIT")
        self.assertEqual(self.ask("set/default/more", "x", id="more"), "NO_CREDIT")
        self.assertEqual(self.ask("delete/default/owed", id="owed"), "OK")
