"""Kubernetes' own API server and controllers, in the network namespace that chart.sh has made."""
import json
import os
import ssl
import subprocess
import time
import urllib.error
import urllib.request

ADDRESS = "10.77.0.1"
PORT = 6443
CONTROLLERS = "statefulset,job,deployment,replicaset,root-ca-cert-publisher,serviceaccount,garbagecollector"


def run(*command, code=0, stdin=None):
    """Returns the output of a command, which must exit with `code` unless that is None."""
    done = subprocess.run(command, input=stdin, text=True, capture_output=True, check=False)
    assert code in (None, done.returncode), f"{command}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout if code == 0 else done.stdout + done.stderr


def wait_for(what, condition, seconds=150):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.3)
    return result


class ControlPlane:
    def __init__(self, work):
        self.work = work
        self.token = os.urandom(16).hex()
        for command in ("link set lo up", "link add name pods type bridge",
                        "link set pods address 02:00:00:00:00:01 up", f"addr add {ADDRESS}/16 dev pods"):
            run("ip", *command.split())
        key, cert = f"{work}/api.key", f"{work}/api.crt"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", "/CN=api", "-addext",
            f"subjectAltName=IP:{ADDRESS}", "-keyout", key, "-out", cert)
        (work / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        (work / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {
                "server": f"https://{ADDRESS}:{PORT}", "certificate-authority": cert}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {
                "cluster": "test", "user": "test", "namespace": "store"}}]}))
        os.environ["KUBECONFIG"] = f"{work}/kubeconfig"
        self.tls = ssl.create_default_context(cafile=cert)
        self.start("etcd", f"--data-dir={work}/etcd")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--bind-address={ADDRESS}",
                   f"--advertise-address={ADDRESS}", f"--secure-port={PORT}", f"--tls-cert-file={cert}",
                   f"--tls-private-key-file={key}", f"--token-auth-file={work}/tokens",
                   "--authorization-mode=RBAC", "--service-cluster-ip-range=10.78.0.0/24",
                   "--service-account-issuer=test", f"--service-account-key-file={cert}",
                   f"--service-account-signing-key-file={key}",
                   "--disable-admission-plugins=StorageObjectInUseProtection")
        wait_for("the API server", lambda: run("kubectl", "get", "--raw", "/healthz", code=None) == "ok")
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": "store", "labels": {
            "pod-security.kubernetes.io/enforce": "restricted"}}})

    def start(self, *command):
        with open(self.work / f"{command[0]}.out", "a", encoding="utf-8") as log:
            subprocess.Popen(command, stdout=log, stderr=log)

    def start_controllers(self):
        self.start("kube-controller-manager", f"--kubeconfig={self.work}/kubeconfig", "--secure-port=0",
                   "--leader-elect=false", f"--controllers={CONTROLLERS}",
                   f"--root-ca-file={self.work}/api.crt")

    def call(self, method, path, body=None):
        """Returns the answer, or None if there is no such object. A relative path is in `store`."""
        path = path if path.startswith("/") else f"/api/v1/namespaces/store/{path}"
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(
            f"https://{ADDRESS}:{PORT}{path}", body and json.dumps(body).encode(), method=method,
            headers={"Authorization": f"Bearer {self.token}", "Content-Type": kind})
        try:
            with urllib.request.urlopen(request, context=self.tls, timeout=60) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            assert error.code == 404, f"{method} {path}: {error.read()}"
            return None
