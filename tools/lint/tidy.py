#!/usr/bin/env python3
"""Runs clang-tidy on the sources of a build, on all cores. Called by ./dev lint --tidy.

usage: tidy.py --build BUILD_DIR [--without FOLDER]... [--for SECONDS] [--part N OF] [--since COMMIT | FILE...]
FILE is a path from the root. Default: all sources except tests and those in a FOLDER. --since selects
the sources that changed after COMMIT, and for each changed header one source that includes it.
--for starts no further check after that time, and reports how many sources were left out.
--part 2 4 checks only the second of four parts of similar size.

clang-tidy spends most of its time on headers that many sources include. So sources with the same
flags are checked together, as one translation unit that includes them all: a *batch*. The compiler
first finds the sources that do not compile together, because they define the same name twice. These
go into another batch, or are checked alone. If clang-tidy finds a fault in a batch, it checks the
suspected sources again one by one, and only the faults found then are reported.
"""

import argparse
import collections
import concurrent.futures
import hashlib
import math
import os
import pathlib
import re
import subprocess
import sys
import time

import commands as build_commands

CONFIG = pathlib.Path(".clang-tidy").resolve()
BATCH_FILES_MAX = 70  # With larger batches, one core would still work when the others are done.
_ERROR = re.compile(r"^(/[^\s:]+):\d+:\d+: (?:fatal )?error: ", re.MULTILINE)


def groups(flags):
    """Divides the sources into lists with the same flags. `flags` maps each source to its flags."""
    by_flags = collections.defaultdict(list)
    for file, words in flags.items():
        by_flags[words].append(file)
    cut = []
    for files in by_flags.values():
        pieces = -(-len(files) // BATCH_FILES_MAX)
        size = -(-len(files) // pieces)
        cut += [files[begin : begin + size] for begin in range(0, len(files), size)]
    return sorted(cut, key=len, reverse=True)


_COMMENT_OR_LITERAL = re.compile(
    r"""(?<=\d)'(?=\d)|//[^\n]*|/\*.*?\*/|R"([^(\s]*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.DOTALL
)


def without_comments(text):
    """Returns the code of a C++ source without comments, except NOLINT comments."""

    def kept(match):
        is_comment = match[0].startswith(("//", "/*")) and "NOLINT" not in match[0]
        return " " if is_comment else match[0]

    return _COMMENT_OR_LITERAL.sub(kept, text).split()


def changed_since(commit):
    """Returns the files whose code differs from `commit`; None if git does not find this commit."""
    git = ["git", "diff", "--name-only", "--diff-filter=d", commit]
    done = subprocess.run(git, capture_output=True, text=True)
    if done.returncode != 0:
        return None

    def differs(file):
        if not file.endswith((".h", ".cc")):
            return True
        before = subprocess.run(["git", "show", f"{commit}:{file}"], capture_output=True, text=True)
        now = pathlib.Path(file).read_text()
        return before.returncode != 0 or without_comments(before.stdout) != without_comments(now)

    return {file for file in done.stdout.split() if differs(file)}


def sources_to_check(changed, sources):
    """Returns the changed sources and, for each changed header, one source that includes it."""
    chosen = set(sources) & changed
    headers = {file for file in changed if file.endswith(".h")}

    def begins_with_changed_header(source):
        return os.path.splitext(source)[0] + ".h" in headers

    # First the changed sources, which are checked anyway; then a header's own source before others.
    for source in sorted(sources, key=lambda s: (s not in chosen, not begins_with_changed_header(s))):
        included = {header for header in headers if f'#include "{header}"' in pathlib.Path(source).read_text()}
        if included:
            chosen.add(source)
            headers -= included
    return sorted(chosen)


class Tidy:
    """Checks lists of files that share their flags."""

    def __init__(self, build, flags):
        self._flags = flags
        self._folder = pathlib.Path(build, "tidy").resolve()
        self._folder.mkdir(exist_ok=True)
        self._gcc = os.path.dirname(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True))

    def complaints(self, files):
        """Returns {file with a fault: output of clang-tidy for it}."""
        found = {}
        for batch in self._batches(files):
            said = self._tidy(batch)
            if said and len(batch) == 1:
                found[batch[0]] = said
            elif said:
                found.update(self._complaints_of_some(batch, said))
        return found

    def _complaints_of_some(self, batch, said):
        """Checks the suspected files of a batch one by one. `said` is the output for the batch."""
        suspects = {os.path.relpath(match[1]) for match in _ERROR.finditer(said)}
        stems = {os.path.splitext(file)[0] for file in suspects}
        headers = suspects - set(batch)
        found = {}
        # A fault in a header is reported for many sources; one is enough, preferably the header's own.
        for file in sorted(batch, key=lambda file: os.path.splitext(file)[0] not in stems):
            if file in suspects or headers:
                alone = self._tidy([file])
                headers -= {os.path.relpath(match[1]) for match in _ERROR.finditer(alone)}
                if alone:
                    found[file] = alone
        return found

    def _batches(self, files):
        """Divides `files` into lists that compile as one unit. A single file need not compile."""
        if len(files) == 1:
            return [files]
        errors = self._run(files, ["clang++-22", "-fsyntax-only"])
        if not errors:
            return [files]
        suspects = {os.path.relpath(match[1]) for match in _ERROR.finditer(errors)}
        clashing = [file for file in files if file in suspects]
        if clashing in ([], files):
            clashing = files[len(files) // 2 :]
        rest = [file for file in files if file not in clashing]
        return self._batches(rest) + self._batches(clashing)

    def _tidy(self, files):
        return self._run(files, ["clang-tidy-22", "--quiet"], [f"--config-file={CONFIG}", "--"])

    def _run(self, files, command, options=()):
        """Returns the output of `command` for the files as one unit; empty if it succeeds."""
        unit = pathlib.Path(files[0]).resolve()
        options = [*options, *self._flags[files[0]], "-ferror-limit=0", f"--gcc-install-dir={self._gcc}"]
        if len(files) > 1:
            options.append("-w")  # The build reports warnings; a batch would cause additional ones.
            text = "".join(f'#include "{pathlib.Path(file).resolve()}"\n' for file in files)
            unit = self._folder / f"{hashlib.sha256(text.encode()).hexdigest()[:16]}.cc"
            unit.write_text(text)
        done = subprocess.run([*command, str(unit), *options], capture_output=True, text=True)
        if done.returncode == 0:
            return ""
        return (done.stdout + done.stderr).strip() or f"{command[0]} exits {done.returncode}"


def part(lists, number, count):
    """Returns one of `count` parts of the lists from groups(). `number` starts at 1."""
    return lists[number - 1 :: count]


def until(seconds, check):
    """Returns a function that calls `check` for the next `seconds`, and later returns None."""
    deadline = time.monotonic() + seconds
    return lambda *arguments: check(*arguments) if time.monotonic() < deadline else None


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--build", required=True)
    parser.add_argument("--without", action="append", default=[], metavar="FOLDER")
    parser.add_argument("--since", metavar="COMMIT")
    parser.add_argument("--for", dest="seconds", type=float, default=math.inf)
    parser.add_argument("--part", type=int, nargs=2, default=(1, 1), metavar=("N", "OF"))
    parser.add_argument("files", nargs="*")
    arguments = parser.parse_args()
    if not 1 <= arguments.part[0] <= arguments.part[1]:
        parser.error("--part N OF requires 1 <= N <= OF")

    known = build_commands.read_commands(arguments.build)
    flags = {file: command.flags for file, command in known.items()}
    strangers = sorted(set(arguments.files) - set(flags))
    if strangers:
        sys.exit(f"tidy: no target builds {', '.join(strangers)}")
    left_out = tuple(f"{folder}/" for folder in arguments.without)
    files = arguments.files or [
        file for file in flags if not file.endswith("_test.cc") and not file.startswith(left_out)
    ]

    if arguments.since:
        changed = changed_since(arguments.since)
        if changed is None:
            print(f"tidy: commit {arguments.since} not found: checking everything")
        else:
            files = sources_to_check(changed, files)

    chosen = part(groups({file: flags[file] for file in files}), *arguments.part)
    files = [file for group in chosen for file in group]

    begun = time.monotonic()
    tidy = Tidy(arguments.build, flags)
    complaints = until(arguments.seconds, tidy.complaints)
    checked = failed = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        running = {pool.submit(complaints, group): group for group in chosen}
        for done in concurrent.futures.as_completed(running):
            if done.result() is None:
                continue
            checked += len(running[done])
            if sys.stderr.isatty():
                print(f"\rtidy: {checked} of {len(files)} ", end="", file=sys.stderr, flush=True)
            for file, complaint in sorted(done.result().items()):
                failed += 1
                print(f"{file}:\n{complaint}", flush=True)
    seconds = time.monotonic() - begun
    if left_out:
        print(f"tidy: skipped, not clean yet: {' '.join(arguments.without)}")
    if checked < len(files):
        print(f"tidy: {len(files) - checked} files skipped: the time is over; .ci/run --slow checks all")
    print(f"tidy: {checked} files, {failed} with faults, {seconds:.0f} s")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
