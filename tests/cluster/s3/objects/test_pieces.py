"""Ranges of large objects, and many streams at once. The cluster has three nodes at 2+1."""

import contextlib
import hashlib
import hmac
import json
import os
import pathlib
import random
import subprocess

from s3test import KIB, MIB, S3Test, connect, default_keys, sign, wait_until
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

    def test_all_of_it_comes_from_the_files_of_this_host(self):
        body = os.urandom(9 * MIB)
        self.put("k", body)

        def spares_the_nodes():  # once the page cache has it
            before = sum(sent_bytes())
            self.assertTrue(self.get("k") == body)
            return sum(sent_bytes()) - before < MIB / 2

        wait_until(spares_the_nodes)

    def test_a_damaged_block_is_not_served(self):
        # The block at half of a piece lies in both of its data shards.
        for at, size in (3 * BLOCK, 4096), (3 * BLOCK, PIECE), (MIB - 1000, PIECE):
            self.damage_and_read(at, size)

    def damage_and_read(self, place, size):
        body = os.urandom(PIECE - 1000)
        self.put("k", body)
        self.assertTrue(self.get("k") == body)  # which brings it into the page cache
        mark, flipped = body[place:place + 32], 0
        for path in pathlib.Path(os.environ["CLUSTER"]).glob("*.state/*/segment-*"):
            with open(path, "r+b") as file:
                if (at := file.read().find(mark)) >= 0:
                    file.seek(at)
                    flipped += file.write(bytes([mark[0] ^ 1]))
        self.assertGreater(flipped, 0)
        self.check_range(body, place if size < PIECE else 0, size)

    def test_without_a_node(self):
        body = os.urandom(5 * MIB)
        self.put("k", body)
        for node in "012":
            sherd("cluster", "kill", node, "--dir", os.environ["CLUSTER"])
            for first in range(0, len(body), MIB):
                self.check_range(body, first, 4096)
            sherd("cluster", "start", node, "--dir", os.environ["CLUSTER"])
            self.assertTrue(json.loads(sherd("status", "--json", "--wait", "60s"))["healthy"])


def signed_chunks(headers, body, size):
    """The body as Amazon's STREAMING-AWS4-HMAC-SHA256-PAYLOAD frames it."""
    scope = headers["Authorization"].split("/", 1)[1].partition(",")[0]
    signature, key = headers["Authorization"][-64:], b"AWS4" + default_keys()[1].encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")
    for chunk in [body[at:at + size] for at in range(0, len(body), size)] + [b""]:
        lines = ("AWS4-HMAC-SHA256-PAYLOAD", headers["X-Amz-Date"], scope, signature,
                 hashlib.sha256().hexdigest(), hashlib.sha256(chunk).hexdigest())
        signature = hmac.digest(key, "\n".join(lines).encode(), "sha256").hex()
        yield b"%x;chunk-signature=%s\r\n%s\r\n" % (len(chunk), signature.encode(), chunk)


class Streams(S3Test):
    def put_signed_chunks(self, body, size, flip_at=None):
        target = f"/{self.bucket}/k"
        headers = sign("PUT", target, {
            "x-amz-content-sha256": "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
            "x-amz-decoded-content-length": str(len(body))})
        framed = bytearray(b"".join(signed_chunks(headers, body, size)))
        if flip_at:
            framed[framed.index(body[flip_at:flip_at + 16])] ^= 1
        with contextlib.closing(connect()) as connection:
            with contextlib.suppress(ConnectionError):  # a refusal may come before the end
                connection.request("PUT", target, framed, headers)
            return connection.getresponse().status

    def test_each_signed_chunk_is_verified(self):
        body = os.urandom(2 * PIECE + 100_000)
        for size in 8 * KIB, 100_001, 3 * MIB:
            self.assertEqual(self.put_signed_chunks(body, size), 200)
            for flip_at in 100, PIECE + 100, len(body) - 100:
                self.assertEqual(self.put_signed_chunks(body[::-1], size, flip_at), 403)
            self.assertTrue(self.get("k") == body)

    def test_each_of_many_has_its_own_digests(self):
        def round_trip(number):
            body = os.urandom(random.Random(number).randrange(65 * KIB, 9 * MIB))
            reply = self.put(str(number), body, ChecksumAlgorithm="CRC32")
            self.assertEqual((reply["ETag"], reply["ChecksumCRC32"]), (etag(body), crc32(body)))
            self.assertTrue(self.get(str(number)) == body)

        in_parallel(round_trip, 20)
