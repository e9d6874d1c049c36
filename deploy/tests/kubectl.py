"""Runs the commands in docs/kubernetes.md. Commands that need a cluster use the simulated pods of pods.py. Commands that
only render objects use the real programs."""

import shlex
import shutil

from api_server import ApiServer
from manifests import DEPLOY, Manifests, objects_of
from pods import Pod

_ROOT = DEPLOY.parent
_JOB_HOST = 5  # The first host without a pod of the set.


class Kubectl:
    """`tools` is the folder with helm and kubectl."""

    def __init__(self, pods, tools):
        self._pods, self._tools = pods, tools
        self._job = self._api = None

    def shell(self, line):
        """Runs a line of the manual, and returns the output."""
        if "|" in line:  # Secrets for `kubectl create -f -`.
            maker, _, _ = line.partition("|")
            assert objects_of(shlex.split(maker), cwd=_ROOT)
            return ""
        program, action, *words = shlex.split(line)
        if program == "helm":
            assert action == "install", line
            assert objects_of([self._tools / "helm", "template", *words], cwd=_ROOT)
            return ""
        assert program == "kubectl", line
        return getattr(self, f"_{action.replace('-', '_')}")(*words)

    def close(self):
        """Ends the job."""
        if self._job is not None:
            self._job.close()
            self._api.close()
            self._job = None

    def _named(self, name):
        return next(pod for pod in self._pods.pods.values() if pod.name == name)

    def _apply(self, option, folder):
        assert option == "-k"
        objects = objects_of([self._tools / "kubectl", "kustomize", folder], cwd=_ROOT)
        if Manifests(objects).all("Job"):
            self._start(objects)
        return ""

    def _start(self, objects):
        """Starts the job with a shorter test than in the manual."""
        given = Manifests(objects)
        config = given.one("ConfigMap")["data"]
        for long, short in (('lasts = "10m"', 'lasts = "20s"'), ('calm = "20s"', 'calm = "1s"')):
            assert long in config["test.toml"]
            config["test.toml"] = config["test.toml"].replace(long, short)
        self._pods.manifests.objects.extend(objects)
        self._job = Pod(self._pods, given.one("Job")["spec"]["template"], "warren-chaos", _JOB_HOST)
        self._api = ApiServer(self._pods, f"10.77.{_JOB_HOST}.1", self._pods.folder)
        self._job.start(self._pods.image, *self._api.options())

    def _delete(self, kind, name):
        if kind == "pvc":
            claim, pod = name.split("-", 1)
            assert pod not in [each.name for each in self._pods.pods.values()]
            shutil.rmtree(self._pods.folder / pod / claim)
        else:
            assert kind == "-k"
            self.close()
        return ""

    def _get(self, kind):
        assert kind == "pods"
        return "\n".join(pod.name for pod in self._pods.pods.values())

    def _exec(self, name, dashes, *command):
        assert dashes == "--"
        return self._named(name).execute(*command)

    def _logs(self, *words):
        if words[0] != "--follow":
            return self._named(words[0]).log()
        code = self._job.wait()
        said = self._job.log(200)
        assert code == 0, said
        return said

    def _label(self, kind, name, label):
        assert kind == "pod"
        self._named(name).label(*label.split("="))
        return ""

    def _port_forward(self, service, port):
        ports = self._pods.manifests.one("Service", service.removeprefix("service/"))["spec"]["ports"]
        assert int(port) in [each["port"] for each in ports]
        assert "<html" in self._pods.pods[0].read_page(int(port), "/")
        return ""

    def _rollout(self, action, kind, _):
        assert (action, kind) == ("status", "statefulset")
        for pod in self._pods.pods.values():
            pod.await_ready()
        return ""

    def _scale(self, kind, _, replicas):
        assert kind == "statefulset"
        self._pods.scale(int(replicas.removeprefix("--replicas=")))
        return ""
