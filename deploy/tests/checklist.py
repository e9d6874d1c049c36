"""28 checks of rendered manifests: the requirements of a message broker on Kubernetes.

Each function checks one requirement, and is named after it. `pods` are Manifests. A docstring gives the reason, unless a
comment in the manifests does.
"""

import re

from deploy.tests.manifests import DEPLOY


def item_01_pods_start_in_parallel(pods):
    assert pods.set["podManagementPolicy"] == "Parallel"


def item_02_pods_find_each_other_before_they_are_ready(pods):
    assert pods.headless["spec"]["publishNotReadyAddresses"] is True
    assert pods.one("Service", "warren-0")["spec"]["publishNotReadyAddresses"] is True
    assert pods.set["serviceName"] == pods.headless["metadata"]["name"]


def item_03_the_first_ordinal_creates_the_cluster(pods):
    assert "cluster_formation.peer_discovery_backend = k8s" in pods.settings


def item_04_the_identity_is_on_the_volume(pods):
    """warrend stores its id there, and refuses a volume of another node."""
    mounts = {mount["name"]: mount["mountPath"] for mount in pods.node["volumeMounts"]}
    assert mounts["data"] == "/var/lib/rabbitmq"
    assert pods.set["volumeClaimTemplates"][0]["metadata"]["name"] == "data"


def item_05_ready_means_that_clients_are_served(pods):
    """The AMQP port is not suitable: it accepts connections before the node serves them. Only on a standby does this
    path differ from /health/ready."""
    assert pods.node["readinessProbe"]["httpGet"] == {"path": "/health/operable", "port": "prometheus"}
    assert pods.node["readinessProbe"]["failureThreshold"] == 3


def item_06_a_long_recovery_is_no_crash(pods):
    probe = pods.node["startupProbe"]
    assert probe["failureThreshold"] * probe["periodSeconds"] >= 300
    assert probe["httpGet"]["path"] == "/health/live"  # Answers during the recovery.


def item_07_liveness_does_not_depend_on_other_nodes(pods):
    """A node answers /health/live without asking other nodes."""
    assert pods.node["livenessProbe"]["httpGet"]["path"] == "/health/live"


def item_08_a_pod_stops_when_queues_can_do_without_it(pods):
    command = pods.node["lifecycle"]["preStop"]["exec"]["command"]
    assert command[:2] == ["warrenctl", "prepare_to_stop"]


def item_09_clients_do_not_reach_the_metrics(pods):
    """The metrics need no login, and the service for clients may be a load balancer."""
    assert "prometheus" not in [port["targetPort"] for port in pods.one("Service", "warren")["spec"]["ports"]]


def item_10_the_wait_is_not_cut_short(pods):
    assert pods.pod["terminationGracePeriodSeconds"] == 604800


def item_11_evictions_take_one_at_a_time(pods):
    budget = pods.one("PodDisruptionBudget")["spec"]
    assert budget["maxUnavailable"] == 1
    assert budget["selector"] == pods.set["selector"]


def item_12_two_nodes_are_not_on_one_host(pods):
    terms = pods.pod["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
    assert terms[0]["topologyKey"] == "kubernetes.io/hostname"
    assert terms[0]["labelSelector"] == pods.set["selector"]


def item_13_nodes_are_spread_over_zones(pods):
    spread = pods.pod["topologySpreadConstraints"][0]
    assert spread["topologyKey"] == "topology.kubernetes.io/zone" and spread["maxSkew"] == 1
    assert spread["whenUnsatisfiable"] == "DoNotSchedule"
    assert "WARREN_WARREN__CLUSTER__ZONE" in [each["name"] for each in pods.node["env"]]


def item_14_updates_replace_one_pod_after_the_other(pods):
    assert pods.set["updateStrategy"] == {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}


def item_15_the_pod_has_few_rights(pods):
    context = pods.pod["securityContext"]
    assert context["runAsNonRoot"] is True and context["runAsUser"] == context["fsGroup"] == 999
    assert context["seccompProfile"] == {"type": "RuntimeDefault"}
    assert pods.pod["automountServiceAccountToken"] is False


def item_16_the_container_has_fewer(pods):
    context = pods.node["securityContext"]
    assert context["allowPrivilegeEscalation"] is False and context["readOnlyRootFilesystem"] is True
    assert context["capabilities"] == {"drop": ["ALL"]}


def item_17_memory_is_reserved(pods):
    resources = pods.node["resources"]
    assert resources["requests"]["memory"] == resources["limits"]["memory"]
    assert float(resources["requests"]["cpu"]) >= 2
    assert "cpu" not in resources["limits"]
    assert "vm_memory_high_watermark.relative" in pods.settings


def item_18_each_node_has_a_disk(pods):
    claim = pods.set["volumeClaimTemplates"][0]["spec"]
    assert claim["accessModes"] == ["ReadWriteOnce"]
    assert "disk_free_limit.absolute" in pods.settings


def item_19_volumes_are_kept(pods):
    assert pods.set["persistentVolumeClaimRetentionPolicy"] == {"whenDeleted": "Retain", "whenScaled": "Retain"}


def item_20_only_nodes_reach_the_port_of_nodes(pods):
    rules = {rule["ports"][0]["port"]: rule for rule in pods.one("NetworkPolicy")["spec"]["ingress"]}
    assert rules.keys() == {"amqp", "management", "prometheus", "cluster"}
    assert rules["cluster"]["from"] == [{"podSelector": pods.set["selector"]}]


def item_21_traffic_is_encrypted(pods):
    """Renewed certificates are used without a restart: FileWatch."""
    volumes = {each["name"]: each for each in pods.pod["volumes"]}
    assert "secret" in volumes["tls"] and "secret" in volumes["peer-tls"]
    for key in ("ssl_options.certfile", "warren.cluster.certfile", "warren.cluster.cacertfile"):
        path = re.search(rf"^{re.escape(key)} = (\S+)$", pods.settings, re.MULTILINE)[1]
        assert any(path.startswith(mount["mountPath"] + "/") for mount in pods.node["volumeMounts"])


def item_22_passwords_are_in_files_of_secrets(pods):
    assert not any("PASS" in each["name"] or "COOKIE" in each["name"] for each in pods.node["env"])
    sources = next(each for each in pods.pod["volumes"] if each["name"] == "config")["projected"]["sources"]
    assert [list(source)[0] for source in sources] == ["configMap", "secret", "secret"]
    files = [source["secret"]["items"][0]["path"] for source in sources[1:]]
    passwords = re.findall(r"^(?:default_pass|warren\.cluster\.secret) = (.*)$", pods.settings, re.MULTILINE)
    assert passwords == [f"$(<{file})" for file in files], passwords


def item_23_metrics_are_collected(pods):
    monitor = pods.one("ServiceMonitor")["spec"]
    assert [each.get("path") for each in monitor["endpoints"]] == [None, "/metrics/detailed"]
    for endpoint in monitor["endpoints"]:
        assert (endpoint["interval"], endpoint["scrapeTimeout"]) == ("15s", "14s")
        assert endpoint["port"] in [port["name"] for port in pods.headless["spec"]["ports"]]
    for expression in monitor["selector"]["matchExpressions"]:
        assert expression["key"] in pods.headless["metadata"]["labels"]


def item_24_alerts_are_raised(pods):
    rules = pods.one("PrometheusRule")["spec"]["groups"][0]["rules"]
    page = (DEPLOY.parent / "docs" / "troubleshooting.md").read_text()
    assert len(rules) >= 12
    assert not [rule["alert"] for rule in rules if rule["alert"] not in page], "docs/troubleshooting.md explains each"


def item_25_a_minority_serves_nobody(pods):
    assert "cluster_partition_handling = pause_minority" in pods.settings


def item_26_a_node_keeps_its_address_when_its_pod_is_replaced(pods):
    address = next(each for each in pods.node["env"] if each["name"].endswith("CLUSTER__ADDRESS"))["value"]
    assert address == "$(WARREN_NODE_NAME):25672"
    for ordinal in range(pods.set["replicas"]):
        service = pods.one("Service", f"warren-{ordinal}")["spec"]
        assert service["selector"] == {"statefulset.kubernetes.io/pod-name": f"warren-{ordinal}"}
        assert "clusterIP" not in service


def item_27_scaling_is_explained(_pods):
    page = (DEPLOY.parent / "docs" / "kubernetes.md").read_text().split("## Scale down")[1]
    steps = [page.index(word) for word in ("warrenctl evacuate", "replicaCount=4", "forget_cluster_node", "delete pvc")]
    assert steps == sorted(steps)


def item_28_no_shell_interprets_anything(pods):
    commands = [pods.node.get("command", []), pods.node.get("args", []),
                pods.node["lifecycle"]["preStop"]["exec"]["command"]]
    assert not any(word.split("/")[-1] in ("sh", "bash") for command in commands for word in command)
    containerfile = (DEPLOY / "image" / "Containerfile").read_text()
    assert '\nCMD ["warrend"]' in containerfile and "\nENTRYPOINT" not in containerfile


ITEMS = {name: check for name, check in sorted(globals().items()) if name.startswith("item_")}
