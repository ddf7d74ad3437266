#!/usr/bin/env python3
"""tidy_jobs.py BUILD FILE...: prints the arguments of one run of clang-tidy a line, for tidy.sh.

It leaves out work that cannot find anything:

- A file that several targets compile is linted once for each set of macros that they define.
- Each line has the compiler's options, so clang-tidy need not read those of all other files.
- bugprone-reserved-identifier spends a quarter of the time on the system's headers. It runs only
  where the file, or a header of ours that it includes, has a name that begins with an underscore.
"""
import collections
import functools
import json
import os
import re
import shlex
import subprocess
import sys

COMMENT_OR_LITERAL = re.compile(r"""/\*.*?\*/|//[^\n]*|"(\\.|[^"\\\n])*"|'(\\.|[^'\\\n])*'""", re.S)
# The compiler's own words cannot be declared, except as macros.
UNDERSCORED = re.compile(
    r"#\s*define\s+_|\b(?!(_Atomic|_Alignas|_Alignof|_Noreturn|_Static_assert|_Thread_local"
    r"|__attribute__|__extension__|__typeof__|__builtin_\w+|__int128|__has_include"
    r"|__FILE__|__LINE__|__SIZEOF_INT128__|__VA_ARGS__|__cplusplus)\b)_")
INCLUDE = re.compile(r'^\s*#\s*include\s*["<](?:\.\./)*([^">]+)', re.M)
# It selects no code.
IDLE_MACRO = "-DSHERD_VERSION_TEXT="


@functools.cache
def headers_by_ending():
    """Our headers, under each name by which an #include could mean them."""
    headers = collections.defaultdict(list)
    for path in subprocess.check_output("tests/lint/sources.sh", text=True).splitlines():
        parts = path.split("/")
        for first in range(len(parts)):
            headers["/".join(parts[first:])].append(path)
    return headers


@functools.cache
def scan(path):
    """Whether the file has a name with a leading underscore, and our files that it may include."""
    with open(path, errors="replace") as file:
        text = file.read()
    included = [header for name in INCLUDE.findall(text) for header in headers_by_ending()[name]]
    return bool(UNDERSCORED.search(COMMENT_OR_LITERAL.sub(" ", text))), included


def may_declare_reserved(path):
    seen, waiting = {path}, [path]
    while waiting:
        is_underscored, included = scan(waiting.pop())
        if is_underscored:
            return True
        waiting += set(included) - seen
        seen.update(included)
    return False


def read_variants(build):
    """For each file, the options of its first compilation with each set of macros."""
    variants = collections.defaultdict(dict)
    with open(f"{build}/compile_commands.json") as file:
        for entry in json.load(file):
            words = shlex.split(entry["command"])
            options = words[1:words.index("-o")]
            macros = frozenset(word for word in options
                               if word.startswith("-D") and not word.startswith(IDLE_MACRO))
            variants[os.path.realpath(entry["file"])].setdefault(macros, options)
    return variants


def print_job(words):
    print(" ".join(re.sub(r"""([\s'"\\])""", r"\\\1", word) for word in words))  # as xargs reads


def main(build, *paths):
    variants = read_variants(build)
    for path in paths:
        job = [path]
        if not may_declare_reserved(path):
            job.append("--checks=-bugprone-reserved-identifier")
        known = variants[os.path.realpath(path)].values()
        for options in known:
            print_job(job + ["--"] + options)
        if not known:  # This build does not compile it: clang-tidy takes a neighbour's options.
            print_job(job + ["-p", build])


main(*sys.argv[1:])
