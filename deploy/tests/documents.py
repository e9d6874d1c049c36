"""Reads the commands in the manuals, so that tests can run them."""

import pathlib
import re

_DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
_PAGES = ("install.md", "kubernetes.md", "operations.md")


def _sections(page):
    """Returns the commands below each heading: lines of code blocks without a language."""
    found, heading, code = {}, "", None
    for line in (_DOCS / page).read_text(encoding="utf-8").splitlines():
        if line.startswith("```"):
            if code is None:
                code = []
                is_commands = line == "```"
            else:
                if is_commands:
                    found.setdefault(heading, []).extend("\n".join(code).replace("\\\n", "").splitlines())
                code = None
        elif code is not None:
            code.append(line)
        elif line.startswith("#"):
            heading = line.lstrip("# ")
    return found


def commands(page, heading):
    found = _sections(page)
    assert heading in found, f"docs/{page} has no commands below the heading '{heading}'"
    return found[heading]


def unread():
    """Returns the headings with commands that no test names."""
    tests = "".join(file.read_text(encoding="utf-8") for file in pathlib.Path(__file__).parent.glob("*.py"))
    return [(page, heading) for page in _PAGES for heading in _sections(page) if f'"{heading}"' not in tests]


def mentioned():
    """Returns the commands of warrenctl that the text mentions outside of code blocks, with their arguments."""
    texts = [re.sub(r"```.*?```", "", (_DOCS / page).read_text(encoding="utf-8"), flags=re.DOTALL) for page in _PAGES]
    return sorted({line for text in texts for line in re.findall(r"`(warrenctl [^`]+)`", text)})
