"""Seeded random Redis commands on a few keys, with some bad arguments among them."""

import hashlib
import random

KEYS = ["a", "b", "c", "ab", "h", "hh", b"k\xff\0\r\n"]
FIELDS = ["f", "g", "fg", "n", "", b"\0\xfe"]
INTEGERS = [0, 1, -1, 2, 7, -30, 1000, 2**63 - 1, -(2**63)]
FLOATS = ["1.5", "-0.25", "3", "1e3", "0.1", ".5", "inf", "nan"]
VALUES = ["", "x", "hello world", b"\0\r\n\xff", "007", " 1", "1.5", *INTEGERS]
PATTERNS = ["*", "a*", "?", "[ab]", "[^a]*", "*h", "f*", "\\a", "[a-c]?"]
BAD_WORDS = ["x", "-1", "0", "1.5", "nx", "xx", "99999999999999999999"]
YEAR_2096 = 4 * 10**9

SCRIPTS = [
    "return {KEYS[1], KEYS[2], ARGV[1], #KEYS, #ARGV}",
    "return redis.call('get', KEYS[1])",
    "return redis.pcall('incrby', KEYS[1], ARGV[1])",
    "redis.call('set', KEYS[1], ARGV[1]) return redis.call('incr', KEYS[2])",
    "return {redis.call('append', 'a', 'z'), redis.pcall('hget', 'h', 'f')}",
    "redis.call('select', 1) return redis.call('set', KEYS[1], 0.1)",
    "return redis.call('hgetall', KEYS[1])",
    "return redis.call('mget', KEYS[1], KEYS[2], 'c')",
    "redis.setresp(3) return {redis.call('get', KEYS[1]) == nil, redis.call('hlen', KEYS[2])}",
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
    "return {pcall(redis.call, 'hincrby', KEYS[1], 'n', ARGV[1])}",
]

# A capital letter in braces is a random argument, and so is a choice between brackets.
TEMPLATES = """
    get {K}; set {K} {V}; set {K} {V} [nx|xx|] [get|] [keepttl|]; setnx {K} {V}; getset {K} {V}
    set {K} {V} [nx|xx|] [get|] ex {S}; set {K} {V} px {S}000 [keepttl|||]; set {K} {V} exat {T}
    set {K} {V} pxat {T}000; set {K} {V} [ex|px|exat] [0|-1|x]; set {K} {V} [exat|pxat] 1
    setex {K} {S} {V}; psetex {K} {S}000 {V}; getdel {K}; getex {K} [persist|]; getex {K} ex {S}
    getex {K} exat {T}; append {K} {V}; strlen {K}; getrange {K} {N} {N}; setrange {K} {N} {V}
    mget {K} {K} {K}; mset {K} {V} {K} {V}; msetnx {K} {V} {K} {V}
    incr {K}; decr {K}; incrby {K} {I}; decrby {K} {I}; incrbyfloat {K} {R}
    del {K}; del {K} {K}; unlink {K} {K}; exists {K} {K} {K}; touch {K} {K}; type {K}
    rename {K} {K}; renamenx {K} {K}; copy {K} {K} [replace|]; copy {K} {K} db {D}; move {K} {D}
    expire {K} {S} [nx|xx|gt|lt|] [xx|||]; pexpire {K} {S}000; expire {K} [0|-1]; persist {K}
    expireat {K} {T} [nx|xx|gt|lt|]; pexpireat {K} {T}000; expireat {K} 1; ttl {K}; pttl {K}
    expiretime {K}; pexpiretime {K}
    hset {K} {F} {V}; hset {K} {F} {V} {F} {V} {F} {V}; hmset {K} {F} {V} {F} {V}
    hsetnx {K} {F} {V}; hget {K} {F}; hmget {K} {F} {F}; hgetall {K}; hkeys {K}; hvals {K}
    hdel {K} {F} {F}; hexists {K} {F}; hlen {K}; hstrlen {K} {F}; hincrby {K} {F} {I}
    hincrbyfloat {K} {F} {R}; hscan {K} 0 match {P} count [10|1|0]; hrandfield {K} [0|100]
    eval {L} 2 {K} {K} {V}; eval {L} 2 {K} {K} {I}; evalsha {H} 2 {K} {K} {V}
    eval_ro {L} 2 {K} {K} {V}; select {D}; ping; echo {V}; nosuchcommand {V}
"""
TEMPLATES = [text.split() for text in TEMPLATES.replace("\n", ";").split(";") if text.strip()]
OUTSIDE_MULTI = ["keys {P}", "dbsize", "watch {K} {K}", "unwatch", "exec", "discard", "flushdb"]


class Sequence:
    def __init__(self, seed):
        self.random = random.Random(seed)
        choice = self.random.choice
        # No two relative times are alike, so GT and LT do not depend on the millisecond.
        seconds = iter(self.random.sample(range(1000, 10**8, 1000), 10000))
        self.arguments = {
            "K": lambda: choice(KEYS),
            "F": lambda: choice(FIELDS),
            "V": lambda: choice(VALUES),
            "I": lambda: choice(INTEGERS),
            "R": lambda: choice(FLOATS),
            "P": lambda: choice(PATTERNS),
            "N": lambda: self.random.randint(-8, 12),
            "D": lambda: choice([0, 0, 0, 0, 1, 15, 16]),
            "S": lambda: next(seconds),
            "T": lambda: YEAR_2096 + 1000 * self.random.randrange(4),
            "L": lambda: choice(SCRIPTS),
            "H": lambda: hashlib.sha1(choice(SCRIPTS).encode()).hexdigest(),
        }

    def fill(self, template):
        command = []
        for word in template:
            if word[0] == "{":
                argument = self.arguments[word[1]]()
                command.append(f"{argument}{word[3:]}" if word[3:] else argument)
            elif word[0] == "[":
                command += self.random.choice(word[1:-1].split("|")).split()
            else:
                command.append(word)
        return command

    def command(self):
        command = self.fill(self.random.choice(TEMPLATES))
        fault = self.random.randrange(40)
        if fault == 0 and len(command) > 1:
            command.pop()
        elif fault == 1:
            command.append(self.random.choice(BAD_WORDS))
        elif fault == 2 and len(command) > 2:
            command[self.random.randrange(2, len(command))] = self.random.choice(BAD_WORDS)
        elif fault == 3:
            command[0] = command[0].upper()
        return command

    def step(self):
        """One command, or a whole transaction."""
        kind = self.random.randrange(20)
        if kind == 0:
            # Redis's DBSIZE counts an expired key until a command has looked at it.
            return [["exists", *KEYS], self.fill(self.random.choice(OUTSIDE_MULTI).split())]
        if kind > 2:
            return [self.command()]
        body = [self.command() for _ in range(self.random.randrange(5))]
        return [["multi"], *body, [self.random.choice(["exec"] * 7 + ["discard"])]]
