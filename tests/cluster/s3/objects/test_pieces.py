"""Ranges of large objects, and many streams at once. The cluster has three nodes at 2+1."""

import json
import os
import pathlib
import random
import subprocess

from s3test import KIB, MIB, S3Test
from test_objects import crc32, etag, in_parallel

BLOCK, PIECE = 32 * KIB, 2 * MIB


def sherd(*words):
    return subprocess.run([os.environ["SHERD"], *words], capture_output=True).stdout


def sent_bytes():
    nodes = json.loads(sherd("status", "--json"))["nodes"]
    return [node["stats"]["counters"]["bytes_out"] for node in nodes]


class Ranges(S3Test):
    def check_range(self, body, first, size):
        last = first + size - 1
        got = self.get("k", Range=f"bytes={first}-{last}")
        self.assertTrue(got == body[first:last + 1], f"{size} bytes from {first} differ")

    def check_edges(self, body):
        for edge in BLOCK, PIECE // 3, PIECE // 2, PIECE, len(body) - 1:
            for first, size in (edge - 1, 1), (edge, 1), (edge - 100, 4096), (edge - BLOCK, MIB):
                self.check_range(body, first, size)

    def test_at_the_edges_of_blocks_shards_and_pieces(self):
        kinds = "--code 2+1", "--code 3+0", "--code 1+2", "--compress lz4", "--tier memory"
        for number, options in enumerate(kinds):
            sherd("ns", "create", f"edges{number}", *options.split())
            self.bucket = self.new_bucket(
                CreateBucketConfiguration={"LocationConstraint": f"edges{number}"})
            self.assertEqual(self.s3.get_bucket_location(Bucket=self.bucket)["LocationConstraint"],
                             f"edges{number}")
            body = os.urandom(1001) * 4500
            self.put("k", body)
            self.check_edges(body)
            self.assertTrue(self.get("k") == body)

    def test_a_small_one_comes_from_one_node(self):
        body, first, count = os.urandom(5 * MIB), PIECE + 5 * BLOCK - 100, 20
        self.put("k", body)
        subprocess.run([os.environ["SHERD"], "set", "k", "-"], input=body, check=True)
        span = f"{first}-{first + 4095}"
        for read in (lambda: self.get("k", Range=f"bytes={span}"),
                     lambda: sherd("get", "k", "--range", span)):
            before = sent_bytes()
            for _ in range(count):
                self.assertTrue(read() == body[first:first + 4096])
            *others, most = sorted((now - then) / count for now, then in zip(sent_bytes(), before))
            self.assertTrue(2 * BLOCK < most < 96 * KIB, most)
            self.assertLess(max(others), BLOCK)

    def test_a_damaged_block_is_not_served(self):
        body = os.urandom(3 * MIB)
        self.put("k", body)
        mark, flipped = body[3 * BLOCK:3 * BLOCK + 32], 0
        for path in pathlib.Path(os.environ["CLUSTER"]).glob("*.state/*/segment-*"):
            with open(path, "r+b") as file:
                if (at := file.read().find(mark)) >= 0:
                    file.seek(at)
                    flipped += file.write(bytes([mark[0] ^ 1]))
        self.assertGreater(flipped, 0)
        self.check_range(body, 3 * BLOCK, 4096)

    def test_without_a_node(self):
        body = os.urandom(5 * MIB)
        self.put("k", body)
        for node in "012":
            sherd("cluster", "kill", node, "--dir", os.environ["CLUSTER"])
            for first in range(0, len(body), MIB):
                self.check_range(body, first, 4096)
            sherd("cluster", "start", node, "--dir", os.environ["CLUSTER"])
            self.assertTrue(json.loads(sherd("status", "--json", "--wait", "60s"))["healthy"])


class Streams(S3Test):
    def test_each_of_many_has_its_own_digests(self):
        def round_trip(number):
            body = os.urandom(random.Random(number).randrange(65 * KIB, 9 * MIB))
            reply = self.put(str(number), body, ChecksumAlgorithm="CRC32")
            self.assertEqual((reply["ETag"], reply["ChecksumCRC32"]), (etag(body), crc32(body)))
            self.assertTrue(self.get(str(number)) == body)

        in_parallel(round_trip, 20)
