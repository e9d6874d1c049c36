"""Shovels from streams, in a cluster that a failover or a restore has returned to an earlier time."""

import re
import time

from tests.harness import runner
from tests.harness.sites import Sites
from tests.harness.waiting import await_that
from tests.links.clusters import one_node
from tests.links.shovels import LAST, ShovelTest
from tests.links.successors import static_shovel


def _await_no_positions(node):
    """The notes of deleted shovels remain."""
    def positions():
        return [row["name"] for row in node.rows("list_global_parameters") if re.search("link_position_.*_0$", row["name"])]
    await_that(lambda: not positions(), positions)


class FirstConsumerTest(ShovelTest):
    """The cluster loses the time in which its shovels have begun to read with their offsets."""

    AMQP10 = {"src_protocol": "amqp10", "src_queue": None, "src_address": "/queues/in"}
    OFFSETS = {"first": "first", "number": 0, "next": "next", "age": "1h", "none": None, "amqp10": "next", "edited": "next",
               "edited-first": "first"}

    def define(self, name, offset, **keys):
        keys |= self.AMQP10 if name == "amqp10" else {}
        self.shovel(self.far.uri, "amqp://", name, dest_queue=name,
                    src_consumer_args=None if offset is None else {"x-stream-offset": offset}, **keys)

    def await_positions(self, offset, count):
        def listed():
            return self.far.ctl("list_stream_tracking", "in")
        await_that(lambda: len(re.findall(rf"warren-link-\w+\s+{offset}\b", listed())) >= count, listed)

    def begin(self, home):
        """The stream has one message. Two shovels have read it with another offset."""
        self.home, self.far = home, one_node(self.enterContext, "far")
        self.queue(self.far.default_client, "in", queue_type="stream")
        self.publish(self.far, "in", [LAST])
        for name, offset in self.OFFSETS.items():
            self.queue(home.client(), name)
            if name.startswith("edited"):
                self.define(name, "last")
                self.assertEqual(self.bodies(home, name), [])
            self.define(name, offset, paused=True)
            self.await_status(name, state="paused")
        await_that(lambda: home.ctl("list_global_parameters").count("read_until") == 2, "the positions are stored")

    def start(self, names):
        for name in names:
            self.define(name, self.OFFSETS.get(name, "next"))
        for name in names:
            self.await_status(name, state="running")

    def move(self, names):
        self.start(names)
        self.publish(self.far, "in", [b"lost"])
        self.await_positions(2, len(names))

    def bodies_until_end(self, name):
        """Without LAST, which some offsets repeat."""
        bodies, client = [], self.home.client()
        while (body := self.get(client, name).body) != b"end":
            bodies += [] if body == LAST else [body]
        return bodies

    def check_that_they_repeat(self, names):
        self.start(names)
        self.publish(self.far, "in", [b"end"])
        self.assertEqual({name: self.bodies_until_end(name) for name in names}, {name: [b"lost"] for name in names})

    def test_a_failover_skips_nothing_and_later_definitions_repeat_nothing(self):
        sites = self.enterContext(Sites(1, 1))
        self.begin(sites.east.node)
        sites.await_copy()
        standby = sites.west.node
        standby.stop()
        names = [*self.OFFSETS, "not-copied"]
        self.move(names)
        sites.east.kill()
        standby.start()
        sites.failover()
        self.home = standby
        self.check_that_they_repeat(names)
        self.await_positions(3, len(names))
        for name in names:
            self.home.ctl("clear_parameter", "shovel", name)
            self.home.ctl("delete_queue", name)  # It would recognise duplicates.
        await_that(lambda: self.home.ctl("list_global_parameters").count("_deleted") == len(names), "the notes are stored")
        self.home.restart()
        self.publish(self.far, "in", [b"backlog", b"end"])
        names.append("new")
        self.start(names)
        self.publish(self.far, "in", [b"end"])
        self.assertEqual({name: self.bodies_until_end(name) for name in names},
                         {name: [b"backlog"] for name in names} | {"new": []})

    def test_a_restore_skips_nothing_even_if_it_is_repeated(self):
        self.begin(one_node(self.enterContext, "near"))
        backup = self.home.folder / "backup"
        self.home.ctl("backup", backup)
        self.move(self.OFFSETS)
        for end, options in enumerate(([], ["--vhost", "/"], []), 3):
            for name in self.OFFSETS:
                self.home.ctl("clear_parameter", "shovel", name)
                self.home.ctl("delete_queue", name)
            _await_no_positions(self.home)
            self.home.ctl("restore", backup, *options)
            self.check_that_they_repeat(self.OFFSETS)
            self.await_positions(end, len(self.OFFSETS))
        before = self.home.ctl("list_global_parameters")
        self.home.ctl("restore", backup)
        self.assertEqual(*(re.findall(r"position_loss.*", each) for each in (before, self.home.ctl("list_global_parameters"))))


class AfterLossTest(ShovelTest):
    """Operators change their shovels after a failover or a restore."""

    def begin(self, home):
        self.home, self.far = home, one_node(self.enterContext, "far")
        self.sent = {}
        for name in ("stream", "other"):
            self.queue(self.far.default_client, name, queue_type="stream")

    def start(self, name, offset="first", stream="stream"):
        """Defines or edits the shovel, and waits until it reads that stream."""
        self.shovel(self.far.uri, "amqp://", name, src_queue=stream, dest_queue=name, src_consumer_args={"x-stream-offset": offset})
        self.await_status(name, state="running", source_queue=stream)

    def pause(self, name):
        self.home.ctl("pause_shovel", name)
        self.await_status(name, state="paused")

    def delete(self, name):
        self.home.ctl("clear_parameter", "shovel", name)
        self.home.ctl("delete_queue", name)  # It would recognise duplicates.

    def send(self, stream, *bodies, readers=1):
        """Publishes, and waits until that many shovels have stored the stream's end as their position."""
        self.publish(self.far, stream, bodies)
        end = self.sent[stream] = self.sent.get(stream, 0) + len(bodies)

        def listed():
            return self.far.ctl("list_stream_tracking", stream)
        await_that(lambda: len(re.findall(rf"warren-link-\w+\s+{end}\b", listed())) >= readers, listed)

    def lose(self, sites, meanwhile):
        sites.await_copy()
        standby = sites.west.node
        standby.stop()
        meanwhile()
        sites.east.kill()
        standby.start()
        sites.failover()
        self.home = standby

    def restore_another_queue(self):
        self.queue(self.home.client(), "unrelated")
        self.home.ctl("backup", self.home.folder / "backup")
        self.home.ctl("delete_queue", "unrelated")
        self.home.ctl("restore", self.home.folder / "backup", "--append")

    def test_an_edit_that_a_failover_has_lost_skips_nothing_if_it_is_made_again(self):
        sites = self.enterContext(Sites(1, 1))
        self.begin(sites.east.node)
        offsets = ("first", "next")

        def edit(stream):
            for offset in offsets:
                self.start(offset, offset, stream)

        def meanwhile():
            edit("other")
            self.send("other", b"lost", readers=2)

        edit("stream")
        self.lose(sites, meanwhile)
        edit("stream")
        self.send("stream", b"old", LAST, readers=2)
        for name in offsets:
            self.assertEqual(self.bodies(self.home, name), [b"old"])
        edit("other")
        self.send("other", LAST, readers=2)
        for name in offsets:
            self.assertEqual(self.bodies(self.home, name), [b"lost"])
            self.delete(name)
        self.send("stream", b"backlog", LAST, readers=0)
        edit("stream")
        for name in offsets:
            self.assertEqual(self.bodies(self.home, name), [b"backlog"])

    def test_an_edit_that_a_restore_has_lost_skips_nothing_if_it_is_made_again(self):
        self.begin(one_node(self.enterContext, "near"))
        self.start("s")
        self.home.ctl("backup", self.home.folder / "backup")
        self.start("s", stream="other")
        self.send("other", b"lost")
        self.delete("s")
        _await_no_positions(self.home)
        self.home.ctl("restore", self.home.folder / "backup")
        self.start("s")
        self.start("s", stream="other")
        self.send("other", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [b"lost"])

    def test_a_lost_edit_of_the_server_skips_nothing_if_it_is_made_again(self):
        self.begin(one_node(self.enterContext, "near"))
        first, second = self.far, one_node(self.enterContext, "second")
        self.queue(second.default_client, "stream", queue_type="stream")
        self.start("s")
        self.home.ctl("backup", self.home.folder / "backup")

        def move(server, *bodies):
            self.far = server
            self.start("s")
            self.publish(server, "stream", [*bodies, LAST])
            return self.bodies(self.home, "s")

        self.assertEqual(move(second, b"lost"), [b"lost"])
        self.delete("s")
        _await_no_positions(self.home)
        self.home.ctl("restore", self.home.folder / "backup")
        self.assertEqual(move(first), [])
        self.assertEqual(move(second), [b"lost"])

    def test_a_lost_return_to_an_earlier_stream_skips_none_of_its_backlog(self):
        sites = self.enterContext(Sites(1, 1))
        self.begin(sites.east.node)
        self.start("s", "next")
        self.send("stream", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [])
        self.start("s", "next", "other")
        self.send("stream", b"backlog", readers=0)
        time.sleep(7)  # Links allow for clocks that differ by five seconds.
        self.lose(sites, lambda: (self.start("s", "next"), self.send("stream", b"lost")))
        self.start("s", "next")
        self.send("stream", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [b"backlog", b"lost"])

    def test_a_restore_after_a_failover_does_not_hide_its_lost_time(self):
        sites = self.enterContext(Sites(1, 1))
        self.begin(sites.east.node)
        self.lose(sites, lambda: (self.start("s", "next"), self.send("stream", b"lost")))
        time.sleep(7)  # Links allow for clocks that differ by five seconds.
        self.restore_another_queue()
        self.start("s", "next")
        self.send("stream", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [b"lost"])

    def test_an_edit_after_a_restore_of_its_destination_skips_nothing(self):
        self.begin(one_node(self.enterContext, "near"))
        self.start("s")
        self.home.ctl("backup", self.home.folder / "backup")
        self.start("s", stream="other")
        self.send("other", b"lost")
        self.start("s")
        self.pause("s")  # Otherwise it may declare the queue again, and the restore has nothing to add.
        self.home.ctl("delete_queue", "s")
        self.home.ctl("restore", self.home.folder / "backup", "--append")
        self.start("s", stream="other")
        self.send("other", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [b"lost"])

    def test_the_lost_site_does_not_advance_a_shovel_that_the_copy_has_lacked(self):
        sites = self.enterContext(Sites(1, 1))
        self.begin(lost := sites.east.node)
        self.lose(sites, lambda: self.start("s"))
        self.start("s")
        self.delete("s")
        self.start("s")
        self.pause("s")
        self.home.group.freeze()  # After a restart, it would distrust its source anyway.
        try:
            lost.start()
            self.send("stream", b"taken")
            lost.kill()
        finally:
            self.home.group.thaw()
        self.start("s")
        self.send("stream", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [b"taken"])

    def test_a_shovel_that_is_deleted_before_its_first_consumer_repeats_only_the_lost_time(self):
        sites = self.enterContext(Sites(1, 1))
        self.begin(sites.east.node)
        self.start("s")
        self.send("stream", b"early")
        self.pause("s")
        await_that(lambda: "is_settled" in self.home.ctl("list_global_parameters"), "the position is stored")
        self.lose(sites, lambda: (self.start("s"), self.send("stream", b"lost")))
        self.await_status("s", state="paused")
        self.delete("s")
        self.start("s")
        self.send("stream", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [b"lost"])

    def test_a_restore_of_another_queue_makes_no_shovel_repeat(self):
        self.begin(one_node(self.enterContext, "near"))
        self.start("s")
        self.send("stream", b"early")
        self.restore_another_queue()
        self.delete("s")
        self.start("s")
        self.send("stream", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [])

    def test_a_static_shovel_repeats_nothing_if_an_edit_is_reverted(self):
        self.begin(one_node(self.enterContext, "near"))
        self.restore_another_queue()
        for stream, body in (("stream", b"1"), ("other", b"2"), ("stream", b"3")):
            self.queue(self.home.client(), "out")
            self.home.stop()
            self.home.settings |= static_shovel(src_uri=self.far.uri, src_queue=stream, src_consumer_args='{"x-stream-offset":"first"}')
            self.home.start()
            self.send(stream, body, LAST)
            self.assertEqual(self.bodies(self.home, "out"), [body])
            self.home.ctl("delete_queue", "out")

    def test_a_failover_skips_nothing_after_the_clock_was_set_back(self):
        sites = Sites(1, 1, paired=False)
        for site, ahead in ((sites.east, 3600), (sites.west, 0)):
            site.use_clock(ahead)
        self.enterContext(sites)
        sites.east.set_clock(0)
        sites.east.node.await_log("node.clock_stepped")
        sites.pair()
        self.begin(sites.east.node)
        self.lose(sites, lambda: (self.start("s", "next"), self.send("stream", b"lost")))
        self.start("s", "next")
        self.send("stream", LAST)
        self.assertEqual(self.bodies(self.home, "s"), [b"lost"])


if __name__ == "__main__":
    runner.main()
