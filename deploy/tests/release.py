"""A release of the Helm chart on the real Kubernetes."""

import base64
import contextlib
import http.client
import json

from deploy.tests.kubernetes import HOSTS, Namespace, await_that
from tests.harness import http_client

UPGRADE = "helm upgrade warren deploy/helm/warren --reuse-values"


class Release(Namespace):
    """The release `warren`, as in the manual."""

    def __init__(self, kubernetes, namespace="default"):
        super().__init__(kubernetes, namespace, "warren")
        self.load = None

    def secrets(self):
        return [self.get(f"secrets/{name}")["data"] for name in ("warren-default-user", "warren-cluster")]

    def cluster_secret(self):
        return base64.b64decode(self.get("secrets/warren-cluster")["data"]["rabbitmq-erlang-cookie"]).decode()

    def user(self):
        data = self.get("secrets/warren-default-user")["data"]
        return [base64.b64decode(data[key]).decode() for key in ("username", "password")]

    def address(self):
        return self.get("services/warren")["spec"]["clusterIP"]

    def host_of(self, pod):
        return self.pods()[pod]["spec"]["nodeName"]

    def volume_of(self, pod):
        return self.get(f"persistentvolumeclaims/data-{pod}")["spec"]["volumeName"]

    def identities(self):
        """Returns values that change when a pod is replaced."""
        return {name: pod["metadata"]["uid"] for name, pod in self.pods().items()}

    def ctl(self, pod, command):
        return json.loads(self.shell(f"kubectl exec {pod} -- warrenctl {command} --formatter json 2>/dev/null"))

    def setting(self, pod, key):
        return next(row["value"] for row in self.ctl(pod, "environment") if row["key"] == key)

    def replicas(self, queue):
        """Returns the names of the pods with a replica of the queue."""
        return sorted(row["Node Name"].removeprefix("warren@") for row in self.ctl("warren-0", f"quorum_status {queue}"))

    def _api(self, pod, path):
        """Returns the answer of a pod's HTTP API, or None if it is not a success."""
        try:
            answer = http_client.request(15672, f"/api/{path}", login=self.user(),
                                         host=pod["status"]["podIP"], seconds=10)
        except (OSError, http.client.HTTPException):
            return None
        return json.loads(answer.body) if answer.status == 200 else None

    def await_whole(self):
        """Waits until all pods are one cluster, and every queue can do without any one of them."""
        pods = self.await_pods()
        expected = {f"warren@{name}": True for name in pods}
        for name, pod in pods.items():
            await_that(lambda: {each["name"]: each["running"] for each in self._api(pod, "nodes") or []} == expected,
                       f"{name} knows exactly the nodes {list(expected)}, and they run", 120)
            await_that(lambda: self._api(pod, "health/checks/node-is-quorum-critical"),
                       f"queues can do without {name}", 120)

    def await_waiting(self, pod):
        await_that(lambda: "node.waits_to_stop" in self.log(pod), f"{pod} waits to stop", 120)

    def await_gone(self, seconds=120):
        await_that(lambda: not self.pods(), "all pods are gone", seconds)

    @contextlib.contextmanager
    def cordoned(self):
        """No new pod can start while the `with` block runs."""
        self.shell(f"kubectl cordon {' '.join(HOSTS)}")
        yield
        self.shell(f"kubectl uncordon {' '.join(HOSTS)}")

    def crash(self, pod):
        """Ends the processes of a pod at once, and waits until Kubernetes has started them again."""
        def restarts():
            return self.pods()[pod]["status"]["containerStatuses"][0]["restartCount"]

        before = restarts()
        self.kill(pod)
        await_that(lambda: restarts() > before, f"{pod} restarts", 120)

    def kill(self, pod):
        """Sends SIGKILL to the node in a pod. A process in the pod could not do that to the first process."""
        container = self.pods()[pod]["status"]["containerStatuses"][0]["containerID"].removeprefix("containerd://")
        self.kubernetes.on_host(self.host_of(pod), "ctr", "--namespace", "k8s.io", "tasks", "kill", "--signal", "KILL", container)
