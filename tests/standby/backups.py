"""Backups that are taken from the standby."""

import concurrent.futures
import contextlib
import datetime
import os
import random
import signal
import threading
import time

from tests.harness.sites import Sites
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Node
from tests.standby.clients import QUORUM, STREAM, bodies_of, consume, declare, numbers, publish, set_policy, take
from tests.standby.losses import restore_directory, save_directory
from tests.warrenctl.backup import _Test, text_of


def move_in_circles(node, ends):
    """Moves messages from "left" to "right" and back. Each is confirmed there before it is acknowledged here."""
    with contextlib.closing(node.client()) as client:
        client.ask("confirm.select", {})
        while not ends.wait(0.005):
            source, target = random.sample(["left", "right"], 2)
            if (got := client.ask("basic.get", {"queue": source})).name == "basic.get-ok":
                client.publish("", target, got.body, **{"delivery-mode": 2})
                assert client.next(TIMEOUT).name == "basic.ack"
                client.say("basic.ack", {"delivery-tag": got.fields["delivery-tag"]})


class BackupOfStandbyTest(_Test):
    def setUp(self):
        super().setUp()
        self.sites = self.enterContext(Sites())
        self.east, self.west = self.sites.east, self.sites.west

    def await_cut(self, node):
        """A standby takes no messages, so the active site keeps the backup busy."""
        return super().await_cut(self.east.node)

    def test_a_standby_that_was_split_off_needs_a_target_of_its_own(self):
        clone = self.west.node
        declare(self.east, "q", QUORUM)
        self.sites.await_copy()
        clone.ctl("backup", self.target)
        self.east.node.ctl("standby", "stop")
        clone.ctl("standby", "split")
        self.assertIsNone(clone.rows("backup_status")["age_seconds"])
        self.assertIn("this one was split off", clone.attempt("backup", self.target).stderr)
        for _ in range(2):
            clone.ctl("backup", clone.folder / "own")

    def test_one_queue_returns_to_the_active_site(self):
        set_policy(self.east, "local", {"standby": False})
        log = [os.urandom(100_000) for _ in range(10)]
        for queue, arguments, bodies in (("q", QUORUM, numbers(10)), ("log", STREAM, log[:5]), ("local", {}, [b"x"])):
            declare(self.east, queue, arguments)
            publish(self.east, queue, bodies)
        self.sites.await_copy()
        self.assertIn("no messages of queue 'local'", self.west.node.attempt("backup", self.target).stderr)
        publish(self.east, "log", log[5:])
        self.sites.await_copy()
        [series] = self.west.node.rows("backup", self.target, "--keep", "1")["series"]
        self.assertGreater(series["reused_bytes"], 400_000)
        self.assertIsNotNone(self.west.node.rows("backup_status")["age_seconds"])
        self.west.node.ctl("clear_global_parameter", "internal_last_backup")
        self.assertIsNone(self.west.node.rows("backup_status")["age_seconds"])

        self.assertIn("exists", self.east.node.ctl("restore", self.target, code=69))  # It is no new cluster.
        for queue in ("q", "log"):
            self.east.node.ctl("delete_queue", queue)
            self.east.node.ctl("restore", self.target, "--queue", queue)
        self.assertEqual(bodies_of(take(self.east, "q")), numbers(10))
        self.assertEqual(bodies_of(consume(self.east, "log", 10, arguments={"x-stream-offset": "first"})[1]), log)
        self.assertEqual(self.west.status()["role"], "standby")

    def test_the_series_of_a_copy_that_is_set_aside_is_kept(self):
        save_directory(self.east.node)
        declare(self.east, "lost", QUORUM)
        publish(self.east, "lost", numbers(10))
        self.sites.await_copy()
        self.west.node.ctl("backup", self.target)
        before = text_of(time.time())
        restore_directory(self.east.node)
        await_that(lambda: self.west.status().get("set_aside"), "the copy is set aside")
        self.sites.await_copy()
        self.west.node.ctl("backup", self.target, "--keep", "1")
        self.east.node.ctl("restore", self.target, "--time", before, "--queue", "lost")
        self.assertEqual(bodies_of(take(self.east, "lost")), numbers(10))

    def test_a_backup_without_the_active_site_has_all_that_a_promotion_keeps(self):
        declare(self.east, "safe", QUORUM)
        set_policy(self.east, "safe", {"standby-confirm": "both"})
        publish(self.east, "safe", numbers(10))
        self.east.kill()
        self.west.node.restart()
        self.west.node.ctl("backup", self.target)
        new = self.enterContext(Node("new"))
        report = new.rows("restore", self.target)
        self.assertEqual(bodies_of(new.client().take_all("safe")), numbers(10))
        self.assertAlmostEqual(report["cut_us"], self.west.status()["last_cut_us"], delta=1e6)

    def test_every_time_of_a_following_backup_has_all_messages_that_workers_move(self):
        for queue in ("left", "right"):
            declare(self.east, queue, QUORUM)
        publish(self.east, "left", numbers(20))
        self.sites.await_copy()
        ends = threading.Event()
        worker = self.enterContext(concurrent.futures.ThreadPoolExecutor(1)).submit(move_in_circles, self.east.node, ends)
        self.addCleanup(ends.set)
        backup = self.start(self.west.node, "backup", self.target, "--follow")
        first, last = (datetime.datetime.fromisoformat(self.await_cut(None)).timestamp() for _ in range(2))
        ends.set()
        worker.result()
        self.stop(backup)
        for number in range(5):
            found = set()
            for queue in ("left", "right"):
                self.east.node.ctl("restore", self.target, "--time", text_of(first + (last - first) * number / 4),
                                   "--queue", queue, "--as", f"{queue}-{number}")
                found |= set(bodies_of(take(self.east, f"{queue}-{number}")))
            self.assertEqual(found, set(numbers(20)))

    def test_a_follower_continues_when_its_site_becomes_the_standby(self):
        for queue, arguments in (("kept", QUORUM), ("log", STREAM)):
            declare(self.east, queue, arguments)
            publish(self.east, queue, numbers(5))
        backup = self.start(self.east.node, "backup", self.target, "--follow")
        self.await_cut(None)
        self.sites.await_copy()
        self.sites.switchover()
        declare(self.west, "later")
        publish(self.west, "later", [b"m"])

        def is_stored():
            publish(self.west, "tick", [b""])  # An idle backup rarely writes.
            planned = self.west.node.attempt("restore", self.target, "--queue", "later", "--as", "copy", "--dry-run")
            return ": 1 messages" in planned.stdout or backup.process.poll() is not None
        await_that(is_stored, self.output)
        self.stop(backup)
        for queue in ("kept", "log"):
            self.west.node.ctl("restore", self.target, "--queue", queue, "--as", f"{queue}-copy")
            _, frames = consume(self.west, f"{queue}-copy", 5, arguments={"x-stream-offset": 0} if queue == "log" else {})
            self.assertEqual(bodies_of(frames), numbers(5))


class IncompleteBackupOfStandbyTest(_Test):
    def test_a_follower_names_a_queue_that_becomes_incomplete_and_fails(self):
        sites = self.enterContext(Sites(east=3))
        east, west = sites.east.node, sites.west.node
        home = sites.east["east3"]
        home.client().ask("queue.declare", {"queue": "q", "durable": True})
        declare(sites.east, "tick")
        sites.await_copy()
        backup = self.start(west, "backup", self.target, "--follow")
        self.await_cut(east)
        home.kill()
        west.restart()  # The first round of a connection waits only briefly for a queue.
        await_that(lambda: "continues without queue 'q'" in self.output(), self.output)
        backup.signal(signal.SIGTERM)
        self.assertEqual(backup.process.wait(TIMEOUT), 69, self.output())
        self.assertIn("lacks messages of queue 'q'", self.output())
        self.assertIn("no series ends with all queues", west.ctl("verify_backup", self.target, "--max-age", "1h", code=69))
