"""Tests the installed package on the cluster at $SEEDS. python_client.sh runs this."""

import array
import concurrent.futures
import copy
import datetime
import gc
import gzip
import io
import os
import signal
import threading
import time
import unittest

import sherd

LARGE = os.urandom(9 << 20)


def connect(**options):
    return sherd.Client(os.environ["SEEDS"], timeout=30, **options)


def in_threads(count, work):
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        return list(pool.map(work, range(count)))


class Case(unittest.TestCase):
    def setUp(self):
        self.db = connect()
        self.addCleanup(self.db.close)
        self.key = self.id().encode()


class Keys(Case):
    def test_round_trips(self):
        numbers = array.array("I", [1, 2])
        for value, stored in [
            (b"", b""), (b"\0\xff", b"\0\xff"), ("é", b"\xc3\xa9"), (bytearray(b"a"), b"a"),
            (numbers, numbers.tobytes()), (LARGE[: 4 << 20], LARGE[: 4 << 20]), (LARGE, LARGE),
        ]:
            self.db.set(self.key, value)
            self.assertTrue(self.db.get(self.key) == stored)
            self.assertIn(self.key, self.db)
        self.db.delete(self.key)
        self.db.delete(self.key)
        self.assertIsNone(self.db.get(self.key))
        self.assertEqual(self.db.get(self.key, 7), 7)
        self.assertNotIn(self.key, self.db)

    def test_expiry(self):
        self.db.set(self.key + b"long", "a", ttl=datetime.timedelta(hours=1))
        self.db.set(self.key + b"ever", "a", ttl=float("inf"))
        self.db.set(self.key, "a", ttl=0.0001)
        deadline = time.monotonic() + 30
        while self.key in self.db:
            self.assertLess(time.monotonic(), deadline)
        self.assertEqual(len(list(self.db.scan(self.key))), 2)

    def test_bad_arguments(self):
        for key in (b"", b"\0a", "a" * 1025):
            self.assertRaises(ValueError, self.db.get, key)
        for ttl in (0, -1, float("nan"), 1e30):
            self.assertRaises(ValueError, self.db.set, self.key, "a", ttl=ttl)
        self.assertRaises(TypeError, self.db.set, self.key, 5)
        self.assertRaises(TypeError, self.db.get, None)
        self.assertRaises(TypeError, copy.copy, self.db)
        self.assertRaises(ValueError, self.db.open, self.key, "ab")
        self.assertRaises(ValueError, connect, namespace="default\0x")
        self.assertRaises(FileNotFoundError, sherd.Client, conf="/nonexistent/sherd.conf")
        self.assertNotIn(self.key, self.db)

    def test_failures(self):
        with sherd.Client([os.environ["NO_SEEDS"]], timeout=0.2) as db:
            self.assertRaises(sherd.Unavailable, db.get, "a")
            self.assertRaises(sherd.Unavailable, list, db.scan())
        with connect(namespace="missing") as db, self.assertRaises(sherd.Error) as caught:
            db.get("a")
        self.assertEqual(caught.exception.outcome, "NO_NAMESPACE")
        with connect(namespace="small") as db:
            self.assertRaises(sherd.TooBig, db.set, "a", bytes(2000))

    def test_scan_over_pages(self):
        keys = [self.key + b"%04d" % i for i in range(1200)]
        for first in range(0, len(keys), 200):
            with self.db.transaction() as t:
                for key in keys[first : first + 200]:
                    t.set(key, "a")
        self.assertEqual(list(self.db.scan(self.key)), keys)
        self.assertEqual(list(self.db.scan(self.key, after=keys[199])), keys[200:])
        for key in self.db.scan(self.key + b"000"):
            self.db.delete(key)
        self.assertEqual(next(self.db.scan(self.key)), keys[10])


class ManyKeys(Case):
    def test_round_trips(self):
        items = {self.key + b"%04d" % i: b"v" * i for i in range(1100)}
        items |= {self.key + b"large": LARGE, self.key + b"limit": LARGE[: 4 << 20]}
        self.db.set_many(items)
        self.assertTrue(self.db.get_many([self.key, *items], 7) == [7, *items.values()])
        self.db.delete_many(self.db.scan(self.key))
        self.db.delete_many([self.key])
        self.assertEqual(self.db.get_many(items), [None] * len(items))
        self.assertEqual(self.db.get_many([]), [])

    def test_the_last_write_of_a_key_stays(self):
        for values in (["a", "b", "c"], ["a", LARGE, "c"], [LARGE, "c"]):
            self.db.set_many((self.key, value) for value in values)
            self.assertEqual(self.db.get(self.key), b"c")

    def test_buffers_may_be_reused(self):
        def items():
            buffer = bytearray(self.key + b"0")
            for buffer[-1] in b"123":
                yield buffer, buffer

        self.db.set_many(items())
        keys = [self.key + digit for digit in (b"1", b"2", b"3")]
        self.assertEqual(self.db.get_many(keys), keys)

    def test_expiry(self):
        self.db.set_many({self.key: "a", self.key + b"large": LARGE}, ttl=0.0001)
        deadline = time.monotonic() + 30
        while list(self.db.scan(self.key)):
            self.assertLess(time.monotonic(), deadline)

    def test_one_key_is_no_list(self):
        self.db.set("x", "kept")
        self.assertRaises(TypeError, self.db.delete_many, "xy")
        self.assertRaises(TypeError, self.db.get_many, b"xy")
        self.assertRaises(ValueError, self.db.delete_many, ["x", ""])
        self.assertEqual(self.db.get("x"), b"kept")
        self.db.delete("x")

    def test_failures(self):
        with connect(namespace="small") as db:
            self.assertRaises(sherd.TooBig, db.set_many, {"a": "1", "b": bytes(2000), "c": "3"})
            self.assertEqual(db.get_many(["a", "b", "c"]), [b"1", None, b"3"])
        with sherd.Client([os.environ["NO_SEEDS"]], timeout=0.2) as db:
            self.assertRaises(sherd.Unavailable, db.get_many, ["a", "b"])
            self.assertRaises(sherd.Unavailable, db.set_many, {"a": "1"})
            self.assertRaises(sherd.Unavailable, db.delete_many, ["a"])


class Transactions(Case):
    def test_commit_and_abort(self):
        with self.db.transaction() as t:
            t.set(self.key, "a")
            self.assertEqual(t.get(self.key), b"a")
            self.assertIsNone(self.db.get(self.key))
        self.assertRaises(ValueError, t.get, self.key)
        with self.assertRaises(KeyError), self.db.transaction() as t:
            t.delete(self.key)
            self.assertIsNone(t.get(self.key))
            raise KeyError
        self.assertEqual(self.db.get(self.key), b"a")

    def test_conflict(self):
        with self.assertRaises(sherd.Conflict), self.db.transaction() as t:
            t.get(self.key)
            t.set(self.key + b"other", "a")
            self.db.set(self.key, "b")
        self.assertNotIn(self.key + b"other", self.db)

    def test_limits(self):
        with self.assertRaises(sherd.TooBig), self.db.transaction() as t:
            t.set(self.key, LARGE)
        with self.assertRaises(sherd.TooBig), self.db.transaction() as t:
            for i in range(257):
                t.set(self.key + b"%d" % i, "a")

    def test_retries_lose_no_increment(self):
        def add(t):
            number = int(t.get(self.key, 0)) + 1
            t.set(self.key, str(number))
            return number

        results = in_threads(4, lambda _: [self.db.transact(add) for _ in range(10)])
        self.assertEqual(sorted(sum(results, [])), list(range(1, 41)))


class Streams(Case):
    def test_seek_in_a_replaced_value(self):
        self.db.set(self.key, LARGE)
        with self.db.open(self.key) as file:
            self.assertEqual(file.read(5), LARGE[:5])
            self.db.set(self.key, "new")
            self.assertEqual(file.seek(-3, io.SEEK_END), len(LARGE) - 3)
            self.assertEqual(file.read(), LARGE[-3:])
            file.seek(1)
            self.assertTrue(file.read() == LARGE[1:])
            self.assertRaises(ValueError, file.seek, -1)
        self.assertRaises(ValueError, file.read)
        self.assertRaises(sherd.NotFound, self.db.open, self.key + b"missing")

    def test_text_and_other_wrappers(self):
        with self.db.open(self.key, "w") as file:
            print("é\nb", file=file)
        with self.db.open(self.key, "r") as file:
            self.assertEqual(list(file), ["é\n", "b\n"])
        with self.db.open(self.key, "wb") as file, gzip.open(file, "wb") as packed:
            packed.write(b"a" * 999)
        self.assertEqual(gzip.decompress(self.db.get(self.key)), b"a" * 999)

    def test_a_part_is_never_stored(self):
        self.db.set(self.key, "old")
        for mode, part in (("wb", LARGE), ("wb", b"a"), ("w", "a")):
            with self.assertRaises(KeyError), self.db.open(self.key, mode) as file:
                file.write(part)
                raise KeyError
            self.assertRaises(ValueError, file.write, part)
            self.db.open(self.key, mode).write(part)
            gc.collect()
            self.assertEqual(self.db.get(self.key), b"old")

    def test_no_commit_after_a_failed_write(self):
        with connect(namespace="small") as db:
            file = db.open(self.key, "wb")
            file.write(b"a")
            self.assertRaises(sherd.TooBig, file.write, LARGE)
            self.assertRaises(sherd.TooBig, file.close)
            self.assertNotIn(self.key, db)


class Lifetime(Case):
    def test_close_ends_what_is_open(self):
        self.db.set(self.key, "old")
        db = connect()
        reader, writer, t = db.open(self.key), db.open(self.key, "wb"), db.transaction()
        writer.write(b"new")
        t.set(self.key, "new")
        db.close()
        db.close()
        for call in (reader.read, writer.close, t.commit, lambda: db.get(self.key)):
            self.assertRaises(ValueError, call)
        reader.close()
        self.assertEqual(self.db.get(self.key), b"old")

    def test_a_stream_keeps_its_client(self):
        with connect().open(self.key, "wb") as file:
            gc.collect()
            file.write(b"a")
        self.assertEqual(self.db.get(self.key), b"a")

    def test_close_under_threads(self):
        barrier = threading.Barrier(4, timeout=60)

        def work(number):
            key = self.key + b"%d" % number
            self.db.set(key, key)
            barrier.wait()
            with self.assertRaisesRegex(ValueError, "closed"):
                for turn in range(10**6):
                    with self.db.open(key) as file:
                        self.assertEqual(file.read(), key)
                    if number == 0 and turn == 20:
                        self.db.close()

        in_threads(4, work)

    def test_close_in_a_signal_handler(self):
        signal.signal(signal.SIGALRM, lambda *_: self.db.close())
        with self.assertRaisesRegex(ValueError, "closed"):
            signal.setitimer(signal.ITIMER_REAL, 0.05)
            while True:
                self.db.get(self.key)

    def test_fork(self):
        self.db.set(self.key, "a")
        if (pid := os.fork()) == 0:
            try:
                self.db.get(self.key)
            except RuntimeError:
                self.db.close()
                os._exit(0)
            os._exit(1)
        self.assertEqual(os.waitpid(pid, 0)[1], 0)
        self.assertEqual(self.db.get(self.key), b"a")


unittest.main()
