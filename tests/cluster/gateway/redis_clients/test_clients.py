"""Unmodified Redis clients work with the gateway."""

import subprocess
import unittest

import django.conf
import django.core.cache
import redis

import resp

ADDRESS = ["-h", "127.0.0.1", "-p", str(resp.PORT)]


class Clients(unittest.TestCase):
    def setUp(self):
        self.redis = self.enterContext(redis.Redis("127.0.0.1", resp.PORT, client_name="test"))
        self.redis.flushall()

    def output(self, *command, stdin=""):
        result = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=120)
        self.assertEqual((result.returncode, result.stderr), (0, ""), result.stdout)
        return result.stdout

    def cli(self, *arguments, stdin=""):
        return self.output("redis-cli", *ADDRESS, *arguments, stdin=stdin)

    def test_redis_cli(self):
        keys = {f"key:{number}" for number in range(100)}
        commands = "".join(f"SET {key} value\r\n" for key in keys)
        self.assertIn("errors: 0, replies: 100", self.cli("--pipe", stdin=commands))
        self.assertEqual(self.cli("hset", "user", "name", "Ada", "age", "36"), "2\n")
        self.assertEqual(self.cli("-3", "hget", "user", "name"), "Ada\n")
        self.assertEqual(self.cli("append", "key:7", "longer"), "11\n")
        self.assertEqual(set(self.cli("--scan", "--pattern", "key:*").split()), keys)
        report = self.cli("--bigkeys")
        self.assertRegex(report, r"Biggest +string found .*key:7.* has 11 bytes")
        self.assertRegex(report, r"Biggest +hash found .*user.* has 2 fields")

    def test_redis_benchmark(self):
        options = "-t ping,set,get,incr,hset,mset -n 96 -c 4 -P 4 --csv".split()
        report = self.output("redis-benchmark", *ADDRESS, *options)
        self.assertEqual(len(report.splitlines()), 8, report)
        self.assertGreaterEqual(int(self.redis.get("counter:__rand_int__")), 96)

    def test_redis_py(self):
        self.redis.set("balance", 10, ex=100)

        def double(pipe):
            balance = int(pipe.get("balance"))
            if balance == 10:
                self.redis.incr("balance")  # on another connection, so the first attempt fails
            pipe.multi()
            pipe.set("balance", 2 * balance, keepttl=True)

        self.redis.transaction(double, "balance")
        self.assertEqual(self.redis.get("balance"), b"22")
        self.assertGreater(self.redis.ttl("balance"), 0)
        self.redis.hset("user", mapping={"a": 1, "b": 2})
        self.assertEqual(dict(self.redis.hscan_iter("user")), {b"a": b"1", b"b": b"2"})
        self.assertIn("redis_version", self.redis.info())
        with self.assertRaisesRegex(redis.ResponseError, "unknown command"):
            self.redis.lpush("list", 1)

    def test_redis_py_lock(self):
        first, second = (self.redis.lock("lock", timeout=100) for _ in range(2))
        self.assertTrue(first.acquire(blocking=False))
        self.assertFalse(second.acquire(blocking=False))
        first.extend(1000)
        self.assertGreater(self.redis.ttl("lock"), 1000)
        first.reacquire()
        self.assertLessEqual(self.redis.ttl("lock"), 100)
        self.redis.script_flush()  # the client must load its script again
        first.release()
        self.assertTrue(second.acquire(blocking=False))
        self.redis.set("lock", "somebody else's")
        self.assertRaises(redis.exceptions.LockNotOwnedError, second.release)

    def test_node_redis(self):
        self.assertEqual(self.output("node", "node_client.js"), "done\n")

    def test_django_cache(self):
        backend = {
            "BACKEND": "django_redis.cache.RedisCache",
            "LOCATION": f"redis://127.0.0.1:{resp.PORT}/1",
        }
        django.conf.settings.configure(CACHES={"default": backend})
        cache = django.core.cache.cache
        self.redis.set("other database", 1)

        cache.set("page", {"title": "Home"}, 100)
        self.assertEqual(cache.get("page"), {"title": "Home"})
        self.assertFalse(cache.add("page", "other"))
        cache.set_many({"n:1": 1, "n:2": 2})
        self.assertEqual(cache.incr("n:1", 5), 6)
        self.assertRaises(ValueError, cache.incr, "missing")
        self.assertEqual(cache.get_many(["n:1", "n:2", "missing"]), {"n:1": 6, "n:2": 2})
        self.assertTrue(cache.touch("page", 1000))
        self.assertGreater(cache.ttl("page"), 100)
        self.assertTrue(cache.persist("page"))
        self.assertIsNone(cache.ttl("page"))
        with cache.lock("lock"):
            cache.delete_pattern("n:*")
        self.assertEqual(cache.keys("*"), ["page"])
        cache.clear()
        self.assertIsNone(cache.get("page"))
        self.assertEqual(self.redis.get("other database"), b"1")
