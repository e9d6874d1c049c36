"""Installs a build of Warren outside the repository, and builds examples with only these files."""

import argparse
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[3]


def run(*command, **environment):
    """Runs a command, and returns its output."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600,
                          env=os.environ | environment)
    if done.returncode != 0:
        sys.exit(f"FAILED: {' '.join(map(str, command))}\n{done.stdout}")
    return done.stdout


class Package:
    def __init__(self, arguments, folder):
        self._arguments = arguments
        self.folder = folder
        self.compiler = arguments.compiler
        self.prefix = arguments.prefix or folder / "prefix"
        if arguments.build:
            run(arguments.cmake, "--install", arguments.build, "--prefix", self.prefix)

    def build_example(self, name):
        """Builds a copy of the example. Returns the program's path."""
        source, build = shutil.copytree(ROOT / "replication/examples" / name, self.folder / name), self.folder / "build"
        definitions = [f"CMAKE_PREFIX_PATH={self.prefix}", f"CMAKE_CXX_COMPILER={self.compiler}"]
        definitions += self._arguments.definitions
        run(self._arguments.cmake, "-S", source, "-B", build, "-G", "Ninja", *(f"-D{each}" for each in definitions))
        run(self._arguments.cmake, "--build", build)
        return build / name


@contextlib.contextmanager
def installed_package():
    """Yields the Package that the command line names."""
    parser = argparse.ArgumentParser()
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--build", help="build folder of Warren, which is installed first")
    source.add_argument("--prefix", type=pathlib.Path, help="folder in which Warren is installed")
    parser.add_argument("--cmake", default="cmake")
    parser.add_argument("--compiler", default="c++")
    parser.add_argument("-D", dest="definitions", action="append", default=[], metavar="NAME=VALUE")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="warren-package-") as folder:
        yield Package(arguments, pathlib.Path(folder))
