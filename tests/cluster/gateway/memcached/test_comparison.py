"""Seeded random commands of all three protocols get the same replies as from a real memcached.

The comparison allows for three documented differences: CAS tokens are other numbers and change
with the expiry or the meta state, memcached pads a number that became shorter, and clocks tick.
"""

import base64
import getpass
import os
import random
import re
import socket
import struct
import subprocess
import tempfile
import time
import unittest

from wire import GATEWAY, Connection, packet

SEEDS = int(os.environ.get("MEMCACHED_SEEDS", 2))
STEPS = int(os.environ.get("MEMCACHED_STEPS", 500))
KEYS = [b"a", b"b", b"c", b"k" * 180]
# No value has a minus sign: once it is overwritten, memcached may still find it behind a number.
VALUES = [b"", b"0", b"7", b"10", b"99", b"18446744073709551615", b"x", b"\xff\0\r\n"]
DELTAS = [0, 1, 9, 1000, 2**63, 2**64 - 1]
FLAGS = [0, 0, 1, 2**32 - 1]
TTLS = [0, 0, 10000, 50000]
UNKNOWN_TOKEN = 2**62 + 1
ARITHMETIC = re.compile(rb"incr|decr|ma |\x80[\x05\x06\x15\x16]")
# A set with a bad data chunk has a key of its own, because only the gateway deletes the old value.
MALFORMED = [
    b"", b"get", b"GET a", b"gat 1", b"gat x a", b"touch a", b"touch a x", b"incr a", b"incr a -1",
    b"decr a x", b"delete", b"delete a 1", b"delete a b c d", b"set a", b"set a 0 0 -1",
    b"set z 0 0 1\r\nxyz", b"cas a 0 0 1", b"verbosity", b"verbosity x", b"verbosity 1",
    b"flush_all x", b"stats x", b"mz a", b"mg", b"me", b"mg a Y", b"mg a v v", b"mg a Tx",
    b"mg ! b", b"mg a O" + b"o" * 32, b"md a Y", b"ma a Dx", b"ma a Mx", b"ms a", b"ms a x",
    b"ms a 1 MX\r\nx", b"ms a 1 MEE\r\nx", b"ms a 1 Fx\r\nx", b"delete " + b"k" * 251,
]  # fmt: skip


class Server:
    """One side of the comparison. `tokens` has the CAS tokens that it gave for each key."""

    def __init__(self, address):
        self.lines, self.binary = Connection(address), Connection(address)
        self.tokens = {key: [] for key in KEYS}

    def close(self):
        self.lines.close()
        self.binary.close()

    def ask(self, request):
        """Returns the reply in a form that can be compared, and the CAS tokens in it."""
        if request.startswith(b"\x80"):
            packets = self.binary.ask_binary(request)
            return [p._replace(cas=p.cas != 0) for p in packets], [p.cas for p in packets if p.cas]
        reply = self.lines.ask(request)
        token = re.compile(rb"(VALUE \S+ \d+ \d+ | c)([1-9]\d*)\b")
        tokens = [int(number) for _, number in token.findall(reply)]
        reply = token.sub(rb"\1TOKEN", reply)
        return re.sub(rb" t(\d+)", lambda m: b" t%d" % round(int(m[1]), -4), reply), tokens

    def store_number_anew(self, key):
        """Removes the padding and the meta state, which memcached keeps only if a number fits."""
        reply = self.lines.ask(b"mg %s f t v\r\n" % key)
        if found := re.fullmatch(rb"(?s)VA \d+ f(\d+) t(-?\d+)[ XZW]*\r\n(.*?) *\r\n", reply):
            flags, ttl, value = found[1], max(0, int(found[2])), found[3]
            self.lines.ask(b"set %s %s %d %d\r\n%s\r\n" % (key, flags, ttl, len(value), value))


class Commands:
    """Each method returns a request about `key`, in which `token` may be used for CAS."""

    def __init__(self, seed, now):
        self.random = random.Random(seed)
        self.pick = self.random.choice
        self.now = now

    def exptime(self, signed=True):
        return self.pick(TTLS * 3 + [self.now + 30000, self.now - 1000, -1 if signed else 0])

    def noreply(self):
        return self.pick([b"", b"", b"", b" noreply"])

    def meta(self, name, key, flags, size=b""):
        chosen = [flag for flag in flags if self.random.random() < 0.4]
        # memcached echoes a key in the encoding in which it was stored, the gateway as it is given.
        if self.random.random() < 0.3 and name != b"ms" and not {b"k", b"N20000"} & set(chosen):
            key = base64.b64encode(key)
            chosen.append(b"b")
        return b" ".join([name, key + size] + chosen) + b"\r\n"

    def text_store(self, key, token):
        name = self.pick([b"set", b"add", b"replace", b"append", b"prepend", b"cas", b"cas"])
        value = self.pick(VALUES)
        line = b"%s %s %d %d %d" % (name, key, self.pick(FLAGS), self.exptime(), len(value))
        if name == b"cas":
            line += b" %d" % token
        return line + self.noreply() + b"\r\n" + value + b"\r\n"

    def text_other(self, key, _):
        return self.pick([
            b"get " + b" ".join(self.random.choices(KEYS, k=self.random.randint(1, 5))),
            b"gets " + key,
            b"%s %d %s" % (self.pick([b"gat", b"gats"]), self.exptime(), key),
            b"touch %s %d" % (key, self.exptime()) + self.noreply(),
            b"incr %s %d" % (key, self.pick(DELTAS)) + self.noreply(),
            b"decr %s %d" % (key, self.pick(DELTAS)) + self.noreply(),
            b"delete " + key + self.noreply(),
            self.pick(MALFORMED),
        ]) + b"\r\n"  # fmt: skip

    def meta_get(self, key, _):
        changes = self.pick([[], [b"T%d" % self.pick(TTLS)], [b"N20000"], [b"R25000"]])
        return self.meta(b"mg", key, changes + b"t c f k s v q u Oab Px".split())

    def meta_set(self, key, token):
        value, mode = self.pick(VALUES), b"M%c" % self.pick(b"SERAP")
        flags = [mode, b"C%d" % token, b"F%d" % self.pick(FLAGS), b"T%d" % self.exptime()]
        line = self.meta(b"ms", key, flags + b"c k q Oab".split(), b" %d" % len(value))
        return line + value + b"\r\n"

    def meta_delete(self, key, token):
        return self.meta(b"md", key, [b"C%d" % token] + b"I T20000 k q Oab".split())

    def meta_arithmetic(self, key, token):
        flags = [b"M%c" % self.pick(b"I+D-"), b"D%d" % self.pick(DELTAS), b"C%d" % token]
        # T is left out, because memcached 1.6.18 reports that expiry but may not store it.
        return self.meta(b"ma", key, flags + b"N20000 J5 t c v k q Oab".split())

    def binary(self, key, token):
        expiry = struct.pack(">I", self.exptime(signed=False))
        counter = struct.pack(">QQI", self.pick(DELTAS), 5, self.pick([0, 20000, 2**32 - 1]))
        flags, value = struct.pack(">I", self.pick(FLAGS)), self.pick(VALUES)
        opcodes, extras, value = self.pick([
            ([0x00, 0x09, 0x0C, 0x0D], b"", b""),
            ([0x01, 0x02, 0x03, 0x11, 0x12, 0x13], flags + expiry, value),
            ([0x0E, 0x0F, 0x19, 0x1A], b"", value),
            ([0x04, 0x14], b"", b""),
            ([0x05, 0x06, 0x15, 0x16], counter, b""),
            ([0x1C, 0x1D, 0x1E, 0x23, 0x24], expiry, b""),
        ])  # fmt: skip
        return packet(self.pick(opcodes), key, extras, value, self.pick([0, 0, token]), opaque=7)

    def any(self, key, token):
        kinds = [self.text_store, self.text_other, self.binary] * 2 + [self.meta_get] * 2
        kinds += [self.meta_set, self.meta_delete, self.meta_arithmetic]
        return self.pick(kinds)(key, token)


class Comparison(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.address = folder + "/socket"
        process = subprocess.Popen(["memcached", "-s", self.address, "-u", getpass.getuser()])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        while process.poll() is None:
            with socket.socket(socket.AF_UNIX) as probe:
                if probe.connect_ex(self.address) == 0:
                    return
            time.sleep(0.01)
        self.fail("memcached did not start")

    def align(self, key, real, ours):
        """Compares the key's values, and notes their tokens."""
        (expected, real_tokens), (reply, our_tokens) = (
            server.ask(b"gets %s\r\n" % key) for server in (real, ours)
        )
        self.assertEqual(reply, expected)
        if real_tokens and real_tokens != real.tokens[key][-1:]:
            self.assertNotIn(our_tokens[0], ours.tokens[key], "a new value has an old token")
            real.tokens[key] += real_tokens
            ours.tokens[key] += our_tokens
        elif real_tokens:
            ours.tokens[key][-1] = our_tokens[0]

    def run_seed(self, seed, real, ours):
        chooser, now = random.Random(seed), int(time.time())
        generators = Commands(seed, now), Commands(seed, now)
        history = {key: [] for key in KEYS}
        for step in range(STEPS):
            key, age = chooser.choice(KEYS), chooser.choice([1, 1, 1, 2])
            requests = [
                commands.any(key, ([UNKNOWN_TOKEN] * 2 + server.tokens[key])[-age])
                for commands, server in zip(generators, (real, ours))
            ]
            history[key].append(requests[1])
            try:
                expected, _ = real.ask(requests[0])
                reply, tokens = ours.ask(requests[1])
                self.assertEqual(reply, expected)
                if tokens and (current := ours.ask(b"gets %s\r\n" % key)[1]):
                    self.assertEqual(tokens, current, "the reply has a token that is out of date")
                if ARITHMETIC.match(requests[0]):
                    real.store_number_anew(key)
                    ours.store_number_anew(key)
                self.align(key, real, ours)
            except AssertionError as error:
                self.fail(f"seed {seed}, step {step}, ending in {history[key][-6:]}: {error}")

    def test_random_commands(self):
        for seed in range(SEEDS):
            real, ours = Server(self.address), Server(GATEWAY)
            for server in real, ours:
                self.addCleanup(server.close)
                server.lines.ask(b"".join(b"delete %s\r\n" % key for key in KEYS))
            self.run_seed(seed, real, ours)
