"""guard.py URL FOLDER: stands in for a member of an etcd that shows its status only to root.

It passes all other requests on to URL, and writes its own port to FOLDER/port. It refuses every
path that is a line of FOLDER/denied, and all Raft keys if that has the line "raft".
"""
import base64
import contextlib
import http.client
import http.server
import pathlib
import re
import sys
import threading

ADDRESS, FOLDER = sys.argv[1].removeprefix("http://"), pathlib.Path(sys.argv[2])
DENIED = b'{"error":"etcdserver: permission denied","code":7,' \
         b'"message":"etcdserver: permission denied"}'


def is_denied(path, body):
    denied = ["/v3/maintenance/status", *(FOLDER / "denied").read_text().split()]
    keys = [base64.b64decode(key) for key in re.findall(rb'"key":"([^"]*)"', body)]
    return path in denied or ("raft" in denied and any(b"/raft/" in key for key in keys))


class Guard(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with contextlib.suppress(ConnectionError):  # the client then sees a broken connection
            status, reply = (403, DENIED) if is_denied(self.path, body) else self.pass_on(body)
            self.send_response(status)
            self.send_header("Content-Length", str(len(reply)))
            self.end_headers()
            self.wfile.write(reply)

    do_GET = do_POST

    def pass_on(self, body):
        with contextlib.closing(http.client.HTTPConnection(ADDRESS)) as member:
            member.request(self.command, self.path, body, dict(self.headers))
            response = member.getresponse()
            return response.status, response.read()

    def log_message(self, *_):
        pass


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Guard)
(FOLDER / "port").write_text(f"{server.server_port}\n")
threading.Thread(target=server.serve_forever, daemon=True).start()
sys.stdin.read()
