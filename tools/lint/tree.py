"""The files that the lint rules check, and the faults that they report."""

import dataclasses
import pathlib
import re
import subprocess


@dataclasses.dataclass(frozen=True)
class Fault:
    """A violation of a rule. Warnings are printed, but do not make lint fail."""

    path: str
    line: int
    rule: str
    message: str
    warning: bool = False

    def __str__(self):
        kind = "warning: " if self.warning else ""
        return f"{self.path}:{self.line}: {kind}{self.message} [{self.rule}]"


class Tree:
    """The text files of the repository. `files` maps their paths from the root to their contents."""

    def __init__(self, root):
        self.root = pathlib.Path(root)
        self.files = {}
        for path in self._paths():
            text = self._read(path)
            if text is not None:
                self.files[path] = text

    def select(self, *suffixes):
        return [path for path in self.files if path.endswith(suffixes)]

    def folders(self, *suffixes):
        """Returns the folders that directly contain a file with one of the suffixes."""
        return sorted({str(pathlib.PurePosixPath(p).parent) for p in self.select(*suffixes)})

    def _paths(self):
        """Returns all files that git does not ignore; outside of a git checkout, all files."""
        command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        try:
            listing = subprocess.run(command, cwd=self.root, capture_output=True, check=True)
            return sorted(set(filter(None, listing.stdout.decode().split("\0"))))
        except (OSError, subprocess.CalledProcessError):
            found = (p for p in self.root.rglob("*") if p.is_file())
            paths = (p.relative_to(self.root).as_posix() for p in found)
            return sorted(p for p in paths if not p.startswith((".git/", "build/")))

    def _read(self, path):
        try:
            text = (self.root / path).read_bytes().decode("utf-8")
        except (OSError, UnicodeDecodeError):
            return None  # Deleted but still tracked, or a binary corpus file.
        return None if "\0" in text else text


_TOKEN = re.compile(
    r'//[^\n]*|/\*.*?\*/|R"(?P<tag>[^(\s]*)\(.*?\)(?P=tag)"'
    r'|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'',
    re.DOTALL,
)
_DIGIT_SEPARATOR = re.compile(r"(?<=[0-9a-fA-F])'(?=[0-9a-fA-F])")


def code_only(text):
    """Returns C++ code without comments and without the content of literals. Line numbers do not change."""

    def blank(match):
        token = match.group()
        if token.startswith("/"):
            return "\n" * token.count("\n")
        return '""' + "\n" * token.count("\n")

    text = _DIGIT_SEPARATOR.sub("", text)
    # Keep the file names of #include lines, which look like string literals.
    lines = [
        line if line.lstrip().startswith("#include") else None for line in text.split("\n")
    ]
    blanked = _TOKEN.sub(blank, text).split("\n")
    return "\n".join(kept if kept is not None else line for kept, line in zip(lines, blanked))


def is_test_code(path):
    return path.endswith(("_test.cc", "_fuzz.cc", "_test_support.h", "_test_values.h")) or "testing" in path.split("/")


def line_of(text, offset):
    return text.count("\n", 0, offset) + 1
