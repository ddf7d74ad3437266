"""ListObjects in its three forms, DeleteObject and DeleteObjects."""

import base64
import concurrent.futures
import hashlib
import itertools
import os

import s3test

KEYS = ["a", "a b", "a+b", "a%2Fb", "a-b", "a/", "a//c", "a/b", "a/b/c", "a/b/d", "a0", "b&<>\"'",
        "b--c--d", "c/\u00e9", "c/\uffee", "c/\U0001f600", "z" * 1024]


def expected(prefix, delimiter, after=""):
    items = set()
    for key in (k for k in KEYS if k.startswith(prefix)):
        head, found, _ = key[len(prefix):].partition(delimiter) if delimiter else ("", "", "")
        items.add(prefix + head + found if found else key)
    return sorted((i for i in items if i.encode() > after.encode()), key=str.encode)


class Listing(s3test.S3Test):
    def fill(self, keys):
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda key: self.put(key, key.encode()), keys))

    def items(self, operation, **options):
        items = []
        for page in self.s3.get_paginator(operation).paginate(Bucket=self.bucket, **options):
            keys = [entry["Key"] for entry in page.get("Contents", page.get("Versions", []))]
            self.assertEqual(keys, sorted(keys, key=str.encode))
            prefixes = [entry["Prefix"] for entry in page.get("CommonPrefixes", [])]
            items += sorted(keys + prefixes, key=str.encode)
        return items

    def delete(self, keys, s3=None, **options):
        objects = [{"Key": key} for key in keys]
        return (s3 or self.s3).delete_objects(Bucket=self.bucket,
                                              Delete={"Objects": objects, **options})

    def test_pages_agree_with_a_model(self):
        self.fill(KEYS)
        for operation, prefix, delimiter, size in itertools.product(
                ("list_objects", "list_objects_v2", "list_object_versions"),
                ("", "a", "a/", "none"), ("", "/", "--"), (2, 1000)):
            with self.subTest(operation=operation, prefix=prefix, delimiter=delimiter, size=size):
                found = self.items(operation, Prefix=prefix, Delimiter=delimiter,
                                   PaginationConfig={"PageSize": size})
                self.assertEqual(found, expected(prefix, delimiter))

    def test_markers(self):
        self.fill(KEYS)
        for after, prefix in itertools.product(("0", "a/", "a/b", "d", "z" * 1500), ("", "a/")):
            with self.subTest(after=after[:9], prefix=prefix):
                want = expected(prefix, "/", after)
                options = {"Prefix": prefix, "Delimiter": "/"}
                self.assertEqual(self.items("list_objects", Marker=after, **options), want)
                self.assertEqual(self.items("list_objects_v2", StartAfter=after, **options), want)
        self.assertEqual(self.keys(Prefix="z" * 1500), [])

    def test_entries(self):
        body = os.urandom(200000)
        self.put("k", body)
        page = self.s3.list_objects_v2(Bucket=self.bucket, FetchOwner=True)
        entry, = page["Contents"]
        self.assertEqual((entry["Size"], entry["ETag"], page["KeyCount"], page["IsTruncated"]),
                         (len(body), f'"{hashlib.md5(body).hexdigest()}"', 1, False))
        self.assertEqual(entry["LastModified"].replace(microsecond=0),
                         self.s3.head_object(Bucket=self.bucket, Key="k")["LastModified"])
        self.assertIn("Owner", entry)
        version, = self.s3.list_object_versions(Bucket=self.bucket)["Versions"]
        self.assertEqual((version["VersionId"], version["IsLatest"]), ("null", True))
        page = self.s3.list_objects_v2(Bucket=self.bucket, MaxKeys=0)
        self.assertEqual((page["KeyCount"], page["IsTruncated"]), (0, False))

    def test_a_page_has_at_most_1000_keys(self):
        keys = [f"{i:04}" for i in range(1001)]
        self.fill(keys)
        page = self.s3.list_objects_v2(Bucket=self.bucket, MaxKeys=5000)
        self.assertEqual((page["KeyCount"], page["IsTruncated"]), (1000, True))
        with self.refused("MalformedXML"):
            self.delete(keys)
        self.assertEqual(self.keys(), keys)
        self.assertEqual(len(self.delete(keys[:1000])["Deleted"]), 1000)
        self.assertEqual(self.keys(), keys[1000:])

    def test_bad_arguments(self):
        for query in ("max-keys=-1", "max-keys=x", "encoding-type=x", "prefix=%FF",
                      "continuation-token=%21&list-type=2", "delimiter=" + "x" * 256):
            with self.subTest(query=query):
                self.assertEqual(s3test.request("GET", f"/{self.bucket}?{query}").status, 400)

    def test_deletes(self):
        self.fill(KEYS)
        self.put("large", os.urandom(300000))
        for key in ("large", "large", "a"):
            self.s3.delete_object(Bucket=self.bucket, Key=key)
        self.assertNotIn("Deleted", self.delete(KEYS[:3], Quiet=True))
        self.assertEqual(self.keys(), sorted(KEYS[3:], key=str.encode))
        keys = KEYS + ["missing"]
        self.assertCountEqual([entry["Key"] for entry in self.delete(keys)["Deleted"]], keys)
        self.assertEqual(self.items("list_objects_v2", Delimiter="/"), [])

    def test_a_delete_that_is_not_understood_deletes_nothing(self):
        self.put("k")
        for inner, code in (("<VersionId>3</VersionId>", "NoSuchVersion"),
                            ("<Size>1</Size>", "NotImplemented")):
            body = f"<Delete><Object><Key>k</Key>{inner}</Object></Delete>".encode()
            md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
            reply = s3test.request("POST", f"/{self.bucket}?delete", {"Content-MD5": md5}, body)
            self.assertIn(code.encode(), reply.body)
        self.assertEqual(s3test.request("DELETE", f"/{self.bucket}/k", {"If-Match": '"0"'}).status,
                         412)
        self.assertEqual(self.keys(), ["k"])

    def test_a_user_is_held_to_the_prefix(self):
        self.fill(["mine/a", "other"])
        confined = s3test.client(keys=os.environ["CONFINED_KEYS"].split())
        self.addCleanup(confined.close)
        for listing in (confined.list_objects, confined.list_objects_v2,
                        confined.list_object_versions, confined.list_multipart_uploads):
            listing(Bucket=self.bucket, Prefix="mine/")
            with self.refused("AccessDenied"):
                listing(Bucket=self.bucket, Prefix="mine")
        error, = self.delete(["mine/a", "other"], confined)["Errors"]
        self.assertEqual((error["Key"], error["Code"]), ("other", "AccessDenied"))
        self.assertEqual(self.keys(), ["other"])
