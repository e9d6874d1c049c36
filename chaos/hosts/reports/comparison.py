"""Writes the figures of several brokers side by side."""

from chaos.hosts.reports.text import verdict

_ROWS = (("acknowledged", "messages confirmed"), ("lost", "lost"), ("unexpected", "unexpected"),
         ("duplicated", "duplicated after a certain acknowledgement"), ("faults", "faults"),
         ("confirm_gap.worst", "longest time without confirms"), ("fence.p99", "minority disconnected after, p99"),
         ("heal.p99", "all nodes served again after, p99"))


def _show(value):
    if value is None:
        return "-"
    return f"{value:.2f} s" if isinstance(value, float) else f"{value:,}"


def table(reports):
    """Returns a table in Markdown for each scenario that was run with more than one broker."""
    by_scenario = {}
    for report in reports:
        by_scenario.setdefault(report["scenario"], []).append(report)
    lines = []
    for scenario, runs in by_scenario.items():
        if len({report["subject"] for report in runs}) < 2:
            continue
        lines += [f"\n| {scenario} | " + " | ".join(report["subject"] for report in runs) + " |",
                  "|---|" + "---|" * len(runs)]
        for name, text in _ROWS:
            cells = [_show(report["figures"].get(name)) for report in runs]
            lines.append(f"| {text} | {' | '.join(cells)} |")
        lines.append("| verdict | " + " | ".join(map(verdict, runs)) + " |")
    return "\n".join(lines)
