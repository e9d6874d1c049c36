"""Certificates for TLS between nodes."""

import pathlib
import subprocess


def _create(stem, *options):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "30", "-subj",
                    f"/CN={stem.name}", "-keyout", f"{stem}.key", "-out", f"{stem}.pem", *options],
                   capture_output=True, check=True)


def issue(folder, name):
    """Creates a certificate for the node with this name, and returns the settings that use it. All certificates of a
    folder have the same authority."""
    authority, own = pathlib.Path(folder, "authority"), pathlib.Path(folder, name)
    if not authority.with_suffix(".pem").exists():
        _create(authority)
    _create(own, "-CA", f"{authority}.pem", "-CAkey", f"{authority}.key", "-addext", f"subjectAltName=DNS:{name}",
            "-addext", "basicConstraints=CA:FALSE")
    return {"warren.cluster.cacertfile": f"{authority}.pem", "warren.cluster.certfile": f"{own}.pem",
            "warren.cluster.keyfile": f"{own}.key"}
