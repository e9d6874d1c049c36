"""The archive that runs on any Linux: the programs, Debian's libraries and loader, and their licences."""

import os
import pathlib
import re
import shutil

from deploy.release.commands import Failed, run
from deploy.release.debian_root import TRIPLETS

_HERE = pathlib.Path(__file__).resolve().parent
_LOADERS = {"amd64": "ld-linux-x86-64.so.2", "arm64": "ld-linux-aarch64.so.1"}


def _libraries(root, architecture, programs):
    """Returns the files of all libraries that the programs need, by the names under which the loader looks for them."""
    folder = root.folder / "usr/lib" / TRIPLETS[architecture]
    found = {_LOADERS[architecture]: (folder / _LOADERS[architecture]).resolve()}
    waiting = list(programs)
    while waiting:
        for name in re.findall(r"\(NEEDED\).*\[(.+)\]", run("readelf", "--dynamic", waiting.pop())):
            if name not in found:
                own = root.folder / "usr/lib/warren" / name
                found[name] = own if own.exists() else (folder / name).resolve()
                if not found[name].is_file() or not found[name].is_relative_to(root.folder):
                    raise Failed(f"no package contains the library {name}; were the programs built on this Debian?")
                waiting.append(found[name])
    return found


def _copy(file, to):
    to.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(file, to)


def lay_out(root, architecture, compiler, folder):
    """Writes the archive's files to `folder`. `root` has Warren's Debian packages with their dependencies, and
    `compiler` is the command of a C compiler for the architecture. Returns the names of the packages that it used."""
    owners = root.owners()
    programs = sorted(file for file, owner in owners.items()
                      if owner in ("warren", "warren-tools") and file.parent == root.folder / "usr/bin")
    libraries = _libraries(root, architecture, programs)
    for name, file in libraries.items():
        _copy(file, folder / "lib" / name)

    (folder / "bin").mkdir()
    (folder / "libexec/loader").mkdir(parents=True)
    launcher = folder / "bin" / programs[0].name
    run(*compiler, "-O2", "-Wall", "-Wextra", "-Werror", "-static", "-s", "-o", launcher, _HERE / "launcher.c")
    for program in programs:
        _copy(program, folder / "libexec" / program.name)
        os.link(folder / "lib" / _LOADERS[architecture], folder / "libexec/loader" / program.name)
        if program.name != launcher.name:
            os.link(launcher, folder / "bin" / program.name)
    for file in (root.folder / "usr/lib/warren/rabbitmq").iterdir():
        if file.is_symlink():
            (folder / "bin" / file.name).symlink_to(file.readlink().name)
        else:
            _copy(file, folder / "bin" / file.name)

    used = {owners[file] for file in libraries.values()} - {"warren-tools"}
    for name in used:
        _copy(root.folder / "usr/share/doc" / name / "copyright", folder / "licences" / name / "copyright")
    _copy(root.folder / "usr/share/doc/warren/copyright", folder / "licences/warren.txt")  # With CLI11 and libstdc++.
    # The files `copyright` refer to these texts.
    shutil.copytree(root.folder / "usr/share/common-licenses", folder / "licences/common-licenses")
    packages = root.packages()
    (folder / "licences/README").write_text(
        "lib/libstdc++.so.6 is the standard library of GCC; see warren.txt.\n"
        "The other files in lib/ are unchanged files of these Debian packages. The launchers in bin/ contain parts of libc6.\n"
        "To get the source of a package on Debian, run the command beside it.\n\n" + "".join(
            f"{name:24} apt-get source {packages[name].source}={packages[name].source_version}\n" for name in sorted(used)))
    for page in (root.folder / "usr/share/doc/warren").glob("*.md"):
        _copy(page, folder / "docs" / page.name)
    _copy(_HERE.parents[1] / "LICENSE", folder / "LICENSE")
    _copy(_HERE / "archive-readme.txt", folder / "README")
    return used
