"""Tests that the checks of the suite production-size can fail: ./dev test chaos.size"""

import contextlib
import io
import json
import types
import unittest

from chaos.hosts.size import case, knowledge, listings, plan
from chaos.hosts.size.sizes import Room, Sizes, fit
from chaos.hosts.size.survey import Timing
from tests.harness import http_client, runner

_SMALLEST = Sizes().scaled(0)
_GB = 10 ** 9


class _Site(list):
    """Nodes that are never asked."""

    @property
    def nodes(self):
        return self


class RunTest(unittest.TestCase):
    """The vhost has one message in its first quorum queue, and three that have expired."""

    def setUp(self):
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        nodes = _Site([types.SimpleNamespace(name="n0", crashed=lambda: False)])
        self.run_ = case.Run(types.SimpleNamespace(active=nodes, standby=nodes, nodes=nodes), _SMALLEST)
        self.vhost = self.run_.vhosts[0]
        self.vhost.first("quorum").count(1)
        self.vhost.totals["expired"] += self.vhost.first("expiring").count(3)
        self.tables = knowledge.active_tables(self.run_.vhosts, [], [])
        self.rows = [{"name": queue.name, "state": "counted", "in": 0, "out": 0, "present": 0, "discarded": 0,
                      "arrivals": {"published": 0}, "departures": {"expired": 0}, "states": {"ready": 0}}
                     for queue in self.vhost.queues]
        self.row("quorum").update({"in": 1, "present": 1, "arrivals": {"published": 1}, "states": {"ready": 1}})
        self.row("expiring").update({"in": 3, "out": 3, "discarded": 3, "arrivals": {"published": 3},
                                     "departures": {"expired": 3}})
        self.totals = {"expired": 3, "unroutable": 0}

    def row(self, kind):
        return next(row for row in self.rows if row["name"].startswith(kind))

    def ask(self, listing=listings.BALANCE, status=200, headers=None):
        body = json.dumps({"queues": self.rows, "totals": self.totals}).encode()
        answer = http_client.Answer(status, headers or {}, body)
        node = types.SimpleNamespace(name="n0", api=lambda *_: answer)
        self.run_.survey.ask(node, [listing], self.tables, {"vhost": self.vhost.name})

    def failures(self):
        return {each.check: " ".join(each.examples) for each in self.run_.outcome([]).verdicts if not each.passed}

    def expect_wrong(self, text, **answer):
        self.ask(**answer)
        self.assertIn(text, self.failures()["wrong_answers"])
        self.assertEqual(self.run_.outcome([]).totals["size.wrong_answers"], 1)

    def confirm_two(self):
        """Returns the bodies. The first one is received."""
        ledger = self.run_.ledger
        stream = ledger.open_stream("orders", "publisher")
        bodies = [ledger.publish(stream), ledger.publish(stream)]
        for number in range(2):
            ledger.confirm(stream, number, True, 0)
        self.receive(bodies[0])
        self.run_.is_drained = True
        self.ask()
        return bodies

    def receive(self, body):
        if found := self.run_.ledger.find("orders", body):
            self.run_.ledger.receive(*found[:2], now=1)

    def test_right_answers_and_received_messages_pass(self):
        self.receive(self.confirm_two()[1])
        self.assertEqual(self.failures(), {})

    def test_a_lost_message_fails(self):
        self.confirm_two()
        self.assertEqual(self.failures(), {"lost": "message 1 of publisher to 'orders'"})
        self.assertEqual(self.run_.outcome([]).totals["size.lost"], 1)

    def test_a_changed_message_fails(self):
        body = self.confirm_two()[1]
        self.receive(body[:-1] + bytes([body[-1] ^ 1]))
        self.assertEqual(set(self.failures()), {"lost", "unexpected"})

    def test_a_missing_row_is_wrong(self):
        self.rows.remove(self.row("stream"))
        self.expect_wrong("1 are missing, such as {'name': 'stream-0-4'")

    def test_a_repeated_row_is_wrong(self):
        self.rows.append(self.row("stream"))
        self.expect_wrong("1 are unknown, such as {'name': 'stream-0-4'")

    def test_a_balance_that_adds_up_but_contradicts_the_clients_is_wrong(self):
        self.row("quorum").update({"out": 1, "present": 0, "departures": {"acknowledged": 1}, "states": {}})
        self.expect_wrong("quorum-0-0")

    def test_a_total_without_a_cause_is_wrong(self):
        self.totals["unroutable"] = 1
        self.expect_wrong('"unroutable": 1')

    def test_a_refusal_is_wrong(self):
        self.expect_wrong("status 503", status=503)

    def test_an_answer_without_a_node_is_wrong(self):
        self.expect_wrong("lacks warren@n1", headers={"x-warren-missing-nodes": "warren@n1"})

    def test_a_listing_that_cannot_be_run_is_wrong(self):
        self.expect_wrong("no example for 'colour'", listing=listings.Listing("colours", "/colours/{colour}", []))

    def test_a_slow_list_fails(self):
        self.ask()
        self.run_.survey.timings.append(Timing(5.1, "GET /api/queues", True))
        self.assertEqual(self.failures(), {"list.wait_ms": "5.1 s: GET /api/queues"})


class CommandsTest(unittest.TestCase):
    def test_new_listing_commands_join(self):
        helps = {(): "  colours\n      List colours\n  paint  Change a colour\n", ("colours",): "warrenctl colours <queue>"}
        self.assertEqual([each.text for each in listings.commands(lambda *words: helps[words])], ["colours {queue}"])

    def test_a_help_that_cannot_be_read_is_noticed(self):
        self.assertIn("list_queues", listings.missing(listings.commands(lambda: "")))


class SizesTest(unittest.TestCase):
    def test_the_plan_has_the_full_size(self):
        vhosts = plan.plan(Sizes())
        queues = [queue for vhost in vhosts for queue in vhost.queues]
        self.assertEqual((len(vhosts), len({queue.name for queue in queues}), sum(len(queue.bindings) for queue in queues),
                          sum(vhost.connections for vhost in vhosts), len(plan.definitions(vhosts)["parameters"])),
                         (50, 5000, 50_000, 10_000, 200))

    def test_a_large_machine_needs_no_reduction(self):
        self.assertEqual(fit(1, Room(20_000, 100 * _GB, 100 * _GB)), (Sizes(), []))

    def test_few_open_files_reduce_the_connections(self):
        sizes, [reason] = fit(1, Room(8000, 100 * _GB, 100 * _GB))
        self.assertEqual(sizes, Sizes(connections=6000))
        self.assertIn("8,000 files", reason)

    def test_little_memory_reduces_all_sizes(self):
        sizes, [reason] = fit(1, Room(20_000, 2 * _GB, 100 * _GB))
        self.assertLess(sizes.queues, 2500)
        self.assertIn("2.0 GB of memory", reason)


if __name__ == "__main__":
    runner.main()
