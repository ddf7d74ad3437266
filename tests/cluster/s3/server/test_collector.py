"""The freeing of space, with two gateways at work. It waits for the real deadline of a claim."""

import os

import s3test
from s3test import MIB, stored_mib
from test_server import code_of, new_namespace, placed


class Collector(s3test.S3Test):
    def move(self, *options):
        namespace = new_namespace(*options)
        self.bucket = self.new_bucket(**placed(namespace))
        return namespace

    def upload(self, key, parts):
        where = {"Bucket": self.bucket, "Key": key}
        where["UploadId"] = self.s3.create_multipart_upload(**where)["UploadId"]
        tags = [self.s3.upload_part(**where, PartNumber=n, Body=body)["ETag"] for n, body in parts]
        return where, tags[-1]

    def fill(self):
        """Writes until the quota is reached, and deletes all again."""
        body = os.urandom(MIB)
        keys = map(str, range(10000))

        def is_full():
            code = code_of(self.s3.put_object, Bucket=self.bucket, Key=next(keys), Body=body)
            return code == "InsufficientStorage"

        s3test.wait_until(is_full)
        for key in self.keys():
            self.s3.delete_object(Bucket=self.bucket, Key=key)

    def test_space_comes_back(self):
        full = self.move("--quota", "8MiB")
        self.fill()

        uploads, kept = self.move(), os.urandom(2 * MIB)
        where, tag = self.upload("kept", [(1, kept[::-1]), (2, kept), (1, kept)])
        self.s3.complete_multipart_upload(
            **where, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": tag}]}
        )
        self.upload("abandoned", [(1, kept)])
        self.put("deleted", os.urandom(150 * MIB))
        self.s3.delete_object(Bucket=self.bucket, Key="deleted")

        s3test.wait_until(lambda: stored_mib(uploads) < 2.5, 150)
        self.assertTrue(self.get("kept") == kept)
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket=self.bucket))
        s3test.wait_until(lambda: stored_mib(full) < 0.5, 20)
