"""Writes the results of a run as one HTML page without any other files."""

import collections
import html
import pathlib

from chaos.hosts.reports import timeline
from chaos.hosts.reports.text import verdict as verdict_of

_CSS = pathlib.Path(__file__).with_name("page.css")


def _text(value):
    return html.escape(str(value))


def _duration(seconds):
    return f"{seconds:.2f} s" if seconds < 10 else f"{seconds:.0f} s"


def _mark(passed):
    return f'<span class="mark{"" if passed else " failed"}">{"✓" if passed else "✕"}</span>'


def _cards(report):
    figures = report["figures"]
    cards = [("acknowledged", "messages confirmed", f"{figures.get('acknowledged', 0):,}", ""),
             ("faults", "faults injected", f"{figures.get('faults', 0):,}", "")]
    for name, text in (("lost", "messages lost"), ("unexpected", "unexpected"), ("duplicated", "duplicated")):
        if name in figures:
            cards.append((name, text, f"{figures[name]:,}", "bad" if figures[name] else "good"))
        else:
            cards.append((name, text, "unknown", ""))
    cards.append(("gap", "longest time without confirms", _duration(figures.get("confirm_gap.worst", 0)), ""))
    for name, text in (("fence.p99", "to disconnect a minority, p99"), ("heal.p99", "to recover, p99"),
                       ("recovery.worst", "until all replicas had caught up, at most")):
        if name in figures:
            cards.append((name, text, _duration(figures[name]), ""))
    return "".join(f'<div class="card {kind}"><b>{value}</b><span>{text}</span></div>'
                   for _, text, value, kind in cards)


def _expectations(report):
    rows = []
    for verdict in report["verdicts"]:
        examples = "".join(f"<small>{_text(each)}</small>" for each in verdict["examples"][:5])
        mark = _mark(verdict["passed"]) if verdict["wanted"] else '<span class="mark open">–</span>'
        rows.append(f'<tr><td>{mark}</td><td>{_text(verdict["check"])}<small>{_text(verdict["about"])}</small></td>'
                    f'<td class="number">{_text(verdict["measured"])}</td>'
                    f'<td class="number">{_text(verdict["wanted"] or "any")}</td><td>{examples}</td></tr>')
    return ('<h3>Expectations</h3><table><tr><th></th><th>check</th><th>measured</th><th>expected</th>'
            f'<th>details</th></tr>{"".join(rows)}</table>')


def _fault_list(report):
    if not report["faults"]:
        return ""
    rows = []
    for fault in report["faults"]:
        lasted = "" if fault["end"] is None else _duration(fault["end"] - fault["begin"])
        fenced = ", ".join(_duration(seconds) for seconds in fault["fenced"])
        healed = "" if fault["healed"] is None else _duration(fault["healed"])
        rows.append(f'<tr><td class="number">{timeline.clock(fault["begin"])}</td><td>{_text(fault["kind"])}</td>'
                    f'<td>{_text(fault["text"])}</td><td class="number">{lasted}</td>'
                    f'<td class="number">{fenced}</td><td class="number">{healed}</td></tr>')
    return (f'<details><summary>All {len(rows)} faults</summary><table><tr><th>at</th><th>fault</th><th></th>'
            '<th>lasted</th><th>minority disconnected after</th><th>all nodes served again after</th></tr>'
            f'{"".join(rows)}</table></details>')


def _section(number, report):
    parts = [f'<section id="run{number}"><div class="title"><h2>{_text(report["title"])}</h2>'
             f'<span class="verdict {"passed" if report["passed"] else "failed"}">{verdict_of(report)}</span></div>',
             f'<p>{_text(report["about"])}</p>']
    if report.get("conditions"):
        parts.append(f'<p>Throughout the run: {_text("; ".join(report["conditions"]))}.</p>')
    if report["trouble"]:
        parts.append(f'<pre>{_text(report["trouble"])}</pre>')
    if report["started"] and report.get("series"):
        parts += [f'<div class="cards">{_cards(report)}</div>', "<h3>Timeline</h3>", timeline.draw(report),
                  _fault_list(report)]
    if report["verdicts"]:
        parts.append(_expectations(report))
    parts.append(f'<h3>Repeat it</h3><pre>{_text(report["command"])}</pre></section>')
    return "".join(parts)


def _overview(reports):
    rows = []
    for number, report in enumerate(reports):
        figures = report["figures"]
        cells = [f"{figures[name]:,}" if name in figures else ""
                 for name in ("acknowledged", "faults", "lost", "unexpected", "duplicated")]
        gap = _duration(figures["confirm_gap.worst"]) if "confirm_gap.worst" in figures else ""
        rows.append(f'<tr><td>{_mark(report["passed"])}</td><td><a href="#run{number}">{_text(report["scenario"])}'
                    f'</a><small>{_text(report["title"])}</small></td><td>{_text(report["subject"])}</td>'
                    + "".join(f'<td class="number">{cell}</td>' for cell in [*cells, gap])
                    + f'<td class="number">{_duration(report["seconds"])}</td></tr>')
    return ('<section><table><tr><th></th><th>scenario</th><th>broker</th><th>confirmed</th><th>faults</th>'
            '<th>lost</th><th>unexpected</th><th>duplicated</th><th>longest gap</th><th>time</th></tr>'
            f'{"".join(rows)}</table></section>')


def render(reports):
    failed = collections.Counter(verdict_of(report) for report in reports if not report["passed"])
    verdict = ", ".join(f"{count} of {len(reports)} {kind}" for kind, count in failed.items()) or "passed"
    brokers = ", ".join(dict.fromkeys(report["subject"] for report in reports))
    sections = "".join(_section(number, report) for number, report in enumerate(reports))
    return (f'<!doctype html><html lang="en"><meta charset="utf-8"><title>warren-chaos: {verdict}</title>'
            '<meta name="viewport" content="width=device-width, initial-scale=1">'
            f'<style>{_CSS.read_text(encoding="utf-8")}</style><main><div class="title">'
            f'<h1>{_text(brokers)} under faults</h1><span class="verdict {"failed" if failed else ""}">{verdict}'
            f'</span></div><p>{_text(reports[0]["began"].replace("T", " ").rstrip("Z"))} UTC, by warren-chaos</p>'
            f'{_overview(reports) if len(reports) > 1 else ""}{sections}'
            '<footer>Faults are injected into real broker processes with real AMQP clients. The shaded time of '
            'each chart is the time of a fault.</footer></main></html>')
