"""A bare connection to a memcached server, for tests that look at the exact bytes."""

import collections
import os
import socket
import struct

GATEWAY = ("127.0.0.1", int(os.environ["MEMCACHED_PORT"]))
HEADER = struct.Struct(">BBHBBHIIQ")
NOOP = 0x0A

Packet = collections.namedtuple("Packet", "opcode status opaque cas extras key value")


def packet(opcode, key=b"", extras=b"", value=b"", cas=0, opaque=0):
    body = extras + key + value
    return HEADER.pack(0x80, opcode, len(key), len(extras), 0, 0, len(body), opaque, cas) + body


class Connection:
    def __init__(self, address=GATEWAY):
        self.socket = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.socket.settimeout(20)
        self.socket.connect(address)
        self.input = self.socket.makefile("rb")

    def close(self):
        self.input.close()
        self.socket.close()

    def ask(self, request):
        """Sends text or meta commands, and returns all that is replied to them."""
        self.socket.sendall(request + b"mn\r\n")
        lines = []
        while (line := self.input.readline()) != b"MN\r\n":
            if not line:
                raise EOFError(b"".join(lines)[:300])
            lines.append(line)
        return b"".join(lines)

    def ask_binary(self, request):
        """Sends packets, and returns the list of those that are replied to them."""
        self.socket.sendall(request + packet(NOOP))
        return list(iter(self.read_packet, Packet(NOOP, 0, 0, 0, b"", b"", b"")))

    def read_packet(self):
        _, opcode, key_size, extras_size, _, status, size, opaque, cas = HEADER.unpack(
            self.input.read(HEADER.size)
        )
        extras, key = self.input.read(extras_size), self.input.read(key_size)
        value = self.input.read(size - extras_size - key_size)
        return Packet(opcode, status, opaque, cas, extras, key, value)
