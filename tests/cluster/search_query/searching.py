"""What the tests of search share. Each test has a searchable namespace of its own."""
import itertools
import os
import subprocess
from urllib.parse import quote, urlencode

from api import PORT, Case, call, sherd
from people import CLUSTER, WORK, basic, issued, setting

ADMIN = issued("admin")
numbers = itertools.count()


def add_user(name, *options):
    """Returns the user's credential file, and the headers with its password."""
    path = WORK / f"{name}.key"
    sherd("user", "add", name, "--out", path, *options)
    return path, basic(name, setting(path, "password"))


def keys_of(page):
    return [hit["key"] for hit in page["hits"]]


class SearchCase(Case):
    def setUp(self):
        self.ns = self.create()

    def create(self, *options):
        name = f"s{next(numbers)}"
        sherd("ns", "create", name, "--search", "on", *options)
        self.addCleanup(sherd, "ns", "drop", name)
        return name

    def put(self, key, value, query=""):
        data = value.encode() if isinstance(value, str) else value
        self.ok("PUT", f"/v1/namespaces/{self.ns}/keys/{quote(key)}{query}", data, ADMIN)

    def put_all(self, values):
        items = [{"key": key, "value": value} for key, value in values.items()]
        self.ok("POST", f"/v1/namespaces/{self.ns}/batch/put", {"items": items}, ADMIN)

    def ask(self, q, user=ADMIN, port=PORT, **more):
        target = f"/v1/namespaces/{self.ns}/search?" + urlencode({"q": q, **more})
        return call("GET", target, None, user, port)

    def page(self, q, **more):
        reply = self.ask(q, **more)
        self.assertEqual(reply.status, 200, reply.body)
        return reply.json

    def hits(self, q, limit=100, **more):
        hits, cursor = [], ""
        while cursor is not None:
            page = self.page(q, limit=limit, cursor=cursor, **more)
            self.assertLessEqual(len(page["hits"]), limit)
            hits += page["hits"]
            cursor = page["cursor"]
        return hits

    def found(self, q, **more):
        return sorted(hit["key"] for hit in self.hits(q, **more))

    def wait_for(self, q, keys, **more):
        self.wait_until(lambda: self.found(q, **more) == sorted(keys)
                        and not self.page(q, **more)["building"], 60)

    def cli(self, code, *arguments, url=f"http://127.0.0.1:{PORT}",
            credential=CLUSTER / "admin.key"):
        command = [os.environ["HTTP_SHERD"], "search", "-n", self.ns, "--url", url, *arguments]
        environment = {name: value for name, value in os.environ.items() if name != "SHERD_CONF"}
        done = subprocess.run(command + (["--credential", credential] if credential else []),
                              capture_output=True, text=True, env=environment, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done
