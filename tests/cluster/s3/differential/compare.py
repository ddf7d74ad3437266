"""compare.py FIRST_SEED SEEDS REQUESTS: runs the sequences, and prints each kind of difference."""

import collections
import itertools
import os
import sys
import time

from deviations import DEVIATIONS, if_match_without_object
from results import result_of
from sequence import Request, Sequence

SHOWN_OF_A_KIND = 2

succeeded = collections.Counter()  # by action
excused = collections.Counter()  # by deviation
differences = collections.Counter()  # by kind
seconds = collections.Counter()  # by server


def report(where, request, ours, theirs):
    if "pages" in ours and "pages" in theirs:
        pairs = itertools.zip_longest(ours["pages"], theirs["pages"], fillvalue={})
        for number, pair in enumerate(pairs, 1):
            if pair[0] != pair[1]:
                where += f", page {number}"
                ours, theirs = pair
                break
    names = sorted(name for name in ours | theirs if ours.get(name) != theirs.get(name))
    if "status" in names:
        names = ["status", "code"]
    kind = (request.action, ours.get("code"), theirs.get("code"), *names)
    differences[kind] += 1
    if differences[kind] <= SHOWN_OF_A_KIND:
        print(f"{where}: {request}")
        for server, result in (("sherd", ours), ("MinIO", theirs)):
            print(f"    {server}:", {name: result.get(name) for name in names}, flush=True)


def ask(server, request, sequence):
    began = time.monotonic()
    result = result_of(request, os.environ[server + "_ENDPOINT"], sequence.prefix)
    seconds[server] += time.monotonic() - began
    return result


def run(seed, count):
    sequence = Sequence(seed)
    for step in range(count):
        request = sequence.next()
        ours = ask("S3", request, sequence)
        theirs = ask("MINIO", request, sequence)
        if ours == theirs:
            succeeded[request.action] += ours["status"] < 300
        elif deviation := next((d for d in DEVIATIONS if d(request, ours, theirs)), None):
            excused[deviation.__name__] += 1
            if deviation is if_match_without_object:
                undo = Request("DeleteObject", "DELETE", request.bucket, request.key)
                ask("MINIO", undo, sequence)
        else:
            report(f"seed {seed}, request {step}", request, ours, theirs)
            is_write = request.method not in ("GET", "HEAD")
            if is_write and (ours["status"] < 300) != (theirs["status"] < 300):
                return  # from here on they hold different data
        sequence.learn(request, ours)


def main():
    first_seed, seeds, count = map(int, sys.argv[1:])
    for seed in range(first_seed, first_seed + seeds):
        run(seed, count)
    print("equal successes:", dict(sorted(succeeded.items())))
    print(f"sherd took {seconds['S3']:.0f} s, and MinIO {seconds['MINIO']:.0f} s")
    print("known deviations:", dict(excused))
    for kind, times in differences.items():
        print(f"{times} times different:", *filter(None, kind))
    return 1 if differences or succeeded.total() < seeds * count / 3 else 0


if __name__ == "__main__":
    sys.exit(main())
