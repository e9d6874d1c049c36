"""Certificates for TLS."""

import pathlib
import subprocess
import typing

EC, RSA = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256"), ("rsa:2048",)


class Certificate(typing.NamedTuple):
    """Paths of files, with the names of their settings."""

    cacertfile: str
    certfile: str
    keyfile: str

    def settings(self, prefix):
        """`prefix` is "ssl_options" for clients, and "warren.cluster" for other nodes."""
        return {f"{prefix}.{name}": path for name, path in self._asdict().items()}


def issue(folder, name="localhost", days=30, key=EC):
    """Creates a certificate for this name of a host or node. Those of one folder have the same authority."""
    authority, own = pathlib.Path(folder, "authority"), pathlib.Path(folder, name)
    if not authority.with_suffix(".pem").exists():
        _create(authority, 365, key, "-addext", "keyUsage=critical,keyCertSign,cRLSign")  # Python 3.13 requires it.
    names = f"DNS:{name}" + (",IP:127.0.0.1" if name == "localhost" else "")
    _create(own, days, key, "-CA", f"{authority}.pem", "-CAkey", f"{authority}.key",
            "-addext", f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE")
    return Certificate(f"{authority}.pem", f"{own}.pem", f"{own}.key")


def _create(stem, days, key, *options):
    subprocess.run(["openssl", "req", "-x509", "-newkey", *key, "-nodes", "-days", str(days),
                    "-subj", f"/CN={stem.name}", "-keyout", f"{stem}.key", "-out", f"{stem}.pem", *options],
                   capture_output=True, check=True)
