#!/usr/bin/env python3
"""Checks that neither optimised code nor a shared library gets an unoptimised copy of an inline function or template.

usage: link_order.py PROGRAM FILE...   The files are its optimised objects and archives. A copy is recognised by its size.
"""

import collections
import subprocess
import sys


def weak_functions(*arguments):
    """Returns the sizes of the copies of each function that may have several."""
    listed = subprocess.run(["nm", "--defined-only", "--no-sort", "--portability", *arguments],
                            check=True, capture_output=True, text=True)
    sizes = collections.defaultdict(set)
    for words in map(str.split, listed.stdout.splitlines()):
        if len(words) == 4 and words[1] == "W":
            sizes[words[0]].add(int(words[3], 16))
    return sizes


def main(program, *libraries):
    optimised, linked = weak_functions(*libraries), weak_functions(program)
    compared = optimised.keys() & linked.keys()
    compared |= weak_functions("--dynamic", program).keys()
    wrong = sorted(name for name in compared if linked[name].isdisjoint(optimised[name]))
    for name in wrong[:20]:
        print(f"unoptimised: {name}")
    print(f"{program}: {len(wrong)} of {len(compared)} functions are unoptimised")
    return 1 if wrong or not compared else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
