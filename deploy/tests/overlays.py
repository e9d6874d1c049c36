"""Installs the kustomize overlays on the real Kubernetes."""

import os

import yaml

from deploy.tests.kubernetes import ROOT, Namespace

_HEADING = "Install Warren with kustomize"


def _prometheus_kind(kind):
    """Kubernetes then accepts objects of the Prometheus operator. The part `manifests` checks their content."""
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.monitoring.coreos.com"},
            "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}


def _check(pods, count):
    names = list(pods.await_pods())
    assert len(names) == count
    assert list(pods.members(names[-1]).values()) == [True] * count
    hint = pods.shell(f"kubectl exec {names[0]} -- warrenctl environment | grep target_cluster_size_hint")
    assert hint.split()[1] == str(count), hint


def overlay_minimal(kubernetes, watched):
    pods = watched(Namespace(kubernetes, "minimal", "warren"))
    pods.follow(_HEADING)
    _check(pods, 1)


def overlay_tls(kubernetes, watched):
    """Includes the overlay `production`. An overlay of the test requests less CPU, because other pods run as well."""
    pods = watched(Namespace(kubernetes, "tls", "warren"))
    folder = kubernetes.folder / "overlay"
    folder.mkdir()
    patch = [{"op": "replace", "path": "/spec/template/spec/containers/0/resources/requests/cpu", "value": "100m"}]
    (folder / "kustomization.yaml").write_text(yaml.safe_dump({
        "resources": [os.path.relpath(ROOT / "deploy" / "kubernetes" / "overlays" / "tls", folder)],
        "patches": [{"target": {"kind": "StatefulSet"}, "patch": yaml.safe_dump(patch)}]}))
    pods.create_certificates()
    pods.apply([_prometheus_kind("ServiceMonitor"), _prometheus_kind("PrometheusRule")])
    pods.shell("kubectl wait --for condition=Established crd --all --timeout 2m")
    pods.follow(_HEADING, {"deploy/kubernetes/overlays/minimal": str(folder)})
    _check(pods, 3)
