"""Finds the built programs."""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
_folder = ROOT / "build" / "release" / "bin"


class Missing(Exception):
    """A program is not built or not installed. The text says what to do."""


def add_option(parser):
    """Adds the option --bin, which selects the folder for path()."""
    parser.add_argument("--bin", metavar="FOLDER", type=use,
                        help="folder with the programs (default: build/release/bin)")


def use(folder):
    global _folder
    _folder = pathlib.Path(folder).resolve()
    return _folder


def path(name, folder=None):
    """`folder` replaces that of --bin."""
    program = (folder or _folder) / name
    if not os.path.exists(program):
        raise Missing(f"there is no {program}; run ./dev build, or name another folder with --bin")
    return str(program)
