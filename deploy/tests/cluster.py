"""Three pods from the rendered manifests, under load: first start, upgrade, scaling, killed pod, drained host, lost
volume."""

import json
import shutil
import sys
import tempfile
import time

import documents
import network
from containers import await_that
from kubectl import Kubectl
from manifests import Manifests
from pods import StatefulSet
from witness import Witness

_HOSTS = 6  # For five pods and a job.
_SPARE_HOST = 3


class Load:
    """Publishes and consumes messages while the `with` block runs. Then counts lost messages."""

    def __init__(self, stateful_set, queue):
        self._witness = Witness([stateful_set], queue)
        self.lost, self.gap = 0, 0.0

    def __enter__(self):
        self._witness.start()
        await_that(lambda: self._witness.count() > 0, 20, "a message is confirmed")
        self._began = time.time()
        return self

    def __exit__(self, *_):
        ended = time.time()
        before = self._witness.count()
        await_that(lambda: self._witness.count() > before + 5, 20, "messages are confirmed again")
        self.lost = len(self._witness.judge())
        times = sorted(self._witness.publisher.confirmed.values())
        during = [at for at in times if self._began <= at <= ended + 1]
        self.gap = max(after - at for at, after in zip(during, during[1:]))


def _await_votes(pods):
    """Waits until the replicas on new pods can vote."""
    def can_all_be_missed():
        return all(pods.pods[0].ctl("list_critical_queues", "--silent", "--member", pod.name).strip() == ""
                   for pod in pods.pods.values())

    await_that(can_all_be_missed, 60, "queues can do without any one pod")


def _read_manual(heading, kubectl):
    for line in documents.commands("kubernetes.md", heading):
        kubectl.shell(line)


def _look(kubectl):
    for heading in ("Install Warren with Helm", "Install Warren with kustomize", "See the state of the cluster"):
        _read_manual(heading, kubectl)


def _replicas(pods, queue):
    """Returns the names of the pods with a replica of the queue."""
    rows = json.loads(pods.pods[0].ctl("quorum_status", queue, "--formatter", "json"))
    return sorted(row["Node Name"].removeprefix("warren@") for row in rows)


def _leaders(pods):
    return {row["leader"] for row in json.loads(pods.pods[0].ctl("list_queues", "leader", "--formatter", "json"))}


def _scale(pods, kubectl):
    """Scales from three pods to five and back. There are three queues."""
    _read_manual("Scale up", kubectl)
    _await_votes(pods)
    assert _replicas(pods, "scaled") == [f"warren-{ordinal}" for ordinal in range(5)], _replicas(pods, "scaled")
    await_that(lambda: len(_leaders(pods)) == 3, 60, "each queue has its leader on another pod")
    for line in documents.commands("kubernetes.md", "Scale down"):
        kubectl.shell(line)
    for line in documents.commands("kubernetes.md", "Scale down"):
        kubectl.shell(line.replace("4", "3"))
    assert _replicas(pods, "scaled") == [f"warren-{ordinal}" for ordinal in range(3)], _replicas(pods, "scaled")


def _upgrade(pods, image):
    """The pods write the formats of the older image until all are new."""
    def protocol():
        return int(pods.status()["protocol"])

    def check():
        assert protocol() == 1, "a new pod writes what the old ones cannot read"

    pods.update(image, check)
    await_that(lambda: protocol() > 1, 30, "the cluster uses the new formats")


def _restart(pod, image):
    pod.start(image)
    pod.await_ready()


def _suffer(pods):
    """A pod is killed, the host of another one is drained, and a third one loses its volume."""
    killed, drained, emptied = pods.pods[1], pods.pods[2], pods.pods[0]
    killed.kill()
    _restart(killed, pods.image)
    _await_votes(pods)
    drained.delete()
    drained.move(_SPARE_HOST)
    _restart(drained, pods.image)
    _await_votes(pods)
    emptied.kill()
    emptied.lose("data")
    _restart(emptied, pods.image)
    _await_votes(pods)


def _stop_at_once(pods, kubectl):
    """Kills one pod, so that queues need a second pod, which therefore cannot be evacuated. With the label
    warren/stop-now, the second pod stops anyway."""
    pods.pods[2].kill()
    await_that(lambda: not all(pods.members().values()), 20, "the killed pod counts as down")
    assert not pods.pods[1].succeeds("warrenctl", "evacuate"), "scaling down would lose the majority"
    assert "warren-1" in _replicas(pods, "scaled")
    _read_manual("Why does a pod stay in the state Terminating?", kubectl)
    pods.pods[1].delete()
    for ordinal in (1, 2):
        pods.pods[ordinal].label("warren/stop-now", "")
        pods.pods[ordinal].start(pods.image)
    for ordinal in (1, 2):
        pods.pods[ordinal].await_ready()


def play(objects, older, image, tools):
    """Returns measured values by name. The pods begin with the image `older`, and are upgraded to `image`."""
    folder = tempfile.mkdtemp(prefix="warren-deploy-")
    hosts = network.Network(_HOSTS)
    pods = StatefulSet(Manifests(objects), hosts, folder, older)
    kubectl = Kubectl(pods, tools)
    figures = {}
    try:
        begun = time.monotonic()
        pods.scale(3)
        with Load(pods, "first") as load:
            figures["deploy.start.s"] = round(time.monotonic() - begun, 2)
            _await_votes(pods)
        assert load.lost == 0, "messages of the first start are lost"
        _look(kubectl)

        with Load(pods, "rolling") as load:
            _upgrade(pods, image)
        figures["deploy.rolling.lost"] = load.lost
        figures["deploy.rolling.gap_ms"] = round(1000 * load.gap)
        assert load.lost == 0, "messages are lost during an upgrade"

        with Load(pods, "scaled") as load:
            _scale(pods, kubectl)
        figures["deploy.scale.lost"] = load.lost
        assert load.lost == 0, "messages are lost during scaling"
        assert pods.members() == {f"warren@{pod.name}": True for pod in pods.pods.values()}, pods.members()

        with Load(pods, "suffering") as load:
            _suffer(pods)
        assert load.lost == 0, "messages are lost with a killed pod, a drained host or a lost volume"
        assert len(pods.members()) == 3, pods.members()
        _stop_at_once(pods, kubectl)
        _await_votes(pods)
        _read_manual("Test the cluster under faults", kubectl)
        return figures
    except BaseException:
        print(f"measured before the failure: {figures}", file=sys.stderr)
        for pod in pods.pods.values():
            print(f"--- {pod.name}\n{pod.log()}", file=sys.stderr)
        raise
    finally:
        kubectl.close()
        pods.close()
        hosts.close()
        shutil.rmtree(folder, ignore_errors=True)
