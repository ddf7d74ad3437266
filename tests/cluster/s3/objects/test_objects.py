"""Single objects: their bytes, headers, ranges, conditions and copies."""

import base64
import concurrent.futures
import hashlib
import json
import os
import subprocess
import time
import uuid
import zlib

from s3test import KIB, MIB, S3Test, request, wait_until

SIZES = (0, 1, 64 * KIB, 64 * KIB + 1, 2 * MIB, 9 * MIB + 3, 2 * MIB + 1, 4 * MIB)
SMALL_AND_LARGE = (100, 100 * KIB)


def etag(body):
    return f'"{hashlib.md5(body).hexdigest()}"'


def crc32(body):
    return base64.b64encode(zlib.crc32(body).to_bytes(4, "big")).decode()


def in_parallel(work, count):
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        return list(pool.map(work, range(count)))


class ObjectTest(S3Test):
    def head(self, key, **options):
        return self.s3.head_object(Bucket=self.bucket, Key=key, **options)

    def raw(self, method, target, headers=None, body=b""):
        return request(method, f"/{self.bucket}/{target}", headers, body)


class Bytes(ObjectTest):
    def test_each_size_replaces_the_one_before(self):
        for size in SIZES + SIZES[3::-1]:
            body = os.urandom(size)
            self.assertEqual(self.put("k", body)["ETag"], etag(body))
            self.assertEqual(self.get("k"), body)
            head = self.head("k")
            self.assertEqual((head["ContentLength"], head["ETag"]), (size, etag(body)))
            self.assertLess(abs(head["LastModified"].timestamp() - time.time()), 60)

    def test_missing(self):
        with self.refused("NoSuchKey"):
            self.get("k")
        with self.refused("404"):
            self.head("k")

    def test_awkward_keys(self):
        for key in ("a b+c%20&?#", "dir/", "ü/日本", "x" * 1024):
            for size in SMALL_AND_LARGE:
                body = os.urandom(size)
                self.put(key, body)
                self.s3.copy_object(
                    Bucket=self.bucket, Key="copy", CopySource={"Bucket": self.bucket, "Key": key}
                )
                self.assertEqual(self.get("copy"), body)

    def test_ranges(self):
        for size in (1000, 3 * MIB + 5):
            body = os.urandom(size)
            self.put("k", body)
            third = size // 3
            for text, first, end in (
                ("0-0", 0, 1),
                (f"{third - 5}-{2 * third + 5}", third - 5, 2 * third + 6),
                (f"{size - 1}-", size - 1, size),
                ("7-99999999999", 7, size),
                ("-9", size - 9, size),
            ):
                reply = self.raw("GET", "k", {"Range": f"bytes={text}"})
                self.assertEqual((reply.status, reply.body), (206, body[first:end]))
                self.assertEqual(reply.headers["Content-Range"], f"bytes {first}-{end - 1}/{size}")
            self.assertEqual(self.head("k", Range="bytes=2-4")["ContentLength"], 3)
            self.assertEqual(self.get("k", Range="bytes=5-2"), body)
            stale = {"Range": "bytes=0-0", "If-Range": '"x"'}
            self.assertEqual(self.raw("GET", "k", stale).body, body)
            with self.refused("InvalidRange"):
                self.get("k", Range=f"bytes={size}-")
            self.assertEqual(self.get("k", PartNumber=1), body)
            with self.refused("InvalidPartNumber"):
                self.get("k", PartNumber=2)

    def test_parts(self):
        parts = [os.urandom(5 * MIB + 1), os.urandom(MIB + 2)]
        name = {"Bucket": self.bucket, "Key": "k"}
        name["UploadId"] = self.s3.create_multipart_upload(**name)["UploadId"]
        listed = [
            {"PartNumber": n, "ETag": self.s3.upload_part(**name, PartNumber=n, Body=part)["ETag"]}
            for n, part in enumerate(parts, 1)
        ]
        self.s3.complete_multipart_upload(**name, MultipartUpload={"Parts": listed})
        self.assertEqual([self.get("k", PartNumber=n) for n in (1, 2)], parts)
        self.assertEqual(self.head("k", PartNumber=1)["PartsCount"], 2)
        across = self.get("k", Range=f"bytes={5 * MIB - 1}-{6 * MIB + 1}")
        self.assertEqual(across, b"".join(parts)[5 * MIB - 1 : 6 * MIB + 2])

    def test_a_mismatch_stores_nothing(self):
        self.put("k", b"old")
        for size in (100, 3 * MIB):
            for header, value in (
                ("Content-MD5", base64.b64encode(bytes(16)).decode()),
                ("x-amz-checksum-crc32", crc32(b"other")),
                ("x-amz-content-sha256", "0" * 64),
            ):
                self.assertEqual(self.raw("PUT", "k", {header: value}, bytes(size)).status, 400)
                self.assertEqual(self.get("k"), b"old")

    def test_too_large_is_refused_at_once(self):
        reply = self.raw("PUT", "k", {"Content-Length": str((1 << 40) + 1)})
        self.assertIn(b"EntityTooLarge", reply.body)


class Headers(ObjectTest):
    def test_stored_and_overridden(self):
        content = {
            "CacheControl": "max-age=5",
            "ContentDisposition": 'attachment; filename="a b"',
            "ContentEncoding": "gzip",
            "ContentLanguage": "de",
            "ContentType": "text/x-test",
        }
        self.put("k", b"x", Metadata={"Colour": "Dark red", "empty": ""}, **content)
        head = self.head("k")
        self.assertEqual({name: head[name] for name in content}, content)
        self.assertEqual(head["Metadata"], {"colour": "Dark red", "empty": ""})
        reply = self.s3.get_object(Bucket=self.bucket, Key="k", ResponseContentType="a/b")
        self.assertEqual((reply["ContentType"], reply["ContentLanguage"]), ("a/b", "de"))
        with self.refused("InvalidArgument"):
            self.get("k", ResponseContentType="a\r\nb: c")
        self.put("k", b"x")
        head = self.head("k")
        self.assertEqual((head["ContentType"], head["Metadata"]), ("binary/octet-stream", {}))

    def test_aws_chunked_is_not_stored(self):
        cases = {"aws-chunked": None, "gzip,aws-chunked": "gzip", "aws-chunked, br": "br"}
        for sent, stored in cases.items():
            self.assertEqual(self.raw("PUT", "k", {"Content-Encoding": sent}).status, 200)
            self.assertEqual(self.head("k").get("ContentEncoding"), stored)

    def test_metadata_limit(self):
        self.put("k", Metadata={"a": "x" * 2047})
        self.assertEqual(len(self.head("k")["Metadata"]["a"]), 2047)
        with self.refused("MetadataTooLarge"):
            self.put("k", Metadata={"a": "x" * 2048})

    def test_checksum(self):
        for size in SMALL_AND_LARGE:
            body = os.urandom(size)
            reply = self.put("k", body, ChecksumAlgorithm="CRC32")
            self.assertEqual(reply["ChecksumCRC32"], crc32(body))
            self.assertEqual(self.head("k", ChecksumMode="ENABLED")["ChecksumCRC32"], crc32(body))
            self.assertNotIn("ChecksumCRC32", self.head("k"))
            ranged = self.head("k", ChecksumMode="ENABLED", Range="bytes=0-1")
            self.assertNotIn("ChecksumCRC32", ranged)


class Conditions(ObjectTest):
    def test_reads(self):
        tag = self.put("k", b"body")["ETag"]
        then = self.raw("HEAD", "k").headers["Last-Modified"]
        before = "Sun, 06 Nov 1994 08:49:37 GMT"
        for headers, status in (
            ({"If-Match": tag}, 200),
            ({"If-Match": tag.strip('"')}, 200),
            ({"If-Match": '"x"'}, 412),
            ({"If-None-Match": f'"x", {tag}'}, 304),
            ({"If-None-Match": '"x"', "If-Modified-Since": then}, 200),
            ({"If-Modified-Since": then}, 304),
            ({"If-Modified-Since": before}, 200),
            ({"If-Modified-Since": "soon"}, 200),
            ({"If-Unmodified-Since": then}, 200),
            ({"If-Unmodified-Since": before}, 412),
            ({"If-Unmodified-Since": before, "If-Match": tag}, 200),
        ):
            for method in ("GET", "HEAD"):
                self.assertEqual(self.raw(method, "k", headers).status, status, headers)

    def test_writes(self):
        for size in SMALL_AND_LARGE:
            key, first, second = f"k{size}", os.urandom(size), os.urandom(size)
            for headers, body, status in (
                ({"If-Match": etag(first)}, second, 404),
                ({"If-None-Match": "*"}, first, 200),
                ({"If-None-Match": "*"}, second, 412),
                ({"If-None-Match": etag(first)}, second, 501),
                ({"If-Match": etag(second)}, second, 412),
                ({"If-Match": etag(first)}, second, 200),
            ):
                self.assertEqual(self.raw("PUT", key, headers, body).status, status, headers)
            self.assertEqual(self.get(key), second)

    def test_one_of_many_wins(self):
        for turn in range(4):
            key = f"k{turn}"
            condition = {"If-None-Match": "*"}
            for _ in range(2):
                bodies = [os.urandom(SMALL_AND_LARGE[i % 2]) for i in range(8)]
                replies = in_parallel(lambda i: self.raw("PUT", key, condition, bodies[i]), 8)
                statuses = [reply.status for reply in replies]
                self.assertEqual(sorted(statuses), [200] + [412] * 7)
                self.assertEqual(self.get(key), bodies[statuses.index(200)])
                condition = {"If-Match": self.head(key)["ETag"]}

    def test_unconditional_writers_all_succeed(self):
        bodies = [os.urandom(SMALL_AND_LARGE[i % 2]) for i in range(8)]

        def work(i):
            for _ in range(5):
                self.put("k", bodies[i])
                self.assertIn(self.get("k"), bodies)

        in_parallel(work, 8)


class Copies(ObjectTest):
    def copy(self, source, key, bucket=None, **options):
        return self.s3.copy_object(
            Bucket=bucket or self.bucket, Key=key, CopySource=f"{self.bucket}/{source}", **options
        )["CopyObjectResult"]

    def test_a_copy_outlives_its_source(self):
        other = self.new_bucket()
        for size in SIZES:
            body = os.urandom(size)
            self.put("k", body, Metadata={"a": "1"}, ContentType="a/b", ChecksumAlgorithm="CRC32")
            result = self.copy("k", "c", other, Metadata={"ignored": "2"})
            self.assertEqual((result["ETag"], result["ChecksumCRC32"]), (etag(body), crc32(body)))
            self.put("k", b"new")
            reply = self.s3.get_object(Bucket=other, Key="c")
            self.assertEqual(reply["Body"].read(), body)
            self.assertEqual((reply["Metadata"], reply["ContentType"]), ({"a": "1"}, "a/b"))

    def test_onto_itself(self):
        for size in SMALL_AND_LARGE:
            body = os.urandom(size)
            self.put("k", body, Metadata={"a": "1"})
            with self.refused("InvalidRequest"):
                self.copy("k", "k")
            self.copy("k", "k", MetadataDirective="REPLACE", Metadata={"b": "2"})
            self.assertEqual((self.head("k")["Metadata"], self.get("k")), ({"b": "2"}, body))
            result = self.copy("k", "k", ChecksumAlgorithm="CRC32")
            self.assertEqual(result["ChecksumCRC32"], crc32(body))

    def test_refusals(self):
        tag = self.put("k", b"body")["ETag"]
        with self.refused("NoSuchKey"):
            self.copy("missing", "c")
        with self.refused("NoSuchBucket"):
            self.s3.copy_object(Bucket=self.bucket, Key="c", CopySource="no-such-bucket/k")
        with self.refused("PreconditionFailed"):
            self.copy("k", "c", CopySourceIfMatch='"x"')
        with self.refused("PreconditionFailed"):
            self.copy("k", "c", CopySourceIfNoneMatch=tag)
        for source in ("k", f"{self.bucket}/", f"{self.bucket}/%zz"):
            self.assertEqual(self.raw("PUT", "c", {"x-amz-copy-source": source}).status, 400)
        with self.refused("404"):
            self.head("c")


class Quota(ObjectTest):
    def test_an_object_of_one_piece_leaves_nothing_when_it_is_refused(self):
        name = "ns" + uuid.uuid4().hex[:8]
        subprocess.check_output([os.environ["SHERD"], "ns", "create", name])
        self.bucket = self.new_bucket(CreateBucketConfiguration={"LocationConstraint": name})
        bodies = [os.urandom(MIB) for _ in range(8)]
        replies = in_parallel(lambda i: self.raw("PUT", "k", {"If-None-Match": "*"}, bodies[i]), 8)
        statuses = [reply.status for reply in replies]
        self.assertEqual(sorted(statuses), [200] + [412] * 7)
        self.assertTrue(self.get("k") == bodies[statuses.index(200)])

        def stored_bytes():
            report = subprocess.check_output([os.environ["SHERD"], "-n", name, "du", "--json"])
            return json.loads(report)["total"]["stored_bytes"]

        wait_until(lambda: MIB <= stored_bytes() < 2 * MIB)

    def test_a_full_namespace_refuses_writes_but_not_deletes(self):
        name = "ns" + uuid.uuid4().hex[:8]
        subprocess.check_output([os.environ["SHERD"], "ns", "create", name])
        self.bucket = self.new_bucket(CreateBucketConfiguration={"LocationConstraint": name})
        self.put("large", os.urandom(6 * MIB))
        subprocess.check_output([os.environ["SHERD"], "ns", "set", name, "--quota", "1MiB"])
        wait_until(lambda: self.raw("PUT", uuid.uuid4().hex, body=b"x").status == 507)
        self.assertEqual(self.raw("PUT", "large", body=bytes(100 * KIB)).status, 507)
        self.assertEqual(len(self.get("large")), 6 * MIB)
        self.s3.delete_object(Bucket=self.bucket, Key="large")
        with self.refused("NoSuchKey"):
            self.get("large")
