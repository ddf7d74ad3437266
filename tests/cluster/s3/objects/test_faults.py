"""Large objects while processes die and pause. The gateway of s3_faults.sh is spared."""

import concurrent.futures
import contextlib
import hashlib
import http.client
import os
import random
import signal
import subprocess
import time

import botocore.exceptions
import urllib3.exceptions
from s3test import KIB, MIB, S3Test, client, frozen, stored_mib, wait_until

SECONDS, USERS, NODES = 60, 4, 6
CLAIM_SECONDS = 75
SIZES = 100 * KIB, 2 * MIB, 2 * MIB + 1, 7 * MIB, 13 * MIB + 5
INTERRUPTIONS = (
    botocore.exceptions.BotoCoreError,
    http.client.HTTPException,
    urllib3.exceptions.HTTPError,
    OSError,
)


def digest(body):
    return hashlib.sha256(body).hexdigest()


class Gateway:
    def start(self):
        command = [os.environ["GATEWAY"], "--dir", os.environ["CLUSTER"], "--s3", "127.0.0.1:0"]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        address = self.process.stdout.readline().split()[1]
        self.s3 = client(f"http://{address}", read_timeout=5)

    def kill(self):
        with self.process:
            self.process.kill()


class User:
    """It alone writes its keys. A write without an answer may take effect at any later time."""

    def __init__(self, bucket, name):
        self.bucket, self.random = bucket, random.Random(name)
        self.keys = [f"{name}-{number}" for number in range(3)]
        self.acknowledged = dict.fromkeys(self.keys)
        self.unanswered = {key: set() for key in self.keys}
        self.finished, self.interrupted = set(), 0

    def check(self, key, found):
        assert found == self.acknowledged[key] or found in self.unanswered[key], f"{key} is wrong"

    @contextlib.contextmanager
    def writing(self, key, value):
        is_new = value not in self.unanswered[key]
        self.unanswered[key].add(value)
        yield
        self.acknowledged[key] = value
        if is_new:
            self.unanswered[key].remove(value)

    def put(self, s3, key):
        body = os.urandom(self.random.choice(SIZES))
        with self.writing(key, digest(body)):
            s3.put_object(Bucket=self.bucket, Key=key, Body=body)

    def put_parts(self, s3, key):
        bodies = [os.urandom(5 * MIB), os.urandom(self.random.choice(SIZES))]
        name = {"Bucket": self.bucket, "Key": key}
        name["UploadId"] = s3.create_multipart_upload(**name)["UploadId"]
        parts = [
            {"PartNumber": n, "ETag": s3.upload_part(**name, PartNumber=n, Body=body)["ETag"]}
            for n, body in enumerate(bodies, 1)
        ]
        with self.writing(key, digest(b"".join(bodies))):
            s3.complete_multipart_upload(**name, MultipartUpload={"Parts": parts})

    def copy(self, s3, key):
        source = self.random.choice([other for other in self.keys if other != key])
        value, etag, _ = self.read(s3, source)
        if value:
            with self.writing(key, value):
                reply = s3.copy_object(
                    Bucket=self.bucket,
                    Key=key,
                    CopySource=f"{self.bucket}/{source}",
                    CopySourceIfMatch=etag,
                )
                if "CopyObjectResult" not in reply:
                    raise ConnectionError("the reply broke off")

    def delete(self, s3, key):
        with self.writing(key, None):
            s3.delete_object(Bucket=self.bucket, Key=key)

    def read(self, s3, key, meanwhile=lambda: None):
        try:
            reply = s3.get_object(Bucket=self.bucket, Key=key)
        except s3.exceptions.NoSuchKey:
            self.check(key, None)
            return None, None, 0
        possible = {self.acknowledged[key], *self.unanswered[key]}
        body = reply["Body"].read(64 * KIB)
        meanwhile()
        body += reply["Body"].read()
        assert digest(body) in possible, f"{key} is wrong"
        return digest(body), reply["ETag"], len(body)

    def read_slowly(self, s3, key):
        self.read(s3, key, lambda: (self.put(s3, key), time.sleep(1)))

    def run(self, gateways, deadline):
        actions = [self.put, self.put_parts, self.copy, self.delete, self.read_slowly]
        while time.monotonic() < deadline:
            action = self.random.choice(actions)
            try:
                action(self.random.choice(gateways).s3, self.random.choice(self.keys))
                self.finished.add(action.__name__)
            except INTERRUPTIONS:
                self.interrupted += 1
            except botocore.exceptions.ClientError as error:
                code = error.response["Error"]["Code"]
                if code not in ("ServiceUnavailable", "InternalError", "PreconditionFailed"):
                    raise
                self.interrupted += 1
            time.sleep(0.2)


def node(verb, number):
    command = [os.environ["SHERD"], "cluster", verb, str(number), "--dir", os.environ["CLUSTER"]]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def make_faults(gateways, deadline):
    dice = random.Random(1)
    while time.monotonic() < deadline:
        paused, killed = dice.sample(gateways, 2)
        paused_node, killed_node = dice.sample(range(NODES), 2)
        time.sleep(dice.uniform(1, 3))
        killed.kill()
        killed.start()
        paused.process.send_signal(signal.SIGSTOP)
        node("kill", killed_node)
        with frozen(paused_node):
            time.sleep(dice.uniform(1, 7))
        paused.process.send_signal(signal.SIGCONT)
        node("start", killed_node)


class Faults(S3Test):
    def read_all(self, users):
        return sum(user.read(self.s3, key)[2] for user in users for key in user.keys) / MIB

    def test_faults(self):
        gateways = [Gateway(), Gateway()]
        users = [User(self.bucket, f"user{number}") for number in range(USERS)]
        deadline = time.monotonic() + SECONDS
        with contextlib.ExitStack() as stack:
            for gateway in gateways:
                gateway.start()
                stack.callback(gateway.kill)
            with concurrent.futures.ThreadPoolExecutor(USERS) as pool:
                runs = [pool.submit(user.run, gateways, deadline) for user in users]
                make_faults(gateways, deadline)
            for run in runs:
                run.result()
        self.assertEqual(len(set.union(*(user.finished for user in users))), 5)
        self.assertGreater(sum(user.interrupted for user in users), 0)

        for upload in self.s3.list_multipart_uploads(Bucket=self.bucket).get("Uploads", []):
            self.s3.abort_multipart_upload(
                Bucket=self.bucket, Key=upload["Key"], UploadId=upload["UploadId"]
            )
        # Every claim has ended by then, so a piece that is freed by mistake is gone.
        time.sleep(CLAIM_SECONDS + 10)
        live_mib = self.read_all(users)
        wait_until(lambda: stored_mib() < live_mib + 0.09, pause=1)
        self.assertEqual(self.read_all(users), live_mib)
