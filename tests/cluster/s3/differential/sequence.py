"""Makes up S3 requests from a seed. It knows only enough of the state to aim them well."""

import base64
import dataclasses
import hashlib
import random
import zlib
from urllib.parse import quote
from xml.sax.saxutils import escape

from s3test import KIB, MIB

# MinIO keeps objects as files. So no key is also the folder of another, ends in a slash, or has an
# empty, "." or ".." segment, or one of more than 255 bytes. Amazon allows all of these.
KEYS = [
    "a/1", "a/2", "a/b/1", "a/b/2", "a/b-c/1", "a-b", "a.b", "a0", "ab/c", "b", "b-1", "b-2-x",
    "B", "c d/e f", "c+d", "c%2Fd", "c&<d>'\"", "c?d=e#f", "~/*(!)", "é/ü", "日本/語", "\uff5e",
    "\U0001f600", "z/" + "/".join(["y" * 200] * 3),
]  # fmt: skip
PREFIXES = ["", "", "", "a", "a/", "a/b", "a/b/", "b", "b-", "c", "c d/", "c+", "é", "none", "z/"]
SIZES = [0, 1, 2, 100, 100, 1000, 64 * KIB, 64 * KIB + 1, MIB, 2 * MIB + 3]
PART_MIN = 5 * MIB
PAST, FUTURE = "Sat, 01 Jan 2000 00:00:00 GMT", "Fri, 01 Jan 2100 00:00:00 GMT"
OTHER_ETAG = '"' + "0" * 32 + '"'
STORED_HEADERS = {
    "content-type": ["text/plain", "application/json; charset=utf-8"],
    "cache-control": ["max-age=60", "no-cache"],
    "content-disposition": ['attachment; filename="a b.txt"'],
    "content-encoding": ["gzip"],
    "content-language": ["de-CH"],
    "expires": [FUTURE],
    "x-amz-meta-colour": ["red", "dark blue"],
    "X-Amz-Meta-Mixed-Case": ["Value, with=signs;"],
}


@dataclasses.dataclass(eq=False)
class Upload:
    bucket: str
    key: str
    ids: dict = dataclasses.field(default_factory=dict)  # by endpoint
    etags: dict = dataclasses.field(default_factory=dict)  # by part number
    has_ended: bool = False
    is_completed: bool = False


@dataclasses.dataclass
class Request:
    action: str
    method: str
    bucket: str = ""
    key: str = ""
    query: dict = dataclasses.field(default_factory=dict)
    headers: dict = dataclasses.field(default_factory=dict)
    body: bytes = b""
    upload: Upload = None
    reads_copy: bool = False  # CopyObject has made the object

    def __str__(self):
        body = self.body[:300] if self.body.startswith(b"<") else f"{len(self.body)} bytes"
        return f"{self.action} {self.bucket}/{self.key[:40]} {self.query} {self.headers} {body}"


def encode(digest):
    return base64.b64encode(digest).decode()


class Sequence:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.prefix = f"seed-{seed}-"
        self.keys = self.random.sample(KEYS, self.random.choice([3, 8, len(KEYS)]))
        self.etags = {}  # by bucket and key
        self.copies = set()
        self.uploads = []
        self.buckets = set()

    def next(self):
        if self.prefix + "main" not in self.buckets:
            return Request("CreateBucket", "PUT", self.prefix + "main")
        weights = {
            self.bucket_request: 9, self.put: 22, self.read: 22, self.copy: 7, self.delete: 3,
            self.delete_objects: 2, self.list_objects: 16, self.create_upload: 3,
        }  # fmt: skip
        if self.uploads:
            weights |= {self.put_part: 8, self.copy_part: 2, self.complete: 4, self.on_upload: 4}
        return self.random.choices(list(weights), list(weights.values()))[0]()

    def learn(self, request, result):
        """Notes what a request has changed."""
        if result["status"] >= 300:
            return
        name = (request.bucket, request.key)
        etag = result.get("etag") or result.get("ETag")
        if request.action == "CreateBucket":
            self.buckets.add(request.bucket)
        elif request.action == "DeleteBucket":
            self.buckets.discard(request.bucket)
            # MinIO keeps the uploads of a deleted bucket.
            self.uploads = [upload for upload in self.uploads if upload.bucket != request.bucket]
        elif request.action == "CreateMultipartUpload":
            self.uploads.append(request.upload)
        elif request.action in ("UploadPart", "UploadPartCopy"):
            request.upload.etags[request.query["partNumber"]] = etag
        elif request.action in ("PutObject", "CopyObject", "CompleteMultipartUpload"):
            self.etags[name] = etag
            (self.copies.add if request.action == "CopyObject" else self.copies.discard)(name)
        # A few uploads that have ended stay, so that requests name them too.
        if request.action in ("CompleteMultipartUpload", "AbortMultipartUpload"):
            request.upload.has_ended = True
            request.upload.is_completed |= request.action == "CompleteMultipartUpload"
            if self.chance(0.7):
                self.uploads.remove(request.upload)
        del self.uploads[:-3]

    # Choices

    def chance(self, share):
        return self.random.random() < share

    def some(self, choices, share):
        return {n: self.random.choice(v) for n, v in choices.items() if self.chance(share)}

    def bucket(self):
        return self.prefix + self.random.choices(["main", "side", "none"], [40, 2, 1])[0]

    def name(self):
        return self.bucket(), self.random.choice(self.keys)

    def known_name(self):
        is_known = self.etags and self.chance(0.85)
        return self.random.choice(list(self.etags)) if is_known else self.name()

    def conditions(self, name, prefix=""):
        tags = [self.etags.get(name, OTHER_ETAG)] * 2 + [OTHER_ETAG]
        choices = {
            "if-match": tags,
            "if-none-match": tags,
            "if-modified-since": [PAST],
            "if-unmodified-since": [PAST, FUTURE],
        }
        return {prefix + n: v for n, v in self.some(choices, 0.12).items()}

    def offset(self):
        return max(0, self.random.choice(SIZES + [PART_MIN]) + self.random.randint(-1, 1))

    def byte_range(self):
        first, last = sorted([self.offset(), self.offset()])
        return "bytes=" + self.random.choice([f"{first}-{last}", f"{first}-", f"-{first + 1}"])

    def digest(self, body):
        """Sometimes a digest of the body, and sometimes a wrong one."""
        hashed = body + b"x" if self.chance(0.15) else body
        digests = {
            "content-md5": lambda: hashlib.md5(hashed).digest(),
            "x-amz-checksum-crc32": lambda: zlib.crc32(hashed).to_bytes(4, "big"),
            "x-amz-checksum-sha1": lambda: hashlib.sha1(hashed).digest(),
            "x-amz-checksum-sha256": lambda: hashlib.sha256(hashed).digest(),
        }
        name = self.random.choice(list(digests))
        return {name: encode(digests[name]())} if self.chance(0.3) else {}

    # Requests

    def bucket_request(self):
        bucket = self.prefix + self.random.choice(["main", "side", "side", "empty", "empty", "empty"])
        return self.random.choice([
            Request("CreateBucket", "PUT", bucket),
            Request("CreateBucket", "PUT", self.random.choice(["ab", "Upper", "a..b", "1.2.3.4"])),
            Request("HeadBucket", "HEAD", bucket),
            Request("DeleteBucket", "DELETE", bucket),
            Request("GetBucketLocation", "GET", bucket, query={"location": ""}),
            Request("ListBuckets", "GET"),
        ])  # fmt: skip

    def put(self):
        name, body = self.name(), self.random.randbytes(self.random.choice(SIZES))
        headers = self.some(STORED_HEADERS, 0.2)
        # At most one thing is wrong, because Amazon does not say which error wins.
        if self.chance(0.1):
            headers["if-none-match"] = "*"
        elif self.chance(0.15):
            headers["if-match"] = self.random.choice([self.etags.get(name, OTHER_ETAG), OTHER_ETAG])
        elif name[0] in self.buckets:
            headers |= self.digest(body)
        return Request("PutObject", "PUT", *name, headers=headers, body=body)

    def read(self):
        name = self.known_name()
        action, method = self.random.choice([("GetObject", "GET")] * 2 + [("HeadObject", "HEAD")])
        headers = {"range": self.byte_range()} if self.chance(0.4) else self.conditions(name)
        query = {}
        if self.chance(0.2):
            headers["x-amz-checksum-mode"] = "ENABLED"
        if self.chance(0.1):
            query = {"response-content-type": "a/b", "response-cache-control": "no-store"}
        return Request(action, method, *name, query, headers, reads_copy=name in self.copies)

    def source(self):
        name = self.known_name()
        return name, {"x-amz-copy-source": quote("/%s/%s" % name)}

    def copy(self):
        source, headers = self.source()
        target = self.name()
        if self.chance(0.15) or target[0] not in self.buckets:
            target = source
        if target != source:
            headers |= self.conditions(source, "x-amz-copy-source-")
        if "x-amz-copy-source-if-match" in headers:
            # Amazon then ignores this condition. MinIO does not, and would lack the copy.
            headers.pop("x-amz-copy-source-if-unmodified-since", None)
        if self.chance(0.4):
            headers |= {"x-amz-metadata-directive": "REPLACE"} | self.some(STORED_HEADERS, 0.3)
        return Request("CopyObject", "PUT", *target, headers=headers)

    def delete(self):
        return Request("DeleteObject", "DELETE", *self.name())

    def delete_objects(self):
        keys = self.random.sample(self.keys, self.random.randint(1, 3))
        quiet = "<Quiet>true</Quiet>" if self.chance(0.3) else ""
        objects = "".join(f"<Object><Key>{escape(key)}</Key></Object>" for key in keys)
        body = f"<Delete>{quiet}{objects}</Delete>".encode()
        headers = {"content-md5": encode(hashlib.md5(body).digest())}
        return Request("DeleteObjects", "POST", self.bucket(), "", {"delete": ""}, headers, body)

    def list_objects(self):
        choices = {
            "delimiter": ["/", "/", "/", "-", "/b"],
            "max-keys": [1, 2, 3, 5, 1000],
            "encoding-type": ["url"],
        }
        query = {"prefix": self.random.choice(PREFIXES)} | self.some(choices, 0.5)
        is_v2 = self.chance(0.5)
        if is_v2:
            query["list-type"] = 2
        if self.chance(0.3):
            # MinIO refuses a marker that does not begin with the prefix.
            markers = [m for m in KEYS + PREFIXES if m and m.startswith(query["prefix"])]
            query["start-after" if is_v2 else "marker"] = self.random.choice(markers)
        return Request("ListObjectsV2" if is_v2 else "ListObjects", "GET", self.bucket(), "", query)

    def create_upload(self):
        name, headers = self.name(), self.some(STORED_HEADERS, 0.2)
        query = {"uploads": ""}
        return Request("CreateMultipartUpload", "POST", *name, query, headers, b"", Upload(*name))

    def for_upload(self, action, method, query=None):
        upload = self.random.choice(self.uploads)
        return Request(action, method, upload.bucket, upload.key, query or {}, upload=upload)

    def part_number(self):
        return {"partNumber": self.random.choice([1, 1, 2, 3, 10000])}

    def put_part(self):
        request = self.for_upload("UploadPart", "PUT", self.part_number())
        request.body = self.random.randbytes(self.random.choice([0, 100, PART_MIN, PART_MIN + 1]))
        return request

    def copy_part(self):
        request = self.for_upload("UploadPartCopy", "PUT", self.part_number())
        if request.upload.has_ended:  # a bad source would be a second fault
            return self.put_part()
        _, request.headers = self.source()
        if self.chance(0.5):
            first, last = sorted([self.offset(), self.offset()])
            request.headers["x-amz-copy-source-range"] = f"bytes={first}-{last}"
        return request

    def complete(self):
        request = self.for_upload("CompleteMultipartUpload", "POST")
        parts = [part for part in sorted(request.upload.etags.items()) if self.chance(0.85)]
        if self.chance(0.1):
            parts.reverse()
        elif self.chance(0.1):
            parts = [(self.random.choice([1, 7]), OTHER_ETAG)]
        elif not parts:
            return self.put_part()
        part = "<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>"
        text = "".join(part % each for each in parts)
        request.body = f"<CompleteMultipartUpload>{text}</CompleteMultipartUpload>".encode()
        return request

    def on_upload(self):
        if self.chance(0.25):
            return self.for_upload("AbortMultipartUpload", "DELETE")
        if self.chance(0.6):
            return self.for_upload("ListParts", "GET", self.some({"max-parts": [1, 2]}, 0.5))
        # MinIO takes the prefix for a whole key, so it is one that no other key begins with.
        upload = self.random.choice(self.uploads)
        if sum(key.startswith(upload.key) for key in KEYS) > 1:
            return self.read()
        query = {"uploads": "", "prefix": upload.key}
        return Request("ListMultipartUploads", "GET", upload.bucket, "", query)
