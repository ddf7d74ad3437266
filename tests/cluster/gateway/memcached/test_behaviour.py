"""What a comparison with memcached cannot show: limits, differences, and sharing with sherd."""

import os
import subprocess
import time
import unittest

from wire import GATEWAY, Connection, packet

VALUE_MAX = 4 << 20
TOO_LARGE = b"SERVER_ERROR object too large for cache\r\n"


def sherd(*arguments, value=None):
    command = [os.environ["SHERD"], *arguments]
    return subprocess.run(command, input=value, stdout=subprocess.PIPE, check=True).stdout


def store(key, value, options=b""):
    return b"set %s 0 0 %d%s\r\n%s\r\n" % (key, len(value), options, value)


class Case(unittest.TestCase):
    address = GATEWAY

    def connect(self):
        connection = Connection(self.address)
        self.addCleanup(connection.close)
        return connection

    def setUp(self):
        self.ask = self.connect().ask

    def reply_before_close(self, request):
        connection = self.connect()
        connection.socket.sendall(request)
        return connection.input.read()


class Sharing(Case):
    def test_the_command_line_sees_the_same_keys(self):
        self.ask(b"set shared 42 0 5\r\nhello\r\n")
        self.assertEqual(sherd("get", "shared"), b"hello")
        self.assertRegex(sherd("attrs", "shared"), rb"memcached-flags\W+42")
        sherd("set", "shared", "again")
        self.assertEqual(self.ask(b"get shared\r\n"), b"VALUE shared 0 5\r\nagain\r\nEND\r\n")

    def test_changes_keep_foreign_attributes_and_the_expiry(self):
        sherd("set", "typed", "1", "--attr", "content-type=text/plain", "--ttl", "500s")
        reply = self.ask(b"append typed 9 9 1\r\n0\r\nincr typed 1\r\n")
        reply += self.ask(b"md typed I\r\nmg typed f t\r\n")
        self.assertRegex(reply, rb"^STORED\r\n11\r\nHD\r\nHD f0 t(500|4\d\d) X W\r\n$")
        self.assertIn(b"text/plain", sherd("attrs", "typed"))

    def test_a_redis_hash_is_neither_read_nor_changed(self):
        sherd("set", "hash", "1", "--attr", "redis-type=hash")
        reply = self.ask(b"get hash\r\nincr hash 1\r\nappend hash 0 0 1\r\nx\r\n")
        self.assertEqual(reply, b"SERVER_ERROR the key holds a Redis hash\r\n" * 3)

    def test_flush_all_runs_in_order_and_spares_other_databases(self):
        sherd("set", b"\xffredisdb1kept", "1")
        reply = self.ask(store(b"old", b"1") + b"flush_all\r\n" + store(b"new", b"2"))
        self.assertEqual(reply, b"STORED\r\nOK\r\nSTORED\r\n")
        self.assertRegex(self.ask(b"flush_all 10\r\n"), b"^CLIENT_ERROR .* delay")
        self.assertEqual(self.ask(b"get old new\r\n"), b"VALUE new 0 1\r\n2\r\nEND\r\n")
        self.assertRegex(self.ask(b"delete \xffredisdb1kept\r\n"), b"^CLIENT_ERROR .* Redis")
        self.assertEqual(sherd("get", b"\xffredisdb1kept"), b"1")


class Commands(Case):
    def test_the_token_of_gats_works_in_cas(self):
        self.ask(store(b"gats", b"1"))
        token = self.ask(b"gats 100 gats\r\n").split()[4]
        cas = b"cas gats 0 0 1 %s\r\n2\r\n" % token
        self.assertEqual(self.ask(cas + cas), b"STORED\r\nEXISTS\r\n")

    def test_a_value_expires(self):
        start = time.monotonic()
        self.assertEqual(self.ask(b"ms brief 1 T1 q\r\nx\r\nmg brief t\r\n"), b"HD t1\r\n")
        while self.ask(b"mg brief\r\n") != b"EN\r\n":
            self.assertLess(time.monotonic() - start, 30)
            time.sleep(0.1)
        self.assertGreater(time.monotonic() - start, 0.9)

    def test_a_set_with_an_old_token_can_store_a_stale_value(self):
        reply = self.ask(b"ms stale 1\r\nx\r\nms stale 1 I C1 T99\r\ny\r\nmg stale t v\r\n")
        self.assertEqual(reply, b"HD\r\nHD\r\nVA 1 t-1 X W\r\ny\r\n")
        self.assertRegex(self.ask(b"me stale\r\n"), rb"^ME stale exp=-1 cas=\d+ size=1\r\n$")

    def test_a_key_in_base64(self):
        reply = self.ask(b"ms YSBi 1 b k\r\nx\r\nmg YSBi k b s\r\n")
        self.assertEqual(reply, b"HD kYSBi b\r\nHD kYSBi b s1\r\n")
        self.assertEqual(sherd("get", "a b"), b"x")
        self.assertEqual(self.ask(b"mg YS\xc3\xa9 b\r\n"), b"CLIENT_ERROR error decoding key\r\n")

    def test_arithmetic_can_set_the_expiry(self):
        reply = self.ask(b"ma count N50 J9 t v\r\nma count T900 v\r\nmg count t\r\n")
        self.assertRegex(reply, rb"^VA 1 t50\r\n9\r\nVA 2\r\n10\r\nHD t(900|8\d\d)\r\n$")

    def test_a_negative_value_is_no_number(self):
        reply = self.ask(store(b"minus", b"-1") + b"incr minus 1\r\n")
        self.assertRegex(reply, b"^STORED\r\nCLIENT_ERROR .* non-numeric")

    def test_an_unknown_packet_is_skipped(self):
        replies = self.connect().ask_binary(packet(0x7F, b"key", bytes(4), packet(0x0B)))
        self.assertEqual([reply.status for reply in replies], [0x81])

    def test_flags_about_earlier_reads_are_refused_by_name(self):
        self.assertRegex(self.ask(b"mg a h\r\n"), b"^CLIENT_ERROR the flag h is not supported")
        self.assertRegex(self.ask(b"mg a l\r\n"), b"^CLIENT_ERROR the flag l is not supported")


class Limits(Case):
    def test_the_largest_value(self):
        value = b"v" * VALUE_MAX
        reply = self.ask(store(b"full", value) + b"append full 0 0 1\r\nx\r\nmg full v\r\n")
        self.assertTrue(reply == b"STORED\r\n%sVA %d\r\n%s\r\n" % (TOO_LARGE, VALUE_MAX, value))

    def test_a_refused_value_is_not_read_as_commands(self):
        commands = b"delete safe\r\n" * (VALUE_MAX // 13 + 1)
        self.ask(store(b"safe", b"1"))
        self.assertEqual(self.ask(store(b"large", commands)), TOO_LARGE)
        reply = self.ask(store(b"k" * 251, b"delete safe"))
        self.assertEqual(reply, b"CLIENT_ERROR bad command line format\r\n")
        replies = self.connect().ask_binary(packet(0x01, b"large", bytes(8), commands))
        self.assertEqual([reply.status for reply in replies], [3])
        self.assertEqual(self.ask(b"mg safe v\r\n"), b"VA 1\r\n1\r\n")

    def test_an_oversized_set_without_reply_leaves_no_old_value(self):
        request = store(b"old", b"1") + store(b"old", bytes(VALUE_MAX + 1), b" noreply")
        self.assertEqual(self.ask(request + b"get old\r\n"), b"STORED\r\nEND\r\n")

    def test_an_error_ends_the_reply_to_a_get(self):
        sherd("set", "large", "-", value=bytes(VALUE_MAX + 1))
        self.ask(store(b"s", b"1"))
        self.assertRegex(
            self.ask(b"get s large" + b" s" * 200 + b"\r\nget s\r\n"),
            rb"^(VALUE s 0 1\r\n1\r\n)SERVER_ERROR [^\n]*4 MiB[^\n]*\n\1END\r\n$",
        )
        reply = self.ask(b"touch large 100\r\nmg large s\r\ndelete large\r\n")
        self.assertEqual(reply, b"TOUCHED\r\nHD s%d\r\nDELETED\r\n" % (VALUE_MAX + 1))

    def test_an_endless_line_closes_the_connection(self):
        self.assertRegex(self.reply_before_close(b"x" * VALUE_MAX), b"^CLIENT_ERROR line too long")

    def test_a_malformed_packet_closes_the_connection(self):
        self.assertTrue(self.reply_before_close(packet(0x00)).endswith(b"Invalid arguments"))

    def test_an_http_request_closes_the_connection(self):
        request = b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n" + store(b"posted", b"1")
        self.assertEqual(self.reply_before_close(request), b"")
        self.assertEqual(self.ask(b"get posted\r\n"), b"END\r\n")


class NamespaceRules(Case):
    """This gateway's namespace has a time to live of 500 s, and values of up to 1000 bytes."""

    address = ("127.0.0.1", int(os.environ["SHORT_PORT"]))

    def test_the_default_time_to_live_applies_where_none_is_given(self):
        self.ask(store(b"plain", b"1") + b"set own 0 9000 1\r\n1\r\n")
        self.assertRegex(self.ask(b"mg plain t\r\n"), rb"^HD t(500|4\d\d)\r\n")
        self.assertRegex(self.ask(b"mg own t\r\n"), rb"^HD t(9000|8\d\d\d)\r\n")

    def test_the_largest_value(self):
        reply = self.ask(store(b"v", b"1") + store(b"v", bytes(1001)) + b"mg v s\r\n")
        self.assertEqual(reply, b"STORED\r\n" + TOO_LARGE + b"EN\r\n")
        reply = self.ask(store(b"v", b"1") + store(b"v", bytes(1001), b" noreply") + b"mg v\r\n")
        self.assertEqual(reply, b"STORED\r\nEN\r\n")
