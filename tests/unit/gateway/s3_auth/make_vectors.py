"""Writes requests that botocore has signed, for test_s3_auth.c and its fuzz target.

Usage: make_vectors.py tests/fuzz/corpus/gateway_s3_auth
It needs botocore 1.36 or later, and awscrt. The unsigned header Test-MD5 names the payload.
"""
import datetime
import hashlib
import io
import sys
from base64 import b64encode
from pathlib import Path
from unittest import mock

from botocore import auth, httpchecksum
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

KEYS = Credentials("SHTESTKEY", "0123456789abcdefghijABCDEFGHIJ0123456789")
NOW = datetime.datetime(2026, 3, 1, 12, 0, 0)
HOST = "127.0.0.1:9000"
PAYLOAD = b"".join(b"line %d of the payload\r\n" % i for i in range(14))
CHECKSUMS = {
    "crc32": httpchecksum.Crc32Checksum,
    "crc32c": httpchecksum.CrtCrc32cChecksum,
    "crc64nvme": httpchecksum.CrtCrc64NvmeChecksum,
    "sha1": httpchecksum.Sha1Checksum,
    "sha256": httpchecksum.Sha256Checksum,
}


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def sign(signer, method, target, headers=()):
    request = AWSRequest(method, f"http://{HOST}{target}")
    for name, value in headers:
        request.headers[name] = value  # this appends
    with mock.patch.object(auth, "get_current_datetime", return_value=NOW):
        signer.add_auth(request)
    return request


class Signer(auth.S3SigV4Auth):
    def __init__(self, payload, region="us-east-1"):
        super().__init__(KEYS, "s3", region)
        self.payload = lambda request: payload


def write(name, request, body=b"", payload=b""):
    lines = [f"{request.method} {request.url.split(HOST, 1)[1]} HTTP/1.1", f"Host: {HOST}"]
    lines += [f"{field}: {value}" for field, value in request.headers.items()]
    lines += [f"Content-Length: {len(body)}", f"Test-MD5: {hashlib.md5(payload).hexdigest()}"]
    Path(sys.argv[1], name).write_bytes("\r\n".join(lines + ["", ""]).encode() + body)


def write_signed_chunks(name, algorithm):
    """botocore sends no signed chunks, so it only signs the strings that S3 defines for them."""
    signer = Signer("STREAMING-AWS4-HMAC-SHA256-PAYLOAD" + ("-TRAILER" if algorithm else ""))
    headers = [("X-Amz-Decoded-Content-Length", str(len(PAYLOAD)))]
    headers += [("X-Amz-Trailer", f"x-amz-checksum-{algorithm}")] if algorithm else []
    request = sign(signer, "PUT", "/bucket/key", headers)
    last, body = request.headers["Authorization"][-64:], b""

    def chain(kind, *hashes):
        lines = [f"AWS4-HMAC-SHA256-{kind}", request.context["timestamp"]]
        lines += [signer.credential_scope(request), last, *hashes]
        return signer.signature("\n".join(lines), request)

    for chunk in (PAYLOAD[:200], PAYLOAD[200:], b""):
        last = chain("PAYLOAD", sha256(b""), sha256(chunk))
        body += f"{len(chunk):x};chunk-signature={last}\r\n".encode()
        body += chunk + b"\r\n" if chunk else b""
    if algorithm:
        line = f"x-amz-checksum-{algorithm}:{CHECKSUMS[algorithm]().handle(PAYLOAD)}"
        last = chain("TRAILER", sha256(f"{line}\n".encode()))
        body += f"{line}\r\nx-amz-trailer-signature:{last}\r\n".encode()
    write(name, request, body + b"\r\n", PAYLOAD)


def main():
    empty, unsigned = Signer(sha256(b"")), Signer("UNSIGNED-PAYLOAD", "any-region")
    write("get", sign(empty, "GET", "/bucket/a%20b%2B%28%C3%A4%29//../~", [("Range", "bytes=0-9")]))
    write("list", sign(empty, "GET", "/bucket?prefix=a%2Fb%20c&list-type=2&a-b=1&a=2&a=1&uploads"))
    write("date", sign(empty, "GET", "/", [("Date", "")]))
    write("presigned", sign(auth.S3SigV4QueryAuth(KEYS, "s3", "eu-west-3", 3600), "PUT",
                            "/bucket/a%20b?partNumber=1", [("x-amz-meta-a", "1")]), PAYLOAD, PAYLOAD)
    metadata = [("X-Amz-Meta-A", "one   two"), ("x-amz-meta-a", "three"), ("x-amz-meta-b", "")]
    write("put", sign(Signer(sha256(PAYLOAD)), "PUT", "/bucket/key", metadata), PAYLOAD, PAYLOAD)
    md5 = [("Content-MD5", b64encode(hashlib.md5(PAYLOAD).digest()).decode())]
    write("md5", sign(unsigned, "PUT", "/bucket/key", md5), PAYLOAD, PAYLOAD)
    for name, checksum in CHECKSUMS.items():
        field, named = f"x-amz-checksum-{name}", ("x-amz-sdk-checksum-algorithm", name.upper())
        headers = [named, (field, checksum().handle(PAYLOAD))]
        write(f"header-{name}", sign(unsigned, "PUT", "/bucket/key", headers), PAYLOAD, PAYLOAD)
        headers = [named, ("X-Amz-Trailer", field),
                   ("X-Amz-Decoded-Content-Length", str(len(PAYLOAD)))]
        request = sign(Signer("STREAMING-UNSIGNED-PAYLOAD-TRAILER"), "PUT", "/bucket/key", headers)
        body = httpchecksum.AwsChunkedWrapper(io.BytesIO(PAYLOAD), checksum, field, 200).read()
        write(f"trailer-{name}", request, body, PAYLOAD)
    write_signed_chunks("chunks", None)
    write_signed_chunks("chunks-trailer", "crc32c")


main()
