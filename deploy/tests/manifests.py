"""Renders the Helm chart with many values, and the overlays, for tests."""

import filecmp
import json
import pathlib
import subprocess

import yaml

DEPLOY = pathlib.Path(__file__).resolve().parents[1]
CHART = DEPLOY / "helm" / "warren"
OVERLAYS = ("minimal", "production", "tls")

# Values for the chart, by description. The chart must render with every set.
HELM_VALUES = {
    "default": [],
    "one node": ["replicaCount=1", "persistence.enabled=false", "pdb.create=false", "networkPolicy.enabled=false"],
    "production": ["zoneSpread=DoNotSchedule", "resources.requests.cpu=2", "metrics.serviceMonitor.enabled=true",
                   "metrics.prometheusRule.enabled=true", "persistence.storageClass=fast", "auth.tls.enabled=true",
                   "auth.tls.existingSecret=warren-tls", "auth.tls.peerSecret=warren-peer-tls"],
    "tls": ["auth.tls.enabled=true", "auth.tls.only=true", "auth.tls.failIfNoPeerCert=true",
            "auth.tls.existingSecret=warren-tls", "auth.tls.peerSecret=warren-peer-tls"],
    "no streams": ["stream.enabled=false"],
    "streams behind a load balancer": ["stream.advertisedHost=streams.example", "service.ports.stream=6552"],
    "stomp": ["stomp.enabled=true"],
    "mqtt over websocket": ["webMqtt.enabled=true", "auth.tls.enabled=true", "auth.tls.existingSecret=warren-tls"],
    "amqp over websocket": ["webAmqp.enabled=true", "auth.tls.enabled=true", "auth.tls.existingSecret=warren-tls"],
    "stomp over websocket with tls": ["webStomp.enabled=true", "auth.tls.enabled=true", "auth.tls.only=true",
                                      "auth.tls.failIfNoPeerCert=true", "auth.tls.existingSecret=warren-tls"],
    "standby": ["standby.firstRole=standby", "standby.existingSecret=sites", "standby.peers={a.example:25682,b.example:1}",
                "standby.service.type=LoadBalancer", "networkPolicy.otherSite[0].ipBlock.cidr=192.0.2.0/24"],
    "backups to a volume": ["backup.enabled=true", "backup.existingKeySecret=backup-key"],
    "backups to s3": ["backup.enabled=true", "backup.s3.url=s3://bucket/warren", "backup.s3.existingSecret=aws",
                      "backup.existingAdminSecret=admin"],
    "secrets of one's own": ["auth.existingPasswordSecret=mine", "auth.existingErlangSecret=ours"],
    "a second secret": ["auth.erlangCookie=the-old-one", "auth.acceptedErlangCookie=the-new-one"],
    "a second secret of one's own": ["auth.existingErlangSecret=ours", "auth.existingSecretAcceptedErlangKey=next"],
    "strange passwords": ["auth.password=a'b\\\\c\"d #e", "auth.erlangCookie=x y'z", "auth.username=o'neil"],
    "values in the form of common charts for RabbitMQ": [
        "auth.username=shop", "auth.existingPasswordSecret=mine", "auth.existingSecretPasswordKey=rabbitmq-password",
        "auth.existingErlangSecret=ours", "memoryHighWatermark.type=absolute", "memoryHighWatermark.value=2GB",
        "ingress.enabled=true", "ingress.hostname=queues.example", "ingress.ingressClassName=nginx", "ingress.tls=true"],
    "extras": ["extraConfiguration=heartbeat = 30", "loadDefinition.enabled=true",
               "loadDefinition.existingSecret=definitions", "image.registry=registry.example", "image.digest=sha256:ab",
               "image.pullSecrets={one,two}", "podAntiAffinityPreset=soft", "priorityClassName=high",
               "podLabels.team=a", "podAnnotations.note=b", "nodeSelector.disk=ssd", "service.type=LoadBalancer",
               "livenessProbe.enabled=false", "fullnameOverride=rabbit", "networkPolicy.clients[0].podSelector.matchLabels.app=shop",
               "clustering.timeoutFactor=4", "extraEnvVars[0].name=A", "extraEnvVars[0].value=b"],
}


def objects_of(command, cwd=None):
    """Returns the objects that a command prints."""
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False, cwd=cwd)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}:\n{done.stderr}")
    return [each for each in yaml.safe_load_all(done.stdout) if each]


def from_chart(helm, settings):
    words = [word for setting in settings for word in ("--set", setting)]
    return objects_of([helm, "template", "warren", CHART, "--namespace", "default", *words])


def check_values(helm):
    """Checks that the chart refuses values that it does not have, and that the schema has no others."""
    done = subprocess.run([helm, "template", "warren", CHART, "--set", "ldap.enabled=true,auth.securePassword=true"],
                          capture_output=True, text=True, check=False)
    assert done.returncode != 0 and "'ldap'" in done.stderr and "'securePassword'" in done.stderr, done.stderr

    sizes = "{memoryHighWatermark: {type: absolute, value: 2000000000}, diskFreeLimit: 3000000000}"
    done = subprocess.run([helm, "template", "warren", CHART, "--values", "-"], input=sizes, capture_output=True, text=True, check=True)
    for line in ("vm_memory_high_watermark.absolute = 2000000000", "disk_free_limit.absolute = 3000000000"):
        assert line + "\n" in done.stdout, f"the configuration lacks the line {line}"

    def check(schema, values, where):
        for name, inner in schema.get("properties", {}).items():
            if (where, name) != ("", "global"):  # Every chart has it.
                assert name in values, f"values.yaml lacks {where}{name}"
                check(inner, values[name], f"{where}{name}.")

    check(json.loads((CHART / "values.schema.json").read_text()), yaml.safe_load((CHART / "values.yaml").read_text()), "")


def from_overlay(kubectl, name):
    return objects_of([kubectl, "kustomize", DEPLOY / "kubernetes" / "overlays" / name])


def all_sets(helm, kubectl):
    """Returns a dictionary from names to lists of objects."""
    sets = {f"helm, {name}": from_chart(helm, settings) for name, settings in HELM_VALUES.items()}
    sets.update({f"overlay {name}": from_overlay(kubectl, name) for name in OVERLAYS})
    sets["chaos"] = objects_of([kubectl, "kustomize", DEPLOY / "kubernetes" / "chaos"])
    return sets


def check_size_hints(sets):
    """Checks that each set of pods tells its nodes how many they are."""
    for name, objects in sets.items():
        pods = Manifests(objects)
        if pods.all("StatefulSet"):
            hint = next(each for each in pods.node["env"] if each["name"].endswith("TARGET_CLUSTER_SIZE_HINT"))
            source = hint["valueFrom"]["configMapKeyRef"]
            assert pods.one("ConfigMap", source["name"])["data"][source["key"]] == str(pods.set["replicas"]), name


def check_stomp(sets):
    """Checks that the pods, the service and the network policy have the same ports for STOMP, and only if enabled."""
    cases = {"default": [], "stomp": ["stomp"], "stomp over websocket with tls": ["stomps", "web-stomps"]}
    for name, wanted in cases.items():
        pods = Manifests(sets[f"helm, {name}"])
        for ports, key in ((pods.node["ports"], "name"), (pods.one("Service", "warren")["spec"]["ports"], "targetPort"),
                           (pods.one("NetworkPolicy")["spec"]["ingress"][0]["ports"], "port")):
            assert [each[key] for each in ports if "stomp" in each[key]] == wanted, (name, ports)
        assert ("warren.plugins.rabbitmq_stomp = true" in pods.settings) == bool(wanted), name
    pods = Manifests(sets["helm, mqtt over websocket"])
    assert {"mqtt", "mqtts", "web-mqtt", "web-mqtts"} <= {each["name"] for each in pods.node["ports"]}, pods.node["ports"]
    assert "mqtt.listeners.ssl.default = 8883" in pods.settings, pods.settings
    pods = Manifests(sets["helm, amqp over websocket"])
    assert {"web-amqp", "web-amqps"} <= {each["name"] for each in pods.node["ports"]}, pods.node["ports"]
    assert "web_amqp.ssl.port = 15677" in pods.settings, pods.settings


def check_streams(sets):
    """Checks the ports of the stream protocol, and the hosts that the nodes advertise."""
    own = "$(WARREN_NODE_NAME).warren-nodes.$(POD_NAMESPACE).svc"
    cases = {"helm, default": (["stream"], {own}), "helm, tls": (["streams"], {own}), "helm, no streams": ([], set()),
             "helm, streams behind a load balancer": (["stream"], {"streams.example"}), "overlay tls": (["streams"], {own})}
    for name, (wanted, hosts) in cases.items():
        pods = Manifests(sets[name])
        for ports, key in ((pods.node["ports"], "name"), (pods.one("Service", "warren")["spec"]["ports"], "targetPort"),
                           (pods.one("NetworkPolicy")["spec"]["ingress"][0]["ports"], "port")):
            assert [each[key] for each in ports if "stream" in each[key]] == wanted, (name, ports)
        assert {each["value"] for each in pods.node["env"] if "ADVERTISED" in each["name"]} == hosts, name
    assert "stream.advertised_port = 6552" in Manifests(sets["helm, streams behind a load balancer"]).settings


def _admitted(pods, port):
    """Returns the peers that the network policy admits to a port, for each rule that has it."""
    return [rule.get("from") for rule in pods.one("NetworkPolicy")["spec"]["ingress"] if {"port": port} in rule["ports"]]


def check_standby(helm, sets):
    """Checks that only the other site reaches the port 25682, and that a cluster without a standby has no such port."""
    pods = Manifests(sets["helm, standby"])
    assert "warren.standby.peers = a.example:25682,b.example:1\n" in pods.settings
    assert {"name": "standby", "containerPort": 25682} in pods.node["ports"]
    assert pods.one("Service", "warren-standby")["spec"]["ports"][0]["targetPort"] == "standby"
    assert _admitted(pods, "standby") == [[{"ipBlock": {"cidr": "192.0.2.0/24"}}]]
    for pod in (pods.pod, pods.one("Pod", "warren-check")["spec"]):
        assert "sites" in [volume.get("secret", {}).get("secretName") for volume in pod["volumes"]]
    assert "25682" not in json.dumps(sets["helm, default"])
    for given, missing in (("standby.existingSecret=s", "standby.peers"), ("standby.peers={a:1}", "standby.existingSecret")):
        done = subprocess.run([helm, "template", "warren", CHART, "--set", f"standby.firstRole=active,{given}"],
                              capture_output=True, text=True, check=False)
        assert f"{missing} is missing" in done.stderr, done.stderr


def check_backups(sets):
    """Checks the target of the job, and that only its pods reach the nodes' port for warrenctl."""
    for name, target, claims, secret in (("a volume", "/backups/warren", 1, "warren-admin"),
                                         ("s3", "s3://bucket/warren", 0, "admin")):
        pods = Manifests(sets[f"helm, backups to {name}"])
        job = pods.one("CronJob")["spec"]["jobTemplate"]["spec"]["template"]
        labels, (container,) = job["metadata"]["labels"], job["spec"]["containers"]
        assert {"name": "TARGET", "value": target} in container["env"]
        assert len(pods.all("PersistentVolumeClaim")) == claims
        assert {mount["name"] for mount in container["volumeMounts"]} == {each["name"] for each in job["spec"]["volumes"]}
        for pod in (pods.pod, job["spec"]):
            assert secret in [volume.get("secret", {}).get("secretName") for volume in pod["volumes"]]
        ((admitted,),) = _admitted(pods, "admin")
        assert admitted["podSelector"]["matchLabels"].items() <= labels.items()
        assert not pods.set["selector"]["matchLabels"].items() <= labels.items(), "services would select the job's pod"
    assert "25673" not in json.dumps(sets["helm, default"])


def check_base(helm, folder):
    """Checks that the files of the kustomize base are those that the chart renders."""
    objects_of([DEPLOY / "kubernetes" / "render.py", helm, folder])
    for name in ("base/warren.yaml", "base/10-kubernetes.conf", "monitoring/monitoring.yaml"):
        assert filecmp.cmp(folder / name, DEPLOY / "kubernetes" / name, shallow=False), (
            f"deploy/kubernetes/{name} differs from the output of the chart; run ./dev deploy render")


def write_json(sets, folder):
    """Writes a file for each list, for schemas.mjs, and returns the paths."""
    files = []
    for name, objects in sets.items():
        files.append(pathlib.Path(folder, name.replace(" ", "-").replace(",", "") + ".json"))
        files[-1].write_text(json.dumps(objects))
    return files


class Manifests:
    """Finds objects in a list."""

    def __init__(self, objects):
        self.objects = objects

    def all(self, kind):
        return [each for each in self.objects if each["kind"] == kind]

    def one(self, kind, name=None):
        found = [each for each in self.all(kind) if name in (None, each["metadata"]["name"])]
        if len(found) != 1:
            raise AssertionError(f"{len(found)} objects of kind {kind}, name {name}")
        return found[0]

    @property
    def set(self):
        return self.one("StatefulSet")["spec"]

    @property
    def pod(self):
        return self.set["template"]["spec"]

    @property
    def node(self):
        """The container that runs the node."""
        return self.pod["containers"][0]

    @property
    def settings(self):
        """The text of all configuration files."""
        return "".join(text for config in self.all("ConfigMap") if "-config-" in config["metadata"]["name"]
                       for text in config["data"].values())

    @property
    def headless(self):
        return next(each for each in self.all("Service") if each["spec"].get("clusterIP") == "None")
