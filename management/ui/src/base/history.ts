// Values over time, for charts. The server stores them for as long as RabbitMQ does.
import { computed, signal } from "@preact/signals";
import { field, type Row } from "./json";
import { route, setQuery } from "./route";

export interface Range {
  label: string;
  age: number; // Seconds.
  step: number; // Seconds between two points.
}

// Periods of charts about the cluster and its nodes.
export const RANGES: Range[] = [
  { label: "last minute", age: 60, step: 5 },
  { label: "last 10 minutes", age: 600, step: 10 },
  { label: "last hour", age: 3600, step: 60 },
  { label: "last 8 hours", age: 28_800, step: 600 },
  { label: "last day", age: 86_400, step: 1800 },
];
// For queues, exchanges, connections and channels, the server stores fewer samples.
export const OBJECT_RANGES = RANGES.filter(({ age }) => age === 60 || age === 3600);

const KEY = "warren.range";
const latest = signal(Number((typeof localStorage === "undefined" ? null : localStorage.getItem(KEY)) ?? 60));
const chosen = computed(() => Number(route.value.query.get("range")) || latest.value);

export function chooseRange({ age }: Range) {
  latest.value = age;
  localStorage.setItem(KEY, String(age));
  setQuery({ range: age, zoom: undefined });
}

export type Period = [from: number, to: number]; // Milliseconds since 1970.

// The part of the range that the user has selected in a chart. It applies to all charts of the page.
export const zoom = computed((): Period | undefined => {
  const [from = NaN, to = NaN] = (route.value.query.get("zoom") ?? "").split("-").map(Number);
  return from < to ? [from, to] : undefined;
});
export const setZoom = (period?: Period) => setQuery({ zoom: period?.map(Math.round).join("-") });

// Returns the range that the user has chosen, or the next longer one in the list.
export const rangeOf = (ranges: Range[]): Range =>
  ranges.find(({ age }) => age >= chosen.value) ?? ranges.at(-1)!;

// Returns the query parameters that add samples to the server's response.
export function samplesOf(ranges: Range[]): string {
  const { age, step } = rangeOf(ranges);
  return ["lengths", "msg_rates", "data_rates", "node_stats"]
    .map((kind) => `${kind}_age=${age}&${kind}_incr=${step}`)
    .join("&");
}

// Values by time in milliseconds, in this order. null: the value is unknown, and charts have a gap.
export type Points = Map<number, number | null>;

// The history of a value, and the value at this moment.
export interface Series {
  points: Points;
  now: number | undefined;
  partial: Points; // Lower bounds of a sum that lacks a node or a queue, for times without a point.
}

// Adds a gap for each missing time. `known` is sorted by time.
function withGaps(known: [time: number, value: number | null][], step: number): Points {
  const points: Points = new Map();
  let last = Infinity;
  for (const [time, value] of known) {
    for (let gap = last + step * 1000; gap < time; gap += step * 1000) points.set(gap, null);
    points.set(time, value);
    last = time;
  }
  return points;
}

// Replaces the values of the other times by gaps.
const only = (points: Points, isWanted: (time: number) => boolean): Points =>
  new Map([...points].map(([time, value]) => [time, isWanted(time) ? value : null]));

// A lower bound of 0 says nothing, so it is a gap.
const boundsOf = (sums: Points, whole: Points): Points =>
  only(sums, (time) => sums.get(time) !== 0 && typeof whole.get(time) !== "number");

// Returns the samples of a value in an API response. `path`: the value's field. `step`: the seconds between two
// samples. The server leaves out the samples that it does not know.
export function pointsOf(row: unknown, path: string, step: number): Points {
  const samples: Row[] = field(row, `${path}_details.samples`) ?? []; // Newest first.
  return withGaps(
    [...samples].reverse().map(({ timestamp, sample }) => [timestamp, sample]),
    step,
  );
}

// Returns the rates of a counter, per second. A counter becomes smaller when a node restarts; the rate of such
// an interval is unknown.
export function perSecond(counter: Points): Points {
  const all = [...counter];
  return new Map(
    all.slice(1).map(([time, value], i) => {
      const [before, old] = all[i]!;
      const isKnown = value !== null && old !== null && value >= old;
      return [time, isKnown ? ((value - old) * 1000) / (time - before) : null];
    }),
  );
}

export function valuesOf(row: unknown, path: string, ranges = OBJECT_RANGES): Series {
  const { step } = rangeOf(ranges);
  const points = pointsOf(row, path, step);
  return {
    points,
    partial: boundsOf(pointsOf(row, `${path}_at_least`, step), points),
    now: field(row, path),
  };
}

// `lacksNode`: the counter is a sum over the nodes, and one of them does not answer.
export function ratesOf(row: unknown, path: string, ranges = OBJECT_RANGES, lacksNode = false): Series {
  const rates = perSecond(pointsOf(row, path, rangeOf(ranges).step));
  const since: number = field(row, `${path}_details.complete_since`) ?? 0;
  const points = only(rates, (time) => !lacksNode && time > since);
  return { points, partial: boundsOf(rates, points), now: field(row, `${path}_details.rate`) };
}

// A node takes its samples with it when it stops. Adds the points of `series` to `memory`, and returns the series
// with all points of the range that were ever known.
export function recall(series: Series, memory: Map<number, number>, { age, step }: Range): Series {
  const fresh = [...series.points.keys(), ...series.partial.keys()];
  if (fresh.some((time) => time % (step * 1000) !== 0)) return series; // The response is for another range.
  for (const [time, value] of series.points) {
    // The past does not change: a smaller value lacks a node that has restarted.
    if (value !== null) memory.set(time, Math.max(value, memory.get(time) ?? 0));
  }
  const begin = (fresh.length > 0 ? Math.max(...fresh) : Date.now()) - age * 1000;
  for (const time of memory.keys()) if (time < begin) memory.delete(time);
  const times = [...new Set([...fresh, ...memory.keys()])].sort((a, b) => a - b);
  const points = withGaps(
    times.map((time) => [time, memory.get(time) ?? null]),
    step,
  );
  return { ...series, points, partial: boundsOf(series.partial, points) };
}

// Converts lines to uPlot's format: a list of times, and a list of values for each line.
export function align(lines: Points[]): [number[], ...(number | null)[][]] {
  const times = [...new Set(lines.flatMap((line) => [...line.keys()]))].sort((a, b) => a - b);
  return [
    times.map((time) => time / 1000),
    ...lines.map((line) => times.map((time) => line.get(time) ?? null)),
  ];
}
