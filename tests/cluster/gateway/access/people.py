"""The users of the access tests, and what each of them may do."""

import collections
import functools
import itertools
import os
import re
import subprocess
import time

WORK = os.environ["WORK"]
STARTED = time.monotonic()
OWN, FOREIGN = "own:key", "foreign:key"

User = collections.namedtuple("User", "name password path")
passwords = []
numbers = itertools.count()

# The kinds of commands. OPEN needs no sign-in, HARMLESS only a sign-in, and ALL_KEYS is a flush.
OPEN, HARMLESS, READ, WRITE, ALL_KEYS, ADMIN = "open harmless read write all-keys admin".split()
READING = {OPEN, HARMLESS, READ}

# For each user: the options of `sherd user add`, and the kinds of commands that it may run.
ROLES = {
    "reader": ("--role reader", READING),
    "writer": ("--role writer --ns default", READING | {WRITE, ALL_KEYS}),
    "boss": ("--role admin", READING | {WRITE, ALL_KEYS, ADMIN}),
    "stranger": ("--role writer --ns other", {OPEN, HARMLESS}),
    "prefixed": ("--role writer --prefix own:", READING | {WRITE}),
}


def sherd(*arguments):
    command = [os.environ["SHERD"], "--dir", os.environ["CLUSTER"], *arguments]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 0, (arguments, result.stderr)
    return result.stdout


def issue(verb, name, *options):
    path = os.path.join(WORK, f"{name}-{next(numbers)}.key")
    sherd("user", verb, name, *options, "--out", path)
    with open(path, encoding="ascii") as file:
        passwords.append(re.search(r'password = "(.*)"', file.read())[1])
    return User(name, passwords[-1], path)


def add(options="--role admin"):
    return issue("add", f"user{next(numbers)}", *options.split())


@functools.cache
def user(name):
    return issue("add", name, *ROLES[name][0].split())


def revoke(person):
    sherd("user", "revoke", person.name)


def rotate(person):
    return issue("rotate", person.name)


def wait_for(condition, seconds=2):
    """The default is the time in which a revocation must take effect."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"it took more than {seconds} s"
        time.sleep(0.01)
