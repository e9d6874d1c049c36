"""Tests that the comparison of balances with the clients' history can fail: ./dev test chaos.balance"""

import contextlib
import copy
import io
import types
import unittest

from chaos.hosts import balance, selection, trial
from chaos.hosts.ledger import Ledger
from chaos.hosts.record import Record
from chaos.hosts.reports import text
from tests.harness import runner


def row(arrivals, departures, fates=(), present=0):
    departures = dict.fromkeys(("acknowledged", "refused", "delivery_limit", "expired", "duplicate"), 0) | departures
    return {"state": "counted", "in": sum(arrivals.values()), "out": sum(departures.values()), "present": present,
            "discarded": 0, "arrivals": {"initial": 0, "published": 0, "dead_letter": 0} | arrivals,
            "departures": departures, "fates": {"dead_lettered": 0, "unknown": 0} | dict(fates)}


class BalanceTest(unittest.TestCase):
    HISTORIES = {"q": balance.History("q", sent=12, stored=10, received=10, deliveries=11),
                 "source": balance.History("dead", sent=5, stored=5, received=5, deliveries=6),
                 "s": balance.History("s", sent=3, stored=3, received=3, deliveries=3)}
    ROWS = {"q": row({"published": 11}, {"acknowledged": 10, "refused": 1}),
            "source": row({"published": 5}, {"expired": 5}, {"dead_lettered": 5}),
            "dead": row({"dead_letter": 6}, {"acknowledged": 6}),
            "s": row({"published": 3}, {}, present=3)}

    def unaccounted(self, **rows):
        count, lines = balance.compare(self.HISTORIES, self.ROWS | rows, {"s"})
        self.assertEqual(count > 0, bool(lines))
        return count

    def test_true_balances_pass(self):
        self.assertEqual(self.unaccounted(), 0)

    def test_each_wrong_arrival_or_departure_is_found(self):
        for queue, true in self.ROWS.items():
            for group in ("arrivals", "departures"):
                for name in true[group]:
                    wrong = copy.deepcopy(true)
                    wrong[group][name] += 1
                    self.assertEqual(self.unaccounted(**{queue: wrong}), 1, (queue, name))

    def test_wrong_balances_that_add_up_are_found(self):
        self.assertEqual(self.unaccounted(q=row({"published": 7}, {"acknowledged": 7})), 3)
        self.assertEqual(self.unaccounted(q=row({"published": 11}, {"acknowledged": 11})), 1)
        self.assertEqual(self.unaccounted(q=row({"published": 11}, {"acknowledged": 10, "duplicate": 1})), 1)
        self.assertEqual(self.unaccounted(q=row({"published": 14}, {"acknowledged": 10, "refused": 4})), 2)
        self.assertEqual(self.unaccounted(source=row({"published": 5}, {"expired": 5}, {"unknown": 5})), 5)
        self.assertEqual(self.unaccounted(dead=row({"published": 5}, {"acknowledged": 5})), 5)
        self.assertEqual(self.unaccounted(dead=row({"dead_letter": 7}, {"acknowledged": 7})), 1)
        self.assertEqual(self.unaccounted(s=row({"published": 4}, {}, present=4)), 1)

    def test_a_queue_without_a_balance_accounts_for_nothing(self):
        self.assertEqual(self.unaccounted(q={"state": "not_upgraded"}), 10)

    def test_the_ledger_tells_the_history(self):
        ledger = Ledger(Record())
        stream = ledger.open_stream("dead", "publisher", source="source")
        for _ in range(4):
            ledger.publish(stream)
        ledger.confirm(stream, 0, True, 0)
        ledger.confirm(stream, 1, False, 0)
        ledger.receive(stream, 2, 1)
        ledger.receive(stream, 2, 2)
        self.assertEqual(ledger.histories(),
                         {"source": balance.History("dead", sent=4, stored=2, received=1, deliveries=2)})


class VerdictTest(unittest.TestCase):
    def judge(self, **state):
        """Returns whether the check has passed, and the printed report."""
        played = trial.Trial(selection.select("smoke")[0], types.SimpleNamespace(subject="", nodes=[]), 1)
        vars(played).update(state, started_in=1, _load=types.SimpleNamespace(ledger=Ledger(played.record)))
        played.verdicts = [played.verdict_of("unaccounted")]
        with contextlib.redirect_stdout(io.StringIO()) as output:
            text.verdicts(played.report())
            text.figures([played.report()])
        return played.passed, output.getvalue()

    def test_a_contradiction_fails_the_run(self):
        passed, printed = self.judge(unaccounted=(2, ["a line"]))
        self.assertFalse(passed)
        self.assertIn("figure chaos.unaccounted 2\n", printed)

    def test_a_balance_that_was_not_read_fails_the_run(self):
        self.assertFalse(self.judge()[0])

    def test_a_skipped_check_has_a_reason_and_no_figure(self):
        passed, printed = self.judge(why_no_balance="a reason")
        self.assertTrue(passed)
        self.assertIn("  unaccounted: skipped, because a reason\n", printed)
        self.assertNotIn("chaos.unaccounted", printed)


if __name__ == "__main__":
    runner.main()
