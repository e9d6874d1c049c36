"""The container image as an OCI archive, made without a container engine, a registry or an emulator.

The Containerfile defines the image. This module reads its packages and its settings, and runs the same `pick-files`.
"""

import datetime
import json
import os
import pathlib
import re
import shlex

from deploy.release.commands import Failed, run, sha256, tar

_FOLDER = pathlib.Path(__file__).resolve().parents[1] / "image"
_TYPE = "application/vnd.oci.image"


def _containerfile():
    return (_FOLDER / "Containerfile").read_text().replace("\\\n", "")


def packages():
    """Returns the packages that the image contains together with their dependencies."""
    return re.search(r"pick-files /picked (.*)", _containerfile())[1].split()


def _settings():
    """Returns the instructions of the last stage as the `config` of an OCI image."""
    config = {"Env": [], "ExposedPorts": {}, "Volumes": {}}
    plain = {"USER": "User", "WORKDIR": "WorkingDir", "STOPSIGNAL": "StopSignal"}
    for instruction, rest in re.findall(r"^([A-Z]+) (.*)", _containerfile().split("\nFROM scratch\n")[1], re.MULTILINE):
        if instruction in plain:
            config[plain[instruction]] = rest
        elif instruction == "ENV":
            config["Env"] += shlex.split(rest)
        elif instruction == "EXPOSE":
            config["ExposedPorts"] |= {f"{port}/tcp": {} for port in rest.split()}
        elif instruction == "VOLUME":
            config["Volumes"][rest] = {}
        elif instruction == "CMD":
            config["Cmd"] = json.loads(rest)
        elif (instruction, rest) != ("COPY", "--from=installed /picked/ /"):
            raise Failed(f"{__file__} does not support this line of the Containerfile: {instruction} {rest}")
    return config


def _trust_authorities(root):
    """Creates the files that the installation of ca-certificates would create."""
    folder = root.folder / "etc/ssl/certs"
    authorities = sorted(root.folder.glob("usr/share/ca-certificates/mozilla/*.crt"))
    for file in authorities:
        (folder / f"{file.stem}.pem").symlink_to(os.path.relpath(file, folder))
    run("openssl", "rehash", folder)
    (folder / "ca-certificates.crt").write_text("".join(file.read_text().rstrip() + "\n" for file in authorities))


def _digest(file):
    return f"sha256:{sha256(file)}"


def _add(layout, file, kind):
    """Moves a file to the blobs, and returns its descriptor."""
    descriptor = {"mediaType": f"{_TYPE}.{kind}", "digest": _digest(file), "size": file.stat().st_size}
    file.rename(layout / _path_of(descriptor))
    return descriptor


def _path_of(descriptor):
    return f"blobs/{descriptor['digest'].replace(':', '/')}"


def _write(file, value):
    file.write_text(json.dumps(value, sort_keys=True))
    return file


def build(root, package, work, output):
    """Writes the archive `output`, and uses the new folder `work`. `package` is the Debian package `warren` in `root`.
    Returns the names of the packages in the image."""
    picked, layout, layer = work / "picked", work / "layout", work / "layer.tar"
    (layout / "blobs/sha256").mkdir(parents=True)
    _trust_authorities(root)
    steps = [[_FOLDER / "pick-files", picked, *packages()], tar("--file", layer, "--directory", picked, ".")]
    run("fakeroot", "sh", "-c", " && ".join(shlex.join(map(str, step)) for step in steps),
        env=os.environ | {"INSTALLED_IN": str(root.folder)})

    tag = package.version.rpartition("-")[0]
    platform = {"os": "linux", "architecture": package.architecture}
    created = datetime.datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), datetime.UTC).isoformat()
    config = _add(layout, _write(work / "config", platform | {
        "created": created, "config": _settings(), "history": [{"created": created, "created_by": "./dev release"}],
        "rootfs": {"type": "layers", "diff_ids": [_digest(layer)]}}), "config.v1+json")
    run("gzip", "--no-name", layer)
    files = _add(layout, work / "layer.tar.gz", "layer.v1.tar+gzip")
    manifest = _add(layout, _write(work / "manifest", {
        "schemaVersion": 2, "mediaType": f"{_TYPE}.manifest.v1+json", "config": config, "layers": [files]}), "manifest.v1+json")
    # Container engines complete the short name `warren` in this way.
    names = {"io.containerd.image.name": f"docker.io/library/warren:{tag}", "org.opencontainers.image.ref.name": tag}
    _write(layout / "index.json", {"schemaVersion": 2, "manifests": [manifest | {"platform": platform, "annotations": names}]})
    _write(layout / "oci-layout", {"imageLayoutVersion": "1.0.0"})
    # Without containerd's image store, `docker load` reads only this file.
    _write(layout / "manifest.json", [{"Config": _path_of(config), "RepoTags": [f"warren:{tag}"], "Layers": [_path_of(files)]}])
    run(*tar("--owner=0", "--group=0", "--file", output, "--directory", layout, *sorted(os.listdir(layout))))
    return set(os.listdir(picked / "var/lib/dpkg/status.d"))
