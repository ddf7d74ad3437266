"""What the gateway refuses, and how it stops."""
import json

from api import KEYS, MIB, NS, PORT, Case, call, connect, read_reply


class Refusals(Case):
    def test_other_origins(self):
        body = {"key": "forged", "value": "v"}
        for host in ("example.invalid", "localhost.invalid", "127.0.0.1.invalid:80", "[::2]"):
            self.assert_error(call("POST", "/cache", body, {"Host": host}), 403, "FORBIDDEN_HOST")
        for headers in ({"Origin": "http://example.invalid"}, {"Origin": "null"},
                        {"Origin": "http://127.0.0.1:1"}, {"Sec-Fetch-Site": "same-site"}):
            self.assert_error(call("POST", "/cache", body, headers), 403, "FORBIDDEN_ORIGIN")
        for host in ("LOCALHOST", f"[::1]:{PORT}", f"127.0.0.1:{PORT}"):
            reply = self.ok("GET", "/cache?key=forged", None,
                            {"Host": host, "Origin": "http://" + host})
            self.assertFalse(reply.json["found"])

    def test_errors_keep_the_connection(self):
        connection = connect()
        self.addCleanup(connection.close)
        for target, status, code in (("/none", 404, "NO_ROUTE"), ("/cache/", 404, "NO_ROUTE"),
                                     ("/cache", 405, "BAD_METHOD")):
            connection.request("PUT", target, b"unread")
            reply = read_reply(connection.getresponse())
            self.assert_error(reply, status, code)
            self.assertIsNotNone(connection.sock)
        self.assertEqual(reply.headers["Allow"], "GET, HEAD, POST")

    def test_sizes_are_refused_before_the_body(self):
        for method, target, size, text in (("PUT", KEYS + "k", MIB * MIB + 1, "1099511627776"),
                                           ("POST", "/cache", 64 * MIB + 1, "64 MiB")):
            sock = self.send_head(method, target, f"Content-Length: {size}")
            self.assert_error(self.reply_on(sock), 413, "TOO_BIG", text)

    def test_ambiguous_length(self):
        for other in ("Content-Length: 2", "Transfer-Encoding: chunked"):
            sock = self.send_head("PUT", KEYS + "k", "Content-Length: 1", other)
            self.assert_error(self.reply_on(sock), 400, "BAD_ARGUMENT", "Content-Length")

    def test_json_limits(self):
        url = NS + "/batch/get"
        self.assert_error(call("POST", url, "[" * 100000), 400, "BAD_ARGUMENT", "nesting")
        self.assert_error(call("POST", url, {"keys": [0] * 70000}), 413, "TOO_BIG", "elements")
        self.assert_error(call("POST", url, {"keys": ["k"] * 16385}), 413, "TOO_BIG", "16384")
        self.ok("POST", url, {"keys": ['\\"' + "[" * 20]})

    def test_large_transfers(self):
        _, port = self.start_gateway()
        self.ok("PUT", KEYS + "slot", bytes(5 * MIB), port=port)
        uploads = [self.begin_put("slot", 5 * MIB, port=port) for _ in range(16)]
        self.assert_error(call("GET", KEYS + "slot", port=port), 503, "BUSY", "16")
        self.assert_error(call("PUT", KEYS + "slot", bytes(5 * MIB), port=port), 503, "BUSY", "16")
        self.ok("PUT", KEYS + "no-slot", b"small", port=port)
        for sock in uploads:
            sock.sendall(b"the last bytes arrive together with the hangup")
            sock.close()
        self.wait_until(lambda: self.ok("GET", "/stats", port=port).json["connections"] == 1)
        self.ok("GET", KEYS + "slot", port=port)

    def test_open_transactions(self):
        _, port = self.start_gateway()
        connection = connect(port)
        self.addCleanup(connection.close)

        def post(target, body=None):
            connection.request("POST", target, body and json.dumps(body))
            return read_reply(connection.getresponse())

        started = [post("/transaction/start").json for _ in range(1024)]
        self.assertEqual(len({entry["transaction_id"] for entry in started}), 1024)
        self.assert_error(post("/transaction/start"), 503, "BUSY", "1024")
        replies = [post("/cache", {"key": str(i), "value": "", **started[0]}) for i in range(257)]
        self.assertEqual(replies[255].status, 200)
        self.assert_error(replies[256], 413, "TOO_BIG", "256")
        post("/transaction/rollback", started[0])
        self.assertEqual(post("/transaction/start").status, 200)

    def test_connections(self):
        _, port = self.start_gateway("--max-connections", "2")
        held = [self.begin_put("held", 1, port=port) for _ in range(2)]
        self.assert_error(self.reply_on(self.open_socket(port)), 503, "BUSY", "--max-connections")
        for sock in held:
            sock.close()

        def is_admitted():
            try:
                return call("GET", "/openapi.json", port=port).status == 200
            except ConnectionError:
                return False

        self.wait_until(is_admitted)

    def test_sigterm_finishes_requests_in_flight(self):
        process, port = self.start_gateway()
        self.open_socket(port)  # an idle connection delays nothing
        stream = self.response_on(self.send_head("GET", NS + "/changes?prefix=none", port=port))
        upload = self.begin_put("last", 4, port=port)
        process.terminate()
        stream.read()  # its end shows that the gateway is stopping
        upload.sendall(b"word")
        reply = self.reply_on(upload)
        self.assertEqual((reply.status, reply.headers["Connection"]), (204, "close"))
        self.assertEqual(process.wait(30), 0)
        self.assertEqual(self.ok("GET", KEYS + "last").body, b"word")
