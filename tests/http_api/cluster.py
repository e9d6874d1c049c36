"""The cluster of a class of tests."""

import unittest

from tests.harness.warren import Cluster


class WithCluster(unittest.TestCase):
    """Three nodes with a quorum queue, and a client that consumes from another queue. The node c has a path prefix."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = Cluster("abc", management=True)
        cls.nodes["c"].settings["management.path_prefix"] = "/rabbit"
        client = cls.enterClassContext(cls.nodes)["a"].client()
        client.ask("queue.declare", {"queue": "consumed", "durable": True})
        client.ask("basic.consume", {"queue": "consumed"})
        cls.ask("PUT", "/queues/%2F/http", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
        cls.nodes.await_votes()

    @classmethod
    def ask(cls, method, path, body=None, node="a", headers=None):
        """Returns the status and the decoded answer."""
        return cls.nodes[node].api(method, path, body, headers=headers)
