"""The exchange "team:y", and the exchange "y" of a vhost "team", can have the same upstream queue."""

from tests.harness import runner
from tests.harness.definitions import ADMIN
from tests.harness.waiting import await_that
from tests.links.federation import FederationTest

WITH_COLON, OF_TEAM = ("/", "team:y"), ("team", "y")  # A vhost and an exchange.


class LateCleanupTest(FederationTest):
    def setUp(self):
        self.east, self.west = self.start("east"), self.start("west")
        self.east.ctl("add_user", "link", "secret")
        self.east.ctl("set_permissions", "link", ".*", ".*", ".*")

    def add_team(self):
        self.west.ctl("add_vhost", "team")
        self.west.ctl("set_permissions", "-p", "team", ADMIN[0], ".*", ".*", ".*")

    def define(self, vhost, exchange, uri):
        client = self.west.client(vhost=vhost)
        self.exchange(client, exchange)
        self.queue(client, exchange=exchange)
        self.west.set_upstream("up", uri, vhost, exchange="x")
        self.west.federate(f"^{exchange}$", "exchanges", vhost=vhost)
        return client

    def begin_first_link(self, vhost, exchange):
        """Its cleanups cannot log in until check_backlog()."""
        self.define(vhost, exchange, f"amqp://link:secret@127.0.0.1:{self.east.port}/%2F")
        self.await_links(self.west, 1)
        self.east.ctl("change_password", "link", "other")

    def check_backlog(self, vhost, exchange, sign="link.queue_left", meanwhile=lambda: None):
        """A message waits for a second link while the cleanup of the first one runs, and logs `sign`."""
        client = self.define(vhost, exchange, self.east.uri + "/%2F")
        self.await_links(self.west, 1)
        self.west.ctl("pause_upstream", "-p", vhost, "up")
        await_that(lambda: not self.east.rows("list_consumers"), "the link is paused")
        self.east.default_client.publish("x", "k", b"waits")
        meanwhile()
        self.east.ctl("change_password", "link", "secret")
        await_that(lambda: sign in self.west.log() or not self.east.rows("list_queues"), "the cleanup has connected")
        self.west.ctl("resume_upstream", "-p", vhost, "up")
        self.assertEqual(self.get(client).body, b"waits")

    def test_a_removal_leaves_the_queue_of_a_new_vhost(self, **choices):
        self.begin_first_link(*WITH_COLON)
        self.west.ctl("clear_policy", "federate")
        self.add_team()
        self.check_backlog(*OF_TEAM, **choices)

    def test_a_removal_leaves_the_former_queue_of_a_new_vhost(self):
        self.test_a_removal_leaves_the_queue_of_a_new_vhost(meanwhile=lambda: self.west.ctl("set_cluster_name", "renamed"))

    def test_the_removal_for_a_deleted_vhost_leaves_the_queue_of_another(self):
        self.add_team()
        self.begin_first_link(*OF_TEAM)
        self.west.ctl("delete_vhost", "team")
        self.check_backlog(*WITH_COLON)

    def test_a_retirement_leaves_the_queue_of_a_new_vhost(self):
        self.begin_first_link(*WITH_COLON)
        self.west.ctl("set_cluster_name", "renamed")
        await_that(lambda: "ACCESS_REFUSED" in self.west.links()[0]["error"], self.west.links)
        self.west.ctl("clear_policy", "federate")
        self.add_team()
        self.west.ctl("set_cluster_name", "west")
        self.check_backlog(*OF_TEAM, sign="it could belong to another vhost")

    def test_a_link_to_another_upstream_vhost_does_not_prevent_a_removal(self):
        self.add_team()
        self.define(*OF_TEAM, self.east.uri + "/%2F")
        self.await_links(self.west, 1)
        self.define(*WITH_COLON, "amqp://127.0.0.1:1/other")
        self.west.ctl("clear_policy", "-p", "team", "federate")
        await_that(lambda: not self.east.rows("list_queues"), "the upstream queue is deleted")


if __name__ == "__main__":
    runner.main()
