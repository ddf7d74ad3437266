"""contenders.py FOLDER PORT...: counts and takes a lock through each gateway, from two threads each.

It rewrites FOLDER/progress with the number of rounds that its slowest thread has finished, stops
when FOLDER/stop exists, and fails unless no increment was lost or repeated and the lock was never
held twice.
"""

import os
import sys
import threading
import time

import redis

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"
UNCHANGED = ("NO_QUORUM", "TIMEOUT", "CONFLICT")

folder, ports = sys.argv[1], sys.argv[2:]
stopping = threading.Event()
critical = threading.Lock()


class Contender(threading.Thread):
    def __init__(self, port):
        super().__init__(daemon=True)
        self.client = redis.Redis(port=int(port), host="127.0.0.1")
        self.numbers, self.uncertain, self.turns = [], 0, 0
        self.has_ended_well = False

    def ask(self, *command):
        """Returns the reply and None, or None and the name of the failure."""
        try:
            return self.client.execute_command(*command), None
        except redis.ResponseError as error:
            name = str(error).split()[0].rstrip(":")
            assert name == "UNCERTAIN" or name in UNCHANGED, error
            return None, name

    def count(self):
        number, failure = self.ask("INCRBY", "count", 1)
        self.uncertain += failure == "UNCERTAIN"
        if not failure:
            self.numbers.append(number)

    def take_turn(self):
        # After an uncertain attempt, only the lock's value tells who has it.
        was_set, _ = self.ask("SET", "lock", self.name, "NX")
        if not was_set and self.ask("GET", "lock")[0] != self.name.encode():
            return
        assert critical.acquire(blocking=False), "the lock is held twice"
        holder, failure = self.ask("GET", "lock")
        assert failure or holder == self.name.encode(), holder
        critical.release()
        self.turns += 1
        while self.ask("EVAL", RELEASE, 1, "lock", self.name)[1]:
            pass

    def run(self):
        while not stopping.is_set():
            self.count()
            self.take_turn()
        self.has_ended_well = True


contenders = [Contender(port) for port in ports * 2]
for contender in contenders:
    contender.start()
while not os.path.exists(f"{folder}/stop") and all(c.is_alive() for c in contenders):
    rounds = min(sum(c.turns for c in contenders), *(len(c.numbers) for c in contenders))
    with open(f"{folder}/progress.new", "w", encoding="ascii") as file:
        print(rounds, file=file)
    os.replace(f"{folder}/progress.new", f"{folder}/progress")
    time.sleep(0.05)
stopping.set()
for contender in contenders:
    contender.join(30)
assert all(c.has_ended_well for c in contenders)

numbers = [number for c in contenders for number in c.numbers]
uncertain = sum(c.uncertain for c in contenders)
total = int(contenders[0].client.get("count"))
print(f"{len(numbers)} increments, {uncertain} uncertain, {total} counted")
assert len(set(numbers)) == len(numbers), "two increments got one number"
assert max(numbers) <= total
assert len(numbers) <= total <= len(numbers) + uncertain
