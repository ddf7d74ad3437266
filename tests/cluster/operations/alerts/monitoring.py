"""Reads the alert rules and the dashboard. Tests run in the root of the repository."""

import json
import pathlib

import yaml

FOLDER = pathlib.Path("docker/monitoring").resolve()


def rules():
    groups = yaml.safe_load((FOLDER / "prometheus/alerts.yml").read_text())["groups"]
    return [rule for group in groups for rule in group["rules"]]


def queries():
    """The title and the expression of each query of the dashboard."""
    panels = json.loads((FOLDER / "grafana/dashboards/sherd.json").read_text())["panels"]
    return [(panel["title"], t["expr"]) for panel in panels for t in panel.get("targets", [])]
