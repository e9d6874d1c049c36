"""Tests of the harness: ./dev test harness"""

import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import textwrap
import unittest

from tests.harness import ports, programs, runner
from tests.harness.processes import Group
from tests.harness.waiting import await_that
from tests.harness.warren import Node


class RunnerTest(unittest.TestCase):
    def run_suite(self, classes, *words):
        """Returns the exit code and the output."""
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "suite.py").write_text(
            "import os, pathlib, unittest\nfrom tests.harness import processes, runner, waiting\n"
            f"{textwrap.dedent(classes)}\nrunner.main()\n")
        ended = subprocess.run([sys.executable, "-m", "suite", *words], cwd=self.folder, text=True, check=False,
                               env=os.environ | {"PYTHONPATH": str(programs.ROOT)}, capture_output=True)
        return ended.returncode, ended.stdout + ended.stderr

    def test_every_kind_of_failure_is_counted_and_shown(self):
        code, output = self.run_suite("""
            class Plain(unittest.TestCase):
                def test_passes(self): pass
                def test_skips(self): self.skipTest("the reason")
                def test_fails(self): self.fail("in the test")
                def test_dies(self): os._exit(3)
                def test_subtest(self):
                    with self.subTest(): self.fail("in a subtest")
            class Before(unittest.TestCase):
                @classmethod
                def setUpClass(cls): raise OSError("in the set-up")
                def test_never_runs(self): pass
            class After(unittest.TestCase):
                @classmethod
                def setUpClass(cls): cls.addClassCleanup(int, "in the clean-up")
                def test_passes(self): pass""")
        self.assertEqual((code, output.splitlines()[-1]), (1, "2 passed, 5 failed, 1 skipped"), output)
        for text in ("the reason", "in the test", "status 3", "in a subtest", "in the set-up", "in the clean-up"):
            self.assertIn(text, output)

    def test_tests_run_side_by_side_and_before_the_last_ones(self):
        code, output = self.run_suite("""
            class Last(unittest.TestCase):
                runs_last = True
                def test_finds_both(self): assert os.path.exists("a") and os.path.exists("b")
            class Pair(unittest.TestCase):
                def test_a(self): os.mkdir("a"); waiting.await_that(pathlib.Path("b").exists, "b")
                def test_b(self): waiting.await_that(pathlib.Path("a").exists, "a"); os.mkdir("b")""", "--jobs", "2")
        self.assertEqual(code, 0, output)

    def test_names_select_tests(self):
        suite = """
            class Slow(unittest.TestCase):
                only_if_named = "it is slow"
                def test_fails(self): self.fail()"""
        self.assertEqual([self.run_suite(suite, *words)[0] for words in ([], ["Slow"], ["NoSuchTest"])],
                         [runner.ALL_SKIPPED, 1, 2])

    def test_no_process_outlives_its_test(self):
        self.run_suite("""
            class Careless(unittest.TestCase):
                def test_leaks(self):
                    pathlib.Path("pid").write_text(str(processes.Group(["sleep", "600"]).process.pid))""")
        self.assertRaises(ProcessLookupError, os.kill, int((self.folder / "pid").read_text()), 0)


class PortsTest(unittest.TestCase):
    def test_a_port_stays_reserved(self):
        self.assertFalse(ports.reserve(ports.free_port()))


class GroupTest(unittest.TestCase):
    def test_children_are_found_measured_and_ended(self):
        group = Group(["sh", "-c", "sh -c 'while :; do :; done' & wait"])
        await_that(lambda: group.cpu_seconds() >= 0.05, "the child has used CPU time")
        self.assertGreaterEqual(len(group.pids()), 2)
        self.assertGreater(group.resident_bytes(), 0)
        self.assertTrue(group.stop())
        self.assertEqual(group.pids(), [])

    def test_a_process_that_ignores_sigterm_is_killed(self):
        group = Group(["sh", "-c", "trap '' TERM; while :; do sleep 1; done"])
        await_that(lambda: len(group.pids()) > 1, "the shell ignores the signal")
        self.assertFalse(group.stop(seconds=0.1))
        self.assertEqual(group.pids(), [])


class NodeTest(unittest.TestCase):
    def test_a_node_that_does_not_start_is_reported_with_its_log(self):
        with self.assertRaisesRegex(AssertionError, "(?s)ended with status.*no_such_key"):
            self.enterContext(Node(settings={"no_such_key": 1}))

    def test_a_node_that_ends_by_itself_fails_its_test(self):
        with self.assertRaisesRegex(AssertionError, "ended with status -9"), Node() as node:
            node.group.signal(signal.SIGKILL)
            node.group.process.wait()

    def test_a_missing_program_is_reported(self):
        self.assertRaises(programs.Missing, programs.path, "no-such-program")

    def test_waiting_ends_with_the_last_state(self):
        self.assertRaisesRegex(AssertionError, "the state", await_that, lambda: False, lambda: "the state", seconds=0)


if __name__ == "__main__":
    runner.main()
