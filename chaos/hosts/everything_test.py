"""Tests the parts of `everything` that need no cluster: its table of commands, its plan and its rules."""

import pathlib
import random
import subprocess
import sys
import tempfile
import time
import unittest

from chaos.hosts import scenario, selection
from chaos.hosts.everything import commands, judge, plan
from chaos.hosts.everything.history import History
from chaos.hosts.everything.installation import Settings
from chaos.hosts.everything.operator import ACTIONS
from tests.harness import programs


class CommandsTest(unittest.TestCase):
    def setUp(self):
        self.help = subprocess.run([programs.path("warrenctl"), "help"], capture_output=True, text=True, check=True).stdout

    def test_each_command_that_changes_something_is_drawn_or_exempt(self):
        self.assertEqual(commands.undrawn(self.help), [], "add an action to everything/commands.py, or a reason to EXEMPT")

    def test_a_new_command_is_noticed_unless_it_only_reads(self):
        self.assertEqual(commands.undrawn("  split_queue  Split a queue\n  list_splits  List the splits\n"), ["split_queue"])

    def test_the_actions_name_only_existing_commands(self):
        """An action with an unknown command is left out of a run."""
        named = {command for each in ACTIONS.values() for command in each.commands} | commands.EXEMPT.keys()
        self.assertEqual(named - commands.summaries(self.help).keys(), set())


def _rounds(seed, count):
    generator, pairs, steps = random.Random(seed), plan.Pairs(list(ACTIONS.values())), []
    for number in range(count):
        steps.append(plan.draw_round(number, generator, list(ACTIONS.values()), pairs, "loss" if number else "upgrade"))
        pairs.add([(step.action, step.at, step.at + ACTIONS[step.action].lasts) for step in steps[-1]])
    return steps, pairs


class PlanTest(unittest.TestCase):
    def test_an_action_meets_a_fault_until_ten_seconds_after_its_end(self):
        pairs = plan.Pairs(list(ACTIONS.values()))
        pairs.add([("purge", 0, 1), ("kill", 2, 4), ("drain", 13, 14), ("heal", 15, 16)])
        self.assertEqual(pairs.met, {("kill", "drain")})

    def test_twenty_rounds_have_every_action_and_most_pairs_and_at_most_one_loss_each(self):
        rounds, pairs = _rounds(1, 20)
        self.assertEqual({step.action for steps in rounds for step in steps}, ACTIONS.keys())
        self.assertGreater(pairs.percent, 60)
        self.assertEqual(max(sum(ACTIONS[step.action].kind == "loss" for step in steps) for steps in rounds), 1)

    def test_losses_and_long_faults_take_turns(self):
        steps = [step for each in _rounds(1, 40)[0] for step in each]  # Enough for seven of each.
        for rare in ([step.action for step in steps if ACTIONS[step.action].kind == "loss"],
                     [step.action for step in steps if step.manner == "long"]):
            self.assertEqual(len(set(rare[:7])), 7)

    def test_a_scenario_file_has_the_same_steps_and_its_mistakes_are_named(self):
        steps, settings = _rounds(2, 1)[0][0], Settings([4, 3], 32, "autoheal", True)
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "steps.toml")
            path.write_text(plan.to_text(settings, steps))
            self.assertEqual(plan.read(path), (settings, steps))
            self.assertTrue(selection.select(str(path))[0].has_seed)
            path.write_text(plan.to_text(settings, [plan.Step(1, 0, "kil", "plain", 1)]))
            with self.assertRaisesRegex(scenario.Invalid, "did you mean 'kill'"):
                plan.read(path)

    def test_shortening_keeps_only_the_steps_of_the_failure(self):
        steps = [step for each in _rounds(3, 3)[0] for step in each]
        for needed in ([steps[-30], steps[-3]], [steps[5], steps[-3]]):
            self.assertEqual(plan.shorten(steps, lambda fewer, needed=needed: set(needed) <= set(fewer)), needed)
        self.assertEqual(plan.shorten(steps, lambda _: None), steps)


class RulesTest(unittest.TestCase):
    def setUp(self):
        self.history = History()
        self.history.round_began -= 1

    def confirm(self, queue):
        stream = self.history.open_stream(queue, queue)
        self.history.publish(stream)
        self.history.confirm(stream, 0, True, 0)
        return stream

    def broken(self, **discarded):
        rows = [{"name": name, "state": "counted", "in": 1, "out": 1, "present": 0, "discarded": count}
                for name, count in discarded.items()]
        judge.judge_messages(self.history, {}, {"queues": rows})
        return {check: len(texts) for check, texts in self.history.problems.items() if texts}

    def test_an_excuse_covers_only_its_queues_and_its_time(self):
        excuse = self.history.excuse("removed", ["scratch"])
        self.confirm("scratch")
        self.confirm("orders")
        excuse.end()
        while time.time() <= excuse.until:
            pass
        self.confirm("scratch")
        self.history.receive(self.confirm("archive"), 0, 1)
        self.assertEqual(self.broken(), {"lost": 2})
        self.assertEqual(self.history.excused, {"removed": 1})

    def test_the_balance_must_count_what_a_length_limit_drops(self):
        self.confirm("prices")
        self.assertEqual(self.broken(prices=1), {})
        self.assertEqual(self.broken(prices=0), {"lost": 1})

    def test_a_backlog_has_no_message_twice_unless_a_command_has_announced_it(self):
        stream = self.confirm("archive")
        for _ in range(2):
            self.history.receive(stream, 0, 1)
        self.history.may_double = {"archive"}
        self.assertEqual(self.broken(), {})
        self.history.may_double = {"invoices"}
        self.assertEqual(self.broken(), {"duplicated": 1})

    def test_a_purge_without_its_effect_is_a_false_status(self):
        self.history.receive(self.confirm("scratch"), 0, 1)
        self.history.purged["scratch"] = time.time()
        self.assertEqual(self.broken(), {"false_status": 1})

    def test_only_a_queue_that_has_gone_back_may_change_its_order(self):
        self.history.go_back(["clicks"])
        for queue in ("clicks", "orders"):
            self.history.fault("disordered", f"{self.history.open_stream(queue, queue).name(0)} came after message 1")
        self.assertEqual(self.broken(), {"disordered": 1})

    def test_a_command_without_its_effect_is_a_false_status(self):
        self.history.expected_definitions = {"kept": (True, "a"), "missing": (True, "b"), "left": (False, "c")}
        judge.judge_definitions(self.history, {"users": ["kept", "left"]})
        self.assertEqual([text[1] for text in self.history.problems["false_status"]], ["b", "c"])

    def test_a_claim_is_false_after_a_minute_without_progress(self):
        claim = judge.Claim("test", "all is well")
        looks = ((True, 0, 100), (True, 0, 150), (False, 0, 155), (True, 0, 170), (True, 200, 240), (True, 200, 261))
        self.assertEqual([bool(claim.judge(holds, {"q": at}, now)) for holds, at, now in looks], [False] * 5 + [True])


if __name__ == "__main__":
    programs.use(sys.argv.pop(1))
    unittest.main()
