#!/usr/bin/env python3
"""Checks that each header compiles without other headers before it. Called by the target headers_alone.

usage: headers_alone.py --build BUILD_DIR [--since COMMIT] [--for SECONDS] [FOLDER...]
Run it in the root, after the build. --since selects the headers that changed after COMMIT. --for
starts no further check after that time, and reports how many headers were left out.

Most sources include their own header first. If the build compiles such a source first in its translation
unit, this shows that the header compiles alone. This program compiles only the other headers, with the
compiler cache if it is installed.
"""

import argparse
import collections
import concurrent.futures
import math
import os
import pathlib
import re
import shutil
import subprocess
import sys

import commands as build_commands
import tree
from tidy import changed_since, until

_OPENING = re.compile(r'\s*(?://[^\n]*\n\s*)*#[ \t]*include[ \t]*"([^"]+)"')


def begins_with_itself(command):
    """Returns whether no other source or precompiled header precedes the source in its translation unit."""
    return command.is_first and not any(flag in ("-include", "-include-pch") for flag in command.flags)


def without_included_files(flags):
    """Removes precompiled headers: `-include FILE` for g++, and the same words after `-Xclang` for clang."""
    return re.sub(r"(-Xclang\0)?-include(-pch)?\0(-Xclang\0)?[^\0]*\0", "", "\0".join([*flags, ""])).split("\0")[:-1]


def opening_header(source):
    """Returns the first header that the source includes; None if it begins with something else."""
    opening = _OPENING.match(pathlib.Path(source).read_text())
    return opening[1] if opening else None


class Compiler:
    """Compiles single headers. The output is in headers_alone/ of the build folder."""

    def __init__(self, build):
        self._folder = pathlib.Path(build, "headers_alone").resolve()
        self._folder.mkdir(exist_ok=True)
        cache = shutil.which("ccache")
        self._prefix = [cache] if cache else []
        self._environment = {**os.environ, "CCACHE_BASEDIR": os.getcwd(), "CCACHE_NOHASHDIR": "true"}

    def complaint(self, header, command):
        """Compiles a source that contains only this header. Returns the errors; empty if there are none."""
        unit = self._folder / (header.replace("/", "_") + ".cc")
        text = f'#include "{header}"\n'
        if not unit.exists() or unit.read_text() != text:
            unit.write_text(text)
        flags = without_included_files(command.flags)
        done = subprocess.run(
            [*self._prefix, command.compiler, *flags, "-O0", "-g0", "-c", str(unit), "-o",
             str(unit.with_suffix(".o"))],
            capture_output=True,
            text=True,
            env=self._environment,
        )
        return done.stderr.strip() or f"exit {done.returncode}" if done.returncode else ""


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--build", required=True)
    parser.add_argument("--since", metavar="COMMIT")
    parser.add_argument("--for", dest="seconds", type=float, default=math.inf)
    parser.add_argument("folders", nargs="*", help="default: all")
    arguments = parser.parse_args()
    build = arguments.build
    within = tuple(f"{folder}/" for folder in arguments.folders)
    known = build_commands.read_commands(build)
    headers = [
        header
        for header in tree.Tree(".").select(".h")
        if not within or header.startswith(within)
    ]
    changed = changed_since(arguments.since) if arguments.since else None
    if changed is not None:
        headers = [header for header in headers if header in changed]
    proven = {opening_header(source) for source, command in known.items() if begins_with_itself(command)}
    rest = [header for header in headers if header not in proven]

    by_folder = {os.path.dirname(source): command for source, command in known.items()}
    usual = collections.Counter(c.flags for c in known.values()).most_common(1)[0][0]
    anyone = next(command for command in known.values() if command.flags == usual)
    compiler = Compiler(build)
    failed = skipped = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        flags = [by_folder.get(os.path.dirname(header), anyone) for header in rest]
        for header, said in zip(rest, pool.map(until(arguments.seconds, compiler.complaint), rest, flags)):
            skipped += said is None
            if said:
                failed += 1
                print(f"{header} does not compile alone:\n{said}", flush=True)
    if skipped:
        print(f"headers alone: {skipped} skipped: the time is over; .ci/run --slow checks all")
    print(f"headers alone: {len(headers) - len(rest)} checked by the build, {len(rest) - skipped} compiled, "
          f"{failed} with faults")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
