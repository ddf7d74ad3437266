"""Hosts on one machine: network namespaces on a bridge, optionally behind links of limited rate."""

import json
import os
import subprocess
import sys

from harness import SKIPPED, attempt, background, require, run

INSIDE = "SHERD_BENCH_IN_NAMESPACE"
# The congestion control changes the ratios to Redis, even on loopback, so it is always Debian's.
CUBIC = "congctl cubic"


def ip(*commands, enter=()):
    run(*enter, "ip", "-batch", "-", input="".join(f"{command}\n" for command in commands))


def enter_own():
    """Starts this script again in an empty network namespace, where it may make a bridge."""
    if os.environ.get(INSIDE) != str(os.getpid()):
        probe = attempt("sh", "-c", "unshare -rn ip link set lo up")
        require(probe.returncode == 0, f"cannot make a network namespace: {probe.stderr.strip()}", SKIPPED)
        os.environ[INSIDE] = str(os.getpid())
        os.execvp("unshare", ["unshare", "-rn", sys.executable, *sys.argv])
    ip("link set lo up", f"route replace table local local 127.0.0.1 dev lo {CUBIC}")


class Host:
    """`enter` has the words that run a command on it. Only after enter_own()."""

    def __init__(self, stack, number, mtu):
        hold = "unshare", "-n", "sh", "-c", "echo; exec cat"
        holder = background(stack, *hold, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        require(holder.stdout.readline(), "cannot make a network namespace")
        self.enter = "nsenter", "-n", "-t", holder.pid
        self.address, self.port = f"10.0.0.{number}", f"host{number}"
        ip(f"link add {self.port} mtu {mtu} type veth peer eth0 mtu {mtu} netns {holder.pid}")
        stack.callback(attempt, "ip", "link", "delete", self.port)  # The kernel would do it only later.
        ip(f"link set {self.port} master hub up")
        ip("link set lo up", *join("eth0", self.address), enter=self.enter)

    def limit(self, rate):
        """Limits its link in each direction to a rate such as 200mbit."""
        shaper = "root", "tbf", "rate", rate, "burst", "128k", "latency", "50ms"
        run("tc", "qdisc", "replace", "dev", self.port, *shaper)
        run(*self.enter, "tc", "qdisc", "replace", "dev", "eth0", *shaper)

    def traffic(self):
        """The bytes that its limited link has carried in and out, with the headers of each packet."""
        ends = ((), self.port), (self.enter, "eth0")
        return [json.loads(run(*enter, *"tc -s -j qdisc show dev".split(), end))[0]["bytes"] for enter, end in ends]


def join(device, address):
    return (
        f"link set {device} up",
        f"address add {address}/24 dev {device} noprefixroute",
        f"route add 10.0.0.0/24 dev {device} {CUBIC}",
    )


def make_hosts(stack, count, mtu=1500):
    """This process is on their bridge too, with no limit on its own link."""
    ip("link add hub type bridge", *join("hub", "10.0.0.254"))
    stack.callback(ip, "link delete hub")
    return [Host(stack, number, mtu) for number in range(1, count + 1)]
