"""The rules and the dashboard agree with the table of metrics, the cases and the manual."""

import pathlib
import re
import unittest

import monitoring

ROW = re.compile(r'X\(\w+, (\w+), "(\w+)",[\s\\]*"([\w,]*)"')
SELECTOR = re.compile(r"\b((?:sherd|process)_\w+)(?:\{([^}]*)\})?")
GROUPING = re.compile(r"\b(?:by|on) \(([^)]*)\)")


def read_table():
    """The labels of each name that a query may use."""
    table = {}
    for kind, name, labels in ROW.findall(pathlib.Path("client/metrics/table.h").read_text()):
        labels = set(labels.split(",")) | {"job", "instance"}
        if kind == "histogram":
            table |= {name + "_bucket": labels | {"le"}, name + "_sum": labels}
            name += "_count"
        table[name] = labels
    return table


class NamesTest(unittest.TestCase):
    def test_every_metric_and_label_is_in_the_table(self):
        table = read_table()
        expressions = [(rule["alert"], rule["expr"]) for rule in monitoring.rules()]
        for title, expression in expressions + monitoring.queries():
            with self.subTest(title):
                selectors = SELECTOR.findall(expression)
                self.assertTrue(selectors or re.search(r"\b(up|ALERTS)\{", expression))
                grouped = set(re.findall(r"\w+", " ".join(GROUPING.findall(expression))))
                for name, matchers in selectors:
                    self.assertIn(name, table.keys())
                    matched = set(re.findall(r'(\w+)[=!]~?=?"', matchers))
                    self.assertLessEqual(matched | grouped, table[name], name)

    def test_every_alert_is_explained_and_fired_by_a_case(self):
        manual = pathlib.Path("docs/alerts.md").read_text()
        cases = (pathlib.Path(__file__).parent / "cases.yml").read_text()
        alerts = {rule["alert"] for rule in monitoring.rules()}
        self.assertEqual(set(re.findall(r"^### (Sherd\w+)$", manual, re.M)), alerts)
        self.assertEqual(set(re.findall(r'alertname="(\w+)"', cases)), alerts)
        for rule in monitoring.rules():
            self.assertEqual(set(rule["annotations"]), {"summary", "next_step"})


unittest.main()
