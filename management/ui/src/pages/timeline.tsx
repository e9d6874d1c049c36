// The states of the nodes, the elections and the traffic of the cluster on one time axis.
import type { ComponentChildren } from "preact";
import { markOf } from "../base/events";
import { clock, rate, short, span } from "../base/format";
import {
  RANGES,
  rangeOf,
  ratesOf,
  samplesOf,
  valuesOf,
  zoom,
  type Period,
  type Points,
  type Series,
} from "../base/history";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { spansOf, type NodeState } from "../base/timeline";
import { Loading, Problem } from "../parts/bits";
import { DASHED, RangeChoice, useRecall } from "../parts/chart";
import { Sparkline } from "../parts/sparkline";

const TIMELINE_RANGES = RANGES.slice(1); // Events have a precision of five seconds, so a minute is too short.

const STATES: Record<NodeState, string> = {
  running: "running",
  maintenance: "in maintenance",
  alarm: "alarm",
  partly: "partly reachable",
  minority: "no majority",
  unreachable: "not reachable",
  unknown: "unknown",
};

const shareOf = (length: number, [from, to]: Period) => `${(100 * length) / (to - from)}%`;

const Lane = ({ label, hint, children }: { label: string; hint?: string; children: ComponentChildren }) => (
  <li>
    <span class="label" title={label}>
      {label} {hint && <small>{hint}</small>}
    </span>
    <div>{children}</div>
  </li>
);

const Spans = ({ node, events, period }: { node: string; events: Row[]; period: Period }) => (
  <Lane label={node}>
    {spansOf(node, events, period).map(({ from, to, state }) => (
      <span
        key={from}
        class={`span ${state}`}
        style={{ left: shareOf(from - period[0], period), width: shareOf(to - from, period) }}
        role="img"
        title={`${node}: ${STATES[state]} from ${clock(from)}, for ${span(to - from)}`}
      />
    ))}
  </Lane>
);

const Ticks = ({ label, events, period }: { label: string; events: Row[]; period: Period }) => (
  <Lane label={label}>
    {events
      .filter(({ time }) => time >= period[0] && time <= period[1])
      .map((event, i) => (
        <span
          key={i}
          class="tick"
          style={{ left: shareOf(event.time - period[0], period) }}
          role="img"
          title={`${clock(event.time)} ${markOf(event).text}`}
        />
      ))}
  </Lane>
);

interface CurveProps {
  label: string;
  series: Series;
  period: Period;
  format: (value: number) => string;
}

function Curve({ label, series, period, format }: CurveProps) {
  const inside = (all: Points) =>
    new Map([...all].filter(([time]) => time >= period[0] && time <= period[1]));
  const known = (all: Points) => [...all.values()].filter((value) => value !== null);
  const [points, partial] = [inside(series.points), inside(series.partial)];
  const values = [...known(points), ...known(partial)];
  const hint = `up to ${format(Math.max(0, ...values))}${known(partial).length > 0 ? `; ${DASHED}` : ""}`;
  return (
    <Lane label={label} hint={values.length > 0 ? hint : undefined}>
      <Sparkline points={points} partial={partial} period={period} label={label} />
    </Lane>
  );
}

function Lanes({ nodes, events, overview }: { nodes: string[]; events: Row[]; overview: Row }) {
  const recalled = useRecall(TIMELINE_RANGES);
  const lacksNode = Boolean(overview.missing_nodes);
  const published = recalled(
    "published",
    ratesOf(overview, "message_stats.publish", TIMELINE_RANGES, lacksNode),
  );
  const ready = recalled("ready", valuesOf(overview, "queue_totals.messages_ready", TIMELINE_RANGES));
  // The browser's clock may be behind the server's.
  const end = Math.max(Date.now(), (events.at(-1)?.time ?? 0) + 5000, ...ready.points.keys());
  // Nothing is known about the time before the first event, which is usually the start of a node.
  const begin = Math.max(
    end - rangeOf(TIMELINE_RANGES).age * 1000,
    Math.min(events[0]?.time ?? 0, end - 60_000),
  );
  const period: Period = zoom.value ?? [begin, end];
  const shown = new Set(nodes.flatMap((node) => spansOf(node, events, period)).map(({ state }) => state));
  const ofKind = (prefix: string) => events.filter(({ kind }) => kind.startsWith(prefix));
  return (
    <>
      <ol>
        {nodes.map((node) => (
          <Spans key={node} node={node} events={events} period={period} />
        ))}
        <Ticks label="New leaders" events={ofKind("elected")} period={period} />
        <Ticks label="Policies" events={ofKind("policy_")} period={period} />
        <Curve label="Published" series={published} period={period} format={rate} />
        <Curve label="Ready" series={ready} period={period} format={short} />
        <li class="axis">
          <span />
          <div>
            {[0, 1, 2, 3, 4].map((i) => (
              <span key={i}>{clock(period[0] + (i * (period[1] - period[0])) / 4)}</span>
            ))}
          </div>
        </li>
      </ol>
      <ul>
        {Object.entries(STATES)
          .filter(([state]) => shown.has(state as NodeState))
          .map(([state, text]) => (
            <li key={state}>
              <i class={state} /> {text}
            </li>
          ))}
      </ul>
    </>
  );
}

export function Timeline({ nodes }: { nodes: string[] }) {
  const events = useLive<Row[]>("/api/cluster-events");
  const overview = useLive<Row>(
    `/api/overview?columns=message_stats,queue_totals,missing_nodes&${samplesOf(TIMELINE_RANGES)}`,
  );
  const error = events.error ?? overview.error;
  return (
    <section class="panel">
      <figure class="chart timeline">
        <figcaption>
          Timeline <RangeChoice title="Timeline" ranges={TIMELINE_RANGES} />
        </figcaption>
        <Problem error={error} />
        {events.data && overview.data ? (
          <Lanes nodes={nodes} events={events.data} overview={overview.data} />
        ) : (
          !error && <Loading />
        )}
      </figure>
    </section>
  );
}
