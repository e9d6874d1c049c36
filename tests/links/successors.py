"""Links of a cluster that replaces another one, or that is split off from it."""

import json
import pathlib
import re
import shlex
import shutil
import time

from tests.harness import runner
from tests.harness.amqp.wire import Value
from tests.harness.sites import SECRET, Sites
from tests.harness.waiting import await_that
from tests.links.clusters import one_node
from tests.links.shovels import LAST, ShovelTest, numbers


class SuccessorTest(ShovelTest):
    """Another cluster takes the place of the one that runs the shovels."""

    def begin(self, home):
        """Leaves a backlog in a stream, and in the queue of a shovel from an exchange."""
        self.home, self.far = home, one_node(self.enterContext, "far")
        self.queue(home.client(), "stream", queue_type="stream")
        for name, source in (("stream", {"src_queue": "stream"}),
                             ("exchange", {"src_queue": None, "src_exchange": "amq.fanout", "src_exchange_key": ""})):
            self.queue(self.far.default_client, name)
            self.shovel("amqp://", self.far.uri, name, dest_queue=name, **source)
            self.await_status(name, state="running")
        self.publish_to_both(LAST)
        for name in ("stream", "exchange"):
            self.assertEqual(self.bodies(self.far, name), [])
            home.ctl("pause_shovel", name)
            self.await_status(name, state="paused")
        self.publish_to_both(b"backlog")

    def publish_to_both(self, body):
        self.publish(self.home, "stream", [body])
        client = self.home.client()
        client.ask("confirm.select", {})
        client.publish("amq.fanout", "", body)
        self.assertEqual(client.next().name, "basic.ack")

    def check_that_it_continues(self, successor):
        self.home = successor
        for name in ("stream", "exchange"):
            successor.ctl("resume_shovel", name)
            self.await_status(name, state="running")
        self.publish_to_both(LAST)
        for name in ("stream", "exchange"):
            # The first LAST may have been in transit.
            self.assertEqual(self.bodies(self.far, name) or self.bodies(self.far, name), [b"backlog"], name)
        self.assertEqual(len(successor.rows("list_queues", "name")), 2)

    def test_a_promoted_standby_continues(self):
        sites = self.enterContext(Sites())
        self.begin(sites.east.node)
        sites.await_copy()
        sites.switchover()
        self.check_that_it_continues(sites.west.node)

    def test_an_inherited_queue_is_retired_for_another_key_but_not_for_another_id(self):
        self.home, far = one_node(self.enterContext, "near"), one_node(self.enterContext, "far")
        self.home.ctl("set_global_parameter", "internal_link_id", '"original"')

        def define(key):
            self.shovel(far.uri, "amqp://", src_queue=None, src_exchange="amq.direct", src_exchange_key=key)
            self.await_status(state="running")

        def consumers():
            return sorted((row["consumers"] for row in far.rows("list_queues", "consumers")), key=str)

        define("old")
        self.home.ctl("pause_shovel", "s")
        self.await_status(state="paused")
        far.default_client.publish("amq.direct", "old", b"backlog")
        define("new")
        self.assertEqual(self.get(self.home.default_client, "out").body, b"backlog")
        await_that(lambda: consumers() == [1], "the queue of the old key is deleted")
        self.home.ctl("clear_global_parameter", "internal_link_id")
        await_that(lambda: consumers() == [0, 1], "the shovel has a queue of its own")
        far.default_client.publish("amq.direct", "new", b"for both")
        self.assertEqual(self.get(self.home.default_client, "out").body, b"for both")
        await_that(lambda: "1" in [str(row["messages"]) for row in far.rows("list_queues", "messages")],
                   "the original's queue keeps its copy")

    def test_a_standby_warns_while_it_lacks_the_id(self):
        sites = self.enterContext(Sites())
        self.home, standby = sites.east.node, sites.west.node
        self.assertNotIn("internal_link_id", standby.ctl("standby", "promote"))
        self.home.kill()
        standby.ctl("clear_global_parameter", "internal_link_id")  # As with an active site of an older version.
        self.assertIn("internal_link_id", standby.ctl("standby", "promote"))
        self.assertIn("internal_link_id", standby.attempt("standby", "check").stderr)

    def test_a_restore_advises_no_id_to_a_cluster_with_links_of_its_own(self):
        self.begin(one_node(self.enterContext, "old"))
        backup = self.home.folder / "backup"
        self.home.ctl("backup", backup)
        self.home = one_node(self.enterContext, "new")
        self.shovel("amqp://", "amqp://", "own")
        warning = self.home.attempt("restore", backup).stderr
        self.assertIn("This cluster has links of its own", warning)
        self.assertNotIn("internal_link_id", warning)

    def test_a_restored_cluster_continues_after_the_advised_command(self):
        self.begin(one_node(self.enterContext, "old"))
        backup = self.home.folder / "backup"
        self.home.ctl("backup", backup)
        new = one_node(self.enterContext, "new")
        advice = re.search(r"`warrenctl (set_global_parameter internal_link_id .*)`", new.attempt("restore", backup).stderr)
        new.ctl(*shlex.split(advice[1]))
        self.check_that_it_continues(new)

    def test_the_restore_of_a_vhost_has_the_positions_of_its_links(self):
        self.test_a_restore_rewinds_a_shovel_that_has_begun_at_the_end("--vhost", "/")

    def test_a_restore_rewinds_a_shovel_that_has_begun_at_the_end(self, *options):
        far = one_node(self.enterContext, "far")
        self.queue(far.default_client, "stream", queue_type="stream")
        self.queue(far.default_client, "out")

        def run_in(name):
            self.home = one_node(self.enterContext, name)
            self.shovel(far.uri, far.uri, src_queue="stream", src_consumer_args={"x-stream-offset": "next"})
            self.await_status(state="running")
            self.publish(far, "stream", [LAST])
            self.assertEqual(self.bodies(far, "out"), [])

        def positions():
            return [row["name"] for row in self.home.rows("list_global_parameters") if re.search("link_position_(?!loss)", row["name"])]

        run_in("old")
        second = int(time.time())  # A restore tells the two shovels apart by the seconds of their starts.
        await_that(lambda: int(time.time()) > second, "the next second has begun")
        backup = self.home.folder / "backup"
        await_that(lambda: "offset" in self.home.ctl("list_global_parameters"), "the position is stored")
        self.home.ctl("backup", backup)
        self.home.kill()
        self.publish(far, "stream", [b"backlog"])
        run_in("new")
        self.home.ctl("restore", backup, *options)
        self.assertEqual(self.get(far.default_client, "out").body, b"backlog")
        await_that(lambda: len(positions()) == 1, positions)

    def test_a_shovel_that_is_restored_to_before_its_first_connection_skips_nothing(self):
        far = one_node(self.enterContext, "far")
        self.home = home = one_node(self.enterContext, "near")
        self.queue(far.default_client, "in", queue_type="stream")
        sources = {"amqp091": {}, "amqp10": {"src_protocol": "amqp10", "src_queue": None, "src_address": "/queues/in"}}
        for name, source in sources.items():
            self.queue(home.default_client, name)
            self.shovel(far.uri, "amqp://", name, dest_queue=name, src_consumer_args={"x-stream-offset": "first"}, paused=True, **source)
        backup = home.folder / "backup"
        home.ctl("backup", backup)
        self.publish(far, "in", [b"moved", LAST])
        for name in sources:
            home.ctl("resume_shovel", name)
            self.assertEqual(self.bodies(home, name), [b"moved"])
        await_that(lambda: len(re.findall(r"warren-link-\w+\s+2\b", far.ctl("list_stream_tracking", "in"))) == 2, "the source's positions")
        for name in sources:
            home.ctl("clear_parameter", "shovel", name)
            home.ctl("delete_queue", name)
        await_that(lambda: "link_position" not in home.ctl("list_global_parameters"), "the shovels have forgotten their positions")
        home.ctl("restore", backup)
        home.stop()
        home.start()
        self.publish(far, "in", [LAST])
        for name in sources:
            home.ctl("resume_shovel", name)
            self.assertEqual(self.bodies(home, name), [b"moved"])

    def test_a_restore_right_after_the_deletion_of_a_shovel_rewinds_it(self):
        far = one_node(self.enterContext, "far")
        self.home = home = one_node(self.enterContext, "near")
        self.queue(far.default_client, "in", queue_type="stream")
        self.queue(home.default_client, "out")
        self.shovel(far.uri, "amqp://", src_consumer_args={"x-stream-offset": "first"})
        self.publish(far, "in", [LAST])
        self.assertEqual(self.bodies(home, "out"), [])
        await_that(lambda: "is_settled" in home.ctl("list_global_parameters"), "the position is stored")
        backup = home.folder / "backup"
        home.ctl("backup", backup)
        self.publish(far, "in", [b"moved", LAST])
        await_that(lambda: re.search(r"warren-link-\w+\s+3\b", far.ctl("list_stream_tracking", "in")), "the source has the position")
        home.ctl("clear_parameter", "shovel", "s")
        home.ctl("delete_queue", "out")
        await_that(lambda: "link_position" not in home.ctl("list_global_parameters"), "the shovel has forgotten its position")
        home.ctl("restore", backup)
        self.publish(far, "in", [LAST])
        home.ctl("resume_shovel", "s")
        self.assertEqual(self.bodies(home, "out"), [b"moved"])

    def test_a_restored_shovel_skips_nothing_although_it_had_neither_an_offset_nor_a_message(self):
        far = one_node(self.enterContext, "far")
        self.queue(far.default_client, "in", queue_type="stream")
        self.home = one_node(self.enterContext, "old")
        sources = {"amqp091": {}, "amqp10": {"src_protocol": "amqp10", "src_queue": None, "src_address": "/queues/in"}}
        for name, source in sources.items():
            self.queue(far.default_client, name)
            self.shovel(far.uri, far.uri, name, dest_queue=name, **source)
            self.await_status(name, state="running")
        backup = self.home.folder / "backup"
        self.home.ctl("backup", backup)
        self.home.kill()
        self.publish(far, "in", [b"backlog"])
        self.home = one_node(self.enterContext, "new")
        self.home.ctl("restore", backup)
        for name in sources:
            self.home.ctl("resume_shovel", name)
            self.await_status(name, state="running")
        self.publish(far, "in", [LAST])
        self.assertEqual({name: self.bodies(far, name) for name in sources}, {name: [b"backlog"] for name in sources})


def static_shovel(**keys):
    keys = {"src_uri": "amqp://", "src_queue": "stream", "src_predeclared": "true", "dest_uri": "amqp://",
            "dest_queue": "out", "dest_predeclared": "true", "reconnect_delay": "1"} | keys
    return {f"warren.shovel.s.{key}": each for key, each in keys.items()}


class RestoredDirectoryTest(ShovelTest):
    def check_that_it_repeats_what_it_has_moved_since(self, earlier, is_replaced=False, **keys):
        far = one_node(self.enterContext, "far")
        self.home = node = one_node(self.enterContext, "near")
        self.queue(far.default_client, "in", queue_type="stream")
        self.queue(node.default_client, "out")
        self.shovel(far.uri, "amqp://", **({"src_consumer_args": {"x-stream-offset": "first"}} | keys))
        self.await_status(state="running")
        if earlier:
            self.publish(far, "in", [*earlier, LAST])
            self.assertEqual(self.bodies(node, "out"), earlier)
        node.stop()
        copy = shutil.copytree(node.data, node.folder / "copy", ignore=shutil.ignore_patterns("*.sock"))
        if is_replaced:
            time.sleep(1)  # The shovel's position has whole seconds.
            far.default_client.ask("queue.delete", {"queue": "in"})
            self.queue(far.default_client, "in", queue_type="stream")
        node.start()
        self.publish(far, "in", [b"later"])
        end = len(earlier) + 2 if earlier and not is_replaced else 1
        await_that(lambda: re.search(rf"warren-link-\w+\s+{end}\b", far.ctl("list_stream_tracking", "in")), "the source has the position")
        node.kill()
        # Like a snapshot of the volume, this keeps the folder by which the node would notice a copy.
        for path in [each for each in pathlib.Path(node.data).rglob("*") if not each.is_dir()]:
            path.unlink()
        shutil.copytree(copy, node.data, dirs_exist_ok=True)
        node.start()
        self.publish(far, "in", [LAST])
        self.assertEqual(self.bodies(node, "out"), [b"later"])

    def test_a_shovel_moves_again_what_it_had_moved_since_the_snapshot(self):
        self.check_that_it_repeats_what_it_has_moved_since([b"earlier"])

    def test_also_in_a_stream_that_was_replaced_since(self):
        self.check_that_it_repeats_what_it_has_moved_since([b"earlier"], is_replaced=True)

    def test_a_restart_moves_nothing_from_before_the_offset_of_the_definition(self):
        far = one_node(self.enterContext, "far")
        self.home = node = one_node(self.enterContext, "near")
        self.queue(far.default_client, "in", queue_type="stream")
        self.publish(far, "in", [b"excluded"])
        self.shovel(far.uri, "amqp://", src_consumer_args={"x-stream-offset": 1})
        self.await_status(state="running")
        node.stop()
        node.start()
        self.publish(far, "in", [LAST])
        self.assertEqual(self.bodies(node, "out"), [])

    def test_also_with_amqp_10_and_before_its_first_message(self):
        self.check_that_it_repeats_what_it_has_moved_since([], src_protocol="amqp10", src_queue=None, src_address="/queues/in",
                                                           dest_protocol="amqp091")


class DefinedAgainTest(ShovelTest):
    def define_again(self, home):
        """The shovel continues at the source's position, and gets no message."""
        self.home, self.far = home, one_node(self.enterContext, "far")
        self.queue(self.far.default_client, "in", queue_type="stream")
        self.publish(self.far, "in", [b"moved", LAST])
        for is_first in (True, False):
            self.queue(home.client(), "out")
            self.shovel(self.far.uri, "amqp://", src_consumer_args={"x-stream-offset": "first"})
            self.await_status(state="running")
            if is_first:
                self.assertEqual(self.bodies(home, "out"), [b"moved"])
                await_that(lambda: re.search(r"warren-link-\w+\s+2\b", self.far.ctl("list_stream_tracking", "in")), "the source has the position")
                home.ctl("clear_parameter", "shovel", "s")
                home.ctl("delete_queue", "out")  # It would recognise duplicates.

    def test_the_log_tells_where_it_continues(self):
        self.define_again(one_node(self.enterContext, "near"))
        self.assertNotIn("link.begins_later", self.home.log())
        self.publish(self.far, "in", [LAST])
        self.home.await_log("link.begins_later")

    def test_a_switchover_repeats_nothing(self):
        sites = self.enterContext(Sites(1, 1))
        self.define_again(sites.east.node)
        sites.await_copy()
        sites.switchover()
        self.publish(self.far, "in", [LAST])
        self.assertEqual(self.bodies(sites.west.node, "out"), [])

    def test_a_failover_before_its_first_consumer_skips_nothing(self):
        sites = self.enterContext(Sites(1, 1))
        self.home, far = sites.east.node, one_node(self.enterContext, "far")
        self.queue(far.default_client, "in", queue_type="stream")
        self.queue(far.default_client, "out")
        keys = {"src_consumer_args": {"x-stream-offset": "next"}, "dest_predeclared": True}
        self.shovel(far.uri, far.uri, **keys)
        await_that(lambda: "warren-link" in far.ctl("list_stream_tracking", "in"), "the source has the position")
        self.home.ctl("clear_parameter", "shovel", "s")
        await_that(lambda: "link_position" not in self.home.ctl("list_global_parameters"), "the shovel has forgotten its position")
        far.default_client.ask("queue.delete", {"queue": "out"})
        self.publish(far, "in", [b"backlog"])
        self.shovel(far.uri, far.uri, **keys)
        await_that(lambda: "link_position" in self.home.ctl("list_global_parameters"), "the shovel has a record")
        sites.await_copy()
        sites.east.kill()
        sites.failover()
        self.home = sites.west.node
        self.queue(far.default_client, "out")
        self.await_status(state="running")
        self.publish(far, "in", [LAST])
        self.assertEqual(self.bodies(far, "out"), [b"backlog"])


class StreamWithoutOffsetTest(ShovelTest):
    def move_as(self, user, **properties):
        """After a change of its user, a shovel asks a stream for the last message that it has moved, and skips it."""
        self.home.ctl("add_user", user, "secret")
        self.home.ctl("set_permissions", user, ".*", ".*", ".*")
        self.shovel(f"amqp://{user}:secret@127.0.0.1:{self.home.port}", "amqp://", src_predeclared=True)
        await_that(lambda: {"user": user} in self.home.rows("list_connections", "user"), "the shovel has this user")
        self.await_status(state="running")
        self.publish(self.home, "in", [b"same"], **properties)
        self.assertEqual(self.get(self.home.client(), "out").body, b"same")

    def test_the_offset_of_a_message_does_not_make_its_queue_a_stream(self):
        self.home = one_node(self.enterContext, "one")
        self.queue(self.home.client(), "in", queue_type="quorum")
        for user in ("ann", "bob"):
            self.move_as(user, headers={"x-stream-offset": Value("l", 0)})

    def test_the_position_in_a_stream_does_not_apply_to_a_queue_that_replaces_it(self):
        self.home = one_node(self.enterContext, "one")
        self.queue(self.home.client(), "in", queue_type="stream")
        self.move_as("ann")
        self.home.ctl("pause_shovel", "s")
        self.await_status(state="paused")
        self.home.ctl("delete_queue", "in")
        self.queue(self.home.client(), "in", queue_type="quorum")
        self.home.ctl("resume_shovel", "s")
        self.move_as("bob", headers={"x-stream-offset": Value("l", 0)})

    def test_a_deleted_stream_is_declared_as_a_stream(self):
        self.home = one_node(self.enterContext, "one")
        self.queue(self.home.client(), "in", queue_type="stream")
        self.shovel("amqp://", "amqp://")
        self.await_status(state="running")
        self.home.ctl("delete_queue", "in")
        types = await_that(lambda: [row["type"] for row in self.home.rows("list_queues", "name", "type") if row["name"] == "in"],
                           "the shovel declares its source")
        self.assertEqual(types, ["stream"])


class StaticShovelTest(ShovelTest):
    """Reads a stream."""

    def await_positions(self, node, offset, count=2):
        """A shovel stores its own position, and that of its family."""
        def listed():
            return node.ctl("list_stream_tracking", "stream")
        await_that(lambda: len(re.findall(rf"warren-link-\w+\s+{offset}\b", listed())) >= count, listed)

    def test_continues_at_the_other_site_and_back(self):
        far = one_node(self.enterContext, "far")
        sites = self.enterContext(Sites(settings=static_shovel(dest_uri=far.uri)))
        self.home = sites.east.node
        self.queue(self.home.client(), "stream", queue_type="stream")
        self.queue(far.default_client, "out")
        self.await_positions(self.home, 0)
        far.default_client.ask("queue.delete", {"queue": "out"})
        self.publish(self.home, "stream", [b"backlog", LAST])
        sites.await_copy()
        sites.switchover()
        self.queue(far.default_client, "out")
        self.assertEqual(self.bodies(far, "out"), [b"backlog"])
        await_that(lambda: re.search(r'"offset\W+1,[^}]*is_settled', sites.west.node.ctl("list_global_parameters")), "the position is stored")
        sites.await_copy()
        sites.switchover()
        self.publish(self.home, "stream", [LAST])
        self.assertEqual(self.bodies(far, "out"), [])

    def test_repeats_what_the_standby_has_missed_after_a_failover(self):
        far = one_node(self.enterContext, "far")
        self.queue(far.default_client, "stream", queue_type="stream")
        sites = self.enterContext(Sites(settings=static_shovel(src_uri=far.uri, src_consumer_args='{"x-stream-offset":"first"}')))
        self.home = sites.east.node
        self.queue(self.home.client(), "out")
        self.publish(far, "stream", [b"copied"])
        await_that(lambda: '"offset' in self.home.ctl("list_global_parameters"), "the position is stored")
        sites.await_copy()
        standby = sites.west.node
        standby.stop()
        self.publish(far, "stream", [b"missed"])
        self.await_positions(far, 2)
        sites.east.kill()
        standby.start()
        sites.failover()
        self.home = sites.west.node
        self.publish(far, "stream", [LAST])
        self.assertIn(b"missed", self.bodies(self.home, "out"))

    def test_repeats_nothing_when_a_change_of_its_destination_is_undone(self):
        self.home = node = one_node(self.enterContext, "one", static_shovel())
        for name in ("out", "other"):
            self.queue(node.default_client, name)
        self.queue(node.default_client, "stream", queue_type="stream")
        self.await_positions(node, 0)
        for moved, destination in enumerate(("other", "out"), 1):
            node.stop()
            node.settings |= static_shovel(dest_queue=destination)
            node.start()
            self.publish(node, "stream", [destination.encode(), LAST])
            self.assertEqual(self.bodies(node, destination), [destination.encode()])
            self.await_positions(node, 2 * moved)


class SplitTest(ShovelTest):
    """`standby split`. Production has a shovel and a federation link from an exchange of `far`."""

    def begin(self, **choices):
        self.far = one_node(self.enterContext, "far")
        self.sites = self.enterContext(Sites(**choices))
        self.home = home = self.sites.east.node
        self.exchange(self.far.default_client)
        self.exchange(home.client())
        self.queue(home.client(), "federated", "x")
        home.ctl("set_parameter", "federation-upstream", "far", json.dumps({"uri": self.far.uri, "reconnect-delay": 1}))
        home.ctl("set_policy", "federate", "^x$", '{"federation-upstream": "far"}')
        self.shovel(self.far.uri, "amqp://", "d", src_queue=None, src_exchange="x", src_exchange_key="old")
        self.await_bindings(2)
        self.await_status("d", state="running")

    def await_bindings(self, count):
        def listed():
            return [row for row in self.far.rows("list_bindings") if row["source_name"] == "x"]
        await_that(lambda: len(listed()) == count, listed)

    def check_that_both_get_everything(self, production, clone):
        client = self.far.client()
        self.home = clone
        self.await_status("d", state="paused")
        clone.ctl("resume_shovel", "d")
        clone.ctl("resume_upstream", "far")
        self.await_bindings(4)
        for body in (*numbers(20), LAST):
            client.publish("x", "old", body)
        for site in (clone, production):
            for queue in ("out", "federated"):
                self.assertEqual(self.bodies(site, queue), numbers(20), (site.name, queue))
        self.await_bindings(4)

    def test_needs_the_end_of_the_pairing(self):
        self.begin()
        self.sites.await_copy()
        production, clone = self.sites.east.node, self.sites.west.node
        self.assertIn("first run `warrenctl standby stop` there", clone.attempt("standby", "split").stderr)
        self.assertIn("only a standby", production.attempt("standby", "split").stderr)
        production.ctl("standby", "stop")
        clone.ctl("standby", "split", "--dry-run")
        self.assertEqual(self.sites.west.status()["role"], "standby")
        clone.ctl("standby", "split")
        self.assertEqual(self.sites.west.status()["role"], "alone")
        self.check_that_both_get_everything(production, clone)

    def test_a_former_active_site_leaves_the_queues_that_it_has_used(self):
        self.begin()
        self.sites.await_copy()
        self.sites.switchover()
        self.sites.await_copy()
        production, clone = self.sites.west.node, self.sites.east.node
        production.kill()
        clone.ctl("standby", "split")
        clone.ctl("delete_shovel", "d")  # Would delete the queue of production.
        self.shovel(self.far.uri, "amqp://", "d", src_queue=None, src_exchange="x", src_exchange_key="old", paused=True)
        production.start()
        self.check_that_both_get_everything(production, clone)
        self.assertEqual(self.sites.west.status()["role"], "active")

    def test_forgets_the_queues_that_production_is_to_retire(self):
        self.begin()
        production, clone = self.sites.east.node, self.sites.west.node
        production.ctl("pause_shovel", "d")
        self.await_status("d", state="paused")
        self.far.default_client.publish("x", "old", LAST)
        self.sites.await_copy()
        clone.ctl("shovel_status")  # Returns when its links have the definition.
        self.shovel(self.far.uri, "amqp://", "d", src_queue=None, src_exchange="x", src_exchange_key="new", paused=True)
        self.sites.await_copy()
        clone.ctl("shovel_status")
        production.ctl("standby", "stop")
        clone.ctl("standby", "split")
        clone.ctl("resume_shovel", "d")
        self.await_bindings(3)
        self.far.default_client.publish("x", "new", LAST)
        self.assertEqual(self.bodies(clone, "out"), [])
        production.ctl("resume_shovel", "d")
        self.assertEqual(self.bodies(production, "out"), [])

    def test_an_import_starts_no_link(self):
        self.begin()
        production, clone = self.sites.east.node, self.sites.west.node
        exported = production.folder / "exported.json"
        production.ctl("export_definitions", exported)
        self.sites.await_copy()
        production.ctl("standby", "stop")
        clone.ctl("standby", "split")
        clone.stop()
        clone.settings["load_definitions"] = exported
        clone.start()

        def paused():
            return {row["name"]: row["value"].get("paused", False) for row in clone.rows("list_parameters")}
        self.assertEqual(paused(), {"d": True, "far": True})
        clone.ctl("delete_shovel", "d")
        clone.ctl("resume_upstream", "far")
        clone.ctl("import_definitions", exported)
        self.assertEqual(paused(), {"d": True, "far": False})

    def test_the_clone_has_a_pair_of_its_own_only_with_another_secret(self):
        sites = self.enterContext(Sites())
        clone = sites.east.node
        self.queue(clone.client(), "q")
        sites.await_copy()
        sites.switchover()  # The clone keeps its queue as the copy, and does so again below.
        sites.await_copy()
        sites.west.node.ctl("standby", "stop")
        clone.ctl("standby", "split")
        clone.restart()
        self.assertIn("Use another secret", clone.attempt("standby", "allow", *sites.west.addresses, "--secret", SECRET).stderr)
        sites.exchange_roles()
        sites.pair("--force", secret_text=SECRET + " of the clone")
        sites.switchover()
        self.publish(sites.west.node, "q", [b"later", LAST])
        sites.await_copy()
        sites.switchover()
        self.assertEqual(self.bodies(clone, "q"), [b"later"])

    def test_static_shovels_wait_for_the_operator(self):
        sites = self.enterContext(Sites(settings=static_shovel(src_queue="in")))
        for name in ("in", "out"):
            self.queue(sites.east.node.client(), name)
        sites.await_copy()
        sites.east.node.ctl("standby", "stop")
        self.home = clone = sites.west.node
        clone.ctl("standby", "split")
        self.await_status(state="paused")
        self.assertIn("internal_static_shovels_paused", clone.attempt("resume_shovel", "s").stderr)
        sites.exchange_roles()
        sites.pair("--force", secret_text=SECRET + " of the clone")
        sites.switchover()  # To a standby of the clone.
        self.home = sites.east.node
        self.await_status(state="paused")
        self.home.ctl("clear_global_parameter", "internal_static_shovels_paused")
        self.await_status(state="running")


if __name__ == "__main__":
    runner.main()
