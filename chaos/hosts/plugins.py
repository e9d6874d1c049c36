"""Finds the faults, loads and checks: each is one file of the folder with that name.

To add one, add a file. Its documentation string and its OPTIONS are its documentation.
"""

import functools
import importlib
import pathlib

_HERE = pathlib.Path(__file__).resolve().parent


@functools.cache
def find(kind):
    """Returns {name: module} for "faults", "loads" or "checks", in alphabetical order."""
    names = sorted(path.stem for path in (_HERE / kind).glob("*.py") if not path.stem.startswith("_"))
    return {name.replace("_", "-"): importlib.import_module(f"{__package__}.{kind}.{name}") for name in names}


def summary(module):
    """Returns the first sentence of the module's documentation."""
    return " ".join((module.__doc__ or "").split("\n\n")[0].split())
