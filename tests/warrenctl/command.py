"""Runs warrenctl."""

import subprocess

typed = set()  # The commands that were tested.


def attempt(program, node, *words, stdin=""):
    """Runs a command, which may fail. Returns the ended process."""
    typed.update(words)
    return subprocess.run([program, "-n", node, *words], input=stdin, text=True, capture_output=True,
                          timeout=60, check=False)


def run(program, node, *words, stdin="", code=0):
    """Runs a command, which must end with `code`. Returns its output."""
    ended = attempt(program, node, *words, stdin=stdin)
    if ended.returncode != code:
        raise AssertionError(f"{words} ended with {ended.returncode}, not {code}:\n"
                             f"{ended.stdout}{ended.stderr}")
    return ended.stdout if code == 0 else ended.stderr


def succeeds(program, node, *words):
    """Runs a command that may fail for the moment."""
    typed.update(words)
    return subprocess.run([program, "-n", node, *words], capture_output=True, timeout=60, check=False).returncode == 0
