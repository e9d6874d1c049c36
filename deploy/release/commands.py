"""Runs the programs that make a release."""

import hashlib
import os
import subprocess


class Failed(Exception):
    """The release cannot be made. The text says why."""


def run(*words, **options):
    """Returns the standard output."""
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, check=False, **options)
    if done.returncode != 0:
        raise Failed(f"{' '.join(map(str, words))} ended with {done.returncode}:\n{done.stdout[-2000:]}{done.stderr}")
    return done.stdout


def tar(*words):
    """Returns a command that writes the same archive for the same files."""
    return ["tar", "--create", "--sort=name", "--numeric-owner", f"--mtime=@{os.environ['SOURCE_DATE_EPOCH']}", *words]


def pack(folder, output):
    """Writes the folder into the compressed archive `output`, and returns that."""
    run(*tar("--gzip", "--owner=0", "--group=0", "--file", output, "--directory", folder.parent, folder.name))
    return output


def sha256(file):
    with open(file, "rb") as content:
        return hashlib.file_digest(content, "sha256").hexdigest()
