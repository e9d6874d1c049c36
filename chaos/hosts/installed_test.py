"""Runs cases with the files of the package warren-chaos, outside of the repository: ./dev test chaos.hosts"""

import os
import pathlib
import subprocess
import tempfile
import unittest

from tests.harness import programs, runner

CASES = ("a_majority_is_lost_for_good", "the_last_node_starts_alone", "wall_clocks_jump", "pause_minority_on_blocked",
         "a_lost_member_is_replaced", "a_classic_queue_is_down_with_its_node", "a_wall_clock_is_set_back",
         "provisional_definitions_are_healed", "a_node_that_lost_its_data_comes_back", "fenced_before_the_others_act")


class Installed(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run([programs.ROOT / "deploy" / "debian" / "lay_out_chaos.sh",
                        os.path.dirname(programs.path("warrend")), self.root], check=True)
        for name in ("warrend", "warrenctl"):
            (self.root / "usr" / "bin" / name).symlink_to(programs.path(name))

    def chaos(self, *words):
        environment = {"PATH": f"{self.root}/usr/bin:{os.environ['PATH']}", "TMPDIR": str(self.root)}
        ended = subprocess.run(["warren-chaos", *words], cwd=self.root, env=environment, text=True, check=False,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(ended.returncode, 0, ended.stdout)
        return ended.stdout

    def play(self, case):
        output = self.chaos("run", case, "--report", "report")
        if output.startswith("skipped: "):
            self.skipTest(output.removeprefix("skipped: ").strip())
        self.assertIn(f"{case}: ok", output)


class CaseTest(Installed):
    def test_scenarios_and_their_parts_are_listed(self):
        listed = self.chaos("list").split()
        self.assertLessEqual({"smoke", "partition", "work", "lost"}, set(listed))

    def test_streams(self):
        self.assertIn("streams: ok", self.chaos("run", "streams", "--for", "2s"))


for _case in CASES:
    setattr(CaseTest, f"test_{_case}", lambda self, case=_case: self.play(case))


class BusyCaseTest(Installed):
    runs_last = True  # The case keeps the nodes busy, and measures how fast they answer.

    def test_a_message_that_is_hard_to_route(self):
        self.play("a_message_that_is_hard_to_route")


if __name__ == "__main__":
    runner.main(jobs=4)
