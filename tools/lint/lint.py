#!/usr/bin/env python3
"""Checks rules of this project that a compiler cannot check. Called by ./dev lint; see tools/README.md.

usage: lint.py [ROOT]      Exits with 1 if there is an error. Warnings do not count.
"""

import pathlib
import sys

import language
import rule_clocks
import rule_cycles
import rule_features
import rule_includes
import rule_interfaces
import rule_log_events
import rule_members
import rule_names
import rule_permissions
import rule_planted
import rule_purity
import rule_size
import rule_text
import rule_unused
from tree import Tree

RULES = (
    rule_clocks,
    rule_cycles,
    rule_features,
    rule_includes,
    rule_interfaces,
    rule_log_events,
    rule_members,
    rule_names,
    rule_permissions,
    rule_planted,
    rule_purity,
    rule_size,
    rule_text,
    rule_unused,
)


def faults(tree):
    found = [fault for rule in RULES for fault in rule.check(tree)]
    return sorted(found, key=lambda fault: (fault.warning, fault.path, fault.line, fault.message))


def main():
    root = sys.argv[1] if len(sys.argv) > 1 else pathlib.Path(__file__).parents[2]
    tree = Tree(root)
    found = faults(tree)
    for fault in found:
        print(fault)
    if hard_to_read := language.summary(tree):
        print(f"hard to read: {hard_to_read}. tools/lint/language.py [PATH...] lists them")
    errors = sum(not fault.warning for fault in found)
    print(f"lint: {errors} errors, {len(found) - errors} warnings")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
