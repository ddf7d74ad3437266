"""Transfers while too few servers answer."""

import concurrent.futures
import contextlib
import http.client
import os

from s3test import MIB, S3Test, connect, frozen, request, sign, wait_until


class Outage(S3Test):
    def begin(self, method, key, body=b"", sent=0):
        target = f"/{self.bucket}/{key}"
        connection = self.enterContext(contextlib.closing(connect()))
        headers = sign(method, target, {"Content-Length": str(len(body))}, body)
        connection.request(method, target, body[:sent], headers)
        return connection

    def test_outage(self):
        old, new = os.urandom(48 * MIB), os.urandom(3 * MIB)
        self.put("large", old)
        self.put("small", b"old")
        download = self.begin("GET", "large").getresponse()
        uploads = [
            (self.begin("PUT", key, body, len(body) - 1), body[-1:])
            for key, body in (("large", new), ("small", b"new"))
        ]

        def finish(connection, rest):
            connection.send(rest)
            return connection.getresponse().status

        with frozen(0, 1, 2), concurrent.futures.ThreadPoolExecutor() as pool:
            statuses = [pool.submit(finish, *upload) for upload in uploads]
            with self.assertRaises(http.client.IncompleteRead) as caught:
                download.read()
            self.assertTrue(old.startswith(caught.exception.partial))
            for status in statuses:
                self.assertIn(status.result(), (500, 503))

        wait_until(lambda: request("GET", f"/{self.bucket}/large").body == old)
        wait_until(lambda: request("GET", f"/{self.bucket}/small").body in (b"old", b"new"))
