"""Clients that leave, failed sets, outages, revocations and time limits, in all protocols."""

import base64
import concurrent.futures
import contextlib
import hashlib
import json
import os
import pathlib
import re
import socket
import time

from clients import KEYS, Case, User, command, frozen, new_name, outage, server_pid, sherd, store
from s3test import MIB, wait_until


def pass_time(seconds):
    """For what is defined by time itself, such as a later write or an idle transaction."""
    time.sleep(seconds)


def writes_of(gateway, key):
    """For each kind of write of a key: the protocol, and the request."""
    item = json.dumps({"items": [{"key": key, "value": "late"}, {"key": "x", "value": ""}]})
    others = b"".join(command("SET", f"{key}-{number}", "") for number in range(3))
    return {
        "set": ("redis", command("SET", key, "late")),
        "getset": ("redis", command("GETSET", key, "late")),
        "del": ("redis", command("DEL", key)),
        "mset": ("redis", command("MSET", key, "late", key + "-other", "late")),
        "pipeline": ("redis", others + command("SET", key, "late") * 2),
        "exec": ("redis", command("MULTI") + command("SET", key, "late") + command("EXEC")),
        "script": ("redis", command("EVAL", "redis.call('set', ARGV[1], 'late')", 0, key)),
        "memcached": ("memcached", store(key, b"late", " noreply")),
        "backlog": ("memcached", store("x", b"", " noreply") * 200 + store(key, b"late")),
        "put": ("http", gateway.request("http", "PUT", KEYS + key, b"late")),
        "delete": ("http", gateway.request("http", "DELETE", KEYS + key)),
        "batch": ("http", gateway.request("http", "POST", "/v1/namespaces/default/batch/put",
                                          item.encode())),
    }


class ClientsThatLeave(Case):
    def leave_writes(self, gateway, links):
        for kind, link in links.items():
            link.send(writes_of(gateway, self.prefix + kind)[kind][1])

    def connect_all(self, gateway):
        self.prefix = new_name()
        links = {kind: gateway.connect(protocol)
                 for kind, (protocol, _) in writes_of(gateway, "").items()}
        for kind in links:
            gateway.ok("http", "PUT", KEYS + self.prefix + kind, b"first")
        return links

    def write_later(self, gateway, kinds):
        pass_time(0.1)
        for kind in kinds:
            wait_until(lambda: gateway.call("http", "PUT", KEYS + self.prefix + kind,
                                            b"later")[0] == 204)

    def assert_later_writes_stay(self, gateway, other, kinds):
        gateway.wait_until_done()
        gateway.stop()  # It finishes its requests first.
        self.assertEqual({kind: other.value(self.prefix + kind) for kind in kinds},
                         dict.fromkeys(kinds, b"later"))

    def test_a_gateway_that_hung_replaces_no_later_write(self):
        gateway, other = self.start(), self.start()
        links = self.connect_all(gateway)
        flush = gateway.connect("redis")
        with frozen(gateway.process.pid):
            self.leave_writes(gateway, links)
            flush.send(command("FLUSHALL"))
            gateway.close_links()
            self.write_later(other, links)
        self.assert_later_writes_stay(gateway, other, links)

    def test_a_write_that_met_an_outage_is_not_tried_again(self):
        gateway, other = self.start(), self.start()
        links = self.connect_all(gateway)
        sherd("cluster", "stop", "0")
        self.leave_writes(gateway, links)
        for _ in range(2):  # The gateway reads the requests, and then sees their clients leave.
            gateway.info("connected_clients")
            gateway.close_links()
        with frozen(gateway.process.pid):
            sherd("cluster", "start", "0")
            self.write_later(other, links)
        self.assert_later_writes_stay(gateway, other, links)

    def test_a_write_that_waited_to_begin_replaces_no_later_one(self):
        gateway, other = self.start("--threads", "1"), self.start()
        links = self.connect_all(gateway)
        hang = self.enterContext(contextlib.ExitStack())
        with frozen(server_pid()):
            pass_time(1.1)  # After such a pause a client first asks whether its map is the newest.
            self.leave_writes(gateway, links)
            for _ in range(2):
                gateway.info("connected_clients")
                gateway.close_links()
            hang.enter_context(frozen(gateway.process.pid))
        self.write_later(other, links)
        hang.close()
        self.assert_later_writes_stay(gateway, other, links)

    def test_s3_replaces_no_later_object(self):
        gateway, other, bucket = self.start(), self.start(), "/" + new_name()
        other.ok("s3", "PUT", bucket)
        other.ok("s3", "PUT", bucket + "/source", b"late")
        listing = b"<Delete><Object><Key>many</Key></Object></Delete>"
        md5 = base64.b64encode(hashlib.md5(listing).digest()).decode()
        requests = {
            "put": ("PUT", bucket + "/put", b"late"),
            "copy": ("PUT", bucket + "/copy", b"", {"x-amz-copy-source": bucket + "/source"}),
            "delete": ("DELETE", bucket + "/delete"),
            "many": ("POST", bucket + "?delete", listing, {"Content-MD5": md5}),
        }
        for key in requests:
            gateway.ok("s3", "PUT", f"{bucket}/{key}", b"first")
        hang = self.enterContext(contextlib.ExitStack())
        with frozen(server_pid()):
            for request in requests.values():
                gateway.connect("s3").send(gateway.request("s3", *request))
            for _ in range(2):
                gateway.info("connected_clients")
            gateway.close_links()
            hang.enter_context(frozen(gateway.process.pid))
        for key in requests:
            other.ok("s3", "PUT", f"{bucket}/{key}", b"later")
        hang.close()
        gateway.wait_until_done()
        for key in requests:
            self.assertEqual(other.call("s3", "GET", f"{bucket}/{key}"), (200, b"later"), key)

    def test_a_client_need_not_wait_for_its_writes(self):
        gateway, other, key = self.start(), self.start(), new_name()
        link = gateway.connect("memcached")
        other.ok("http", "PUT", KEYS + key + "-count", b"0")
        with frozen(gateway.process.pid):
            link.send(store(key, b"kept", " noreply") + f"incr {key}-count 1 noreply\r\n".encode())
            link.close()
            pass_time(0.1)
            self.assertEqual(other.connect("redis").ask(command("INCR", key + "-count")), b":1\r\n")
        wait_until(lambda: (other.value(key), other.value(key + "-count")) == (b"kept", b"2"))

    def test_a_client_that_ends_its_side_gets_all_replies(self):
        gateway, key, count = self.start(), new_name(), 600
        link = gateway.connect("redis")
        link.send(b"".join(command("MSET", f"{key}{n % 100}", n, key, n) if n % 7 == 0
                           else command("SET", f"{key}{n % 100}", n) for n in range(count)))
        link.socket.shutdown(socket.SHUT_WR)
        self.assertEqual(link.input.read(), b"+OK\r\n" * count)
        self.assertEqual(gateway.value(key + "99"), b"599")

    def test_tcp_probes_idle_connections(self):
        gateway = self.start()
        for protocol, port in gateway.ports.items():
            ends = f":{port:04X} 0100007F:{gateway.connect(protocol).socket.getsockname()[1]:04X}"

            def timers():
                lines = pathlib.Path("/proc/net/tcp").read_text().splitlines()
                return [line.split()[5][:2] for line in lines if ends in line]
            wait_until(lambda: timers() == ["02"], 10)


def bytes_written(pid):
    return int(re.search(r"wchar: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text())[1])


class LongCopies(Case):
    def begin_copy(self, gateway):
        """Stops the server when it has stored a part of the copy, until the reply has begun.

        The copy asks for a checksum that its source lacks, so that the bytes must be read.
        """
        self.bucket, self.body = "/" + new_name(), os.urandom(24 * MIB)
        gateway.ok("s3", "PUT", self.bucket)
        gateway.ok("s3", "PUT", self.bucket + "/source", self.body)
        link, before = gateway.connect("s3"), bytes_written(server_pid())
        link.send(gateway.request("s3", "PUT", self.bucket + "/copy", b"",
                                  {"x-amz-copy-source": self.bucket + "/source",
                                   "x-amz-checksum-algorithm": "CRC32"}))
        wait_until(lambda: bytes_written(server_pid()) > before + MIB, pause=0.001)
        with frozen(server_pid()):
            status, headers = link.read_head()
            self.assertEqual((status, headers.get("transfer-encoding")), (200, "chunked"))
            return link, self.read_chunk(link) + self.read_chunk(link)

    def read_chunk(self, link):
        return link.input.read(int(link.input.readline(), 16) + 2)[:-2]

    def test_blanks_come_until_the_result(self):
        gateway = self.start()
        link, text = self.begin_copy(gateway)
        text += b"".join(iter(lambda: self.read_chunk(link), b""))
        self.assertRegex(text, rb"^<\?xml [^>]*>\s* <CopyObjectResult .*</CopyObjectResult>$")
        self.assertIn(hashlib.md5(self.body).hexdigest().encode(), text)

    def test_a_copy_ends_with_its_client(self):
        gateway = self.start()
        self.begin_copy(gateway)[0].close()
        gateway.ok("s3", "PUT", self.bucket + "/copy", b"later")
        gateway.wait_until_done()
        self.assertEqual(gateway.ok("s3", "GET", self.bucket + "/copy"), b"later")


class FailedSets(Case):
    def test_a_refused_set_deletes_the_old_value(self):
        sherd("ns", "create", "tight", "--max-value", "100KiB", "--quota", "50KiB")
        link = self.start("--ns", "tight").connect("memcached")
        for request, reply in ((store("k", bytes(5 * MIB)), b"SERVER_ERROR object too large"),
                               (store("k", bytes(MIB)), b"SERVER_ERROR object too large"),
                               (b"set k 0 0 1\r\nxyz", b"CLIENT_ERROR bad data chunk")):
            self.assertEqual(link.ask(store("k", b"old")), b"STORED\r\n")
            self.assertIn(reply, link.ask(request + b"get k\r\n"))
            self.assertEqual(link.input.readline(), b"END\r\n")
        self.assertEqual(link.ask(store("k", b"old")), b"STORED\r\n")
        wait_until(lambda: link.ask(store(new_name(), os.urandom(60000))) != b"STORED\r\n")
        self.assertIn(b"SERVER_ERROR", link.ask(store("k", os.urandom(60000)) + b"get k\r\n"))
        self.assertEqual(link.input.readline(), b"END\r\n")


class Outages(Case):
    def test_no_secret_is_called_wrong_and_no_old_value_stays(self):
        warm = self.start()
        sets = {key: warm.connect("memcached") for key in ("stale", "renewed")}
        for key, link in sets.items():
            self.assertEqual(link.ask(store(key, b"old")), b"STORED\r\n")
        # These are more than a gateway deletes at a time.
        crowd = {warm.connect("memcached"): [new_name() for _ in range(50)] for _ in range(8)}
        crowd_keys = [key for keys in crowd.values() for key in keys]
        sherd("mset", *(word for key in crowd_keys[::2] for word in (key, "old")))
        token = sherd("user", "token", self.user.name).stdout.strip()
        bearer = {"Authorization": "Bearer " + token}
        hang = self.enterContext(contextlib.ExitStack())
        with outage(), concurrent.futures.ThreadPoolExecutor() as pool:
            for key, link in sets.items():
                link.send(store(key, b"new"))
            for link, keys in crowd.items():
                link.send(b"".join(store(key, b"new") for key in keys))
            cold = self.start()
            calls = [pool.submit(cold.call, "s3", "GET", "/"),
                     pool.submit(cold.call, "http", "GET", "/v1/session"),
                     pool.submit(cold.call, "http", "GET", "/v1/session", headers=bearer)]
            for protocol, code in (("redis", b"-LOADING "), ("memcached", b"SERVER_ERROR ")):
                link = cold.connect(protocol, signs_in=False)
                link.send(cold.sign_in_request(protocol) + b"get a\r\n")
                self.assertRegex(link.input.read(), b"^%s.*list of users.*\r\n$" % code)
            self.assertEqual([call.result()[0] for call in calls], [503] * 3)
            for link in [*sets.values(), *list(crowd) * 50]:
                self.assertIn(b"SERVER_ERROR", link.input.readline())
            hang.enter_context(frozen(warm.process.pid))
        wait_until(lambda: cold.call("http", "PUT", KEYS + "renewed", b"later")[0] == 204)
        hang.close()
        wait_until(lambda: cold.value("stale") is None)
        warm.stop()
        self.assertEqual(cold.value("renewed"), b"later")
        self.assertEqual(cold.connect("redis").ask(command("EXISTS", *crowd_keys[::2])), b":0\r\n")


class Revocations(Case):
    def test_the_connections_of_a_revoked_user_are_closed(self):
        gateway, leaver, bucket = self.start(), User(), "/" + new_name()
        gateway.ok("s3", "PUT", bucket)
        stays = gateway.connect("redis")
        links = [gateway.connect(protocol, leaver)
                 for protocol in ("redis", "memcached", "http", "http", "s3")]
        links[2].fetch(gateway.request("http", "GET", "/v1/session", user=leaver))
        links[3].send(gateway.request("http", "GET", "/v1/namespaces/default/changes?prefix=none",
                                      user=leaver))
        self.assertEqual(links[3].read_head()[0], 200)
        upload = gateway.request("s3", "PUT", bucket + "/k", bytes(100), {"Expect": "100-continue"},
                                 user=leaver)
        self.assertIn(b" 100 ", links[4].ask(upload[:-100]))
        sherd("user", "revoke", leaver.name)
        for link in links:
            link.socket.settimeout(30)
            link.input.read()
        self.assertEqual(stays.ask(command("PING")), b"+PONG\r\n")


class Patterns(Case):
    def test_a_costly_pattern_is_refused(self):
        link, pattern = self.start().connect("redis"), "*" + "[aaaaaaaaaaaaaaaaaa]" * 100 + "b"
        refusal = b"-ERR pattern too costly"
        self.assertEqual(link.ask(command("HSET", "costly", "a" * MIB, "v")), b":1\r\n")
        for words in (("HSCAN", "costly", 0, "MATCH", pattern),
                      ("CONFIG", "GET", *["*[" + "x" * MIB + "]"] * 2)):
            self.assertIn(refusal, link.ask(command(*words)), words[0])
        link.send(b"".join(command("SET", f"{n}{'a' * 1000}", "") for n in range(500)))
        self.assertEqual({link.input.readline() for _ in range(500)}, {b"+OK\r\n"})
        cursor = 0  # The limit is for one page, and a page that is slow to come ends early.
        while refusal not in link.ask(command("SCAN", cursor, "COUNT", 1000, "MATCH", pattern)):
            _, cursor, _ = (link.input.readline().strip() for _ in range(3))
            self.assertNotEqual(cursor, b"0")
        self.assertEqual(link.ask(command("HSCAN", "costly", 0, "MATCH", "*ab*")), b"*2\r\n")


class Transactions(Case):
    def test_an_idle_one_is_rolled_back(self):
        gateway = self.start()
        gateway.value("k")
        sherd("config", "set", "transaction_timeout", "3s")
        self.addCleanup(sherd, "config", "set", "transaction_timeout", "30s")
        os.environ["TMPDIR"] = os.environ["WORK"]
        pass_time(1.1)  # A client trusts its map for a second.

        def on_http(route, transaction):
            query = "?transaction_id=" + json.loads(transaction)["transaction_id"]
            body = json.dumps({"key": "txn-http", "value": "v"} if route == "/cache" else {})
            return gateway.call("http", "POST", route + query, body.encode())[0]

        idle, busy = (gateway.ok("http", "POST", "/transaction/start") for _ in range(2))
        files = [sherd("txn", "begin", *options).stdout.strip()
                 for options in ((), (), ("--timeout", "1m"))]
        end = time.monotonic() + 3.5
        while time.monotonic() < end:
            self.assertEqual(on_http("/cache", busy), 200)
            sherd("txn", files[1], "set", "txn-cli", "v")
            pass_time(0.5)
        self.assertEqual([on_http("/transaction/commit", t) for t in (busy, idle)], [200, 404])
        self.assertEqual([sherd("txn", files[n], "commit", check=False).returncode
                          for n in (1, 0, 2)], [0, 3, 0])
