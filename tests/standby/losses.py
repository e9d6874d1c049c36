"""An active site that has gone backwards: what its standby, a rejoin and a backup keep."""

import json
import os
import pathlib
import shutil
import unittest

from tests.harness.sites import Sites
from tests.harness.waiting import await_that
from tests.harness.warren import Node
from tests.interfaces.answers import samples
from tests.standby.availability import stop_home_of
from tests.standby.clients import (QUORUM, STREAM, ask, bodies_of, consume, declare, lengths, numbers, publish,
                                   set_policy, table, take)
from tests.standby.link import Link
from tests.standby.promotions import PairTest
from tests.warrenctl import backup

OLD, NEW = numbers(100, 120), numbers(200, 240)


def save_directory(node):
    node.stop()
    shutil.copytree(node.data, node.folder / "saved-data", ignore=shutil.ignore_patterns("*.sock"))
    node.start()


def restore_directory(node, has_peers=False):
    node.kill()
    node.wipe()
    (node.folder / "saved-data").rename(node.data)
    if has_peers:  # They refuse the first start, which has the incarnation of the killed process.
        node.launch()
        node.await_log("node.started")
        node.kill()
    node.start()


def publish_singly(node, queue, bodies):
    """Gives each message an entry of its own, so that the number of messages decides which log is longer."""
    client = node.client()
    ask(client, "confirm.select", {})
    for body in bodies:
        client.publish("", queue, body, **{"delivery-mode": 2})
        assert client.next().name == "basic.ack"
    client.close()


def read_stream(site, stream):
    publish(site, stream, [b"end"])
    client, frames = consume(site, stream, 1, arguments={"x-stream-offset": "first"})
    while frames[-1].body != b"end":
        frames.append(client.next())
    client.close()
    return bodies_of(frames[:-1])


def compared_copies(site):
    """Returns the cause, the state and the number of messages of each copy that was set aside, by its name."""
    def look():
        copies = site.status().get("set_aside", [])
        return all("messages" in each for each in copies) and [copies]
    return {each["name"]: (each["cause"], each["state"], each["messages"])
            for each in await_that(look, lambda: f"the copies are compared: {site.status()}")[0]}


class SetAsideTest(PairTest):
    def test_a_restored_directory_costs_no_confirmed_message(self):
        sites = self.start()
        east, west = sites.east, sites.west
        for queue, arguments in (("classic", {}), ("stream", STREAM), ("untouched", QUORUM)):
            declare(east, queue, arguments)
            publish(east, queue, numbers(10))
        set_policy(east, "q", {"standby-confirm": "both"})
        save_directory(east.node)
        declare(east, "later", QUORUM)
        for queue in ("q", "classic", "stream", "later"):
            publish_singly(east.node, queue, OLD)
        sites.await_copy()
        west.kill()
        restore_directory(east.node)
        for queue in ("classic", "stream"):  # These logs pass the positions of their copies.
            publish_singly(east.node, queue, NEW)
        west.start()
        publish(east, "q", [b"new"])
        sites.await_copy()
        copies = compared_copies(west)

        east.kill()
        west.node.restart()
        sites.failover()
        self.assertEqual(bodies_of(take(west, "q")), [*numbers(10), b"new"])
        rewound = ("rewound", "lacking", len(OLD))
        self.assertEqual(copies, {"q": rewound, "classic": rewound, "stream": rewound,
                                  "later": ("lost", "lacking", len(OLD))})
        west.node.ctl("standby", "discard", "q", "--dry-run")
        west.node.ctl("standby", "return", "--all")
        self.assertEqual(west.status()["set_aside"], [])
        for queue in ("q", "later"):
            self.assertEqual(bodies_of(take(west, queue)), OLD)
        self.assertEqual(bodies_of(take(west, "classic")), [*numbers(10), *NEW, *OLD])
        self.assertEqual(read_stream(west, "stream"), [*numbers(10), *NEW, *OLD])

    def test_the_copies_of_a_wiped_node_wait_for_an_operator(self):
        sites = self.start(3, 1, management=True, metrics=True)
        east, west, home = sites.east, sites.west, sites.east["east3"]
        client = home.client()
        for queue in ("returned", "discarded", "purged", "deleted"):
            ask(client, "queue.declare", {"queue": queue, "durable": True})
            publish(east, queue, OLD)
        sites.await_copy()
        ask(client, "queue.purge", {"queue": "purged"})
        ask(client, "queue.delete", {"queue": "deleted"})
        await_that(lambda: lengths(west) == {"q": 10, "returned": 20, "discarded": 20, "purged": 0},
                   "the standby has applied the removals")
        east.await_votes()
        home.kill()
        home.wipe()
        home.start()
        await_that(lambda: lengths(east).get("returned") == 0, "the queues are created again")
        publish(east, "returned", [b"new"])
        sites.await_copy()
        lost = ("lost", "lacking", len(OLD))
        self.assertEqual(compared_copies(west), {"returned": lost, "discarded": lost})
        east.await_status(peer_set_aside=2)
        for site in (east, west):
            self.assertIn("aside", site.node.attempt("doctor").stdout)
        self.assertEqual(samples([west.node], "/metrics")["warren_standby_set_aside_copies"], [({}, 2)])
        self.assertIn("run the command there", east.node.ctl("standby", "return", "--all", code=69))
        self.assertIn("only while it is paired", east.node.attempt("standby", "stop", "--dry-run").stderr)
        self.assertIn("First return them", west.node.ctl("standby", "split", code=69))

        west.node.ctl("standby", "return", "returned", "--dry-run")
        west.node.ctl("standby", "return", "returned")
        self.assertEqual(bodies_of(take(east, "returned")), [b"new", *OLD])
        sites.await_copy()
        sites.switchover()
        self.assertIn("standby return", str(west.node.api("DELETE", "/vhosts/warren-set-aside")))
        [copy] = west.status()["set_aside"]
        self.assertEqual(west.node.api("DELETE", f"/standby/set-aside/{copy['id']}")[0], 204)
        self.assertEqual(west.status()["set_aside"], [])
        self.assertEqual(take(west, "discarded"), [])

    def test_a_return_displaces_no_message(self):
        sites = self.start()
        east, west = sites.east, sites.west
        declare(east, "short", {"x-max-length": len(OLD)})
        save_directory(east.node)
        publish(east, "short", OLD)
        sites.await_copy()
        restore_directory(east.node)
        publish(east, "short", NEW[:15])
        sites.await_copy()
        self.assertIn("it is full", west.node.attempt("standby", "return", "short").stderr)
        self.assertEqual(bodies_of(take(east, "short")), [*NEW[:15], *OLD[:5]])
        west.node.ctl("standby", "return", "short")
        self.assertEqual(bodies_of(take(east, "short")), OLD[5:])

    def test_returned_messages_of_a_stream_keep_their_filter_values(self):
        sites = self.start()
        east = sites.east
        declare(east, "stream", STREAM)
        save_directory(east.node)
        red = table({"x-stream-filter-value": "red"})
        publish(east, "stream", [b"old"], headers=red)
        sites.await_copy()
        restore_directory(east.node)
        sites.await_copy()
        sites.west.node.ctl("standby", "return", "stream")
        publish(east, "stream", [b"new"], headers=red)
        _, frames = consume(east, "stream", 1, arguments={"x-stream-offset": "first", "x-stream-filter": "red"})
        self.assertEqual(bodies_of(frames), [b"old"])

    def test_many_copies_return_in_the_order_of_each_queue(self):
        sites = self.start(3, 1)
        east, west, home = sites.east, sites.west, sites.east["east3"]
        others = [f"other-{number}" for number in range(20)]
        large = [body.ljust(50_000) for body in OLD * 10]  # Several pages, which a small copy could overtake.
        for contents in ({**dict.fromkeys(others, OLD), "twice": large, "full": OLD}, {"twice": NEW, "full": [b"new"]}):
            client = home.client()
            for queue, bodies in contents.items():
                ask(client, "queue.declare", {"queue": queue, "durable": True})
                publish(east, queue, bodies)
            sites.await_copy()
            east.await_votes()
            home.kill()
            home.wipe()
            home.start()
            await_that(lambda: lengths(east).get("twice") == 0, "the queues are created again")
            sites.await_copy()
            compared_copies(west)
        set_policy(east, "full", {"max-length": 10})
        sites.await_copy()

        large_copy = min(int(each["id"]) for each in west.status()["set_aside"] if each["name"] == "twice")
        errors = west.node.ctl("standby", "return", "--all", code=69)
        self.assertRegex(errors, "'full'.*it is full.*\n.*'full'.*an earlier copy comes first")
        self.assertEqual([each["name"] for each in west.status()["set_aside"]], ["full", "full"])
        self.assertEqual([body.strip() for body in bodies_of(take(east, "twice"))], [*OLD * 10, *NEW])
        for queue in others:
            self.assertEqual(bodies_of(take(east, queue)), OLD)
        audit = pathlib.Path(west.node.data, "log-files/audit.log")
        west.node.stop()  # It writes the rest of that file.
        postponed = [json.loads(line) for line in audit.read_text().splitlines() if "RESOURCE_EXHAUSTED" in line]
        self.assertEqual([int(each["details"]["id"]) for each in postponed], [large_copy])

    def test_a_return_leaves_out_what_a_newer_directory_has_brought_back(self):
        sites = self.start()
        east, west, source = sites.east, sites.west, sites.east.node
        newer = source.folder / "newer-data"
        returned = ("returned", "returned-later")  # Before the newer directory is put back.
        declare(east, "returned", QUORUM)
        save_directory(source)
        for queue in ("returned-later", "later", "promoted"):
            declare(east, queue, QUORUM)
        for queue in ("q", "later", "promoted", *returned):
            publish(east, queue, OLD)
        sites.await_copy()
        source.stop()
        shutil.copytree(source.data, newer, ignore=shutil.ignore_patterns("*.sock"))
        restore_directory(source)
        sites.await_copy()
        self.assertEqual(len(compared_copies(west)), 5)
        west.node.ctl("standby", "return", *returned)
        sites.await_copy()
        newer.rename(source.folder / "saved-data")
        restore_directory(source)
        sites.await_copy()
        copies = compared_copies(west)
        for queue in returned:
            with self.subTest(queue):
                self.assertEqual(copies[queue][1], "unknown")
                self.assertIn("cannot know", west.node.attempt("standby", "return", queue).stderr)
                self.assertEqual(bodies_of(take(east, queue)), OLD)
        west.node.ctl("standby", "return", "q", "later")
        sites.await_copy()
        east.kill()
        sites.failover()
        # The promoted site compares the copy again, and deletes it because nothing is lacking. That may come first.
        ended = west.node.attempt("standby", "return", "promoted")
        self.assertTrue(ended.returncode == 0 or "has set no copy 'promoted' aside" in ended.stderr, ended.stderr)
        self.assertEqual([bodies_of(take(west, queue)) for queue in ("q", "later", "promoted")],
                         [[*numbers(10), *OLD], OLD, OLD])

    def test_a_rewound_queue_expires_only_after_the_standby_has_read_it(self):
        sites = self.start(3, 1)
        east, west, home = sites.east, sites.west, sites.east["east3"]
        for queue in ("copied", "excluded"):
            ask(home.client(), "queue.declare", {"queue": queue, "durable": True})
        east.await_votes()
        save_directory(home)
        publish(east, "copied", OLD)
        sites.await_copy()
        west.kill()
        restore_directory(home, has_peers=True)
        set_policy(east, "copied", {"expires": 1})
        set_policy(east, "excluded", {"expires": 1000, "standby": False})
        await_that(lambda: "excluded" not in lengths(east), "the queue without a copy expires")
        west.start()
        sites.await_copy()
        self.assertEqual({name: copy[2] for name, copy in compared_copies(west).items()}, {"copied": len(OLD)})

    def test_a_rewind_that_the_standby_has_not_read_costs_no_copy_and_no_confirm(self):
        sites = self.start(3, 1)
        east, west, restarted, home = sites.east, sites.west, sites.east["east2"], sites.east["east3"]
        ask(restarted.client(), "queue.declare", {"queue": "intact", "durable": True})
        client = home.client()
        for queue in ("rewound", "later", "empty"):
            ask(client, "queue.declare", {"queue": queue, "durable": True})
        arguments = table({**STREAM, "x-initial-cluster-size": 1})
        ask(client, "queue.declare", {"queue": "safe", "durable": True, "arguments": arguments})
        set_policy(east, "safe", {"standby-confirm": "both"})
        east.await_votes()
        save_directory(home)
        for queue in ("intact", "rewound", "later"):
            publish(east, queue, OLD)
        sites.await_copy()
        west.kill()
        restarted.restart()
        publisher = east.node.client()
        ask(publisher, "confirm.select", {})
        publisher.publish("", "safe", b"at no site", **{"delivery-mode": 2})
        consume(east, "safe", 1, arguments={"x-stream-offset": "first"})[0].close()
        restore_directory(home, has_peers=True)
        await_that(lambda: {"rewound": 0, "empty": 0, "intact": len(OLD)}.items() <= lengths(east).items(),
                   "the queues answer")
        client = east.node.client()
        for queue in ("intact", "rewound", "empty"):
            ask(client, "queue.delete", {"queue": queue})
        west.start()
        sites.await_copy()
        with self.subTest("the held confirm of a stream is refused"):
            self.assertEqual(publisher.next().name, "basic.nack")
        self.assertEqual(compared_copies(west), {"rewound": ("missing", "unknown", len(OLD)),
                                                 "later": ("rewound", "lacking", len(OLD))})
        west.node.ctl("standby", "return", "--all", "--force")
        self.assertEqual(bodies_of(take(east, "rewound")), OLD)

    def test_the_cut_does_not_vouch_for_replicas_after_a_recovery_of_the_standby(self):
        sites = self.start(1, 3)
        west = sites.west
        sites.await_copy()
        west.await_votes()
        sites.east.kill()
        for name in ("west2", "west3"):
            west[name].kill()
        await_that(lambda: west.node.attempt("recover_majority", "west2,west3").returncode == 0, "they are down")
        west.node.ctl("recover_majority", "west2,west3", "--for-good")
        self.assertEqual([queue["name"] for queue in sites.failover().get("incomplete_queues", [])], ["q"])

    def test_a_promotion_names_a_copy_whose_directory_was_restored_after_the_cut(self):
        sites = self.start(1, 3, management=True)
        east, west = sites.east, sites.west
        declare(east, "classic")
        sites.await_copy()
        west.await_votes()
        member = west.node.api("GET", "/queues/%2F/classic")[1]["node"]
        home = next(node for node in west.values() if node.member == member)
        save_directory(home)
        publish(east, "classic", OLD)
        sites.await_copy()
        east.kill()
        restore_directory(home, has_peers=True)
        await_that(lambda: "classic\tits nodes were interrupted" in west.node.attempt("standby", "promote").stdout,
                   "the promotion would name the queue")

    def test_a_held_confirm_is_refused_when_its_queue_is_lost(self):
        sites = self.start(3, 1)
        east, home = sites.east, sites.east["east3"]
        ask(home.client(), "queue.declare", {"queue": "safe", "durable": True})
        set_policy(east, "safe", {"standby-confirm": "both"})
        sites.await_copy()
        east.await_votes()
        sites.west.kill()
        client = east.node.client()
        ask(client, "confirm.select", {})
        client.publish("", "safe", b"at no site", **{"delivery-mode": 2})
        await_that(lambda: lengths(east)["safe"] == 1, "the queue has stored the message")
        home.kill()
        home.wipe()
        home.start()
        sites.west.start()
        sites.await_copy()
        self.assertEqual(client.next().name, "basic.nack")


class UnfinishedCopyTest(unittest.TestCase):
    def start(self):
        sites = self.enterContext(Sites(paired=False, management=True))
        return sites, self.enterContext(Link(sites))

    def test_an_unfinished_first_copy_of_a_lost_queue_can_be_returned(self):
        sites, link = self.start()
        east, west = sites.east, sites.west
        sites.pair()
        save_directory(east.node)
        set_policy(east, "q", {"standby": False})
        declare(east, "q")
        backlog = [os.urandom(100_000) for _ in range(40)]
        publish_singly(east.node, "q", backlog)
        sites.await_copy()
        link.cut_when(lambda: link.bytes > 3_000_000)
        # This policy shortens the window, so the first pieces are stored before the link is cut.
        set_policy(east, "q", {"standby-confirm": "both"})
        await_that(lambda: link.is_cut, "a part of the backlog is copied")
        restore_directory(east.node)
        link.heal()
        sites.await_copy()
        _, state, count = compared_copies(west)["q"]
        self.assertEqual(state, "unknown")
        self.assertIn(count, range(1, len(backlog)))
        self.assertIn("cannot know", west.node.attempt("standby", "return", "q").stderr)
        west.node.ctl("standby", "return", "q", "--force")
        self.assertTrue(bodies_of(take(east, "q")) == backlog[:count])

    def test_a_node_that_is_forgotten_during_the_first_copy_leaves_what_was_copied(self):
        sites = self.enterContext(Sites(3, 1, paired=False, management=True))
        link = self.enterContext(Link(sites))
        east, west = sites.east, sites.west
        sites.pair()
        set_policy(east, "q", {"standby": False})
        declare(east, "q")
        backlog = [os.urandom(100_000) for _ in range(40)]
        publish_singly(east.node, "q", backlog)
        sites.await_copy()
        link.cut_when(lambda: link.bytes > 3_000_000)
        set_policy(east, "q", {"standby-confirm": "both"})  # As above.
        await_that(lambda: link.is_cut, "a part of the backlog is copied")
        lost = stop_home_of(east, "q")
        await_that(lambda: east.node.attempt("forget_cluster_node", lost.member, "--for-good").returncode == 0,
                   "the node is forgotten")
        link.heal()
        await_that(lambda: west.status().get("set_aside"), west.status)
        sites.await_copy()
        cause, _, count = compared_copies(west)["q"]
        self.assertEqual(cause, "lost")
        self.assertIn(count, range(1, len(backlog)))
        west.node.ctl("standby", "return", "q", "--force")
        self.assertTrue(bodies_of(take(east, "q")) == backlog[:count])

    def test_two_rewinds_before_a_comparison_double_nothing(self):
        sites, link = self.start()
        east, west, source = sites.east, sites.west, sites.east.node
        first = {"small": NEW, "large": [os.urandom(100_000) for _ in range(20)]}
        for queue in first:
            declare(east, queue)
        sites.pair()
        save_directory(source)
        oldest = (source.folder / "saved-data").rename(source.folder / "oldest-data")
        for queue, bodies in first.items():
            publish_singly(source, queue, bodies)
        save_directory(source)
        for queue in first:
            publish(east, queue, OLD)
        sites.await_copy()
        link.cut_when(lambda: "large" in [copy["name"] for copy in west.node.api("GET", "/standby")[1]["set_aside"]])
        restore_directory(source)
        await_that(lambda: link.is_cut, "the copies are set aside")
        # The comparison needs a cut, and the cut waits for the large queue.
        most = link.bytes + 1_500_000
        link.cut_when(lambda: link.bytes > most)
        await_that(lambda: link.is_cut, "a part of the new copies is filled")
        oldest.rename(source.folder / "saved-data")
        restore_directory(source)
        link.heal()
        sites.await_copy()
        compared_copies(west)
        west.node.ctl("standby", "return", "--all")
        self.assertEqual(bodies_of(take(east, "small")), [*NEW, *OLD])
        self.assertTrue(bodies_of(take(east, "large")) == [*first["large"], *OLD])

    def test_new_copies_without_room_stop_together(self):
        sites, link = self.start()
        east, west = sites.east, sites.west
        queues = ["a", "b", "c"]
        for queue in queues:
            declare(east, queue)
        sites.pair()
        save_directory(east.node)
        for queue in queues:
            publish(east, queue, OLD)
        sites.await_copy()

        def states():
            return [copy["state"] for copy in west.node.api("GET", "/standby")[1]["set_aside"]]
        link.cut_when(states)
        restore_directory(east.node)
        count = len(await_that(states, "copies are set aside"))
        await_that(lambda: link.is_cut, "no new copy begins")
        west.node.ctl("set_disk_free_limit", "1000000GB")
        await_that(lambda: west.node.attempt("check_alarms").returncode != 0, "the standby has no room")
        link.heal()
        self.assertEqual(await_that(lambda: "no_room" in (now := states()) and now, states), ["no_room"] * count)
        west.node.ctl("set_disk_free_limit", "1MB")
        await_that(lambda: len(states()) == len(queues), states)
        west.node.ctl("standby", "return", "--all")
        self.assertEqual([bodies_of(take(east, queue)) for queue in queues], [OLD] * len(queues))


class RejoinTest(PairTest):
    def rejoin(self, site):
        site.await_status(role="replaced")
        saved = site.node.folder / "saved"
        await_that(lambda: site.node.attempt("standby", "rejoin", saved, "--dry-run").returncode == 0,
                   "the sites have compared their queues")
        result = site.node.attempt("standby", "rejoin", saved)
        self.rejoin_report = f"{result.stdout}{result.stderr}\n{site.node.log()}"
        self.assertEqual(result.returncode, 0, self.rejoin_report)
        return saved

    def test_a_site_that_has_gone_backwards_saves_what_it_has_confirmed_since(self):
        sites = self.start()
        east, west = sites.east, sites.west
        save_directory(east.node)
        publish_singly(east.node, "q", OLD)
        sites.await_copy()
        east.node.group.freeze()
        sites.failover()
        west.kill()
        restore_directory(east.node)
        publish_singly(east.node, "q", NEW)
        west.start()
        saved = self.rejoin(east)
        west.node.ctl("restore", saved, "--append")
        self.assertEqual(bodies_of(take(west, "q")), [*numbers(10), *OLD, *NEW])

    def test_a_false_alarm_doubles_nothing(self):
        sites = self.start()
        east, west = sites.east, sites.west
        declare(east, "stream", STREAM)
        publish(east, "stream", numbers(10))
        sites.await_copy()
        sites.failover()
        for queue in ("q", "stream"):
            publish(west, queue, [b"west"])
        east.await_status(role="replaced")
        sites.failover()
        saved = self.rejoin(west)
        refused = east.node.attempt("restore", saved)
        east.node.ctl("restore", saved, "--append")
        self.assertEqual(bodies_of(take(east, "q")), [*numbers(10), b"west"], self.rejoin_report)
        self.assertEqual(read_stream(east, "stream"), [*numbers(10), b"west"])
        self.assertIn("exists; use --as for another name, or --append", refused.stderr)


class RewoundBackupTest(backup._Test):
    def test_a_following_backup_keeps_its_series_and_begins_a_new_one(self):
        node = self.enterContext(Node())
        backup.publish(node, "q", b"first")
        save_directory(node)
        follower = self.start(node, "backup", self.target, "--follow", "--keep", "1")
        publish_singly(node, "q", OLD)
        before = self.await_cut(node)
        restore_directory(node)
        publish_singly(node, "q", [b"new"])
        self.await_cut(node)
        self.stop(follower)
        node.ctl("restore", self.target, "--queue", "q", "--as", "latest")
        self.assertEqual(backup.bodies(node, "latest"), [b"first", b"new"])
        node.ctl("restore", self.target, "--queue", "q", "--as", "earlier", "--time", before)
        self.assertEqual(backup.bodies(node, "earlier"), [b"first", *OLD])
        self.assertIn("gone backwards after series 1", node.attempt("verify_backup", self.target).stderr)
