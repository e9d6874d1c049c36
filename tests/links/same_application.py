"""Runs one application three times: on RabbitMQ alone, during a migration, and during `migrate back`."""

import contextlib
import unittest

from tests.harness import rabbitmq, runner
from tests.harness.amqp.wire import Value
from tests.harness.definitions import ADMIN, permissions
from tests.harness.programs import Missing
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster
from tests.links.clusters import WITH_RABBITMQ, save_queues
from tests.links.stream_user import StreamUser

TIMEOUT = 300
VHOSTS = ("shop", "depot")
JOBS, BULK = 5, 8000  # A link takes up to 1,000 messages at once.
LOG = [b"entry %d" % number for number in range(30)]
QUEUES = {
    "jobs": {"x-dead-letter-exchange": "retry"},
    "jobs.wait": {"x-dead-letter-exchange": "work", "x-message-ttl": 50},
    "mails": {"x-dead-letter-exchange": "retry", "x-dead-letter-routing-key": "mail.later"},
    "mails.wait": {"x-dead-letter-exchange": "work", "x-dead-letter-routing-key": "mail.again", "x-message-ttl": 50},
    "ha.events": {}, "ranked": {"x-max-priority": 4}, "ha.bulk": {"x-queue-mode": "lazy"},
    "requests": {"x-queue-type": "quorum"}, "replies": {}, "log": {"x-queue-type": "stream"}}
BINDINGS = [("work", "job.*", "jobs"), ("retry", "job.*", "jobs.wait"), ("work", "mail.*", "mails"),
            ("retry", "mail.later", "mails.wait"), ("work", "event.#", "ha.events"), ("work", "rank", "ranked"),
            ("work", "bulk", "ha.bulk"), ("work", "rpc", "requests")]


def plain(value):
    if isinstance(value, Value):
        return plain(value.data)
    if isinstance(value, dict):
        return {key: plain(each) for key, each in value.items()}
    return [plain(each) for each in value] if isinstance(value, list) else value


def seen_of(frame):
    """Returns all that a consumer sees, except for what differs between any two runs or versions of RabbitMQ."""
    properties = plain(frame.properties)
    headers = {name: value for name, value in properties.pop("headers", {}).items()
               if name != "x-delivery-count" and not name.startswith("x-last-death-")}
    if "x-death" in headers:
        headers["x-death"] = [{**death, "time": None} for death in headers["x-death"]]
    return {"exchange": frame.fields["exchange"], "key": frame.fields["routing-key"], "body": frame.body,
            "headers": headers, **properties}


def as_after_back(seen):
    """RabbitMQ cannot be given the exchange of a message, and from version 4 on ignores its earlier deaths."""
    if not isinstance(seen, dict):
        return seen
    return {**seen, "exchange": None,
            "headers": {name: value for name, value in seen["headers"].items() if "death" not in name}}


class Application:
    """Begins its work in one broker, and may end it in another. `seen` has what its consumers got."""

    def __init__(self, has_mirrors):
        self.seen, self._has_mirrors, self._bulk = {}, has_mirrors, {}
        self.bulk_deliveries = 0

    def begin(self, broker):
        policy = {"name": "ha", "pattern": r"^ha\.", "apply-to": "queues", "priority": 0,
                  "definition": {"ha-mode": "all", "ha-sync-mode": "automatic"}}
        status, answer = broker.api("POST", "/definitions", {
            "vhosts": [{"name": vhost} for vhost in VHOSTS],
            "permissions": [permissions(ADMIN[0], vhost) for vhost in VHOSTS],
            "policies": [{**policy, "vhost": vhost} for vhost in VHOSTS if self._has_mirrors]}, seconds=TIMEOUT)
        assert status < 300, answer
        for vhost in VHOSTS:
            with contextlib.closing(self._connect(broker, vhost)) as client:
                self._publish(client, vhost)
                for queue in ("jobs", "mails"):
                    self._take(client, vhost, queue, JOBS, rejects=True)
                    await_that(lambda: client.ask("queue.declare", {"queue": queue, "passive": True})
                               .fields["message-count"] == JOBS, f"the messages are in {queue} again")
        with self._log_user(broker) as user:
            user.publish(LOG[:10])
            user.store("slow", user.read_through(LOG[9])[3].offset)
            user.publish(LOG[10:20])
            user.store("fast", user.read_through(LOG[19])[14].offset)

    def go_on(self, broker):
        with self._log_user(broker) as user:
            user.publish(LOG[20:])

    @contextlib.contextmanager
    def bulk_consumer(self, broker):
        """Yields a function that consumes until this many different messages have arrived."""
        with contextlib.closing(self._connect(broker, VHOSTS[0])) as client:
            client.ask("basic.qos", {"prefetch-count": 20})
            client.ask("basic.consume", {"queue": "ha.bulk", "consumer-tag": "bulk"})

            def consume(count):
                while len(self._bulk) < count:
                    frame = client.next(TIMEOUT)
                    assert frame and frame.name == "basic.deliver", f"{frame} after {len(self._bulk)} messages"
                    self._bulk[int(frame.body)] = seen_of(frame)
                    self.bulk_deliveries += 1
                    client.say("basic.ack", {"delivery-tag": frame.fields["delivery-tag"]})
            yield consume

    def end(self, broker):
        for vhost in VHOSTS:
            with contextlib.closing(self._connect(broker, vhost)) as client:
                for queue in ("jobs", "mails"):
                    self._take(client, vhost, queue, JOBS, rejects=True)
                    self._take(client, vhost, queue, JOBS)
                self._take(client, vhost, "ha.events", JOBS)
                self._take(client, vhost, "ranked", JOBS)
                for request in self._take(client, vhost, "requests", JOBS):
                    client.publish("", request.properties["reply-to"], request.body.upper(),
                                   **{"correlation-id": request.properties["correlation-id"]})
                self._take(client, vhost, "replies", JOBS)
                self.seen[vhost, "left"] = [frame.body for queue in QUEUES if queue not in ("log", "ha.bulk")
                                            for frame in client.take_all(queue)]
        with self.bulk_consumer(broker) as consume:
            consume(BULK)
        # It is being moved when nodes are killed, so its messages may be repeated and overtaken.
        self.seen["bulk"] = [seen for _, seen in sorted(self._bulk.items())]
        with self._log_user(broker) as user:
            self.seen["log"] = [each.body for each in user.read_through(LOG[-1])]
            self.seen |= {name: user.resume(name, LOG[-1]) for name in ("slow", "fast")}

    @staticmethod
    def _log_user(broker):
        def connect():
            with contextlib.ExitStack() as stack, contextlib.suppress(AssertionError):
                user = stack.enter_context(StreamUser(broker, "log", VHOSTS[0]))
                if user.is_served():
                    stack.pop_all()
                    return user
            return None
        return await_that(connect, "the stream is available", TIMEOUT)

    @staticmethod
    def _connect(broker, vhost):
        """Declares everything, as applications do at each start."""
        client = broker.client(vhost=vhost)

        def declare(method, fields):
            client.say(method, fields)
            answer = client.next(TIMEOUT)
            assert answer and answer.name == f"{method}-ok", (fields, answer)
        for name in ("work", "retry"):
            declare("exchange.declare", {"exchange": name, "type": "topic", "durable": True})
        for name, arguments in QUEUES.items():
            if name != "log" or vhost == VHOSTS[0]:
                declare("queue.declare", {"queue": name, "durable": True, "arguments": {
                    key: Value("S" if isinstance(value, str) else "l", value) for key, value in arguments.items()}})
        for exchange, key, name in BINDINGS:
            declare("queue.bind", {"queue": name, "exchange": exchange, "routing-key": key})
        return client

    @staticmethod
    def _publish(client, vhost):
        messages = [("bulk", b"%d" % number, {}) for number in range(BULK if vhost == VHOSTS[0] else 0)]
        for number in range(JOBS):
            body = f"{vhost} {number}".encode()
            messages += [
                (f"job.{number}", body, {}), (f"mail.{number}", body, {}), ("rank", body, {"priority": number * 3 % 5}),
                (f"event.kind{number}", body, {"timestamp": 1700000000 + number, "message-id": f"m{number}",
                                               "headers": {"tenant": Value("S", vhost)}}),
                ("rpc", body, {"reply-to": "replies", "correlation-id": f"c{number}"})]
        client.ask("confirm.select", {})
        for key, body, properties in messages:
            client.publish("work", key, body, **{"delivery-mode": 2, **properties})
        waiting = set(range(1, len(messages) + 1))
        while waiting:
            frame = client.next(TIMEOUT)
            assert frame and frame.name == "basic.ack", frame
            tag = frame.fields["delivery-tag"]
            waiting -= set(range(min(waiting), tag + 1)) if frame.fields["multiple"] else {tag}

    def _take(self, client, vhost, queue, count, rejects=False):
        def get():
            frame = client.ask("basic.get", {"queue": queue})
            return frame if frame and frame.name == "basic.get-ok" else None
        frames = [await_that(get, f"a message in {queue} of {vhost}") for _ in range(count)]
        for frame in frames:
            tag = {"delivery-tag": frame.fields["delivery-tag"]}
            client.say(*(("basic.reject", {**tag, "requeue": False}) if rejects else ("basic.ack", tag)))
        self.seen.setdefault((vhost, queue), []).extend(map(seen_of, frames))
        return frames


class RabbitMqTest(unittest.TestCase):
    """The source is one server of the installed version."""

    only_if_named = WITH_RABBITMQ
    has_mirrors = False

    def start_rabbits(self):
        try:
            installation = rabbitmq.find(with_mirrors=self.has_mirrors)
        except Missing as why:
            raise unittest.SkipTest(str(why)) from None
        rabbits = []
        for _ in range(3 if self.has_mirrors else 1):
            rabbit = rabbitmq.RabbitMq(installation=installation, beside=rabbits[0] if rabbits else None,
                                       management=True, streams=True)
            rabbit.environment["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] += " +sbwt none +sbwtdcpu none +sbwtdio none +S 1"
            if rabbits:  # It joins at its start, and gets the definitions from the first one.
                rabbit.settings |= {"cluster_formation.classic_config.nodes.1": rabbits[0].member,
                                    "cluster_formation.peer_discovery_backend": "classic_config",
                                    "load_definitions": None}
            rabbits.append(self.enterContext(rabbit))
        self.await_rabbits(rabbits)
        return rabbits

    def await_rabbits(self, rabbits):
        def are_listed():
            with contextlib.suppress(OSError, ValueError):
                listeners = (rabbits[0].api("GET", "/overview")[1] or {}).get("listeners", [])
                return sum(each["protocol"] == "stream" for each in listeners) == len(rabbits)
            return False
        await_that(are_listed, "all servers are in one cluster", TIMEOUT)

    def delete_vhosts(self, *brokers):
        for broker in brokers:
            for vhost in VHOSTS:
                self.assertIn(broker.api("DELETE", f"/vhosts/{vhost}", seconds=TIMEOUT)[0], (204, 404))

    def run_alone(self, broker):
        application = Application(self.has_mirrors)
        application.begin(broker)
        application.go_on(broker)
        application.end(broker)
        self.delete_vhosts(broker)
        self.assertEqual([application.seen[name] for name in ("log", "slow", "fast")], [LOG, LOG[4:], LOG[15:]])
        self.assertEqual([each["priority"] for each in application.seen["shop", "ranked"]], [4, 3, 2, 1, 0])
        self.assertEqual([death["count"] for death in application.seen["depot", "jobs"][-1]["headers"]["x-death"]],
                         [2, 2])
        return application.seen

    def run_moved(self, step, rabbits, nodes):
        """Clients use the first server of each side. That of RabbitMQ has the masters of the queues, and is killed."""
        source, target = (rabbits[0], nodes["a"]) if step == "start" else (nodes["a"], rabbits[0])

        def link():
            nodes["a"].ctl("migrate", step, f"http://{ADMIN[0]}@127.0.0.1:{rabbits[0].management_port}", "--amqp",
                           ",".join(f"amqp://127.0.0.1:{each.port}" for each in rabbits), "--offsets", "slow,fast",
                           stdin=ADMIN[1])
        application = Application(self.has_mirrors)
        application.begin(source)
        with contextlib.closing(source.client(vhost=VHOSTS[0])):  # Without clients, `back` moves all at once.
            link()
        application.go_on(source)
        save_queues(rabbits[0])
        nodes.await_votes()
        with application.bulk_consumer(target) as consume, contextlib.closing(source.client(vhost=VHOSTS[0])) as client:
            def backlog():
                return client.ask("queue.declare", {"queue": "ha.bulk", "passive": True}).fields["message-count"]
            consume(1)
            lengths = [backlog()]
            for count in range(20, BULK, 20):  # Until the link is seen to take more.
                consume(count)
                lengths.append(backlog())
                if count >= 200 and lengths[-1] < lengths[-2]:
                    break
            waiting = lengths[-1]
            self.assertTrue(0 < waiting < lengths[-2], f"{step}: the messages do not move at the kill: {set(lengths)}")
            rabbits[0].kill()
            nodes["c"].kill()
        nodes["c"].start()
        rabbits[0].start()
        self.await_rabbits(rabbits)
        ended = []

        def finishes():  # It refuses while statistics still show a client or a stopped node.
            ended.append(nodes["a"].attempt("migrate", "finish"))
            return ended[-1].returncode != 69
        await_that(finishes, lambda: ended[-1].stderr, TIMEOUT, every=2)
        self.assertEqual(ended[-1].returncode, 0, ended[-1].stdout + ended[-1].stderr)
        application.end(target)
        arrived = len(application.seen["bulk"])
        print(f"{step}: killed 1 of {len(rabbits)} RabbitMQ servers and 1 of 3 nodes while {waiting} of {BULK} messages "
              f"waited in the source; {BULK - arrived} lost, {application.bulk_deliveries - arrived} repeated")
        self.delete_vhosts(source, target)
        return application.seen

    def test_consumers_see_the_same(self):
        rabbits = self.start_rabbits()
        alone = self.run_alone(rabbits[0])
        nodes = self.enterContext(Cluster("abc", management=True, streams=True))
        nodes["a"].ctl("set_cluster_name", "new")
        for step, visible in (("start", lambda seen: seen), ("back", as_after_back)):
            moved = self.run_moved(step, rabbits, nodes)
            for name, expected in alone.items():
                with self.subTest(step=step, consumer=name):
                    self.assertEqual(list(map(visible, moved[name])), list(map(visible, expected)))


class MirroredSourceTest(RabbitMqTest):
    """The source is a cluster of three servers of RabbitMQ 3."""

    has_mirrors = True


if __name__ == "__main__":
    runner.main()
