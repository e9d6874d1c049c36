"""Tests of the parts of warren-chaos that need no cluster: ./dev test chaos.engine"""

import asyncio
import contextlib
import dataclasses
import io
import os
import pathlib
import re
import struct
import subprocess
import sys
import tempfile
import threading
import types
import unittest
import unittest.mock

from chaos.hosts import amqp, load, nodes, plugins, power, run, scenario, selection, trial
from chaos.hosts.checks import lost
from chaos.hosts.faults import partition
from chaos.hosts.ledger import Ledger, Reception
from chaos.hosts.links import between
from chaos.hosts.loads import links
from chaos.hosts.member import Group, Member
from chaos.hosts.nemesis import Nemesis, groups
from chaos.hosts.record import Fault, Record
from chaos.hosts.reports import junit, page, text, timeline
from tests.harness import runner
from tests.harness.amqp import wire


class LedgerTest(unittest.TestCase):
    def setUp(self):
        self.time = 1.0
        self.ledger = Ledger(Record())
        self.ledger.now = lambda: self.time
        self.stream = self.ledger.open_stream("q", "publisher")

    def publish(self, count):
        bodies = []
        for number in range(count):
            self.time += 1
            bodies.append(self.ledger.publish(self.stream))
            self.ledger.confirm(self.stream, number, True, 0)
        return bodies

    def consumer(self, prefetch=2):
        reception = Reception(self.ledger, "q", prefetch)
        tags = iter(range(1, 1000))

        def take(body, redelivered=False):
            self.time += 1
            reception.take(next(tags), redelivered, body)

        return take

    def counts(self):
        return {name: self.ledger.counts[name] for name in ("unexpected", "duplicated", "disordered", "unflagged")
                if self.ledger.counts[name]}

    def test_a_confirmed_message_that_never_comes_is_lost(self):
        first, _, third = self.publish(3)
        take = self.consumer()
        take(first)
        take(third)
        self.assertEqual(self.ledger.lost(), (1, ["message 1 of publisher to 'q'"]))

    def test_an_unconfirmed_message_is_not_lost(self):
        self.ledger.publish(self.stream)
        self.assertEqual(self.ledger.lost(), (0, []))

    def test_a_message_that_nobody_sent_is_unexpected(self):
        take = self.consumer()
        take(b"x" * self.ledger.body_bytes)
        take(Ledger(Record()).publish(self.stream))  # Of another run.
        self.assertEqual(self.counts(), {"unexpected": 2})

    def test_a_damaged_message_is_unexpected(self):
        [body] = self.publish(1)
        self.consumer()(body[:-1] + b"x")
        self.assertEqual(self.counts(), {"unexpected": 1})

    def test_a_redelivery_before_the_acknowledgement_is_certain_is_no_fault(self):
        bodies = self.publish(2)
        take, other = self.consumer(), self.consumer()
        take(bodies[0])
        take(bodies[1])
        other(bodies[0], redelivered=True)
        self.assertEqual(self.counts(), {})

    def test_a_message_that_comes_after_its_queue_has_settled_it_is_duplicated(self):
        bodies = self.publish(3)
        take = self.consumer(prefetch=2)
        for body in bodies:  # The third delivery shows that the first one is settled.
            take(body)
        self.publish(1)
        new = self.ledger.publish(self.stream)
        take(new)
        take(bodies[0], redelivered=True)
        self.assertEqual(self.counts(), {"duplicated": 1})

    def test_data_from_the_buffers_of_a_frozen_node_is_no_fault(self):
        bodies = self.publish(3)
        frozen, take = self.consumer(), self.consumer(prefetch=2)
        for body in bodies:
            take(body)
        frozen(bodies[0])  # Sent before the others, and received now.
        self.assertEqual(self.counts(), {})

    def test_a_second_delivery_needs_its_flag(self):
        bodies = self.publish(1)
        take = self.consumer()
        take(bodies[0])
        take(self.publish(1)[0])
        take(bodies[0])
        self.assertEqual(self.counts()["unflagged"], 1)

    def test_messages_of_a_publisher_stay_in_order(self):
        bodies = self.publish(3)
        take = self.consumer()
        take(bodies[1])
        take(bodies[0])
        take(bodies[2])
        self.assertEqual(self.counts(), {"disordered": 1})


class ChannelTest(unittest.TestCase):
    def test_deliveries_and_confirms_are_read_from_pieces_of_any_size(self):
        data = (wire.method_frame(1, "basic.deliver", {"consumer-tag": "c", "delivery-tag": 7, "redelivered": True,
                                                       "routing-key": "q"})
                + wire.content_frames(1, {"delivery-mode": 2}, b"x" * 300, 108)
                + wire.method_frame(1, "basic.ack", {"delivery-tag": 9, "multiple": True})
                + wire.method_frame(1, "basic.nack", {"delivery-tag": 10}))
        for size in (1, 7, 64, len(data)):
            channel, seen = amqp.Channel(), []
            channel.on_delivery = lambda *delivery, seen=seen: seen.append(delivery)
            channel.on_confirm = lambda *confirm, seen=seen: seen.append(confirm)
            for at in range(0, len(data), size):
                channel.data_received(data[at:at + size])
            self.assertEqual(seen, [(7, True, b"x" * 300), (9, True, True), (10, False, False)])

    def test_a_server_that_closes_the_channel_ends_the_client(self):
        channel = amqp.Channel()
        channel.data_received(wire.method_frame(1, "channel.close", {"reply-code": 404, "reply-text": "NOT_FOUND"}))
        with self.assertRaisesRegex(amqp.Lost, "channel.close: 404 NOT_FOUND"):
            asyncio.run(channel.ask("basic.qos", {}, "basic.qos-ok"))

    def test_an_acknowledgement_is_a_valid_frame(self):
        channel, sent = amqp.Channel(), []
        channel.connection_made(types.SimpleNamespace(write=sent.append))
        channel.acknowledge(5)
        self.assertEqual(sent, [wire.method_frame(1, "basic.ack", {"delivery-tag": 5, "multiple": True})])
        self.assertEqual(struct.unpack_from(">BHI", sent[0])[2], len(sent[0]) - 8)


class PowerTest(unittest.TestCase):
    """With the library that records unsynced writes, which CMake names."""

    def run_process(self, code, keeps):
        """Runs Python code in a process that dies, cuts the power, and returns what its file holds."""
        with tempfile.TemporaryDirectory() as folder:
            data, logs = pathlib.Path(folder, "data"), pathlib.Path(folder, "logs")
            data.mkdir()
            logs.mkdir()
            (logs / "control").write_bytes(bytes(16))
            file = data / "file"
            code = f"import os\nfile = os.open({str(file)!r}, os.O_RDWR | os.O_CREAT)\n{code}\nos.kill(os.getpid(), 9)"
            subprocess.run([sys.executable, "-c", code], check=False, env={
                "LD_PRELOAD": os.environ["CHAOS_DISK_LIBRARY"], "CHAOS_DISK": str(logs), "CHAOS_DISK_DATA": str(data)})
            choose = types.SimpleNamespace(choice=lambda _: keeps, randrange=lambda _: 0)
            lost = power.lose_unsynced(data, logs, choose)
            return file.read_bytes(), lost

    @unittest.skipUnless("CHAOS_DISK_LIBRARY" in os.environ, "needs warren-disk-faults.so")
    def test_unsynced_writes_are_lost(self):
        synced = "os.write(file, b'synced')\nos.fsync(file)\n"
        self.assertEqual(self.run_process(synced, 0), (b"synced", 0))
        self.assertEqual(self.run_process(synced + "os.write(file, b' lost')", 0), (b"synced", 1))
        self.assertEqual(self.run_process(synced + "os.pwrite(file, b'SY', 0)\nos.pwrite(file, b'N', 2)", 0),
                         (b"synced", 2))
        self.assertEqual(self.run_process(synced + "os.pwrite(file, b'longer text', 3)", 0), (b"synced", 1))


class NodeTest(unittest.TestCase):
    def test_a_node_without_data_has_no_unsynced_writes(self):
        network = types.SimpleNamespace(address=lambda _: "127.0.0.1", peer_address=lambda _: "127.0.0.1",
                                        inside=lambda _: [], has_proxies=False)
        with tempfile.TemporaryDirectory() as folder:
            node = nodes.Node(folder, 1, network, None, {}, nodes.Machine(faulty_disk=True))
            data, logs = pathlib.Path(folder, "n1", "data"), pathlib.Path(folder, "n1", "disk")
            (data / "log").mkdir(parents=True)
            (logs / "1234").write_bytes(b"of a write")
            node.lose_data()
            self.assertEqual([*data.iterdir()], [])
            self.assertEqual([path.name for path in logs.iterdir()], ["control"])

    def test_only_an_exit_because_of_planted_damage_is_no_crash(self):
        network = types.SimpleNamespace(address=lambda _: "127.0.0.1", peer_address=lambda _: "127.0.0.1",
                                        inside=lambda _: [], has_proxies=False)
        start, damage = '{"event":"config.read"}\n', '{"event":"disk.failed","reason":"DATA_LOSS: a checksum"}\n'

        def crashed(log=start + damage, code=1, is_planted=True, may_fail=False):
            with tempfile.TemporaryDirectory() as folder:
                node = nodes.Node(folder, 1, network, None, {}, nodes.Machine())
                node.has_damaged_files, node._may_fail = is_planted, may_fail
                node._process = types.SimpleNamespace(poll=lambda: code, returncode=code)
                node._log.write_text(log)
                return node.crashed()

        self.assertFalse(crashed())
        self.assertTrue(crashed(is_planted=False))
        self.assertTrue(crashed(code=-6))
        self.assertFalse(crashed(is_planted=False, may_fail=True))
        self.assertTrue(crashed(code=-6, may_fail=True))
        self.assertTrue(crashed(log=start + damage + start))
        self.assertTrue(crashed(log=start + damage.replace("DATA_LOSS", "INTERNAL")))

    def test_a_node_that_has_just_started_keeps_its_descriptors_until_it_is_loaded(self):
        node = nodes.Node.__new__(nodes.Node)
        node._may_fail = node._disk_fails = False
        program = "import sys, threading; threading.Thread(target=sys.stdin.read).start()"
        node._process = self.enterContext(subprocess.Popen(
            ["sh", "-c", 'sleep 0.2; exec "$0" -c "$1"', sys.executable, program], stdin=subprocess.PIPE))
        with node.without_descriptors():
            self.assertEqual(len(os.listdir(f"/proc/{node._process.pid}/task")), 2)


class LinkTest(unittest.TestCase):
    def test_a_link_that_runs_without_delivering_makes_a_false_claim(self):
        record = Record()
        record.false_running = {}
        ledger = Ledger(record)
        link = links.Link(types.SimpleNamespace(prefix="l", ledger=ledger, record=record), "queue")
        running = [{"type": "queue", "status": "running"}]
        link.judge(running, 5)  # Nothing is waiting.
        stream = ledger.open_stream("l-queue", "publisher")
        ledger.publish(stream)
        ledger.confirm(stream, 0, True, 0)
        link.judge(running, 10)
        link.judge(running, 14)
        link.arrived = 15
        link.judge(running, 18)
        link.judge([{"type": "queue", "status": "error"}], 19)
        link.judge(running, 30)
        self.assertEqual(record.false_running, {(10, "l-queue"): 4, (15, "l-queue"): 3})
        record.is_disturbed = True
        link.judge(running, 40)
        self.assertEqual(record.standstills, {(10, "l-queue"): 4, (15, "l-queue"): 15})


class LoadTest(unittest.TestCase):
    def test_a_client_that_misses_its_cancellation_is_ended(self):
        async def stubborn():
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.Event().wait()
            await asyncio.Event().wait()

        async def prepare(_):
            return [], [unittest.mock.Mock(is_late=False, run=stubborn)]

        part = types.SimpleNamespace(kind="stubborn", options=None, module=types.SimpleNamespace(prepare=prepare))
        running = load.Load([part], [], Record())
        running.start()
        closing = threading.Thread(target=running.close, daemon=True)
        closing.start()
        closing.join(20)
        self.assertFalse(closing.is_alive())


class LeftMessagesTest(unittest.TestCase):
    def left(self, *rounds):
        """Each round: the length of the queue, and whether consumers then get a message for the first time."""
        lengths, news = (iter(each) for each in zip(*rounds))
        ended = types.SimpleNamespace(_await_empty=lambda _: {"q": next(lengths)},
                                      _receive_late_messages=lambda _: next(news))
        return load.Load.left(ended)["q"]

    def test_messages_that_arrive_late_do_not_count(self):
        self.assertEqual(self.left((40, True), (0, False)), 0)

    def test_messages_that_were_acknowledged_count(self):
        self.assertEqual(self.left((3, False), (0, False)), 3)
        self.assertEqual(self.left((40, True), (2, False), (0, False)), 2)


class RecordTest(unittest.TestCase):
    def test_the_time_until_a_node_is_fenced_is_never_negative(self):
        record = Record()
        record.faults.append(Fault(kind="kill", begin=10, struck=10))
        record.state("n0", "fenced", 9.99)
        record.state("n1", "fenced", 10.5)
        self.assertEqual(record.faults[0].fenced, [0, 0.5])


class PartitionTest(unittest.TestCase):
    def reached(self, shape, nodes):
        """Returns how many nodes each node exchanges packets with, itself included."""
        blocked, _ = partition.links(shape, list(range(nodes)), between)
        return [sum((one, other) not in blocked and (other, one) not in blocked for other in range(nodes))
                for one in range(nodes)]

    def test_shapes(self):
        self.assertEqual(self.reached("one", 3), [1, 2, 2])
        self.assertEqual(self.reached("halves", 5), [2, 2, 3, 3, 3])
        self.assertEqual(self.reached("all", 3), [1, 1, 1])
        self.assertEqual(self.reached("partial", 3), [2, 2, 3])
        self.assertEqual(self.reached("mute", 3), [1, 2, 2])
        self.assertEqual(self.reached("bridge", 5), [5, 3, 3, 3, 3])
        self.assertEqual(self.reached("ring", 5), [3] * 5)
        self.assertEqual(self.reached("ring", 7), [5] * 7)


class ScenarioTest(unittest.TestCase):
    def read(self, content):
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
            file.write(content)
            file.flush()
            try:
                return scenario.read(file.name)
            except scenario.Invalid as mistakes:
                return [line.split(":", 1)[1] for line in str(mistakes).splitlines()]

    def test_all_mistakes_are_told_with_their_lines(self):
        self.assertEqual(self.read('[cluster]\nnodes = 0\n[[fault]]\nkind = "kil"\n[[load]]\nkind = "work"\nrat = 1\n'), [
            "2: nodes: 0 is not a whole number from 1 on",
            "4: there is no fault 'kil'; did you mean 'kill'?",
            "7: the load 'work' has no option 'rat'; did you mean 'rate'?"])

    def test_only_conditions_last_throughout(self):
        self.assertRegex(self.read('[[fault]]\nkind = "kill"\nthroughout = true\n')[0], "has no option 'throughout'")
        self.assertRegex(self.read('[[fault]]\nkind = "delay"\nthroughout = true\nnode = "leader"\n')[0], "^4: no node is")

    def test_a_file_that_is_no_toml(self):
        self.assertRegex(self.read("title = \n")[0], "^1: ")

    def test_variants_change_options(self):
        first, second = self.read("""
[[fault]]
kind = "kill"
[[fault]]
kind = "pause"
together = true
[[variant]]
name = "a"
set = { "fault.lasts" = "9s" }
[[variant]]
name = "b"
set = { "fault.2.lasts" = "8s", "cluster.nodes" = 5 }
""")
        self.assertEqual([fault.options.lasts for fault in first.faults], [9, 9])
        self.assertEqual([fault.options.lasts for fault in second.faults], [2, 8])
        self.assertEqual((first.cluster.nodes, second.cluster.nodes), (3, 5))
        self.assertEqual([[part.kind for part in group] for group in groups(first.faults)], [["kill", "pause"]])

    def test_every_scenario_that_ships_is_valid(self):
        for name in selection.files():
            self.assertTrue(selection.select(name))
        self.assertEqual(len([each for name in ("partitions", "dead-letters")
                              for each in selection.select(f"jepsen-rabbitmq/{name}")]), 14)

    def test_every_part_is_documented(self):
        for kind in ("faults", "loads", "checks"):
            for name, module in plugins.find(kind).items():
                self.assertTrue(plugins.summary(module).endswith("."), name)


class NemesisTest(unittest.TestCase):
    def inject(self, *faults):
        """Injects generator functions together, and returns the entries of the record."""
        parts = [scenario.Part(fault.__name__, types.SimpleNamespace(inject=fault),
                               types.SimpleNamespace(together=True, after=0.01 * number))
                 for number, fault in enumerate(faults)]
        plan = types.SimpleNamespace(faults=parts, conditions=[], schedule=None, expect={"unrecovered": None})
        return Nemesis(plan, None, Record(), types.SimpleNamespace(queues=[]), 1)._inject(parts)

    def test_faults_of_a_group_overlap(self):
        steps = []

        def first(fault):
            fault.tells("a")
            steps.append("first begins")
            yield 0.05
            steps.append("first ends")

        def second(fault):
            fault.tells("b")
            steps.append("second begins")
            yield 0.1
            steps.append("second ends")

        entries = self.inject(first, second)
        self.assertEqual(steps, ["first begins", "second begins", "first ends", "second ends"])
        self.assertEqual([(entry.kind, entry.text) for entry in entries], [("first", "a"), ("second", "b")])
        self.assertLess(entries[1].begin, entries[0].end)

    def test_a_fault_begins_when_it_tells_what_it_does(self):
        def slow(fault):
            yield 0.02  # The search for its target.
            fault.tells("n0")
            self.told = fault.now()
            yield 0

        [entry] = self.inject(slow)
        self.assertGreater(entry.begin, 0.01)
        self.assertLessEqual(entry.begin, self.told)

    def test_a_fault_that_fails_undoes_the_others(self):
        undone = []

        def lasting(_):
            try:
                yield 60
            finally:
                undone.append("lasting")

        def failing(_):
            yield 0
            raise OSError("no such device")

        with self.assertRaises(OSError):
            self.inject(lasting, failing)
        self.assertEqual(undone, ["lasting"])


class ReportTest(unittest.TestCase):
    def test_a_failure_is_shown_on_the_page_and_in_junit(self):
        report = {
            "scenario": "s", "title": "T", "about": "", "seed": 1, "passed": False, "started": True, "trouble": None,
            "subject": "Warren", "nodes": ["n0"], "began": "2026-01-01T00:00:00Z", "seconds": 10.0, "bucket": 0.5,
            "command": "run s", "figures": {"acknowledged": 5, "lost": 1, "confirm_gap.worst": 0.1},
            "verdicts": [{"check": "lost", "wanted": "0", "measured": "1", "passed": False,
                          "examples": ["message <7>\x01"], "about": "Lost."}],
            "faults": [{"kind": "kill", "begin": 1.0, "end": None, "text": "n0", "fenced": [], "healed": None}],
            "states": {"n0": [(0.0, "serving")]}, "leaders": {},
            "series": {"confirms": [1, 2], "deliveries": [], "waits": [0.1]}}
        self.assertIn("message &lt;7&gt;", page.render([report]))
        self.assertIn('failures="1"', junit.render([report]))

    def test_a_dead_node_is_not_drawn_as_leader(self):
        record = Record()
        for moment, state in ((0, "serving"), (3, "down"), (5, "starting"), (6, "serving")):
            record.state("n0", state, moment)
        leaders = record.leadership([(1, "n0"), (8, "n1")])
        self.assertEqual(leaders, [(1, "n0"), (3, None), (8, "n1")])
        drawn = timeline.draw({"seconds": 10, "faults": [], "nodes": ["n0", "n1"], "states": {}, "bucket": 0.5,
                               "leaders": {"q": leaders}, "series": {"confirms": [], "deliveries": [], "waits": []}})
        first, second = map(float, re.findall(r'class="leader [^>]* width="([\d.]+)"', drawn))
        self.assertEqual(first, second)  # Two seconds each.

    def test_a_paused_node_leads_again_if_no_other_was_elected(self):
        record = Record()
        for moment, state in ((0, "serving"), (3, "paused"), (4, "serving"), (6, "paused"), (9, "serving")):
            record.state("n0", state, moment)
        self.assertEqual(record.leadership([(1, "n0"), (7, "n1")]), [(1, "n0"), (3, None), (4, "n0"), (6, None), (7, "n1")])


class UnfinishedRunTest(unittest.TestCase):
    def play(self, name):
        """Returns the report of a scenario whose only node never serves clients."""
        [found] = selection.select(name)
        found = dataclasses.replace(found, faults=[])
        found.schedule.start_within = 0
        node = Member("n0")
        node.start, node.runs, node.serves = lambda: None, lambda: True, lambda: False
        played = trial.Trial(found, Group([node], None), 1)
        played.run(1)
        return played.report() | {"command": ""}

    def printed(self, report):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            text.verdicts(report)
            text.figures([report])
        return output.getvalue()

    def test_a_cluster_that_did_not_start_is_not_a_failed_scenario(self):
        report = self.play("smoke")
        self.assertEqual(self.printed(report), "smoke: NOT STARTED, so nothing was tested\n"
                         "  not reached within 0 s: all nodes serve clients; n0 is starting\n"
                         "figure chaos.not_started 1\n")
        self.assertIn("1 of 1 not started", page.render([report]))
        self.assertNotIn("messages lost", page.render([report]))
        self.assertIn('failures="0" errors="1"', junit.render([report]))
        self.assertEqual(run.exit_code([report]), 3)

    def test_a_cluster_that_did_not_start_has_not_recovered(self):
        self.assertIn(".unrecovered 1\n", self.printed(self.play("slow-world/dns")))

    def test_losses_are_unknown_if_the_queues_were_not_drained(self):
        played = trial.Trial(selection.select("smoke")[0], None, 1)
        played.started_in, played._load = 1, types.SimpleNamespace(ledger=Ledger(played.record))
        self.assertEqual(lost.measure(played), (None, []))
        self.assertNotIn("lost", played.figures())


if __name__ == "__main__":
    runner.main()
