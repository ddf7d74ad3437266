"""pymemcache and Django's cache work unmodified."""

import concurrent.futures
import unittest

import pymemcache
from django.core.cache.backends.memcached import PyMemcacheCache

from wire import GATEWAY


class Pymemcache(unittest.TestCase):
    def connect(self, **options):
        client = pymemcache.Client(GATEWAY, timeout=60, no_delay=True, **options)
        self.addCleanup(client.close)
        return client

    def test_writes_without_reply_are_seen_by_the_next_read(self):
        client = self.connect(serde=pymemcache.serde.pickle_serde)
        values = {f"many{n}": {"number": n} for n in range(200)}
        client.set_many(values)
        self.assertEqual(client.get_many([*values, "missing"]), values)
        client.delete_many(values)
        self.assertEqual(client.get_many(values), {})

    def test_concurrent_updates_lose_nothing(self):
        def update(client):
            for _ in range(15):
                client.incr("by-incr", 1)
                while True:
                    value, token = client.gets("by-cas")
                    if client.cas("by-cas", int(value) + 1, token):
                        break

        clients = [self.connect(default_noreply=False) for _ in range(4)]
        clients[0].set_many({"by-incr": 0, "by-cas": 0})
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(update, clients))
        self.assertEqual(clients[0].get("by-incr"), b"60")
        self.assertEqual(clients[0].get("by-cas"), b"60")

    def test_stats_count_hits_and_misses(self):
        client = self.connect()
        client.set("counted", "1")
        before = client.stats()
        client.get_many(["counted", "missing", "missing2"])
        after = client.stats()
        self.assertEqual(after[b"get_hits"] - before[b"get_hits"], 1)
        self.assertEqual(after[b"get_misses"] - before[b"get_misses"], 2)


class Django(unittest.TestCase):
    def test_cache(self):
        cache = PyMemcacheCache("%s:%d" % GATEWAY, {})
        self.addCleanup(cache.close)
        cache.set("page", {"title": "Grüße"})
        self.assertEqual(cache.get("page"), {"title": "Grüße"})
        self.assertFalse(cache.add("page", 1))
        self.assertEqual(cache.get_or_set("visits", 5, None), 5)
        self.assertEqual(cache.incr("visits", 3), 8)
        self.assertEqual(cache.decr("visits"), 7)
        self.assertEqual(cache.get("visits"), 7)
        self.assertRaises(ValueError, cache.incr, "missing")
        self.assertEqual(cache.set_many({"x": "1", "y": [2]}, 40 * 86400), [])
        self.assertEqual(cache.get_many(["x", "y", "z"]), {"x": "1", "y": [2]})
        self.assertTrue(cache.touch("x", 0))
        self.assertIsNone(cache.get("x"))
        self.assertTrue(cache.delete("y"))
        cache.clear()
        self.assertEqual(cache.get_many(["page", "visits"]), {})
