"""The origins of suite.py. Each runs a real server, and reaches it without sherd's back end."""
import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import time

WORK = pathlib.Path(os.environ["WORK"])
PORT = int(os.environ["PORT"])
SECRET = "a s3cret for %tests"


class Tree:
    """An origin whose values are the files below `root`."""
    root = WORK / "served" / "the root"
    prefix = b"in side/"

    def path(self, name):
        return self.root / os.fsdecode(name)

    def store(self, name, value):
        self.path(name).parent.mkdir(parents=True, exist_ok=True)
        self.path(name).write_bytes(value)

    def contents(self):
        return {os.fsencode(path.relative_to(self.root)): path.read_bytes()
                for path in self.root.rglob("*") if path.is_file()}


class Folder(Tree):
    url = f"file://{Tree.root}/in%20side"
    credentials = {}

    def __init__(self):
        self.path(self.prefix).mkdir(parents=True)

    def start(self):
        if (WORK / "away").exists():
            (WORK / "away").rename(self.root)

    def stop(self):
        self.root.rename(WORK / "away")


class Server:
    def start(self):
        with open(WORK / "origin.log", "a") as log:
            self.process = subprocess.Popen(self.command(), stdout=log, stderr=log)
        end = time.monotonic() + 60
        while not self.is_ready():
            assert self.process.poll() is None and time.monotonic() < end, \
                (WORK / "origin.log").read_text()
            time.sleep(0.01)

    def is_ready(self):
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", PORT)) == 0

    def stop(self):
        self.process.kill()
        self.process.wait()

    @contextlib.contextmanager
    def frozen(self):
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)
        try:
            yield
        finally:
            self.stop()  # so that what it has received never takes effect
            self.start()


class Nginx(Tree, Server):
    scheme, tls = "http", ""

    def __init__(self):
        self.root.mkdir(parents=True)
        self.url = f"{self.scheme}://127.0.0.1:{PORT}/in%20side/"
        self.credentials = {"user": "alice", "password": SECRET}
        (WORK / "users").write_text(f"alice:{{PLAIN}}{SECRET}\n")

    def command(self):
        temporary = " ".join(f"{kind}_temp_path {WORK}/temporary;"
                             for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (WORK / "nginx.conf").write_text(f"""
            daemon off; master_process off; pid {WORK}/nginx.pid; events {{}}
            http {{ access_log off; {temporary} server {{
                listen 127.0.0.1:{PORT} {self.tls}; root "{self.root}";
                auth_basic origin; auth_basic_user_file {WORK}/users;
                dav_methods PUT DELETE; create_full_put_path on; client_max_body_size 8m;
                location ~ /error$ {{ return 503; }}
                location ~ /moved$ {{ return 302 /outside; }}
                location ~ /trickle$ {{ limit_rate 2000; }}
                location ~ /hang-up$ {{ return 444; }}
                location ~ /token$ {{
                    if ($http_authorization != "Bearer t0ken") {{ return 403; }}
                    return 200 welcome;
                }}
            }} }}""")
        return ["nginx", "-e", "stderr", "-c", WORK / "nginx.conf"]


class NginxWithTls(Nginx):
    scheme, tls = "https", f"ssl; ssl_certificate {WORK}/tls.crt; ssl_certificate_key {WORK}/tls.key"

    def __init__(self):
        super().__init__()
        self.credentials["ca_path"] = str(WORK / "tls.crt")
        subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 "
                       "-subj /CN=origin -addext subjectAltName=IP:127.0.0.1 -out tls.crt "
                       "-keyout tls.key".split(), cwd=WORK, check=True, capture_output=True)


class S3(Server):
    url, prefix = "s3://bucket/in%20side", b"in side/"

    def __init__(self):
        import boto3
        self.credentials = {"endpoint": f"http://127.0.0.1:{PORT}",
                            "access_key": os.environ["AWS_ACCESS_KEY_ID"],
                            "secret_key": os.environ["AWS_SECRET_ACCESS_KEY"]}
        self.bucket = boto3.resource("s3", endpoint_url=self.credentials["endpoint"]).Bucket("bucket")

    def command(self):
        return [os.environ["GATEWAY"], "--dir", os.environ["CLUSTER"], "--s3", f"127.0.0.1:{PORT}"]

    def start(self):
        super().start()
        if self.bucket.creation_date is None:
            self.bucket.create()
            self.bucket.load()

    def store(self, name, value):
        self.bucket.put_object(Key=name.decode(), Body=value)

    def contents(self):
        return {o.key.encode(): o.get()["Body"].read() for o in self.bucket.objects.all()}


class Redis(Server):
    url, prefix = f"redis://127.0.0.1:{PORT}/3/app:", b"app:"
    credentials = {"user": "alice", "password": SECRET}

    def command(self):
        return ["redis-server", "--bind", "127.0.0.1", "--port", str(PORT), "--save", "", "--dir",
                WORK, "--requirepass", "other", "--user", "alice", "on", f">{SECRET}", "~*", "+@all"]

    def client(self):
        import redis
        return redis.Redis("127.0.0.1", PORT, db=3, password="other")

    def store(self, name, value):
        self.client().set(name, value)

    def contents(self):
        client = self.client()
        return {name: client.get(name) for name in client.keys()}


class Memcached(Server):
    url, prefix = f"memcached://127.0.0.1:{PORT}/app:", b"app:"
    credentials = {}
    options = []

    def command(self):
        return ["memcached", "-u", "nobody", "-l", "127.0.0.1", "-p", str(PORT), "-t", "1",
                "-o", "no_lru_maintainer", *self.options]

    @contextlib.contextmanager
    def asked(self, request):
        with socket.create_connection(("127.0.0.1", PORT)) as s, s.makefile("rb") as reply:
            s.sendall(request + b"\r\n")
            yield reply

    def store(self, name, value):
        with self.asked(b"set %s 0 0 %d\r\n%s" % (name, len(value), value)) as reply:
            assert reply.readline() == b"STORED\r\n"

    def load(self, name):
        with self.asked(b"get " + name) as reply:
            return reply.read(int(reply.readline().split()[3]))

    def contents(self):
        from urllib.parse import unquote_to_bytes
        with self.asked(b"lru_crawler metadump hash") as reply:
            lines = list(iter(lambda: reply.readline() or b"END\r\n", b"END\r\n"))
        names = [unquote_to_bytes(line.split()[0][len("key="):]) for line in lines]
        return {name: self.load(name) for name in names}


KINDS = {"file": Folder, "http": Nginx, "https": NginxWithTls, "s3": S3, "redis": Redis,
         "memcached": Memcached}
