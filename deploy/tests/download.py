"""Tests the files of a release: ./dev release test."""

import argparse
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time
import traceback

from chaos.hosts import network
from deploy.tests import download_archive, download_arm64, image, testcontainers
from deploy.tests.machine import Skipped, need, run
from tests.harness import programs
from tests.harness.warren import Node


class Download:
    """The folder of a release, and the temporary folder `work` for a test."""

    def __init__(self, options, work):
        self.folder, self.debian_13, self.work = options.output, options.debian_13, pathlib.Path(work)
        self.native = run("dpkg", "--print-architecture").strip()

    def file(self, pattern):
        for found in self.folder.glob(pattern):
            return found
        raise Skipped(f"{self.folder} has no {pattern}")

    def unpack(self, architecture):
        """Returns the folder of the archive."""
        (self.work / architecture).mkdir()
        run("tar", "--extract", "--file", self.file(f"*-linux-{architecture}.tar.gz"), "--directory", self.work / architecture)
        return next((self.work / architecture).iterdir())


def test_contents(download):
    names = {file.name for file in download.folder.iterdir()}
    checked = run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=download.folder)
    assert {line.removesuffix(": OK") for line in checked.splitlines()} == names - {"SHA256SUMS"}, checked
    listing = download.file("*.cdx.json")
    inventory = json.loads(listing.read_text())
    components = {each["bom-ref"]: each for each in inventory["components"]}
    for name in names - {"SHA256SUMS", listing.name}:
        assert components[name]["hashes"][0]["content"] == hashlib.sha256((download.folder / name).read_bytes()).hexdigest()
    contents = {each["ref"]: {components[part]["name"] for part in each["dependsOn"]} for each in inventory["dependencies"]}
    for file in download.folder.glob("*-linux-*.tar.gz"):
        with tarfile.open(file) as archive:
            licensed = {name.split("/")[2] for name in archive.getnames() if name.endswith("/copyright")}
            assert b"CLI11" in archive.extractfile(f"{archive.getnames()[0]}/licences/warren.txt").read()
        assert "libc6" in licensed and licensed | {"preact", "libcli11-dev"} <= contents[file.name], contents[file.name]
    for file in download.folder.glob("*.oci.tar"):
        assert {"libc6", "python3", "ca-certificates"} <= contents[file.name], contents[file.name]
    with tarfile.open(download.file("warren-*.tgz")) as chart:
        assert {"warren/Chart.yaml", "warren/values.yaml"} <= set(chart.getnames())


def test_rpm(download):
    """The folder is empty at first: it has neither libraries nor a shell."""
    need("rpm")
    package, root = download.file(f"*.{os.uname().machine}.rpm"), download.work / "root"
    rpm = ["rpm", "--root", root]
    said = run(*rpm, "--install", package)
    assert "error" not in said and "failed" not in said, said
    run(*rpm, "--verify", "warren")
    programs.use(root / "usr/bin")
    with Node() as node:
        node.client().ask("queue.declare", {"queue": "orders", "durable": True})
        assert "orders" in run(root / "usr/lib/warren/rabbitmq/rabbitmqctl", "-n", node.data, "list_queues")
    assert "ExecStart=/usr/bin/warrend" in (root / "usr/lib/systemd/system/warren.service").read_text()

    configuration, identity = root / "etc/warren/warren.conf", root / "var/lib/warren/identity"
    assert configuration.stat().st_mode & 0o777 == 0o640
    configuration.write_text("heartbeat = 7\n")
    identity.parent.mkdir(parents=True)
    identity.touch()
    run(*rpm, "--upgrade", "--replacepkgs", package)
    assert configuration.read_text() == "heartbeat = 7\n"
    run(*rpm, "--erase", "warren")
    assert identity.exists() and not (root / "usr/lib/warren").exists()


def test_image(download):
    image.prepare(download.work)
    name = run("podman", "load", "--quiet", "--input", download.file(f"*-image-{download.native}.oci.tar")).split()[-1]
    try:
        image.like_rabbitmq(name, download.work)
        testcontainers.play(name, download.work)
    finally:
        run("podman", "rmi", name, check=False)


def test_workflow(_):
    if shutil.which("actionlint") is None:
        raise Skipped("there is no actionlint, and no micromamba to install it")
    run("actionlint", programs.ROOT / ".github/workflows/release.yml")


PARTS = {"contents": test_contents, "archive": download_archive.test, "rpm": test_rpm, "image": test_image,
         "arm64": download_arm64.test, "workflow": test_workflow}


def _options():
    parser = argparse.ArgumentParser(prog="./dev release test", description=__doc__)
    parser.add_argument("--output", type=os.path.abspath, default=programs.ROOT / "build/download", metavar="FOLDER")
    parser.add_argument("--debian-13", type=os.path.abspath, metavar="FOLDER")
    parser.add_argument("parts", nargs="*", metavar="PART", help=", ".join(PARTS))
    options = parser.parse_intermixed_args()
    options.parts, options.output = options.parts or list(PARTS), pathlib.Path(options.output)
    if unknown := set(options.parts) - PARTS.keys():
        parser.error(f"there is no part {', '.join(unknown)}; there are {', '.join(PARTS)}")
    if options.parts != ["workflow"] and not (options.output / "SHA256SUMS").exists():
        parser.error(f"{options.output} contains no release; run ./dev release")
    return options


def main():
    options = _options()
    if os.geteuid() == 0:
        if "archive" in options.parts and not options.debian_13:
            options.debian_13 = download_archive.debian_13(programs.ROOT / "build/deploy/debian-13")
        network.enter_own_network()  # The default ports are free in it.
    failed = False
    for name in options.parts:
        begun = time.monotonic()
        try:
            with tempfile.TemporaryDirectory(prefix="warren-test-") as work:
                PARTS[name](Download(options, work))
            print(f"{name}: ok, {time.monotonic() - begun:.0f} s", flush=True)
        except Skipped as reason:
            print(f"{name}: skipped: {reason}", flush=True)
        except (AssertionError, subprocess.SubprocessError, OSError):
            failed = True
            traceback.print_exc()
            print(f"{name}: FAILED", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
