#!/usr/bin/python3
"""Measures all that docs/performance.md shows, and writes the figures into the docs.

The parts are suite, features and scaling, and each has several sections. The results of a section
replace its file in bench/results. All runs in a network namespace of its own, with CUBIC.
"""

import argparse
import contextlib
import importlib
import json
import os
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True

import harness
import network

# Each part is a module with SECTIONS, a dict from a name to a function(stack, options, results).
PARTS = "suite", "features", "scaling"
RESULTS = Path(__file__).resolve().parent / "results"


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("build", type=Path, help="the build folder, such as build/release")
    add("--only", action="append", metavar="PART[.SECTION]", help="such as suite or suite.hosts; may be repeated")
    add("--size", action="append", help="only the rows with values of this size, such as 1KiB; saves nothing")
    add("--runs", type=int, help="of each side of a row (default: 3, or 1 with --quick)")
    add("--quick", action="store_true", help="tiny sizes, to see that it works; saves only with --out")
    add("--no-save", action="store_true", help="only print the rows")
    add("--out", type=Path, metavar="DIR", help="save the results there, and leave the docs alone")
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


def main():
    options = parse_options()
    sections = chosen_sections(options)
    network.enter_own()
    harness.begin()
    out = None if options.no_save or options.size else options.out or (None if options.quick else RESULTS)
    for name, measure in sections.items():
        results, started = harness.Results(), time.monotonic()
        with contextlib.ExitStack() as stack:
            measure(stack, options, results)
        print(f"{name} took {time.monotonic() - started:.0f} s")
        if out:
            out.mkdir(parents=True, exist_ok=True)
            (out / f"{name}.json").write_text(json.dumps({"tables": results.tables}) + "\n")


if __name__ == "__main__":
    main()
