"""Simulates the parts of Kubernetes that a StatefulSet needs. Pods run with podman, from the rendered template, each on
a separate host.

Simulated functions of the kubelet: volumes, environment, pod names, security context, probes, preStop, grace period.
Simulated functions of the controllers: ordinals, rolling updates, scaling, and a service that routes to ready pods.
"""

import http.client
import itertools
import json
import os
import pathlib
import re
import shutil
import socket

from player import Server

from containers import Container, await_that, podman

_NAMESPACE = "default"


class Pod(Container):
    """A pod of the set or of a job. Its volumes remain when it ends."""

    def __init__(self, stateful_set, template, name, host):
        self.is_ready = False
        self.labels = dict(template.get("metadata", {}).get("labels", {}))
        self._set, self._spec = stateful_set, template["spec"]
        short = f"{name}.{stateful_set.spec['serviceName']}"
        names = [f"{short}.{_NAMESPACE}.svc.cluster.local", f"{short}.{_NAMESPACE}.svc", f"{short}.{_NAMESPACE}", short,
                 name]
        super().__init__(name, names, stateful_set.network, host, stateful_set.folder, stateful_set.neighbours)

    # ---- The functions of a kubelet

    def _field(self, path):
        label = re.fullmatch(r"metadata\.labels\['(.+)'\]", path)
        if label:
            return self.labels.get(label[1], "")
        return {"metadata.name": self.name, "metadata.namespace": _NAMESPACE}[path]

    def _environment(self, container):
        values = {}
        for each in container.get("env", []):
            source = each.get("valueFrom", {})
            if "fieldRef" in source:
                value = self._field(source["fieldRef"]["fieldPath"])
            elif "secretKeyRef" in source:
                reference = source["secretKeyRef"]
                value = self._set.files("Secret", reference["name"])[reference["key"]]
            else:
                value = re.sub(r"\$\((\w+)\)", lambda match: values[match[1]], each["value"])
            values[each["name"]] = value
        return values

    def _write(self, volume):
        """Writes a volume's files, and returns its folder."""
        folder = self.folder / volume["name"]
        folder.mkdir(parents=True, exist_ok=True)
        files = {}
        for source in volume.get("projected", {}).get("sources", [volume]):
            for kind, key, name in (("ConfigMap", "configMap", "name"), ("Secret", "secret", "name"),
                                    ("Secret", "secret", "secretName")):
                if name in source.get(key, {}):
                    texts = self._set.files(kind, source[key][name])
                    items = source[key].get("items") or [{"key": each, "path": each} for each in texts]
                    files.update({item["path"]: texts[item["key"]] for item in items})
            for item in source.get("downwardAPI", {}).get("items", []):
                files[item["path"]] = self._field(item["fieldRef"]["fieldPath"])
        for path, text in files.items():
            (folder / path).write_text(text)
        os.chown(folder, 999, 999)
        return folder

    def _options(self, spec, container):
        """Returns the options of `podman run`."""
        words = ["--hostname", self.name]
        context = {**spec.get("securityContext", {}), **container.get("securityContext", {})}
        if "runAsUser" in context:
            words += ["--user", f"{context['runAsUser']}:{context.get('runAsGroup', 0)}"]
        if context.get("readOnlyRootFilesystem"):
            words += ["--read-only", "--read-only-tmpfs=false"]
        if context.get("allowPrivilegeEscalation") is False:
            words += ["--security-opt", "no-new-privileges"]
        words += [f"--cap-drop={each}" for each in context.get("capabilities", {}).get("drop", [])]
        memory = container.get("resources", {}).get("limits", {}).get("memory")
        if memory:
            words += ["--memory", memory.replace("Gi", "g").replace("Mi", "m")]
        for name, value in self._environment(container).items():
            words += ["--env", f"{name}={value}"]
        volumes = {each["name"]: each for each in spec.get("volumes", [])}
        for mount in container.get("volumeMounts", []):
            # The pod's template does not list the volumes of persistent volume claims.
            volume = volumes.get(mount["name"], {"name": mount["name"]})
            access = ":ro" if mount.get("readOnly") else ""
            path = self._write(volume)
            if "subPath" in mount:
                path = path / mount["subPath"]
            words += ["--volume", f"{path}:{mount['mountPath']}{access}"]
        return words

    def start(self, image, *options):
        for first in self._spec.get("initContainers", []):
            podman("run", "--rm", "--network", "none", *self._options(self._spec, first), image, *first["command"])
        container = self._spec["containers"][0]
        self.run(image, [*self._options(self._spec, container), *options],
                 [*container.get("command", []), *container.get("args", [])])

    def label(self, name, value):
        """As `kubectl label pod`: files that show the label are updated."""
        self.labels[name] = value
        for volume in self._spec["volumes"]:
            if "downwardAPI" in volume:
                self._write(volume)

    def _passes(self, probe):
        if "exec" in probe:
            return self.succeeds(*probe["exec"]["command"])
        kind = "httpGet" if "httpGet" in probe else "tcpSocket"
        port = probe[kind]["port"]
        numbers = {each.get("name"): each["containerPort"] for each in self._spec["containers"][0]["ports"]}
        number = numbers.get(port, port)
        try:
            if kind == "tcpSocket":
                socket.create_connection((self.address, number), timeout=1).close()
            else:
                self.read_page(number, probe[kind]["path"])
            return True
        except (AssertionError, OSError, http.client.HTTPException):
            return False

    def await_ready(self, seconds=60):
        """Waits for the readiness probe. From then on the service leads clients to the pod."""
        probe = self._spec["containers"][0]["readinessProbe"]
        try:
            await_that(lambda: self._passes(probe), seconds, f"{self.name} is ready")
        except AssertionError as failure:
            raise AssertionError(f"{failure}\n{self.log()}") from None
        self.is_ready = True

    def delete(self, grace=60):
        """As `kubectl delete pod`: removes the pod from the service, runs the preStop hook, and stops the pod."""
        self.is_ready = False
        hook = self._spec["containers"][0].get("lifecycle", {}).get("preStop")
        if hook:
            self.execute(*hook["exec"]["command"], seconds=grace)
        self.stop(grace)

    def kill(self):
        self.is_ready = False
        super().kill()

    def lose(self, claim):
        """As if the disk of a volume were lost, and the claim replaced."""
        shutil.rmtree(self.folder / claim)

    def ctl(self, *words, seconds=60):
        """Returns what warrenctl prints."""
        return self.execute("warrenctl", "--timeout", str(seconds), *words, seconds=seconds)


class StatefulSet:
    """The StatefulSet that the rendered manifests define, and its service. `user` is the name and the password for
    AMQP; by default those of the chart's secret."""

    def __init__(self, manifests, network, folder, image, user=None):
        self.manifests = manifests
        self.spec = manifests.set
        self.name = manifests.one("StatefulSet")["metadata"]["name"]
        self.network, self.folder, self.image = network, pathlib.Path(folder), image
        self.pods, self.neighbours = {}, []
        self._turns = itertools.count()
        secret = {} if user else self.files("Secret", f"{self.name}-default-user")
        self.user = user or (secret["username"], secret["password"])

    def files(self, kind, name):
        found = self.manifests.one(kind, name)
        return {**found.get("data", {}), **found.get("stringData", {})}

    @property
    def server(self):
        """One of the ready pods, in turn, as a service distributes connections. Witness needs this property."""
        ready = [pod for pod in self.pods.values() if pod.is_ready]
        if not ready:
            raise OSError("no pod is ready")
        pod = ready[next(self._turns) % len(ready)]
        return Server((pod.address, 5672), *self.user, seconds=5)

    def scale(self, replicas):
        """Starts new pods together, or one after the other, as podManagementPolicy says. Removes pods one after the
        other, the highest ordinal first."""
        while len(self.pods) > replicas:
            pod = self.pods[len(self.pods) - 1]
            pod.delete()
            self.neighbours.remove(self.pods.popitem()[1])
        new = []
        for ordinal in range(len(self.pods), replicas):
            new.append(Pod(self, self.spec["template"], f"{self.name}-{ordinal}", ordinal))
            self.pods[ordinal] = new[-1]
        is_parallel = self.spec.get("podManagementPolicy") == "Parallel"
        for pod in new:
            pod.start(self.image)
            if not is_parallel:
                pod.await_ready()
        for pod in new:
            pod.await_ready()

    def replace(self, ordinal):
        """Ends a pod and starts it again."""
        self.pods[ordinal].delete()
        self.pods[ordinal].start(self.image)
        self.pods[ordinal].await_ready()

    def update(self, image, before_each=lambda: None):
        """A rolling update: the highest ordinal first, the next one when it is ready."""
        self.image = image
        for ordinal in sorted(self.pods, reverse=True):
            before_each()
            self.replace(ordinal)

    def status(self):
        return json.loads(self.pods[0].ctl("cluster_status", "--formatter", "json"))

    def members(self):
        return {each["node"]: each["running"] for each in self.status()["members"]}

    def close(self):
        for pod in self.pods.values():
            pod.close()
