"""Does to a release of the Helm chart what operators and failures do, under load, with the commands of docs/kubernetes.md.

Each step begins and ends with three pods that are one cluster. It returns figures, or nothing.
"""

import concurrent.futures
import contextlib
import re
import shutil
import time
import urllib.request

from deploy.tests import documents
from deploy.tests.kubernetes import GATEWAY, ROOT, await_that, is_ready
from deploy.tests.load import Load
from deploy.tests.release import UPGRADE

PODS = ["warren-0", "warren-1", "warren-2"]
_TERMINATING = "Why does a pod stay in the state Terminating?"
_GAP_MS_MAX = 5000


def install(release, tag):
    """Always the first step."""
    release.follow("Install Warren with Helm", {" --set ": f" --set image.tag={tag} --set "})
    release.await_pods()


def addresses(release):
    """A node finds another one with its first lookup, and never gets "no such name", which DNS would repeat."""
    unanswered = {name for name in release.kubernetes.unanswered_names() if re.match(r"warren-[0-2]\.", name)}
    assert not unanswered, f"DNS has answered 'no such name' for {sorted(unanswered)}"


def look(release):
    """The commands that only read, `kubectl cp`, and `helm test`."""
    def shows_web_ui():
        try:
            with urllib.request.urlopen("http://localhost:15672", timeout=10) as answer:
                return answer.status == 200
        except OSError:
            return False

    *commands, forward = documents.commands("kubernetes.md", "See the state of the cluster")
    for line in commands:
        release.shell(line)
    with release.running(forward):
        await_that(shows_web_ui, "the web UI can be opened", 60)
    copy = release.kubernetes.folder / "definitions.json"
    release.follow("Copy files", {" definitions.json": f" {copy}"})
    assert "backlog" in copy.read_text()
    assert release.setting("warren-0", "cluster_formation.target_cluster_size_hint") == "3"
    release.follow("Check the installation")


def delete_pod(release):
    release.shell("kubectl delete pod warren-1")


def crash_pod(release):
    release.crash("warren-0")


def _replace_all(release, replace):
    """Returns the longest gap between two confirms while all pods are replaced."""
    before, begun = release.identities(), time.time()
    replace()
    release.await_whole()
    release.load.await_confirms()
    assert not before.items() & release.identities().items(), "not all pods were replaced"
    gap = round(1000 * release.load.gap(begun))
    assert gap <= _GAP_MS_MAX, f"a publisher got no confirm for {gap} ms, more than {_GAP_MS_MAX}"
    return gap


def restart(release):
    return {"deploy.rolling.gap_ms": _replace_all(release, lambda: release.follow("Restart all pods"))}


def upgrade(release):
    """The release was installed with the older image. Pods write its formats until all are new."""
    def protocol():
        return int(release.ctl("warren-0", "cluster_status")["protocol"])

    def is_new(pod):
        found = release.pods().get(pod)
        return found and is_ready(found) and not found["spec"]["containers"][0]["image"].endswith(":older")

    def replace():
        change, wait = documents.commands("kubernetes.md", "Upgrade, or change the configuration")
        release.shell(change)
        await_that(lambda: is_new("warren-2"), "the first pod is upgraded", 300)
        assert protocol() == 1, "a new pod writes what the old ones cannot read"
        release.shell(wait)

    secrets = release.secrets()
    gap = _replace_all(release, replace)
    await_that(lambda: protocol() > 1, "the cluster uses the new formats", 60)
    assert release.secrets() == secrets, "the upgrade has changed the passwords"
    return {"deploy.upgrade.gap_ms": gap}


def misspelt_key(release):
    """The upgrade is refused. If it is forced, only the first new pod gets the key, and `helm test` misses that pod."""
    mistake, before = f"{UPGRADE} --set extraConfiguration='hartbeat = 30'", release.identities()
    said = release.refusal(mistake)
    assert "hartbeat" in said, said
    assert release.identities() == before
    release.shell(f"{mistake} --no-hooks")
    await_that(lambda: "hartbeat" in release.log("warren-2"), "the first new pod refuses the key", 120)
    assert "expected 3 nodes" in release.refusal("helm test warren")
    # A change of the pod makes the kubelet refresh its volumes now, not within a minute.
    release.shell("kubectl annotate pod warren-0 refresh=now")
    assert "hartbeat" not in release.shell("kubectl exec warren-0 -- cat /etc/warren/conf.d/10-kubernetes.conf")
    release.crash("warren-0")
    release.load.await_confirms()  # Needs both old pods.
    release.shell(f"{UPGRADE} --set extraConfiguration=")


def change_secret(release):
    """No pod restarts. Afterwards a new pod, which knows only the new secret, joins the others."""
    def changes(pod):
        # A change of the pod makes the kubelet refresh its volumes.
        release.shell(f"kubectl annotate --overwrite pod {pod} refresh={time.time_ns()}")
        return release.log(pod).count("cluster.secrets_changed")

    before, secret = release.identities(), release.cluster_secret()
    for line in documents.commands("kubernetes.md", "Change the cluster's secret"):
        counts = {pod: changes(pod) for pod in PODS}
        release.shell(line.replace("NEW", "the-next-secret-of-the-cluster").replace("OLD", secret))
        for pod in PODS:
            await_that(lambda: changes(pod) > counts[pod], f"{pod} has read the secrets", 180, every=3)
    assert release.identities() == before, "pods were replaced"
    assert release.cluster_secret() != secret
    release.shell("kubectl delete pod warren-1")


def scale(release):
    """From three pods to five and back. The first three are not restarted, and later upgrades work."""
    before = release.identities()
    release.follow("Scale up")
    release.await_whole()
    assert release.replicas("backlog") == [*PODS, "warren-3", "warren-4"]
    await_that(lambda: len({row["leader"] for row in release.ctl("warren-0", "list_queues leader")}) == len(Load.QUEUES),
               "each queue has its leader on another pod", 60)
    assert "but the cluster has 5 pods" in release.refusal(f"{UPGRADE} --set replicaCount=3")
    release.shell(UPGRADE)
    assert len(release.await_pods()) == 5, "an upgrade has undone the scaling"
    release.follow("Scale down")
    release.follow("Scale down", {"4": "3"})
    assert release.replicas("backlog") == PODS
    assert release.identities() == before, "scaling has replaced pods"


def enlarge_volumes(release):
    """The volumes of this Kubernetes have no real size, so only the objects change."""
    before = release.identities()
    release.follow("Enlarge the volumes")
    release.await_pods()
    claims = [release.get(f"persistentvolumeclaims/data-{pod}") for pod in PODS]
    claims += release.get("statefulsets/warren", "apis/apps/v1")["spec"]["volumeClaimTemplates"]
    assert [claim["spec"]["resources"]["requests"]["storage"] for claim in claims] == ["16Gi"] * 4
    assert release.identities() == before, "pods were replaced"


def drain(release):
    """Two hosts at once: the disruption budget holds the second one back."""
    hosts, begun = [release.host_of(pod) for pod in PODS[:2]], time.time()
    drain_it, give_it_back = documents.commands("kubernetes.md", "Drain a host")
    with concurrent.futures.ThreadPoolExecutor() as threads:
        list(threads.map(release.shell, [drain_it.replace("HOST", host) for host in hosts]))
    release.await_whole()
    assert not set(hosts) & {release.host_of(pod) for pod in PODS}
    for host in hosts:
        release.shell(give_it_back.replace("HOST", host))
    assert 1000 * release.load.gap(begun) <= _GAP_MS_MAX, "the queues had no majority"


def lose_host(release):
    """The other pods serve the clients. The lost pod starts on another host, with its volume. A pod with a consumer is
    preferred, because the consumer must then notice the loss by itself."""
    consumers = str(release.ctl("warren-0", "list_consumers"))
    pod = max((pod for pod in PODS if release.host_of(pod) != GATEWAY), key=lambda pod: f"warren@{pod}" in consumers)
    host = release.host_of(pod)
    give_up, take_back = documents.commands("kubernetes.md", "When a host is lost")
    release.kubernetes.switch(host, "off")
    release.load.await_confirms()
    release.shell(give_up.replace("HOST", host))
    await_that(lambda: release.pods().get(pod, {"spec": {}})["spec"].get("nodeName", host) != host,
               f"{pod} has another host", 300)
    release.kubernetes.switch(host, "on")
    release.shell(take_back.replace("HOST", host))


def lose_volumes(release):
    """Each pod loses its volume while the others run."""
    for pod in PODS:
        before = release.volume_of(pod)
        release.follow("When a volume is lost", {"warren-1": pod})
        release.await_whole()
        assert release.volume_of(pod) != before


def needed_pod(release):
    """While one pod is down, a second one can neither be evacuated nor stop, until the command of the manual releases it."""
    with release.cordoned():
        release.shell("kubectl delete pod warren-2")
        release.refusal("kubectl exec warren-1 -- warrenctl evacuate")
        assert "warren-1" in release.replicas("backlog")
        before = release.identities()["warren-1"]
        release.shell("kubectl delete pod warren-1 --wait=false")
        release.await_waiting("warren-1")
        assert release.identities()["warren-1"] == before
        release.follow(_TERMINATING)
        await_that(lambda: release.identities().get("warren-1") != before, "the released pod is gone", 60)


def _stop_all(release, patiently):
    release.shell("kubectl scale statefulset warren --replicas=0")
    if patiently:
        release.await_gone()
        return

    def is_gone():  # The command fails while the pod does not wait yet.
        for pod in release.pods():
            release.shell(f"kubectl exec {pod} -- warrenctl stop_waiting", check=False)
        return not release.pods()

    await_that(is_gone, "all pods are gone", 120)


def lose_volumes_while_down(release):
    """All pods stop, and one loses its volume. If that is the first pod, it starts alone, and must not create a cluster."""
    for pod in PODS:
        _stop_all(release, patiently=pod == "warren-0")
        release.shell(f"kubectl delete pvc data-{pod}")
        if pod == "warren-0":
            release.shell("kubectl scale statefulset warren --replicas=1")
            await_that(lambda: re.search(r"cluster\.waits_to_join.*warren-2", release.log(pod)),
                       "the first pod waits for the others", 120)
            assert not is_ready(release.pods()[pod])
        release.shell("kubectl scale statefulset warren --replicas=3")
        release.await_whole()


def reinstall(release):
    """The uninstallation ends although one pod has crashed. The next installation has the passwords and the messages."""
    secrets = release.secrets()
    with release.cordoned():
        release.kill("warren-2")
        release.shell("kubectl delete pod warren-2 --force")
        begun = time.monotonic()
        release.follow("Uninstall")
        seconds = round(time.monotonic() - begun)
    install(release, "0.1.1")
    release.load.address = release.address()
    assert release.secrets() == secrets, "the installation has changed the passwords"
    return {"deploy.uninstall.s": seconds}


def chaos_job(release):
    """The job of the manual, with a shorter test."""
    folder = release.kubernetes.folder / "chaos"
    shutil.copytree(ROOT / "deploy" / "kubernetes" / "chaos", folder)
    text = (folder / "test.toml").read_text()
    for long, short in (('lasts = "10m"', 'lasts = "20s"'), ('calm = "20s"', 'calm = "1s"')):
        assert long in text
        text = text.replace(long, short)
    (folder / "test.toml").write_text(text)
    *commands, delete = (line.replace("deploy/kubernetes/chaos", str(folder))
                         for line in documents.commands("kubernetes.md", "Test the cluster under faults"))
    before = release.identities()
    said = "".join(release.shell(line) for line in commands)

    def status():
        return release.get("jobs/warren-chaos", "apis/batch/v1")["status"]

    await_that(lambda: status().keys() & {"succeeded", "failed"}, "the job has ended", 60)
    assert status().get("succeeded") == 1, said
    assert release.identities() != before, "the job has deleted no pod"
    release.shell(delete)


# `scale` comes before steps that use `kubectl scale`, and `enlarge_volumes` before `restart`. The manual says why.
STEPS = {step.__name__: step for step in (
    addresses, look, upgrade, delete_pod, crash_pod, misspelt_key, change_secret, scale, enlarge_volumes, restart, drain,
    lose_host, lose_volumes, needed_pod, lose_volumes_while_down, reinstall, chaos_job)}


def play(release, names, report):
    """Installs the chart and runs these steps. `report(name)` is a context that yields a dictionary for figures."""
    with contextlib.ExitStack() as stack:
        with report("install") as figures:
            begun = time.monotonic()
            install(release, "older" if "upgrade" in names else "0.1.0")
            release.load = stack.enter_context(Load(release.address(), release.user()))
            release.load.await_confirms()
            figures["deploy.start.s"] = round(time.monotonic() - begun, 1)
            release.await_whole()
        for name in names:
            with report(name) as figures:
                figures.update(STEPS[name](release) or {})
                release.await_whole()
                release.load.await_confirms()
                lost = release.load.lost()
                assert lost == 0, f"{lost} confirmed messages are lost"
        with report("backlog") as figures:
            figures.update({"deploy.confirmed": release.load.count(), "deploy.lost": release.load.lost_at_last()})
            assert figures["deploy.lost"] == 0, f"confirmed messages are lost: {figures}"
