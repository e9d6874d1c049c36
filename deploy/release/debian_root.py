"""Debian's packages of any architecture, unpacked into a folder.

No script of a package runs, so this needs neither root nor an emulator, and does not change this machine. apt uses this
machine's sources and keys, with lists and a cache of its own. The folder gets a database like that of dpkg, which
`dpkg-query --admindir` and `dpkg-shlibdeps --admindir` can read.
"""

import concurrent.futures
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess

from deploy.release.commands import Failed, run

TRIPLETS = {"amd64": "x86_64-linux-gnu", "arm64": "aarch64-linux-gnu"}
_MERGED = ("bin", "sbin", "lib", "lib64")  # Links into /usr.


@dataclasses.dataclass(frozen=True, order=True)
class Package:
    name: str
    version: str
    architecture: str
    source: str
    source_version: str


class Apt:
    """Downloads packages of one architecture into `cache`."""

    def __init__(self, architecture, cache):
        self.architecture = architecture
        self._cache = pathlib.Path(cache, architecture).resolve()
        for folder in ("lists/partial", "archives/partial"):
            (self._cache / folder).mkdir(parents=True, exist_ok=True)
        (self._cache / "status").touch()
        # The hooks are meant for this machine's own packages.
        (self._cache / "apt.conf").write_text(f"""
            #clear APT::Architectures; #clear APT::Update::Post-Invoke; #clear APT::Update::Post-Invoke-Success;
            APT::Architecture "{architecture}"; APT::Architectures {{ "{architecture}"; }};
            APT::Install-Recommends "false"; APT::Sandbox::User "root"; Acquire::Retries "3";
            Acquire::Languages "none"; Acquire::GzipIndexes "false"; Debug::NoLocking "true";
            Dir::State "{self._cache}"; Dir::State::status "{self._cache}/status";
            Dir::Cache "{self._cache}"; Dir::Cache::pkgcache "pkgcache.bin"; Dir::Cache::srcpkgcache "srcpkgcache.bin";
            """.replace("; #", ";\n#"))
        self._get("update")

    def _get(self, *words):
        return run("apt-get", "--config-file", self._cache / "apt.conf", "--yes", "--quiet", *words)

    def download(self, dependencies):
        """Returns the files of the packages that satisfy the dependencies, which are written as in control files."""
        wanted = ", ".join(dependencies)
        self._get("satisfy", "--download-only", wanted)
        plan = re.findall(r"^Inst (\S+) \((\S+) .*\[(\w+)\]\)", self._get("satisfy", "--simulate", wanted), re.MULTILINE)
        return sorted(self._cache / "archives" / f"{name}_{version.replace(':', '%3a')}_{architecture}.deb"
                      for name, version, architecture in plan)


class DebianRoot:
    def __init__(self, folder):
        self.folder = pathlib.Path(folder).resolve()
        self.database = self.folder / "var/lib/dpkg"

    def unpack(self, archives):
        """Replaces the folder's content with these packages."""
        shutil.rmtree(self.folder, ignore_errors=True)
        for name in _MERGED:
            (self.folder / "usr" / name).mkdir(parents=True)
            (self.folder / name).symlink_to(f"usr/{name}")
        for name in ("info", "updates"):
            (self.database / name).mkdir(parents=True)
        (self.database / "info/format").write_text("1\n")
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            (self.database / "status").write_text("\n".join(pool.map(self._unpack_one, archives)))

    def _unpack_one(self, archive):
        """Returns the package's paragraph of the database."""
        with subprocess.Popen(["dpkg-deb", "--fsys-tarfile", archive], stdout=subprocess.PIPE) as content:
            listed = run("tar", "--extract", "--verbose", "--keep-directory-symlink", "--no-same-owner", "--same-permissions",
                         "--quoting-style=literal", "--directory", self.folder, stdin=content.stdout)
        if content.returncode != 0:
            raise Failed(f"{archive} cannot be read; remove it and try again")
        control = run("dpkg-deb", "--field", archive)
        fields = dict(re.findall(r"^([\w-]+): (.*)$", control, re.MULTILINE))
        name = fields["Package"] + (f":{fields['Architecture']}" if fields.get("Multi-Arch") == "same" else "")
        paths = [line[1:].rstrip("/") or "/." for line in listed.splitlines()]
        (self.database / f"info/{name}.list").write_text("".join(f"{path}\n" for path in paths))
        scripts = self.database / f"info/{name}.control"
        run("dpkg-deb", "--control", archive, scripts)
        for kind in ("shlibs", "symbols"):
            if (scripts / kind).exists():
                (scripts / kind).rename(self.database / f"info/{name}.{kind}")
        shutil.rmtree(scripts)
        return f"{control}Status: install ok installed\n"

    def make_sysroot(self):
        """Changes the absolute paths that would lead CMake and the compiler to the files of this machine."""
        for file in self.folder.glob("usr/**/cmake/**/*.cmake"):
            file.write_bytes(re.sub(rb'(?<=[";])/usr\b', b"${CMAKE_SYSROOT}/usr", file.read_bytes()))
        for folder, folders, files in os.walk(self.folder):
            for link in (pathlib.Path(folder, name) for name in folders + files):
                if link.is_symlink() and (target := link.readlink()).is_absolute():
                    link.unlink()
                    link.symlink_to(os.path.relpath(self.folder / target.relative_to("/"), folder))

    def packages(self):
        """Returns the packages by their names."""
        rows = run("dpkg-query", f"--admindir={self.database}", "--show", "--showformat",
                   "${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}\n")
        return {row.split()[0]: Package(*row.split()) for row in rows.splitlines()}

    def owners(self):
        """Returns the name of the package for each file, whose path starts with the folder and has no linked folders."""
        found = {}
        for listed in self.database.glob("info/*.list"):
            for path in listed.read_text().splitlines():
                merged = path.split("/")[1] in _MERGED
                found[self.folder / ("usr" + path if merged else path[1:])] = listed.stem.split(":")[0]
        return found
