#!/usr/bin/python3
"""Checks `sherd-bench simulate`, whose path is the argument."""

import json
import subprocess
import sys


def simulate(*words):
    return subprocess.run([sys.argv[1], "simulate", *words], capture_output=True, text=True)


output = simulate("--json").stdout
assert output == simulate("--json").stdout
rows = {(row["scenario"], row["policy"]): row for row in map(json.loads, output.splitlines())}
assert len(rows) == 15
for (scenario, policy), row in rows.items():
    assert sum(node["slots"] for node in row["nodes"]) % 6 == 0, row
    assert row["last_move_s"] < 300, row  # nothing oscillates
for policy in "least-used", "two-choices":
    assert rows["even", policy]["moves"] == 0
    for scenario in "busy", "full":
        figure = scenario + "_imbalance"
        assert rows[scenario, policy][figure] < rows[scenario, "round-robin"][figure] - 0.2
assert simulate("--servers", "5").returncode == 2
assert simulate("--node", "9").returncode == 2
