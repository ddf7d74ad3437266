"""Deletes at a full quota and on a full disk."""

import contextlib
import os
import socket

import botocore.exceptions

from commands import run, sherd, sherd_json
from s3test import KIB, MIB, S3Test, connect, wait_until

BIG = 100 * KIB  # an object of this size has a piece
VALUE = bytes(BIG)


def converse(port_name, request):
    with socket.create_connection(("127.0.0.1", int(os.environ[port_name])), 60) as connection:
        connection.sendall(request)
        return connection.makefile("rb").readline().decode()


def stored_bytes():
    return sherd_json("du")["total"]["stored_bytes"]


class Full(S3Test):
    def fill(self):
        """Writes values of each size until all are refused, and so uses up every gap."""
        for size, count in ((BIG, 15), (2000, 200), (1, 200)):
            for batch in range(1000):
                pairs = [word for i in range(count) for word in (f"{size}-{batch}-{i}", "x" * size)]
                if b'"OK"' not in run("--json", "mset", *pairs).stdout:
                    break
            else:
                self.fail("the store does not fill")

    def refusals(self):
        """What each interface says to a write."""
        yield sherd("set", "more", "--file", "-", data=VALUE, code=3)
        yield sherd("set", "more", "--file", "-", data=bytes(5 * MIB), code=3)
        yield sherd("txn", data=b"set a %s\nset b 1\ncommit\n" % (b"x" * BIG), code=3)
        for size in (60 * KIB, BIG, 2 * MIB):
            with self.assertRaises(botocore.exceptions.ClientError) as caught:
                self.put("more", bytes(size))
            self.assertEqual(caught.exception.response["Error"]["Code"], "InsufficientStorage")
            yield caught.exception.response["Error"]["Message"]
        yield converse("REDIS_PORT", b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n%s\r\n" % (BIG, VALUE))
        yield converse("MEMCACHED_PORT", b"set k 0 0 %d\r\n%s\r\n" % (BIG, VALUE))
        with contextlib.closing(connect("http://127.0.0.1:" + os.environ["HTTP_PORT"])) as http:
            http.request("PUT", "/v1/namespaces/default/keys/k", VALUE)
            yield http.getresponse().read().decode()

    def check(self, make_full, limit, other_limit):
        empty_bucket = self.new_bucket()
        names = [f"object-{i}" for i in range(10)]
        for name in ["one", *names]:
            self.put(name, VALUE)
        self.put("small", b"x")
        upload = {"Bucket": self.bucket, "Key": "film"}
        upload["UploadId"] = self.s3.create_multipart_upload(**upload)["UploadId"]
        self.s3.upload_part(**upload, PartNumber=1, Body=bytes(2 * MIB))
        sherd("set", "large", "--file", "-", data=bytes(5 * MIB))
        make_full()

        for text in self.refusals():
            self.assertIn(limit, text)
            self.assertNotIn(other_limit, text)

        self.s3.delete_bucket(Bucket=empty_bucket)
        self.s3.delete_object(Bucket=self.bucket, Key="one")
        objects = [{"Key": name} for name in ["small", "absent", *names]]
        reply = self.s3.delete_objects(Bucket=self.bucket, Delete={"Objects": objects})
        self.assertEqual(reply.get("Errors", []), [])
        self.assertEqual(self.keys(), [])

        before = stored_bytes()
        self.s3.abort_multipart_upload(**upload)
        wait_until(lambda: stored_bytes() < before - MIB)  # the collector has freed the part
        sherd("del", "large")
        wait_until(lambda: stored_bytes() < before - 6 * MIB)

    def test_a_quota(self):
        self.check(lambda: sherd("ns", "set", "default", "--quota", "1MiB"), "quota", "disk")
        sherd("ns", "set", "default", "--quota", "0")

    def test_b_disk(self):
        self.check(self.fill, "disk", "quota")

    def test_c_a_restore_deletes_its_leftovers(self):
        sherd("ns", "create", "restored")
        empty = run("backup", "-", "-n", "restored").stdout
        sherd("-n", "restored", "set", "large", "--file", "-", data=bytes(5 * MIB))
        archive = run("backup", "-", "-n", "restored").stdout
        sherd("-n", "restored", "del", "large")
        sherd("restore", "-", data=archive[:-1], code=6)
        self.fill()
        sherd("restore", "-", data=empty)
        sherd("-n", "restored", "get", "large", code=1)
