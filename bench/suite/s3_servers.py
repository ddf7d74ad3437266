"""Starts the S3 servers that are compared. All keep their data on the disk of $TMPDIR.

They listen only in the benchmark's own network, so their keys are no secret.
"""

import argparse
import contextlib
import functools
import json
import os
import socket
import ssl
import subprocess
import urllib.request
from collections.abc import Sequence
from pathlib import Path

import network
from harness import HOST, Cluster, attempt, background, program, require, run, scratch, wait_for

Stack = contextlib.ExitStack
Options = argparse.Namespace

KEYS = "GK" + "b" * 24, "c" * 64  # in the form that Garage demands
MINIO_PORT, SEAWEED_PORT, GARAGE_PORT = 9000, 8333, 3900
HOSTS = [f"10.0.0.{number}" for number in range(1, 7)]


class Server:
    def __init__(self, options: Options, folder: Path, address: str, keys: Sequence[str] = KEYS,
                 certificates: Path | None = None) -> None:
        self.options, self.folder = options, folder
        self.endpoint = f"{'https' if certificates else 'http'}://{address}"
        self.environment = {name: value for name, value in os.environ.items()
                            if not name.upper().startswith("AWS_") and "PROXY" not in name.upper()}
        self.environment |= {"AWS_ACCESS_KEY_ID": keys[0], "AWS_SECRET_ACCESS_KEY": keys[1],
                             "AWS_REGION": "us-east-1"}
        if certificates:
            self.environment["AWS_CA_BUNDLE"] = str(certificates / "public.crt")

    def command(self, step: str, size: str, records: int, *more: object) -> list[object]:
        words: list[object] = [
            program(self.options, "sherd-bench"), "s3", "--endpoint", self.endpoint, "--json",
            "--steps", step, "--size", size.replace(" ", ""), "--records", records, "--runs", 1]
        quick = ["--depth", "2", "--duration", "20ms"]
        words += quick if self.options.quick else ["--duration", "1s"]
        return [*words, *more]

    def figures(self, step: str, size: str, records: int, *more: object) -> dict[str, float]:
        output = run(*self.command(step, size, records, *more), env=self.environment)
        figures: dict[str, float] = json.loads(output)
        return figures

    def rate(self, step: str, size: str, records: int) -> float:
        os.sync()  # What one server has left unwritten is not to slow the next.
        return self.figures(step, size, records)["objects_per_s"]


def make_certificates(stack: Stack) -> Path:
    """One that signs itself, for all addresses, in a folder as MinIO wants it."""
    folder: Path = scratch(stack)
    names = ",".join(f"IP:{address}" for address in (HOST, *HOSTS))
    run(*"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2".split(),
        "-subj", "/CN=benchmark", "-addext", f"subjectAltName={names}",
        "-keyout", folder / "private.key", "-out", folder / "public.crt")
    return folder


class Sherd:
    """With certificates, the cluster has keys and its gateways use TLS."""

    def __init__(self, stack: Stack, options: Options, certificates: Path | None = None) -> None:
        self.stack, self.options, self.certificates = stack, options, certificates
        self.cluster = Cluster(stack, options, "--store", "disk",
                               *["--secure"] * bool(certificates))
        self.user = json.loads(self.cluster.sherd(
            *"user add bench --role admin --s3 --json".split(), cwd=self.cluster.folder))

    def gateway(self, is_remote: bool = False) -> Server:
        """A remote gateway does not see the nodes' files, as on another host."""
        certificates, folder = self.certificates, self.cluster.folder
        tls = ["--tls-cert-path", certificates / "public.crt",
               "--tls-key-path", certificates / "private.key"] if certificates else []
        hide = 'for d in "$0"/node-*.state; do mount -t tmpfs none "$d" || exit; done; exec "$@"'
        wrapper = ["unshare", "-rm", "sh", "-c", hide, folder] if is_remote else []
        _, ports = self.cluster.gateway(self.stack, ["s3"], *tls, wrapper=wrapper)
        return Server(self.options, folder, f"{HOST}:{ports['s3']}",
                      (self.user["access_key"], self.user["secret_key"]), certificates)


class Peer:
    """The processes of another server, which share a folder and a log."""

    def __init__(self, stack: Stack, **environment: str) -> None:
        self.stack = stack
        self.folder: Path = scratch(stack)
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), **environment}
        self.log = stack.enter_context((self.folder / "log").open("ab"))
        self.processes: list[subprocess.Popen[str]] = []

    def start(self, *words: object) -> None:
        self.processes.append(background(self.stack, *words, env=self.environment, cwd=self.folder,
                                         stdout=self.log, stderr=self.log))

    def check(self) -> None:
        require(all(process.poll() is None for process in self.processes),
                f"a peer has ended:\n{(self.folder / 'log').read_text()[-2000:]}")

    def listens(self, port: int) -> bool:
        self.check()
        with socket.socket() as probe:
            return probe.connect_ex((HOST, port)) == 0

    def answers(self, url: str, certificates: Path | None) -> bool:
        self.check()
        trust = ssl.create_default_context(cafile=certificates and certificates / "public.crt")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=trust))
        with contextlib.suppress(OSError), opener.open(url, timeout=5):
            return True
        return False


def minio_peer(stack: Stack) -> Peer:
    # Without MINIO_CI_CD it refuses folders on the system's disk.
    return Peer(stack, MINIO_ROOT_USER=KEYS[0], MINIO_ROOT_PASSWORD=KEYS[1], MINIO_CI_CD="1",
                MINIO_STORAGE_CLASS_STANDARD="EC:2", MINIO_UPDATE="off", MINIO_BROWSER="off")


def await_minio(peer: Peer, server: Server, addresses: Sequence[str],
                certificates: Path | None) -> Server:
    scheme = server.endpoint.partition(":")[0]
    for address in addresses:
        url = f"{scheme}://{address}:{MINIO_PORT}/minio/health/cluster"
        wait_for("MinIO", functools.partial(peer.answers, url, certificates), patience_s=120)
    return server


def one_minio(stack: Stack, options: Options) -> Server:
    peer, address = minio_peer(stack), f"{HOST}:{MINIO_PORT}"
    peer.start(options.minio, "server", "--quiet", "--address", address, peer.folder / "{1...6}")
    return await_minio(peer, Server(options, peer.folder, address), [HOST], None)


def six_minios(stack: Stack, options: Options, certificates: Path | None = None) -> Server:
    hosts = network.make_hosts(stack, len(HOSTS), mtu=65000)  # like loopback, which sherd uses
    peer, scheme = minio_peer(stack), "https" if certificates else "http"
    drives = [f"{scheme}://{host.address}:{MINIO_PORT}{peer.folder}/{host.port}" for host in hosts]
    for host in hosts:
        peer.start(*host.enter, options.minio, "server", "--quiet", *drives,
                   "--certs-dir", certificates or peer.folder / "none",
                   "--address", f"{host.address}:{MINIO_PORT}")
    server = Server(options, peer.folder, f"{HOSTS[0]}:{MINIO_PORT}", KEYS, certificates)
    return await_minio(peer, server, HOSTS, certificates)


def await_first_object(peer: Peer, server: Server) -> Server:
    def takes_one() -> bool:
        peer.check()
        return not attempt(*server.command("load", "1", 1), env=server.environment).returncode

    wait_for("the first object", takes_one, every_s=0.5)
    return server


def seaweedfs(stack: Stack, options: Options) -> Server:
    peer = Peer(stack, AWS_ACCESS_KEY_ID=KEYS[0], AWS_SECRET_ACCESS_KEY=KEYS[1])
    peer.start("weed", "server", "-ip", HOST, "-master.telemetry=false", "-dir", peer.folder,
               "-volume.max", 100, "-s3", "-s3.port", SEAWEED_PORT)
    return await_first_object(peer, Server(options, peer.folder, f"{HOST}:{SEAWEED_PORT}"))


def garage(stack: Stack, options: Options) -> Server:
    peer = Peer(stack)
    (peer.folder / "garage.toml").write_text(f"""
        metadata_dir = "{peer.folder}/metadata"
        data_dir = "{peer.folder}/data"
        replication_factor = 1
        rpc_bind_addr = "{HOST}:{GARAGE_PORT + 1}"
        rpc_public_addr = "{HOST}:{GARAGE_PORT + 1}"
        rpc_secret = "{KEYS[1]}"
        [s3_api]
        s3_region = "us-east-1"
        api_bind_addr = "{HOST}:{GARAGE_PORT}"
        """)
    tool = "garage", "--config", peer.folder / "garage.toml"
    peer.start(*tool, "server")
    wait_for("Garage", functools.partial(peer.listens, GARAGE_PORT))
    node = run(*tool, "node", "id", "--quiet").partition("@")[0]
    for command in (f"layout assign --zone one --capacity 100G {node}", "layout apply --version 1",
                    f"key import --yes {KEYS[0]} {KEYS[1]}",
                    f"key allow --create-bucket {KEYS[0]}"):
        run(*tool, *command.split())
    return await_first_object(peer, Server(options, peer.folder, f"{HOST}:{GARAGE_PORT}"))
