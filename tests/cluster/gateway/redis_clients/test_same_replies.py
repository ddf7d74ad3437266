"""The gateway and redis-server give the same replies. SEEDS is the number of random sequences."""

import contextlib
import os
import unittest

import resp
import sequences

STEPS = 400
PIPELINE_STEPS = 8

# How far two replies may differ, because the servers ran the commands at different moments.
TOLERANCES = {"ttl": 100, "expiretime": 100, "pttl": 100000, "pexpiretime": 100000}
UNORDERED = {"keys", "hrandfield"}

SCRIPTS = r"""
    return (
    error('x')
    error({err='MY x'})
    error()
    a = 1
    redis = 1
    return a
    return redis.call()
    return redis.call({})
    return redis.call('nope')
    return redis.call('get')
    return redis.call('multi')
    return redis.call('eval', 'return 1', 0)
    return redis.call('ping')
    return redis.call('set', 'a', 1)['ok']
    return redis.pcall('incrby', 'a', 'x')['err']
    return {redis.error_reply('x'), redis.error_reply('-MY x'), redis.error_reply('a b\r\nc')}
    return {redis.error_reply(), redis.status_reply(1), redis.status_reply('fine')}
    return {{err='x'}, {ok='a\r\nb'}, 1.9, -1.9, true, false, type, {}, {{1}}, nil, 5}
    return {{double=1.5}, {map={a=1}}, {set={a=1}}, {big_number='12'}}
    return {verbatim_string={format='txt', string='a'}}
    redis.setresp(3) return {true, false}
    redis.setresp(3) redis.call('hset', 'h', 'f', 1) return redis.call('hgetall', 'h')
    redis.setresp(4)
    return {redis.sha1hex(''), redis.sha1hex('abc'), redis.replicate_commands()}
    redis.sha1hex()
    redis.log(redis.LOG_DEBUG, 'a', 1)
    redis.log(9, 'a')
    redis.call('mset', 'a', 0.1, 'b', 1e15, 'c', 1e17) return redis.call('mget', 'a', 'b', 'c')
    return cjson.encode({1, nil, 'a/\1\127\n"\255', {}, {a=cjson.null}, 0.1, 1e15, {[1.5]=true}})
    return cjson.encode(cjson.decode('[1, 2.5, "\\u00e9\\u0000", null, {"a": [false]}]'))
    return cjson.encode({[100]=1})
    return cjson.encode(type)
    return cjson.encode(1/0)
    local t = {} t[1] = t return cjson.encode(t)
    return (pcall(cjson.decode, '{'))
    return {bit.tohex(255, -4), bit.tohex(-1), bit.tobit(2^32 + 1), bit.bnot(0), bit.bswap(1)}
    return {bit.band(7, 14, 12), bit.bor(1, 2^31), bit.bxor(5, 1), bit.lshift(1, 33)}
    return {bit.rshift(-256, 4), bit.arshift(-256, 4), bit.rol(-2, 33)}
    return {bit.ror(1, 1), bit.ror(5, 0)}
    return {('a,b'):gsub(',', ';'), ('abc'):find('b'), unpack({1, 2})}
    local t = {3, 1, 2} table.sort(t) return table.concat(t, string.format('%03d', math.floor(7.5)))
    math.randomseed(1) local n = math.random(3, 4) return {n == 3 or n == 4, math.random(1)}
    return coroutine.wrap(function() coroutine.yield(redis.call('ping')) end)()
""".strip().split("\n") + [
    "",
    "#!lua flags=no-writes\nreturn redis.call('set', 'a', 'b')",
    "#!lua flags=allow-oom,allow-stale\nreturn 1",
    "#!lua",
    "#!lua flags=x\n",
    "#!lua a\n",
    "#!x\n",
]

SHA = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"  # of "return 1"
SCRIPT_COMMANDS = [
    ["script", "flush"],
    ["evalsha", SHA, 0],
    ["script", "load", "return 1"],
    ["script", "exists", SHA, SHA.upper(), "a" * 40, "a"],
    ["evalsha_ro", SHA.upper(), 0],
    ["evalsha", "a", "x"],
    *(["eval", "return 1", count] for count in (-1, 1, "x")),
    ["script", "load", "("],
    ["script", "load"],
    ["script", "flush", "x"],
    ["script", "x"],
    ["script"],
    ["script", "flush", "async"],
    ["script", "exists", SHA],
]


def is_same(name, ours, theirs):
    if ours.kind == theirs.kind == ":" and int(theirs.value) > 0:
        return abs(int(ours.value) - int(theirs.value)) <= TOLERANCES.get(name, 0)
    if ours.kind == theirs.kind == "*" and name in UNORDERED:
        return sorted(ours.value) == sorted(theirs.value)
    return ours == theirs


class SameReplies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.path = cls.enterClassContext(resp.reference_server())

    @contextlib.contextmanager
    def connected(self, version):
        self.servers = [resp.Connection(), resp.Connection(self.path)]
        self.history, self.queued = [], []
        try:
            for server in self.servers:
                server.call("hello", version)
            self.compare([["flushall"], ["script", "flush"]])
            yield
        finally:
            for server in self.servers:
                server.close()

    def compare(self, commands):
        for command, ours, theirs in zip(commands, *(s.pipeline(commands) for s in self.servers)):
            name = command[0].lower()
            self.history.append(command)
            pairs = [(name, ours, theirs)]
            if name == "multi":
                self.queued = []
            elif theirs == ("+", b"QUEUED"):
                self.queued.append(name)
            elif name == "exec" and ours.kind == theirs.kind == "*" and ours.value and theirs.value:
                pairs = zip(self.queued, ours.value, theirs.value, strict=True)
            if not all(is_same(*pair) for pair in pairs):
                last = "\n".join(map(str, self.history[-12:]))
                self.fail(f"after\n{last}\ngateway: {ours}\nRedis:   {theirs}")

    def test_random_sequences(self):
        for seed in range(int(os.environ.get("SEEDS", 4))):
            with self.subTest(seed=seed), self.connected(version=2 + seed % 2):
                sequence = sequences.Sequence(seed)
                for _ in range(STEPS // PIPELINE_STEPS):
                    self.compare([c for _ in range(PIPELINE_STEPS) for c in sequence.step()])

    def test_scripts(self):
        commands = [["eval", text.lstrip(" "), 0] for text in SCRIPTS] + SCRIPT_COMMANDS
        for version in 2, 3:
            with self.connected(version):
                for command in commands:
                    self.history = []
                    with self.subTest(version=version):
                        self.compare([command])
