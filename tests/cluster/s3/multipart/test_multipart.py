"""Multipart uploads: their results, refusals, listings and races."""

import base64
import concurrent.futures
import hashlib
import os
import zlib

import botocore.exceptions

import s3test

FULL = os.urandom(5 * s3test.MIB)


def b64(digest):
    return base64.b64encode(digest).decode()


def crc32(data):
    return zlib.crc32(data).to_bytes(4, "big")


def etag_of(*bodies):
    digests = b"".join(hashlib.md5(body).digest() for body in bodies)
    return f'"{hashlib.md5(digests).hexdigest()}-{len(bodies)}"'


class Upload:
    def __init__(self, test, key="k", **options):
        self.s3 = test.s3
        self.id = self.s3.create_multipart_upload(Bucket=test.bucket, Key=key,
                                                  **options)["UploadId"]
        self.name = {"Bucket": test.bucket, "Key": key, "UploadId": self.id}

    def part(self, number, body, **options):
        reply = self.s3.upload_part(**self.name, PartNumber=number, Body=body, **options)
        kept = {k: v for k, v in reply.items() if k == "ETag" or k.startswith("Checksum")}
        return {"PartNumber": number, **kept}

    def copy(self, number, source, **options):
        reply = self.s3.upload_part_copy(**self.name, PartNumber=number, **options,
                                         CopySource={"Bucket": self.name["Bucket"], "Key": source})
        return {"PartNumber": number, "ETag": reply["CopyPartResult"]["ETag"]}

    def complete(self, *parts):
        return self.s3.complete_multipart_upload(**self.name, MultipartUpload={"Parts": parts})

    def complete_with(self, headers, *parts):
        """For the headers that Debian's boto3 does not know."""
        body = "".join("<Part>" + "".join(f"<{k}>{v}</{k}>" for k, v in part.items()) + "</Part>"
                       for part in parts)
        body = f"<CompleteMultipartUpload>{body}</CompleteMultipartUpload>".encode()
        target = "/{Bucket}/{Key}?uploadId={UploadId}".format(**self.name)
        return s3test.request("POST", target, headers, body)

    def abort(self):
        self.s3.abort_multipart_upload(**self.name)


class Multipart(s3test.S3Test):
    def uploads(self, **options):
        pages = self.s3.get_paginator("list_multipart_uploads").paginate(Bucket=self.bucket,
                                                                         **options)
        return [(entry.get("Key") or entry["Prefix"], entry.get("UploadId")) for page in pages
                for entry in page.get("Uploads", []) + page.get("CommonPrefixes", [])]

    def test_only_the_named_parts_become_the_object(self):
        self.put("k", b"old")
        upload = Upload(self, ContentType="text/x-test", Metadata={"colour": "red"})
        last = upload.part(10000, b"end")
        upload.part(3, b"replaced")
        upload.part(7, b"not named")
        first = upload.part(3, FULL)
        self.assertEqual(self.get("k"), b"old")
        for _ in range(2):
            self.assertEqual(upload.complete(first, last)["ETag"], etag_of(FULL, b"end"))
        self.assertEqual(self.get("k"), FULL + b"end")
        self.assertEqual(self.get("k", Range=f"bytes={len(FULL) - 2}-"), FULL[-2:] + b"end")
        head = self.s3.head_object(Bucket=self.bucket, Key="k")
        self.assertEqual((head["ContentType"], head["Metadata"], head["ETag"]),
                         ("text/x-test", {"colour": "red"}, etag_of(FULL, b"end")))
        self.assertEqual(self.uploads(), [])
        for late in (upload.abort, lambda: upload.part(1, b""), lambda: upload.complete(first)):
            with self.refused("NoSuchUpload"):
                late()

    def test_an_empty_part(self):
        upload = Upload(self)
        upload.complete(upload.part(1, b""))
        self.assertEqual(self.get("k"), b"")

    def test_a_refused_completion_leaves_the_upload(self):
        upload = Upload(self)
        one, two = upload.part(1, b"one"), upload.part(2, b"two")
        for code, parts in (("EntityTooSmall", [one, two]), ("InvalidPartOrder", [two, one]),
                            ("InvalidPartOrder", [one, one]), ("MalformedXML", []),
                            ("InvalidPart", [{**one, "ETag": two["ETag"]}]),
                            ("InvalidPart", [{**one, "PartNumber": 3}])):
            with self.subTest(code=code), self.refused(code):
                upload.complete(*parts)
        for number in (0, 10001):
            with self.refused("InvalidArgument"):
                upload.part(number, b"")
        with self.refused("BadDigest"):
            upload.part(2, b"bad", ContentMD5=b64(hashlib.md5(b"good").digest()))
        with self.refused("NoSuchUpload"):
            self.s3.list_parts(**{**upload.name, "Key": "another"})
        self.assertEqual(self.keys(), [])
        upload.complete(two)
        self.assertEqual(self.get("k"), b"two")

    def test_conditions(self):
        upload = Upload(self)
        part = upload.part(1, b"new")
        self.assertEqual(upload.complete_with({"If-Match": '"0"'}, part).status, 404)
        etag = self.put("k", b"old")["ETag"]
        for headers in ({"If-None-Match": "*"}, {"If-Match": '"0"'}):
            self.assertEqual(upload.complete_with(headers, part).status, 412)
        self.assertEqual(self.get("k"), b"old")
        for _ in range(2):
            self.assertEqual(upload.complete_with({"If-Match": etag}, part).status, 200)
        self.assertEqual(self.get("k"), b"new")

    def test_one_of_several_exclusive_completions_wins(self):
        uploads = [Upload(self) for _ in range(8)]
        parts = [upload.part(1, upload.id.encode()) for upload in uploads]
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            statuses = list(pool.map(lambda u, p: u.complete_with({"If-None-Match": "*"}, p).status,
                                     uploads, parts))
        self.assertEqual(sorted(statuses), [200] + [412] * 7)
        self.assertEqual(self.get("k"), uploads[statuses.index(200)].id.encode())

    def test_either_the_abort_or_the_completion_wins(self):
        def succeeds(call):
            try:
                call()
            except botocore.exceptions.ClientError as error:
                self.assertEqual(error.response["Error"]["Code"], "NoSuchUpload")
                return False
            return True

        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for key in map(str, range(10)):
                upload = Upload(self, key)
                part = upload.part(1, b"x")
                completed, aborted = pool.map(succeeds, (lambda: upload.complete(part),
                                                         upload.abort))
                self.assertNotEqual(completed, aborted)
                self.assertEqual(key in self.keys(), completed)

    def test_a_composite_checksum(self):
        upload = Upload(self, ChecksumAlgorithm="SHA256")
        with self.refused("InvalidRequest"):
            upload.part(1, b"x", ChecksumAlgorithm="CRC32")
        parts = [upload.part(n, body, ChecksumAlgorithm="SHA256")
                 for n, body in ((1, FULL), (2, b"end"))]
        digests = [hashlib.sha256(body).digest() for body in (FULL, b"end")]
        self.assertEqual([part["ChecksumSHA256"] for part in parts], list(map(b64, digests)))
        with self.refused("InvalidPart"):
            upload.complete(parts[0], {**parts[1], "ChecksumSHA256": b64(digests[0])})
        whole = b64(hashlib.sha256(b"".join(digests)).digest()) + "-2"
        self.assertEqual(upload.complete(*parts)["ChecksumSHA256"], whole)
        head = self.s3.head_object(Bucket=self.bucket, Key="k", ChecksumMode="ENABLED")
        self.assertEqual(head["ChecksumSHA256"], whole)

    def test_a_full_object_checksum(self):
        def create(algorithm):
            return s3test.request("POST", f"/{self.bucket}/k?uploads", {
                "x-amz-checksum-algorithm": algorithm, "x-amz-checksum-type": "FULL_OBJECT"})

        self.assertEqual(create("SHA1").status, 400)
        upload = Upload(self)
        upload.id = create("CRC32").body.decode().split("UploadId>")[1][:-2]
        upload.name["UploadId"] = upload.id
        parts = [upload.part(1, FULL, ChecksumAlgorithm="CRC32"), upload.part(2, b"end")]
        whole = b64(crc32(FULL + b"end"))
        for code, headers in ((b"BadDigest", {"x-amz-checksum-crc32": b64(crc32(FULL))}),
                              (b"InvalidRequest", {"x-amz-checksum-crc32c": whole}),
                              (b"InvalidRequest", {"x-amz-mp-object-size": "3"})):
            self.assertIn(code, upload.complete_with(headers, *parts).body)
        reply = upload.complete_with({"x-amz-checksum-crc32": whole}, *parts)
        self.assertIn(f"<ChecksumCRC32>{whole}<".encode(), reply.body)

    def test_part_copy(self):
        self.put("large", b"<" + FULL + b">")
        self.put("small", b"tail")
        upload = Upload(self)
        for bad in ("bytes=0-4", "bytes=2-1", "bytes=1-", "0-1", "bytes=0-1,2-3"):
            with self.subTest(range=bad), self.refused("InvalidArgument"):
                upload.copy(1, "small", CopySourceRange=bad)
        with self.refused("NoSuchKey"):
            upload.copy(1, "missing")
        with self.refused("PreconditionFailed"):
            upload.copy(1, "small", CopySourceIfMatch='"0"')
        parts = [upload.copy(1, "large", CopySourceRange=f"bytes=1-{len(FULL)}"),
                 upload.copy(2, "small")]
        self.s3.delete_object(Bucket=self.bucket, Key="large")
        self.assertEqual(upload.complete(*parts)["ETag"], etag_of(FULL, b"tail"))
        self.assertEqual(self.get("k"), FULL + b"tail")

    def test_many_parts_at_once(self):
        upload = Upload(self)
        with concurrent.futures.ThreadPoolExecutor(10) as pool:
            parts = list(pool.map(lambda n: upload.part(n, b"%d" % n), range(1, 1011)))
        pages = list(self.s3.get_paginator("list_parts").paginate(**upload.name))
        self.assertEqual([len(page["Parts"]) for page in pages], [1000, 10])
        self.assertEqual([(p["PartNumber"], p["ETag"]) for page in pages for p in page["Parts"]],
                         [(p["PartNumber"], p["ETag"]) for p in parts])
        with self.refused("EntityTooSmall"):
            upload.complete(*parts)
        upload.complete(parts[-1])
        self.assertEqual(self.get("k"), b"1010")

    def test_listing_of_uploads(self):
        uploads = [Upload(self, key) for key in ("b", "a/x", "b", "a/y", "b!", "b", "a")]
        names = sorted(((u.name["Key"], u.id) for u in uploads), key=lambda name: name[0])
        for size in (1, 1000):
            self.assertEqual(self.uploads(PaginationConfig={"PageSize": size}), names)
        self.assertEqual(self.uploads(Delimiter="/", PaginationConfig={"PageSize": 1}),
                         [names[0], ("a/", None)] + names[3:])
        self.assertEqual(self.uploads(Prefix="a/"), names[1:3])
        self.assertEqual(self.uploads(KeyMarker="b"), names[-1:])
        self.assertEqual(self.keys(), [])
        for upload in uploads:
            upload.abort()
        self.assertEqual(self.uploads(), [])
