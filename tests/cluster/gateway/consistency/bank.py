"""Commands of several keys are atomic and isolated.

Tellers move money between accounts, and count their transfers in the same transaction. The sum of
all accounts never changes, and a teller's count fits the replies that it got. Apart from that,
MSET writes one stamp to a group of keys, so MGET must always find them equal.
"""

import collections
import itertools
import random

from clients import UNKNOWN, Refused

ACCOUNTS = [f"account-{i}" for i in range(5)]
STAMPS = [f"stamp-{i}" for i in range(3)]
OPENING_BALANCE = 100


def has_failed(reply):
    return reply is UNKNOWN or isinstance(reply, Refused)


def set_all(client, keys, value):
    return client.call("MSET", *itertools.chain(*((key, value) for key in keys)))


def audit(client):
    """Returns whether the keys could be read."""
    values = client.call("MGET", *ACCOUNTS, *STAMPS)
    if has_failed(values):
        return False
    balances, stamps = [int(v) for v in values[: len(ACCOUNTS)]], values[len(ACCOUNTS) :]
    assert sum(balances) == OPENING_BALANCE * len(ACCOUNTS), f"the balances are {balances}"
    assert len(set(stamps)) == 1, f"MGET saw part of an MSET: {stamps}"
    return True


def audit_often(client):
    """Reads back to back, because a torn read needs a commit to fall between its keys."""
    return all(audit(client) for _ in range(10))


def open_accounts(client):
    reply = set_all(client, ACCOUNTS, OPENING_BALANCE)
    assert reply == "OK", f"the accounts were not opened: {reply}"


class Teller:
    def __init__(self, name, client):
        self.count_key = f"transfers-{name}"
        self.client = client
        self.outcomes = collections.Counter()

    def commit(self, *writes):
        *_, reply = self.client.pipeline(["MULTI"], *writes, ["INCR", self.count_key], ["EXEC"])
        if isinstance(reply, list):
            assert not any(isinstance(part, Exception) for part in reply), reply
            outcome = "committed"
        else:
            outcome = "unknown" if reply is UNKNOWN else "aborted"
        self.outcomes[outcome] += 1
        return outcome == "committed"

    def transfer_watched(self, source, target, amount):
        watched, balances = self.client.pipeline(
            ["WATCH", source, target], ["MGET", source, target]
        )
        if has_failed(watched) or has_failed(balances):
            self.client.call("UNWATCH")
            return False
        return self.commit(
            ["SET", source, int(balances[0]) - amount], ["SET", target, int(balances[1]) + amount]
        )

    def step(self):
        """Transfers money, stamps and audits. Returns whether the transfer and the stamp held."""
        source, target = random.sample(ACCOUNTS, 2)
        amount = random.randint(1, 20)
        if random.random() < 0.7:
            is_committed = self.transfer_watched(source, target, amount)
        else:
            is_committed = self.commit(["DECRBY", source, amount], ["INCRBY", target, amount])
        is_stamped = set_all(self.client, STAMPS, random.getrandbits(60)) == "OK"
        return audit(self.client) and is_committed and is_stamped

    def check(self):
        count = self.client.call("GET", self.count_key)
        assert not has_failed(count) and audit(self.client), "the final read failed"
        least = self.outcomes["committed"]
        most = least + self.outcomes["unknown"]
        assert least <= int(count) <= most, f"{count} transfers were made: {self.outcomes}"
        print(f"{self.count_key}:", dict(self.outcomes))
