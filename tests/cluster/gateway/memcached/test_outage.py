"""While most servers are down, every command gets one error, and never a miss."""

import unittest

from wire import Connection, packet


class Outage(unittest.TestCase):
    def test_lines(self):
        connection = Connection()
        self.addCleanup(connection.close)
        reply = connection.ask(b"get a b c\r\nset d 0 0 1\r\nx\r\nmg e q v\r\nincr f 1\r\n")
        self.assertRegex(reply, rb"^(SERVER_ERROR [^\n]+\r\n){4}$")

    def test_packets(self):
        connection = Connection()
        self.addCleanup(connection.close)
        replies = connection.ask_binary(packet(0x09, b"a") + packet(0x11, b"b", bytes(8), b"x"))
        self.assertEqual([reply.status for reply in replies], [0x84, 0x84])
