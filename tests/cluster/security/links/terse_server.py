"""terse_server.py PORT MECHANISM: greets as a busy libzmq does.

Such a server reads a peer's whole greeting at once, and hangs up on another mechanism before it has
named its own. A peer that sends only its signature and major version gets the rest.
"""
import socketserver
import sys

OPENING = b"\xff" + bytes(8) + b"\x7f\x03"


class Greeter(socketserver.BaseRequestHandler):
    def handle(self):
        received = self.request.recv(100)  # The peer speaks first.
        self.request.sendall(OPENING)
        while len(received) < len(OPENING):
            more = self.request.recv(100)
            if not more:
                return
            received += more
        if received == OPENING:
            self.request.sendall(b"\x01" + sys.argv[2].encode().ljust(52, b"\0"))


socketserver.ThreadingTCPServer.allow_reuse_address = True
with socketserver.ThreadingTCPServer(("127.0.0.1", int(sys.argv[1])), Greeter) as server:
    print("listening", flush=True)
    server.serve_forever()
