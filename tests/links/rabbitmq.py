"""RabbitMQ as the other side of links."""

import json
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench" / "broker"))
import server as servers
from brokers import RabbitMq
from player import Server
from processes import Missing


class LinkedRabbitMq(RabbitMq):
    """A RabbitMQ server whose cluster is named "rabbit"."""

    plugins = ("rabbitmq_federation", "rabbitmq_shovel")

    @classmethod
    def prepare(cls, add_cleanup):
        """Returns a server that is not started yet. Skips the test if RabbitMQ is not installed."""
        folder = tempfile.TemporaryDirectory(prefix="warren-test-")
        add_cleanup(folder.cleanup)
        try:
            rabbit = cls(folder.name)
        except Missing as why:
            raise unittest.SkipTest(str(why)) from None
        add_cleanup(rabbit.stop)
        return rabbit

    def environment(self, epmd_port):
        variables = super().environment(epmd_port)
        variables["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] += " +sbwt none +S 1"  # Leaves the CPU to the other side.
        return variables

    def define(self, sections):
        """Must be called before the start: definitions in a file spare several calls of rabbitmqctl, each of which
        takes seconds."""
        file = pathlib.Path(self.folder) / "definitions.json"
        file.write_text(json.dumps(servers.definitions({
            "global_parameters": [{"name": "cluster_name", "value": "rabbit"}], **sections})))
        self.settings["load_definitions"] = file

    @property
    def uri(self):
        return "amqp://{}:{}@127.0.0.1:{}".format(*servers.ADMIN, self.port)

    def server(self):
        return Server(("127.0.0.1", self.port), *servers.ADMIN, 10)

    def save_queues(self):
        """Writes the names of quorum queues to the disk. RabbitMQ 3.10 does so only seconds after a declaration, and a
        quorum queue is empty after a restart if the server was killed before."""
        self.ctl("eval", "[ok = dets:sync(Table) || Table <- dets:all()].")

    def restart(self):
        """Kills the server, and starts it again."""
        self.group.stop(patience=0)
        self.stop()
        self.start()
