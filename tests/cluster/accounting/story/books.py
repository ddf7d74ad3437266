"""The books agree with sherd-bench, although servers and the keeper are killed under its load.

The bounds are those of docs/metering.md. Each run is checked by itself, so that use which is
entered twice in one run cannot hide behind use that is lost in another.
"""

import json
from concurrent.futures import ThreadPoolExecutor

from commands import CLUSTER, ask, close_books, cluster, run, sherd, tenant_when

NODES, READ_QUORUM, RECORDS = 6, 4, 300
PRICE_READ, PRICE_WRITE = 3, 7
CREDIT, PAYMENT = 10**9, 1000


def bench_result(ns, *words):
    words += "--ns", ns, "--records", RECORDS, "--timeout", "30s"
    done = run(*words, "--json", "--dir", CLUSTER, program="bench/sherd-bench")
    assert done.stdout, done.stderr
    return json.loads(done.stdout)


def bench(*words):
    """Returns how many reads and writes succeeded, and how many operations failed."""
    result = bench_result("load", *words)
    assert set(result["failures"]) <= {"UNCERTAIN", "TIMEOUT", "NO_QUORUM"}, result
    counts = {name: kind["done"] for name, kind in result["kinds"].items()}
    reads = counts.pop("read", 0) + 1  # The benchmark first looks whether its records exist.
    return reads, sum(counts.values()), result["failed"]


def entered_use():
    """Returns the reads and writes of the load, once the ledger has all that happened so far.

    Every node counts a part of the marker, so it is whole only when all readings are entered.
    """
    sherd("status", "--wait", 90)
    markers = ask("tenant", "show", "clock")["use"]["writes"]
    ask("-n", "clock", "set", "marker", "x")
    tenant_when("clock", lambda clock: clock["use"]["writes"] > markers)
    use = ask("cost", "show", "acme")["use"]
    return use["reads"], use["writes"]


def check(title, before, counts, killed):
    """Compares the use since `before` with the benchmark's counts, and returns the use so far."""
    after = entered_use()
    reads, writes, failed = counts
    charged_reads, charged_writes = (now - then for now, then in zip(after, before))
    print(f"{title}: {charged_reads} of {reads} reads, {charged_writes} of {writes} writes, {failed} failed")
    # A remainder of less than one operation is carried from one run into the next.
    assert writes * (NODES - killed) // NODES <= charged_writes <= writes + failed + min(killed, 1)
    assert reads * (READ_QUORUM - killed) // READ_QUORUM <= charged_reads
    assert charged_reads < (reads + failed) * NODES / READ_QUORUM + 1
    return after


def keeper():
    return json.loads(sherd("status", "--wait", 90, "--json"))["keeper"]["node"]


def pay_during(load, prefix):
    """Pays in until the load ends, and repeats each payment as after a lost answer."""
    count = 0
    while not load.done():
        count += 1
        words = "credit", "add", "acme", PAYMENT, "--reference", f"{prefix}-{count}"
        run(*words, "--timeout", "500ms")
        ask(*words)
    return count * PAYMENT


def run_with_kills(title, before, victims):
    faults = []
    # A start can take the rest of the run, so only the first comes before its end.
    for node, start in zip(victims, ("75%", "100%")):
        faults += "--at", "25%", f"kill:{node}", "--at", start, f"start:{node}"
    words = "run -w a --wanted uniform --clients 2 --depth 1 --target 200 --duration 8s".split()
    with ThreadPoolExecutor(1) as pool:
        load = pool.submit(bench, *words, "--warmup", 0, *faults)
        paid = pay_during(load, f"invoice-{before[1]}")
    assert min(load.result()[:2]) > 20, "the load was too small to tell"
    return check(title, before, load.result(), len(victims)), paid


def overspend():
    """Several clients at once write three times what the credit covers. Returns that credit."""
    covered, clients, depth = RECORDS // 3, 4, 4
    sherd("ns", "create", "small")
    ask("tenant", "create", "poor", "--namespaces", "small", "--price-mib-hour", 0, "--price-read", 0)
    ask("credit", "add", "poor", covered * PRICE_WRITE)
    result = bench_result("small", "load", "--clients", clients, "--depth", depth)
    assert set(result["failures"]) == {"NO_CREDIT"}, result
    stored = RECORDS - result["failed"]
    entered_use()
    poor = ask("tenant", "show", "poor")
    charged = poor["use"]["writes"]
    print(f"overspending: {stored} writes stored, {charged} charged, {covered} covered")
    assert poor["balance"] == (covered - charged) * PRICE_WRITE >= -NODES * PRICE_WRITE, poor
    # Near the end of the credit, one server may refuse a write that the others accept.
    assert stored * (NODES - 1) // NODES <= charged <= stored + clients * depth
    assert stored >= covered - clients * depth
    assert len(sherd("-n", "small", "scan").splitlines()) == stored
    return covered * PRICE_WRITE


def main():
    sherd("ns", "create", "load", "--default-ttl", "1h")
    sherd("ns", "create", "clock", "--min-shards", NODES)
    prices = "--price-mib-hour", 100000, "--price-read", PRICE_READ, "--price-write", PRICE_WRITE
    ask("accounting", "on", *prices)
    ask("tenant", "create", "acme", "--namespaces", "load")
    ask("tenant", "create", "clock", "--namespaces", "clock", "--nodes", "0-2")
    ask("credit", "add", "acme", CREDIT)
    ask("credit", "add", "clock", CREDIT)
    paid_in = 2 * CREDIT + overspend()

    use = check("no fault", (0, 0), bench("load"), 0)
    assert use[1] == RECORDS

    # The keeper dies with readings that it has not entered. The other nodes still have them.
    victim, counts = keeper(), bench("load")
    cluster("kill", victim)
    ask("settle")  # Only a new keeper can answer.
    cluster("start", victim)
    assert keeper() != victim
    use = check("the keeper, after the load", use, counts, 1)

    for title, offsets in ("a server", [1]), ("the keeper", [0]), ("the keeper and a server", [0, 3]):
        first = keeper()
        use, paid = run_with_kills(title, use, [(first + offset) % NODES for offset in offsets])
        paid_in += paid

    for node in range(NODES):
        cluster("kill", node)
    cluster("start")
    use = check("all servers, without load", use, (0, 0, 0), 0)
    use = check("no fault again", use, bench("load"), 0)

    tenants = close_books(paid_in)
    acme = tenants["acme"]
    assert (acme["use"]["reads"], acme["use"]["writes"]) == use
    assert acme["totals"]["charged"] > use[0] * PRICE_READ + use[1] * PRICE_WRITE
    ask("ledger", "verify")


main()
