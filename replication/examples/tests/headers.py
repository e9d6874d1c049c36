"""Checks docs/embedding.md: exactly its headers and what they need are installed, and its code is that of the
examples, which other tests compile."""

import pathlib
import re

from replication.examples.tests.package import ROOT, installed_package, run

PAGE = (ROOT / "docs/embedding.md").read_text()
SOURCES = "".join(path.read_text() for path in ROOT.glob("replication/examples/*/main.cc"))


def check_code():
    known = {line.strip() for line in SOURCES.splitlines()}
    lines = "".join(re.findall(r"```cpp\n(.*?)```", PAGE, re.DOTALL)).splitlines()
    assert lines, "the page has no code"
    for line in lines:
        assert line.strip() in known, f"no example has this line of docs/embedding.md: {line}"


def check_headers(package):
    public = set(re.findall(r"^\| `(\S+\.h)` \|", PAGE, re.MULTILINE))
    declared = re.search(r"set\(WARREN_PUBLIC_HEADERS(.*?)\)", (ROOT / "tools/cmake/WarrenInstall.cmake").read_text(), re.DOTALL)
    assert public == set(declared.group(1).split()), "docs/embedding.md must list WARREN_PUBLIC_HEADERS"
    private = set(re.findall(r'#include "(.+)"', SOURCES)) - public
    assert not private, f"an example includes headers that are not public: {private}"

    include = package.prefix / "include/warren"
    source = package.folder / "all.cc"
    source.write_text("".join(f'#include "{header}"\n' for header in public))
    files = run(package.compiler, "-std=c++23", "-MM", f"-I{include}", source).split()
    needed = {pathlib.Path(file) for file in files if file.startswith(str(include))}
    installed = {path for path in include.rglob("*") if path.is_file()}
    assert installed == needed, f"installed, but not needed: {installed - needed}"
    print(f"{len(public)} public headers need {len(needed) - len(public)} others")


if __name__ == "__main__":
    check_code()
    with installed_package() as installation:
        check_headers(installation)
