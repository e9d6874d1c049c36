"""Builds the programs of the oldest supported version from the history, and prints their folder.

They are built once, and kept in build/old. The variable OLD_WARREN_BIN names a folder with ready ones instead.
"""

import os
import pathlib
import shutil
import subprocess
import sys

from tests.harness.programs import ROOT, Missing

COMMIT = "e6d508de"
PROTOCOL = 7
_PROGRAMS = ("warrend", "warrenctl")
_CACHE = ROOT / "build" / "old" / COMMIT
_GIVEN = os.environ.get("OLD_WARREN_BIN")


def folder():
    found = pathlib.Path(_GIVEN).resolve() if _GIVEN else _CACHE / "bin"
    for name in _PROGRAMS:
        if not (found / name).exists():
            raise Missing(f"there is no {found / name}; run python3 -m tests.upgrades.old, or set OLD_WARREN_BIN to "
                          f"a folder with the programs of {COMMIT}")
    return found


def _build():
    """An interrupted build continues at the next call. The folder `bin` appears only when it is complete."""
    source, unfinished = _CACHE / "source", _CACHE / "unfinished"
    archive = subprocess.run(["git", "archive", COMMIT], cwd=ROOT, stdout=subprocess.PIPE, check=False)
    if archive.returncode != 0:
        raise Missing(f"the history has no commit {COMMIT}; in a shallow clone, run git fetch --unshallow")
    for each in (source, unfinished):
        each.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "--extract", "--directory", source], input=archive.stdout, check=True)
    # A later compiler has more warnings.
    for command in (["cmake", "--preset", "release", "-DWARREN_WERROR=OFF"],
                    ["cmake", "--build", "build/release", "--parallel", str(len(os.sched_getaffinity(0))),
                     "--target", *_PROGRAMS]):
        subprocess.run(command, cwd=source, stdout=sys.stderr, check=True)
    for name in _PROGRAMS:
        shutil.copy(source / "build/release/bin" / name, unfinished)
    unfinished.rename(_CACHE / "bin")
    shutil.rmtree(source)


def main():
    try:
        if not _GIVEN and not (_CACHE / "bin").exists():
            _build()
        print(folder())
    except Missing as why:
        sys.exit(f"error: {why}")
    except subprocess.CalledProcessError:
        sys.exit(f"error: the build of {COMMIT} has failed; see above. That version is known to build on Debian 12")


if __name__ == "__main__":
    main()
