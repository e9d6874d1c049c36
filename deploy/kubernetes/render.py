#!/usr/bin/python3
"""Generates the kustomize base from the Helm chart, so that the pods are defined only once.

usage: render.py HELM [FOLDER]      FOLDER: where to write; deploy/kubernetes by default
"""

import pathlib
import re
import subprocess
import sys

import yaml

_HERE = pathlib.Path(__file__).resolve().parent
_CHART = _HERE.parent / "helm" / "warren"
_HEAD = "# Generated from the Helm chart by deploy/kubernetes/render.py. Edit the chart, or write an overlay.\n"
_SETTINGS = ["auth.existingPasswordSecret=warren-default-user", "auth.existingSecretPasswordKey=password",
             "auth.existingErlangSecret=warren-cluster", "metrics.serviceMonitor.enabled=true", "metrics.prometheusRule.enabled=true"]


def _documents(helm):
    settings = [word for setting in _SETTINGS for word in ("--set", setting)]
    text = subprocess.run([helm, "template", "warren", str(_CHART), "--no-hooks", *settings], check=True,
                          capture_output=True, text=True).stdout
    text = re.sub(r"warren-config-\w+", "warren-config", text)  # Kustomize appends a hash of its own.
    for document in text.split("\n---\n"):
        lines = [line for line in document.removeprefix("---\n").split("\n")
                 if not line.startswith("# Source: ")
                 and "app.kubernetes.io/managed-by" not in line]
        yield "\n".join(lines).strip() + "\n"


def main(helm, folder=_HERE):
    base, monitoring = pathlib.Path(folder, "base"), pathlib.Path(folder, "monitoring")
    base.mkdir(parents=True, exist_ok=True)
    monitoring.mkdir(parents=True, exist_ok=True)
    pods, monitors = [], []
    for document in _documents(helm):
        described = yaml.safe_load(document)
        if described is None:
            continue
        if described["metadata"]["name"] == "warren-config":
            for name, text in described["data"].items():
                (base / name).write_text(text)
        elif described["apiVersion"].startswith("monitoring."):
            monitors.append(document)
        else:
            pods.append(document)
    (base / "warren.yaml").write_text(_HEAD + "---\n".join(pods))
    (monitoring / "monitoring.yaml").write_text(_HEAD + "---\n".join(monitors))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main(*sys.argv[1:])
