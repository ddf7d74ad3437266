"""suite.py KIND - what every back end must do, and then what is special to this kind."""
import collections
import contextlib
import json
import os
import socket
import struct
import subprocess
import sys
import threading
import time
import unittest

from origins import KINDS, PORT, SECRET, WORK

KIND = sys.argv.pop(1)
origin = KINDS[KIND]()
LARGE = os.urandom(1000_000 if KIND == "memcached" else 3_000_001)
Result = collections.namedtuple("Result", "status is_uncertain reason value")

PLAIN_KEYS = [b"a%2Fb", b"a%2fb", b"a/b", b"%2e%2e/outside", b"q?x=1&y#z", b"a+b", b"-rf", b"*",
              b"...", b"..a", b"a\\b", b"~user@host:80", b"Case", b"case", "日本/é".encode(),
              b"$(x)'\"<&>", b"k" * 200]
# Each kind either keeps these under their exact names, or refuses them.
ODD_KEYS = [b"../outside", b"x/../../outside", b"..", b".", b"./x", b"/outside", b"//host/x", b"x//y",
            b"x/", b"..\\outside", b"..;/outside", b"x\r\nflush_all", b"x\0y", b"x y", b" x ",
            b"\xff\xfe", b"m" * 247, b"/".join([b"n" * 200] * 5) + b"/" + b"n" * 19]


def only(*kinds):
    return unittest.skipUnless(KIND in kinds, "another kind")


def write_credentials(entries, mode=0o600):
    (WORK / "origins.json").write_text(entries if isinstance(entries, str) else json.dumps(entries))
    (WORK / "origins.json").chmod(mode)


class Backend:
    def __init__(self, url, settings):
        (WORK / "probe.conf").write_text(
            f'origin_dirs = "/no/such/folder, {WORK}/served "\n'
            f'origin_credentials = "origins.json"\n{settings}\n')
        proxy = f"http://127.0.0.1:{PORT + 1}"  # nothing listens there, and it must not be used
        self.process = subprocess.Popen(
            [os.environ["SHERD_BUILD"] + "/tests/backend_probe", url, WORK / "probe.conf"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env=dict(os.environ, no_proxy="", NO_PROXY="", all_proxy=proxy))
        self.greeting = self.process.stdout.readline().strip()

    def call(self, verb, key, value=b"", timeout_ms=60_000, stream="plain"):
        (WORK / "value").write_bytes(value)
        print(verb, "x" + key.hex(), timeout_ms, stream, WORK / "value", file=self.process.stdin,
              flush=True)
        status, is_uncertain, reason = self.process.stdout.readline().rstrip("\n").split(" ", 2)
        assert bool(reason) == (status not in ("OK", "ABSENT")) and SECRET not in reason, reason
        return Result(status, is_uncertain == "1", reason, (WORK / "value").read_bytes())

    def close(self):
        self.process.communicate()
        assert self.process.returncode == 0


class Case(unittest.TestCase):
    def setUp(self):
        write_credentials({origin.url: origin.credentials})
        self.backend = self.open()
        self.assertEqual(self.backend.greeting, "open")

    def open(self, url=origin.url, settings=""):
        backend = Backend(url, settings)
        self.addCleanup(backend.close)
        return backend

    def expect(self, status, *call, **options):
        result = self.backend.call(*call, **options)
        self.assertEqual(result.status, status, f"{call[:2]}: {result.reason}")
        return result

    def has(self, key, value):
        self.assertTrue(self.expect("OK", "get", key).value == value, key)

    def all_end(self, status, key=b"key", **options):
        return [self.expect(status, verb, key, b"new", **options)
                for verb in ("get", "put", "delete")]


class Shared(Case):
    def test_reads_what_others_stored(self):
        origin.store(origin.prefix + b"theirs", b"\0\r\nEND\r\n")
        self.has(b"theirs", b"\0\r\nEND\r\n")
        self.expect("ABSENT", "get", b"their")

    def test_values_are_replaced_and_deleted(self):
        for value in (b"one", LARGE, b"", LARGE[:256 << 10], LARGE[:(256 << 10) + 1]):
            self.expect("OK", "put", b"value", value)
            self.has(b"value", value)
        self.assertTrue(origin.contents()[origin.prefix + b"value"] == value)
        for _ in range(2):
            self.expect("OK", "delete", b"value")
            self.expect("ABSENT", "get", b"value")

    def test_each_key_has_its_own_name_inside_the_origin(self):
        origin.store(b"outside", b"private")
        before, stored = origin.contents(), {}
        for key in PLAIN_KEYS + ODD_KEYS:
            self.expect("ABSENT", "get", key)
            verdict = self.backend.call("check", key, key).status
            self.assertIn(verdict, ["OK"] if key in PLAIN_KEYS or KIND == "redis" else
                          ["OK", "REFUSED"], key)
            self.expect(verdict, "put", key, key)
            if verdict == "OK":
                stored[origin.prefix + key] = key
        self.assertTrue(origin.contents() == {**before, **stored})
        for key in stored.values():
            self.has(key, key)
        for key in PLAIN_KEYS + ODD_KEYS:
            self.expect("OK", "delete", key)
        self.assertTrue(origin.contents() == before)

    def test_the_beginning_of_a_key_is_another_key(self):
        self.expect("OK", "put", b"folder/file", b"kept")
        for key in (b"folder", b"folder/file/below"):
            self.expect("ABSENT", "get", key)
        self.expect("OK", "delete", b"folder")
        self.has(b"folder/file", b"kept")

    def test_a_stream_that_gives_up_changes_nothing(self):
        self.expect("OK", "put", b"whole", b"old")
        before = origin.contents()
        for value in (b"new", LARGE):
            self.assertFalse(self.expect("STOPPED", "put", b"whole", value, stream="stop").is_uncertain)
        self.expect("STOPPED", "get", b"whole", stream="stop")
        self.assertTrue(origin.contents() == before)
        self.has(b"whole", b"old")

    def test_nothing_is_written_after_the_deadline(self):
        self.expect("OK", "put", b"late", b"old")
        for value in (b"new", LARGE):
            self.expect("TIMEOUT", "put", b"late", value, timeout_ms=50, stream="late")
        self.all_end("TIMEOUT", b"late", timeout_ms=0)
        self.has(b"late", b"old")

    def test_slow(self):
        self.expect("OK", "put", b"key", LARGE)
        if KIND == "file":  # A disk cannot be frozen, so its reader is slow instead.
            self.expect("TIMEOUT", "get", b"key", timeout_ms=100, stream="late")
            return
        with origin.frozen():
            start = time.monotonic()
            self.assertTrue(self.expect("TIMEOUT", "put", b"key", b"x", timeout_ms=500).is_uncertain)
            self.all_end("TIMEOUT", timeout_ms=100)
            self.assertLess(time.monotonic() - start, 5)
        self.expect("OK", "put", b"key", b"again")
        self.has(b"key", b"again")

    def test_down(self):
        self.expect("OK", "put", b"key", b"old")
        origin.stop()
        try:
            self.all_end("FAILED")
        finally:
            origin.start()
        self.expect("OK", "put", b"key", b"again")
        self.has(b"key", b"again")

    def test_a_restart_between_calls_goes_unnoticed(self):
        for verb, value in (("put", b"small"), ("put", LARGE), ("delete", b"")):
            self.expect("ABSENT", "get", b"nothing")
            origin.stop()
            origin.start()
            self.expect("OK", verb, b"restarted", value)

    def test_an_error_is_not_absence(self):
        if KIND == "file":
            origin.path(origin.prefix + b"key").unlink(missing_ok=True)
            os.mkfifo(origin.path(origin.prefix + b"key"))
            self.addCleanup(origin.path(origin.prefix + b"key").unlink)
            self.all_end("REFUSED")
        elif KIND == "memcached":
            (WORK / "users").write_text("alice:secret\n")
            WORK.chmod(0o711)
            self.restart_with(["-Y", WORK / "users"])
            self.addCleanup(self.restart_with, [])
            self.all_end("FAILED")
        else:
            field = "secret_key" if KIND == "s3" else "password"
            write_credentials({origin.url: {**origin.credentials, field: "wrong"}})
            self.assertFalse(any(result.is_uncertain for result in self.all_end("FAILED")))
            write_credentials({origin.url: origin.credentials})
            self.expect("OK", "put", b"key", b"with the right secret")

    def restart_with(self, options):
        origin.stop()
        origin.options = options
        origin.start()


@only("file")
class Folder(Case):
    def test_symbolic_links_are_not_followed(self):
        origin.store(b"outside", b"private")
        for name, target in ((b"link", "../outside"), (b"up", "..")):
            origin.path(origin.prefix + name).symlink_to(target)
            self.addCleanup(origin.path(origin.prefix + name).unlink)
        self.all_end("REFUSED", b"link")
        self.all_end("REFUSED", b"up/outside")
        self.assertEqual(origin.path(b"outside").read_bytes(), b"private")

    def test_files_and_folders_do_not_replace_each_other(self):
        self.expect("OK", "put", b"tree/leaf", b"kept")
        for key in (b"tree", b"tree/leaf/below", b"tree/.sherd-tmp-1", b"n" * 256):
            self.expect("REFUSED", "put", key, b"new")
        self.has(b"tree/leaf", b"kept")

    def test_a_file_keeps_its_permissions(self):
        origin.store(origin.prefix + b"mode", b"old")
        origin.path(origin.prefix + b"mode").chmod(0o660)
        self.expect("OK", "put", b"mode", b"new")
        self.assertEqual(origin.path(origin.prefix + b"mode").stat().st_mode & 0o777, 0o660)

    def test_what_is_new_is_as_its_folder_whatever_the_umask(self):
        self.addCleanup(os.umask, os.umask(0o077))
        self.backend = self.open()
        for folder_mode, file_mode in ((0o755, 0o644), (0o2770, 0o660), (0o1777, 0o664)):
            folder = origin.path(origin.prefix + b"%o" % folder_mode)
            folder.mkdir()
            folder.chmod(folder_mode)
            self.expect("OK", "put", b"%o/new/file" % folder_mode, b"new")
            self.assertEqual((folder / "new").stat().st_mode & 0o7777, folder_mode)
            self.assertEqual((folder / "new/file").stat().st_mode & 0o7777, file_mode)

    @unittest.skipUnless(os.geteuid() == 0, "only root can give files away")
    def test_owners_and_access_lists_are_kept(self):
        entries = ((1, 6, -1), (2, 4, 77), (4, 4, -1), (0x10, 4, -1), (0x20, 0, -1))
        acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
        origin.store(origin.prefix + b"owned/old", b"old")
        folder = origin.path(origin.prefix + b"owned")
        os.chown(folder, 31, 32)
        os.chown(folder / "old", 33, 34)
        with contextlib.suppress(OSError):  # not every file system has them
            os.setxattr(folder / "old", "system.posix_acl_access", acl)
            os.setxattr(folder / "old", "user.note", b"kept")

        def describe(path):
            return (path.stat().st_uid, path.stat().st_gid, path.stat().st_mode,
                    {name: os.getxattr(path, name) for name in os.listxattr(path)})

        before = describe(folder / "old")
        for key in (b"owned/old", b"owned/new"):
            self.expect("OK", "put", key, b"new")
        self.assertEqual(describe(folder / "old"), before)
        self.assertEqual(describe(folder / "new")[:2], (31, 32))

    def test_only_allowed_folders_open(self):
        (WORK / "served-not").mkdir()
        (WORK / "served/escape").symlink_to(WORK / "served-not")
        for url, settings, reason in (
                (origin.url, 'origin_dirs = ""', "set its origin_dirs"),
                (origin.url, 'origin_dirs = "served"', "must be full paths"),
                (f"file://{WORK}/served-not", "", "not within"),
                (f"file://{WORK}/served/escape", "", "not within"),
                (f"file://{WORK}/served/missing", "", "No such file"),
                (f"file://{WORK}", 'origin_dirs = "/"', "own state or keys"),
                (origin.url, f'state_dir = "{origin.root}"', "own state or keys"),
                (f"file://{WORK}/served", f'keeper_dir = "{origin.root}"', "own state or keys"),
                (f"FILE://localhost{WORK}/served/ \r\n", "", "open")):
            self.assertIn(reason, self.open(url, settings).greeting, url)

    def test_urls(self):
        for url, reason in (
                ("ftp://host/", "must begin with"), ("file://relative", "absolute path"),
                ("file:///a/%2e%2e/b", "'..'"), ("http://host//a", "empty"),
                (f"http://alice:{SECRET}@host/", "credentials"), ("http://", "host"),
                ("http://host:0", "port"), ("http://host:65536", "port"), ("http://[::1]x", "port"),
                ("http://[host]/", "IPv6"), ("http://host/?a", "query"), ("http://host/%0", "'%'"),
                ("http://host/%00", "control"), ("http://host/" + "x" * 244, "255 bytes"),
                ("s3://host:9000/bucket", "endpoint"), ("s3://bucket", "endpoint"),
                ("redis://host/prefix", "database"), ("memcached://host/a%20b", "blank"),
                ("http://host/" + "x" * 243, "open"), ("redis://[::1]:1/2/a:", "open")):
            greeting = self.open(url).greeting
            self.assertIn(reason, greeting, url)
            self.assertNotIn(SECRET, greeting)

    def test_a_wrong_file_of_credentials_is_not_quoted(self):
        url = "http://host"
        for entries, mode, reason in (
                ({}, 0o644, "chmod 600"), ("{\n s3cret", 0o600, "line 2"), ([], 0o600, "object"),
                ({"http://a:s3cret@host": {}}, 0o600, "entry 1"),
                ({url: {"secret_key": "s3cret"}}, 0o600, 'no "secret_key"'),
                ({url: {"token": "s3cret\r\nX: y"}}, 0o600, "one line"),
                ({url: {"user": "alice"}}, 0o600, "needs")):
            write_credentials(entries, mode)
            greeting = self.open(url).greeting
            self.assertIn(reason, greeting)
            self.assertNotIn("s3cret", greeting)


@only("http", "https")
class Web(Case):
    def test_other_statuses_are_failures(self):
        self.assertIn("503", self.all_end("FAILED", b"error")[0].reason)
        self.assertIn("redirects", self.all_end("FAILED", b"moved")[0].reason)
        self.assertTrue(self.all_end("FAILED", b"hang-up")[1].is_uncertain)
        self.expect("REFUSED", "put", b"huge", bytes(9 << 20))

    def test_a_trickle_ends_at_the_deadline(self):
        origin.store(origin.prefix + b"trickle", LARGE[:100_000])
        self.expect("TIMEOUT", "get", b"trickle", timeout_ms=200)

    def test_the_closest_entry_counts_and_no_other_is_sent(self):
        host = origin.url.removesuffix("in%20side/")
        trust = {k: v for k, v in origin.credentials.items() if k == "ca_path"}
        write_credentials({origin.url: {**trust, "token": "t0ken"}, host: origin.credentials})
        self.has(b"token", b"welcome")
        write_credentials({host: trust, host + "in": origin.credentials,
                           origin.url.replace(str(PORT), str(PORT + 1)): origin.credentials})
        self.assertIn("401", self.open().call("get", b"key").reason)

    @only("https")
    def test_the_certificate_is_checked(self):
        write_credentials({})
        self.assertIn("certificate", self.expect("FAILED", "get", b"key").reason)


@only("s3")
class S3(Case):
    def test_a_missing_bucket_is_a_failure(self):
        write_credentials({"s3://missing": origin.credentials})
        self.backend = self.open("s3://missing")
        for result in self.all_end("FAILED"):
            self.assertIn("NoSuchBucket", result.reason)


@only("redis")
class Redis(Case):
    def test_another_type_is_a_failure(self):
        origin.client().rpush(origin.prefix + b"list", "item")
        self.assertIn("WRONGTYPE", self.expect("FAILED", "get", b"list").reason)
        self.expect("OK", "delete", b"list")


@only("memcached")
class Memcached(Case):
    def test_the_limit_of_a_value(self):
        self.expect("OK", "put", b"k" * 246, bytes(1023 << 10))
        self.expect("REFUSED", "check", b"key", bytes((1023 << 10) + 1))

    def test_only_a_whole_reply_counts(self):
        def answer(reply):
            with server.accept()[0] as connection:
                connection.recv(100)
                connection.sendall(reply)

        with socket.create_server(("127.0.0.1", PORT + 2)) as server:
            self.backend = self.open(f"memcached://127.0.0.1:{PORT + 2}")
            for reply in (b"ERROR Too many open connections\r\n", b"SERVER_ERROR out of memory\r\n",
                          b"", b"x" * 999, b"VALUE key 0 9\r\nabc", b"VALUE yek 0 1\r\na\r\nEND\r\n",
                          b"VALUE key 0 1\r\nab\r\nEND\r\n"):
                threading.Thread(target=answer, args=[reply], daemon=True).start()
                self.expect("FAILED", "get", b"key")


origin.start()
try:
    unittest.main()
finally:
    origin.stop()
