"""The kernel buffers megabytes, so a slow client takes minutes to make the gateway send again."""

import os
import time

from clients import KEYS, Case, command
from s3test import MIB

RATE, SECONDS = 10000, 68


class SlowReaders(Case):
    def test_they_get_every_byte(self):
        gateway, value = self.start(), os.urandom(4 * MIB)
        gateway.ok("s3", "PUT", "/slow")
        gateway.ok("s3", "PUT", "/slow/large", value * 3)
        gateway.ok("http", "PUT", KEYS + "large", value * 3)
        gateway.ok("http", "PUT", KEYS + "small", value)
        s3, http, redis = map(gateway.connect, ("s3", "http", "redis"))
        s3.send(gateway.request("s3", "GET", "/slow/large"))
        http.send(gateway.request("http", "GET", KEYS + "large"))
        redis.send(command("GET", "small") * 3)
        self.assertEqual([link.read_head()[0] for link in (s3, http)], [200, 200])
        rest = {s3: value * 3, http: value * 3, redis: b"$%d\r\n%s\r\n" % (len(value), value) * 3}
        for second in range(SECONDS):
            for link, expected in rest.items():
                self.assertEqual(link.input.read(RATE), expected[second * RATE:][:RATE])
            time.sleep(1)
        for link, expected in rest.items():
            self.assertTrue(link.input.read(len(expected) - SECONDS * RATE)
                            == expected[SECONDS * RATE:])
