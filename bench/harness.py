"""What the benchmark scripts share: processes, local clusters, runs side by side, and result rows.

Whatever starts something takes a contextlib.ExitStack, which stops it again. `options` has the
fields build (a Path), base_port, runs and quick.
"""

import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

HOST = "127.0.0.1"
PATIENCE_S = 300
SKIPPED = 77  # the exit code by which a test says that the machine lacks something
TERMINATED = 128 + signal.SIGTERM
PROGRAMS = {
    "sherd": "client/cli/sherd",
    "sherd-bench": "bench/sherd-bench",
    "sherd-gateway": "client/gateway/sherd-gateway",
    "sherd-server": "server/sherd-server",
}

# ---- Processes ----


def require(condition, text, code=1):
    if not condition:
        print(f"{Path(sys.argv[0]).name}: {text}", file=sys.stderr)
        sys.exit(code)


def needs(*tools):
    for tool in tools:
        require(shutil.which(tool), f"there is no {tool}: see docs/benchmarking.md", SKIPPED)


def program(options, name):
    path = options.build / PROGRAMS[name]
    require(path.exists(), f"{options.build} has no {PROGRAMS[name]}; build it first", 2)
    return path


def attempt(*words, timeout=PATIENCE_S, **arguments):
    command = [str(word) for word in words]
    return subprocess.run(command, capture_output=True, text=True, timeout=timeout, **arguments)


def run(*words, **arguments):
    """Returns the output of a command that must succeed."""
    done = attempt(*words, **arguments)
    require(done.returncode == 0, f"{' '.join(done.args)} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def background(stack, *words, **arguments):
    process = stack.enter_context(subprocess.Popen([str(word) for word in words], text=True, **arguments))
    stack.callback(process.kill)
    return process


def scratch(stack):
    return Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-bench.")))


def wait_for(what, condition, patience_s=60, every_s=0.05):
    """Returns the first true result of condition()."""
    deadline = time.monotonic() + patience_s
    while not (result := condition()):
        require(time.monotonic() < deadline, f"waited {patience_s} s for {what}")
        time.sleep(every_s)
    return result


def cpu_seconds(*pids):
    """The processor time that these processes have used so far, in all threads, living or not."""
    return sum(time.clock_gettime((~pid << 3) | 2) for pid in pids)  # as clock_getcpuclockid()


def resident_bytes(*pids):
    pages = sum(int(Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in pids)
    return pages * os.sysconf("SC_PAGE_SIZE")


def begin():
    """Makes SIGTERM stop all that was started, and prints each line at once."""

    def stop(*_):
        signal.signal(signal.SIGTERM, signal.SIG_IGN)  # A second one would interrupt the cleaning up.
        sys.exit(TERMINATED)

    signal.signal(signal.SIGTERM, stop)
    sys.stdout.reconfigure(line_buffering=True)


# ---- Clusters ----


class Cluster:
    """A local cluster. `words` are options of `sherd cluster up`, such as "--store", "memory"."""

    def __init__(self, stack, options, *words, base_port=None):
        self.options = options
        self.folder = scratch(stack) / "cluster"
        self.conf = self.folder / "cluster.conf"
        stack.callback(attempt, program(options, "sherd"), "cluster", "down", "--dir", self.folder)
        self.sherd("cluster", "up", "--base-port", base_port or options.base_port, *words)

    def sherd(self, *words, **arguments):
        return run(program(self.options, "sherd"), "--dir", self.folder, *words, **arguments)

    def bench(self, *words):
        """Runs sherd-bench, and returns the last line of its JSON."""
        output = run(program(self.options, "sherd-bench"), *words, "--dir", self.folder, "--json")
        return json.loads(output.splitlines()[-1])

    def pids(self):
        return [int(path.read_text()) for path in sorted(self.folder.glob("node-*.pid"))]

    def gateway(self, stack, protocols, *words, wrapper=()):
        """Starts a gateway. Returns its process id, and a dict with the port of each protocol."""
        listen = [f"--{name}={HOST}:0" for name in protocols]
        command = program(self.options, "sherd-gateway"), "--dir", self.folder, *listen, *words
        process = background(stack, *wrapper, *command, stdout=subprocess.PIPE)
        lines = [process.stdout.readline().split() for _ in protocols]
        require(all(lines), "the gateway did not start")
        return process.pid, {line[0]: int(line[1].rpartition(":")[2]) for line in lines}


# ---- Measuring ----


def is_wanted(options, size):
    """Whether --size admits the rows of a size such as "1 KiB", however it was spelt."""
    plain = lambda text: text.lower().replace(" ", "").removesuffix("b").removesuffix("i")
    return not options.size or plain(size) in map(plain, options.size)


def in_turn(runs, *sides):
    """Calls each function `runs` times, and returns a list of results for each.

    The sides take turns, in alternating order, so that other activity affects all alike.
    """
    results = [[] for _ in sides]
    for number in range(runs):
        for side, into in list(zip(sides, results))[:: -1 if number % 2 else 1]:
            into.append(side())
    return results


def ratio(ours, theirs):
    """The ratio of the medians of two lists of runs, as a cell."""
    each = [a / b for a, b in zip(ours, theirs)]
    median = statistics.median(ours) / statistics.median(theirs)
    return {"ratio": median, "lowest": min(each), "highest": max(each)}


def value_of(cell):
    if isinstance(cell, dict):
        return cell["ratio"]
    return statistics.median(cell) if isinstance(cell, list) else cell


def show_number(number):
    """Three significant digits, as in 134,000 and 12.4, and at most three decimals."""
    rounded = float(f"{number:.3g}")
    if abs(rounded) >= 100 or isinstance(number, int):
        return f"{rounded:,.0f}"
    return f"{number:.{1 if abs(rounded) >= 10 else 2 if abs(rounded) >= 0.1 else 3}f}"


def show(cell):
    if cell is None or isinstance(cell, str):
        return cell or ""
    if isinstance(cell, dict) and cell["lowest"] != cell["highest"]:
        return "{} ({} to {})".format(*(show_number(cell[name]) for name in ("ratio", "lowest", "highest")))
    return show_number(value_of(cell))


class Results:
    """The tables of one section of the benchmark, as they are saved in JSON and shown in the docs."""

    def __init__(self):
        self.tables = {}

    def add(self, table, row):
        """Adds a row, which is a dict from the headings of the columns to their cells.

        A cell is a text, a number, a list of runs (shown as their median), a ratio(), or None.
        """
        self.tables.setdefault(table, []).append(row)
        print(f"{table}: " + "; ".join(f"{name}: {show(cell)}" for name, cell in row.items() if cell is not None))
