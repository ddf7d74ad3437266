"""The checks of gateway_redis.sh. Two gateways serve `default`, and a third the namespace `brief`."""

import concurrent.futures
import os
import socket
import subprocess
import unittest

import redis

MIB = 1 << 20


def connect(variable="REDIS_PORT", db=0):
    return redis.Redis("127.0.0.1", int(os.environ[variable]), db=db, socket_timeout=60)


def sherd(*words, data=None):
    command = [os.environ["SHERD"], *words]
    return subprocess.run(command, input=data, stdout=subprocess.PIPE, check=True).stdout


def exchange(request):
    """Sends raw bytes, and returns all that the gateway sends until it closes the connection."""
    with socket.create_connection(("127.0.0.1", os.environ["REDIS_PORT"]), 60) as connection:
        connection.sendall(request)
        return connection.makefile("rb").read()


def lines(*commands):
    """Sends inline commands as one pipeline, and returns the lines of their replies."""
    return exchange("\r\n".join([*commands, "QUIT\r\n"]).encode()).decode().split("\r\n")[:-2]


class Case(unittest.TestCase):
    def setUp(self):
        self.r, self.other = connect(), connect("OTHER_PORT")
        self.addCleanup(self.r.connection_pool.disconnect)
        self.addCleanup(self.other.connection_pool.disconnect)

    def refused(self, text):
        return self.assertRaisesRegex(redis.ResponseError, text)


class Connections(Case):
    def test_a_pipeline_keeps_the_order_of_replies_and_of_each_key(self):
        pipeline, expected = self.r.pipeline(transaction=False), []
        for i in range(100):
            key = f"order{i % 7}"
            pipeline.set(key, i).incr(key).echo(i).mget(key, "nothing").delete(key).get(key)
            expected += [True, i + 1, b"%d" % i, [b"%d" % (i + 1), None], 1, None]
        self.assertEqual(pipeline.execute(), expected)

    def test_select_and_hello_apply_only_to_later_commands(self):
        replies = lines("SET db zero", "GET none", "SELECT 1", "GET db", "HELLO 3", "GET db")
        self.assertEqual(replies[:5] + replies[-1:], ["+OK", "$-1", "+OK", "$-1", "%7", "_"])

    def test_an_http_request_runs_no_command(self):
        self.assertEqual(exchange(b"POST / HTTP/1.1\r\n\r\nSET driven 1\r\n"), b"")
        exchange(b"PUT / HTTP/1.1\r\nHost: localhost\r\n\r\nSET driven 1\r\n")
        self.assertIsNone(self.r.get("driven"))

    def test_a_protocol_error_follows_earlier_replies_and_closes(self):
        replies = exchange(b"GET none\r\n*1\r\n$99999999\r\nPING\r\n")
        self.assertRegex(replies, rb"\A\$-1\r\n-ERR Protocol error: .*64 MiB\r\n\Z")


class Limits(Case):
    def test_keys(self):
        for key in [b"", b"\0k", b"k" * 1025, b"\xffredisdb1k"]:
            with self.refused("invalid key"):
                self.r.set(key, 1)
        self.assertTrue(self.r.set(b"k" * 1024, 1))
        self.assertEqual(lines("SELECT 1", "INCR " + "k" * 1015, 'INCR ""'), ["+OK", ":1", ":1"])
        self.assertIn("1015 bytes", lines("SELECT 1", "INCR " + "k" * 1016)[1])

    def test_too_many_keys_change_nothing(self):
        keys = [f"many{i}" for i in range(257)]
        self.r.mset(dict.fromkeys(keys[:256], 1))
        with self.refused("256 keys"):
            self.r.delete(*keys)
        with self.refused("256 keys"):
            self.r.pipeline().delete(*keys[:256]).set(keys[256], 1).execute()
        self.assertEqual(self.r.exists(*keys), 256)
        self.assertEqual(self.r.delete(*keys[:256]), 256)
        with self.refused("16384 keys"):
            self.r.mget(["k"] * 16385)

    def test_sizes_of_values_and_replies(self):
        self.assertEqual(self.r.setrange("full", 4 * MIB - 1, "x"), 4 * MIB)
        with self.refused("4194304 bytes"):
            self.r.append("full", "x")
        with self.refused("4194304 bytes"):
            self.r.mset({"beside": 1, "full": bytes(4 * MIB + 1)})
        with self.refused("128 MiB"):
            self.r.pipeline().set("beside", 1).mget(["full"] * 33).execute()
        self.assertEqual((self.r.strlen("full"), self.r.get("beside")), (4 * MIB, None))

    def test_many_changes_of_one_large_value_keep_their_order(self):
        pipeline = self.r.pipeline(transaction=False).set("shared", bytes(3 * MIB))
        for _ in range(12):
            pipeline.append("shared", "x")
        self.assertEqual(pipeline.execute()[1:], [3 * MIB + i + 1 for i in range(12)])
        self.r.delete("shared")

    def test_size_of_a_transaction(self):
        pipeline = self.r.pipeline()
        for _ in range(16):
            pipeline.set("queued", bytes(4 * MIB))
        with self.refused("transaction too large: the limit is 64 MiB"):
            pipeline.execute()
        self.assertIsNone(self.r.get("queued"))

    def test_the_scripts_of_a_transaction_share_one_time_limit(self):
        pipeline = self.r.pipeline().set("slow", 1)
        for _ in range(2000):
            pipeline.eval("for i = 1, 1e6 do end", 0)
        with self.refused("time limit of 250 ms"):
            pipeline.execute()
        self.assertIsNone(self.r.get("slow"))


class Transactions(Case):
    def commits_after(self, key, interfere):
        with self.r.pipeline() as pipeline:
            pipeline.watch(key)
            interfere()
            pipeline.multi()
            try:
                return pipeline.set("guarded", 1).execute() == [True]
            except redis.WatchError:
                return False

    def test_watch_sees_every_change_by_another_gateway(self):
        other = self.other
        self.assertTrue(self.commits_after("w", lambda: other.get("w")))
        self.assertFalse(self.commits_after("w", lambda: (other.set("w", 1), other.delete("w"))))
        self.assertTrue(self.commits_after("w", lambda: other.delete("w")))
        self.assertFalse(self.commits_after("w", lambda: other.set("w", 1)))
        self.assertFalse(self.commits_after("w", lambda: other.set("w", 1)))
        self.assertFalse(self.commits_after("w", lambda: other.expire("w", 100)))
        self.assertTrue(self.commits_after("w", lambda: other.set("elsewhere", 1)))

    def test_watch_sees_a_key_that_one_request_creates_and_deletes(self):
        for is_transaction in [False, True]:
            pipeline = self.other.pipeline(is_transaction).incr("brief").delete("brief")
            self.assertFalse(self.commits_after("brief", pipeline.execute))
        pipeline = self.other.pipeline().incr("brief").delete("brief").set("second", 1)
        self.assertFalse(self.commits_after("brief", pipeline.execute))

    def test_transfers_through_two_gateways_lose_nothing(self):
        def transfer(pipeline):
            left, right = map(int, pipeline.mget("left", "right"))
            self.assertEqual(left + right, 0)
            pipeline.multi()
            pipeline.set("left", left - 1).set("right", right + 1)

        def work(client):
            for _ in range(15):
                client.transaction(transfer, "left", "right")
                client.incr("counted")

        self.r.mset({"left": 0, "right": 0})
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(work, [self.r, self.other] * 2))
        self.assertEqual(self.r.mget("left", "right", "counted"), [b"-60", b"60", b"60"])

    def test_select_inside_takes_effect_only_if_it_runs(self):
        body = ["MULTI", "SELECT 3", "INCR inside", "EXEC", "EXISTS inside"]
        self.assertEqual(lines("WATCH s", "SET s 1", *body)[-2:], ["*-1", ":0"])
        self.assertEqual(lines(*body)[-4:], ["*2", "+OK", ":1", ":1"])
        self.assertIsNone(self.r.get("inside"))

    def test_a_closed_connection_discards_its_transaction(self):
        self.assertEqual(lines("WATCH left", "MULTI", "SET unsent 1"), ["+OK", "+OK", "+QUEUED"])
        self.assertIsNone(self.r.get("unsent"))

    def test_a_refused_command_or_watch_aborts(self):
        for start in [["MULTI", "NOPE"], ["MULTI", "KEYS *"], ['WATCH ""', "MULTI"]]:
            self.assertRegex(lines(*start, "SET aborted 1", "EXEC")[-1], "^-EXECABORT")
        self.assertIsNone(self.r.get("aborted"))


class Databases(Case):
    def test_scans_and_flushes_stay_within_their_database(self):
        five, keys = connect(db=5), {b"scan:%d" % i for i in range(60)}
        five.mset(dict.fromkeys(keys, 1))
        five.hset("hash", "field", 1)
        self.r.set("scan:plain", 1)
        self.assertEqual(set(five.scan_iter("scan:*", count=7)), keys)
        self.assertEqual(list(five.scan_iter(_type="hash")), [b"hash"])
        self.assertEqual(sorted(five.keys("*:[12]")), [b"scan:1", b"scan:2"])
        self.assertEqual(five.dbsize(), 61)
        self.assertIn(five.randomkey(), keys | {b"hash"})
        self.assertEqual(self.r.keys("*scan:*"), [b"scan:plain"])
        self.r.flushdb()
        self.assertEqual((self.r.dbsize(), self.r.randomkey(), five.dbsize()), (0, None, 61))
        self.r.flushall()
        self.assertEqual(five.dbsize(), 0)

    def test_a_flush_keeps_its_place_in_a_pipeline(self):
        replies = lines("SELECT 6", "SET a 1", "FLUSHDB ASYNC", "SET b 1", "KEYS *")
        self.assertEqual(replies[-3:], ["*1", "$1", "b"])


class OtherWaysIn(Case):
    def test_values_and_attributes_are_those_of_the_command_line(self):
        sherd("set", "page", "1", "--attr", "content-type=text/plain")
        self.r.pipeline().incr("page").append("page", "0").rename("page", "moved").execute()
        self.assertEqual(sherd("get", "moved"), b"20")
        self.assertIn(b"text/plain", sherd("attrs", "moved"))
        self.r.set("moved", "new")
        self.assertNotIn(b"text/plain", sherd("attrs", "moved"))

    def test_a_large_value_gives_an_error_and_no_wrong_answer(self):
        sherd("set", "large", "-", data=bytes(5 * MIB))
        for command in ["GET large", "MGET a large", "APPEND large x", "RENAME large b"]:
            self.assertIn("larger than 4 MiB", lines(command)[0])
        replies = lines("STRLEN large", "TYPE large", "EXPIRE large 99", "STRLEN large", "DEL large")
        self.assertEqual(replies, [f":{5 * MIB}", "+string", ":1", f":{5 * MIB}", ":1"])

    def test_new_values_get_the_time_to_live_of_their_namespace(self):
        brief = connect("BRIEF_PORT")
        brief.set("set", 1)
        brief.incr("counter")
        brief.set("own", 1, ex=100)
        for key, seconds in [("set", 3600), ("counter", 3600), ("own", 100)]:
            self.assertAlmostEqual(brief.ttl(key), seconds, delta=30)
        brief.persist("counter")
        brief.incr("counter")
        self.assertEqual(brief.ttl("counter"), -1)


if __name__ == "__main__":
    unittest.main()
