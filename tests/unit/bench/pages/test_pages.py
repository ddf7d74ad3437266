"""The tables of the docs are made from the saved results, and nothing else in a page changes."""

import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[4]
sys.path.insert(0, str(ROOT / "bench"))

import harness
import pages


class Pages(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def save(self, section, tables, date="1"):
        (self.folder / f"suite.{section}.json").write_text(json.dumps({"machine": {"Date": date}, "tables": tables}))

    def test_cells(self):
        for cell, text in [
            (134449.0, "134,000"),
            (99.96, "100"),
            (12.44, "12.4"),
            (0.0964, "0.096"),
            (6, "6"),
            (None, ""),
            ([1.0, 9.0, 2.0], "2.00"),
            (harness.ratio([1, 4, 9], [2, 1, 3]), "2.00 (0.50 to 4.00)"),  # The median ratio is 3.
        ]:
            self.assertEqual(harness.show(cell), text)

    def test_only_the_marked_lines_change(self):
        page = self.folder / "page.md"
        page.write_text("a\n<!-- table: t -->\nold\n<!-- end -->\nb\n<!-- table: u -->\nold\n<!-- end -->\n")
        table = "| Name | N |\n| --- | --: |\n| x\\|\\1 | 2 |\n| y |  |\n"
        expected = f"a\n<!-- table: t -->\n{table}<!-- end -->\nb\n<!-- table: u -->\n{pages.UNMEASURED}<!-- end -->\n"
        for _ in range(2):
            self.assertEqual(pages.fill(page, {"t": [{"Name": "x|\\1", "N": 2}, {"Name": "y"}]}), {"t", "u"})
            self.assertEqual(page.read_text(), expected)

    def test_sections_of_different_runs_are_told_apart(self):
        self.save("a", {})
        self.save("b", {})
        self.assertEqual(pages.read_tables(self.folder)["machine"], [{"Date": "1"}])
        self.save("c", {}, date="2")
        sections = [row["Sections"] for row in pages.read_tables(self.folder)["machine"]]
        self.assertEqual(sections, ["suite.a, suite.b", "suite.c"])

    @unittest.skipUnless(shutil.which("gnuplot"), "no gnuplot")
    def test_the_chart_shows_wins_and_losses(self):
        rates = {"set 1 KiB": 170, "get 1 KiB": 45}
        rows = [{"Operation": name, "Times as fast": harness.ratio([rate], [100])} for name, rate in rates.items()]
        self.save("hosts", {"hosts": rows})
        pages.draw(self.folder, pages.read_tables(self.folder)["headline"])
        texts = {text.strip() for text in ElementTree.parse(self.folder / "headline.svg").getroot().itertext()}
        self.assertLessEqual({"1.70", "0.45", "against Redis"}, texts)

    def test_the_docs_show_the_saved_results(self):
        tables = pages.read_tables(ROOT / "bench/results")
        for page in ROOT / "README.md", *ROOT.glob("docs/*.md"):
            copy = Path(shutil.copy(page, self.folder))
            pages.fill(copy, tables)
            self.assertEqual(copy.read_text(), page.read_text(), "run bench/performance.py BUILD --no-measure")


if __name__ == "__main__":
    unittest.main()
