"""size and readme: files and folders are not too large, and each folder has a README of at most one page."""

import collections
import pathlib

import floors
from tree import Fault, is_test_code

_SOURCES = (".h", ".cc", ".py", ".sh", ".cmake")
_LINES_WARN = 500
_LINES_MAX = 800
_README_LINES_MAX = 40
_FILES_IN_FOLDER_MAX = 40
_TOP_FOLDERS_MAX = 26


def _sources(tree):
    for path in tree.select(*_SOURCES):
        lines = tree.files[path].count("\n")
        if lines <= _LINES_WARN:
            continue
        hard = lines > _LINES_MAX or floors.owner(path, floors.SHORT_FILES) is not None
        message = f"{lines} lines; move one of its concepts to a separate file"
        yield Fault(path, lines, "size", message, warning=not hard)


def _folders(tree):
    sources = (path for path in tree.select(".h", ".cc") if not is_test_code(path))
    for folder, count in collections.Counter(str(pathlib.PurePosixPath(path).parent) for path in sources).items():
        if count > _FILES_IN_FOLDER_MAX:
            message = f"{count} sources and headers, at most {_FILES_IN_FOLDER_MAX}: sort them into subfolders"
            yield Fault(f"{folder}/README.md", 1, "size", message)
    top = {path.split("/")[0] for path in tree.files if "/" in path and not path.startswith(".")}
    if len(top) > _TOP_FOLDERS_MAX:
        yield Fault("README.md", 1, "size", f"{len(top)} folders at the top, at most {_TOP_FOLDERS_MAX}")


def _readmes(tree):
    top_level = {path.split("/")[0] for path in tree.files if "/" in path}
    hidden = {folder for folder in top_level if folder.startswith(".")}
    folders = (top_level - hidden) | set(tree.folders(".h", ".cc")) - {"."}
    for folder in sorted(folders):
        readme = f"{folder}/README.md"
        if readme not in tree.files:
            yield Fault(readme, 1, "readme", "the folder has no README.md")
        elif (lines := tree.files[readme].count("\n")) > _README_LINES_MAX:
            message = f"{lines} lines; a folder's README has at most {_README_LINES_MAX}"
            yield Fault(readme, lines, "readme", message)


def check(tree):
    yield from _sources(tree)
    yield from _folders(tree)
    yield from _readmes(tree)
