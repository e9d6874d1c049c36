"""Starts the Kubernetes of deploy/local/cluster, and runs commands in its namespaces."""

import contextlib
import ctypes
import functools
import http.client
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import time

import yaml

from deploy.tests import documents
from deploy.tests.machine import Skipped, run
from tests.harness import waiting

ROOT = pathlib.Path(__file__).resolve().parents[2]
HOSTS = [f"node{number}" for number in range(1, 6)]
GATEWAY = HOSTS[0]  # The tests reach services through this host.
_SCRIPT = ROOT / "deploy" / "local" / "cluster"
_CLONE_NEWNET = 0x40000000
# Asks less often than usual, because the questions compete with the cluster for CPU time.
await_that = functools.partial(waiting.await_that, every=0.3)


def _set_network(file):
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), _CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), f"cannot enter the network {file.name}")


class Kubernetes:
    """A cluster of five hosts. Its files are in `folder`; `programs` is the folder of Kubernetes' programs."""

    def __init__(self, folder, programs):
        self.folder = folder
        cache = str(folder / "cache")
        self.environment = {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}", "KUBECACHEDIR": cache,
                            "KUBECONFIG": str(folder / "kubeconfig"), "HELM_CACHE_HOME": cache, "HELM_CONFIG_HOME": cache}

    def _script(self, action, *words, **choices):
        return run(_SCRIPT, action, self.folder, *words, env=self.environment, **choices)

    def check(self):
        """Raises Skipped if this machine cannot run the cluster."""
        reason = self._script("check", check=False).strip()
        if reason:
            raise Skipped(reason)

    def refuse_second(self):
        assert not self._script("pid", check=False), "a cluster runs already; end it with ./dev deploy down"

    def up(self):
        self.refuse_second()
        self.down()  # Removes the cgroups of a cluster that was killed.
        shutil.rmtree(self.folder, ignore_errors=True)
        self._script("up", len(HOSTS), seconds=1800)

    def down(self):
        self._script("down")

    def load(self, image, *names):
        """Gives an image of podman to all hosts, under these full names."""
        archive = self.folder / "image.tar"
        run("podman", "save", "--quiet", "--output", archive, image)
        self._script("load", archive, *names)
        archive.unlink()

    def switch(self, host, state):
        """`state`: on or off."""
        self._script(state, host.removeprefix("node"))

    def on_host(self, host, *words):
        return self._script("host", host.removeprefix("node"), *words)

    @contextlib.contextmanager
    def entered(self):
        """Moves this thread into the cluster's network. Threads and programs that it starts are there as well."""
        process = self._script("pid").strip()
        with open("/proc/thread-self/ns/net", "rb") as outside, open(f"/proc/{process}/ns/net", "rb") as inside:
            _set_network(inside)
            try:
                yield
            finally:
                _set_network(outside)

    def read(self, path):
        """Returns an object of the API, or None. Needs much less CPU time than kubectl."""
        settings = yaml.safe_load((self.folder / "kubeconfig").read_text())
        server = settings["clusters"][0]["cluster"]
        connection = http.client.HTTPSConnection(server["server"].removeprefix("https://"), timeout=60,
                                                 context=ssl.create_default_context(cafile=server["certificate-authority"]))
        with contextlib.closing(connection):
            connection.request("GET", path, headers={"Authorization": f"Bearer {settings['users'][0]['user']['token']}"})
            answer = connection.getresponse()
            assert answer.status in (200, 404), f"{path}: {answer.status}"
            return json.load(answer) if answer.status == 200 else None

    def unanswered_names(self):
        """Returns the names for which DNS has said "no such name"."""
        lines = (self.folder / "dns.log").read_text().splitlines()
        return {line.split('"')[1].split()[2] for line in lines if " NXDOMAIN " in line}


def is_ready(pod):
    conditions = pod["status"].get("conditions", [])
    return "deletionTimestamp" not in pod["metadata"] and any(
        each["type"] == "Ready" and each["status"] == "True" for each in conditions)


class Namespace:
    """A new namespace with one StatefulSet of the name `name`. `security` is a level of Pod Security."""

    def __init__(self, kubernetes, namespace, name, security="restricted"):
        self.kubernetes, self.namespace, self.name = kubernetes, namespace, name
        settings = yaml.safe_load((kubernetes.folder / "kubeconfig").read_text())
        settings["contexts"][0]["context"]["namespace"] = namespace
        file = kubernetes.folder / f"kubeconfig-{namespace}"
        file.touch(0o600)
        file.write_text(yaml.safe_dump(settings))
        self._environment = {**kubernetes.environment, "KUBECONFIG": str(file)}
        if namespace != "default":
            self.shell(f"kubectl create namespace {namespace}")
        self.shell(f"kubectl label namespace {namespace} pod-security.kubernetes.io/enforce={security}")
        await_that(lambda: self.get("serviceaccounts/default"), "the namespace has its service account", 120)

    def shell(self, line, **choices):
        """Runs a line in the root of the repository, and returns its output."""
        with open(self.kubernetes.folder / "commands.log", "a", encoding="utf-8") as log:
            log.write(f"{time.strftime('%T')} {self.namespace}: {line}\n")
        return run("bash", "-o", "pipefail", "-c", line, env=self._environment, cwd=ROOT, **choices)

    def refusal(self, line):
        """Returns the output of a line that must fail."""
        return self.shell(f"! {line}")

    @contextlib.contextmanager
    def running(self, line):
        """Runs a command that does not end by itself."""
        with subprocess.Popen(["bash", "-c", f"exec {line}"], env=self._environment, stdout=subprocess.DEVNULL) as process:
            try:
                yield
            finally:
                process.terminate()

    def follow(self, heading, changes=None):
        """Runs the commands below a heading of the manual, after replacing the words in `changes`."""
        for line in documents.commands("kubernetes.md", heading):
            for old, new in (changes or {}).items():
                line = line.replace(old, new)
            self.shell(line)

    def apply(self, objects):
        self.shell("kubectl apply -f -", input=yaml.safe_dump_all(objects))

    def create_certificates(self):
        """Creates the secrets `warren-tls` and `warren-peer-tls` of the manual, with one self-signed certificate."""
        key, certificate = (self.kubernetes.folder / f"{self.namespace}.{kind}" for kind in ("key", "crt"))
        names = ",".join(f"DNS:{name}" for name in (f"warren.{self.namespace}.svc", "warren-0", "warren-1", "warren-2"))
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 1,
            "-subj", "/CN=warren", "-addext", f"subjectAltName={names}", "-keyout", key, "-out", certificate)
        for secret in ("warren-tls", "warren-peer-tls"):
            self.shell(f"kubectl create secret generic {secret} --from-file tls.key={key} --from-file tls.crt={certificate} "
                       f"--from-file ca.crt={certificate}")

    def get(self, path, group="api/v1"):
        return self.kubernetes.read(f"/{group}/namespaces/{self.namespace}/{path}")

    def pods(self):
        """Returns the pods of the set by their names."""
        return {pod["metadata"]["name"]: pod for pod in self.get("pods")["items"]
                if "statefulset.kubernetes.io/pod-name" in pod["metadata"].get("labels", {})}

    def log(self, pod):
        return self.shell(f"kubectl logs {pod}", check=False)

    def await_pods(self, seconds=300):
        """Waits until the set has as many pods as it should, and all are ready and up to date. Returns them."""
        def is_settled():
            found, pods = self.get(f"statefulsets/{self.name}", "apis/apps/v1"), self.pods().values()
            return found["metadata"]["generation"] == found["status"].get("observedGeneration") and [
                is_ready(pod) and pod["metadata"]["labels"]["controller-revision-hash"] == found["status"]["updateRevision"]
                for pod in pods] == [True] * found["spec"]["replicas"]

        await_that(is_settled, f"all pods of {self.name} are ready", seconds)
        return self.pods()

    def members(self, pod):
        """Returns whether each member runs, as a pod sees it."""
        status = json.loads(self.shell(f"kubectl exec {pod} -- warrenctl cluster_status --formatter json 2>/dev/null"))
        return {each["node"]: each["running"] for each in status["members"]}

    def describe(self):
        """Returns the pods, the last events and the ends of the logs, for the report of a failure."""
        lines = ["kubectl get pods --output wide", "kubectl events | tail -n 15"]
        lines += [f"kubectl logs --tail 30 {pod['metadata']['name']}" for pod in self.get("pods")["items"]]
        return "".join(f"--- {self.namespace}: {line}\n{self.shell(line, check=False)}" for line in lines)
