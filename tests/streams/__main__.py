"""Streams over AMQP 0-9-1 on real nodes: failures, retention and links."""

import contextlib
import json
import pathlib
import unittest

from tests.harness import http_client, runner
from tests.harness.amqp.wire import Value
from tests.harness.sites import Sites
from tests.harness.stream_app import StreamApp, entry
from tests.harness.stream_client import blob, encode, u16, u64
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node

SMALL_LOG = {"warren.storage.segment_size": "5MiB", "warren.storage.segments_kept": 1, "max_message_size": "100KB"}


def table(fields):
    return {name: Value("S" if isinstance(value, str) else "l", value) for name, value in fields.items()}


def declare(node, name, **more):
    arguments = table({"x-queue-type": "stream", **more})
    answer = node.client().ask("queue.declare", {"queue": name, "durable": True, "arguments": arguments})
    assert answer.name == "queue.declare-ok", answer


def counts(node, name):
    fields = node.client().ask("queue.declare", {"queue": name, "passive": True}).fields
    return fields["message-count"], fields["consumer-count"]


def bodies(first, end):
    return [b"%d" % number for number in range(first, end)]


def subscribe(node, name, start="first", prefetch=10_000):
    client = node.client()
    client.ask("basic.qos", {"prefetch-count": prefetch})
    answer = client.ask("basic.consume", {"queue": name, "arguments": table({"x-stream-offset": start})})
    assert answer.name == "basic.consume-ok", answer
    return client


def take(client, count):
    return [client.next().body for _ in range(count)]


def store_offsets(client, stream, names):
    client.socket.sendall(b"".join(blob(u16(10) + u16(1) + encode(name, stream, u64(0))) for name in names))


def copy_stream(node):
    """Defines the shovel "copy" from the stream "s" to the new stream "t"."""
    declare(node, "t")
    node.ctl("set_parameter", "shovel", "copy", json.dumps({
        "src-uri": "amqp://", "src-queue": "s", "src-consumer-args": {"x-stream-offset": "first"},
        "dest-uri": "amqp://", "dest-queue": "t"}))


class StreamTest(unittest.TestCase):
    def test_consumers_continue_when_the_leader_is_killed(self):
        nodes = self.enterContext(Cluster("abcd"))
        declare(nodes["a"], "s")
        nodes["a"].client().publish_confirmed("s", bodies(0, 500))
        nodes.await_votes()
        readers = [subscribe(nodes[name], "s") for name in "bcd"]  # One of them has no replica.
        subscribe(nodes["a"], "s")
        self.assertEqual(counts(nodes["b"], "s"), (500, 4))
        nodes["a"].kill()
        nodes["d"].client().publish_confirmed("s", bodies(500, 1000))
        for reader in readers:
            self.assertEqual(take(reader, 1000), bodies(0, 1000))
        nodes["a"].start()
        self.assertEqual(take(subscribe(nodes["a"], "s", 777), 223), bodies(777, 1000))
        await_that(lambda: counts(nodes["b"], "s") == (1000, 4), "the killed consumer is not counted")

    def test_age_empties_an_idle_stream_during_a_disk_alarm(self):
        node = self.enterContext(Node())
        declare(node, "s")
        node.client().publish_confirmed("s", bodies(0, 10))
        node.ctl("set_disk_free_limit", "1000000GB")
        node.ctl("set_policy", "short", "^s$", '{"max-age": "1s"}', "--apply-to", "streams")
        await_that(lambda: counts(node, "s")[0] == 0, "the stream is empty")
        node.ctl("clear_policy", "short")
        node.restart()
        node.client().publish_confirmed("s", [b"new"])
        self.assertEqual(subscribe(node, "s").next().properties["headers"], table({"x-stream-offset": 10}))

    def test_stored_offsets_do_not_fill_the_disk(self):
        node = self.enterContext(Node(settings=SMALL_LOG, streams=True))
        declare(node, "s", **{"x-max-length-bytes": 100_000, "x-stream-max-segment-size-bytes": 10_000})
        client = self.enterContext(contextlib.closing(StreamApp(node)))
        client.declare_publisher(1, "s")
        names = [f"{number:250}" for number in range(200)]
        for number in range(400):  # 20 MB of offsets, most of them in the same turn as a message.
            store_offsets(client, "s", names)
            client.append(1, number, entry(b"%d" % number))
        self.assertLess(sum(path.stat().st_size for path in pathlib.Path(node.data, "streams").glob("*")), 1 << 20)
        node.restart()
        for start in (0, 1, 199, 399):
            self.assertEqual(take(subscribe(node, "s", start), 400 - start), bodies(start, 400))
        self.assertEqual(len(node.rows("list_stream_tracking", "s")), 200)

    def test_a_standby_takes_over_a_stream_that_has_dropped_stored_offsets(self):
        sites = self.enterContext(Sites(settings=SMALL_LOG, streams=True, paired=False))
        declare(sites.east.node, "s")
        client = self.enterContext(contextlib.closing(StreamApp(sites.east.node)))
        client.declare_publisher(1, "s")
        for number in range(300):
            if number == 100:
                sites.pair()
            store_offsets(client, "s", [f"{each:250}" for each in range(number % 3 * 150)])
            client.append(1, number, entry(b"%d" % number))
        sites.await_copy()
        self.assertNotIn("standby.copy_differs", sites.west.node.log())
        sites.switchover()
        sites.west.node.client().publish_confirmed("s", bodies(300, 301))
        sites.west.node.restart()
        for start in (0, 101, 299):
            self.assertEqual(take(subscribe(sites.west.node, "s", start), 301 - start), bodies(start, 301))

    def test_a_stream_that_has_lost_a_file_gets_a_second_replica(self):
        nodes = self.enterContext(Cluster("abc", SMALL_LOG))
        declare(nodes["a"], "s", **{"x-initial-cluster-size": 1})
        nodes["a"].client().publish_confirmed("s", [bytes(80_000)] * 250 + [b"last"])
        folder = pathlib.Path(nodes["a"].data, "streams")
        await_that(lambda: len(list(folder.glob("*"))) >= 2, "the stream has two files")
        nodes["a"].stop()
        min(folder.iterdir()).unlink()
        nodes["a"].start()
        nodes["a"].ctl("add_replica", "s", nodes["b"].member)
        reader, count = subscribe(nodes["b"], "s"), 0
        while reader.next().body != b"last":
            count += 1
        self.assertTrue(0 < count < 250, count)
        self.assertIn("group.entries_lost", nodes["a"].log())

    def test_consumers_that_exceed_the_memory_for_chunks_get_all_messages(self):
        node = self.enterContext(Node())
        declare(node, "s")
        sent = [b"first", bytes(9 << 20), b"last"]
        node.client().publish_confirmed("s", sent)
        readers = [subscribe(node, "s", prefetch=1) for _ in range(12)]
        for number, body in enumerate(sent, 1):
            for reader in readers:
                self.assertTrue(reader.next().body == body)
                reader.say("basic.ack", {"delivery-tag": number})

    def test_many_consumers_do_not_read_their_chunks_again_and_again(self):
        node = self.enterContext(Node(settings={"shards": 1}, streams=True))
        declare(node, "s")
        sent = [b"%1000d" % number for number in range(20_000)]
        publisher = self.enterContext(contextlib.closing(StreamApp(node)))
        publisher.declare_publisher(1, "s")
        for first in range(0, len(sent), 1000):  # Each frame fills chunks, however slow the machine is.
            publisher.publish(1, {number: entry(sent[number]) for number in range(first, first + 1000)})
            publisher.confirms(1000)

        def bytes_read():
            return int(pathlib.Path(f"/proc/{node.group.process.pid}/io").read_text().split()[1])

        def consume(readers, distance, steps):
            for step in steps:
                for number, reader in enumerate(readers):
                    self.assertTrue(reader.next().body == sent[distance * number + step])
                    reader.say("basic.ack", {"delivery-tag": step + 1})

        # First all consumers need the same chunks. Then each one needs other ones.
        for distance in (1, 95):
            readers = [subscribe(node, "s", start=distance * number, prefetch=1) for number in range(200)]
            consume(readers, distance, range(5))  # The first reads take whole chunks, and may still be pending.
            before = bytes_read()
            consume(readers, distance, range(5, 25))
            # The log may read the stream once or twice meanwhile, which is 5 times the delivered bytes each.
            self.assertLess((bytes_read() - before) / (200 * 20 * 1000), 30)
            for reader in readers:
                reader.connection.close()

    def test_a_producer_sequence_is_stored_once(self):
        node = self.enterContext(Node())
        declare(node, "s")
        for sequence in (1, 2, 1, 2, 3):
            headers = {"x-warren-producer-id": "p", "x-warren-producer-sequence": sequence}
            node.client().publish_confirmed("s", [b"%d" % sequence], headers=table(headers))
            if sequence == 2:
                node.restart()
        self.assertEqual((take(subscribe(node, "s"), 3), counts(node, "s")[0]), (bodies(1, 4), 3))

    def test_a_shovel_between_streams_continues_after_a_crash_of_each_side(self):
        source, target = self.enterContext(Node("source")), self.enterContext(Node("target"))
        declare(source, "s")
        declare(target, "t")
        target.ctl("set_parameter", "shovel", "copy", json.dumps({
            "src-uri": source.uri, "src-queue": "s", "src-consumer-args": {"x-stream-offset": "first"},
            "dest-uri": "amqp://", "dest-queue": "t", "reconnect-delay": 1}))
        for part, node in enumerate((source, target, source)):
            source.client().publish_confirmed("s", bodies(part * 300, part * 300 + 300))
            await_that(lambda: counts(target, "t")[0] > part * 300, "the shovel moves messages")
            node.restart()
        source.client().publish_confirmed("s", bodies(900, 901))
        self.assertEqual(take(subscribe(target, "t"), 901), bodies(0, 901))

    def test_readers_cannot_change_the_position_that_a_shovel_has_stored_before_an_upgrade(self):
        node = self.enterContext(Node(settings={"warren.cluster.protocol_max": 7}, streams=True))
        declare(node, "s")
        declare(node, "t")
        shovel = ("set_parameter", "shovel", "copy", json.dumps({
            "src-uri": "amqp://", "src-queue": "s", "dest-uri": "amqp://", "dest-queue": "t"}))

        def positions():
            return {row["name"]: row["tracking_value"] for row in node.rows("list_stream_tracking", "s")
                    if row["name"].startswith("warren-link-")}
        node.ctl(*shovel)
        await_that(positions, "the shovel has stored its position")
        for part in range(2):
            node.ctl("clear_parameter", "shovel", "copy")
            await_that(lambda: counts(node, "s")[1] == 0, "the shovel has stopped")
            node.settings["warren.cluster.protocol_max"] = None
            node.restart()
            node.client().publish_confirmed("s", bodies(part * 10, part * 10 + 10))
            with contextlib.closing(StreamApp(node)) as reader:
                reader.store_offset("s", *positions(), 1000)
                store_offsets(reader, "s", [f"{part}-{number}" for number in range(8192)])
                reader.store_offset("s", "last", 0)
            self.assertIn("queue.offset_forgotten", node.log())
            node.ctl(*shovel)
            await_that(lambda: list(positions().values()) == [part * 10 + 10], "the shovel has continued")
        self.assertEqual(take(subscribe(node, "t"), 20), bodies(0, 20))

    def test_a_shovel_reports_what_retention_has_removed_during_its_pause(self):
        node = self.enterContext(Node())
        declare(node, "s")
        copy_stream(node)
        await_that(lambda: node.rows("list_stream_tracking", "s"), "the shovel has stored its position")
        node.ctl("pause_shovel", "copy")
        await_that(lambda: counts(node, "s")[1] == 0, "the shovel has stopped")
        node.client().publish_confirmed("s", bodies(0, 10))
        node.ctl("set_policy", "short", "^s$", '{"max-age": "1s"}', "--apply-to", "streams")
        await_that(lambda: counts(node, "s")[0] == 0, "the stream is empty")
        node.ctl("clear_policy", "short")
        node.ctl("resume_shovel", "copy")
        node.client().publish_confirmed("s", bodies(10, 11))
        await_that(lambda: counts(node, "t")[0] == 1, "the shovel has continued")
        self.assertIn("skipped the offsets 0 to 9 of the stream 's'", node.ctl("shovel_status"))

    def test_a_federated_exchange_fills_a_stream(self):
        upstream, downstream = self.enterContext(Node("up")), self.enterContext(Node("down"))
        declare(downstream, "s")
        downstream.client().ask("queue.bind", {"queue": "s", "exchange": "amq.fanout"})
        downstream.ctl("set_parameter", "federation-upstream", "up", json.dumps({"uri": upstream.uri}))
        downstream.ctl("set_policy", "federate", "^amq.fanout$", '{"federation-upstream": "up"}')
        await_that(lambda: any(row["source_name"] == "amq.fanout" for row in upstream.rows("list_bindings")),
                   "the link has bound its exchange")
        publisher = upstream.client()
        await_that(lambda: publisher.publish("amq.fanout", "", b"event") or counts(downstream, "s")[0] > 0,
                   "a message arrives", every=0.1)
        message = subscribe(downstream, "s").next()
        self.assertEqual((message.body, len(message.properties["headers"]["x-received-from"].data)), (b"event", 1))


class LostChunkTest(unittest.TestCase):
    """Each message is a chunk, and the first ones are in files."""
    SENT = [b"<%d>" % number + bytes(80_000) for number in range(200)]

    def start(self, names):
        nodes = self.enterContext(Cluster(names, SMALL_LOG, metrics=True))
        if len(nodes) > 1:
            nodes.await_votes()
        declare(nodes["a"], "s")
        client = nodes["a"].client()
        client.ask("confirm.select", {})
        for body in self.SENT:
            client.publish("", "s", body)
            self.assertEqual(client.next().name, "basic.ack")
        for node in nodes.values():
            await_that(lambda: len(list(pathlib.Path(node.data, "streams").glob("*"))) >= 2, "the stream has two files")
        for node in nodes.values():
            node.stop()
        return nodes

    def file_of(self, node, offset):
        return next(path for path in pathlib.Path(node.data, "streams").iterdir() if b"<%d>" % offset in path.read_bytes())

    def damage(self, node, offset):
        path = self.file_of(node, offset)
        path.write_bytes(path.read_bytes().replace(b"<%d>" % offset, b"[%d]" % offset))

    def offsets(self, client, last=199):
        offsets = []
        while offsets[-1:] != [last]:
            offsets.append(client.next().properties["headers"]["x-stream-offset"].data)
        return offsets

    def await_report(self, nodes, first, last):
        await_that(lambda: [(row["lost_messages"], row["lost_offsets"]) for row in nodes["a"].rows("stream_status", "s")] ==
                   [(last - first + 1, f"{first}-{last}")] * len(nodes), "all replicas report the loss")

    def test_a_chunk_that_no_replica_has_is_skipped_and_reported(self):
        for names in ("abc", "a"):
            nodes = self.start(names)
            for node in nodes.values():
                self.damage(node, 20)
            nodes.start()
            for node in nodes.values():
                self.assertEqual(self.offsets(subscribe(node, "s")), [*range(20), *range(21, 200)])
            self.await_report(nodes, 20, 20)
            self.assertIn("first_offset=20 last_offset=20", "".join(node.log() for node in nodes.values()))
            self.assertIn("between the offsets 20 and 20", nodes["a"].attempt("doctor").stdout)
            self.assertIn("\nrabbitmq_warren_stream_lost_messages 1\n", "".join(
                http_client.request(node.metrics_port, "/metrics").body.decode() for node in nodes.values()))

    def test_a_shovel_reports_a_lost_chunk(self):
        node = self.start("a")["a"]
        self.damage(node, 20)
        node.start()
        copy_stream(node)
        await_that(lambda: counts(node, "t")[0] == 199, "the shovel has moved the other messages")
        self.assertIn("skipped the offsets 20 to 20 of the stream 's'", node.ctl("shovel_status"))
        self.assertIn("link.messages_skipped", node.log())
        self.assertRegex(http_client.request(node.metrics_port, "/metrics").body.decode(),
                         r"\nrabbitmq_warren_link_skipped_total\{.*\} 1\n")

    def test_a_new_replica_and_a_backup_do_without_a_lost_chunk(self):
        nodes = self.start("abc")
        for node in nodes.values():
            self.damage(node, 20)
        nodes.start()
        nodes.await_votes()
        nodes["a"].ctl("delete_replica", "s", nodes["c"].member)
        nodes["c"].await_log("group.left")
        nodes["a"].ctl("add_replica", "s", nodes["c"].member)
        self.await_report(nodes, 20, 20)
        nodes["a"].ctl("backup", nodes["a"].folder / "backup")
        other = self.enterContext(Node("other"))
        other.ctl("restore", nodes["a"].folder / "backup")
        for node in (nodes["c"], other):
            self.assertEqual(self.offsets(subscribe(node, "s")), [*range(20), *range(21, 200)])

    def test_a_stream_starts_without_a_file_that_no_replica_has(self):
        nodes = self.start("abc")
        for node in nodes.values():
            self.file_of(node, 0).unlink()
        nodes.start()
        offsets = self.offsets(subscribe(nodes["b"], "s"))
        self.assertEqual(offsets, list(range(offsets[0], 200)))
        self.await_report(nodes, 0, offsets[0] - 1)

    def test_a_file_that_is_put_back_is_no_longer_lost(self):
        nodes = self.start("a")
        node = nodes["a"]
        path = self.file_of(node, 0)
        away = path.rename(node.folder / "away")
        node.start()
        self.await_report(nodes, 0, self.offsets(subscribe(node, "s"))[0] - 1)
        node.stop()
        away.rename(path)
        node.start()
        self.assertEqual(self.offsets(subscribe(node, "s")), list(range(200)))
        await_that(lambda: not node.rows("stream_status", "s")[0]["lost_messages"], "the loss is no longer reported")

    def test_a_chunk_is_not_skipped_while_a_replica_is_silent(self):
        nodes = self.start("abc")
        for name in "ab":
            self.damage(nodes[name], 20)
            self.damage(nodes[name], 70 if name == "a" else 80)
            nodes[name].launch()
        for name in "ab":
            nodes[name].await_ready()
        reader = subscribe(nodes["a"], "s")
        self.assertEqual(self.offsets(reader, 19), list(range(20)))
        for name in "ab":
            nodes[name].await_log("group.damaged")
            self.assertEqual(self.offsets(subscribe(nodes[name], "s", "last")), [199])
        self.assertEqual(self.offsets(subscribe(nodes["a"], "s", 65)), list(range(65, 200)))
        nodes["c"].start()
        self.assertEqual(self.offsets(reader), list(range(20, 200)))


if __name__ == "__main__":
    runner.main()
