"""Tests that warrenctl, the HTTP API and the metrics give the same answers."""

from tests.harness import runner
from tests.interfaces import health, lists, passwords

if __name__ == "__main__":
    runner.main(lists, health, passwords)
