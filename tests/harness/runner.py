"""Runs tests of `unittest` side by side.

Each test runs in a process of its own. The tests of a class with setUpClass() share one, in the order of their names.
Processes start in the order of the modules and their classes, so slow tests should come first. Attributes of a class:

  runs_last = True         its tests start when all others have ended
  only_if_named = "WHY"    its tests are skipped unless the command line selects them
"""

import argparse
import json
import multiprocessing
import multiprocessing.connection
import os
import signal
import sys
import tempfile
import time
import unittest

from tests.harness import processes, programs
from tests.harness.warren import Node

ALL_SKIPPED = 77  # The exit code, for SKIP_RETURN_CODE of ctest.
# Dozens of nodes share the cores. With the default of 1, a node that waits a quarter of a second for its turn loses its
# leaders, and after a second its clients. The simulators and warren-chaos test the default.
TIMEOUT_FACTOR = 4
# They also share the disk, and the default reserve takes 357 MiB for each. The tests of full disks use the default.
DISK_RESERVE = 0


def add_options(parser, jobs=None):
    programs.add_option(parser)
    # The tests mostly wait.
    parser.add_argument("--jobs", type=int, default=jobs or min(4 * len(os.sched_getaffinity(0)), 16), metavar="N",
                        help="number of tests that run at the same time (default: %(default)s)")


def main(*modules, jobs=None):
    """Runs the tests in these modules, or in the main module, as the command line says. Exits with the result."""
    program = sys.modules["__main__"]
    parser = argparse.ArgumentParser(prog=f"python3 -m {program.__spec__.name.removesuffix('.__main__')}"
                                     if program.__spec__ else None, description=program.__doc__)
    add_options(parser, jobs)
    parser.add_argument("names", nargs="*", metavar="NAME", help="run only tests whose Class.method contains this text")
    options = parser.parse_intermixed_args()
    tests = [test for module in modules or [program] for each in vars(module).values()
             if isinstance(each, type) and issubclass(each, unittest.TestCase) and each.__module__ == module.__name__
             for test in unittest.defaultTestLoader.loadTestsFromTestCase(each)]
    for name in options.names:
        if not any(name in _name(test) for test in tests):
            parser.error(f"no test has '{name}' in its name")
    if options.names:
        tests = [test for test in tests if any(name in _name(test) for name in options.names)]
    else:
        for each in {type(test) for test in tests if hasattr(test, "only_if_named")}:
            unittest.skip(f"{each.only_if_named}; to run it, name {each.__name__}")(each)
    sys.exit(run(tests, options.jobs))


def run(tests, jobs):
    """Prints a line for each test, then the failures and the totals. Returns the exit code."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    outcomes = []
    for is_last in (False, True):
        batches = {}
        for number, test in enumerate(tests):
            if getattr(test, "runs_last", False) == is_last:
                shares = type(test).setUpClass.__func__ is not unittest.TestCase.setUpClass.__func__
                batches.setdefault(type(test) if shares else number, []).append(test)
        outcomes += _run_batches(list(batches.values()), max(jobs, 1))
    for verdict, name, _, details in outcomes:
        if verdict == "FAILED":
            print(f"\n======== FAILED {name}\n{details}")
    passed, failed, skipped = (sum(each[0] == verdict for each in outcomes) for verdict in ("ok", "FAILED", "skipped"))
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    if failed or not outcomes:
        return 1
    return 0 if passed else ALL_SKIPPED


def _run_batches(waiting, jobs):
    running, outcomes = {}, []
    try:
        while waiting or running:
            while waiting and len(running) < jobs:
                batch = _Batch(waiting.pop(0))
                running[batch.process.sentinel] = batch
            for ended in multiprocessing.connection.wait(running):
                outcomes += running.pop(ended).finish()
    finally:
        for batch in running.values():
            batch.process.terminate()
    return outcomes


class _Batch:
    """Tests that run in one process."""

    def __init__(self, tests):
        self._tests = tests
        self._output, self._outcomes = (tempfile.TemporaryFile("w+", errors="replace") for _ in range(2))
        self.process = multiprocessing.get_context("fork").Process(target=self._run)
        self.process.start()

    def _run(self):
        for stream in (sys.stdout, sys.stderr):
            os.dup2(self._output.fileno(), stream.fileno())
        Node.timeout_factor, Node.disk_reserve = TIMEOUT_FACTOR, DISK_RESERVE
        with tempfile.TemporaryDirectory(prefix="warren-", ignore_cleanup_errors=True) as tempfile.tempdir:
            try:
                unittest.TestSuite(self._tests).run(_Result(self._outcomes)).stopTestRun()
            finally:
                processes.kill_all()

    def finish(self):
        """Prints and returns (verdict, name, seconds, details) for each test."""
        self.process.join()
        with self._output, self._outcomes:
            self._output.seek(0)
            self._outcomes.seek(0)
            output, outcomes = self._output.read(), [json.loads(line) for line in self._outcomes]
        if self.process.exitcode != 0:
            test = self._tests[min(len(outcomes), len(self._tests) - 1)]
            outcomes.append(["FAILED", _name(test), 0, f"its process ended with status {self.process.exitcode}"])
        for verdict, name, seconds, details in outcomes:
            print(f"{verdict:7} {seconds:5.1f} s  {name}" + (f": {details}" if verdict == "skipped" else ""))
        print(output, end="", flush=True)
        return outcomes


class _Result(unittest.TestResult):
    """Writes a line of JSON for each test, and for each failure or skip in the set-up or clean-up of a class."""

    def __init__(self, file):
        super().__init__()
        self._file, self._began = file, time.monotonic()

    def startTest(self, test):
        self._write(None)
        self._began = time.monotonic()

    def stopTest(self, test):
        self._write(test)

    def _write(self, test):
        """`test` is None between tests."""
        def line(verdict, about, details):
            seconds = time.monotonic() - self._began
            print(json.dumps([verdict, _name(about), seconds, details]), file=self._file, flush=True)

        problems = self.errors + self.failures + [(each, "it was expected to fail") for each in self.unexpectedSuccesses]
        if problems:
            line("FAILED", test or problems[0][0],
                 "\n".join(text if each is test else f"{each}\n{text}" for each, text in problems))
        elif test and all(each is not test for each, _ in self.skipped):
            line("ok", test, "")
        for each, why in self.skipped:
            line("skipped", each, why)
        self.errors, self.failures, self.unexpectedSuccesses, self.skipped = [], [], [], []

    def stopTestRun(self):
        self._write(None)


def _name(test):
    """Returns Class.method, or the description of a subtest or of a failed setUpClass()."""
    return test.id().removeprefix(f"{type(test).__module__}.")
