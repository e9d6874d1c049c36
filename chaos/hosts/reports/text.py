"""A run as text: its progress, what failed, and figures."""

import collections
import math

from chaos.hosts.record import BUCKET, percentile

_OF_LINKS = ("false_running.worst", "standstill.worst")


def say(text):
    print(text, flush=True)


def progress(name, lasts, record):
    """Returns a line about a run that has not ended. `lasts` is its planned length in seconds."""
    now = record.now()
    minute = slice(max(0, int((now - 60) / BUCKET)), None)
    recent = (f"longest wait in the last minute {max(record.waits[minute]) * 1000:,.0f} ms" if any(record.confirms[minute])
              else "no confirm in the last minute")
    return (f"{name}: {now / 60:.0f} of {math.ceil(lasts / 60)} min; faults {len(record.faults)}, "
            f"acknowledged {sum(record.confirms):,}; {recent}")


def verdict(report):
    return "passed" if report["passed"] else "failed" if report["started"] else "not started"


def verdicts(report):
    if not report["started"]:
        say(f"{report['scenario']}: NOT STARTED, so nothing was tested\n  {report['trouble']}")
        return
    outcome = "ok" if report["passed"] else "FAILED"
    figures = report["figures"]
    measured = ", ".join(f"{name} {value:.2f} s" if isinstance(value, float) else f"{name} {value:,}"
                         for name, value in figures.items() if "." not in name or isinstance(value, float))
    say(f"{report['scenario']}: {outcome}, {report['seconds']:.1f} s{'; ' * bool(measured)}{measured}")
    if report["trouble"]:
        say(f"  {report['trouble']}")
    for each in report["verdicts"]:
        if not each["passed"]:
            say("\n    ".join([f"  {each['check']}: {each['measured']}, expected {each['wanted']}", *each["examples"]]))
        elif "totals" in report or each["measured"].startswith("skipped"):  # No figure shows these results.
            say(f"  {each['check']}: {each['measured']}")


def figures(reports):
    """Prints figures over all runs, for tables of results."""
    runs = [report for report in reports if "counts" in report and not report["must_fail"]]
    played = [report for report in reports
              if "measured" in report and not report["totals"] and not report["scenario"].startswith("planted/")]
    totals, worst, times = collections.Counter(), {}, {}
    for report in reports:
        for name, value in report.get("totals", {}).items():
            is_peak = name.endswith(("wait_ms", "_percent"))
            totals[name] = max(totals[name], value) if is_peak else totals[name] + value
        for name, values in report.get("measured", {}).items():
            if name.startswith("standby."):
                worst[f"{name}.s"] = max(worst.get(f"{name}.s", 0), *values)
    for report in runs:
        group = "slow" if report["prefix"] == "slow" else "chaos"  # Times in a slow world are not comparable.
        for name, value in report["figures"].items():
            if isinstance(value, int):
                totals[f"{report['prefix']}.{name}"] += value
            elif name.endswith(".worst") or name == "start":
                name = f"{'links' if name in _OF_LINKS else group}.{name.removesuffix('.worst')}.worst"
                worst[name] = max(worst.get(name, 0), value)
        for fault in report["faults"]:
            times.setdefault(f"{group}.fence", []).extend(fault["fenced"])
            times.setdefault(f"{group}.heal", []).extend([fault["healed"]] if fault["healed"] is not None else [])
    for name, value in totals.items():
        say(f"figure {name} {value}")
    for name, value in worst.items():
        say(f"figure {name} {value:.3f} s")
    for name, values in times.items():
        for share in (50, 99) if values else ():
            say(f"figure {name}.p{share} {percentile(values, share / 100):.3f} s")
    if played:
        say(f"figure partition.cases {len(played)}")
        say(f"figure partition.failed {sum(not report['passed'] for report in played)}")
    for name in ("fence", "unfence", "heal", "served"):
        values = [value for report in played for value in report["measured"].get(name, [])]
        if values:
            say(f"figure partition.{name}.p99 {percentile(values, 0.99):.3f} s")
