"""One setup of the matrix: a cluster with all its interfaces, and a Redis to compare it with."""

import collections
import json
import re
import socket
import ssl
import subprocess

from harness import HOST, Cluster, attempt, background, program, require, run, scratch, wait_for

from . import programs, protocols

PEER = "redis-server"


class Kind(collections.namedtuple("Kind", "store is_encrypted keys")):
    def __str__(self):
        return f"{self.store.capitalize()}{', encrypted' if self.is_encrypted else ''}, {self.keys:,} keys"

    def matches(self, words):
        return {word.lower() for word in words} <= {self.store, "encrypted" if self.is_encrypted else "plain", str(self.keys)}

    def start_cluster(self, stack, options):
        return Cluster(stack, options, "--store", self.store, *["--secure"] * self.is_encrypted)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0


def make_certificate(folder):
    certificate, key = folder / "tls.crt", folder / "tls.pem"
    words = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=bench".split()
    run(*words, "-addext", f"subjectAltName=IP:{HOST}", "-out", certificate, "-keyout", key)
    return certificate, key


class Peer(protocols.Redis):
    """One Redis server. Beside a cluster on disk, it syncs every write too."""

    name = PEER

    def __init__(self, stack, port, store, tls, certificate):
        super().__init__(port, tls)
        self.stack, self.process = stack, None
        self.words = [PEER, "--bind", HOST, "--dir", scratch(stack), "--logfile", "log", "--save", ""]
        self.words += ["--appendonly", "yes", "--appendfsync", "always"] if store == "disk" else []
        self.cli = ["redis-cli", "-h", HOST, "-p", port]
        if tls:
            self.words += ["--port", 0, "--tls-port", port, "--tls-auth-clients", "no"]
            self.words += ["--tls-cert-file", certificate[0], "--tls-key-file", certificate[1]]
            self.cli += ["--tls", "--cacert", certificate[0]]
        else:
            self.words += ["--port", port]
        self.start()

    def start(self):
        self.process = background(self.stack, *self.words)
        wait_for("Redis", lambda: is_listening(self.port) and "PONG" in attempt(*self.cli, "PING").stdout, every_s=0.002)

    def restart(self):
        run(*self.cli, "SHUTDOWN", "SAVE")
        self.process.wait()
        return programs.timed(self.start)


class Setup:
    def __init__(self, stack, options, kind, package):
        self.stack, self.options, self.kind = stack, options, kind
        self.folder = scratch(stack)
        self.cluster = kind.start_cluster(stack, options)
        credential = self.folder / "bench.key"
        added = json.loads(self.cluster.sherd("user", "add", "bench", "--role", "writer", "--s3", "--json", "--out", credential))
        words, tls, user, certificate = ["--search-dir", self.folder / "search"], None, None, None
        if kind.is_encrypted:
            certificate = make_certificate(self.folder)
            words += ["--tls-cert-path", certificate[0], "--tls-key-path", certificate[1]]
            tls = ssl.create_default_context(cafile=certificate[0])
            user = protocols.User(b"bench", re.search(rb'password = "(.*)"', credential.read_bytes())[1])
        _, ports = self.cluster.gateway(stack, ["redis", "memcached", "http", "s3"], *words)
        url = ["--url", f"http{'s' if tls else ''}://{HOST}:{ports['http']}"] + (["--ca", certificate[0]] if tls else [])

        self.peer = Peer(stack, options.base_port + 50, kind.store, tls, certificate)
        self.library = programs.Library(self.cluster)
        self.cli = programs.CommandLine(self.cluster, url)
        self.python = programs.Python(stack, self.cluster, package)
        self.redis = protocols.Redis(ports["redis"], tls, user)
        self.memcached = protocols.Memcached(ports["memcached"], tls, user)
        self.http = protocols.Http(ports["http"], tls, user)
        self.s3 = protocols.S3(ports["s3"], tls, protocols.User(added["access_key"], added["secret_key"]))

    def offering(self, method):
        interfaces = self.peer, self.library, self.cli, self.python, self.redis, self.memcached, self.http, self.s3
        return [each for each in interfaces if hasattr(each, method)]

    def start_mqtt(self, stack):
        """Starts a broker and a gateway for it, and returns the interface."""
        port, conf = self.options.base_port + 51, self.folder / "mosquitto.conf"
        conf.write_text(f"listener {port} {HOST}\nallow_anonymous true\nset_tcp_nodelay true\nlog_dest none\nuser root\n")
        background(stack, "mosquitto", "-c", conf, stderr=subprocess.DEVNULL)
        wait_for("the broker", lambda: is_listening(port))
        words = "--dir", self.cluster.folder, "--mqtt", f"mqtt://{HOST}:{port}", "--mqtt-name", protocols.Mqtt.GATEWAY
        gateway = background(stack, program(self.options, "sherd-gateway"), *words, stdout=subprocess.PIPE)
        require(gateway.stdout.readline(), "the gateway for MQTT did not start")
        return protocols.Mqtt(port)
