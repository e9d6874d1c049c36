"""Tests that a cluster knows the age of its last backup."""

import re

from tests.harness import http_client
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.warrenctl.backup import _Test


def metrics(node):
    page = http_client.request(node.metrics_port, "/metrics").body.decode()
    return {name: float(value) for name, value in re.findall(r"^rabbitmq_warren_backup_(\w+) (\S+)", page, re.MULTILINE)}


def findings(node):
    return [each["summary"] for each in node.api("GET", "/findings")[1]["findings"] if each["kind"] == "overdue_backup"]


class BackupStatusTest(_Test):
    def test_the_age_of_the_last_backup_is_reported(self):
        node = self.enterContext(Node(metrics=True, management=True))
        self.assertEqual(metrics(node), {})
        node.ctl("backup", self.target)
        self.assertEqual(metrics(node).keys(), {"age_seconds", "last_cut_timestamp_seconds", "overdue"})
        single = node.rows("backup_status")
        self.assertEqual((single["is_overdue"], single["max_age_seconds"]), (False, 26 * 3600))
        self.assertEqual(findings(node), [])

        backup = self.start(node, "backup", self.target, "--follow")
        self.await_cut(node)
        self.stop(backup)
        followed = node.api("GET", "/backup")[1]
        self.assertEqual((followed["follows"], followed["max_age_seconds"]), (True, 600))
        self.assertGreater(followed["last_backup"], single["last_backup"])

        node.settings["warren.backup.max_age"] = "1ms"
        node.restart()
        await_that(lambda: findings(node) == ["Backups have stopped"], lambda: findings(node))
        self.assertEqual(metrics(node)["overdue"], 1)
        node.ctl("clear_global_parameter", "internal_last_backup")
        await_that(lambda: findings(node) == ["The cluster has no backup"], lambda: findings(node))
