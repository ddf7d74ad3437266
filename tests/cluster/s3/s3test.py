"""What the S3 tests in Python share. s3.sh starts the servers and sets the environment."""

import collections
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import signal
import ssl
import subprocess
import time
import unittest
import urllib.parse
import uuid

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.config
import botocore.credentials
import botocore.exceptions

KIB = 1 << 10
MIB = 1 << 20

Reply = collections.namedtuple("Reply", "status headers body")


def client(endpoint=None, keys=None, **config):
    """A boto3 client that never retries. `keys` is a pair of an access key and its secret."""
    access_key, secret_key = keys or default_keys()
    defaults = {"retries": {"total_max_attempts": 1}, "signature_version": "s3v4"}
    return boto3.client(
        "s3",
        endpoint_url=endpoint or os.environ["S3_ENDPOINT"],
        aws_access_key_id=access_key,
        aws_secret_access_key=secret_key,
        config=botocore.config.Config(**{**defaults, **config}),
    )


def default_keys():
    return os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]


def connect(endpoint=None):
    url = urllib.parse.urlsplit(endpoint or os.environ["S3_ENDPOINT"])
    if url.scheme == "http":
        return http.client.HTTPConnection(url.netloc, timeout=60)
    context = ssl.create_default_context(cafile=os.environ["AWS_CA_BUNDLE"])
    return http.client.HTTPSConnection(url.netloc, timeout=60, context=context)


def sign(method, target, headers=None, body=b"", endpoint=None, keys=None):
    """Returns `headers` with a signature. It keeps an x-amz-content-sha256 that is among them."""
    url = (endpoint or os.environ["S3_ENDPOINT"]) + target
    request = botocore.awsrequest.AWSRequest(method, url, headers or {})
    digest = request.headers.get("x-amz-content-sha256") or hashlib.sha256(body).hexdigest()
    credentials = botocore.credentials.Credentials(*(keys or default_keys()))
    signer = botocore.auth.S3SigV4Auth(credentials, "s3", "us-east-1")
    signer.payload = lambda _: digest
    signer._should_sha256_sign_payload = lambda _: True
    signer.add_auth(request)
    return dict(request.headers)


def request(method, target, headers=None, body=b"", endpoint=None, keys=None):
    """Signs and sends a request that boto3 would not make. `target` is already percent-encoded."""
    with contextlib.closing(connect(endpoint)) as connection:
        signed = sign(method, target, headers, body, endpoint, keys)
        connection.request(method, target, body, signed)
        reply = connection.getresponse()
        return Reply(reply.status, reply.headers, reply.read())


def wait_until(condition, seconds=60, pause=0.1):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"the condition did not hold within {seconds} s")
        time.sleep(pause)


def stored_mib(namespace=None):
    words = [os.environ["SHERD"], *(["-n", namespace] if namespace else []), "du", "--json"]
    return json.loads(subprocess.check_output(words))["total"]["stored_bytes"] / MIB


@contextlib.contextmanager
def frozen(*nodes):
    folder = pathlib.Path(os.environ["CLUSTER"])
    pids = [int((folder / f"node-{node}.pid").read_text().split()[0]) for node in nodes]
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


class S3Test(unittest.TestCase):
    """Each test has the client `self.s3` and an empty bucket named `self.bucket`."""

    @classmethod
    def setUpClass(cls):
        cls.s3 = client()
        cls.addClassCleanup(cls.s3.close)

    def setUp(self):
        self.bucket = self.new_bucket()

    def new_bucket(self, **options):
        name = "test-" + uuid.uuid4().hex[:16]
        self.s3.create_bucket(Bucket=name, **options)
        return name

    def put(self, key, body=b"", **options):
        return self.s3.put_object(Bucket=self.bucket, Key=key, Body=body, **options)

    def get(self, key, **options):
        return self.s3.get_object(Bucket=self.bucket, Key=key, **options)["Body"].read()

    def keys(self, **options):
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=self.bucket, **options)
        return [entry["Key"] for page in pages for entry in page.get("Contents", [])]

    @contextlib.contextmanager
    def refused(self, code):
        """The block must fail with this S3 error code. For HEAD, the code is the status."""
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            yield
        self.assertEqual(caught.exception.response["Error"]["Code"], code)
