"""Tests of what doctor, the metrics and alarms say about the use of virtual hosts."""

import json
import unittest

from tests.harness import http_client
from tests.harness.definitions import permissions
from tests.harness.waiting import await_that
from tests.harness.warren import Node

TENANT = ("joe", "joe-password")
DEFINITIONS = {"vhosts": [{"name": "own"}, {"name": "foreign"}],
               "users": [{"name": "joe", "password": TENANT[1], "tags": ["management"]}],
               "permissions": [permissions("joe", "own"), permissions("suite", "foreign")],
               "queues": [{"vhost": vhost, "name": f"q{number}", "durable": True}
                          for vhost in ("own", "foreign") for number in range(4)]}


class QuotaReportsTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(definitions=DEFINITIONS, management=True, metrics=True))

    def findings(self, kind, login):
        return [each for each in self.node.api("GET", "/findings", login=login)[1]["findings"] if each["kind"] == kind]

    def doctor(self, kind):
        rows = json.loads(self.node.attempt("doctor", "--all", "--formatter", "json").stdout)
        return [each for each in rows if each["kind"] == kind]

    def metrics(self):
        return http_client.request(self.node.metrics_port, "/metrics").body.decode()

    def test_doctor_and_the_metrics_warn_before_a_quota_is_reached(self):
        for vhost in ("own", "foreign"):
            self.node.ctl("set_vhost_limits", "-p", vhost, '{"max-queues": 5}')
        for name, value in (("used", 4), ("limit", 5), ("used_ratio", 0.8)):
            self.assertIn(f'rabbitmq_warren_vhost_quota_{name}{{vhost="own",quota="max-queues"}} {value}\n', self.metrics())
        found = await_that(lambda: self.doctor("vhost_quota"), "doctor warns", every=0.2)
        self.assertEqual([(each["severity"], each["vhost"], each["name"]) for each in found],
                         [("warning", "foreign", "max-queues"), ("warning", "own", "max-queues")])
        own = await_that(lambda: self.findings("vhost_quota", TENANT), "the tenant is warned", every=0.2)
        self.assertEqual([(each["vhost"], each["count"]) for each in own], [("own", 1)])

    def test_an_alarm_names_the_largest_vhosts_but_not_to_tenants(self):
        self.node.client(vhost="foreign").publish_confirmed("q0", [bytes(1_000_000)] * 2)
        await_that(lambda: (self.node.api("GET", "/vhost-quotas/foreign")[1][0]["quotas"]["max-stored-bytes"]["used"] or 0)
                   >= 2_000_000, "the node has measured the queue", every=0.2)
        self.node.ctl("set_vm_memory_high_watermark", "absolute", "1MB")
        self.node.await_log("alarm.on")
        self.assertRegex(self.node.log(), r"alarm\.on .*vhosts_by_stored_bytes=.'foreign' 2\.0 MB")
        for login, is_named in ((self.node.login, True), (TENANT, False)):
            found = await_that(lambda: self.findings("blocked_publishers", login), "the alarm is a finding", every=0.2)
            self.assertEqual("'foreign' 2.0 MB" in found[0]["evidence"], is_named, found)
