"""Sends a request to one server, and reduces the reply to what all servers must agree on.

Times, request ids, owners, the texts of errors, upload ids and continuation tokens are left out.
"""

import hashlib
from urllib.parse import quote, unquote_plus, urlencode
from xml.etree import ElementTree

import s3test

OBJECT_HEADERS = (
    "etag content-length content-range content-type cache-control content-disposition "
    "content-encoding content-language expires accept-ranges x-amz-checksum-crc32 "
    "x-amz-checksum-sha1 x-amz-checksum-sha256"
).split()
PAGES_MAX = 100


def send(request, endpoint, more_query=None):
    query = request.query | (more_query or {})
    if request.upload and endpoint in request.upload.ids:
        query["uploadId"] = request.upload.ids[endpoint]
    target = "/" + request.bucket + ("/" + quote(request.key) if request.key else "")
    if query:
        target += "?" + urlencode(query, quote_via=quote)
    headers = dict(request.headers)
    return s3test.request(request.method, target, headers, request.body, endpoint)


def parse(body):
    root = ElementTree.fromstring(body)
    for element in root.iter():
        element.tag = element.tag.rpartition("}")[2]
    return root


def fields(element, *names):
    return {name: element.findtext(name) or "" for name in names}


def rows(root, path, *names):
    return [tuple(fields(row, *names).values()) for row in root.iterfind(path)]


def object_result(request, reply):
    headers = {name.lower(): value for name, value in reply.headers.items()}
    result = {n: v for n, v in headers.items() if n in OBJECT_HEADERS or "-amz-meta-" in n}
    result["has last-modified"] = "last-modified" in headers
    if request.method == "GET":
        result["body"] = hashlib.sha256(reply.body).hexdigest()
    return result


def object_page(request, root):
    """Returns what the page says, and the query for the next one."""
    decode = unquote_plus if root.findtext("EncodingType") == "url" else str
    page = fields(root, "Name", "MaxKeys", "KeyCount", "EncodingType", "IsTruncated")
    page |= {n: decode(v) for n, v in fields(root, "Prefix", "Delimiter").items()}
    contents = rows(root, "Contents", "Key", "Size", "ETag", "StorageClass")
    page["keys"] = [(decode(key), *rest) for key, *rest in contents]
    page["prefixes"] = [decode(prefix) for prefix, in rows(root, "CommonPrefixes", "Prefix")]
    if request.action == "ListObjectsV2":
        return page, {"continuation-token": root.findtext("NextContinuationToken")}
    marker = root.findtext("NextMarker") or (contents[-1][0] if contents else "")
    return page, {"marker": decode(marker)}


def part_page(_, root):
    page = fields(root, "Bucket", "Key", "IsTruncated")
    page["parts"] = rows(root, "Part", "PartNumber", "Size", "ETag")
    return page, {"part-number-marker": root.findtext("NextPartNumberMarker")}


def follow_pages(request, endpoint, reply, read_page):
    pages = []
    while reply.status == 200 and len(pages) < PAGES_MAX:
        page, query = read_page(request, parse(reply.body))
        pages.append(page)
        if page["IsTruncated"] != "true":
            return {"pages": pages}
        reply = send(request, endpoint, query)
    return {"pages": pages, "unfinished": reply.status}


def document_result(request, endpoint, root, bucket_prefix):
    action = request.action
    if action == "CreateMultipartUpload":
        request.upload.ids[endpoint] = root.findtext("UploadId")
    if action == "ListBuckets":
        names = rows(root, "Buckets/Bucket", "Name")
        return {"buckets": [name for name, in names if name.startswith(bucket_prefix)]}
    if action == "DeleteObjects":
        deleted = sorted(rows(root, "Deleted", "Key"))
        return {"deleted": deleted, "errors": rows(root, "Error", "Code")}
    if action == "ListMultipartUploads":
        return {"uploads": rows(root, "Upload", "Key")} | fields(root, "Bucket", "IsTruncated")
    result = {"root": root.tag, "text": (root.text or "").strip()}
    return result | fields(root, "Bucket", "Key", "ETag")


def result_of(request, endpoint, bucket_prefix):
    reply = send(request, endpoint)
    result = {"status": reply.status}
    if reply.status >= 400:
        return result | {"code": parse(reply.body).findtext("Code") if reply.body else ""}
    if reply.status == 304 or request.action in ("PutObject", "UploadPart"):
        return result | {"etag": reply.headers["etag"]}
    if request.action in ("GetObject", "HeadObject"):
        return result | object_result(request, reply)
    if request.action in ("ListObjects", "ListObjectsV2"):
        return result | follow_pages(request, endpoint, reply, object_page)
    if request.action == "ListParts":
        return result | follow_pages(request, endpoint, reply, part_page)
    if reply.body:
        result |= document_result(request, endpoint, parse(reply.body.strip()), bucket_prefix)
    return result
