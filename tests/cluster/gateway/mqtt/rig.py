"""A Mosquitto broker on loopback, gateways that use it, and Mosquitto's own clients."""

import collections
import getpass
import itertools
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import time

WORK = pathlib.Path(os.environ["WORK"])
GATEWAY = [os.environ["GATEWAY"], "--dir", os.environ["CLUSTER"]]
numbers = itertools.count()

Reply = collections.namedtuple("Reply", "outcome payload properties correlation content_type")


def run(*command, **options):
    return subprocess.run(command, capture_output=True, check=False, timeout=60, **options)


def must(*command):
    result = run(*command)
    assert result.returncode == 0, (command, result.stderr)
    return result.stdout


def sherd(*words):
    return must(os.environ["SHERD"], *words)


def wait_for(condition, seconds=30):
    end = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < end, f"it took more than {seconds} s"
        time.sleep(0.05)
    return result


def new_file(content=b""):
    path = WORK / f"file-{next(numbers)}"
    path.write_bytes(content)
    return path


def user_properties(properties):
    pairs = properties.items()
    return [word for pair in pairs for word in ("-D", "publish", "user-property", *pair)]


class Broker:
    """`cleanup` is the function with which a test registers what must be done at its end."""

    def __init__(self, cleanup, settings="allow_anonymous true"):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.port = probe.getsockname()[1]
        self.url = f"mqtt://127.0.0.1:{self.port}"
        self.address = ["-h", "127.0.0.1", "-p", str(self.port), "-V", "5"]
        self.conf = new_file(
            f"user {getpass.getuser()}\nlistener {self.port} 127.0.0.1\n{settings}\n".encode()
        )
        self.start()
        cleanup(self.stop)

    def start(self):
        self.process = subprocess.Popen(["mosquitto", "-c", self.conf], stderr=subprocess.DEVNULL)
        wait_for(self.is_listening)

    def is_listening(self):
        assert self.process.poll() is None, "the broker has ended"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def stop(self):
        self.process.kill()
        self.process.wait()

    def publish(self, topic, value, *options, **properties):
        options += (*self.address, *user_properties(properties))
        must("mosquitto_pub", "-q", "1", "-t", topic, "-m", value, *options)

    def ask(self, topic, value=None, *options, **properties):
        options += ("-n",) if value is None else ("-m", value)
        options += (*self.address, *user_properties(properties), "-W", "30", "-F", "%D|%C|%x|%P")
        if "-e" not in options:
            options += ("-e", f"replies/{next(numbers)}")
        output = must("mosquitto_rr", "-t", topic, *options).decode().rstrip("\n")
        correlation, content_type, payload, pairs = output.split("|", 3)
        found = dict(re.findall(r"(\w+):(.*?)(?= (?:version|message|id|duplicate):|$)", pairs))
        return Reply(found["outcome"], bytes.fromhex(payload), found, correlation, content_type)

    def discover(self, *options):
        output = sherd("discover", "--json", *(options or ("--mqtt", self.url)))
        return json.loads(output)["gateways"]


class Gateway:
    def __init__(self, cleanup, url, *options):
        self.output, self.log = new_file(), new_file()
        with self.output.open("wb") as output, self.log.open("wb") as log:
            command = [*GATEWAY, "--mqtt", url, *options]
            self.process = subprocess.Popen(command, stdout=output, stderr=log)
        cleanup(self.stop)

    def read(self, path):
        assert self.process.poll() is None, self.log.read_text()
        return path.read_text()

    def topic(self):
        """Waits until the gateway serves."""
        return wait_for(lambda: re.search(r"mqtt (\S+)\n", self.read(self.output)))[1]

    def wait_for_log(self, text):
        try:
            wait_for(lambda: text in self.read(self.log))
        except AssertionError as error:
            raise AssertionError(f"no '{text}' in: {self.log.read_text()}") from error

    def stop(self, number=signal.SIGTERM):
        if self.process.returncode is None:
            self.process.send_signal(number)
            expected = 0 if number == signal.SIGTERM else -number
            assert self.process.wait(60) == expected, self.log.read_text()
