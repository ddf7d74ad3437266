"""Buckets and objects are named before they go."""

import contextlib
import json
import os
import subprocess

import botocore.exceptions

from commands import run, sherd, sherd_json
from s3test import KIB, S3Test, connect, wait_until


def http(method, path, body=None):
    with contextlib.closing(connect("http://127.0.0.1:" + os.environ["HTTP_PORT"])) as connection:
        connection.request(method, "/v1/namespaces/" + path, body and json.dumps(body),
                           {"Content-Type": "application/json"})
        reply = connection.getresponse()
        return reply.status, json.load(reply)


def local_cluster(*words):
    sherd("cluster", *words, "--dir", os.environ["CLUSTER"])


def status():
    return json.loads(run("status", "--json").stdout)


class Named(S3Test):
    def namespace_with(self, name, *buckets):
        sherd("ns", "create", name)
        for bucket in buckets:
            self.s3.create_bucket(Bucket=bucket,
                                  CreateBucketConfiguration={"LocationConstraint": name})

    def test_a_drop(self):
        self.namespace_with("shop", "invoices", "orders")
        at_terminal = ["script", "-qec", os.environ["SHERD"] + " ns drop shop", "/dev/null"]
        asked = subprocess.run(at_terminal, input="n\n", capture_output=True, text=True).stdout
        self.assertIn("destroys the S3 buckets invoices, orders,", asked)
        self.assertEqual(http("GET", "shop/buckets"), (200, {"buckets": ["invoices", "orders"]}))
        self.assertIn("with the S3 buckets invoices, orders\n", sherd("ns", "drop", "shop"))

        self.namespace_with("lab", "samples")
        self.assertEqual(http("DELETE", "lab"), (200, {"dropped": "lab", "buckets": ["samples"]}))

    def test_b_order(self):
        self.namespace_with("films", "trailers")
        for name in ("films", "default"):
            self.assertIn("trailers", sherd("ns", "set", name, "--ordered", "off", code=3))
            code, reply = http("PATCH", name, {"ordered": "off", "quota": "1G"})
            self.assertEqual(code, 409)
            self.assertIn("trailers", reply["error"]["message"])
            rules = sherd_json("ns", "show", name)
            self.assertEqual((rules["ordered"], rules["quota_bytes"]), (True, 0))

        sherd("ns", "set", "films", "--max-value", "10", "--default-ttl", "1")
        self.s3.put_object(Bucket="trailers", Key="unharmed", Body=bytes(100 * KIB))
        self.s3.delete_object(Bucket="trailers", Key="unharmed")
        self.s3.delete_bucket(Bucket="trailers")
        sherd("ns", "set", "films", "--ordered", "off")
        sherd("ns", "drop", "films")

    def fails(self, call, key):
        try:
            call(key)
        except (botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError):
            return True
        return False

    def test_c_loss(self):
        """One of five keys has its shards on the four nodes that fail."""
        keys = {f"report {i}.pdf" for i in range(80)}
        sherd("status", "--wait", "60")
        local_cluster("stop", "4")
        for key in keys:
            self.put(key, bytes(70 * KIB))
        local_cluster("kill", "0")
        local_cluster("kill", "1")
        local_cluster("wipe", "2")
        local_cluster("wipe", "3")
        subprocess.run([f"{os.environ['SHERD_BUILD']}/tests/rot",
                        f"{os.environ['CLUSTER']}/node-0.state/store-0"], check=True)
        local_cluster("start")
        wait_until(lambda: (s := status()).get("lost_values") and s["cluster"]["degraded"] == 0)

        lost = {key for key in keys if self.fails(self.get, key)}
        headless = {key for key in lost
                    if self.fails(lambda k: self.s3.head_object(Bucket=self.bucket, Key=k), key)}
        self.assertTrue(set() < headless < lost < keys)
        urls = {f"s3://{self.bucket}/{key}" for key in lost}
        self.assertEqual(set(run("scan", "--lost").stdout.decode().splitlines()), urls)
        listed = sherd_json("scan", "--lost")
        self.assertEqual(listed["keys"], [])
        self.assertEqual({(o["bucket"], o["key"]) for o in listed["objects"]},
                         {(self.bucket, key) for key in lost})

        archive = os.environ["WORK"] + "/archive"
        for said in (sherd("backup", archive, code=7),
                     sherd("restore", archive, "--bucket", self.bucket, "--as", "copy", code=7)):
            named = f"key {{}}: this object of the bucket {self.bucket} was lost"
            self.assertEqual({key for key in keys if named.format(key) in said}, lost)

        rewritten = (lost - headless).pop()
        self.put(rewritten, b"again")
        said = sherd("recover", "--accept-loss")
        self.assertEqual({url for url in urls if url in said},
                         urls - {f"s3://{self.bucket}/{rewritten}"})
        self.assertEqual(set(self.keys()), keys - lost | {rewritten})
        self.assertEqual(sherd("scan", "--lost"), "")
