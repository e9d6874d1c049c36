"""Declares and deletes queues on one node, and checks that its memory does not grow with their number.

The default sizes take minutes with optimised programs, so `./dev test` does not run this.
"""

import argparse
import concurrent.futures
import sys
import time

from tests.harness import programs
from tests.harness.amqp import wire
from tests.harness.warren import Node

_MIB = 1 << 20
_CLIENTS = 8
_AT_ONCE = 25  # Queues for which a client sends its commands before it reads the answers.
KINDS = {
    "durable": {"durable": True},
    "transient": {},
    "exclusive": {"exclusive": True},
    "quorum": {"durable": True, "arguments": {"x-queue-type": wire.Value("S", "quorum")}},
}


def _churn(client, kinds, numbers, uses):
    for begin in range(0, len(numbers), _AT_ONCE):
        answers = []
        for number in numbers[begin:begin + _AT_ONCE]:
            queue = f"churn-{number}"
            client.say("queue.declare", {"queue": queue, **KINDS[kinds[number // _CLIENTS % len(kinds)]]})
            answers.append("queue.declare-ok")
            if uses:
                client.say("queue.bind", {"queue": queue, "exchange": "amq.topic", "routing-key": f"{queue}.#"})
                client.publish("amq.topic", queue, b"message")
                answers.append("queue.bind-ok")
            client.say("queue.delete", {"queue": queue})
            answers.append("queue.delete-ok")
        for expected in answers:
            answer = client.next()
            if answer is None or answer.name != expected:
                raise AssertionError(f"expected {expected}, got {answer}")


def churn(clients, kinds, numbers, uses):
    """Declares and deletes a queue for each number. If `uses`, each queue gets a binding and a message."""
    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        for done in [pool.submit(_churn, client, kinds, numbers[at::len(clients)], uses)
                     for at, client in enumerate(clients)]:
            done.result()


def main():
    parser = argparse.ArgumentParser(prog="python3 -m tests.limits.churn", description=__doc__)
    programs.add_option(parser)
    parser.add_argument("--first", type=int, default=100_000, help="queues before the first measurement")
    parser.add_argument("--last", type=int, default=500_000, help="queues before the last measurement")
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=list(KINDS), help="used in turn")
    parser.add_argument("--use", action="store_true", help="bind each queue, and publish a message to it")
    parser.add_argument("--growth", type=int, default=16, metavar="MIB", help="the most that memory may grow")
    parser.add_argument("--under", default="", metavar="COMMAND", help="runs the node, for example a heap profiler")
    options = parser.parse_args()
    node = Node(management=True, metrics=True)
    node.command[:0] = options.under.split()
    with node:
        clients = [node.client() for _ in range(_CLIENTS)]
        began, done, memory = time.monotonic(), 0, []
        for step in range(9):
            until = options.first + (options.last - options.first) * step // 8
            churn(clients, options.kinds, range(done, until), options.use)
            done = until
            memory.append(node.group.resident_bytes() / _MIB)
            print(f"{done:9} queues after {time.monotonic() - began:4.0f} s: {memory[-1]:6.1f} MiB", flush=True)
    growth = memory[-1] - memory[0]
    print(f"memory has grown by {growth:.1f} MiB; the limit is {options.growth} MiB")
    return 0 if growth <= options.growth else 1


if __name__ == "__main__":
    sys.exit(main())
