"""A Celery worker with three broker URLs survives kill -9 of its node. Starts a cluster of its own."""

import os
import pathlib
import subprocess
import sys

from tests.conformance import checks
from tests.conformance.checks import Skip, check, expect
from tests.harness import programs
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster

HERE = pathlib.Path(__file__).parent


@check
def a_worker_continues_on_another_node():
    if "WARREN_BIN" not in os.environ:
        raise Skip("it kills a node, so it needs the programs")
    programs.use(os.environ["WARREN_BIN"])
    with Cluster("abc") as nodes:
        nodes.await_votes()
        nodes["b"].client().ask("queue.declare", {"queue": "celery", "durable": True})  # Not on the node that fails.
        os.environ["CONFORMANCE_BROKERS"] = ";".join(f"{node.uri}//" for node in nodes.values())
        worker = subprocess.Popen([sys.executable, "-m", "celery", "-A", "tasks", "worker", "--pool", "solo",
                                   "--loglevel", "critical"], cwd=HERE, stdout=subprocess.DEVNULL)
        try:
            os.environ["CONFORMANCE_BROKERS"] = f"{nodes['c'].uri}//"
            from tests.conformance.celery_failover import tasks
            expect(tasks.add.delay(1, 2).get(timeout=30), 3)
            nodes["a"].kill()
            expect(tasks.add.delay(3, 4).get(timeout=40), 7)
            await_that(lambda: tasks.app.control.ping(timeout=1), "the worker answers a ping", 20)
            expect(worker.poll(), None)
        finally:
            worker.kill()
            worker.wait()


checks.main(seconds=200)
