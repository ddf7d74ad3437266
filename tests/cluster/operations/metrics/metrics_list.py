#!/usr/bin/python3
"""Checks that the list in docs/monitoring.md equals the table in client/metrics/table.h.

Usage, in the root of the repository: metrics_list.py COMPILER [--write]
With --write, it replaces the list.
"""
import difflib
import pathlib
import re
import subprocess
import sys

PAGE = pathlib.Path("docs/monitoring.md")
HEADING = "## List of metrics\n"
GROUPS = {"PROCESS": "Servers and gateways", "SERVER": "Servers",
          "KEEPER": "The server that is the keeper", "GATEWAY": "Gateways"}


def table(compiler, group):
    source = f'#include "client/metrics/table.h"\nSHERD_{group}_METRIC_MAP(ROW)\n'
    expanded = subprocess.run([compiler, "-E", "-P", "-I.", "-"], input=source, text=True,
                              stdout=subprocess.PIPE, check=True).stdout
    rows = re.findall(r'ROW\(\w+, (\w+), "(\w+)", "([\w,]*)", "([^"]*)"\)', expanded)
    assert 0 < len(rows) == expanded.count("ROW("), "a row of the table was not understood"
    return "| Metric | Type | Labels | Meaning |\n|---|---|---|---|\n" + "".join(
        f"| `{name}` | {kind} | {labels.replace(',', ', ')} | {meaning} |\n"
        for kind, name, labels, meaning in rows)


def main(compiler, option=None):
    page = PAGE.read_text()
    wanted = page[:page.index(HEADING)] + HEADING + "".join(
        f"\n### {title}\n\n{table(compiler, group)}" for group, title in GROUPS.items())
    if option == "--write":
        PAGE.write_text(wanted)
    elif page != wanted:
        print("\n".join(difflib.unified_diff(page.splitlines(), wanted.splitlines(), n=0)))
        sys.exit(f"{PAGE} differs from the table. Run: {sys.argv[0]} cc --write")


main(*sys.argv[1:])
