"""Backups and restores of buckets."""

import os
import pathlib
import signal
import struct
import subprocess
import unittest.mock
import uuid

from commands import run, sherd, sherd_json
from s3test import KIB, MIB, S3Test, wait_until

WORK = pathlib.Path(os.environ["WORK"])
BUILD = pathlib.Path(os.environ["SHERD_BUILD"])
OBJECTS = {"small": b"paid", "a/ü": b"", "piece": os.urandom(100 * KIB),
           "pieces": os.urandom(4 * MIB + 1)}
HEAD = struct.Struct("<BHIQHHI")  # of a record; docs/formats.md
NAMESPACE, LAST_OF_FORMAT_1 = 1, 9


def crc32c(crc, data):
    crc ^= 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


def as_format_1(archive):
    """What the previous release wrote: no BUCKET records, and no pool in the rules."""
    out, at, crc = [b"SHERDBAK\1\0\0\0"], 12, 0
    while at < len(archive):
        *fields, size = HEAD.unpack_from(archive, at)
        body = archive[at + HEAD.size:][:fields[4] + fields[5] + size]
        at += HEAD.size + len(body) + 4
        if fields[0] == NAMESPACE:
            size, body = size - 32, body[:-32]
        if fields[0] <= LAST_OF_FORMAT_1:
            record = HEAD.pack(*fields, size) + body
            crc = crc32c(crc, record)
            out.append(record + struct.pack("<I", crc))
    return b"".join(out)


class Restored(S3Test):
    def setUp(self):
        self.ns = "ns-" + uuid.uuid4().hex[:8]
        sherd("ns", "create", self.ns)
        self.bucket = self.bucket_in(self.ns)

    def bucket_in(self, ns):
        return self.new_bucket(CreateBucketConfiguration={"LocationConstraint": ns})

    def fill(self, objects=OBJECTS):
        for key, body in objects.items():
            self.put(key, body, Metadata={"colour": "red"})

    def back_up(self, *options):
        path = WORK / uuid.uuid4().hex
        sherd("backup", str(path), *options)
        return str(path / "backup.sherd")

    def contents(self, bucket):
        listed = self.s3.list_objects_v2(Bucket=bucket).get("Contents", [])
        return {o["Key"]: self.s3.get_object(Bucket=bucket, Key=o["Key"])["Body"].read()
                for o in listed}

    def buckets(self):
        return {bucket["Name"] for bucket in self.s3.list_buckets()["Buckets"]}

    def assert_has(self, bucket, objects=OBJECTS):
        """A gateway remembers a bucket for a second."""
        wait_until(lambda: not self.fails(lambda: self.s3.head_bucket(Bucket=bucket)))
        self.assertTrue(self.contents(bucket) == objects)

    def fails(self, call):
        try:
            call()
        except self.s3.exceptions.ClientError:
            return True
        return False

    def delete_all(self):
        """The pieces would stay for more than a minute without the drop."""
        for key in self.keys():
            self.s3.delete_object(Bucket=self.bucket, Key=key)
        self.s3.delete_bucket(Bucket=self.bucket)
        sherd("ns", "drop", self.ns)

    def keys_in_namespace(self):
        return next(ns["keys"] for ns in sherd_json("du")["namespaces"] if ns["name"] == self.ns)

    def test_any_archive_of_a_namespace_has_its_buckets(self):
        self.fill()
        empty, unrelated = self.bucket_in(self.ns), self.bucket_in("default")
        archives = self.back_up("-n", self.ns), self.back_up()
        self.s3.delete_bucket(Bucket=unrelated)
        for archive in archives:
            for source in (archive, "-"):
                self.s3.delete_bucket(Bucket=empty)
                self.delete_all()
                data = pathlib.Path(archive).read_bytes()
                self.assertIn("; 2 buckets", sherd("restore", source, "-n", self.ns, data=data))
                self.assert_has(self.bucket)
                self.assert_has(empty, {})
                self.assertNotIn(unrelated, self.buckets())

    def test_a_name_that_is_taken_is_refused(self):
        archive = self.back_up("-n", self.ns)
        self.delete_all()
        self.s3.create_bucket(Bucket=self.bucket)
        self.assertIn(f"nothing changed: the bucket {self.bucket} exists in namespace default",
                      sherd("restore", archive, code=3))
        sherd("ns", "show", self.ns, code=2)
        self.s3.delete_bucket(Bucket=self.bucket)

    def test_one_bucket_comes_back_beside_the_others(self):
        self.fill()
        neighbour, copy = self.bucket_in(self.ns), self.bucket + "-copy"
        self.s3.put_object(Bucket=neighbour, Key="k", Body=OBJECTS["piece"])
        upload = {"Bucket": self.bucket, "Key": "film"}
        upload["UploadId"] = self.s3.create_multipart_upload(**upload)["UploadId"]
        part = self.s3.upload_part(**upload, PartNumber=1, Body=OBJECTS["pieces"])

        # An object is replaced while the backup's output is blocked.
        objects = {**OBJECTS, "pieces": OBJECTS["pieces"][::-1]}
        with subprocess.Popen([os.environ["SHERD"], "backup", "-", "-n", self.ns], bufsize=0,
                              stdout=subprocess.PIPE) as backup:
            data = backup.stdout.read(1)
            self.put("pieces", objects["pieces"], Metadata={"colour": "red"})
            data += backup.stdout.readall()
        archive = WORK / "changing"
        archive.write_bytes(data)
        restore = "restore", str(archive), "--bucket", self.bucket

        self.assertIn("use --bucket with --as", sherd(*restore, code=3))
        self.assertIn("3 to 63", sherd(*restore, "--as", "No_Name", code=2))
        self.assertIn(neighbour, sherd("restore", str(archive), "--bucket", "absent", code=1))
        self.assertIn("pipe", sherd("restore", "-", "--bucket", self.bucket, data=data, code=2))
        self.assertIn("intact: 1 bucket", sherd(*restore, "--verify"))

        self.s3.put_object(Bucket=neighbour, Key="k", Body=b"newer")
        sherd(*restore, "--as", copy)
        self.assert_has(copy, objects)
        self.assert_has(neighbour, {"k": b"newer"})
        self.assertEqual(self.s3.head_object(Bucket=copy, Key="pieces")["Metadata"],
                         {"colour": "red"})

        # The copy shares no pieces with its source.
        before = self.keys_in_namespace()
        self.s3.abort_multipart_upload(**upload)
        wait_until(lambda: self.keys_in_namespace() <= before - 5)
        restored, = self.s3.list_multipart_uploads(Bucket=copy)["Uploads"]
        self.s3.complete_multipart_upload(
            Bucket=copy, Key="film", UploadId=restored["UploadId"],
            MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
        self.assert_has(copy, {**objects, "film": OBJECTS["pieces"]})

        # The first restore makes the namespace again, in which the other bucket is then empty.
        sherd("ns", "drop", self.ns)
        sherd(*restore)
        sherd("restore", str(archive), "--bucket", neighbour)
        self.assert_has(self.bucket, objects)
        self.assert_has(neighbour, {"k": OBJECTS["piece"]})

    def test_copies_in_one_bucket_keep_their_pieces(self):
        neighbour, body = self.bucket_in(self.ns), OBJECTS["pieces"]
        self.s3.put_object(Bucket=neighbour, Key="k", Body=body)
        self.put("own", body[::-1])
        for key, source in ("a", neighbour + "/k"), ("b", neighbour + "/k"), ("c", "own"):
            source = source if "/" in source else f"{self.bucket}/{source}"
            self.s3.copy_object(Bucket=self.bucket, Key=key, CopySource=source)
        self.put("last", body)
        archive = self.back_up("-n", self.ns)
        sherd("ns", "drop", self.ns)
        sherd("restore", archive, "--bucket", self.bucket, "--as", "copies")
        self.assert_has("copies", {"a": body, "b": body, "c": body[::-1], "own": body[::-1],
                                   "last": body})
        for key in "a", "c", "last":
            self.s3.delete_object(Bucket="copies", Key=key)
        # What is left are two heads, one reference, and three pieces for each.
        wait_until(lambda: self.keys_in_namespace() == 9)
        self.assert_has("copies", {"b": body, "own": body[::-1]})

    def test_one_bucket_can_be_restored_after_a_failure(self):
        self.fill()
        restore = "restore", self.back_up("-n", self.ns), "--bucket", self.bucket, "--as", "again"
        before = self.keys_in_namespace()
        sherd("ns", "set", self.ns, "--quota", "3MiB")
        self.assertIn("quota is full", sherd(*restore, code=3))
        wait_until(lambda: self.keys_in_namespace() == before)

        sherd("ns", "set", self.ns, "--quota", "0")
        if b"SHERD_DIE_AT" in (BUILD / "client/libsherd.so").read_bytes():
            with unittest.mock.patch.dict(os.environ, SHERD_DIE_AT="before_commit:5"):
                sherd(*restore, code=-signal.SIGKILL)
            wait_until(lambda: self.keys_in_namespace() > before + 1)
            self.assertNotIn("again", self.buckets())
        sherd(*restore)
        self.assert_has("again")
        wait_until(lambda: self.keys_in_namespace() == 2 * before)

    def test_a_failed_restore_can_be_run_again(self):
        self.fill()
        sherd("-n", self.ns, "set", "large", "--file", "-", data=bytes(5 * MIB))
        first = pathlib.Path(self.back_up("-n", self.ns)).read_bytes()
        sherd("-n", self.ns, "del", "large")
        self.s3.delete_object(Bucket=self.bucket, Key="small")
        second = self.back_up("-n", self.ns)
        self.delete_all()

        for _ in range(2):
            self.assertIn("run the restore again", sherd("restore", "-", data=first[:-1], code=6))
            sherd("-n", self.ns, "get", "large")
        self.assertNotIn(self.bucket, self.buckets())

        sherd("-n", self.ns, "set", "precious", "1")
        self.assertIn("did not write", sherd("restore", second, code=3))
        sherd("-n", self.ns, "del", "precious")
        sherd("restore", second)
        sherd("-n", self.ns, "get", "large", code=1)
        self.assert_has(self.bucket, {k: v for k, v in OBJECTS.items() if k != "small"})
        self.assertIn("has S3 buckets or objects;", sherd("restore", second, code=3))

    def test_format_1_has_the_names_of_buckets_only_with_default(self):
        objects = {"small": b"paid"}
        self.fill(objects)
        alone, names, both = (
            as_format_1(run("backup", "-", *options).stdout)
            for options in (("-n", self.ns), ("-n", "default"), ("-n", self.ns, "-n", "default")))

        self.delete_all()
        sherd("restore", "-", "-n", self.ns, data=both)
        self.assert_has(self.bucket, objects)

        self.delete_all()
        before = self.buckets()
        said = sherd("restore", "-", data=alone)
        stand_in, = self.buckets() - before
        self.assertIn(f"whose name is not known are in {stand_in}", said)
        self.assert_has(stand_in, objects)
        sherd("ns", "drop", self.ns)
        sherd("restore", "-", "-n", self.ns, data=both)
        self.assertEqual(self.buckets() - before, {self.bucket})

        self.delete_all()
        sherd("restore", "-", data=alone)
        sherd("restore", "-", data=names)
        self.assertEqual(self.buckets() - before, {self.bucket})
        self.assert_has(self.bucket, objects)
