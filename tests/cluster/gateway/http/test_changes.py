"""Changes as server-sent events."""
import json

from api import KEYS, NS, SCHEMAS, Case, Reply, call, check_contract, sherd, validate


class Changes(Case):
    def subscribe(self, target):
        sock = self.send_head("GET", target)
        response = self.response_on(sock)
        sock.close()  # the response keeps it open
        if response.status == 200:
            check_contract("GET", target, None, Reply(200, response.headers, b"", None))
        return response

    def next_event(self, stream):
        while True:
            lines = list(iter(lambda: stream.readline().decode().rstrip("\n"), ""))
            self.assertTrue(lines, "the stream has ended")
            fields = dict(line.split(": ", 1) for line in lines if not line.startswith(":"))
            if fields and "reachable" not in fields["event"]:
                return fields["event"], json.loads(fields["data"])

    def expect_change(self, stream, kind, **members):
        event, data = self.next_event(stream)
        validate(data, SCHEMAS["Change"])
        self.assertEqual((event, {name: data[name] for name in members}), (kind, members))

    def test_events_of_a_prefix(self):
        self.ok("PUT", KEYS + "w/old", b"1")
        stream = self.subscribe(NS + "/changes?prefix=w/")
        self.expect_change(stream, "set", key="w/old", existing=True)
        self.assertEqual(self.next_event(stream), ("ready", {}))
        self.ok("PUT", KEYS + "elsewhere", b"1")
        version = self.ok("PUT", KEYS + "w/a%0A%0Ab", b"22").headers["ETag"].strip('"')
        self.expect_change(stream, "set", key="w/a\n\nb", size=2, version=version, existing=False)
        self.ok("DELETE", KEYS + "w/old")
        self.expect_change(stream, "delete", key="w/old")

    def test_end_of_a_namespace(self):
        sherd("ns", "create", "brief")
        stream = self.subscribe("/v1/namespaces/brief/changes")
        self.assertEqual(self.next_event(stream), ("ready", {}))
        sherd("ns", "drop", "brief")
        self.assertEqual(self.next_event(stream), ("end", {"cause": "dropped"}))
        self.assertEqual(stream.read(), b"")

    def test_streams_are_limited_and_a_hangup_frees_one(self):
        _, port = self.start_gateway()
        target = NS + "/changes?prefix=quiet"

        def subscribe():
            with self.send_head("GET", target, port=port) as sock:
                return self.response_on(sock)

        streams = [subscribe() for _ in range(16)]
        self.assertEqual({stream.status for stream in streams}, {200})
        self.assert_error(call("GET", target, port=port), 503, "BUSY", "16")
        streams[0].close()
        self.wait_until(lambda: subscribe().status == 200)
