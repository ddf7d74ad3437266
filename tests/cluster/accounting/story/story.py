"""story.py short|full: one tenant pays, another contributes a node, and anyone can check the books.

Each tenant acts through a user of its own. In the full story the contributor brings a new node, a
value expires, and the cluster is restarted.
"""

import os
import sys
import time
from pathlib import Path

from commands import NOT_FOUND, REFUSED, WORK, ask, close_books, cluster, sherd, tenant_when

IS_FULL = sys.argv[1] == "full"
PRICE_MIB_SECOND, PRICE_READ, PRICE_WRITE = 100, 1, 10
PAYMENT = 1_000_000
VALUE = os.urandom(1 << 20)
PER_SECOND = PRICE_MIB_SECOND * 1.5  # for VALUE, at 2+1 and at 4+2
TTL_ROUNDING = 0.001  # Servers round an expiry down by less than this share of the TTL.
DAMAGED = 7

ALICE = "-n", "photos", "--credential", f"{WORK}/alice.key"
BOB = "-n", "logs", "--credential", f"{WORK}/bob.key"


def open_accounts():
    prices = "--price-read", PRICE_READ, "--price-write", PRICE_WRITE
    ask("accounting", "on", "--price-mib-hour", PRICE_MIB_SECOND * 3600, *prices)
    for tenant, user, ns in ("acme", "alice", "photos"), ("coop", "bob", "logs"):
        ask("ns", "create", ns)
        ask("user", "add", user, "--role", "writer", "--out", f"{WORK}/{user}.key")
        ask("tenant", "create", tenant, "--users", user, "--namespaces", ns)


def account_when(name, condition):
    if not IS_FULL:
        ask("settle", "acme")  # Every command enters the use so far, which saves seconds of waiting.
    return tenant_when(name, condition)


def is_refused(user, key, *options):
    answer = ask("set", key, "-", *options, *user, data=VALUE, code=REFUSED)
    assert answer["outcome"] == "NO_CREDIT", answer
    sherd("get", key, *user, code=NOT_FOUND)


def pay_and_store():
    """Returns the price of holding the value, and the times before and after its write."""
    is_refused(ALICE, "cat")
    assert ask("set", "cat", "x", *ALICE[2:], code=REFUSED)["outcome"] == "DENIED"  # in `default`

    quote = ask("cost", "quote", "--size", "1MiB", "--ttl", "1h", *ALICE)
    assert quote["storage"] == PER_SECOND * 3600, quote
    assert quote["total"] == quote["storage"] + PRICE_WRITE < PAYMENT < 2 * quote["total"], quote

    ask("credit", "add", "acme", PAYMENT, *ALICE[2:], code=REFUSED)
    ask("credit", "add", "acme", PAYMENT)
    before = time.monotonic()
    ask("set", "cat", "-", "--ttl", "1h", *ALICE, data=VALUE)
    after = time.monotonic()
    assert sherd("get", "cat", *ALICE) == VALUE
    is_refused(ALICE, "dog", "--ttl", "1h")  # The first value has taken more than half.

    acme = account_when("acme", lambda t: t["use"]["writes"] == 1 and t["escrow"] > 0)
    spent = PER_SECOND * (time.monotonic() - before)
    assert quote["storage"] * (1 - TTL_ROUNDING) - spent <= acme["escrow"] <= quote["storage"], (quote, acme)
    keys = ask("cost", "show", "acme", "--by-key", *ALICE[2:])["keys"]
    assert [(key["key"], key["size"]) for key in keys] == [("cat", len(VALUE))], keys
    return quote["storage"], before, after


def contribute_and_store():
    is_refused(BOB, "today")
    node = 2
    if IS_FULL:
        node = 6
        cluster("add")
        for number in range(20):  # The operator's data, of which the new node gets a share.
            sherd("set", f"filler-{number}", "-", data=VALUE[: 64 << 10])
    ask("tenant", "set", "coop", "--nodes", node)
    account_when("coop", lambda t: t["available"] > 3 * PRICE_WRITE)
    ask("set", "today", "sunny", *BOB)
    assert sherd("get", "today", *BOB) == b"sunny"

    coop = account_when("coop", lambda t: t["use"]["writes"] == 1)
    assert coop["totals"]["paid_in"] == 0 and coop["totals"]["charged"] >= PRICE_WRITE, coop
    (settled,) = ask("settle", "coop")["tenants"]
    assert settled["earnings"] == 0 and settled["balance"] > 0, settled
    assert ask("tenant", "show", "acme", *BOB[2:], code=REFUSED)["outcome"] == "DENIED"


def delete_early(price, before_write, after_write):
    shortest = time.monotonic() - after_write
    ask("del", "cat", *ALICE)
    acme = account_when("acme", lambda t: t["escrow"] == 0)
    longest = time.monotonic() - before_write

    # She has paid for the time that the value was held, and has all the rest back.
    operations = acme["use"]["reads"] * PRICE_READ + acme["use"]["writes"] * PRICE_WRITE
    storage = PAYMENT - acme["balance"] - operations
    print(f"{storage} of {price} paid for {shortest:.1f} to {longest:.1f} s")
    assert PER_SECOND * shortest - 10 <= storage <= PER_SECOND * longest + 10, acme
    # A shard that moves to the new node may be refunded at its old one, and held again.
    entries = ask("tenant", "statement", "acme", "--limit", "1000")["entries"]
    holds = [entry["amount"] for entry in entries if entry["kind"] == "hold"]
    assert acme["totals"]["refunded"] + storage == sum(holds), (acme, holds)
    assert price * (1 - TTL_ROUNDING) <= sum(holds) and max(holds) <= price + 1, holds


def expire():
    """A value that lives to its end costs its quote."""
    quote = ask("cost", "quote", "--size", "1MiB", "--ttl", "10s", *ALICE)
    before = ask("tenant", "show", "acme")
    ask("set", "brief", "-", "--ttl", "10s", *ALICE, data=VALUE)
    after = account_when("acme", lambda t: t["use"]["writes"] == 2 and t["escrow"] == 0)
    cost = before["balance"] - after["balance"]
    assert 0.9 * quote["total"] <= cost <= quote["total"] + 2, (quote, before, after)


def verify_offline(content, *options, code=0):
    path = Path(WORK, "copy")
    path.write_bytes(content)
    return ask("ledger", "verify", path, *options, code=code)


def audit():
    tenants = close_books(PAYMENT)
    if IS_FULL:
        cluster("down")
        cluster("up")
        assert {t["name"]: t["balance"] for t in ask("tenant", "list")["tenants"]} == {
            name: tenant["balance"] for name, tenant in tenants.items()
        }
    online = ask("ledger", "verify")
    ask("ledger", "export", f"{WORK}/ledger")
    cluster("down")

    export = Path(WORK, "ledger").read_bytes()
    verdict = verify_offline(export, "--authority", online["authority"], "--head", online["head"])
    assert verdict["balanced"] and verdict["paid_in"] == PAYMENT, verdict
    assert [t["name"] for t in verdict["tenants"]] == list(tenants), verdict
    for tenant in verdict["tenants"]:
        for account in "balance", "escrow", "earnings":
            assert tenant[account] == tenants[tenant["name"]][account], (tenant, tenants)

    last = verdict["blocks"] - 1
    for offset, blocks in (100, [0]), (len(export) // 2, range(1, last)), (len(export) - 1, [last]):
        changed = bytearray(export)
        changed[offset] ^= 1
        refusal = verify_offline(changed, code=DAMAGED)
        assert refusal["block"] in blocks and f"block {refusal['block']} " in refusal["error"], refusal


open_accounts()
stored = pay_and_store()
contribute_and_store()
delete_early(*stored)
if IS_FULL:
    expire()
audit()
