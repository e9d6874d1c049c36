"""Tests that warrenctl, the HTTP API and the metrics give the same answers."""

from tests.harness import runner
from tests.interfaces import audit, balance, health, lists, message_actions, outage, passwords, preview, standby, streams

if __name__ == "__main__":
    runner.main(audit, balance, lists, health, message_actions, outage, passwords, preview, standby, streams)
