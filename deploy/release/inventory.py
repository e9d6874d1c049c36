"""The list of the software that a release contains, in the format CycloneDX 1.5."""

import json
import pathlib
import re
import urllib.parse

_UI = pathlib.Path(__file__).resolve().parents[2] / "management/ui"


def _debian_component(root, package):
    """Licences have Debian's names, and are known only if the file `copyright` is machine-readable."""
    notice = root.folder / "usr/share/doc" / package.name / "copyright"
    text = notice.read_text(errors="replace") if notice.exists() else ""
    licences = sorted(set(re.findall(r"^License: *(\S.*?) *$", text, re.MULTILINE))) if text.startswith("Format:") else []
    release = (root.folder / "etc/debian_version").read_text().strip().split(".")[0]
    qualifiers = urllib.parse.urlencode({"arch": package.architecture, "distro": f"debian-{release}",
                                         "upstream": f"{package.source}@{package.source_version}"})
    purl = f"pkg:deb/debian/{urllib.parse.quote(package.name)}@{urllib.parse.quote(package.version)}?{qualifiers}"
    return {"type": "library", "bom-ref": purl, "purl": purl, "name": package.name, "version": package.version,
            "licenses": [{"license": {"name": name}} for name in licences]}


def _web_ui_components():
    """Returns the npm packages whose code is in the web UI: all that it needs, except for the bundler."""
    for path, package in json.loads((_UI / "package-lock.json").read_text())["packages"].items():
        name = path.rpartition("node_modules/")[2]
        if name and not package.get("dev") and "esbuild" not in name:
            purl = f"pkg:npm/{urllib.parse.quote(name)}@{package['version']}"
            yield {"type": "library", "bom-ref": purl, "purl": purl, "name": name, "version": package["version"],
                   "licenses": [{"license": {"name": package["license"]}}]}


class Inventory:
    def __init__(self, version):
        self._version = version
        self._components, self._contents = {}, {}

    def _include(self, file, components):
        for component in components:
            self._components[component["bom-ref"]] = component
            self._contents.setdefault(file.name, set()).add(component["bom-ref"])

    def add_packages(self, file, root, names):
        """Records that a file of the release contains parts of these Debian packages of `root`."""
        packages = root.packages()
        self._include(file, (_debian_component(root, packages[name]) for name in names if packages[name].source != "warren"))

    def add_standard_library(self, file, version):
        purl = f"pkg:generic/gcc/libstdc%2B%2B@{version}"
        self._include(file, [{"type": "library", "bom-ref": purl, "purl": purl, "name": "libstdc++", "version": version,
                              "licenses": [{"expression": "GPL-3.0-or-later WITH GCC-exception-3.1"}]}])

    def add_web_ui(self, file):
        self._include(file, _web_ui_components())

    def write(self, output, checksums):
        """`checksums` has the SHA-256 of each file of the release, by its name."""
        files = [{"type": "file", "bom-ref": name, "name": name, "hashes": [{"alg": "SHA-256", "content": checksum}]}
                 for name, checksum in checksums.items()]
        contents = {"warren": checksums} | self._contents
        output.write_text(json.dumps({
            "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
            "metadata": {"component": {"type": "application", "bom-ref": "warren", "name": "warren", "version": self._version,
                                       "licenses": [{"license": {"id": "Apache-2.0"}}]}},
            "components": files + [component for _, component in sorted(self._components.items())],
            "dependencies": [{"ref": name, "dependsOn": sorted(parts)} for name, parts in sorted(contents.items())]},
            indent=1) + "\n")
