"""The gateway aborts uploads after ten idle seconds here."""

import json
import os
import subprocess
import time

import s3test
import test_multipart


def usage(field):
    report = json.loads(subprocess.check_output([os.environ["SHERD"], "du", "--json"]))
    return sum(ns[field] for ns in report["namespaces"])


class Space(s3test.S3Test):
    def test_only_the_objects_stay(self):
        body = os.urandom(s3test.MIB)
        busy, abandoned, aborted, completed = (test_multipart.Upload(self, key) for key in "abcd")
        for upload in (abandoned, aborted, completed, completed):
            upload.part(1, os.urandom(s3test.MIB))
        completed.complete(completed.part(2, body))
        aborted.abort()
        began = time.monotonic()

        def only_the_busy_one_is_left():
            busy.part(1, b"busy")
            uploads = self.s3.list_multipart_uploads(Bucket=self.bucket)["Uploads"]
            return [upload["Key"] for upload in uploads] == ["a"]

        s3test.wait_until(only_the_busy_one_is_left, 120)
        self.assertGreater(time.monotonic() - began, 5)
        busy.complete(busy.part(1, b"done"))
        # These are the bucket's record, and a head and a piece for each object.
        s3test.wait_until(lambda: usage("keys") == 5, 120)
        self.assertLess(usage("stored_bytes"), 2 * s3test.MIB)
        self.assertEqual((self.keys(), self.get("a"), self.get("d")), (["a", "d"], b"done", body))
