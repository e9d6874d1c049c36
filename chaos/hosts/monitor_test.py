"""Tests of what warren-chaos measures during a run, and of the checks that use it: ./dev test chaos.monitor"""

import os
import pathlib
import tempfile
import types
import unittest

from chaos.hosts import turns, usage
from chaos.hosts.checks import disk, drift, growth, slowdown, store_files
from chaos.hosts.record import THIS_MACHINE, Record
from chaos.hosts.reports import text
from tests.harness import runner


class UsageTest(unittest.TestCase):
    def setUp(self):
        self.data = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.data / "store").mkdir()
        self.before = usage.measure(os.getpid(), self.data)

    def open(self, name):
        (self.data / name).write_bytes(bytes(1000))
        self.enterContext((self.data / name).open("rb"))

    def added(self):
        now = usage.measure(os.getpid(), self.data)
        return [now[name] - self.before[name] for name in ("files", "store-files", "disk")]

    def test_the_files_of_the_store_are_counted_apart(self):
        self.open("store/000007.sst")
        self.assertEqual(self.added(), [0, 1, 1000])
        self.open("store/MANIFEST-000005")
        self.assertEqual(self.added(), [1, 1, 2000])

    def test_the_cpu_time_is_that_of_the_process(self):
        earliest = sum(os.times()[:2])
        measured = usage.measure(os.getpid(), self.data)["cpu"]
        self.assertTrue(earliest - 1e-6 <= measured <= sum(os.times()[:2]) + 1e-6)

    def test_the_speed_of_the_machine_is_measured(self):
        measured = usage.measure_machine()
        self.assertEqual(sorted(measured), ["cpu", "stolen", "sync"])
        self.assertGreater(measured["sync"], 0)

    def test_a_deleted_file_of_the_store_that_stays_open_is_a_leak(self):
        self.open("store/000007.sst")
        (self.data / "store/000007.sst").unlink()
        self.assertEqual(self.added(), [1, 0, 0])


class ResourceChecksTest(unittest.TestCase):
    def setUp(self):
        self.trial = types.SimpleNamespace(record=Record())
        self.trial.record.now = lambda: 100

    def sample(self, node, name, amount_at):
        self.trial.record.resources[node, name] = [(moment, amount_at(moment)) for moment in range(101)]

    def test_open_files_that_grow_are_found(self):
        self.sample("n0", "files", lambda moment: 50 + moment)
        self.assertEqual(growth.measure(self.trial), (40, ["files of n0: from 100 to 140"]))

    def test_the_store_is_judged_by_its_peak(self):
        self.sample("n0", "files", lambda _: 80)
        self.sample("n0", "store-files", lambda _: 5)
        self.sample("n1", "store-files", lambda moment: 1 + moment // 3)
        self.sample("n1", "disk", lambda moment: 2**20 + (moment == 7))
        self.assertEqual(growth.measure(self.trial)[0], 0)
        self.assertEqual(store_files.measure(self.trial), (34, ["n1 after 100 s"]))
        self.assertEqual(disk.measure(self.trial), (2, ["n1 after 7 s"]))

    def test_an_expectation_fails_if_nothing_was_measured(self):
        for check in (growth, disk, store_files):
            measured, _ = check.measure(self.trial)
            self.assertEqual((check.BOUND.show(measured), check.BOUND.holds(measured, 10)), ("not measured", False))


class DriftTest(unittest.TestCase):
    def percent(self, waits):
        return self.measure(waits, {})[0]

    def measure(self, waits, amounts):
        """The run has 1,000 messages per second. `amounts` is {(source, name): function of the time}."""
        record = Record()
        record.waits, record.confirms = waits, [500] * len(waits)
        for key, amount_at in amounts.items():
            record.resources[key] = [(moment, amount_at(moment)) for moment in range(101)]
        return drift.measure(types.SimpleNamespace(record=record))

    def test_the_details_show_whether_the_nodes_or_the_machine_became_slower(self):
        self.assertEqual(self.measure([0.01] * 160 + [0.03] * 40, {
            ("n0", "cpu"): lambda moment: 0.1 * moment + 0.2 * max(moment - 80, 0),
            ("n1", "cpu"): lambda moment: 0.1 * moment,
            (THIS_MACHINE, "cpu"): lambda moment: 0.05 * moment,
            (THIS_MACHINE, "sync"): lambda moment: 0.001 if moment < 80 else 0.004,
            (THIS_MACHINE, "stolen"): lambda moment: 0.25 * max(moment - 80, 0),
        }), (200, ["from 10 to 30 ms",
                   "CPU time of all nodes per message: from 200 to 400 µs",
                   "CPU time of the clients per message: from 50 to 50 µs",
                   "a sync of this machine's disk: from 1.0 to 4.0 ms",
                   "CPU time taken by the hypervisor: from 0.0 to 25.0 %"]))

    def test_a_restart_does_not_make_the_cpu_time_negative(self):
        self.assertEqual(self.measure([0.01] * 200, {("n0", "cpu"): lambda moment: 0.1 * (moment % 90)})[1][1],
                         "CPU time of all nodes per message: from 100 to 95 µs")

    def test_growing_waits_are_measured(self):
        self.assertEqual(self.percent([0.01] * 80 + [0.03] * 20), 200)

    def test_single_waits_and_times_without_confirms_are_ignored(self):
        self.assertEqual(self.percent([0.01] * 99 + [1.0] + [0] * 50), 0)

    def test_very_short_waits_are_equal(self):
        self.assertEqual(self.percent([0.001] * 80 + [0.004] * 20), 0)


class SlowdownTest(unittest.TestCase):
    def measure(self, rounds):
        return slowdown.measure(types.SimpleNamespace(rounds=[turns.Round(*each) for each in rounds]))

    def test_an_old_cluster_that_is_slower_is_found_on_a_machine_that_changes(self):
        self.assertEqual(self.measure([(0.02, 0.01), (0.04, 0.02), (0.4, 0.2)]),
                         (100, ["40 ms on the old cluster and 20 ms on a fresh one, in 3 rounds"]))

    def test_a_machine_that_becomes_slower_is_no_slowdown(self):
        self.assertEqual(self.measure([(0.01, 0.01), (0.2, 0.01), (0.2, 0.2)])[0], 0)

    def test_nothing_is_measured_without_a_fresh_cluster(self):
        self.assertEqual(self.measure([]), (None, []))

    def test_the_turns_are_part_of_the_duration(self):
        self.assertEqual([turns.plan(seconds) for seconds in (5, 160, 7200)], [(3, 0), (4, 120), (30, 6900)])

    def test_a_turn_without_confirms_is_slow(self):
        self.assertEqual(Record().longest_waits(range(2)), [0.5, 0.5])

    def test_a_pause_is_no_gap_but_silence_after_it_is_one(self):
        record, clock = Record(), iter([0, 0.1, 0.2, 10, 10.75])
        record.now = lambda: next(clock)
        record.confirmed("q", 0.01)
        queues = record.publishers_stop()
        record.confirmed("q", 0.01)
        record.publishers_resume(queues)
        record.confirmed("q", 0.75)
        self.assertEqual(record.gaps, [(0.75, 10, "q")])


class ProgressTest(unittest.TestCase):
    def line(self, now):
        record = Record()
        record.now = lambda: now
        record.confirms, record.waits = [10] * 240, [2.0] + [0.03] * 239
        return text.progress("soak", 3600, record)

    def test_the_wait_is_that_of_the_last_minute(self):
        self.assertEqual(self.line(120),
                         "soak: 2 of 60 min; faults 0, acknowledged 2,400; longest wait in the last minute 30 ms")

    def test_a_minute_without_confirms_is_reported(self):
        self.assertEqual(self.line(180), "soak: 3 of 60 min; faults 0, acknowledged 2,400; no confirm in the last minute")


if __name__ == "__main__":
    runner.main()
