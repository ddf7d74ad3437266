"""Buckets, namespaces, roles, addressing and refusals."""

import concurrent.futures
import contextlib
import json
import os
import subprocess
import time
import unittest
import urllib.request
import uuid

import botocore.exceptions
import s3test


def sherd(*arguments):
    command = [os.environ["SHERD"], *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout


def new_name():
    return "n" + uuid.uuid4().hex[:12]


def new_client(*arguments, **options):
    client = s3test.client(*arguments, **options)
    unittest.addModuleCleanup(client.close)
    return client


def new_user(*options):
    user = json.loads(sherd("user", "add", new_name(), "--s3", "--json", *options))
    return new_client(keys=(user["access_key"], user["secret_key"]))


def new_namespace(*options):
    name = new_name()
    sherd("ns", "create", name, *options)
    return name


def placed(namespace):
    return {"CreateBucketConfiguration": {"LocationConstraint": namespace}}


def names(client):
    return [bucket["Name"] for bucket in client.list_buckets()["Buckets"]]


def code_of(call, **arguments):
    try:
        call(**arguments)
    except botocore.exceptions.ClientError as error:
        return error.response["Error"]["Code"]
    return "OK"


class Test(s3test.S3Test):
    def assert_error(self, reply, status, code):
        self.assertEqual(reply.status, status, reply.body)
        self.assertIn(f"<Code>{code}</Code>".encode(), reply.body)


class Buckets(Test):
    def test_life_cycle(self):
        headers = self.s3.head_bucket(Bucket=self.bucket)["ResponseMetadata"]["HTTPHeaders"]
        self.assertEqual(headers["x-amz-bucket-region"], "us-east-1")
        self.assertIn(self.bucket, names(self.s3))
        self.assertIsNone(self.s3.get_bucket_location(Bucket=self.bucket)["LocationConstraint"])
        self.assertNotIn("Status", self.s3.get_bucket_versioning(Bucket=self.bucket))
        with self.refused("BucketAlreadyOwnedByYou"):
            self.s3.create_bucket(Bucket=self.bucket,
                                  CreateBucketConfiguration={"LocationConstraint": "eu-west-1"})
        self.put("a")
        self.s3.create_bucket(Bucket=self.bucket)
        with self.refused("BucketNotEmpty"):
            self.s3.delete_bucket(Bucket=self.bucket)
        self.put("a", b"again")
        self.s3.delete_object(Bucket=self.bucket, Key="a")
        self.s3.delete_bucket(Bucket=self.bucket)
        self.assertNotIn(self.bucket, names(self.s3))
        for call in (self.s3.delete_bucket, self.s3.list_objects, self.s3.get_bucket_location):
            with self.refused("NoSuchBucket"):
                call(Bucket=self.bucket)

    def test_names(self):
        for name in ("ab", "a" * 64, "Upper", "a_b", "-ab", "ab-", "a..b", "a.-b", "10.0.0.1"):
            self.assert_error(s3test.request("PUT", "/" + name), 400, "InvalidBucketName")
        for name in ("a" * 63, "a.b-c", "1--2"):
            self.assertEqual(s3test.request("PUT", "/" + name).status, 200)

    def test_thousands(self):
        wanted = [f"many-{i:04}" for i in range(2100)]
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            replies = pool.map(lambda name: s3test.request("PUT", "/" + name), wanted)
            self.assertEqual({reply.status for reply in replies}, {200})
        self.assertEqual([name for name in names(self.s3) if name.startswith("many-")], wanted)
        page = s3test.request("GET", "/?continuation-token=many-0099&max-buckets=2&prefix=many-01")
        self.assertEqual(page.body.count(b"<Name>"), 2)
        self.assertIn(b"<ContinuationToken>many-0101<", page.body)

    def test_another_gateway_deletes_it(self):
        other = new_client(os.environ["OTHER_ENDPOINT"])
        self.s3.head_bucket(Bucket=self.bucket)
        other.delete_bucket(Bucket=self.bucket)
        with self.refused("NoSuchBucket"):
            self.put("late")

    def test_another_gateway_makes_it_anew(self):
        other = new_client(os.environ["OTHER_ENDPOINT"])
        retrying = new_client(retries={"total_max_attempts": 2})
        self.s3.head_bucket(Bucket=self.bucket)
        other.delete_bucket(Bucket=self.bucket)
        other.create_bucket(Bucket=self.bucket)
        retrying.put_object(Bucket=self.bucket, Key="k", Body=b"new")
        self.assertEqual(other.get_object(Bucket=self.bucket, Key="k")["Body"].read(), b"new")

    def test_a_write_and_a_deletion_never_both_succeed(self):
        other = new_client(os.environ["OTHER_ENDPOINT"])

        def race(delay_ms):
            bucket = self.new_bucket()
            self.s3.head_bucket(Bucket=bucket)
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                delete = pool.submit(code_of, other.delete_bucket, Bucket=bucket)
                time.sleep(delay_ms / 1000)
                put = code_of(self.s3.put_object, Bucket=bucket, Key="k")
            self.assertIn(
                (put, delete.result()),
                [("OK", "BucketNotEmpty"), ("NoSuchBucket", "OK"), ("NoSuchBucket", "BucketNotEmpty")],
            )

        # The writes fall before, within and behind the deleter's wait for leases.
        with concurrent.futures.ThreadPoolExecutor(6) as races:
            list(races.map(race, range(0, 360, 6)))


class Namespaces(Test):
    def test_a_location_names_the_namespace(self):
        namespace = new_namespace()
        bucket = self.new_bucket(**placed(namespace))
        self.assertEqual(self.s3.get_bucket_location(Bucket=bucket)["LocationConstraint"], namespace)
        self.s3.put_object(Bucket=bucket, Key="k")
        sherd("ns", "drop", namespace, "--yes")
        s3test.wait_until(lambda: bucket not in names(self.s3))
        with self.refused("NoSuchBucket"):
            self.s3.get_object(Bucket=bucket, Key="k")
        self.s3.create_bucket(Bucket=bucket)
        self.assertEqual(self.s3.list_objects_v2(Bucket=bucket)["KeyCount"], 0)

    def test_a_region_is_accepted(self):
        bucket = self.new_bucket(**placed("eu-west-1"))
        self.assertIsNone(self.s3.get_bucket_location(Bucket=bucket)["LocationConstraint"])

    def test_a_cache_takes_no_bucket(self):
        with self.refused("InvalidLocationConstraint"):
            self.new_bucket(**placed(new_namespace("--kind", "cache")))


class Metrics(Test):
    def test_requests_are_counted_in_their_namespace(self):
        namespace = new_namespace()
        self.bucket = self.new_bucket(**placed(namespace))
        with self.refused("NoSuchKey"):
            self.get("k")
        with urllib.request.urlopen(f"http://127.0.0.1:{os.environ['METRICS_PORT']}/metrics") as page:
            labels = f'protocol="s3",kind="get_object",outcome="not_found",namespace="{namespace}"'
            self.assertIn(f"sherd_gateway_requests_total{{{labels}}} 1", page.read().decode().lower())


class Roles(Test):
    def test_reader(self):
        reader = new_user("--role", "reader")
        self.put("k", b"v")
        self.assertEqual(reader.get_object(Bucket=self.bucket, Key="k")["Body"].read(), b"v")
        for call, arguments in (
            (reader.put_object, {"Key": "k"}),
            (reader.delete_object, {"Key": "k"}),
            (reader.create_multipart_upload, {"Key": "k"}),
            (reader.delete_objects, {"Delete": {"Objects": [{"Key": "k"}]}}),
            (reader.delete_bucket, {}),
            (reader.create_bucket, {}),
        ):
            self.assertEqual(code_of(call, Bucket=self.bucket, **arguments), "AccessDenied", call)

    def test_namespace(self):
        namespace, bucket = new_namespace(), new_name()
        user = new_user("--role", "writer", "--ns", namespace)
        self.put("k")
        user.create_bucket(Bucket=bucket)
        self.assertEqual(user.get_bucket_location(Bucket=bucket)["LocationConstraint"], namespace)
        self.assertEqual(names(user), [bucket])
        for call, arguments in (
            (user.get_object, {"Bucket": self.bucket, "Key": "k"}),
            (user.list_objects_v2, {"Bucket": self.bucket}),
            (user.delete_bucket, {"Bucket": self.bucket}),
            (user.create_bucket, {"Bucket": new_name(), **placed("default")}),
            (user.copy_object, {"Bucket": bucket, "Key": "k", "CopySource": self.bucket + "/k"}),
        ):
            self.assertEqual(code_of(call, **arguments), "AccessDenied", call)
        with self.refused("BucketAlreadyExists"):
            user.create_bucket(Bucket=self.bucket)

    def test_prefix(self):
        user = new_user("--role", "writer", "--prefix", "mine/")
        self.put("other")
        user.put_object(Bucket=self.bucket, Key="mine/k")
        for call, arguments in (
            (user.put_object, {"Bucket": self.bucket, "Key": "min"}),
            (user.get_object, {"Bucket": self.bucket, "Key": "other"}),
            (user.delete_bucket, {"Bucket": self.bucket}),
            (user.create_bucket, {"Bucket": new_name()}),
        ):
            self.assertEqual(code_of(call, **arguments), "AccessDenied", call)

    def test_no_signature(self):
        for target in ("/", f"/{self.bucket}", "/no-such-bucket/k", "/%zz"):
            with contextlib.closing(s3test.connect()) as connection:
                connection.request("GET", target)
                self.assertEqual(connection.getresponse().status, 403)


class Addressing(Test):
    def test_hosts(self):
        self.put("a/b", b"value")
        for host, target in (
            (f"{self.bucket}.localhost:1", "/a/b"),
            (f"{self.bucket}.S3.example.test", "/a/b"),
            ("s3.example.test", f"/{self.bucket}/a/b"),
            ("xs3.example.test", f"/{self.bucket}/a/b"),
        ):
            self.assertEqual(s3test.request("GET", target, {"Host": host}).body, b"value", host)

    def test_keys(self):
        wanted = ["/lead", "a b+c", "a/../b", "a//b", "x" * 1024, "é%2F?&#"]
        for key in wanted:
            self.put(key, key.encode())
            self.assertEqual(self.get(key), key.encode())
        self.assertEqual(self.keys(), wanted)
        with self.refused("KeyTooLongError"):
            self.put("x" * 1025)
        for key in ("%FF", "a%00b"):
            self.assert_error(s3test.request("PUT", f"/{self.bucket}/{key}"), 400, "InvalidURI")


class Refusals(Test):
    def test_subresources(self):
        self.put("k", b"v")
        for method in ("GET", "PUT", "DELETE"):
            for target in ("?policy", "?lifecycle", "?acl", "/k?acl", "/k?retention"):
                reply = s3test.request(method, f"/{self.bucket}{target}")
                self.assert_error(reply, 501, "NotImplemented")
        self.assertEqual(self.get("k"), b"v")

    def test_what_names_no_missing_function_is_ignored(self):
        self.put("k", b"v")
        for method, target, headers, status in (
            ("GET", "?list-type=2&metadata=true", {}, 200),
            ("GET", "/k?nocache", {"x-amz-tagging-directive": "ACCESS"}, 200),
            ("GET", "/k", {"x-amz-acl": "public-read", "x-amz-storage-class": "GLACIER"}, 200),
            ("PUT", "/other?trace=1", {}, 200),
            ("PUT", "/k?partNumber=1", {}, 501),
            ("PUT", "/k?tagging", {}, 501),
            ("DELETE", "/k?futureSubresource", {}, 501),
        ):
            reply = s3test.request(method, f"/{self.bucket}{target}", headers)
            self.assertEqual(reply.status, status, target)
        self.assertEqual(self.get("k"), b"v")

    def test_replies_have_what_clients_read(self):
        first = self.put("empty")["ResponseMetadata"]["RequestId"]
        reply = s3test.request("GET", f"/{self.bucket}/empty", {"Range": "bytes=0-9"})
        self.assertIn(b"<ActualObjectSize>0<", reply.body)
        self.assertIn(f"<RequestId>{reply.headers['x-amz-request-id']}<".encode(), reply.body)
        self.assertNotEqual(first, reply.headers["x-amz-request-id"])
        self.assertEqual(self.s3.list_objects(Bucket=self.bucket)["Contents"][0]["LastModified"],
                         self.s3.head_object(Bucket=self.bucket, Key="empty")["LastModified"])
        with self.refused("NoSuchUpload"):
            self.s3.complete_multipart_upload(
                Bucket=self.bucket, Key="k", UploadId="0" * 32,
                MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": "lost"}]})
        url = self.s3.generate_presigned_url("get_object", {"Bucket": self.bucket, "Key": "empty"})
        form = "POST", f"/{self.bucket}", b"", {"Content-Type": "multipart/form-data; boundary=b"}
        for request, status in (("GET", url), 200), (form, 501):
            with contextlib.closing(s3test.connect()) as connection:
                connection.request(*request)
                self.assertEqual(connection.getresponse().status, status)

    def test_headers(self):
        for options in (
            {"ACL": "public-read"},
            {"ServerSideEncryption": "AES256"},
            {"Tagging": "a=b"},
            {"ObjectLockLegalHoldStatus": "ON"},
            {"StorageClass": "GLACIER"},
        ):
            with self.refused("NotImplemented"):
                self.put("k", **options)
        self.assertEqual(self.keys(), [])
        self.put("k", ACL="private", StorageClass="STANDARD")

    def test_xml(self):
        root = b"CreateBucketConfiguration"
        for body in (
            b"<a/>",
            b"<%s>" % root,
            b"<!DOCTYPE a><%s/>" % root,
            b"<%s>%s</%s>" % (root, b"<a>" * 9 + b"</a>" * 9, root),
        ):
            self.assert_error(s3test.request("PUT", "/abc", body=body), 400, "MalformedXML")


class Bodies(Test):
    def send_head(self, target, length):
        connection = s3test.connect()
        self.addCleanup(connection.close)
        headers = {"x-amz-content-sha256": "UNSIGNED-PAYLOAD", "Content-Length": str(length)}
        connection.putrequest("PUT", target)
        for name, value in s3test.sign("PUT", target, headers).items():
            connection.putheader(name, value)
        connection.putheader("Expect", "100-continue")
        connection.endheaders()
        return connection

    def test_continue(self):
        connection = self.send_head(f"/{self.bucket}/k", len(b"value"))
        self.assertEqual(connection.sock.recv(25), b"HTTP/1.1 100 Continue\r\n\r\n")
        connection.send(b"value")
        self.assertEqual(connection.getresponse().status, 200)
        self.assertEqual(self.get("k"), b"value")

    def test_an_empty_upload_does_not_spoil_the_next(self):
        s3 = self.enterContext(contextlib.closing(s3test.client(read_timeout=20)))
        for body in (b"", b"value", b""):
            self.assertIn("ETag", s3.put_object(Bucket=self.bucket, Key="k", Body=body))
        reply = self.send_head(f"/{self.bucket}/k", 0).getresponse()
        self.assertEqual((reply.status, reply.will_close), (200, True))

    def test_a_refusal_needs_no_body(self):
        for target, status in (("/no-such-bucket/k", b"404"), ("/abc", b"400")):
            connection = self.send_head(target, 1 << 30)
            self.assertEqual(connection.sock.recv(12), b"HTTP/1.1 " + status)

    def test_large(self):
        body = os.urandom(20 * s3test.MIB + 1)
        self.put("k", body)
        self.assertTrue(self.get("k") == body)
