"""S3 next to other servers, through `sherd-bench s3` and s5cmd."""

import contextlib
import functools
import os
import time
from collections.abc import Callable
from typing import Any

from disk import evict
from harness import background, in_turn, is_wanted, needs, ratio, run, scratch
from suite import s3_servers
from suite.s3_servers import Options, Server, Stack

# A size, how many objects `get` reads, and the steps.
SIZES = [
    ("1 KiB", 2000, ("put", "get", "list")),
    ("64 KiB", 500, ("put", "get")),
    ("1 MiB", 100, ("put", "get")),
    ("16 MiB", 16, ("put", "get")),
    ("64 MiB", 4, ("put", "get")),
]
LARGE, LARGE_COUNT, SMALL, SMALL_COUNT = "16 MiB", 16, "1 KiB", 500


def compare(options: Options, servers: dict[str, Server], measure: Callable[[Server], float],
            heading: str) -> dict[str, Any]:
    """The cells of a row. The first server is sherd."""
    sides = [functools.partial(measure, server) for server in servers.values()]
    ours, *others = in_turn(options.runs, *sides)
    return {heading: ours} | {f"Times {name}": ratio(ours, theirs)
                              for name, theirs in zip(list(servers)[1:], others)}


def rate_of(step: str, size: str, records: int, server: Server) -> float:
    """Reads are measured from the page cache."""
    if step in ("get", "range"):
        server.figures("once", size, records)
    return server.rate(step, size, records)


def add_rates(options: Options, results: Any, table: str, servers: dict[str, Server]) -> None:
    for size, count, steps in [each for each in SIZES if is_wanted(options, each[0])]:
        records = 2 if options.quick else count
        for server in servers.values():
            server.rate("load", size, records)
        for step in steps:
            cells = compare(options, servers, functools.partial(rate_of, step, size, records),
                            "sherd, objects/s")
            results.add(table, {"Operation": f"{step} {size}"} | cells)


def measure_rates(stack: Stack, options: Options, results: Any) -> None:
    needs(options.minio, "weed", "garage")
    add_rates(options, results, "s3", {
        "sherd": s3_servers.Sherd(stack, options).gateway(),
        "one MinIO": s3_servers.one_minio(stack, options),
        "six MinIO": s3_servers.six_minios(stack, options),
        "SeaweedFS": s3_servers.seaweedfs(stack, options),
        "Garage": s3_servers.garage(stack, options)})


def measure_with_keys(stack: Stack, options: Options, results: Any) -> None:
    needs(options.minio, "openssl")
    certificates = s3_servers.make_certificates(stack)
    add_rates(options, results, "s3-keys", {
        "sherd": s3_servers.Sherd(stack, options, certificates).gateway(),
        "six MinIO": s3_servers.six_minios(stack, options, certificates)})


def uncached_rate(size: str, records: int, server: Server) -> float:
    evict(server.folder)
    return server.rate("once", size, records)


def p99_beside(step: str, small: int, large: int, server: Server) -> float:
    """Of small reads, one at a time, while four large requests are in flight."""
    with contextlib.ExitStack() as stack:
        words = server.command(step, LARGE, large, "--depth", 4, "--duration", "1500ms")
        load = background(stack, *words, env=server.environment,
                          stdout=stack.enter_context(open(os.devnull, "w")))
        p99_ms = server.figures("get", SMALL, small, "--depth", 1)["p99_ms"]
        load.wait()
    return p99_ms


def s5cmd_rate(words: tuple[str, ...], megabytes: float, server: Server) -> float:
    os.sync()
    began = time.monotonic()
    run("s5cmd", "--endpoint-url", server.endpoint, "--numworkers", 16, "cp", *words,
        env=server.environment)
    return megabytes / (time.monotonic() - began)


def measure_uses(stack: Stack, options: Options, results: Any) -> None:
    needs(options.minio, "s5cmd")
    sherd = s3_servers.Sherd(stack, options)
    servers = {"sherd": sherd.gateway(), "one MinIO": s3_servers.one_minio(stack, options)}
    small, large = (2, 2) if options.quick else (SMALL_COUNT, LARGE_COUNT)
    files, copies = scratch(stack), scratch(stack)
    for number in range(large):
        (files / str(number)).write_bytes(os.urandom(16 << 20))
    for server in servers.values():
        server.rate("load", SMALL, small)
        server.rate("load", LARGE, large)
    megabytes, remote = large * (16 << 20) / 1e6, "s3://sherd-bench/s5cmd/"
    rows: dict[str, Callable[[Server], float]] = {
        "Ranges of 4 KiB, a second": functools.partial(rate_of, "range", LARGE, large),
        "Uncached gets of 1 KiB, a second": functools.partial(uncached_rate, SMALL, small),
        "Uncached gets of 16 MiB, a second": functools.partial(uncached_rate, LARGE, large),
        "p99 of a small get beside large gets, ms":
            functools.partial(p99_beside, "get", small, large),
        "p99 of a small get beside large puts, ms":
            functools.partial(p99_beside, "put", small, large),
        "s5cmd uploads, MB/s": functools.partial(s5cmd_rate, (f"{files}/*", remote), megabytes),
        "s5cmd downloads, MB/s":
            functools.partial(s5cmd_rate, (f"{remote}*", f"{copies}/"), megabytes),
    }
    for name, measure in rows.items():
        results.add("s3-uses", {"Figure": name} | compare(options, servers, measure, "sherd"))
    servers["sherd"] = sherd.gateway(is_remote=True)
    cells = compare(options, servers, functools.partial(rate_of, "get", LARGE, large), "sherd")
    results.add("s3-uses", {"Figure": "Gets of 16 MiB through a remote gateway, a second"} | cells)
