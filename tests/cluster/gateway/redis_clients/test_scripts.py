"""What scripts do beyond Redis's replies: the sandbox, its limits, and atomicity."""

import concurrent.futures
import contextlib
import unittest

import resp

WRITE = "redis.call('set', KEYS[1], 'changed') "


class Scripts(unittest.TestCase):
    def setUp(self):
        self.redis = self.enterContext(contextlib.closing(resp.Connection()))
        self.redis.call("set", "guarded", "before")

    def assert_refused(self, script, why):
        with self.subTest(script=script[:100]):
            reply = self.redis.call("eval", script, 1, "guarded")
            self.assertEqual(reply.kind, "-", reply)
            self.assertIn(why, reply.value.decode())
            self.assertEqual(self.redis.call("get", "guarded").value, b"before")

    def test_nothing_outside_is_in_reach(self):
        names = "io os debug package require dofile loadfile load loadstring print getfenv newproxy"
        for name in names.split():
            self.assert_refused(f"return {name}", "nonexistent global variable")
        self.assert_refused("\x1bLuaQ", "bytecode is not allowed")
        self.assert_refused("_G.x = 1", "readonly table")
        self.assert_refused("setmetatable(_G, {})", "protected metatable")

    def test_a_script_leaves_nothing_behind(self):
        script = "rawset(_G, 'x', 1) string.len = nil redis.call = nil return x"
        self.assertEqual(self.redis.call("eval", script, 0).value, b"1")
        self.assert_refused("return x", "nonexistent global variable")
        script = "return string.len(redis.call('echo', 'abc'))"
        self.assertEqual(self.redis.call("eval", script, 0).value, b"3")

    def test_time_limit(self):
        for endless in [
            "while true do pcall(function() while true do end end) end",
            "pcall(coroutine.wrap(function() while true do redis.call('ping') end end))",
            "pcall(string.find, ('a'):rep(60), ('a*'):rep(30) .. 'b')",
            "while true do string.rep('', 2^31 - 1) end",
        ]:
            self.assert_refused(WRITE + endless, "time limit of 250 ms")

    def test_memory_limit(self):
        large = "local s = 'x' for i = 1, 20 do s = s .. s end "
        self.assert_refused(
            WRITE + large + "pcall(function() return " + " .. ".join("s" * 70) + " end)",
            "memory limit of 64 MiB",
        )

    def test_other_limits(self):
        self.assert_refused("return ('a'):rep(1e5):find(('a?'):rep(1e5))", "limit of 4096 bytes")
        self.assert_refused("return unpack({}, -2^31, 2^31 - 1)", "too many results")
        self.assert_refused("return cjson.decode((' '):rep(2^20 + 1))", "limit of 1048576 bytes")
        self.assert_refused(" " * (2**20 + 1), "limit of 1048576 bytes")
        self.assert_refused("local function f() return 1 + f() end f()", "stack overflow")
        self.assert_refused("error({1})", "ERR table")
        self.assert_refused(WRITE + "for i = 1, 1e4 do redis.call('get', 'k' .. i) end", "KEYS")
        reply = self.redis.call("eval", "local t = {} t[1] = t return t", 0)
        while reply.kind == "*":
            reply = reply.value[0]
        self.assertIn(b"limit of 128 levels", reply.value)

    def test_a_limit_undoes_the_whole_transaction(self):
        replies = self.redis.pipeline(
            [["multi"], ["set", "guarded", "x"], ["eval", "while true do end", 0], ["exec"]]
        )
        self.assertIn(b"time limit", replies[-1].value)
        self.assertEqual(self.redis.call("get", "guarded").value, b"before")

    def test_the_cache_evicts_what_was_not_used(self):
        def load(number):
            return self.redis.call("script", "load", f"return {number} --" + "x" * 10**6).value

        used, unused = load(0), load(1)
        for number in range(2, 36):
            load(number)
            self.redis.call("script", "exists", used)
        self.assertEqual(self.redis.call("evalsha", used, 0).value, b"0")
        self.assertIn(b"NOSCRIPT", self.redis.call("evalsha", unused, 0).value)

    def test_scripts_are_atomic_also_on_undeclared_keys(self):
        script = """
            local count = tonumber(redis.call('get', KEYS[1]))
            assert(count == tonumber(redis.call('get', 'copy')))
            redis.call('mset', KEYS[1], count + 1, 'copy', count + 1)
            return count"""
        sha = self.redis.call("script", "load", script).value
        self.redis.call("mset", "count", 0, "copy", 0)

        def count(_):
            with contextlib.closing(resp.Connection()) as redis:
                return [int(redis.call("evalsha", sha, 1, "count").value) for _ in range(15)]

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            self.assertEqual(sorted(sum(pool.map(count, range(4)), [])), list(range(60)))
