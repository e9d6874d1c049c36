"""Tests the package libwarren-dev: the examples build and run with only the files of this package."""

import pathlib
import shutil
import sys
import tempfile

from deploy.tests.machine import Skipped, run

_ROOT = pathlib.Path(__file__).resolve().parents[2]


def test(options):
    if shutil.which("cmake") is None or shutil.which("c++") is None:
        raise Skipped("there is no cmake or compiler")
    folder = tempfile.mkdtemp(prefix="warren-library-")
    try:
        run("dpkg-deb", "--extract", next(options.packages.glob("libwarren-dev_*.deb")), folder)
        for example in ("embed", "key_value"):
            run(sys.executable, "-m", f"replication.examples.tests.{example}", "--prefix", f"{folder}/usr",
                cwd=_ROOT)
    finally:
        shutil.rmtree(folder)
    return {}
