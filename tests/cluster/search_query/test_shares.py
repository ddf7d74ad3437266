"""Gateways that share an index by partition."""
import http.server
import json
import os
import socket
import subprocess
import threading

from api import call
from people import CLUSTER, WORK
from searching import ADMIN, SearchCase, add_user, keys_of

VALUES = {f"{'mine' if i % 4 == 0 else 'theirs'}/{i}": "kiwi " + "filler " * (i % 9)
          for i in range(120)}


def local(port, scheme="http"):
    return f"{scheme}://127.0.0.1:{port}"


class Shares(SearchCase):
    def start_pair(self, *options, scheme="http", second_share="2/2"):
        """The first gateway knows the second. Its own URL is never used."""
        process, second = self.start_gateway("--search-share", second_share, *options)
        peers = f"{local(second, scheme)}/unused, {local(second, scheme)}/"
        _, first = self.start_gateway("--search-share", "1/2", "--search-peers", peers, *options)
        return first, second, process

    def test_merging_and_an_outage(self):
        first, second, process = self.start_pair()
        self.put_all(VALUES)
        self.wait_for("kiwi", VALUES, port=first)
        own = self.found("kiwi", port=first, share="1/2")
        theirs = self.found("kiwi", port=second, share="2/2")
        self.assertTrue(own and theirs)
        self.assertCountEqual(own + theirs, VALUES)
        whole = self.hits("kiwi", port=first)
        scores = [hit["score"] for hit in whole]
        self.assertEqual(scores, sorted(scores, reverse=True))
        self.assertEqual(self.hits("kiwi", port=first, limit=7), whole)
        self.assertEqual(self.page("kiwi", port=first)["missing_shares"], [])
        self.assertEqual(self.page("kiwi", port=second)["missing_shares"], [1])  # it has no peers
        self.assert_error(self.ask("kiwi", port=first, cursor="s.abc"), 400, "BAD_CURSOR")
        self.assert_error(self.ask("(kiwi", port=first), 400, "BAD_QUERY", "parenthesis")

        _, tenant = add_user("sharer", "--role", "reader", "--ns", self.ns, "--prefix", "mine/")
        self.assertEqual(self.found("kiwi", port=first, user=tenant),
                         sorted(key for key in VALUES if key.startswith("mine/")))

        process.terminate()
        process.wait(30)
        self.assertEqual(self.found("kiwi", port=first, limit=7), own)
        self.assertEqual(self.page("kiwi", port=first)["missing_shares"], [2])
        done = self.cli(5, "kiwi", "--limit", "999", url=local(first))
        self.assertEqual(len(done.stdout.splitlines()), len(own))
        self.assertIn("share 2", done.stderr)
        reply = json.loads(self.cli(5, "kiwi", "--json", url=local(first)).stdout)
        self.assertEqual((len(reply["hits"]), reply["missing_shares"]), (20, [2]))
        self.assertIn("the gateway", self.cli(6, "kiwi", url=local(second)).stderr)

    def test_a_peer_with_another_share_is_missing(self):
        first, _, _ = self.start_pair(second_share="2/3")
        self.wait_for("kiwi", [], port=first)
        self.assertEqual(self.page("kiwi", port=first)["missing_shares"], [2])

    def test_a_peer_that_hangs_is_missing(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            url = local(silent.getsockname()[1])
            _, port = self.start_gateway("--search-share", "1/2", "--search-peers", f"{url},{url}")
            self.wait_until(lambda: self.page("kiwi", port=port)["missing_shares"] == [2])

    def test_hits_of_an_index_that_lags_are_dropped(self):
        """The peer goes on answering with a page from before the changes."""
        self.put_all({"kept": "kiwi", "overwritten": "kiwi", "deleted": "kiwi"})
        self.wait_for("kiwi", ["kept", "overwritten", "deleted"])
        body = self.ask("kiwi", share="1/1").body

        class Lagging(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        server = http.server.HTTPServer(("127.0.0.1", 0), Lagging)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        url = local(server.server_port)
        _, port = self.start_gateway("--search-share", "1/2", "--search-peers", f"{url},{url}")
        self.wait_until(lambda: len(self.page("unknown", port=port)["hits"]) == 3)
        self.put("overwritten", "melon")
        call("DELETE", f"/v1/namespaces/{self.ns}/keys/deleted", None, ADMIN)
        self.assertEqual(keys_of(self.page("unknown", port=port)), ["kept"])
        body = b'{"hits": [{}], "cursor": null}'
        self.assertEqual(self.page("unknown", port=port)["missing_shares"], [2])

    def test_tls(self):
        certificate, key = WORK / "gateway.crt", WORK / "gateway.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-nodes", "-subj", "/CN=test",
                        "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-addext", "subjectAltName=IP:127.0.0.1",
                        "-keyout", key, "-out", certificate], check=True, capture_output=True)
        self.put_all(VALUES)
        first, _, _ = self.start_pair("--tls-cert-path", certificate, "--tls-key-path", key,
                                      "--search-ca", certificate, scheme="https")
        url = local(first, "https")
        done = self.cli(0, "kiwi", "--ca", certificate, "--limit", "999", "--timeout", "60s",
                        url=url)
        self.assertEqual(len(done.stdout.splitlines()), len(VALUES))
        self.assertIn("certificate", self.cli(6, "kiwi", url=url).stderr)

    def test_bad_lists_of_peers(self):
        good = "http://localhost"
        for peers, cause in {good: "each share", f"{good},{good},{good}": "more URLs",
                             f"{good},localhost": "such as",
                             f"{good},http://0.0.0.0": "https"}.items():
            done = subprocess.run([os.environ["HTTP_GATEWAY"], "--dir", CLUSTER,
                                   "--http", "127.0.0.1:0",
                                   "--search-share", "1/2", "--search-peers", peers],
                                  capture_output=True, text=True, check=False, timeout=30)
            self.assertEqual(done.returncode, 2)
            self.assertIn(cause, done.stderr)
