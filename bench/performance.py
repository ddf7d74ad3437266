#!/usr/bin/python3
"""Measures all that docs/performance.md shows, and writes the figures into the docs.

The parts are suite, features and scaling, and each has several sections. The results of a section
replace its file in bench/results. All runs in a network namespace of its own, with CUBIC.
If a section fails, the others still run. The exit code is then 1, or 77 if only a tool was missing.
"""

import argparse
import contextlib
import importlib
import json
import os
import re
import sys
import time
import traceback
from pathlib import Path

sys.dont_write_bytecode = True

import harness
import network
import pages

# Each part is a module with SECTIONS, a dict from a name to a function(stack, options, results).
PARTS = "suite", "features", "scaling"
ROOT = Path(__file__).resolve().parent.parent
RESULTS = ROOT / "bench/results"


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("build", type=Path, help="the build folder, such as build/release")
    add("--only", action="append", metavar="PART[.SECTION]", help="such as suite or suite.hosts; may be repeated")
    add("--size", action="append", help="only the rows with values of this size, such as 1KiB; saves nothing")
    add("--runs", type=int, help="of each side of a row (default: 3, or 1 with --quick)")
    add("--quick", action="store_true", help="tiny sizes, to see that it works; saves only with --out")
    add("--no-save", action="store_true", help="only print the rows")
    add("--out", type=Path, metavar="DIR", help="save the results and report.md there, and leave the docs alone")
    add("--no-measure", action="store_true", help="only write the saved results into the docs")
    add("--minio", default="minio", help="the program (default: minio, from the PATH)")
    options = parser.parse_args()
    if options.runs is None:
        options.runs = 1 if options.quick else 3
    if options.runs < 1:
        parser.error("--runs must be at least 1")
    options.build = options.build.resolve()
    options.base_port = 17000  # All ports are free in a new network namespace.
    return options


def chosen_sections(options):
    chosen = {}
    for name in options.only or PARTS:
        part, _, section = name.lower().partition(".")
        harness.require(part in PARTS, f"--only: the parts are {', '.join(PARTS)}, not '{part}'", 2)
        sections = importlib.import_module(part).SECTIONS
        harness.require(section in ("", *sections), f"--only: {part} has {', '.join(sections)}, not '{section}'", 2)
        chosen |= {f"{part}.{each}": sections[each] for each in sections if section in ("", each)}
    return chosen


def describe_machine():
    processor = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.M)
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return {
        "Date": time.strftime("%Y-%m-%d"),
        "Commit": harness.attempt("sh", "-c", "git rev-parse --short HEAD", cwd=ROOT).stdout.strip(),
        "Processors": f"{len(os.sched_getaffinity(0))} of {processor[1] if processor else os.uname().machine}",
        "Memory": f"{memory / 2**30:.0f} GiB",
        "Linux": ".".join(os.uname().release.split(".")[:2]),
    }


def measure_all(options, sections, out):
    """Returns the exit code of each section that failed."""
    failed, machine = {}, describe_machine()
    for name, measure in sections.items():
        results, started = harness.Results(), time.monotonic()
        try:
            with contextlib.ExitStack() as stack:
                measure(stack, options, results)
        except SystemExit as stop:
            if stop.code == harness.TERMINATED:
                raise
            failed[name] = stop.code
            continue
        except Exception:  # such as a timeout
            traceback.print_exc()
            failed[name] = 1
            continue
        print(f"{name} took {time.monotonic() - started:.0f} s")
        if out:
            (out / f"{name}.json").write_text(json.dumps({"machine": machine, "tables": results.tables}) + "\n")
    return failed


def main():
    options = parse_options()
    out = None if options.no_save or options.size else options.out or (None if options.quick else RESULTS)
    if out:
        try:
            out.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            harness.require(False, f"--out: {error}", 2)
    failed = {}
    if not options.no_measure:
        sections = chosen_sections(options)
        harness.program(options, "sherd")
        network.enter_own()
        harness.begin()
        for name in "SHERD_CONF", "SHERD_CREDENTIAL":
            os.environ.pop(name, None)  # It would be that of another cluster.
        failed = measure_all(options, sections, out)
    if out and out.resolve() == RESULTS:
        pages.write_docs(out, ROOT)
    elif out:
        pages.write_report(out)
    code = min(failed.values(), default=0)
    harness.require(not failed, f"not measured: {', '.join(failed)}", code)


if __name__ == "__main__":
    main()
