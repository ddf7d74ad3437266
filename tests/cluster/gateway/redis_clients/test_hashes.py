"""What hashes do beyond Redis's replies: their stored form, their size, and random fields."""

import contextlib
import os
import subprocess
import unittest

import resp


def sherd(*arguments):
    return subprocess.run([os.environ["SHERD"], *arguments], check=True, capture_output=True).stdout


class Hashes(unittest.TestCase):
    def setUp(self):
        self.redis = self.enterContext(contextlib.closing(resp.Connection()))
        self.redis.call("del", "hash")

    def test_stored_form(self):
        self.redis.call("hset", "hash", "b", "12", "a", "")
        self.assertEqual(sherd("get", "hash"), b"\1\1\0\0\0b\2\0\0\00012\1\0\0\0a\0\0\0\0")

    def test_a_malformed_hash_is_refused_and_kept(self):
        sherd("set", "hash", "nonsense", "--attr", "redis-type=hash")
        self.assertIn(b"is not one", self.redis.call("hset", "hash", "a", "b").value)
        self.assertEqual(sherd("get", "hash"), b"nonsense")

    def test_many_fields(self):
        names = range(100000)
        pairs = [word for name in names for word in (name, name)]
        self.assertEqual(self.redis.call("hset", "hash", *pairs).value, b"100000")
        self.assertEqual(self.redis.call("hdel", "hash", *names[:-1]).value, b"99999")
        self.assertEqual(self.redis.call("hvals", "hash").value, [("$", b"99999")])

    def test_a_hash_that_would_be_too_large_stays_as_it_was(self):
        self.redis.call("hset", "hash", "a", "x")
        self.assertEqual(self.redis.call("hset", "hash", "b", b"x" * (4 << 20)).kind, "-")
        self.assertEqual(self.redis.call("hlen", "hash").value, b"1")

    def test_random_fields(self):
        def pick(*arguments):
            return [r.value for r in self.redis.call("hrandfield", "hash", *arguments).value]

        self.assertIsNone(self.redis.call("hrandfield", "hash").value)
        fields = {b"a": b"1", b"b": b"2", b"c": b"3"}
        self.redis.call("hset", "hash", *sum(fields.items(), ()))
        self.assertIn(self.redis.call("hrandfield", "hash").value, fields)
        self.assertEqual(len(set(pick(2))), 2)
        words = pick(-200, "withvalues")
        self.assertEqual(len(words), 400)
        self.assertEqual(set(zip(words[::2], words[1::2])), set(fields.items()))
        self.assertIn(b"limit", self.redis.call("hrandfield", "hash", -(10**12)).value)
