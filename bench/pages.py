"""Writes saved results into Markdown pages, and draws the README's chart.

A page asks for a table with the two lines <!-- table: NAME --> and <!-- end -->, and all between
them is replaced. Besides the tables of the sections, there are `machine` and `headline`.
"""

import json
import re

from harness import needs, run, show, value_of

MARKED = re.compile(r"^(<!-- table: (\S+) -->\n).*?^(<!-- end -->)$", re.M | re.S)
UNMEASURED = "`bench/performance.py` has not measured this table yet.\n"

# A comparison, its table and column, and the rows that the README repeats. The chart shows the same.
HEADLINES = [
    ("Six hosts at 200 Mbit/s", "Redis", "hosts", "Times as fast", ("1 KiB", "64 KiB")),
    ("S3 on one disk", "MinIO", "s3", "Times one MinIO", ("1 KiB", "1 MiB", "64 MiB")),
    ("Loopback", "Redis", "loopback", "Times as fast", ("1 KiB", "64 KiB")),
]


def read_tables(folder):
    tables, runs = {}, {}
    for path in sorted(folder.glob("*.*.json")):
        section = json.loads(path.read_text())
        tables |= section["tables"]
        runs.setdefault(tuple(section["machine"].items()), []).append(path.stem)
    for machine, sections in runs.items():
        tables.setdefault("machine", []).append(dict(machine) | {"Sections": ", ".join(sections)})
    if len(runs) == 1:
        del tables["machine"][0]["Sections"]
    if rows := list(headlines(tables)):
        tables["headline"] = rows
    return tables


def headlines(tables):
    for setup, peer, table, column, sizes in HEADLINES:
        ratios = {row["Operation"]: value_of(row[column]) for row in tables.get(table, ())}
        for size in sizes:
            writes, reads = ratios.get(f"set {size}") or ratios.get(f"put {size}"), ratios.get(f"get {size}")
            if writes and reads:
                yield {"Setup": setup, "Against": peer, "Value": size, "Writes, times as fast": writes, "Reads": reads}


def markdown(rows):
    headings = list(dict.fromkeys(heading for row in rows for heading in row))
    rule = ["---" if any(isinstance(row.get(heading), str) for row in rows) else "--:" for heading in headings]
    lines = [headings, rule, *([show(row.get(heading)) for heading in headings] for row in rows)]
    return "".join("| " + " | ".join(cell.replace("|", r"\|") for cell in line) + " |\n" for line in lines)


def fill(page, tables):
    """Returns the names of the tables that the page asks for."""
    text = page.read_text()
    filled = MARKED.sub(lambda m: m[1] + (markdown(tables[m[2]]) if m[2] in tables else UNMEASURED) + m[3], text)
    if filled != text:
        page.write_text(filled)
    return {match[2] for match in MARKED.finditer(text)}


def draw(folder, rows):
    """Bars start at 1 on a logarithmic axis, so that wins and losses of one factor are equally long."""
    needs("gnuplot")
    values = [list(row.values()) for row in rows]
    data = "".join(f'"{setup}, {size}\\nagainst {peer}" {writes} {reads}\n' for setup, peer, size, writes, reads in values)
    ratios = [1, *(number for each in values for number in each[3:])]
    plots, labels = [], ""
    for title, column, shift, colour in ("writes", 2, -0.18, "#0072b2"), ("reads", 3, 0.18, "#e69f00"):
        y = f"$0+{shift}"
        plots.append(f"$bars using {column}:({y}):(1):{column}:({y}-0.16):({y}+0.16) with boxxyerror lc '{colour}' title '{title}'")
        for place, each in enumerate(values):
            number = each[column + 1]
            align = "right offset -0.5,0" if number < 1 else "left offset 0.5,0"
            labels += f"set label '{number:.2f}' at {number},{place + shift} {align}\n"
    script = f"""$bars << EOD\n{data}EOD
        {labels}
        set terminal svg size 800,{100 + 50 * len(rows)} dynamic background 'white' font 'sans-serif,13'
        set xlabel "sherd's rate divided by the other's"
        set logscale x 2; set format x '%g'; set grid xtics; set style fill solid noborder
        set xrange [{min(ratios) / 1.5}:{max(ratios) * 1.5}]; set yrange [{len(rows) - 0.5}:-0.5]
        set ytics scale 0; set key above
        set arrow from 1, graph 0 to 1, graph 1 nohead front
        plot $bars using (NaN):0:ytic(1) notitle, {", ".join(plots)}
    """
    (folder / "headline.svg").write_text(run("gnuplot", input=script))


def write_docs(folder, root):
    tables = read_tables(folder)
    shown = {name for page in [root / "README.md", *root.glob("docs/*.md")] for name in fill(page, tables)}
    for name in tables.keys() - shown:
        print(f"no page shows the table {name}")
    if "headline" in tables:
        draw(folder, tables["headline"])


def write_report(folder):
    sections = [f"## {name}\n\n{markdown(rows)}\n" for name, rows in read_tables(folder).items()]
    (folder / "report.md").write_text("# Results\n\ndocs/performance.md explains the tables.\n\n" + "".join(sections))
