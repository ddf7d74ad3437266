"""A Redis client that keeps the exact type of each reply, and a reference server."""

import collections
import contextlib
import os
import socket
import subprocess
import tempfile
import time

PORT = int(os.environ["REDIS_PORT"])

# `kind` is the first byte. The value of an aggregate is a list of replies, of all others bytes.
Reply = collections.namedtuple("Reply", "kind value")


def encode(command):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in command]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


class Connection:
    """A connection to the gateway, or to the Unix socket at `path`."""

    def __init__(self, path=None):
        self.socket = socket.socket(socket.AF_UNIX if path else socket.AF_INET)
        self.socket.settimeout(60)
        self.input = self.socket.makefile("rb")
        self.socket.connect(path or ("127.0.0.1", PORT))

    def close(self):
        self.input.close()
        self.socket.close()

    def read(self):
        line = self.input.readline()
        if not line:
            raise EOFError("the server closed the connection")
        kind, text = chr(line[0]), line[1:-2]
        if kind in "$=*~%" and text == b"-1":
            return Reply(kind, None)
        if kind in "$=":
            return Reply(kind, self.input.read(int(text) + 2)[:-2])
        if kind in "*~%":
            return Reply(kind, [self.read() for _ in range(int(text) * (2 if kind == "%" else 1))])
        return Reply(kind, text)

    def pipeline(self, commands):
        self.socket.sendall(b"".join(map(encode, commands)))
        return [self.read() for _ in commands]

    def call(self, *command):
        return self.pipeline([command])[0]


@contextlib.contextmanager
def reference_server():
    """Runs redis-server, and yields the path of its socket."""
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "socket")
        server = subprocess.Popen(
            ["redis-server", "--port", "0", "--unixsocket", path, "--save", "", "--dir", folder],
            stdout=subprocess.DEVNULL,
        )
        try:
            while True:
                with socket.socket(socket.AF_UNIX) as probe:
                    if probe.connect_ex(path) == 0:
                        break
                if server.poll() is not None:
                    raise RuntimeError("redis-server did not start")
                time.sleep(0.01)
            yield path
        finally:
            server.kill()
            server.wait()
