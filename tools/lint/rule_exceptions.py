"""exceptions: a source that catches exceptions is in a program, or in a library or test with EXCEPTIONS.

The preset `release` compiles other targets with -fignore-exceptions. There, a handler compiles but never runs.
"""

import posixpath
import re

from tree import Fault, code_only, line_of

_CATCHES = re.compile(r"\b(?:catch|CLI11_PARSE|co_await|co_return|co_spawn|std::async|std::packaged_task|"
                      r"(?:EXPECT|ASSERT)_(?:ANY_|NO_)?THROW)\b")
_TARGET = re.compile(r"\bwarren_(?:library|test|fuzz)\(([^)]*)\)")


def check(tree):
    for script in tree.select("CMakeLists.txt"):
        for arguments in _TARGET.findall(re.sub(r"#.*", "", tree.files[script])):
            words = arguments.split()
            if "EXCEPTIONS" in words:
                continue
            for path in {posixpath.normpath(posixpath.join(posixpath.dirname(script), word)) for word in words}:
                if not _CATCHES.search(tree.files.get(path, "")):  # Saves time.
                    continue
                code = code_only(tree.files[path])
                if match := _CATCHES.search(code):
                    message = f"{match[0]} needs exceptions; add EXCEPTIONS to the target of this source in {script}"
                    yield Fault(path, line_of(code, match.start()), "exceptions", message)
