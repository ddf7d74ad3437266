"""Signatures, users' keys and checksums, through a real gateway."""

import base64
import contextlib
import hashlib
import json
import os
import subprocess
import urllib.parse
import zlib

import s3test

BODY = bytes(range(256)) * 1000  # too large to be kept in the object's head


def user(*words):
    command = [os.environ["SHERD"], "user", *words, "--json", "--dir", os.environ["CLUSTER"]]
    done = subprocess.run(command, cwd=os.environ["WORK"], capture_output=True, check=True)
    return json.loads(done.stdout)


def keys_of(record):
    return record["access_key"], record["secret_key"]


def send(method, url, headers=None, body=None):
    """Sends a request as it is, without signing it."""
    parts = urllib.parse.urlsplit(url)
    with contextlib.closing(s3test.connect()) as connection:
        connection.request(method, f"{parts.path}?{parts.query}".rstrip("?"), body, headers or {})
        reply = connection.getresponse()
        return s3test.Reply(reply.status, reply.headers, reply.read())


def crc32(data):
    return base64.b64encode(zlib.crc32(data).to_bytes(4, "big")).decode()


class SigningTest(s3test.S3Test):
    def assert_error(self, reply, code):
        self.assertIn(f"<Code>{code}</Code>".encode(), reply.body)

    def read_as(self, keys):
        return s3test.request("GET", f"/{self.bucket}/key", keys=keys)

    def test_wrong_signatures(self):
        self.put("key", b"value")
        access_key, secret = s3test.default_keys()
        self.assert_error(send("GET", f"/{self.bucket}/key"), "AccessDenied")
        self.assert_error(send("GET", "/"), "AccessDenied")
        self.assert_error(self.read_as((access_key, "x" * 40)), "SignatureDoesNotMatch")
        self.assert_error(self.read_as(("SHNOBODY", secret)), "InvalidAccessKeyId")
        with contextlib.closing(s3test.client(signature_version="s3")) as old:
            with self.refused("InvalidRequest"):
                old.list_buckets()

    def test_presigned(self):
        where = {"Bucket": self.bucket, "Key": "a b+c/ä?%"}
        put = self.s3.generate_presigned_url("put_object", where)
        get = self.s3.generate_presigned_url("get_object", where)
        self.assert_error(send("PUT", put, {"x-amz-meta-added": "1"}, b"x"), "AccessDenied")
        self.assert_error(send("PUT", get, body=b"x"), "SignatureDoesNotMatch")
        self.assertEqual(send("PUT", put, body=BODY).status, 200)
        self.assertEqual(send("GET", get).body, BODY)
        brief = self.s3.generate_presigned_url("get_object", where, ExpiresIn=1)
        s3test.wait_until(lambda: b"Request has expired" in send("GET", brief).body)

    def test_rotate_and_revoke(self):
        self.put("key", b"value")
        added = user("add", "rotated", "--s3")
        self.assertNotIn("file", added)
        self.assertEqual(self.read_as(keys_of(added)).body, b"value")
        listing = json.dumps(user("list"))
        self.assertIn(added["access_key"], listing)
        self.assertNotIn(added["secret_key"], listing)
        rotated = user("rotate", "rotated")
        self.assertEqual(self.read_as(keys_of(rotated)).body, b"value")
        self.assert_error(self.read_as(keys_of(added)), "InvalidAccessKeyId")
        self.assertNotIn("secret_key", user("revoke", "rotated"))
        s3test.wait_until(lambda: self.read_as(keys_of(rotated)).status == 403)

    def test_rights(self):
        self.put("key", b"value")
        self.assertNotIn("access_key", user("add", "reader", "--role", "reader"))
        reader = keys_of(user("rotate", "reader", "--s3", "--out", "reader-2.key"))
        self.assertEqual(self.read_as(reader).body, b"value")
        for method in ("PUT", "DELETE"):
            reply = s3test.request(method, f"/{self.bucket}/key", keys=reader)
            self.assert_error(reply, "AccessDenied")
        for name, *limit in (("elsewhere", "--ns", "other"), ("prefixed", "--prefix", "p/")):
            limited = keys_of(user("add", name, "--s3", *limit))
            self.assert_error(self.read_as(limited), "AccessDenied")

    def test_a_mismatch_stores_nothing(self):
        cases = [
            ("x-amz-content-sha256", hashlib.sha256().hexdigest(), "XAmzContentSHA256Mismatch"),
            ("Content-MD5", base64.b64encode(hashlib.md5().digest()).decode(), "BadDigest"),
            ("x-amz-checksum-crc32", crc32(b""), "BadDigest"),
        ]
        self.put("key", b"old")
        for body in (b"small", BODY):
            for name, value, code in cases:
                reply = s3test.request("PUT", f"/{self.bucket}/key", {name: value}, body)
                self.assert_error(reply, code)
                self.assertEqual(self.get("key"), b"old")

    def test_trailer(self):
        def put(checksum):
            headers = {
                "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
                "x-amz-decoded-content-length": str(len(BODY)),
                "x-amz-trailer": "x-amz-checksum-crc32",
                "Content-Encoding": "aws-chunked",
            }
            end = f"\r\n0\r\nx-amz-checksum-crc32:{checksum}\r\n\r\n".encode()
            chunks = [b"%x\r\n" % len(BODY), BODY, end]  # a list is sent in HTTP's own chunks
            target = f"/{self.bucket}/key"
            return send("PUT", target, s3test.sign("PUT", target, headers), chunks)

        self.assert_error(put(crc32(b"")), "BadDigest")
        with self.refused("NoSuchKey"):
            self.get("key")
        self.assertEqual(put(crc32(BODY)).status, 200)
        self.assertEqual(self.get("key"), BODY)
