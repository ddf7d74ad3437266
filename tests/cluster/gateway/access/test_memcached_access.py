"""Who may run which memcached command, in the text, meta and binary protocols."""

import re
import string
import struct
import subprocess
import unittest

import people
from people import ADMIN, ALL_KEYS, FOREIGN, HARMLESS, OPEN, OWN, READ, ROLES, WRITE, user
from wire import GATEWAY, Connection, packet

LIST_MECHANISMS, SASL_AUTH = 0x20, 0x21
AUTH_ERROR, UNKNOWN_COMMAND = 0x20, 0x81
UNAUTHENTICATED, FORBIDDEN = b"unauthenticated", b"permission denied"

# A call of each text and meta command, in which K stands for a key and | for a line's end.
LINES = {
    OPEN: "quit",
    HARMLESS: "version; verbosity 1; mn",
    READ: "get K; gets K; mg K v; mg K R30; me K; stats; stats settings",
    WRITE: """
        set K 0 0 1|1; add K 0 0 1|1; replace K 0 0 1|1; append K 0 0 1|1; prepend K 0 0 1|1;
        cas K 0 0 1 1|1; incr K 1; decr K 1; touch K 99; gat 99 K; gats 99 K; delete K; ms K 1|1;
        md K; md K I; ma K; mg K T99; mg K N99""",
    ALL_KEYS: "flush_all",
    ADMIN: "stats reset",
}
# For binary commands: the kind, the opcodes, whether there is a key, and the size of the extras.
PACKETS = [
    (OPEN, [0x07, 0x17, 0x0B, LIST_MECHANISMS], False, 0),
    (HARMLESS, [0x0A], False, 0),
    (READ, [0x10], False, 0),
    (READ, [0x00, 0x09, 0x0C, 0x0D], True, 0),
    (WRITE, [0x01, 0x02, 0x03, 0x11, 0x12, 0x13], True, 8),
    (WRITE, [0x04, 0x14, 0x0E, 0x0F, 0x19, 0x1A], True, 0),
    (WRITE, [0x05, 0x06, 0x15, 0x16], True, 20),
    (WRITE, [0x1C, 0x1D, 0x1E, 0x23, 0x24], True, 4),
    (ALL_KEYS, [0x08, 0x18], False, 0),
]


def rows(key):
    """Each command as its kind and its bytes."""
    for kind, lines in LINES.items():
        for line in lines.split(";"):
            yield kind, (line.strip() + "|").replace("K", key).replace("|", "\r\n").encode()
    for kind, opcodes, has_key, extras in PACKETS:
        for opcode in opcodes:
            yield kind, packet(opcode, key.encode() if has_key else b"", bytes(extras))


def is_binary(request):
    return request[0] == 0x80


def sign_in_request(person, binary):
    if binary:
        return packet(SASL_AUTH, b"PLAIN", value=f"\0{person.name}\0{person.password}".encode())
    data = f"{person.name} {person.password}"
    return f"set any 0 0 {len(data)}\r\n{data}\r\n".encode()


def read_sign_in(connection, binary):
    if binary:
        return connection.read_packet().status == 0
    return connection.input.readline() == b"STORED\r\n"


def last_words(connection, request):
    """Sends a request, ends the connection, and returns all that was replied."""
    connection.socket.sendall(request)
    connection.socket.shutdown(1)
    return connection.input.read()


def refusal(connection, request):
    """The text with which the request is refused for its user, or None."""
    reply = last_words(connection, request)
    if is_binary(request):
        return reply[24:] if reply[6:8] == struct.pack(">H", AUTH_ERROR) else None
    return reply[len("CLIENT_ERROR ") : -2] if reply.startswith(b"CLIENT_ERROR ") else None


class MemcachedAccess(unittest.TestCase):
    def setUp(self):
        self.boss = self.connect(user("boss"))
        self.boss.ask(f"flush_all\r\nset {FOREIGN} 0 0 6\r\nsecret\r\n".encode())

    def connect(self, person=None, binary=False):
        connection = Connection()
        self.addCleanup(connection.close)
        if person:
            connection.socket.sendall(sign_in_request(person, binary))
            self.assertTrue(read_sign_in(connection, binary))
        return connection

    def connect_for_rows(self, person=None):
        return [self.connect(person, is_binary(request)) for _, request in rows(FOREIGN)]

    def assert_untouched(self):
        reply = self.boss.ask(f"mg {FOREIGN} v t\r\n".encode())
        self.assertEqual(reply, b"VA 6 t-1\r\nsecret\r\n")

    def assert_all_need_sign_in(self, connections):
        for (kind, request), connection in zip(rows(FOREIGN), connections, strict=True):
            expected = None if kind == OPEN else UNAUTHENTICATED
            if request.startswith(b"set "):
                expected = b"bad authentication token format"
            self.assertEqual(refusal(connection, request), expected, request)
        self.assert_untouched()

    def test_every_command_has_a_row(self):
        with open("client/gateway/memcached/text.c", encoding="utf-8") as source:
            names = set(re.findall(r'(?:\{|word_is\(name, )"(\w+)"', source.read()))
        self.assertLess({"set", "gats"}, names)
        for name in ("m" + letter for letter in string.ascii_lowercase):
            if last_words(self.connect(user("boss")), f"{name} a\r\n".encode()) != b"ERROR\r\n":
                names.add(name)
        named = {line.split()[0] for lines in LINES.values() for line in lines.split(";")}
        self.assertEqual(names, named)

        known = {SASL_AUTH}.union(*(opcodes for _, opcodes, _, _ in PACKETS))
        others = [packet(opcode) for opcode in range(256) if opcode not in known]
        replies = self.connect(user("boss"), True).ask_binary(b"".join(others))
        self.assertEqual([reply.status for reply in replies], [UNKNOWN_COMMAND] * len(others))

    def test_no_sign_in(self):
        self.assert_all_need_sign_in(self.connect_for_rows())

    def test_wrong_password(self):
        impostor = user("boss")._replace(password=user("reader").password)
        connections = self.connect_for_rows()
        binaries = [is_binary(request) for _, request in rows(FOREIGN)]
        for connection, binary in zip(connections, binaries):
            connection.socket.sendall(sign_in_request(impostor, binary))
        self.assertFalse(any(list(map(read_sign_in, connections, binaries))))
        self.assert_all_need_sign_in(connections)

    def test_revoked_and_rotated_users(self):
        for change in people.revoke, people.rotate:
            person = people.add()
            connections = [self.connect(person, binary) for binary in (False, True)]
            successor = change(person)
            for connection in connections:
                connection.socket.settimeout(3)
                self.assertEqual(connection.input.read(), b"")
            for binary in False, True:
                reason = refusal(self.connect(), sign_in_request(person, binary))
                self.assertEqual(reason, b"authentication failure")
            if successor:
                self.connect(successor)

    def test_each_role(self):
        for name, (_, kinds) in ROLES.items():
            for kind, request in rows(OWN):
                reason = refusal(self.connect(user(name), is_binary(request)), request)
                self.assertEqual(reason, None if kind in kinds else FORBIDDEN, (name, request))

    def test_each_key_needs_the_prefix(self):
        requests = [request for _, request in rows(FOREIGN) if FOREIGN.encode() in request]
        requests += [b"mg Zm9yZWlnbjprZXk= b v\r\n", f"get {OWN} {FOREIGN}\r\n".encode()]
        for request in requests:
            connection = self.connect(user("prefixed"), is_binary(request))
            self.assertEqual(refusal(connection, request), FORBIDDEN, request)
        self.assert_untouched()

    def test_a_set_that_is_too_large_deletes_nothing_for_a_reader(self):
        size = (4 << 20) + 1
        request = f"set {FOREIGN} 0 0 {size} noreply\r\n".encode() + bytes(size) + b"\r\n"
        self.assertEqual(self.connect(user("reader")).ask(request), b"")
        self.assert_untouched()

    def test_a_reader_never_wins(self):
        request = f"mg {FOREIGN}\r\n".encode()
        self.boss.ask(f"md {FOREIGN} I\r\n".encode())
        self.assertEqual(self.connect(user("reader")).ask(request), b"HD X\r\n")
        self.assertEqual(self.boss.ask(request), b"HD X W\r\n")

    def test_bad_sasl_messages(self):
        password = user("reader").password
        for mechanism, message in [
            ("CRAM-MD5", f"\0reader\0{password}"),
            ("PLAIN", f"boss\0reader\0{password}"),
            ("PLAIN", f"reader\0{password}"),
            ("PLAIN", ""),
        ]:
            request = packet(SASL_AUTH, mechanism.encode(), value=message.encode())
            self.assertEqual(refusal(self.connect(), request), b"bad authentication token format")

    def test_libmemcached(self):
        def read(password):
            command = ["memccat", "--binary", "--servers=%s:%d" % GATEWAY, "--username=reader"]
            command += [f"--password={password}", FOREIGN]
            return subprocess.run(command, capture_output=True, check=False).stdout

        self.assertEqual(read(user("reader").password), b"secret\n")
        self.assertNotIn(b"secret", read("wrong"))

    def test_limits_before_the_sign_in(self):
        large = b"set a 0 0 99999\r\n" + bytes(5000)
        for data, limit in (large, b"4 KiB"), (b"mn\r\n" * 99, b"64"):
            connection = self.connect()
            connection.socket.sendall(data)
            self.assertIn(b"the limit is " + limit, connection.input.readlines()[-1])
