"""Measures a standby cluster and a backup: ./dev bench standby [--only ROW...].

Prints lines `figure NAME VALUE UNIT`; progress goes to stderr. bench/standby/README.md explains the figures.
"""

import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import random
import statistics
import sys
import time

from bench.broker.comparing import new_parser, print_figure, run_and_clean_up, say
from bench.broker.load import Failed, LoadTool
from bench.standby.distant_link import DistantLink
from tests.harness import programs
from tests.harness.processes import Group
from tests.harness.sites import Site, Sites
from tests.harness.waiting import await_that

_ROUND_TRIP = 0.05
_MIB = 1 << 20
_TIMEOUT = 300


@dataclasses.dataclass(frozen=True)
class Scale:
    nodes: int = 3
    seconds: float = 5  # Of one run of the load.
    rate: int = 5000
    queues: int = 2000
    messages: int = 5_000_000
    absent_mib: int = 1024  # Published in each half of the standby's absence.
    backlog_mib: int = 2048  # At the switchover.


TINY = Scale(nodes=1, seconds=0.2, rate=500, queues=5, messages=100, absent_mib=1, backlog_mib=1)


def _start(stack, brokers):
    """Kills the nodes in the end, which is faster than a shutdown."""
    stack.enter_context(brokers)
    for site in (brokers.east, brokers.west) if isinstance(brokers, Sites) else (brokers,):
        stack.callback(site.kill)
    return brokers


def _sites(stack, east, west):
    sites = _start(stack, Sites(east, west, paired=False, as_installed=True, management=True))
    for site in (sites.east, sites.west):
        if len(site) > 1:
            site.await_votes()
    return sites


def _declare(site, names):
    """Declares quorum queues, and binds them to the exchange amq.fanout."""
    site.node.ctl("import_definitions", stdin=json.dumps({
        "queues": [{"vhost": "/", "name": name, "durable": True, "auto_delete": False,
                    "arguments": {"x-queue-type": "quorum"}} for name in names],
        "bindings": [{"vhost": "/", "source": "amq.fanout", "destination": name, "destination_type": "queue",
                      "routing_key": "", "arguments": {}} for name in names]}))


def _fill(site, count, size):
    """Publishes this many messages to each queue."""
    LoadTool().run(["-h", site.node.uri, "-y", 0, "-C", count, "-c", 250, "-s", size, "-f", "persistent", "-p",
                    "-e", "amq.fanout", "-k", "", "-u", "none", "--confirm-timeout", _TIMEOUT], _TIMEOUT)


def _load(site, *limits, size=1024):
    """Publishes to the queue "q" with confirms, and consumes. Returns the summary of warren-perf."""
    return LoadTool().run(["-h", site.node.uri, "-u", "q", "-p", "-s", size, "-f", "persistent", "-c", 2000, "-q", 2000,
                           "-A", 50, *limits], _TIMEOUT)


def _messages(site):
    return sum(row.get("messages") or 0 for row in site.node.rows("list_queues", "messages"))


def promote(stack, scale):
    sites = _sites(stack, 1, scale.nodes)
    _declare(sites.east, [f"q{number}" for number in range(scale.queues)])
    _fill(sites.east, scale.messages // scale.queues, 100)
    begun = time.monotonic()
    sites.pair(seconds=_TIMEOUT)
    await_that(lambda: _messages(sites.west) == scale.messages, "the standby has all messages", _TIMEOUT)
    print_figure("standby.first_copy.s", time.monotonic() - begun, "s")
    sites.east.kill()
    begun = time.monotonic()
    sites.failover()
    client = sites.west.node.client()
    client.ask("confirm.select", {})
    client.publish("amq.fanout", "", b"to all queues", **{"delivery-mode": 2})
    if (answer := client.next(_TIMEOUT)) is None or answer.name != "basic.ack":
        raise Failed(f"the promoted site has answered a message with {answer}")
    print_figure("standby.promote.s", time.monotonic() - begun, "s")
    await_that(lambda: _messages(sites.west) == scale.messages + scale.queues,
               lambda: f"the promoted site has all messages, not {_messages(sites.west)}")


def switchover(stack, scale):
    sites = _sites(stack, 1, 1)
    _declare(sites.east, [f"q{number}" for number in range(4)])
    count = scale.backlog_mib * 1024
    _fill(sites.east, count // 4, 1024)
    sites.pair(seconds=_TIMEOUT)
    begun = time.monotonic()
    sites.switchover()
    await_that(lambda: sites.east.node.attempt("standby", "check").returncode == 0,
               lambda: f"the old site follows: {sites.east.status()}", _TIMEOUT)
    print_figure("standby.switchover.check.s", time.monotonic() - begun, "s")
    print_figure("standby.switchover.backlog", scale.backlog_mib, "MiB")
    sites.west.kill()
    sites.failover()
    await_that(lambda: _messages(sites.east) == count,
               lambda: f"the old site had all {count} messages when the check passed, not {_messages(sites.east)}")


def lag(stack, scale):
    sites = _sites(stack, scale.nodes, scale.nodes)
    stack.enter_context(DistantLink(sites, _ROUND_TRIP))
    _declare(sites.east, ["q"])
    sites.pair()
    ages = []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        load = pool.submit(_load, sites.east, "-r", scale.rate, "-z", 5 * scale.seconds)
        end = time.monotonic() + 5 * scale.seconds
        time.sleep(scale.seconds / 5)  # Idle sites make fewer cuts.
        while not ages or time.monotonic() < end:
            cut = sites.west.node.api("GET", "/standby")[1]["last_cut_us"]
            ages.append(time.time() * 1e3 - cut / 1e3)
            time.sleep(random.uniform(0.01, 0.03))
        print_figure("standby.lag.rate", load.result()["confirmed"]["mean"], "msg/s")
    ages.sort()
    for share in (50, 99):
        print_figure(f"standby.lag.p{share}", ages[len(ages) * share // 100], "ms")
    sites.east.node.ctl("set_policy", "both", "^q$", '{"standby-confirm": "both"}')
    summary = _load(sites.east, "-r", scale.rate, "-z", scale.seconds)
    print_figure("standby.both.confirm.p99", summary["confirm_ms"]["p99"], "ms")


def cpu(stack, scale):
    """The runs without a standby come before and after those with it, because the speed of a machine drifts."""
    sites = _sites(stack, scale.nodes, 1)
    _declare(sites.east, ["q"])
    loads = {"standby.cpu": ("-r", scale.rate), "standby.cpu.full_speed": ()}

    def used():
        return sum(node.group.cpu_seconds() for node in sites.east.values())

    def per_message(is_paired):
        found = {}
        for name, limits in loads.items():
            before = used()
            count = _load(sites.east, "-z", scale.seconds, *limits)["confirmed"]["total"]
            if is_paired:  # Work that the standby has put off counts, too.
                sites.await_copy()
            found[name] = (used() - before) / count
        say(f"CPU time for a message, {'with' if is_paired else 'without'} a standby: {found}")
        return found

    _load(sites.east, "-z", scale.seconds / 2)  # The first messages create files.
    without = [per_message(False)]
    sites.pair()
    paired = [per_message(True), per_message(True)]
    sites.west.kill()
    sites.east.node.ctl("standby", "stop")
    without.append(per_message(False))
    for name in loads:
        if base := statistics.mean(each[name] for each in without):  # A tiny run may need less than a tick.
            print_figure(f"{name}.ratio", statistics.mean(each[name] for each in paired) / base, "times")


def idle(stack, scale):
    sites = _sites(stack, 1, 1)
    link = stack.enter_context(DistantLink(sites, 0))
    sites.pair()
    for name, count in (("few", 1), ("many", scale.queues)):
        _declare(sites.east, [f"q{number}" for number in range(count)])
        _fill(sites.east, 1, 100)
        for _ in range(2):
            sites.await_copy()
        begun, before = time.monotonic(), link.bytes
        time.sleep(scale.seconds)
        print_figure(f"standby.idle.{name}", (link.bytes - before) / (time.monotonic() - begun), "B/s")


def absent(stack, scale):
    sites = _sites(stack, 1, 1)
    link = stack.enter_context(DistantLink(sites, 0))
    _declare(sites.east, ["q"])
    sites.pair()
    sites.west.kill()
    node = sites.east.node
    for half in ("half", "end"):
        _load(sites.east, "-C", scale.absent_mib * 64, size=_MIB // 64)
        print_figure(f"standby.absent.{half}.disk", _disk_bytes(node) / _MIB, "MiB")
        print_figure(f"standby.absent.{half}.memory", node.group.resident_bytes() / _MIB, "MiB")
    print_figure("standby.absent.published", 2 * scale.absent_mib, "MiB")
    before = link.bytes
    sites.west.start()
    sites.await_copy()
    print_figure("standby.absent.catch_up", (link.bytes - before) / _MIB, "MiB")


def _disk_bytes(node):
    total = 0
    for path in pathlib.Path(node.data).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += 512 * path.stat().st_blocks
    return total


def backup(stack, scale):
    site = _start(stack, Site("east", scale.nodes, as_installed=True))
    _declare(site, ["backlog"])
    _fill(site, scale.messages // 25, 1024)
    _declare(site, ["q"])
    target, log = site.node.folder / "backup", site.node.folder / "backup.log"

    def rate():
        return _load(site, "-z", scale.seconds)["confirmed"]["mean"]

    before = rate()
    program = Group([programs.path("warrenctl"), "-n", site.node.data, "backup", target, "--follow"], log=log)
    during = rate()
    await_that(lambda: not program.alive() or site.node.attempt("verify_backup", target).returncode == 0,
               lambda: f"the backup is valid:\n{log.read_text()}")
    if not program.alive():
        raise Failed(f"warrenctl backup --follow has ended:\n{log.read_text()}")
    program.stop()
    print_figure("backup.rate", during, "msg/s")
    print_figure("backup.rate.ratio", during / statistics.mean((before, rate())), "times")


ROWS = {row.__name__: row for row in (promote, switchover, lag, cpu, idle, absent, backup)}


def run(options, _):
    failed, scale = [], TINY if options.tiny else Scale()
    if options.backlog:
        scale = dataclasses.replace(scale, backlog_mib=options.backlog)
    for name in options.only or ROWS:
        begun = time.monotonic()
        try:
            with contextlib.ExitStack() as stack:
                ROWS[name](stack, scale)
        except (Failed, AssertionError) as failure:
            say(f"{name}: {failure}")
            failed.append(name)
        say(f"{name} took {time.monotonic() - begun:.0f} s")
    return failed


def main(arguments):
    parser = new_parser("standby", __doc__, compares=False)
    parser.add_argument("--only", action="extend", nargs="+", choices=list(ROWS), metavar="ROW",
                        help=f"measure only these rows: {', '.join(ROWS)}")
    parser.add_argument("--backlog", type=int, metavar="MIB",
                        help=f"the size of the backlog in the row switchover (default: {Scale.backlog_mib})")
    parser.add_argument("--tiny", action="store_true", help="only check that the measurement works")
    return run_and_clean_up(run, parser.parse_args(arguments))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
