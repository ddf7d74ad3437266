"""Runs the workloads of registers.py and bank.py through several gateways while servers are killed.

This program judges the bank. It leaves the registers' history for check_history to judge.
"""

import argparse
import functools
import random
import subprocess
import threading
import time

import bank
from clients import MemcachedClient, RedisClient
from registers import Registers

PATIENCE_S = 90
PAUSE_S = 0.004  # between steps, to leave processor time to the servers


class Worker(threading.Thread):
    """Repeats `step`, and counts how often it returned true."""

    def __init__(self, step):
        super().__init__(daemon=True)
        self.step = step
        self.successes = 0
        self.must_stop = False
        self.has_stopped = False

    def run(self):
        while not self.must_stop:
            self.successes += self.step()
            time.sleep(random.uniform(0, 2 * PAUSE_S))
        self.has_stopped = True


def wait_until(workers, condition, what):
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert all(worker.is_alive() for worker in workers), "a client has failed"
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.01)


def wait_for_progress(workers, steps):
    goals = {worker: worker.successes + steps for worker in workers}
    wait_until(workers, lambda: all(w.successes >= goals[w] for w in workers), "progress")


def wait_for_error(workers, registers):
    before = registers.errors.total()
    wait_until(workers, lambda: registers.errors.total() > before, "a request to fail")


def inject_faults(options, workers, registers):
    """Writes go on without one server. Without two they are refused, or end uncertain."""

    def sherd(*words):
        command = [options.sherd, *map(str, words), "--dir", options.dir]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    wait_for_progress(workers, 5)
    for number in range(options.rounds):
        first, second = random.sample(range(options.nodes), 2)
        print(f"round {number}: killing node {first}", flush=True)
        sherd("cluster", "kill", first)
        wait_for_progress(workers, 3)
        if number % 2 == 1:
            print(f"round {number}: killing node {second}", flush=True)
            sherd("cluster", "kill", second)
            wait_for_error(workers, registers)
        sherd("cluster", "start")
        wait_for_progress(workers, 3)
        registers.change_keys()
    wait_for_progress(workers, 3)


def run(options, registers):
    tellers, steps = [], []
    for number, (redis_port, memcached_port) in enumerate(options.gateway):
        tellers.append(bank.Teller(number, RedisClient(redis_port)))
        clients = RedisClient(redis_port), RedisClient(redis_port), MemcachedClient(memcached_port)
        steps += [functools.partial(registers.step, client) for client in clients]
        if options.auditors:
            steps.append(functools.partial(bank.audit_often, RedisClient(redis_port)))
    bank.open_accounts(tellers[0].client)
    workers = [Worker(step) for step in steps + [teller.step for teller in tellers]]
    for worker in workers:
        worker.start()
    try:
        inject_faults(options, workers, registers)
    finally:
        for worker in workers:
            worker.must_stop = True
        for worker in workers:
            worker.join()
    assert all(worker.has_stopped for worker in workers), "a client has failed"
    for workload in registers, *tellers:
        workload.check()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--gateway", action="append", nargs=2, type=int, metavar=("REDIS_PORT", "MEMCACHED_PORT")
    )
    parser.add_argument("--rounds", type=int, default=3, help="of killing and restarting")
    parser.add_argument("--auditors", action="store_true", help="add clients that only run MGET")
    parser.add_argument("--nodes", type=int, required=True)
    for name in "--sherd", "--dir", "--history":
        parser.add_argument(name, required=True)
    options = parser.parse_args()
    with open(options.history, "w", encoding="ascii") as file:
        run(options, Registers(file))


if __name__ == "__main__":
    main()
