"""CopyObject within a namespace. The servers settle a claim about ten seconds after it is made."""

import json
import os
import random
import signal

import botocore.exceptions
from s3test import MIB, S3Test, stored_mib, wait_until
from test_objects import crc32, etag, in_parallel
from test_pieces import sherd

PLAIN, PARTS = os.urandom(3 * MIB), [os.urandom(5 * MIB), os.urandom(MIB)]
RACED = [os.urandom(MIB) for _ in range(8)]


def traffic():
    nodes = json.loads(sherd("status", "--json"))["nodes"]
    return sum(node["stats"]["counters"][way] for node in nodes
               for way in ("bytes_in", "bytes_out"))


def key_count():
    return json.loads(sherd("-n", "shared", "du", "--json"))["total"]["keys"]


class Copies(S3Test):
    def setUp(self):
        sherd("ns", "create", "shared")
        self.elsewhere = self.new_bucket()
        self.bucket, self.other = (
            self.new_bucket(CreateBucketConfiguration={"LocationConstraint": "shared"})
            for _ in range(2))

    def copy(self, source, target, **options):
        reply = self.s3.copy_object(Bucket=target[0], Key=target[1], CopySource="/".join(source),
                                    **options)
        return reply["CopyObjectResult"]

    def read(self, bucket, key):
        return self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()

    def delete(self, bucket, key):
        self.s3.delete_object(Bucket=bucket, Key=key)

    def put_parts(self, key):
        where = {"Bucket": self.bucket, "Key": key}
        where["UploadId"] = self.s3.create_multipart_upload(**where)["UploadId"]
        parts = [{"PartNumber": number,
                  "ETag": self.s3.upload_part(**where, PartNumber=number, Body=body)["ETag"]}
                 for number, body in enumerate(PARTS, 1)]
        self.s3.complete_multipart_upload(**where, MultipartUpload={"Parts": parts})

    def race(self, seed):
        dice = random.Random(seed)
        for _ in range(40):
            source, target = ((self.other, f"raced{n}") for n in dice.sample(range(4), 2))
            action = dice.random()
            try:
                if action < 0.2:
                    self.s3.put_object(Bucket=target[0], Key=target[1], Body=dice.choice(RACED))
                elif action < 0.8:
                    self.assertIn(self.copy(source, target)["ETag"], map(etag, RACED))
                else:
                    self.delete(*target)
            except botocore.exceptions.ClientError as error:
                self.assertEqual(error.response["Error"]["Code"], "NoSuchKey")

    def share(self):
        """Leaves one copy of a copy of each object, and returns them with their bytes."""
        one, two = self.bucket, self.other
        self.put("plain", PLAIN)
        self.put_parts("parts")
        self.assertEqual(self.copy((one, "parts"), (two, "b"))["ETag"], etag(b"".join(PARTS)))
        before = traffic()
        self.assertEqual(self.copy((one, "plain"), (two, "a"))["ETag"], etag(PLAIN))
        self.copy((two, "a"), (one, "plain"))  # onto its own original
        self.copy((two, "a"), (one, "c"))
        self.copy((two, "a"), (one, "c"))  # onto a copy of the same pieces
        self.copy((two, "b"), (two, "d"), MetadataDirective="REPLACE", Metadata={"n": "1"})
        self.copy((two, "d"), (two, "d"), MetadataDirective="REPLACE", Metadata={"n": "2"})
        self.assertLess(traffic() - before, MIB / 2)
        self.assertLess(stored_mib("shared"), 15.5)

        # These need pieces of their own.
        self.copy((two, "b"), (self.elsewhere, "e"))
        summed = self.copy((one, "plain"), (one, "f"), ChecksumAlgorithm="CRC32")
        self.assertEqual(summed["ChecksumCRC32"], crc32(PLAIN))
        for name in (one, "plain"), (one, "parts"), (two, "a"), (two, "b"), (one, "f"):
            self.delete(*name)
        return {(one, "c"): PLAIN, (two, "d"): b"".join(PARTS),
                (self.elsewhere, "e"): b"".join(PARTS)}

    def test_pieces_go_with_the_last_copy(self):
        kept = self.share()
        in_parallel(self.race, 6)
        for entry in self.s3.list_objects_v2(Bucket=self.other, Prefix="raced").get("Contents", []):
            kept[self.other, entry["Key"]] = next(b for b in RACED if etag(b) == entry["ETag"])

        # Its claim is the last to be settled.
        self.put("last", os.urandom(20 * MIB))
        self.delete(self.bucket, "last")
        wait_until(lambda: stored_mib("shared") < 9.5 + len(kept) - 3)
        for name, body in kept.items():
            self.assertTrue(self.read(*name) == body, name)
            self.delete(*name)
        os.kill(int(os.environ["GATEWAY_PID"]), signal.SIGKILL)
        wait_until(lambda: key_count() == 0)
