"""The part `features`: each feature through each interface, ranked by its distance from a reference.

There are eight setups: in memory and on disk, with and without encryption, and with two numbers of
keys. Each `--size`, such as disk, plain or 5000, leaves the other setups out.
"""

import contextlib
import importlib.util
import itertools
import os
import resource
import time

from harness import SKIPPED, needs, require, scratch

os.environ["PATH"] += ":/usr/sbin"  # for mosquitto
needs("redis-server", "redis-cli", "mosquitto", "openssl", "cc")
for module in "botocore", "cffi", "setuptools":
    require(importlib.util.find_spec(module), f"Python has no {module}: run conf/install-deps.sh --compare", SKIPPED)

from .inputs import Inputs, write_files
from .programs import Library, import_package
from .ranking import Ranking
from .setups import Kind, Setup
from .steps import Steps

STORES = "memory", "disk"
KEYS, QUICK_KEYS = (5000, 50000), (300,)


def measure_setup(stack, steps, has_mqtt):
    """Stops the setup's cluster by closing its stack, and then restores its backup in a new one."""
    setup, archive = steps.setup, scratch(stack) / "archive"
    steps.load()
    steps.backup(archive)
    for step in steps.scan, steps.export, steps.watch, steps.search:
        step()
    os.sync()  # The exported files are not to slow the writes that follow.
    steps.single_keys(setup.offering("set"))
    if has_mqtt:
        with contextlib.ExitStack() as inner:
            steps.single_keys([setup.start_mqtt(inner)])
    for step in steps.transactions, steps.start_and_open, steps.restart:
        step()
    setup.stack.close()
    steps.restore(archive, Library(setup.kind.start_cluster(stack, setup.options)))


def measure(stack, options, results):
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    every = itertools.product(STORES, (False, True), QUICK_KEYS if options.quick else KEYS)
    kinds = [kind for kind in itertools.starmap(Kind, every) if kind.matches(options.size or ())]
    require(kinds, "--size: features takes memory or disk, plain or encrypted, and {} or {}".format(*KEYS), 2)
    folder, inputs, ranking = scratch(stack), Inputs(seed=1), Ranking()
    package = import_package(options, folder)
    records = {keys: inputs.records(keys) for keys in sorted({kind.keys for kind in kinds})}
    for keys, each in records.items():
        write_files(each, folder / str(keys))
    for kind in kinds:
        began = time.monotonic()
        os.sync()
        with contextlib.ExitStack() as outer:
            setup = Setup(outer.enter_context(contextlib.ExitStack()), options, kind, package)
            steps = Steps(setup, ranking, inputs, records[kind.keys], folder / str(kind.keys))
            measure_setup(outer, steps, has_mqtt=kind is kinds[0] and not kind.is_encrypted)
        print(f"{kind}: {time.monotonic() - began:.0f} s")
    ranking.report(results, kinds)


SECTIONS = {"matrix": measure}
