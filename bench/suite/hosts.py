"""Six hosts behind links of 200 Mbit/s: sherd at 4+2, and Redis with two replicas of each primary.

Both keep their data in memory, and survive the loss of two hosts. The client's link has no limit,
because it stands for many clients.
"""

import collections
import contextlib
import json
import statistics
import time

import network
from harness import attempt, background, in_turn, is_wanted, needs, program, ratio, require, run, scratch, wait_for
from suite.redis_hosts import Redis

HOSTS, MBIT_S = 6, 200

# Both sides have as many operations in flight: enough to keep six links busy.
Size = collections.namedtuple("Size", "name bytes records in_flight")
SIZES = [
    Size("1 KiB", 1 << 10, 24000, 1536),
    Size("4 KiB", 4 << 10, 12000, 768),
    Size("64 KiB", 64 << 10, 1200, 96),
]
REBUILT = [Size("1 KiB", 1 << 10, 60000, 1536), Size("64 KiB", 64 << 10, 1200, 96)]


class Sherd:
    def __init__(self, stack, options, hosts):
        self.stack, self.options, self.hosts, self.folder = stack, options, hosts, scratch(stack)
        self.conf = self.folder / "cluster.conf"
        lines = ['cluster = "hosts"', 'code = "4+2"', 'store = "memory"', 'security = "none"']
        lines += [f'node {i} {{ endpoint = "tcp://{host.address}:7400" }}' for i, host in enumerate(hosts)]
        self.conf.write_text("\n".join(lines) + "\n")
        self.servers = [self.start(node, "--init") for node in range(len(hosts))]
        self.sherd("status", "--wait", 60)
        self.sherd("ns", "set", "default", "--ordered", "off")  # Redis keeps no order either.
        self.sherd("status", "--wait", 60)

    def start(self, node, *words):
        conf, state = self.folder / f"node-{node}.conf", self.folder / f"node-{node}.state"
        state.mkdir(exist_ok=True)
        settings = {"state_dir": state, "keeper_dir": self.folder / "keeper", "max_memory": "2GiB", "recovery_rate": 0}
        conf.write_text(self.conf.read_text() + "".join(f'{name} = "{value}"\n' for name, value in settings.items()))
        server = program(self.options, "sherd-server"), "--config", conf, "--self", node, "--log-level", "error"
        return background(self.stack, *self.hosts[node].enter, *server, *words)

    def sherd(self, *words):
        return run(program(self.options, "sherd"), "--conf", self.conf, *words)

    def bench(self, size, *words):
        words += "--value", size.bytes, "--records", size.records, "--depth", size.in_flight, "--timeout", "30s"
        return json.loads(run(program(self.options, "sherd-bench"), *words, "--conf", self.conf, "--json"))

    def run(self, size, operation, seconds):
        # In order, because reads of one key that are in flight together would share a request.
        workload = "-w", "write" if operation == "set" else "read", "--wanted", "ordered"
        result = self.bench(size, "run", *workload, "--duration", f"{seconds * 1000:.0f}ms", "--warmup", size.in_flight)
        return size.in_flight + sum(kind["done"] for kind in result["kinds"].values()), result["ops_s"]

    def status(self):
        return json.loads(attempt(program(self.options, "sherd"), "--conf", self.conf, "status", "--json").stdout)

    def rebuild(self):
        """Kills a node, and returns the seconds until an empty one votes in all its partitions."""
        status = json.loads(self.sherd("status", "--wait", 60, "--json"))
        node = (status["keeper"]["node"] + 1) % HOSTS  # The keeper's failover is not what is measured.
        before = status["nodes"][node]["stats"]

        def rebuilt():
            now = self.status()["nodes"][node].get("stats")
            is_new = now and now["incarnation"] != before["incarnation"]
            return is_new and now["partitions"]["voting"] == before["partitions"]["voting"] and now

        self.servers[node].kill()
        self.servers[node].wait()
        started = time.monotonic()
        self.servers[node] = self.start(node, "--store-lost")
        after = wait_for("the rebuild", rebuilt, patience_s=120)
        seconds = time.monotonic() - started
        require(after["store"]["shards"] >= before["store"]["shards"], "the rebuilt node lacks shards")
        return seconds


def start(stack, options):
    needs("tc", "redis-server")
    hosts = network.make_hosts(stack, HOSTS)
    sherd, redis = Sherd(stack, options, hosts), Redis(stack, hosts)
    for host in hosts:
        host.limit(f"{MBIT_S}mbit")
    return sherd, redis


def sizes_of(options, sizes):
    wanted = [size for size in sizes if is_wanted(options, size.name)]
    return [size._replace(records=2 * size.in_flight) for size in wanted] if options.quick else wanted


def on_links(hosts, side, *arguments):
    """Runs a side. Returns its rate, and the bytes of an operation on all links in the busier direction."""
    before = [host.traffic() for host in hosts]
    count, rate = side.run(*arguments)
    after = [host.traffic() for host in hosts]
    return rate, max(sum(b[way] - a[way] for a, b in zip(before, after)) for way in (0, 1)) / count


def percent_of_links(runs):
    bits_s = statistics.median(8 * rate * size for rate, size in runs)
    return f"{100 * bits_s / (HOSTS * MBIT_S * 1e6):.0f}"


def measure_rates(stack, options, results):
    sherd, redis = start(stack, options)
    seconds = 0.2 if options.quick else 3
    for size in sizes_of(options, SIZES):
        sherd.bench(size, "load")
        redis.load(size.bytes, size.records, size.in_flight)
        for operation in "set", "get":
            runs = in_turn(
                options.runs,
                lambda: on_links(sherd.hosts, sherd, size, operation, seconds),
                lambda: on_links(sherd.hosts, redis, operation, seconds),
            )
            (ours, our_bytes), (theirs, their_bytes) = (map(list, zip(*side)) for side in runs)
            row = {"Operation": f"{operation} {size.name}", "sherd, ops/s": ours, "Redis, ops/s": theirs}
            row |= {"Times as fast": ratio(ours, theirs), "sherd, bytes": our_bytes, "Redis, bytes": their_bytes}
            results.add("hosts", row | {"Links used, %": " and ".join(map(percent_of_links, runs))})


def measure_rebuilds(_stack, options, results):
    for size in sizes_of(options, REBUILT):
        with contextlib.ExitStack() as stack:
            sherd, redis = start(stack, options)
            sherd.bench(size, "load")
            redis.load(size.bytes, size.records, size.in_flight)
            ours, theirs = in_turn(options.runs, sherd.rebuild, lambda: redis.rebuild(sherd.hosts[-1]))
        row = {"Value": size.name, "MB of values": size.bytes * size.records / 1e6}
        results.add("host-rebuild", row | {"sherd, s": ours, "Redis, s": theirs, "Times as fast": ratio(theirs, ours)})
