"""round_trip.py BUCKET TREE COPY: copies a tree up and down with boto3's default settings."""

import os
import sys
from pathlib import Path

import boto3


def walk(s3, bucket, prefix=""):
    """Yields all keys, folder by folder."""
    pages = s3.get_paginator("list_objects_v2").paginate(
        Bucket=bucket, Prefix=prefix, Delimiter="/", PaginationConfig={"PageSize": 5}
    )
    for page in pages:
        yield from (entry["Key"] for entry in page.get("Contents", []))
        for folder in page.get("CommonPrefixes", []):
            yield from walk(s3, bucket, folder["Prefix"])


def main(bucket, tree, copy):
    print("boto3", boto3.__version__)
    s3 = boto3.client("s3", endpoint_url=os.environ["S3_ENDPOINT"])
    s3.create_bucket(Bucket=bucket)
    names = sorted(str(path.relative_to(tree)) for path in tree.rglob("*") if path.is_file())
    for name in names:
        s3.upload_file(str(tree / name), bucket, name)
    keys = sorted(walk(s3, bucket))
    assert keys == names, set(keys) ^ set(names)
    for key in keys:
        (copy / key).parent.mkdir(parents=True, exist_ok=True)
        s3.download_file(bucket, key, str(copy / key))
    s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": key} for key in keys]})
    s3.delete_bucket(Bucket=bucket)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3]))
