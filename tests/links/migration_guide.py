"""Runs the example of docs/migrating-from-rabbitmq.md with RabbitMQ. With WARREN_UPDATE_GUIDE=1, writes the output of
each step into the guide. Otherwise only compares the headers of tables: ports and versions differ between runs."""

import itertools
import os
import pathlib
import re

from tests.harness import runner
from tests.harness.waiting import await_that
from tests.links import migration
from tests.links.clusters import WITH_RABBITMQ, start_rabbitmq
from tests.links.migration import TIMEOUT, policy, queue

GUIDE = pathlib.Path(__file__).parents[2] / "docs/migrating-from-rabbitmq.md"


def aligned(output):
    """Replaces the tabs between columns with spaces."""
    lines = []
    for _, rows in itertools.groupby((line.split("\t") for line in output.splitlines()), len):
        rows = list(rows)
        widths = [max(map(len, column)) for column in zip(*rows)]
        lines += ["  ".join(map(str.ljust, row, widths)).rstrip() + "\n" for row in rows]
    return "".join(lines)


def headers(output):
    return [line.split() for line in output.splitlines() if line.startswith(("vhost", "result"))]


class RabbitMqTest(migration.MigrationTest):
    only_if_named = WITH_RABBITMQ

    def show(self, step, *words, code=0):
        ended = self.migrate(step, *words, code=code)
        block = re.compile(rf"(<!-- output of {step} -->\n)(```text\n.*?```\n)?", re.DOTALL)
        guide = GUIDE.read_text()
        if os.environ.get("WARREN_UPDATE_GUIDE"):
            GUIDE.write_text(block.sub(lambda old: f"{old[1]}```text\n{aligned(ended.stdout)}```\n", guide))
        else:
            shown = block.search(guide)[2]
            self.assertTrue(shown, f"the guide lacks the output of {step}: set WARREN_UPDATE_GUIDE=1")
            self.assertEqual(headers(shown), headers(ended.stdout), "the guide is old: set WARREN_UPDATE_GUIDE=1")

    def test_the_guide_has_the_output_of_each_step(self):
        self.old = start_rabbitmq(self.enterContext, lambda _: {}, [], management=True, streams=True)
        self.await_api()
        self.new = self.start_node("warren", streams=True)
        self.api("POST", "definitions", {"queues": [queue("orders", "quorum"), queue("mails"), queue("log", "stream")],
                                         "policies": [policy("mails", {"max-length": 1000})]})
        self.fill(self.old, "orders", [b"order"] * 120)
        self.fill(self.old, "mails", [b"mail"] * 7)
        self.fill(self.old, "log", [b"event"] * 30)
        await_that(lambda: [row.get("messages") for row in self.api("GET", "queues")][1:] == [7, 120], "statistics", TIMEOUT)
        self.show("check")
        self.show("start")
        await_that(lambda: [row["link"] for row in self.status().values()][1:] == ["running"] * 2, "running links", TIMEOUT)
        self.show("follow", "--timeout", "5", code=75)
        self.fill(self.old, "log", [b"event"] * 2)
        await_that(lambda: "run migrate finish" in self.migrate("status").stdout, "no clients", TIMEOUT)
        self.show("status")
        self.show("finish")
        self.show("back")
        self.migrate("finish")
        self.migrate("start")
        self.fill(self.new, "mails", [b"mail"] * 3)
        await_that(lambda: not [row for row in self.new.rows("list_connections", "port") if row["port"]], "no clients")
        self.show("abort")


if __name__ == "__main__":
    runner.main()
