"""Measures the management HTTP API and the metrics of a node with many queues.

Prints lines `figure NAME VALUE UNIT`. Times are medians of several requests.
"""

import json
import statistics
import sys
import time

from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import Failed, LoadTool
from tests.harness import http_client
from tests.harness.rabbitmq import RabbitMq
from tests.harness.waiting import await_that
from tests.harness.warren import Node

_PAGE = "/api/queues?page=1&page_size=100&sort=messages&sort_reverse=true"


def request(port, path, method="GET", body=None):
    """Returns the body of the answer."""
    answer = http_client.request(port, path, method, body, login=("guest", "guest"), seconds=300)
    if answer.status >= 400:
        raise Failed(f"{method} {path}: {answer.status} {answer.body[:200]!r}")
    return answer.body


def milliseconds(port, path, times=9):
    request(port, path)
    taken = []
    for _ in range(times):
        begin = time.monotonic()
        request(port, path)
        taken.append((time.monotonic() - begin) * 1000)
    return statistics.median(taken)


def declare(broker, count):
    arguments = {"x-queue-type": "classic"}
    queues = [{"name": f"queue-{number}", "vhost": "/", "durable": True, "auto_delete": False, "arguments": arguments}
              for number in range(count)]
    request(broker.management_port, "/api/definitions", "POST", {"queues": queues})
    await_that(lambda: len(json.loads(request(broker.management_port, "/api/queues?columns=name"))) >= count,
               f"{broker.name} lists {count} queues")


def polling_cpu(broker, seconds):
    """Returns the CPU time for a dashboard that requests the overview and a page every 5 seconds, in percent of a core."""
    begin = broker.group.cpu_seconds()
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        request(broker.management_port, "/api/overview")
        request(broker.management_port, _PAGE)
        time.sleep(5)  # The interval of the dashboard.
    polled = broker.group.cpu_seconds() - begin
    begin = broker.group.cpu_seconds()
    time.sleep(seconds)  # The same without the dashboard.
    return (polled - (broker.group.cpu_seconds() - begin)) / seconds * 100


def message_rate(tool, broker, seconds):
    """Returns the number of transient messages per second through one queue."""
    summary = tool.run(["-h", broker.uri, "-s", 100, "-a", "-z", seconds], timeout=seconds + 60)
    return summary["received"]["total"] / summary["seconds"]


def statistics_ratio(tool, observed, unobserved, rounds=40, seconds=1):
    """Returns the message rate with statistics, divided by the rate without. The brokers are measured in turn, so that
    other load on the machine affects both. There are many short runs, because the rate of a run depends on the threads
    that serve its connections. Together they include the collection of statistics, which happens every 5 seconds."""
    rates = {observed.name: [], unobserved.name: []}
    for number in range(rounds):
        for broker in (observed, unobserved) if number % 2 else (unobserved, observed):
            rates[broker.name].append(message_rate(tool, broker, seconds))
    return statistics.mean(rates[observed.name]) / statistics.mean(rates[unobserved.name])


def measure(broker, prefix, queues):
    say(f"{broker.name}: declares {queues} queues")
    declare(broker, queues)
    thousands = f"{queues // 1000}k"
    print_figure(f"{prefix}management.queues_{thousands}.ms", milliseconds(broker.management_port, _PAGE), "ms")
    print_figure(f"{prefix}management.queues_{thousands}_all.ms",
                 milliseconds(broker.management_port, "/api/queues", 5), "ms")
    if isinstance(broker, Node):
        print_figure("management.polling.cpu", polling_cpu(broker, 20), "%")
        print_figure("metrics.aggregated.ms", milliseconds(broker.metrics_port, "/metrics"), "ms")
        print_figure(f"metrics.per_object_{thousands}.ms",
                     milliseconds(broker.metrics_port, "/metrics/per-object"), "ms")


def run(options, stack):
    choices = {"management": True, "as_installed": True}
    with Node("broker", metrics=True, **choices) as observed:
        measure(observed, "", options.queues)
        say("measures the message rate with and without statistics")
        with Node("without-statistics", {"management_agent.disable_metrics_collector": "true"}, **choices) as unobserved:
            declare(unobserved, options.queues)
            print_figure("management.statistics.ratio", statistics_ratio(LoadTool(), observed, unobserved), "ratio")
    if options.against:
        measure(stack.enter_context(RabbitMq(**choices)), "rabbitmq.", options.queues)
    return []


def main(arguments):
    parser = new_parser("management", __doc__)
    parser.add_argument("--queues", type=int, default=10_000)
    return run_and_clean_up(run, parser.parse_args(arguments))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
