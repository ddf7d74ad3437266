"""Space comes back, and only once nobody needs it. s3_space.sh starts two gateways."""

import contextlib
import os
import signal
import socket
import time

from s3test import KIB, MIB, S3Test, client, connect, sign, stored_mib, wait_until

SURVIVOR = os.environ["SURVIVOR_ENDPOINT"]
CLAIM_SECONDS = 75


class Space(S3Test):
    def open(self, method, key, headers, endpoint=None):
        target = f"/{self.bucket}/{key}"
        connection = self.enterContext(contextlib.closing(connect(endpoint)))
        connection.putrequest(method, target)
        headers = {"x-amz-content-sha256": "UNSIGNED-PAYLOAD", **headers}
        for name, value in sign(method, target, headers, endpoint=endpoint).items():
            connection.putheader(name, value)
        connection.endheaders()
        return connection

    def begin_upload(self, key, sent, endpoint=None):
        connection = self.open("PUT", key, {"Content-Length": str(len(sent) + KIB)}, endpoint)
        connection.send(sent)
        return connection

    def test_space(self):
        kept, replaced, slow = os.urandom(2 * MIB), os.urandom(40 * MIB), os.urandom(3 * MIB)
        self.put("kept", kept)
        self.s3.copy_object(
            Bucket=self.bucket,
            Key="kept",
            CopySource=f"{self.bucket}/kept",
            MetadataDirective="REPLACE",
        )
        self.put("replaced", replaced)
        self.put("deleted", os.urandom(3 * MIB))
        self.s3.delete_object(Bucket=self.bucket, Key="deleted")
        download = self.open("GET", "replaced", {}, SURVIVOR)
        download.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 * KIB)
        reply = download.getresponse()
        self.put("replaced", b"small")
        slow_upload = self.begin_upload("slow", slow, SURVIVOR)

        # The gateway stores only whole pieces, of 2 MiB.
        self.begin_upload("kept", os.urandom(9 * MIB))
        self.begin_upload("new", os.urandom(9 * MIB))
        wait_until(lambda: stored_mib() >= 2 + 40 + 3 + 2 + 16)
        os.kill(int(os.environ["GATEWAY_PID"]), signal.SIGKILL)
        self.s3 = client(SURVIVOR)
        self.addCleanup(self.s3.close)
        self.assertEqual(self.keys(), ["kept", "replaced"])

        # A slow reader and a slow writer go on for longer than a claim lasts.
        received = b""
        for _ in range(CLAIM_SECONDS + 20):
            received += reply.read(192 * KIB)
            slow_upload.send(b"x")
            slow += b"x"
            time.sleep(1)
        wait_until(lambda: stored_mib() < 2 + 40 + 2 + 1, 30)
        self.assertTrue(received + reply.read() == replaced)
        rest = bytes(3 * MIB + KIB - len(slow))
        slow_upload.send(rest)
        self.assertEqual(slow_upload.getresponse().status, 200)

        self.begin_upload("abandoned", os.urandom(4 * MIB), SURVIVOR).close()
        wait_until(lambda: stored_mib() < 2 + 3 + 1, CLAIM_SECONDS + 60)
        self.assertEqual(self.keys(), ["kept", "replaced", "slow"])
        self.assertTrue((self.get("kept"), self.get("slow")) == (kept, slow + rest))
