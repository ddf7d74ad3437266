"""Who may run which Redis command."""

import unittest

import people
import redis
from people import ADMIN, ALL_KEYS, FOREIGN, OPEN, OWN, READ, ROLES, WRITE, user
from resp import PORT, Connection, Reply, encode

OK = Reply("+", b"OK")

# A call of each command, in which K stands for a key.
CALLS = {
    OPEN: "quit; reset; auth a b c; hello 4",
    READ: """
        get K; mget K K; strlen K; getrange K 0 1; substr K 0 1; exists K K; touch K K; type K;
        ttl K; pttl K; expiretime K; pexpiretime K; hget K f; hmget K f; hexists K f; hstrlen K f;
        hlen K; hgetall K; hkeys K; hvals K; hscan K 0; hrandfield K; scan 0; keys *; dbsize;
        randomkey; multi; exec; discard; watch K K; unwatch; ping; echo a; select 1;
        client setname a; client getname; client id; client info; client setinfo lib-name a;
        acl whoami; command; command count; command docs; command info get; config get save; info;
        time; wait 0 0; eval return 2 K K; eval_ro return 1 K; evalsha a 1 K; evalsha_ro a 1 K;
        script load return; script exists a""",
    WRITE: """
        set K 1; setnx K 1; setex K 99 1; psetex K 99999 1; getset K 1; getdel K; getex K persist;
        mset K 1 K 2; msetnx K 1 K 2; append K 1; setrange K 0 1; incr K; decr K; incrby K 1;
        decrby K 1; incrbyfloat K 1; del K K; unlink K K; rename K K; renamenx K K; copy K K db 1;
        move K 1; expire K 99; pexpire K 99999; expireat K 1; pexpireat K 1; persist K; hset K f 1;
        hmset K f 1; hsetnx K f 1; hdel K f; hincrby K f 1; hincrbyfloat K f 1""",
    ALL_KEYS: "flushdb; flushall",
    ADMIN: "script flush",
}
ROWS = [(kind, call.split()) for kind, calls in CALLS.items() for call in calls.split(";")]
RUN_ARGUMENTS = "return redis.pcall(unpack(ARGV))"


def with_keys(words, foreign_at=None):
    keys = {i: FOREIGN if i == foreign_at else OWN for i, word in enumerate(words) if word == "K"}
    return [keys.get(i, word) for i, word in enumerate(words)]


def refusal(reply):
    """NOAUTH or NOPERM, if the reply is such an error."""
    error = str(reply.value) if reply.kind == "-" else ""
    return next((code for code in ("NOAUTH", "NOPERM") if code in error), None)


class RedisAccess(unittest.TestCase):
    def setUp(self):
        self.boss = self.connect(user("boss"))
        self.boss.pipeline([["flushall"], ["set", FOREIGN, "secret"]])

    def connect(self, person=None):
        connection = Connection()
        self.addCleanup(connection.close)
        if person:
            self.assertEqual(connection.call("auth", person.name, person.password), OK)
        return connection

    def assert_untouched(self):
        self.assertEqual(self.boss.call("get", FOREIGN).value, b"secret")
        self.assertEqual(self.boss.call("pttl", FOREIGN).value, b"-1")

    def assert_all_need_sign_in(self, connections):
        for (kind, words), connection in zip(ROWS, connections, strict=True):
            reply = connection.call(*[FOREIGN if word == "K" else word for word in words])
            self.assertEqual(refusal(reply), None if kind == OPEN else "NOAUTH", words)
        self.assert_untouched()

    def test_every_command_has_a_row(self):
        named = {words[0] for _, words in ROWS} | {"|".join(words[:2]) for _, words in ROWS}
        commands = self.boss.call("command").value
        commands += [sub for command in commands for sub in command.value[9].value]
        self.assertEqual({command.value[0].value.decode() for command in commands} - named, set())

    def test_no_sign_in(self):
        self.assert_all_need_sign_in([self.connect() for _ in ROWS])

    def test_wrong_password(self):
        connections = [self.connect() for _ in ROWS]
        for connection in connections:
            connection.socket.sendall(encode(["auth", "boss", user("reader").password]))
        for connection in connections:
            self.assertRegex(connection.read().value, b"^WRONGPASS")
        self.assert_all_need_sign_in(connections)

    def test_revoked_and_rotated_users(self):
        for change in people.revoke, people.rotate:
            person = people.add()
            idle, queued = self.connect(person), self.connect(person)
            queued.pipeline([["multi"], ["del", FOREIGN]])
            successor = change(person)
            for connection in idle, queued:
                connection.socket.settimeout(3)
                self.assertRaises(EOFError, connection.read)
            self.assert_untouched()
            reply = self.connect().call("auth", person.name, person.password)
            self.assertRegex(reply.value, b"^WRONGPASS")
            if successor:
                self.assertEqual(self.connect(successor).call("get", FOREIGN).value, b"secret")

    def test_each_role(self):
        for name, (_, kinds) in ROLES.items():
            for kind, words in ROWS:
                reply = self.connect(user(name)).call(*with_keys(words))
                self.assertEqual(refusal(reply), None if kind in kinds else "NOPERM", (name, words))

    def assert_refused_everywhere(self, connection, call):
        """Alone, in a transaction, and in a script that has not declared its keys."""
        self.assertEqual(refusal(connection.call(*call)), "NOPERM", call)
        _, queued, result = connection.pipeline([["multi"], call, ["exec"]])
        self.assertEqual(refusal(queued), "NOPERM", call)
        self.assertRegex(result.value, b"^EXECABORT")
        reply = connection.call("eval", RUN_ARGUMENTS, 0, *call)
        self.assertRegex(reply.value, b"NOPERM|not allowed from script", call)

    def test_a_reader_changes_nothing(self):
        reader = self.connect(user("reader"))
        for kind, words in ROWS:
            if kind not in ROLES["reader"][1]:
                self.assert_refused_everywhere(reader, [FOREIGN if w == "K" else w for w in words])
        self.assertEqual(reader.call("eval", RUN_ARGUMENTS, 0, "get", FOREIGN).value, b"secret")
        self.assert_untouched()

    def test_each_key_needs_the_prefix(self):
        prefixed = self.connect(user("prefixed"))
        for database in 0, 3:
            self.assertEqual(prefixed.call("select", database), OK)
            for _, words in ROWS:
                for at in (i for i, word in enumerate(words) if word == "K"):
                    self.assert_refused_everywhere(prefixed, with_keys(words, at))
        self.assert_untouched()

    def test_listings_keep_to_the_prefix(self):
        prefixed = self.connect(user("prefixed"))
        own = [Reply("$", OWN.encode())]
        for database in 0, 3:
            self.boss.pipeline([["select", database], ["mset", FOREIGN, 1, "own", 1, "owner", 1]])
            prefixed.call("select", database)
            self.assertIsNone(prefixed.call("randomkey").value)
            self.assertEqual(prefixed.call("set", OWN, 1), OK)
            self.assertEqual(prefixed.call("dbsize").value, b"1")
            self.assertEqual([prefixed.call("randomkey")], own)
            cursor, scanned = None, []
            while cursor != b"0":
                position, page = prefixed.call("scan", cursor or 0, "count", 1000).value
                cursor = position.value
                scanned += page.value
            self.assertEqual(scanned, own)
            for pattern in "*", "o*", "own*", "own:k*", "*key", OWN:
                self.assertEqual(prefixed.call("keys", pattern).value, own, pattern)
            for pattern in "f*", FOREIGN, "own", "owner", "":
                self.assertEqual(prefixed.call("keys", pattern).value, [], pattern)

    def test_watches_do_not_pass_to_another_user(self):
        self.boss.pipeline([["watch", FOREIGN], ["auth", "prefixed", user("prefixed").password]])
        self.assertRegex(self.boss.pipeline([["multi"], ["exec"]])[1].value, b"^EXECABORT")

    def test_a_refused_watch_fails_its_transaction(self):
        calls = [["watch", FOREIGN], ["multi"], ["set", OWN, 1], ["exec"]]
        self.assertRegex(self.connect(user("prefixed")).pipeline(calls)[3].value, b"^EXECABORT")

    def test_ways_to_sign_in(self):
        name, password, _ = user("reader")
        connection = self.connect()
        for call in ["auth", f"{name}:{password}"], ["hello", 3, "auth", name, password]:
            self.assertEqual(refusal(connection.call("hello", 3)), "NOAUTH")
            self.assertNotEqual(connection.call(*call).kind, "-")
            for wrong in [password], [name, ""], ["", ""], [name + "\0", password], ["x" * 99, "y"]:
                self.assertRegex(connection.call("auth", *wrong).value, b"^WRONGPASS")
            self.assertEqual(connection.call("acl", "whoami").value, b"reader")
            self.assertIn(b" user=reader ", connection.call("client", "info").value)
            calls = [["multi"], ["auth", "boss", user("boss").password], ["exec"]]
            self.assertEqual(connection.pipeline(calls)[2].value[0].kind, "-")
            self.assertEqual(connection.call("reset").value, b"RESET")
            self.assertEqual(refusal(connection.call("get", OWN)), "NOAUTH")

    def test_redis_py(self):
        url = f"redis://reader:{user('reader').password}@127.0.0.1:{PORT}"
        with redis.Redis.from_url(url) as client:
            self.assertEqual(client.get(FOREIGN), b"secret")
            self.assertRaises(redis.exceptions.NoPermissionError, client.set, FOREIGN, 1)
        with redis.Redis("127.0.0.1", PORT) as client:
            self.assertRaises(redis.AuthenticationError, client.get, FOREIGN)

    def test_limits_before_the_sign_in(self):
        for data, limit in (b"*1\r\n$999999\r\n" + b"x" * 5000, b"4 KiB"), (b"ping\n" * 99, b"64"):
            connection = self.connect()
            connection.socket.sendall(data)
            self.assertIn(b"the limit is " + limit, connection.input.readlines()[-1])
        calls = [["auth", "writer", user("writer").password], ["set", OWN, "x" * 99999]]
        self.assertEqual(self.connect().pipeline(calls), [OK, OK])
