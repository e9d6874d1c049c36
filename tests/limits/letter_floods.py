"""Wide fanouts of a tenant, also of queues that dead-letter into each other."""

import json
import time
import unittest

from tests.harness import runner
from tests.harness.warren import Node

RING = {"x-dead-letter-exchange": "amq.fanout", "x-max-length": 0}
LOGIN_AND_CONFIRM_SECONDS = 4  # For several round trips. SECURITY.md admits about a second for one turn of a tenant.


class FloodTest(unittest.TestCase):
    only_if_named = "it uses all cores for a minute"

    def flood(self, node, queues, arguments=RING):
        node.ctl("add_vhost", "t")
        node.ctl("set_permissions", "-p", "t", node.login[0], ".*", ".*", ".*")
        node.ctl("set_vhost_limits", "-p", "t", '{"max-memory-bytes": 200000000, "max-message-rate": 2000}')
        names = [f"q{number}" for number in range(queues)]
        node.ctl("import_definitions", stdin=json.dumps({
            "queues": [{"vhost": "t", "name": name, "durable": True, "arguments": arguments} for name in names],
            "bindings": [{"vhost": "t", "source": "amq.fanout", "destination": name, "destination_type": "queue",
                          "routing_key": ""} for name in names]}))
        node.client(vhost="t").publish("amq.fanout", "", b"1")
        time.sleep(0.8)

    def test_other_vhosts_are_served(self):
        node = self.enterContext(Node(settings={"shards": 1}))
        node.client().ask("queue.declare", {"queue": "quiet", "durable": True})
        self.flood(node, 990)
        for count in range(300):
            begun = time.monotonic()
            node.client().publish_confirmed("quiet", [b"order"])
            self.assertLess(time.monotonic() - begun, LOGIN_AND_CONFIRM_SECONDS, f"after {count} confirmed messages")

    def test_copies_on_their_way_raise_no_alarm(self):
        node = self.enterContext(Node(settings={"shards": 4, "vm_memory_high_watermark.absolute": "450MB"}))
        self.flood(node, 990, {"x-message-ttl": 0})
        for client in [node.client(vhost="t") for _ in range(40)] * 300:
            client.publish("amq.fanout", "", b"1", **{"delivery-mode": 2})
        time.sleep(15)
        self.assertFalse("alarm.on" in node.log())

    def test_the_vhost_can_be_deleted(self):
        node = self.enterContext(Node(settings={"shards": 4}))
        for _ in range(15):
            self.flood(node, 300)
            node.ctl("delete_vhost", "t")
        self.assertEqual(node.rows("list_vhosts", "name"), [{"name": "/"}])


if __name__ == "__main__":
    runner.main()
