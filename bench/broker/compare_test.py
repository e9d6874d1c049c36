"""Tests of the comparison, without brokers."""

import contextlib
import io
import unittest

from bench.broker import compare, scenarios
from bench.broker.load import Failed
from tests.harness import runner


class ReportTest(unittest.TestCase):
    def report(self, values, against):
        out = io.StringIO()
        with contextlib.redirect_stdout(out):
            compare.report(values, against)
        return out.getvalue().splitlines()

    def test_medians_and_ratios_have_their_names(self):
        lines = self.report({
            ("broker", "durable_1k", "rate"): ([30.0, 10.0, 20.0], "msg/s"),
            ("rabbitmq", "durable_1k", "rate"): ([5.0], "msg/s"),
            ("broker", "start", "rss"): ([40.0], "MiB"),
        }, "rabbitmq")
        self.assertEqual(lines, [
            "figure broker.durable_1k.rate 20 msg/s",
            "figure rabbitmq.durable_1k.rate 5 msg/s",
            "figure broker.idle.rss 40 MiB",
            "figure broker.durable_1k.ratio 4 times",
        ])

    def test_one_broker_has_no_ratio(self):
        lines = self.report({("broker", "durable_1k", "rate"): ([1.0], "msg/s")}, None)
        self.assertEqual(lines, ["figure broker.durable_1k.rate 1 msg/s"])


class MeasureTest(unittest.TestCase):
    def test_a_failed_scenario_does_not_stop_the_others(self):
        class Fake:
            class group:
                @staticmethod
                def freeze():
                    pass

                @staticmethod
                def thaw():
                    pass

            def __init__(self, name):
                self.name = name

        def scenario(broker, _tool, _scale):
            if broker.name == "bad":
                raise Failed("no")
            return {"rate": (1.0, "msg/s")}

        scenarios.ALL["test"] = scenario
        try:
            scale = compare.Scale(seconds=1, rounds=2, connections=1, idle_connections=1)
            with contextlib.redirect_stderr(io.StringIO()):
                values, failures = compare.measure([Fake("good"), Fake("bad")], None, scale, ["test"])
        finally:
            del scenarios.ALL["test"]
        self.assertEqual(values, {("good", "test", "rate"): ([1.0, 1.0], "msg/s")})
        self.assertEqual(failures, ["bad.test", "bad.test"])


if __name__ == "__main__":
    runner.main()
