"""Draws the timeline of a run as SVG: faults, nodes, leaders, throughput and waits for confirms."""

import html

_WIDTH, _LEFT, _RIGHT = 1120, 132, 12
_LANE, _GAP = 20, 6
_CHART = 92
_POINTS_MAX = 480
_STATES = {"serving": "serves clients", "fenced": "fenced: disconnects clients, since it has no majority",
           "paused": "process stopped", "down": "not running", "starting": "starting",
           "stopping": "stopping"}


def clock(seconds):
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def _thinned(series, join):
    """Returns at most _POINTS_MAX values, each made of as many neighbours as necessary."""
    step = -(-len(series) // _POINTS_MAX) or 1
    return [join(series[at:at + step]) for at in range(0, len(series), step)], step


class _Drawing:
    def __init__(self, seconds):
        self.seconds = max(seconds, 1)
        self.parts, self.top = [], 24

    def x(self, moment):
        share = min(max(moment / self.seconds, 0), 1)
        return _LEFT + share * (_WIDTH - _LEFT - _RIGHT)

    def add(self, text):
        self.parts.append(text)

    def label(self, text, height=_LANE, kind="label"):
        middle = self.top + height / 2 + 4
        self.add(f'<text class="{kind}" x="{_LEFT - 12}" y="{middle:.1f}" text-anchor="end">'
                 f'{html.escape(text)}</text>')

    def heading(self, text):
        self.top += 12
        self.add(f'<text class="heading" x="0" y="{self.top + 10}">{html.escape(text)}</text>')
        self.top += 22

    def bar(self, begin, end, kind, title, text=""):
        left, width = self.x(begin), max(self.x(end) - self.x(begin), 1.5)
        self.add(f'<g><title>{html.escape(title)}</title><rect class="{kind}" x="{left:.1f}" y="{self.top}" '
                 f'width="{width:.1f}" height="{_LANE}" rx="3"/>')
        if text and width > 6.4 * len(text) + 8:
            self.add(f'<text class="inside" x="{left + width / 2:.1f}" y="{self.top + 14}" '
                     f'text-anchor="middle">{html.escape(text)}</text>')
        self.add("</g>")

    def next_lane(self):
        self.top += _LANE + _GAP


def _spans(changes, end):
    """Yields (begin, end, value) for [(moment, value)]."""
    for index, (begin, value) in enumerate(changes):
        yield begin, changes[index + 1][0] if index + 1 < len(changes) else end, value


def _faults(drawing, report):
    lanes = []  # The end of the last fault of each lane.
    drawing.heading("Faults")
    top = drawing.top
    for fault in report["faults"]:
        end = fault["end"] if fault["end"] is not None else report["seconds"]
        lane = next((number for number, free in enumerate(lanes) if free <= fault["begin"]), len(lanes))
        lanes[lane:lane + 1] = [end]
        drawing.top = top + lane * (_LANE + _GAP)
        title = f"{fault['kind']}, {fault['text']}: {clock(fault['begin'])}, for {end - fault['begin']:.1f} s"
        drawing.bar(fault["begin"], end, "fault", title, fault["kind"])
    drawing.top = top + max(len(lanes), 1) * (_LANE + _GAP)


def _legend(drawing):
    """Explains the colours of the states, right of the heading above."""
    x = _WIDTH - _RIGHT
    for state in ("starting", "down", "paused", "fenced", "serving"):
        x -= 7 * len(state) + 24
        drawing.add(f'<rect class="{state}" x="{x}" y="{drawing.top - 21}" width="11" height="11" rx="2"/>'
                    f'<text x="{x + 15}" y="{drawing.top - 11}">{state}</text>')


def _nodes(drawing, report):
    drawing.heading("Nodes")
    _legend(drawing)
    for node in report["nodes"]:
        drawing.label(node)
        for begin, end, state in _spans(report["states"].get(node, []), report["seconds"]):
            title = f"{node} {_STATES.get(state, state)}: {clock(begin)}, for {end - begin:.1f} s"
            drawing.bar(begin, end, state, title, state if state != "serving" else "")
        drawing.next_lane()


def _leaders(drawing, report, queues_max=4):
    queues = sorted(report["leaders"])
    if not queues:
        return
    drawing.heading("Leaders of queues" if len(queues) <= queues_max
                    else f"Leaders of queues (the first {queues_max} of {len(queues)})")
    for queue in queues[:queues_max]:
        drawing.label(queue.removeprefix("chaos-"))
        for begin, end, node in _spans(report["leaders"][queue], report["seconds"]):
            if node is None:
                continue
            number = report["nodes"].index(node) % 7
            drawing.bar(begin, end, f"leader leader{number}", f"{node} leads {queue} from {clock(begin)} on", node)
        drawing.next_lane()


def _grid(drawing, most, unit):
    for share in (0, 0.5, 1):
        y = drawing.top + _CHART * (1 - share)
        drawing.add(f'<line class="grid" x1="{_LEFT}" x2="{_WIDTH - _RIGHT}" y1="{y:.1f}" y2="{y:.1f}"/>'
                    f'<text class="label" x="{_LEFT - 12}" y="{y + 4:.1f}" text-anchor="end">'
                    f'{most * share:,.{0 if most >= 10 else 1}f}{unit}</text>')


def _curve(drawing, values, step, bucket, most):
    return [(drawing.x((index + 0.5) * step * bucket), drawing.top + _CHART * (1 - value / most))
            for index, value in enumerate(values)]


def _rounded(value):
    """Returns a round number that is not smaller."""
    unit = 1
    while unit * 10 <= value:
        unit *= 10
    return next(unit * factor for factor in (1, 2, 4, 6, 8, 10) if unit * factor >= value)


def _throughput(drawing, report):
    drawing.heading("Messages per second: confirmed (area), received (line)")
    bucket = report["bucket"]

    def rates(name):
        values, step = _thinned(report["series"][name], lambda part: sum(part) / len(part) / bucket)
        return values, step

    confirms, step = rates("confirms")
    deliveries, _ = rates("deliveries")
    most = _rounded(max([*confirms, *deliveries, 1]))
    _grid(drawing, most, "")
    points = _curve(drawing, confirms, step, bucket, most)
    if points:
        bottom = drawing.top + _CHART
        path = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
        drawing.add(f'<polygon class="confirms" points="{points[0][0]:.1f},{bottom} {path} '
                    f'{points[-1][0]:.1f},{bottom}"/>')
    path = " ".join(f"{x:.1f},{y:.1f}" for x, y in _curve(drawing, deliveries, step, bucket, most))
    drawing.add(f'<polyline class="deliveries" points="{path}"/>')
    drawing.top += _CHART + _GAP


def _waits(drawing, report):
    drawing.heading("Longest wait for a confirm")
    bucket = report["bucket"]
    values, step = _thinned(report["series"]["waits"], max)
    most = _rounded(max([*values, 1]))
    _grid(drawing, most, " s")
    for index, value in enumerate(values):
        if value * _CHART / most < 0.5:
            continue
        left, right = drawing.x(index * step * bucket), drawing.x((index + 1) * step * bucket)
        height = _CHART * value / most
        drawing.add(f'<rect class="wait" x="{left:.1f}" y="{drawing.top + _CHART - height:.1f}" '
                    f'width="{max(right - left - 0.4, 0.8):.1f}" height="{height:.1f}">'
                    f'<title>{value:.2f} s at {clock(index * step * bucket)}</title></rect>')
    drawing.top += _CHART + _GAP


def _axis(drawing):
    """Returns the lines of the time axis, which belong behind the charts."""
    lines = []
    step = next(step for step in (5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600)
                if drawing.seconds / step <= 12 or step == 3600)
    for moment in range(0, int(drawing.seconds) + 1, step):
        x = drawing.x(moment)
        lines.append(f'<line class="tick" x1="{x:.1f}" x2="{x:.1f}" y1="20" y2="{drawing.top}"/>'
                     f'<text class="label" x="{x:.1f}" y="{drawing.top + 16}" text-anchor="middle">'
                     f'{clock(moment)}</text>')
    return "".join(lines)


def _bands(drawing, report):
    """Shades the time of each fault behind all charts."""
    bands = []
    for fault in report["faults"]:
        end = fault["end"] if fault["end"] is not None else report["seconds"]
        left, width = drawing.x(fault["begin"]), max(drawing.x(end) - drawing.x(fault["begin"]), 1)
        bands.append(f'<rect class="band" x="{left:.1f}" y="20" width="{width:.1f}" '
                     f'height="{drawing.top - 20}"/>')
    return "".join(bands)


def draw(report):
    drawing = _Drawing(report["seconds"])
    _faults(drawing, report)
    _nodes(drawing, report)
    _leaders(drawing, report)
    _throughput(drawing, report)
    _waits(drawing, report)
    behind = _bands(drawing, report) + _axis(drawing)
    return (f'<svg viewBox="0 0 {_WIDTH} {drawing.top + 24}" role="img" aria-label="Timeline">'
            f'{behind}{"".join(drawing.parts)}</svg>')
