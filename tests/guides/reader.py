"""Runs the code blocks of a Markdown page, and compares their output with the page."""

import contextlib
import dataclasses
import io
import os
import pathlib
import re
import signal
import subprocess

from tests.harness import programs
from tests.harness.waiting import TIMEOUT

_BLOCK_OR_HEADING = re.compile(r"^(?:<!-- (.*) -->\n)?```(\w*)\n((?s:.*?))^```$|^#+ (.*)$", re.MULTILINE)
_FIGURE = re.compile(r"\b(?!0[ ,])\d[\d,]*(?:\.\d+)?\b")  # Not a plain 0, as in "0 lost".


@dataclasses.dataclass
class Block:
    where: str
    heading: str
    language: str
    code: str
    output: str = None
    figures_vary: bool = False
    has_run: bool = False
    not_run: str = None  # The page's reason.

    def compare(self, printed):
        if self.output is None:
            return
        if self.figures_vary:
            shown, seen = (set(_FIGURE.sub("N", text).splitlines()) for text in (self.output, printed))
            matches = shown <= seen
        else:
            matches = self.output.splitlines() == printed.splitlines()
        if not matches:
            raise AssertionError(f"{self.where}: the page shows\n{self.output}but the block prints\n{printed}")


def blocks_of(page):
    """Returns the blocks of a page. A block of the language `text` is the output of the block before it."""
    text, blocks, heading = (programs.ROOT / page).read_text(), [], ""
    for match in _BLOCK_OR_HEADING.finditer(text):
        mark, language, code, title = match.groups()
        if title:
            heading = title
        elif language == "text" and blocks and blocks[-1].output is None:
            blocks[-1].output, blocks[-1].figures_vary = code, mark == "figures vary"
        else:
            line = text.count("\n", 0, match.start()) + 1
            reason = mark.partition("not run: ")[2] if mark else None
            blocks.append(Block(f"{page}:{line}", heading, language, code, not_run=reason))
    return blocks


class Reader:
    """Follows a page in the current folder. Variables of Python and of the shell last from one block to the next.

    `replacements` maps regular expressions to the texts that replace them in code and output, such as ports.
    `node` is the node that warrenctl selects. `typed` is the standard input of commands."""

    def __init__(self, replacements, node=None, typed=""):
        self._replacements, self._typed = replacements, typed
        self._globals = {}
        self._environment = {"PATH": f"{os.path.dirname(programs.path('warrend'))}:{os.defpath}"}
        if node:
            self._environment["WARRENCTL_NODE"] = node.data

    def follow(self, blocks):
        if not blocks:
            raise AssertionError("there is no block to run")
        for block in blocks:
            run = {"python": self._python, "sh": self._shell, "ini": self._write}.get(block.language)
            if not run:
                raise AssertionError(f"{block.where}: the language must be python, sh or ini")
            here = dataclasses.replace(block, code=self._replaced(block.code),
                                       output=block.output and self._replaced(block.output))
            here.compare(run(here))
            block.has_run = True

    def _replaced(self, text):
        """Makes one pass, so that a replacement is never replaced."""
        texts = list(self._replacements.values())
        patterns = "|".join(f"({pattern})" for pattern in self._replacements)
        return re.sub(patterns, lambda match: str(texts[match.lastindex - 1]), text) if texts else text

    def _python(self, block):
        def give_up(*_):
            raise AssertionError(f"{block.where} still runs after {TIMEOUT} s; it has printed\n{printed.getvalue()}")

        signal.signal(signal.SIGALRM, give_up)
        signal.alarm(TIMEOUT)
        try:
            with contextlib.redirect_stdout(io.StringIO()) as printed:
                exec(compile(block.code, block.where, "exec"), self._globals)
        finally:
            signal.alarm(0)
        return printed.getvalue()

    def _shell(self, block):
        script = f"set -aeu -o pipefail\n{block.code}env -0 > .variables"
        ended = subprocess.run(["bash", "-c", script], env=self._environment, input=self._typed, text=True,
                               capture_output=True, timeout=2 * TIMEOUT, check=False)
        if ended.returncode != 0:
            raise AssertionError(f"{block.where} ended with {ended.returncode}:\n{ended.stdout}{ended.stderr}")
        self._environment = dict(each.split("=", 1) for each in pathlib.Path(".variables").read_text().split("\0")[:-1])
        return ended.stdout

    @staticmethod
    def _write(block):
        """The first line is a comment with the path of the file."""
        path = pathlib.Path(block.code.split("\n")[0].removeprefix("# "))
        path.parent.mkdir(exist_ok=True)
        path.write_text(block.code)
        return ""
