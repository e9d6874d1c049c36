"""A standby and a backup of a cluster whose wall clock is set while it runs."""

import contextlib
import os
import pathlib
import struct
import time
import unittest
import unittest.mock

from tests.harness.sites import Sites, clock_environment
from tests.harness.stream_app import StreamApp
from tests.harness.stream_client import KEYS
from tests.harness.waiting import await_that
from tests.standby.clients import QUORUM, STREAM, bodies_of, consume, declare, numbers, publish, take

_HOUR = 3600


def _first_chunk_time(site):
    with contextlib.closing(StreamApp(site.node)) as client:
        assert client.subscribe(0, "s") == 1
        version, fields = client._next(KEYS["deliver"])
        fields.take(9 if version == 2 else 1)
        return struct.unpack_from(">q", fields.take(48), 8)[0] / 1000


class ClockTest(unittest.TestCase):
    def start(self, *sizes, paired):
        """The clocks of east are an hour slow at first, and are then corrected. Its messages last for half an hour."""
        sites = Sites(*sizes, paired=False, streams=True)
        for site, ahead in ((sites.east, -_HOUR), (sites.west, 0)):
            site.use_clock(ahead)
        self.enterContext(sites)
        sites.east.set_clock(0)
        sites.east.node.await_log("node.clock_stepped")
        declare(sites.east, "q", QUORUM | {"x-message-ttl": 1_800_000})
        declare(sites.east, "s", STREAM | {"x-max-age": "30m"})
        for queue in "qs":
            publish(sites.east, queue, numbers(10))
        self.chunk_time = _first_chunk_time(sites.east)
        self.assertAlmostEqual(self.chunk_time, time.time(), delta=600)
        if paired:
            sites.pair()
        return sites

    def expect_all_messages(self, site):
        for queue in "qs":
            publish(site, queue, [b"10"])  # Gives the queue the current time.
        self.assertEqual(bodies_of(take(site, "q")), numbers(11))
        client, frames = consume(site, "s", 11, arguments={"x-stream-offset": "10m"})
        client.close()
        self.assertEqual(bodies_of(frames), numbers(11))
        self.assertEqual(_first_chunk_time(site), self.chunk_time)

    def test_steps_change_neither_the_lag_nor_the_ages_after_a_failover(self):
        sites = self.start(1, 3, paired=True)
        sites.west.set_clock(_HOUR)
        later = (time.time() + _HOUR) * 1e6
        await_that(lambda: (status := sites.west.status())["last_cut_us"] > later and status["is_healthy"],
                   sites.west.status)
        sites.west.set_clock(0)
        await_that(lambda: sites.west.status()["last_cut_us"] < later, sites.west.status)
        sites.east.kill()
        sites.failover()
        self.expect_all_messages(sites.west)

    def test_a_command_keeps_its_timeout_right_after_a_step(self):
        sites = self.start(1, 3, paired=True)
        sites.east.kill()
        sites.west.set_clock(_HOUR)
        sites.west.node.await_log("node.clock_stepped")
        for _ in range(2):  # After two readings, Abseil's clock would extrapolate the wrong time for two seconds.
            sites.west.status()
            time.sleep(0.6)
        sites.west.set_clock(0)
        sites.failover()

    def test_a_backup_has_the_corrected_times_and_a_restore_keeps_the_ages(self):
        sites = self.start(paired=False)
        target = sites.east.node.folder / "backup"
        before = time.time()
        sites.east.node.ctl("backup", target)
        report = sites.west.node.rows("restore", target)
        self.assertAlmostEqual(report["cut_us"] / 1e6, before, delta=600)
        self.expect_all_messages(sites.west)
        declare(sites.west, "appended", QUORUM)
        sites.west.node.ctl("restore", target, "--queue", "q", "--as", "appended", "--append")
        self.assertEqual(bodies_of(take(sites.west, "appended")), numbers(10))

    def test_a_restore_into_a_corrected_cluster_counts_the_time_since_the_backup(self):
        sites = self.start(paired=False)
        target = sites.west.node.folder / "backup"
        declare(sites.west, "brief", QUORUM | {"x-message-ttl": 1_800_000})
        declare(sites.west, "lasting", QUORUM | {"x-message-ttl": 4_500_000})
        for queue in ("brief", "lasting"):
            publish(sites.west, queue, numbers(10))
        sites.west.node.ctl("backup", target)
        sites.east.set_clock(_HOUR)
        await_that(lambda: sites.east.node.log().count("node.clock_stepped") == 2, "the second step")
        sites.east.node.ctl("restore", target)
        for queue in ("brief", "lasting"):
            publish(sites.east, queue, [b"10"])
        self.assertEqual(bodies_of(take(sites.east, "brief")), [b"10"])
        self.assertEqual(bodies_of(take(sites.east, "lasting")), numbers(11))

    def test_a_step_after_a_backup_is_no_age_in_the_same_cluster(self):
        sites = self.start(paired=False)
        target = sites.west.node.folder / "backup"
        declare(sites.west, "q", QUORUM | {"x-message-ttl": 1_800_000})
        publish(sites.west, "q", numbers(10))
        sites.west.node.ctl("backup", target)
        sites.west.set_clock(_HOUR)
        sites.west.node.await_log("node.clock_stepped")
        declare(sites.west, "appended", QUORUM)
        with unittest.mock.patch.dict(os.environ, clock_environment(sites.west.node)):  # warrenctl runs on that machine.
            sites.west.node.ctl("restore", target, "--queue", "q", "--as", "appended", "--append")
            sites.west.node.ctl("restore", target, "--queue", "q", "--as", "copy")
        for queue in ("appended", "copy"):
            self.assertEqual(bodies_of(take(sites.west, queue)), numbers(10))

    def test_one_start_with_a_clock_that_is_behind_is_no_age(self):
        site = self.start(paired=False).east
        node = site.node
        for ahead in (-24 * _HOUR, 0):
            node.stop()
            site.set_clock(ahead)
            node.start()
        self.expect_all_messages(site)

    def test_a_step_is_no_age_after_the_file_of_the_clock_was_lost(self):
        site = self.start(paired=False).east
        node = site.node
        node.stop()
        pathlib.Path(node.data, "clock").unlink()
        node.start()
        self.expect_all_messages(site)
