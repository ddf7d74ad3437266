"""chart.py lint|schema|cluster|losses|external: the checks of the Helm chart. chart.sh runs this."""
import base64
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

import yaml

from control_plane import ADDRESS, ControlPlane, run, wait_for
from kubelet import Kubelet

CHART = "docker/helm"
SIDECAR = f"{CHART}/examples/sidecar.yaml"
VARIANTS = (
    "replicas=6",
    "code=1+0,replicas=1,zoneLabel=,shareHosts=true,gateway.replicas=0,maxUnavailable=1",
    "etcd.external.urls={https://a:2379,https://b:2379},etcd.external.caSecret=ca,"
    "etcd.external.clientSecret=client,etcd.external.userSecret=user,gateway.tlsSecret=tls",
    "gateway.plaintext=true,gateway.settings.threads=2,server.settings.scrub_rate=100000000,"
    "server.storage.className=fast,server.nodeSelector.disk=ssd,image.pullSecrets={registry}",
)


def render(values):
    return run("helm", "template", "sherd", CHART, "--namespace=store", "--set", values)


def server_object(kind, values, name="sherd"):
    return next(each for each in yaml.safe_load_all(render(values))
                if each and each["kind"] == kind and each["metadata"]["name"] == name)["spec"]


def check_lint():
    for values in VARIANTS:
        run("helm", "lint", "--strict", CHART, "--set", values)
        assert render(values) == render(values), "an upgrade without changes would restart pods"
        assert not re.search("^kind: (Secret|ConfigMap)", render(values), re.M)
    for code, budget in (("4+2", 1), ("8+4", 2), ("6+3", 1), ("2+1", 0), ("1+2", 1)):
        assert server_object("PodDisruptionBudget", f"code={code},replicas=12")["maxUnavailable"] == budget
    pod = server_object("StatefulSet", "server.resources.limits.memory=16Gi")["template"]["spec"]
    assert pod["terminationGracePeriodSeconds"] == 350
    etcd = server_object("StatefulSet", "replicas=6", "sherd-etcd")["template"]["spec"]["containers"][0]
    heap_mib = int(next(each["value"] for each in etcd["env"] if each["name"] == "MEMORY_MIB")) * 3 // 4
    assert heap_mib > 6000 * 264 // 1024 * 1.25, "etcd's log of the largest Raft values does not fit"
    for values, error in (("replicas=5", "at least 6 replicas"), ("code=4", "code"), ("replica=7", "replica"),
                          ("server.settings.etcd_password=x", "is a secret"),
                          ("gateway.settings.jwt-secret=x", "is a secret"),
                          ("server.settings.init=true", "one start only"),
                          ("etcd.external.urls={http://a}", "urls")):
        assert error in run("helm", "template", CHART, "--set", values, code=1), values


def check_schema(work):
    ControlPlane(work)
    create = ("kubectl", "create", "--dry-run=server", "--validate=strict", "-f", "-")
    for values in VARIANTS:
        print(run(*create, stdin=render(values)).count("created"), "objects are valid")
    run(*create, stdin=pathlib.Path(SIDECAR).read_text("utf-8"))
    misspelt = render(VARIANTS[0]).replace("minReadySeconds", "minReadySecond")
    assert "unknown field" in run(*create, stdin=misspelt, code=1)


class Release:
    """The chart at 2+1, installed by Helm."""

    def __init__(self, work):
        self.work = work
        self.api = ControlPlane(work)
        self.api.start_controllers()
        self.kubelet = Kubelet(self.api, work, pathlib.Path(os.environ["SHERD_BUILD"]))

    def helm(self, values, code=0):
        return run("helm", "upgrade", "--install", "sherd", CHART, "--timeout=2m", "--set",
                   "code=2+1,gateway.replicas=1,server.resources.limits.memory=256Mi,"
                   f"server.resources.requests.memory=256Mi,{values}", code=code)

    def wait(self, what, condition):
        wait_for(what, lambda: self.kubelet.errors or condition())
        assert not self.kubelet.errors, "\n".join(self.kubelet.errors)

    def pod(self, prefix):
        return next((pod for name, pod in list(self.kubelet.pods.items())
                     if name.startswith(prefix) and not pod.is_deleted.is_set()), None)

    def wait_until_ready(self, *prefixes):
        self.wait(prefixes, lambda: all((pod := self.pod(each)) and pod.is_ready for each in prefixes))

    def wait_until_healthy(self, replicas):
        self.wait_until_ready("sherd-gateway", *(f"sherd-{i}" for i in range(replicas)),
                              *(f"sherd-etcd-{i}" for i in range(3)))
        self.sherd("status", "--wait", "2min")

    def shell(self, script):
        return run(*self.pod("sherd-0").main.command(["sh", "-ec", script]))

    def sherd(self, *words, code=0):
        return run(*self.pod("sherd-0").main.command(["sherd", *words]), code=code)

    def keys(self):
        return self.api.call("GET", "secrets/sherd-keys")["data"]

    def log(self, name):
        path = self.work / f"{name}.log"
        return path.read_text() if path.exists() else ""

    def uninstall(self):
        run("helm", "uninstall", "sherd")
        self.wait("the pods to end", lambda: not self.api.call("GET", "pods")["items"])

    def lose_volumes(self, pattern):
        for folder in (self.work / "volumes").glob(pattern):
            shutil.rmtree(folder)
            self.api.call("DELETE", f"persistentvolumeclaims/{folder.name}")


def install(release):
    release.helm("replicas=3")
    release.wait_until_healthy(3)
    assert not release.kubelet.exits, release.kubelet.exits
    assert release.api.call("GET", "configmaps/sherd-new-cluster") is None
    assert "the first map is made" in release.log("sherd-0")
    release.wait("--init to be used up", lambda: not (release.work / "volumes/data-sherd-0/once").exists())
    release.sherd("mset", *(word for i in range(100) for word in (f"key{i}", f"value{i}")))


def check_values(release):
    values = release.sherd("mget", *(f"key{i}" for i in range(100)))
    assert values.split() == [f"value{i}" for i in range(100)]


def use_gateways(release):
    password = release.shell("cd /tmp; sherd user add shop --role writer >&2; "
                             "/usr/local/libexec/sherd/password.sh shop; rm shop.key").strip()
    certificate = release.work / "gateway.crt"
    certificate.write_bytes(base64.b64decode(release.keys()["gateway-tls.crt"]))
    release.wait("a value over TLS", lambda: "value7" == run(
        "curl", "-sS", "--cacert", certificate, "-u", f"shop:{password}", "--resolve",
        f"sherd-gateway:8080:{release.pod('sherd-gateway').address}",
        "https://sherd-gateway:8080/v1/namespaces/default/keys/key7", code=None))
    run("kubectl", "create", "secret", "generic", "shop", f"--from-literal=password={password}")
    run("kubectl", "create", "-f", SIDECAR)
    release.wait("a write through the sidecar", lambda: release.sherd("get", "visits", code=None).isdigit())
    run("kubectl", "delete", "-f", SIDECAR)


def grow(release):
    keys, first = release.keys(), release.pod("sherd-0")
    release.helm("replicas=4")
    release.wait_until_healthy(4)
    assert release.keys() == keys and release.pod("sherd-0") is first

    def nodes(key):
        return [node[key] for node in json.loads(release.sherd("node", "list", "--json"))["nodes"]]
    release.wait("the zones", lambda: nodes("zone") == ["zone-0", "zone-1", "zone-2", "zone-0"])
    release.wait("shards on the new node", lambda: nodes("slots")[3] > 0)
    check_values(release)


def refuse(release, values, reason):
    release.helm(values, code=1)
    assert reason in "".join(path.read_text() for path in release.work.glob("sherd-setup*.log"))


def shrink(release):
    refuse(release, "replicas=3", "'sherd node remove' for tcp://sherd-3.")
    release.sherd("node", "remove", "sherd-3.sherd.store.svc.cluster.local:7500")
    release.helm("replicas=3")
    release.wait("pod 3 to end", lambda: release.api.call("GET", "pods/sherd-3") is None)
    release.lose_volumes("data-sherd-3")
    release.wait_until_healthy(3)
    check_values(release)


def refuse_another_code(release):
    refuse(release, "replicas=3,code=1+2", "cannot be changed")


def roll(release):
    """At 3+0 nothing can be rebuilt, so the value outlasts this only in the saved memory tier."""
    release.sherd("ns", "create", "hot", "--code", "3+0", "--tier", "memory")
    release.sherd("-n", "hot", "set", "key", "in memory")
    first = release.pod("sherd-0")
    release.helm("replicas=3,server.settings.recovery_rate=32MiB")
    release.wait("pod 0 to be replaced", first.is_deleted.is_set)
    release.wait_until_healthy(3)
    assert "32MiB" in release.sherd("config", "get", "recovery_rate")
    assert release.sherd("-n", "hot", "get", "key") == "in memory"


def replace_volume(release, name):
    old = release.pod(name)
    old.loses_volume = True
    run("kubectl", "delete", f"pvc/data-{name}", f"pod/{name}")
    release.wait(f"a new {name}", lambda: release.pod(name) not in (None, old))


def lose_a_server(release):
    replace_volume(release, "sherd-0")
    release.wait_until_healthy(3)
    check_values(release)


def lose_an_etcd_member(release):
    host = "sherd-etcd.store.svc.cluster.local"
    release.shell(f"""cd /etc/sherd
        export ETCDCTL_CACERT=etcd-ca.pem ETCDCTL_CERT=etcd-client.pem ETCDCTL_KEY=etcd-client.key
        export ETCDCTL_ENDPOINTS=https://sherd-etcd-0.{host}:7600
        etcdctl member remove $(etcdctl member list | grep ' etcd-2,' | cut -d , -f 1)
        for try in 1 2 3 4 5 6 7 8 9; do
            etcdctl member add etcd-2 --peer-urls https://sherd-etcd-2.{host}:7601 && exit || sleep 2
        done; false""")
    old, last = release.pod("sherd-etcd-2"), release.pod("sherd-etcd-0")
    release.helm("replicas=3,etcd.initialClusterState=existing")
    release.wait("the new setting", lambda: release.pod("sherd-etcd-2") not in (None, old))
    replace_volume(release, "sherd-etcd-2")
    release.wait("the other members to restart", last.is_deleted.is_set)
    release.wait_until_healthy(3)


def reinstall_without_etcd_and_volume_0(release):
    """Whoever could make a first map here would hide the data of the other nodes behind it."""
    keys = release.keys()
    release.uninstall()
    release.lose_volumes("data-sherd-0")
    release.lose_volumes("data-sherd-etcd-*")
    (release.work / "sherd-0.log").unlink()
    (release.work / "sherd-1.log").unlink()
    release.helm("replicas=3")
    release.wait("a server to miss the map", lambda: "no map in" in release.log("sherd-1"))
    release.wait("pod 0 to start", lambda: "sherd-server" in release.log("sherd-0"))
    assert release.keys() == keys and not (release.work / "volumes/data-sherd-0/once").exists()
    run(*release.pod("sherd-1").main.command(["sh", "-c", "echo --keeper-lost >/var/lib/sherd/once"]))
    run("kubectl", "delete", "pod", "sherd-1")
    release.wait_until_healthy(3)
    assert "the first map is made" not in release.log("sherd-0") + release.log("sherd-1")
    check_values(release)


def replace_keys(release):
    release.uninstall()
    run("kubectl", "delete", "secret", "sherd-keys")
    refuse(release, "replicas=3", "sherd-keys is gone")
    assert release.api.call("GET", "secrets/sherd-keys") is None
    release.helm("replicas=3,replaceKeys=true")
    release.wait_until_healthy(3)
    check_values(release)


def use_external_etcd(release):
    key, cert = f"{release.work}/own.key", f"{release.work}/own.crt"
    url = f"https://{ADDRESS}:3379"
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/O=own", "-addext",
        f"subjectAltName=IP:{ADDRESS},DNS:own", "-keyout", key, "-out", cert)
    release.api.start("etcd", f"--data-dir={release.work}/own", f"--listen-client-urls={url}",
                      f"--advertise-client-urls={url}", "--listen-peer-urls=http://127.0.0.1:3380",
                      f"--cert-file={cert}", f"--key-file={key}", f"--trusted-ca-file={cert}",
                      "--client-cert-auth")
    run("kubectl", "create", "secret", "generic", "own", f"--from-file=ca.crt={cert}",
        f"--from-file=tls.crt={cert}", f"--from-file=tls.key={key}")
    release.helm(f"replicas=3,etcd.external.urls={{{url}}},etcd.external.caSecret=own,"
                 "etcd.external.clientSecret=own,gateway.tlsSecret=own")
    release.wait_until_ready("sherd-0", "sherd-1", "sherd-2", "sherd-gateway")
    release.sherd("set", "key", "value")
    assert release.pod("sherd-etcd") is None
    assert "401" == run("curl", "-sSo", os.devnull, "-w", "%{http_code}", "--cacert", cert, "--resolve",
                        f"own:8080:{release.pod('sherd-gateway').address}",
                        "https://own:8080/v1/namespaces/default/keys/key")


STORIES = {
    "cluster": (install, use_gateways, grow, shrink, refuse_another_code, roll),
    "losses": (install, lose_a_server, lose_an_etcd_member, reinstall_without_etcd_and_volume_0,
               replace_keys),
    "external": (use_external_etcd,),
}


def check_story(work, steps):
    release = Release(work)
    try:
        for step in steps:
            print("==", step.__name__)
            step(release)
    except BaseException:
        for log in sorted(work.glob("*.log")):
            print(f"-- {log.name}", *log.read_text().splitlines()[-12:], sep="\n")
        print(*release.kubelet.errors, sep="\n")
        raise


def main():
    os.umask(0o022)
    for name in [name for name in os.environ if re.search("^(HELM_|KUBE)|_proxy$", name, re.I)]:
        del os.environ[name]
    if sys.argv[1] == "lint":
        os.environ["KUBECONFIG"] = os.devnull
        check_lint()
        return
    work = pathlib.Path(tempfile.mkdtemp())  # chart.sh removes it
    os.environ["HOME"] = str(work)
    run("mount", "-t", "tmpfs", "run", "/run")  # for `ip netns`
    if sys.argv[1] == "schema":
        check_schema(work)
    else:
        check_story(work, STORIES[sys.argv[1]])


main()
