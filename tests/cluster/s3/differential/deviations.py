"""Where MinIO differs from Amazon's documentation, and sherd follows the documentation.

Each function gets a request and the results of sherd and of MinIO, and says whether it explains
their whole difference. It names sherd's answer, so a wrong one is not excused. What MinIO cannot be
asked at all is noted in sequence.py, which leaves it out.
"""

DEVIATIONS = []


def deviation(function):
    DEVIATIONS.append(function)
    return function


def ending(result):
    return result.get("code") or result["status"]


def without(result, is_left_out):
    return {name: value for name, value in result.items() if not is_left_out(name)}


@deviation
def wrong_checksum(request, ours, theirs):
    """Amazon's code for a wrong checksum is BadDigest. MinIO has one of its own."""
    return (ending(ours), ending(theirs)) == ("BadDigest", "XAmzContentChecksumMismatch")


@deviation
def order_of_conditions(request, ours, theirs):
    """RFC 7232, to which Amazon refers, tests If-Match and If-Unmodified-Since before
    If-None-Match. MinIO tests them after it."""
    has_first = "if-match" in request.headers or "if-unmodified-since" in request.headers
    return has_first and (ours["status"], theirs["status"]) == (412, 304)


@deviation
def if_match_without_object(request, ours, theirs):
    """A write with If-Match fails if there is no object. MinIO ignores the condition then."""
    is_conditional = request.action == "PutObject" and "if-match" in request.headers
    return is_conditional and (ending(ours), ending(theirs)) == ("NoSuchKey", 200)


@deviation
def suffix_of_empty_object(request, ours, theirs):
    """No Content-Range can describe a part of an empty object, so the reply is 200. MinIO sends 206
    with the malformed range 0--1."""
    is_suffix = request.headers.get("range", "").startswith("bytes=-")
    is_empty = ours.get("content-length") == theirs.get("content-length") == "0"
    return is_suffix and is_empty and (ours["status"], theirs["status"]) == (200, 206)


@deviation
def copy_drops_metadata(request, ours, theirs):
    """A copy keeps the Expires and the checksum of its source. MinIO drops both."""

    def is_dropped(name):
        return name not in theirs and (name == "expires" or name.startswith("x-amz-checksum-"))

    return request.reads_copy and without(ours, is_dropped) == theirs


@deviation
def checksum_of_whole_range(request, ours, theirs):
    """A range that covers the whole object has that object's checksum. MinIO sends none with any
    range."""
    size = ours.get("content-length", "0")
    is_whole = ours.get("content-range") == f"bytes 0-{int(size) - 1}/{size}"
    return is_whole and without(ours, lambda name: name.startswith("x-amz-checksum-")) == theirs


@deviation
def completion_without_parts(request, ours, theirs):
    """A list without a part does not fit Amazon's schema, which is what MalformedXML says."""
    is_empty = request.action == "CompleteMultipartUpload" and b"<Part>" not in request.body
    return is_empty and (ending(ours), ending(theirs)) == ("MalformedXML", "InvalidRequest")


@deviation
def copy_range_beyond_source(request, ours, theirs):
    """Amazon documents 400 for a source that does not fit the range of a part copy. MinIO sends
    416, which belongs to the Range header."""
    is_part_copy = request.action == "UploadPartCopy"
    return is_part_copy and (ending(ours), ending(theirs)) == ("InvalidArgument", "InvalidRange")


@deviation
def abort_of_ended_upload(request, ours, theirs):
    """Amazon documents NoSuchUpload for an upload that has ended. MinIO reports success."""
    is_abort = request.action == "AbortMultipartUpload" and request.upload.has_ended
    return is_abort and (ending(ours), ending(theirs)) == ("NoSuchUpload", 204)


@deviation
def empty_last_page(request, ours, theirs):
    """IsTruncated is false once all results have been returned. MinIO sometimes adds an empty page
    after a full one."""
    pages = theirs.get("pages", [])
    if len(pages) < 2 or any(pages[-1].get(name) for name in ("keys", "prefixes", "parts")):
        return False
    return ours == theirs | {"pages": pages[:-2] + [pages[-2] | {"IsTruncated": "false"}]}


@deviation
def repeated_completion(request, ours, theirs):
    """Amazon tells clients to retry a completion, so one that has succeeded succeeds again. MinIO
    has forgotten the upload by then."""
    is_repeated = request.action == "CompleteMultipartUpload" and request.upload.is_completed
    return is_repeated and (ending(ours), ending(theirs)) == (200, "NoSuchUpload")


def listed(result, name):
    return [item for page in result.get("pages", []) for item in page.get(name, [])]


@deviation
def repeated_prefix(request, ours, theirs):
    """All keys under a common prefix count as one result. With a delimiter other than the slash,
    MinIO may return that prefix again on the next page."""
    prefixes = listed(theirs, "prefixes")
    distinct = list(dict.fromkeys(prefixes))
    if request.query.get("delimiter", "/") == "/" or distinct == prefixes or "unfinished" in ours:
        return False
    return listed(ours, "prefixes") == distinct and listed(ours, "keys") == listed(theirs, "keys")


@deviation
def endless_prefix(request, ours, theirs):
    """The next page begins after a common prefix. With a delimiter other than the slash, MinIO may
    return the page of that prefix for ever, so only the pages up to it can be compared."""
    if request.query.get("delimiter", "/") == "/" or "unfinished" not in theirs:
        return False
    pages = theirs["pages"]
    first = pages.index(pages[-1])
    is_stuck = len(pages) > first + 1 and all(page == pages[-1] for page in pages[first:])
    if not is_stuck or not pages[-1]["prefixes"] or "unfinished" in ours:
        return False
    prefixes = listed(ours, "prefixes")
    is_distinct = len(set(prefixes)) == len(prefixes)
    return is_distinct and ours.get("pages", [])[: first + 1] == pages[: first + 1]


@deviation
def bucket_is_made_again(request, ours, theirs):
    """In us-east-1, making a bucket that one already owns succeeds. MinIO refuses it."""
    endings = ending(ours), ending(theirs)
    return request.action == "CreateBucket" and endings == (200, "BucketAlreadyOwnedByYou")
