"""Tests whether a message broker keeps its promises while machines and networks fail.

  warren-chaos list                    what can be run: scenarios, suites, cases; faults, loads, checks
  warren-chaos run smoke               many faults in 100 seconds
  warren-chaos run partitions hostile  suites
  warren-chaos run slow-world          recovery with a slow network, DNS, CPU and disk
  warren-chaos run diagnosis           warrenctl doctor names planted incidents, and nothing else
  warren-chaos run standby             promotions and losses of data at two sites, for 10 minutes
  warren-chaos run tenants             a hostile vhost must not harm the others, for 10 minutes
  warren-chaos run everything          all features, faults and commands together, for 25 minutes
  warren-chaos run production-size     lists, restarts, a restore and a switchover with 5,000 queues
  warren-chaos run my-test.toml        a scenario of your own; docs/chaos.md describes the format
  warren-chaos show smoke              what a scenario does; also: show partition, show work, show lost

It starts the nodes of a cluster on separate hosts (network namespaces; root is not needed), publishes and
consumes through all of them, injects faults, and checks each message in the end.
"""

import argparse
import dataclasses
import json
import math
import os
import pathlib
import random
import shutil
import signal
import sys
import time
import types

from chaos.hosts import mirroring, network, nodes, plugins, scenario, selection, subjects, trial
from chaos.hosts.options import Share, seconds
from chaos.hosts.reports import comparison, junit, page, text
from chaos.hosts.stage import Failed, NotStarted, Outcome
from tests.harness import rabbitmq
from tests.harness.programs import Missing


_LEAST = 15  # Seconds with faults that a scenario has at least.
_OVERHEAD = 15  # Seconds for the start of a cluster and for the last messages.


def _duration(text):
    try:
        return seconds(text)
    except ValueError as mistake:
        raise argparse.ArgumentTypeError(str(mistake)) from None


def _share(text):
    try:
        return Share(1, "").read(float(text))
    except ValueError as mistake:
        raise argparse.ArgumentTypeError(str(mistake)) from None


def parse(arguments):
    parser = argparse.ArgumentParser(prog="warren-chaos", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    run = commands.add_parser("run", help="run scenarios, and report",
                              description="Runs scenarios one after the other. Exits with 1 if one fails, and otherwise "
                                          "with 3 if a cluster did not start.")
    run.add_argument("names", nargs="+", metavar="SCENARIO", help="a name from `list`, or a .toml file")
    run.add_argument("--nodes", type=int, metavar="N", help="size of the cluster, instead of the scenario's")
    run.add_argument("--for", type=_duration, metavar="TIME", dest="lasts",
                     help="time with faults of each scenario, such as 10m, instead of the scenario's")
    run.add_argument("--scale", type=_share, default=1, metavar="SHARE",
                     help="multiplies all sizes of production-size by this number from 0 to 1; default: 1")
    run.add_argument("--seed", type=int, metavar="N",
                     help="repeats the choices of a run: order and targets of faults; default: a new one")
    run.add_argument("--shorten-for", type=_duration, default=600, metavar="TIME",
                     help="after a failure of `everything`, try for this time to repeat it with fewer steps; default: 10m")
    run.add_argument("--keep-going", action="store_true",
                     help="let `everything` continue after a round that breaks a rule, as long as the clusters recover")
    run.add_argument("--repeat", type=int, default=1, metavar="TIMES", help="run each scenario so often")
    run.add_argument("--report", metavar="FOLDER",
                     help="write index.html, report.json, junit.xml and the logs of failed scenarios there")
    run.add_argument("--against", choices=["rabbitmq"],
                     help="run each scenario with RabbitMQ, too, and print a table of both")
    run.add_argument("--within", type=_duration, metavar="TIME",
                     help="shorten or lengthen the scenarios, so that all of them take this time")
    run.add_argument("--hosts", choices=["namespaces", "loopback"],
                     help="separate hosts as network namespaces, or addresses of the loopback device with proxies "
                          "between them; default: namespaces, where the machine permits them")
    run.add_argument("--bin", metavar="FOLDER", help="where warrend and warrenctl are; default: in PATH")
    listing = commands.add_parser("list", help="list what can be run, and the parts of scenarios")
    listing.add_argument("what", nargs="?", choices=["scenarios", "suites", "cases", "faults", "loads", "checks"])
    show = commands.add_parser("show", help="describe a scenario, a fault, a load or a check")
    show.add_argument("name")
    return parser.parse_args(arguments)


# ---- list, show


def show_list(what):
    groups = {
        "scenarios": lambda: {name: scenario.read(path)[0].title.split(":")[0]
                              for name, path in selection.files().items()},
        "suites": lambda: {name: f"{len(members)} members" for name, members in selection.suites().items()},
        "cases": lambda: {name: selection.case(name).title for name in selection.all_cases.ALL},
        **{kind: lambda kind=kind: {name: plugins.summary(module) for name, module in plugins.find(kind).items()}
           for kind in ("faults", "loads", "checks")},
    }
    for kind in [what] if what else groups:
        if not what:
            print(f"\n{kind}:")
        for name, about in groups[kind]().items():
            print(f"  {name:42} {about}".rstrip())


def show_one(name):
    for kind in ("faults", "loads", "checks"):
        if module := plugins.find(kind).get(name):
            print((module.__doc__ or "").strip())
            if kind == "checks":
                default = module.BOUND.default
                wanted = "nothing, only reported" if default is None else module.BOUND.wanted(default)
                print(f"\nExpected unless a scenario says otherwise: {wanted}")
            else:
                known = scenario.options_of_fault(module) if kind == "faults" else module.OPTIONS
                print("\n".join(["\nOptions:", *scenario.explain(known)]))
            return
    for each in selection.select(name):
        print(f"{each.name}: {each.title}")
        if isinstance(each, scenario.Scenario):
            print(each.about)
            length = "" if each.schedule.order == "once" else f" for {each.schedule.lasts:g} s,"
            print(f"  {each.cluster.nodes} nodes, faults{length} {each.schedule.order}")
            for part in each.loads + each.faults:
                given = ", ".join(f"{key} {value}" for key, value in vars(part.options).items() if value)
                print(f"  {part.kind}: {given}")


# ---- run


def run_case(case, programs, *arguments):
    began, trouble, outcome, started = time.time(), None, Outcome(), True
    try:
        outcome = case.play(programs, *arguments)
    except Failed as failure:
        trouble, started = str(failure), not isinstance(failure, NotStarted)
    return {"scenario": case.name, "title": case.title, "about": "",
            "passed": trouble is None and all(verdict.passed for verdict in outcome.verdicts),
            "started": started, "trouble": trouble, "subject": "Warren", "seconds": time.time() - began,
            "verdicts": [dataclasses.asdict(verdict) for verdict in outcome.verdicts], "totals": outcome.totals,
            "began": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(began)),
            "figures": {f"{name}.worst": max(values) for name, values in outcome.seconds.items() if values},
            "measured": outcome.seconds}


def _why_no_rabbitmq(options):
    if options.hosts == "loopback":
        return "RabbitMQ needs separate hosts"
    try:
        rabbitmq.find()
    except Missing as why:
        return str(why)
    return None


def _supported(found, brokers, options):
    """Returns the scenario with the cluster's size from the command line, and without the faults that one of the
    brokers does not support. Returns None if such a fault is a condition of the whole scenario."""
    if options.nodes:
        found = dataclasses.replace(found, cluster=types.SimpleNamespace(**vars(found.cluster) | {"nodes": options.nodes}))
        if mistakes := scenario.too_small(found):
            raise selection.Unknown(f"{found.name}: {mistakes[0][1]}")
    if found.cluster.rabbitmq != "none" and (why := _why_no_rabbitmq(options)):
        text.say(f"{found.name}: skipped, because {why}")
        return None
    missing = {kind: why for broker in brokers for kind, why in subjects.unsupported(found, broker, options.hosts).items()}
    for condition in found.conditions:
        if condition.kind in missing:
            text.say(f"{found.name}: skipped, because {condition.kind} is not supported: {missing[condition.kind]}")
            return None
    for kind, why in sorted(missing.items()):
        print(f"warren-chaos: {found.name}: without {kind}: {why}", file=sys.stderr)
    return dataclasses.replace(found, faults=[fault for fault in found.faults if fault.kind not in missing])


def run_scenario(found, broker, options, lasts, seed):
    with subjects.clusters(found, broker, options) as (cluster, fresh):
        played = trial.Trial(found, cluster, seed, fresh)
        played.run(lasts, lambda record: print(text.progress(found.name, lasts, record), file=sys.stderr))
        if played.trouble:
            played.trouble += "".join(f"\n--- {node.name}\n{node.last_words()}" for node in cluster.nodes)
        if options.report and not played.passed:
            for node in cluster.nodes:
                node.save_log(pathlib.Path(options.report, "logs", f"{found.name}-{seed}"))
        return played.report()


def _write(folder, reports):
    folder = pathlib.Path(folder)
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "report.json").write_text(json.dumps(reports, indent=1), encoding="utf-8")
    (folder / "junit.xml").write_text(junit.render(reports), encoding="utf-8")
    (folder / "index.html").write_text(page.render(reports), encoding="utf-8")
    print(f"The report is in {folder / 'index.html'}", file=sys.stderr)


def _prepare(options, chosen):
    """Finds the programs and enters the network in which they run. Returns why that is impossible; None if
    it is not."""
    if all(isinstance(each, scenario.Scenario) and each.cluster.addresses for each in chosen):
        return None
    if options.bin is None and (found := shutil.which("warrend")):
        options.bin = os.path.dirname(found)
    if not options.bin or not os.access(os.path.join(options.bin, "warrend"), os.X_OK):
        raise selection.Unknown("there is no program 'warrend'; name its folder with --bin")
    if options.against:
        try:
            for each in chosen:
                rabbitmq.find(with_mirrors=isinstance(each, scenario.Scenario) and mirroring.is_used(each))
        except Missing as why:
            raise selection.Unknown(str(why)) from None
    options.bin = os.path.abspath(options.bin)
    if options.against and options.hosts == "loopback":
        raise selection.Unknown("RabbitMQ needs separate hosts: leave out --hosts loopback")
    missing = nodes.available() if options.hosts != "loopback" else None
    if missing and (options.hosts or any(isinstance(each, selection.Case) for each in chosen)):
        return f"this machine permits no network namespaces: {missing}"
    if missing:
        print(f"warren-chaos: no network namespaces ({missing}); proxies connect the nodes", file=sys.stderr)
        options.hosts = "loopback"
    if options.hosts != "loopback":
        network.enter_own_network()
    return None


def _durations(options, chosen):
    """Yields each scenario or case with the time for its faults."""
    end = time.monotonic() + (options.within or 0)
    left = sum(each.weight for each in chosen if isinstance(each, scenario.Scenario))
    for each in chosen:
        if isinstance(each, selection.Case):
            yield each, each.lasts and (options.lasts or min(each.lasts, (options.within or math.inf) / 20))
            continue
        lasts = options.lasts or each.schedule.lasts
        if options.within:
            # The part of the remaining time that belongs to this scenario, start and end included.
            share = max(0, end - time.monotonic()) * each.weight / left
            lasts = max(_LEAST, share - _OVERHEAD)
            left -= each.weight
        yield each, lasts


def _play(each, options, lasts):
    """Yields the report of a case, or those of a scenario with each broker."""
    seed = random.randrange(1 << 32) if options.seed is None else options.seed
    if isinstance(each, selection.Case):
        arguments, words = [], ""
        if each.has_seed:
            arguments, words = [lasts, seed, options], f" --for {lasts:.0f}s --seed {seed}" if lasts else ""
        elif lasts:
            arguments, words = [lasts], f" --for {lasts:.0f}s"
        elif each.has_scale:
            arguments, words = [options.scale], f" --scale {options.scale:g}"
        yield run_case(each, options.bin, *arguments) | {"command": f"warren-chaos run {each.name}{words}"}
        return
    brokers = ["warren", *([options.against] if options.against else [])]
    supported = _supported(each, brokers, options)
    for broker in brokers if supported else ():
        nodes_given = f" --nodes {options.nodes}" if options.nodes else ""
        yield run_scenario(supported, broker, options, lasts, seed) | {
            "command": f"warren-chaos run {each.name}{nodes_given} --for {lasts:.0f}s --seed {seed}"}


def run(options):
    # Suites overlap.
    chosen = {each.name: each for name in options.names for each in selection.select(name)}
    chosen = list(chosen.values()) * options.repeat
    if options.within:  # First what has a fixed length.
        chosen.sort(key=lambda each: isinstance(each, scenario.Scenario))
    if why := _prepare(options, chosen):
        print(f"skipped: {why}")
        return 0
    reports = []
    for each, lasts in _durations(options, chosen):
        for report in _play(each, options, lasts):
            text.verdicts(report)
            reports.append(report)
            if options.report:
                _write(options.report, reports)
    text.figures([report for report in reports if report["subject"] != "RabbitMQ"])
    if options.against:
        text.say(comparison.table(reports))
    return exit_code([report for report in reports if report["subject"] != "RabbitMQ"])


def exit_code(reports):
    if any(report["started"] and not report["passed"] for report in reports):
        return 1
    return 0 if all(report["started"] for report in reports) else 3


def main(arguments):
    options = parse(arguments)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # Clusters are removed on the way out.
    try:
        if options.command == "list":
            show_list(options.what)
        elif options.command == "show":
            show_one(options.name)
        else:
            return run(options)
    except (selection.Unknown, scenario.Invalid) as mistake:
        print(f"warren-chaos: {mistake}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
