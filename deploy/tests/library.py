"""Tests the package libwarren-dev: the example builds and runs with only the files of this package."""

import pathlib
import shutil
import sys
import tempfile

from deploy.tests.machine import Skipped, run

_EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "examples" / "embed" / "embed_test.py"


def test(options):
    if shutil.which("cmake") is None or shutil.which("c++") is None:
        raise Skipped("there is no cmake or compiler")
    folder = tempfile.mkdtemp(prefix="warren-library-")
    try:
        run("dpkg-deb", "--extract", next(options.packages.glob("libwarren-dev_*.deb")), folder)
        run(sys.executable, _EXAMPLE, "--prefix", f"{folder}/usr", "-D", "CMAKE_BUILD_TYPE=Release")
    finally:
        shutil.rmtree(folder)
    return {}
