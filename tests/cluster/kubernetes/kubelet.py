"""Stands in for scheduler, kubelet, container runtime and DNS: runs the API server's pods as processes.

Each pod has a network namespace and a new address. Each container has a read-only root, which holds
this machine's /usr, the build's programs where the image has them, and the pod's volumes.
"""
import base64
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import threading
import time
import traceback
import urllib.request

from control_plane import ADDRESS, PORT, run

HOSTS = 6  # in three zones
PROGRAMS = ("client/cli/sherd", "server/sherd-server", "client/gateway/sherd-gateway")


def field(pod, reference):
    section, name = reference["fieldPath"].split(".")
    return pod[section][name]


class Container:
    """One process, and the processes that it starts."""

    def __init__(self, pod, spec):
        self.pod, self.spec = pod, spec
        self.process = None

    def command(self, words):
        kubelet, root = self.pod.kubelet, self.pod.kubelet.root
        security = self.pod.spec["securityContext"]
        steps = [f"mount -o bind,ro {root} {root}", f"mount -o rbind,ro /usr {root}/usr",
                 f"mount -o bind,ro {kubelet.work}/local {root}/usr/local",
                 f"mount -o bind,ro {kubelet.build} {root}/build",
                 f"mount -t proc proc {root}/proc"]
        steps += [f"mount --bind /dev/{name} {root}/dev/{name}" for name in ("null", "urandom")]
        steps.append(f"mount --bind /dev/null {root}/dev/termination-log")
        for mount in self.spec.get("volumeMounts", []):
            (root / mount["mountPath"][1:]).mkdir(parents=True, exist_ok=True)
            steps.append(f"mount -o bind,{'ro' if mount.get('readOnly') else 'rw'} "
                         f"{self.pod.volumes[mount['name']]} {root}{mount['mountPath']}")
        environment = {"PATH": "/usr/local/bin:/usr/bin", "KUBERNETES_SERVICE_HOST": ADDRESS,
                       "KUBERNETES_SERVICE_PORT": PORT, "LD_LIBRARY_PATH": "/build/client"}
        environment.update({each["name"]: self.value(each) for each in self.spec.get("env", [])})
        steps.append("exec " + shlex.join([
            "chroot", f"--userspec={security['runAsUser']}:{security['runAsGroup']}", "--groups=", str(root),
            "env", "-i", *(f"{name}={value}" for name, value in environment.items()), *words]))
        return ["nsenter", f"--net=/run/netns/{self.pod.net}", "unshare", "--mount", "--pid",
                "--kill-child", "sh", "-ec", "\n".join(steps)]

    def value(self, variable):
        source = variable.get("valueFrom", {})
        if "fieldRef" in source:
            return field(self.pod.object, source["fieldRef"])
        if "secretKeyRef" in source:
            reference = source["secretKeyRef"]
            return self.pod.secret(reference["name"])[reference["key"]].decode()
        return variable.get("value", "")

    def start(self):
        with open(self.pod.kubelet.work / f"{self.pod.name}.log", "a", encoding="utf-8") as log:
            self.process = subprocess.Popen(self.command(self.spec["command"]), stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL)

    def stop(self):
        if self.process is None or self.process.poll() is not None:
            return
        pid = self.process.pid
        for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text("ascii").split():
            os.kill(int(child), signal.SIGTERM)
        try:
            self.process.wait(self.pod.spec["terminationGracePeriodSeconds"])
        except subprocess.TimeoutExpired:
            self.pod.kubelet.errors.append(f"{self.pod.name} has outlasted its grace period")
            self.process.kill()

    def passes(self, probe):
        if probe not in self.spec:
            return True
        get = self.spec[probe]["httpGet"]
        ports = {port["name"]: port["containerPort"] for port in self.spec.get("ports", [])}
        url = f"http://{self.pod.address}:{ports.get(get['port'], get['port'])}{get['path']}"
        try:
            with urllib.request.urlopen(url, timeout=self.spec[probe]["timeoutSeconds"]):
                return True
        except OSError:
            return False


class Pod:
    def __init__(self, kubelet, pod, number):
        self.kubelet, self.api, self.object = kubelet, kubelet.api, pod
        self.name, self.spec = pod["metadata"]["name"], pod["spec"]
        self.net, self.address = f"pod{number}", f"10.77.1.{number}"
        self.volumes = {}
        self.main = Container(self, self.spec["containers"][0])
        self.is_deleted = threading.Event()
        self.is_ready = False
        self.loses_volume = False  # when it ends

    def secret(self, name):
        data = self.api.call("GET", f"secrets/{name}")["data"]
        return {key: base64.b64decode(value) for key, value in data.items()}

    def project(self, source):
        """Returns the files of one source of a projected volume."""
        (kind, spec), = source.items()
        if kind == "serviceAccountToken":
            path = f"serviceaccounts/{self.spec['serviceAccountName']}/token"
            return {spec["path"]: self.api.call("POST", path, {"spec": {}})["status"]["token"].encode()}
        if kind == "downwardAPI":
            return {item["path"]: field(self.object, item["fieldRef"]).encode() for item in spec["items"]}
        if kind == "secret":
            data = self.secret(spec.get("name") or spec["secretName"])
        else:
            data = self.api.call("GET", f"configmaps/{spec['name']}")["data"]
            data = {key: value.encode() for key, value in data.items()}
        return {item["path"]: data[item["key"]] for item in spec["items"]}

    def make_volume(self, volume):
        claim = volume.get("persistentVolumeClaim")
        folder = self.kubelet.work / "volumes" / (claim["claimName"] if claim else self.net + volume["name"])
        group = self.spec["securityContext"]["fsGroup"]
        folder.mkdir(parents=True, exist_ok=True)
        os.chown(folder, 0, group)
        folder.chmod(0o2775)
        if spec := volume.get("projected") or volume.get("secret"):
            for source in spec.get("sources", [{"secret": spec}]):
                for name, data in self.project(source).items():
                    (folder / name).write_bytes(data)
                    (folder / name).chmod(spec["defaultMode"])
        self.volumes[volume["name"]] = folder

    def connect(self):
        for command in (f"netns add {self.net}",
                        f"link add name {self.net} master pods type veth peer name eth0 netns {self.net}",
                        f"link set {self.net} up", f"-n {self.net} addr add {self.address}/16 dev eth0",
                        f"-n {self.net} link set eth0 up", f"-n {self.net} link set lo up"):
            run("ip", *command.split())

    def report(self, phase, is_ready=False, **more):
        self.is_ready = is_ready
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.api.call("PATCH", f"pods/{self.name}/status", {"status": {"phase": phase, **more, "conditions": [
            {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}]}})

    def serve(self):
        self.main.start()
        self.report("Running")
        while not self.is_deleted.wait(0.5):
            code = self.main.process.poll()
            if code is not None and self.spec["restartPolicy"] == "Never":
                self.report("Failed" if code else "Succeeded", containerStatuses=[
                    {"name": self.main.spec["name"], "state": {"terminated": {"exitCode": code}}}])
                self.is_deleted.wait()
            elif code is not None:
                self.kubelet.exits.append(self.name)
                self.report("Running")
                if not self.is_deleted.wait(2):
                    self.main.start()
            elif (self.main.passes("readinessProbe") and self.main.passes("livenessProbe")) != self.is_ready:
                self.report("Running", not self.is_ready)

    def live(self):
        self.connect()
        for volume in self.spec.get("volumes", []):
            self.make_volume(volume)
        first = [Container(self, spec) for spec in self.spec.get("initContainers", [])]
        for container in first:
            container.start()
            if container.spec.get("restartPolicy") != "Always":
                assert container.process.wait() == 0, f"an init container of {self.name} has failed"
            while not container.passes("startupProbe"):
                time.sleep(0.5)
        self.serve()
        self.is_ready = False
        for container in (self.main, *first):
            container.stop()
        if self.loses_volume:
            shutil.rmtree(self.volumes["data"])
        run("ip", "link", "delete", self.net)
        self.api.call("DELETE", f"pods/{self.name}?gracePeriodSeconds=0")


class Kubelet:
    def __init__(self, api, work, build):
        self.api, self.work, self.build, self.root = api, work, build, work / "root"
        self.pods = {}  # the latest of each name
        self.errors = []
        self.exits = []  # the names of pods whose container has ended by itself
        self.make_image()
        for host in range(HOSTS):
            api.call("POST", "/api/v1/nodes", {"metadata": {
                "name": f"host-{host}", "labels": {"topology.kubernetes.io/zone": f"zone-{host % 3}"}}})
        self.spawn(self.follow)

    def make_image(self):
        for folder in ("usr", "proc", "dev", "etc/ssl", "build"):
            (self.root / folder).mkdir(parents=True, exist_ok=True)
        for name in ("bin", "lib", "lib64"):
            (self.root / name).symlink_to(f"usr/{name}")
        for name in ("dev/null", "dev/urandom", "dev/termination-log", "etc/hosts"):
            (self.root / name).touch()
        (self.root / "etc/nsswitch.conf").write_text("hosts: files\n")
        shutil.copy("/etc/ssl/openssl.cnf", self.root / "etc/ssl")
        shutil.copytree("docker/scripts", self.work / "local/libexec/sherd")
        (self.work / "local/bin").mkdir()
        for program in PROGRAMS:
            (self.work / "local/bin" / os.path.basename(program)).symlink_to(f"/build/{program}")

    def spawn(self, function):
        def guarded():
            try:
                function()
            except Exception:  # The test fails when it sees this.
                self.errors.append(traceback.format_exc())
        threading.Thread(target=guarded, daemon=True).start()

    def admit(self, spec, number):
        name = spec["metadata"]["name"]
        host = f"host-{int(spec['metadata']['labels'].get('apps.kubernetes.io/pod-index', 0)) % HOSTS}"
        self.api.call("POST", f"pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": host}})
        spec["spec"]["nodeName"] = host
        self.pods[name] = Pod(self, spec, number)
        lines = [f"{pod.address} {pod.name}.{pod.spec['subdomain']}.store.svc.cluster.local\n"
                 for pod in self.pods.values() if "subdomain" in pod.spec]
        (self.root / "etc/hosts.new").write_text("127.0.0.1 localhost\n" + "".join(lines))
        (self.root / "etc/hosts.new").rename(self.root / "etc/hosts")
        self.spawn(self.pods[name].live)

    def follow(self):
        known = {}
        while True:
            present = set()
            for spec in self.api.call("GET", "pods")["items"]:
                uid = spec["metadata"]["uid"]
                if "deletionTimestamp" in spec["metadata"]:
                    continue
                present.add(uid)
                if uid not in known:
                    self.admit(spec, len(known) + 1)
                    known[uid] = self.pods[spec["metadata"]["name"]]
            for uid in known.keys() - present:
                known[uid].is_deleted.set()
            time.sleep(0.5)
