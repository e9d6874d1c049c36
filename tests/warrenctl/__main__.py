"""Tests of the commands of warrenctl, with real nodes."""

import os
import re
import sys
import tempfile
import unittest

from tests.harness import runner
from tests.harness.warren import Node
from tests.warrenctl import (backup, backup_failures, backup_series, backup_status, cluster, control, diagnostics,
                             formation, membership, messages, mirrors, mqtt, objects, peer_tls, plugins, queue_types,
                             recovery, replicas, reports, restore, scripts, streams)

_typed = tempfile.TemporaryFile("a+b", buffering=0)  # The words of all commands, from the processes of all tests.
_attempt = Node.attempt


def _record_and_attempt(node, *words, **choices):
    _typed.write(b"".join(os.fsencode(word) + b"\n" for word in words))
    return _attempt(node, *words, **choices)


class EveryCommandTest(unittest.TestCase):
    runs_last = True

    def test_each_was_tried(self):
        node = self.enterContext(Node())
        node.ctl("version")
        self.assertIn("_warrenctl", node.ctl("completion"))
        self.assertTrue(node.ctl("help", "--man").startswith(".TH WARRENCTL 1"))
        listed = re.findall(r"^  ([a-z_]+) ", node.ctl("help").split("Options of all")[0], re.MULTILINE)
        listed += re.findall(r"^  ([a-z_]+)$", node.ctl("help"), re.MULTILINE)
        self.assertGreater(len(listed), 60)
        _typed.seek(0)
        self.assertEqual(set(listed) - set(_typed.read().decode().splitlines()), set())


if __name__ == "__main__":
    Node.attempt = _record_and_attempt
    runner.main(peer_tls, cluster, formation, recovery, replicas, membership, control, backup, backup_failures,
                backup_series, backup_status, restore, messages, diagnostics, objects, reports, scripts, plugins, streams,
                mirrors, mqtt, queue_types, sys.modules[__name__])
