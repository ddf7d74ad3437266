"""A write that is held up in a gateway or a server, and whose client leaves or stays."""

import time

from clients import Case, command, frozen, new_name, server_pid, sherd
from s3test import wait_until

SLACK_SECONDS = {"raft": 2, "origin": 0.1}


def values_of(ns, keys):
    return sherd("-n", ns, "mget", *keys).stdout.split()


class RelayedWrites(Case):
    def send_late(self, links, leavers, ns):
        for key, link in links.items():
            link.send(command("SET", key, "late"))
        time.sleep(0.1)  # A gateway that runs passes them on.
        for key in leavers:
            links[key].close()
        time.sleep(SLACK_SECONDS[ns])

    def hold_up(self, ns, pid_of):
        """Each key has a write that was held up. That of the first few is the only one."""
        gateway = self.start("--ns", ns, "--threads", "6")  # Each draws a server to ask etcd.
        keys = [new_name() for _ in range(24)]  # so that each server is the agent of some
        waited, left, overwritten = keys[:4], keys[4:8], keys[8:]
        links = {key: gateway.connect("redis") for key in keys}
        for key, link in links.items():
            self.assertEqual(link.ask(command("SET", key, "first")), b"+OK\r\n")
        with frozen(pid_of(gateway)):  # for less than a write's timeout
            self.send_late({key: links[key] for key in waited + left}, left, ns)
        self.assertEqual([links[key].input.readline() for key in waited], [b"+OK\r\n"] * 4)
        wait_until(lambda: values_of(ns, left) == ["late"] * 4)
        with frozen(pid_of(gateway)):
            self.send_late({key: links[key] for key in overwritten}, overwritten, ns)
            sherd("-n", ns, "mset", *(word for key in overwritten for word in (key, "later")),
                  "--timeout", "30s")
        gateway.close_links()
        gateway.wait_until_done()
        gateway.stop()
        self.assertEqual(values_of(ns, keys), ["late"] * 8 + ["later"] * 16)

    def test_in_the_gateway(self):
        for ns in SLACK_SECONDS:
            self.hold_up(ns, lambda gateway: gateway.process.pid)

    def test_in_a_server(self):
        for ns in SLACK_SECONDS:
            self.hold_up(ns, lambda _: server_pid())
