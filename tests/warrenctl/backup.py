"""Tests of backup, restore and verify_backup."""

import concurrent.futures
import contextlib
import datetime
import fcntl
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
import unittest
import unittest.mock

from tests.harness import programs
from tests.harness.amqp.wire import Value
from tests.harness.definitions import ADMIN
from tests.harness.ports import free_port
from tests.harness.processes import Group
from tests.harness.stream_app import StreamApp, compressed, entry
from tests.harness.stream_client import KEYS
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Cluster, Node
from tests.warrenctl.queues import QUORUM, messages, publish

STREAM = {"x-queue-type": Value("S", "stream")}
_ROOT = pathlib.Path(__file__).parents[2]
_CLOCK_ERROR = 0.02  # Seconds between the cluster's clock and that of the test.


def text_of(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).isoformat()


def numbers(count):
    return [b"%d" % number for number in range(count)]


def publish_delayed(node, queue, body, seconds):
    with contextlib.closing(node.client()) as client:
        client.ask("exchange.declare", {"exchange": "later", "type": "x-delayed-message", "durable": True,
                                        "arguments": {"x-delayed-type": Value("S", "direct")}})
        client.ask("queue.bind", {"queue": queue, "exchange": "later", "routing-key": queue})
        client.ask("confirm.select", {})
        client.publish("later", queue, body, headers={"x-delay": Value("I", 1000 * seconds)})
        assert client.next().name == "basic.ack"


def take(node, queue):
    with contextlib.closing(node.client()) as client:
        return client.take_all(queue)


def bodies(node, queue):
    return [got.body for got in take(node, queue)]


def chunks(node, stream, count):
    """Returns the header without its epoch, and the data, of the first chunks."""
    with contextlib.closing(StreamApp(node)) as client:
        assert client.subscribe(0, stream) == 1
        found = []
        for _ in range(count):
            version, fields = client._next(KEYS["deliver"])
            fields.take(9 if version == 2 else 1)
            header = fields.take(48)
            found.append((header[:16] + header[24:], fields.rest))
        return found


class Load:
    """Publishes numbers to a queue, and acknowledges the oldest ones. Notes when each step has happened."""

    def __init__(self, node, queue, depth=20):
        publish(node, queue, **QUORUM)
        self.sent, self.confirmed, self.acknowledged = [], [], {}
        self._ends = threading.Event()
        self._pool = concurrent.futures.ThreadPoolExecutor(1)
        self._work = self._pool.submit(self._run, node.client(), queue, depth)

    def _run(self, client, queue, depth):
        client.ask("confirm.select", {})
        while not self._ends.wait(0.005):
            self.sent.append(time.time())
            client.publish("", queue, b"%d" % len(self.confirmed), **{"delivery-mode": 2})
            assert client.next(TIMEOUT).name == "basic.ack"
            self.confirmed.append(time.time())
            if len(self.confirmed) > depth:
                got = client.ask("basic.get", {"queue": queue})
                self.acknowledged.setdefault(int(got.body), (time.time(), len(self.sent)))
                client.say("basic.ack", {"delivery-tag": got.fields["delivery-tag"]})

    def await_more(self, count):
        wanted = len(self.confirmed) + count
        await_that(lambda: len(self.confirmed) >= wanted or self._work.done(), "the load continues")

    def close(self):
        self._ends.set()
        self._pool.shutdown()
        self._work.result()

    def required(self, cut):
        return {number for number, at in enumerate(self.confirmed)
                if at < cut - _CLOCK_ERROR and self.acknowledged.get(number, (float("inf"),))[0] > cut + _CLOCK_ERROR}

    def forbidden(self, until, acknowledged_until):
        """The confirm of a later message shows that the queue has stored an acknowledgement."""
        return {number for number, at in enumerate(self.sent) if at > until + _CLOCK_ERROR} | {
            number for number, (_, later) in self.acknowledged.items()
            if later + 1 < len(self.confirmed) and self.confirmed[later + 1] < acknowledged_until - _CLOCK_ERROR}


class _Test(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.target = self.folder / "backup"

    def start(self, node, *words):
        """Runs warrenctl in the background."""
        group = Group([programs.path("warrenctl"), "-n", node.data, *words], log=self.folder / "output")
        self.addCleanup(group.kill)
        return group

    def output(self):
        return (self.folder / "output").read_text()

    def series(self, node, *words):
        return node.rows("verify_backup", self.target, *words)["series"]

    def await_cut(self, node):
        """Waits until a backup that follows can restore all that has happened so far."""
        def covers():
            publish(node, "tick", b"")  # An idle backup rarely writes.
            ended = node.attempt("verify_backup", self.target, "--formatter", "json")
            last = ended.returncode == 0 and json.loads(ended.stdout)["series"][-1]["last"]
            return last and datetime.datetime.fromisoformat(last).timestamp() > now and last
        for _ in range(2):  # The second cut covers the removals, too.
            now = time.time()
            last = await_that(covers, lambda: f"the backup has a cut: {self.output()}")
        return last

    @contextlib.contextmanager
    def paused_append(self, node):
        """Yields the standard error of a restore that has planned. Its warning about a limit waits until it is read."""
        reading, writing = os.pipe()
        # If planning is slow, lines of progress precede the plan. Three of them fit, but not the warning's 80 bytes.
        os.write(writing, bytes(fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ) - 72))
        command = [programs.path("warrenctl"), "-n", node.data, "restore", self.target, "--append"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=writing) as restore, open(reading) as errors:
            os.close(writing)
            restore.stdout.readline()
            yield errors

    def stop(self, backup):
        backup.signal(signal.SIGTERM)
        self.assertEqual(backup.process.wait(TIMEOUT), 0, self.output())


class BackupOfClusterTest(_Test):
    def setUp(self):
        super().setUp()
        self.nodes = self.enterContext(Cluster("abc", streams=True))
        self.single = self.enterContext(Node(streams=True))
        self.nodes.await_votes()

    def lead(self, queue, node):
        await_that(lambda: self.nodes["a"].attempt("transfer_leadership", queue, node).returncode == 0,
                   f"{node} leads {queue}")

    def test_a_backup_under_load_survives_a_change_of_leader(self):
        a, b, c = self.nodes.values()
        publish(a, "held", *numbers(200), **QUORUM)
        holder = a.client()
        for _ in range(5):
            holder.ask("basic.get", {"queue": "held"})
        publish_delayed(a, "held", b"delayed", 3600)
        load = self.enterContext(contextlib.closing(Load(a, "busy")))
        for queue in ("held", "busy"):
            self.lead(queue, "c")
        self.nodes.await_votes()
        load.await_more(50)
        began = time.time()
        c.group.freeze()
        b.ctl("backup", self.target)
        c.kill()
        load.close()

        report = self.single.rows("restore", self.target)
        self.assertGreater(report["cut_us"] / 1e6, began)
        self.assertEqual({row["name"]: row["messages"] for row in report["queues"]}["held"], 201)
        self.assertEqual(bodies(self.single, "held"), numbers(200))
        required = load.required(report["cut_us"] / 1e6)
        self.assertTrue(required)
        self.assertEqual(required - set(map(int, bodies(self.single, "busy"))), set())
        self.single.ctl("backup", self.folder / "second")  # Only the delayed message is left.
        self.assertIn(", 1 messages", self.single.ctl("verify_backup", self.folder / "second"))

    def test_restores_to_random_times_match_the_history(self):
        a, b, _ = self.nodes.values()
        load = self.enterContext(contextlib.closing(Load(a, "busy")))
        backup = self.start(b, "backup", self.target, "--follow")
        first = datetime.datetime.fromisoformat(self.await_cut(a)).timestamp()
        for node in "ca":
            load.await_more(60)
            self.lead("busy", node)
        b.restart()
        load.await_more(60)
        last = datetime.datetime.fromisoformat(self.await_cut(a)).timestamp()
        load.close()
        self.stop(backup)
        self.assertEqual(len(self.series(a)), 1)

        results = set()
        for number, until in enumerate(random.uniform(first, last) for _ in range(20)):
            report = self.single.rows("restore", self.target, "--time", text_of(until), "--queue", "busy",
                                      "--as", f"at-{number}")
            found = list(map(int, bodies(self.single, f"at-{number}")))
            cut = report["cut_us"] / 1e6
            self.assertLessEqual(cut, until)
            self.assertEqual(found, sorted(set(found)))
            self.assertEqual(load.required(cut) - set(found), set())
            self.assertEqual(load.forbidden(until, report["acknowledged_until_us"] / 1e6) & set(found), set())
            results.add(tuple(found))
        self.assertGreater(len(results), 2)
        self.assertTrue(load.required(last) and load.forbidden(last, last))

    def test_an_interrupted_backup_continues(self):
        a, _, c = self.nodes.values()
        large = [os.urandom(1 << 20) for _ in range(10)]
        publish(a, "large", *large)
        publish(c, "away", b"late")
        c.stop()
        backup = self.start(a, "backup", self.target)
        await_that((self.target / "000001/00000001.flow").exists, self.output)
        backup.kill()
        self.assertIn("no finished backup", self.single.ctl("restore", self.target, code=65))
        c.start()
        [series] = a.rows("backup", self.target)["series"]
        self.assertEqual(series["number"], 1)
        self.assertLess(series["bytes"], 11 << 20)
        self.single.ctl("restore", self.target)
        self.assertEqual(bodies(self.single, "large") + bodies(self.single, "away"), [*large, b"late"])

    def test_streams_keep_their_offsets_and_times_in_a_larger_cluster(self):
        publish(self.single, "quorum", *numbers(10), **QUORUM)
        publish(self.single, "log", **STREAM)
        with contextlib.closing(StreamApp(self.single)) as client:
            client.declare_publisher(0, "log")
            for number, message in enumerate([entry(b"first"), compressed(3), entry(os.urandom(100_000))]):
                client.append(0, number, message)
                client.store_offset("log", "reader", number)
        original = chunks(self.single, "log", 3)
        self.single.ctl("backup", self.target)
        a, b, c = self.nodes.values()
        self.assertIn("queue 'log' in vhost '/': 5 messages", a.ctl("restore", self.target))
        await_that(lambda: {"name": "log", "state": "running"} in b.rows("list_queues", "name", "state"),
                   "b knows the restored stream")
        self.assertEqual(chunks(b, "log", 3), original)
        self.assertEqual([row["tracking_value"] for row in b.rows("list_stream_tracking", "log", "--offset")], [2])

        publish(a, "log", b"new", **STREAM)
        c.ctl("backup", self.target)  # Another cluster, and a log that has been a copy.
        for _ in range(2):
            self.single.ctl("restore", self.target, "--queue", "log", "--append")
        appended = chunks(self.single, "log", 4)
        self.assertIn(original[1][1], b"".join(data for _, data in appended[3:]))
        await_that(lambda: messages(self.single)["log"] == 11, lambda: messages(self.single))
        self.nodes.await_votes()
        a.kill()
        self.assertEqual(chunks(b, "log", 3), original)
        await_that(lambda: messages(b)["quorum"] == 10, "the queue has a leader")
        self.assertEqual(bodies(b, "quorum"), numbers(10))


class BackupTest(_Test):
    def setUp(self):
        super().setUp()
        self.node = self.enterContext(Node())
        self.ctl = self.node.ctl

    def test_a_purge_and_a_deletion_are_undone(self):
        publish(self.node, "purged", *numbers(5))
        client = self.node.client()
        client.ask("exchange.declare", {"exchange": "orders", "type": "direct", "durable": True})
        client.ask("queue.declare", {"queue": "deleted", "durable": True, "arguments": QUORUM})
        for queue in ("purged", "deleted"):
            client.ask("queue.bind", {"queue": queue, "exchange": "orders", "routing-key": "key"})
        backup = self.start(self.node, "backup", self.target, "--follow")
        client.ask("confirm.select", {})
        client.publish("orders", "key", b"routed", **{"message-id": "m1", "user-id": ADMIN[0]})
        self.assertEqual(client.next().name, "basic.ack")
        before = self.await_cut(self.node)
        self.ctl("purge_queue", "purged")
        self.ctl("delete_queue", "deleted")
        client.ask("exchange.delete", {"exchange": "orders"})
        publish(self.node, "purged", b"new")
        self.await_cut(self.node)
        self.stop(backup)

        restore = ("restore", self.target, "--time", before, "--queue")
        self.assertIn("no durable queue 'deleted'", self.ctl("restore", self.target, "--queue", "deleted", code=65))
        self.assertIn("earliest time", self.ctl("restore", self.target, "--time", "2020-01-01T00:00:00Z", code=65))
        self.assertIn("use --as", self.ctl(*restore, "purged", code=69))
        self.ctl(*restore, "deleted")
        self.assertIn("restored earlier", self.ctl(*restore, "deleted"))
        for _ in range(2):
            self.ctl(*restore, "purged", "--append")
        client.publish("orders", "key", b"bound")
        self.assertEqual(client.next().name, "basic.ack")
        purged, deleted = take(self.node, "purged"), take(self.node, "deleted")
        self.assertEqual([got.body for got in purged], [b"new", *numbers(5), b"routed"])
        self.assertEqual([got.body for got in deleted], [b"routed", b"bound"])
        for got in (purged[-1], deleted[0]):
            self.assertEqual((got.fields["exchange"], got.fields["routing-key"], got.properties["message-id"]),
                             ("orders", "key", "m1"))

    def test_more_queues_than_one_batch_get_their_own_messages(self):
        names = [f"queue-{number}" for number in range(150)]
        for name in names:
            publish(self.node, name, name.encode())
        self.ctl("backup", self.target)
        with Node() as other:
            self.assertIn("150 queues were restored", other.ctl("restore", self.target))
            self.assertEqual([bodies(other, name) for name in names], [[name.encode()] for name in names])

    def test_a_restore_that_loses_its_node_says_how_to_continue(self):
        publish(self.node, "limited", b"one", **{"x-max-length": Value("I", 9)})
        self.ctl("backup", self.target)
        with self.paused_append(self.node) as errors:
            self.node.kill()
            self.assertRegex(errors.read().lstrip("\0"), "restore was interrupted.* repeat the command with --time 2")

    def test_delayed_messages_keep_their_times(self):
        publish(self.node, "delayed")
        publish(self.node, "appended")
        publish_delayed(self.node, "delayed", b"tomorrow", 86_400)
        publish_delayed(self.node, "delayed", b"soon", 2)
        self.ctl("backup", self.target)
        for name in ("copied", "appended"):
            self.assertIn(": 2 messages",
                          self.ctl("restore", self.target, "--queue", "delayed", "--append", "--as", name))
            self.assertEqual(await_that(lambda: bodies(self.node, name), "a message is due"), [b"soon"])

    def test_a_long_append_is_not_repeated(self):
        publish(self.node, "long", *numbers(9000))
        self.ctl("backup", self.target)
        for _ in range(2):
            self.ctl("restore", self.target, "--append")
            self.assertEqual(messages(self.node), {"long": 18000})

    def test_definitions_are_added_with_paused_links_and_overwrite_nothing(self):
        other = self.enterContext(Node())
        for node, length in ((self.node, 1), (other, 2)):
            node.ctl("add_user", "both", f"password{length}")
            node.ctl("set_policy", "limit", "^none$", json.dumps({"max-length": length}))
        self.ctl("set_permissions", "both", ".*", ".*", ".*")
        self.ctl("add_user", "new", "password")
        self.ctl("add_vhost", "shop")
        self.ctl("set_permissions", "-p", "shop", "new", "a", "b", "c")
        self.ctl("set_parameter", "shovel", "s", json.dumps(
            {"src-uri": "amqp://", "src-queue": "in", "dest-uri": "amqp://", "dest-queue": "out"}))
        self.ctl("set_parameter", "federation-upstream", "u", '{"uri": "amqp://127.0.0.1:1"}')
        self.ctl("backup", self.target)

        other.ctl("restore", self.target, "--vhost", "shop")
        self.assertIn("shop", other.ctl("list_vhosts"))
        self.assertEqual(other.rows("list_parameters"), [])
        other.ctl("restore", self.target)
        self.assertEqual({row["name"]: row["value"]["paused"] for row in other.rows("list_parameters")},
                         {"s": True, "u": True})
        other.ctl("authenticate_user", "new", "password")
        other.ctl("authenticate_user", "both", "password2")
        self.assertEqual([row["vhost"] for row in other.rows("list_user_permissions", "new")], ["shop"])
        self.assertEqual(other.rows("list_user_permissions", "both"), [])
        self.assertEqual([row["definition"] for row in other.rows("list_policies")], [{"max-length": 2}])

    def test_restored_queues_follow_the_current_policies(self):
        self.ctl("set_policy", "old", "^q", '{"message-ttl": 0}')
        for queue in ("q-plain", "q-limited"):
            publish(self.node, queue)
        self.ctl("backup", self.target)
        self.ctl("clear_policy", "old")
        self.ctl("set_policy", "new", "^q-limited", '{"max-length": 100}')
        for queue in ("q-plain", "q-limited"):
            self.ctl("delete_queue", queue)
            self.ctl("restore", self.target, "--queue", queue)
            await_that(lambda queue=queue: publish(self.node, queue, b"new") or bodies(self.node, queue),
                       f"{queue} keeps a message")

    def test_a_restore_warns_of_a_length_limit(self):
        publish(self.node, "q", b"1", b"2")
        self.ctl("backup", self.target)
        self.ctl("set_policy", "short", "^copy$", '{"max-length": 1}')
        self.assertIn("length limit", self.node.attempt("restore", self.target, "--queue", "q", "--as", "copy").stderr)
        self.assertEqual(bodies(self.node, "copy"), [b"1", b"2"])

    def test_expired_messages_are_announced_and_dead_lettered(self):
        publish(self.node, "dead")
        self.node.client().ask("queue.bind", {"queue": "dead", "exchange": "amq.fanout"})
        publish(self.node, "brief", **{"x-dead-letter-exchange": Value("S", "amq.fanout")})
        self.node.client().publish_confirmed("brief", [b"old"], expiration="6000")
        self.ctl("backup", self.target)
        await_that(lambda: messages(self.node)["dead"] == 1, "the message has expired")
        for queue in ("brief", "dead"):
            self.ctl("delete_queue", queue)
        self.assertIn("1 messages of queue 'brief' in vhost '/' expire at once",
                      self.node.attempt("restore", self.target, "--dry-run").stderr)
        self.assertEqual(messages(self.node), {})
        self.ctl("restore", self.target)
        await_that(lambda: messages(self.node) == {"brief": 0, "dead": 1}, lambda: messages(self.node))
        publish(self.node, "appended")
        for name in ("copied", "appended"):
            self.ctl("restore", self.target, "--queue", "brief", "--restart-ttl", "--append", "--as", name)
            self.assertEqual(bodies(self.node, name), [b"old"])

    def test_an_interrupted_restore_continues(self):
        large = [os.urandom(6 << 20), *(os.urandom(1 << 20) for _ in range(8))]
        publish(self.node, "large", *large, **QUORUM)
        publish(self.node, "limited", b"one", **{"x-max-length": Value("I", 9)})
        self.ctl("backup", self.target)
        self.ctl("delete_queue", "large")
        with self.paused_append(self.node) as errors:
            last = max(self.target.glob("*/*.flow"))
            last.rename(self.folder / "away")
            self.assertIn(f"{last} is missing", errors.read())
        (self.folder / "away").rename(last)
        self.assertIn("unfinished restore",
                      self.ctl("restore", self.target, "--queue", "limited", "--as", "large", code=69))
        self.node.restart()
        self.ctl("restore", self.target, "--append")
        self.assertEqual(bodies(self.node, "large") + bodies(self.node, "limited"), [*large, b"one", b"one"])

    def test_each_damaged_or_missing_file_is_named(self):
        publish(self.node, "large", *(os.urandom(1 << 20) for _ in range(18)))
        for _ in range(3):
            self.ctl("backup", self.target, "--keep", "2")
        older, newer = self.series(self.node)
        self.assertEqual([(row["number"], row["messages"]) for row in (older, newer)], [(2, 18), (3, 18)])
        self.assertEqual({path.stat().st_mode & 0o777 for path in self.target.rglob("*")}, {0o600, 0o700})
        self.ctl("delete_queue", "large")
        first, second = self.target / "000003/00000001.flow", self.target / "000003/00000002.flow"
        first.write_bytes(first.read_bytes()[:-1000])
        second.unlink()
        self.assertIn(f"{first} is damaged", self.ctl("restore", self.target, code=69))
        self.assertEqual(messages(self.node), {})
        self.ctl("restore", self.target, "--time", older["last"])
        self.assertEqual(messages(self.node), {"large": 18})
        (self.target / "000002/manifest").unlink()
        self.node.stop()
        self.assertEqual(self.ctl("verify_backup", self.target, "--quiet", code=69).splitlines(),
                         [f"error: {self.target}/000002/manifest is missing", f"{first} is damaged",
                          f"{second} is missing"])

    def test_a_key_hides_the_contents(self):
        secret = os.urandom(1000)
        publish(self.node, "secret", secret)
        key, wrong = self.folder / "key", self.folder / "wrong"
        key.write_text("k" * 44 + "\n")
        wrong.write_text("short")
        self.assertIn("must have 32", self.ctl("backup", self.target, "--key-file", wrong, code=65))
        wrong.write_text("w" * 44)
        self.ctl("backup", self.folder / "plain")
        self.ctl("backup", self.target, "--key-file", key)
        self.assertEqual([any(secret[100:900] in path.read_bytes() for path in target.glob("*/*"))
                          for target in (self.folder / "plain", self.target)], [True, False])
        for command in ("backup", "verify_backup", "restore"):
            self.assertIn("use --key-file", self.node.attempt(command, self.target).stderr)
            self.assertIn("another key", self.node.attempt(command, self.target, "--key-file", wrong).stderr)
        self.ctl("restore", self.target, "--key-file", key, "--queue", "secret", "--as", "copy")
        self.assertEqual(bodies(self.node, "copy"), [secret])

    def test_a_bucket_is_a_target(self):
        rclone = shutil.which("rclone", path=f"{_ROOT}/build/rclone/bin:{os.environ['PATH']}")
        if not rclone:
            self.skipTest("rclone is not installed; see tests/warrenctl/README.md")
        (self.folder / "s3/bucket").mkdir(parents=True)
        port = free_port()
        self.addCleanup(Group([rclone, "serve", "s3", self.folder / "s3", "--addr", f"127.0.0.1:{port}",
                               "--auth-key", "access,secret", "--config", os.devnull]).kill)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0
        await_that(listens, "rclone listens")
        self.enterContext(unittest.mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="access", AWS_SECRET_ACCESS_KEY="bad",
                                                   AWS_ENDPOINT_URL=f"http://127.0.0.1:{port}"))
        self.target = "s3://bucket/two words/warren"
        large = [os.urandom(1 << 20) for _ in range(10)]
        publish(self.node, "large", *large)
        self.assertIn("403 SignatureDoesNotMatch", self.ctl("backup", self.target, code=69))
        os.environ["AWS_SECRET_ACCESS_KEY"] = "secret"
        for _ in range(2):
            self.ctl("backup", self.target, "--keep", "1")
        self.assertEqual([(row["number"], row["messages"]) for row in self.series(self.node)], [(2, 10)])
        backup = self.start(self.node, "backup", self.target, "--follow")
        self.await_cut(self.node)
        self.stop(backup)
        self.assertEqual([row["number"] for row in self.series(self.node)], [2])
        self.ctl("restore", self.target, "--queue", "large", "--as", "copy")
        self.assertEqual(bodies(self.node, "copy"), large)
        subprocess.run([rclone, "deletefile", "--config", os.devnull, "--s3-provider", "Other", "--s3-env-auth",
                        "--s3-endpoint", os.environ["AWS_ENDPOINT_URL"],
                        ":s3:bucket/two words/warren/000002/00000001.flow"], check=True, capture_output=True)
        self.assertIn(f"{self.target}/000002/00000001.flow is missing", self.ctl("verify_backup", self.target, code=69))
