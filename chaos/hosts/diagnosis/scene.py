"""The tools with which incidents are set up: definitions, and applications that stop when the case ends."""

import contextlib
import pathlib
import tempfile

from chaos.hosts.diagnosis.applications import Producer, Repeater, Worker
from chaos.hosts.stage import Failed
from tests.harness.amqp.client import Client


class Scene(contextlib.ExitStack):
    """Queues are declared on n0, which then leads them. Applications use n0 and n1 unless they name `nodes`."""

    def __init__(self, stage):
        super().__init__()
        self.stage, self.cluster = stage, stage.cluster
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="warren-chaos-")))

    def api(self, method, path, body=None, on=0):
        answer = self.cluster[on].api(method, path, body)
        if answer.status >= 300:
            raise Failed(f"{method} {path} was answered by {answer.status} {answer.body.decode(errors='replace')}")

    def operate(self, number, *words):
        if not self.cluster[number].operate(*words):
            raise Failed(f"warrenctl {' '.join(words)} has failed on {self.cluster[number].name}")

    def queue(self, name, arguments=None, kind="quorum", on=0):
        arguments = {"x-queue-type": kind, **(arguments or {})}
        self.api("PUT", f"/queues/%2F/{name}", {"durable": True, "arguments": arguments}, on)

    def shovel(self, name, source, destination, more=None):
        self.api("PUT", f"/parameters/shovel/%2F/{name}", {"value": {
            "src-uri": "amqp://", "src-queue": source, "dest-uri": "amqp://", "dest-queue": destination, **(more or {})}})

    def policy(self, name, pattern, definition, priority=0):
        self.api("PUT", f"/policies/%2F/{name}",
                 {"pattern": pattern, "apply-to": "queues", "definition": definition, "priority": priority})

    def connect(self, **settings):
        """Returns a context with a Client of n0."""
        return contextlib.closing(Client(self.cluster[0].server, **settings))

    def publish(self, queue, body):
        with self.connect() as client:
            client.publish_confirmed(queue, [body])

    def producer(self, key, rate, nodes=None, **choices):
        return self._start(Producer(nodes or self.cluster.nodes[:2], key, rate, **choices))

    def worker(self, queue, nodes=None, **choices):
        return self._start(Worker(nodes or self.cluster.nodes[1::-1], queue, **choices))

    def repeat(self, action, every):
        return self._start(Repeater(action, every))

    def flow(self, queue, rate, arguments=None, kind="quorum", **choices):
        """Declares a queue. Returns its new producer and its new worker, which gets the `choices`."""
        self.queue(queue, arguments, kind)
        worker = self.worker(queue, **choices)
        return self.producer(queue, rate), worker

    def restart(self, number, settings=None):
        """Restarts a node as an operator would, and waits until the cluster can do without any node again."""
        node = self.cluster[number]
        node.stop()
        node.configure(settings or {})
        node.start()
        self.stage.await_serving(number, within=60, as_unfenced=False)
        self.stage.await_that(self.cluster.is_redundant, 60, "any one node may fail", every=0.5)

    def _start(self, application):
        application.start()
        self.callback(application.stop)
        return application
