"""The environment of a case in Python: a cluster with clients, conditions to wait for, and measured times."""

import collections
import contextlib
import dataclasses
import functools
import shutil
import tempfile
import time

from chaos.hosts.bystander import Bystander
from chaos.hosts.network import Network
from chaos.hosts.nodes import Cluster, Machine
from chaos.hosts.witness import TROUBLE, Witness
from tests.harness.waiting import await_that

_LOOK = 0.01


class Failed(Exception):
    """The cluster does not behave as the case expects."""


class NotStarted(Failed):
    """The cluster has not formed, so the case was not played."""


@dataclasses.dataclass
class Outcome:
    """The results of a case that was played to its end."""

    seconds: dict = dataclasses.field(default_factory=dict)  # See Stage.seconds.
    verdicts: list = dataclasses.field(default_factory=list)  # For cases that continue after a failed expectation.
    totals: dict = dataclasses.field(default_factory=dict)  # Figures that are summed over all cases of a run.


class Stage:
    def __init__(self, cluster):
        self.cluster = cluster
        self.began = time.time()
        self.seconds = collections.defaultdict(list)  # For example "fence" -> measured durations.
        self.outcome = Outcome(self.seconds)
        self.witnesses = []

    def witness(self, **choices):
        """Starts a publisher and a consumer that run until the end. They use all nodes, or those in `nodes`."""
        choices.setdefault("nodes", self.cluster.nodes)
        choices.setdefault("queue", f"witness-{len(self.witnesses)}")
        witness = Witness(**choices)
        witness.start()
        self.witnesses.append(witness)
        self.await_that(lambda: witness.count() > 0, 20, f"a message to '{witness.queue}' is confirmed")
        return witness

    def await_votes(self):
        """Waits until any one node may fail. New nodes do not vote at first, so the others may all be needed."""
        self.await_that(self.cluster.is_redundant, 20, "any one node may fail")

    @staticmethod
    def let_all_vote():
        """Waits until all nodes vote, which takes a second or two after they have joined."""
        time.sleep(3)

    def await_that(self, holds, within, what, every=_LOOK):
        """Waits until holds() is true. Returns the seconds that this took."""
        begun = time.monotonic()
        await_that(holds, what, within, every, Failed)
        return time.monotonic() - begun

    def await_fenced(self, *numbers, within=10):
        for number in numbers:
            node = self.cluster[number]
            self.seconds["fence"].append(
                self.await_that(lambda node=node: not node.serves(), within, f"{node.name} is fenced"))

    def await_serving(self, *numbers, within=20, as_unfenced=True):
        for number in numbers:
            node = self.cluster[number]
            took = self.await_that(node.serves, within, f"{node.name} serves clients")
            if as_unfenced:
                self.seconds["unfence"].append(took)

    def await_members(self, queue, *names, within=20):
        """Waits until the voting members of the quorum queue are exactly on these nodes, and none is missing."""
        first = self.cluster[0]

        def are_there():
            voters = {row["Node Name"] for row in first.ctl("quorum_status", queue) or []
                      if row["Membership"] == "voter"}
            missing = {row["name"]: row["missing_members"]
                       for row in first.ctl("list_queues", "name", "missing_members") or []}
            return voters == {f"warren@{name}" for name in names} and missing[queue] == 0

        self.await_that(are_there, within, f"'{queue}' has its members on {', '.join(names)}")

    def expect_never_fenced(self, *numbers):
        """Checks that these nodes have served clients since the case began."""
        for number in numbers:
            node = self.cluster[number]
            if any(at > self.began for at in node.events("node.clients_refused")) or not node.serves():
                raise Failed(f"{node.name} has refused clients")

    def expect_progress(self, witness, within=10):
        """Waits until further messages are confirmed. Returns the seconds that this took."""
        before = witness.count()
        return self.await_that(lambda: witness.count() > before + 5, within,
                               f"further messages to '{witness.queue}' are confirmed")

    @contextlib.contextmanager
    def others_are_served(self, logs_in=True, publishes=True, within=1.0):
        """Checks that each node answers an ordinary client within this time while the block runs."""
        bystanders = [Bystander(node, logs_in, publishes) for node in self.cluster.nodes]
        for bystander in bystanders:
            bystander.start()
        try:
            yield
        finally:
            for bystander in bystanders:
                bystander.stop()
        for bystander in bystanders:
            name = bystander.node.name
            self.seconds["served"].append(bystander.longest)
            if bystander.trouble:
                raise Failed(f"{name} failed another client after {bystander.rounds} rounds: "
                             f"{bystander.trouble}")
            if bystander.longest > within:
                raise Failed(f"{name} took {bystander.longest:.2f} s to serve another client")

    def judge(self):
        for witness in self.witnesses:
            lost = witness.judge()
            if lost:
                raise Failed(f"{len(lost)} of {witness.count()} confirmed messages of "
                             f"'{witness.queue}' are lost, such as {lost[:5]}")
        for node in self.cluster.nodes:
            if node.crashed():
                raise Failed(f"{node.name} has crashed")


def case(nodes, settings=None, machine=Machine()):
    """Makes a function that takes a Stage a case, which runs with this number of nodes. After the function, checks
    that all nodes serve clients, and that no confirmed message is lost."""

    def wrap(play):
        @functools.wraps(play)
        def run(programs):
            folder = tempfile.mkdtemp(prefix="warren-chaos-")
            network = Network(nodes)
            cluster = Cluster(folder, network, nodes, programs, settings or {}, machine)
            stage, kind_of_failure = Stage(cluster), NotStarted
            try:
                cluster.start()
                stage.await_serving(*range(nodes), as_unfenced=False)
                if nodes > 2:
                    stage.await_votes()
                stage.began, kind_of_failure = time.time(), Failed
                play(stage)
                network.heal()
                stage.await_serving(*range(nodes), as_unfenced=False)
                stage.judge()
            except (Failed, *TROUBLE) as failure:
                logs = "\n".join(f"--- {node.name}\n{node.last_words()}" for node in cluster.nodes)
                what = str(failure) if isinstance(failure, Failed) else repr(failure)
                raise kind_of_failure(f"{what}\n{logs}") from None
            finally:
                for witness in stage.witnesses:
                    witness.publisher.stop()
                    witness.consumer.stop()
                cluster.stop()
                network.close()
                shutil.rmtree(folder, ignore_errors=True)
            return stage.outcome

        run.is_case = True
        return run

    return wrap
