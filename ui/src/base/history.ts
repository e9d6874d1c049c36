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
  completeSince?: number; // Of a sum: earlier points lack a node that has restarted since.
}

// Returns the samples of a value in an API response. `path`: the value's field. `step`: the seconds between two
// samples. The server leaves out the samples that it does not know.
export function pointsOf(row: unknown, path: string, step: number): Points {
  const samples: Row[] = field(row, `${path}_details.samples`) ?? []; // Newest first.
  const points: Points = new Map();
  let last = Infinity;
  for (const { timestamp, sample } of [...samples].reverse()) {
    for (let time = last + step * 1000; time < timestamp; time += step * 1000) points.set(time, null);
    points.set(timestamp, sample);
    last = timestamp;
  }
  return points;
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

export const valuesOf = (row: unknown, path: string, ranges = OBJECT_RANGES): Series => ({
  points: pointsOf(row, path, rangeOf(ranges).step),
  now: field(row, path),
});

export const ratesOf = (row: unknown, path: string, ranges = OBJECT_RANGES): Series => ({
  points: perSecond(pointsOf(row, path, rangeOf(ranges).step)),
  now: field(row, `${path}_details.rate`),
  completeSince: field(row, `${path}_details.complete_since`),
});

// Converts lines to uPlot's format: a list of times, and a list of values for each line.
export function align(lines: Points[]): [number[], ...(number | null)[][]] {
  const times = [...new Set(lines.flatMap((line) => [...line.keys()]))].sort((a, b) => a - b);
  return [
    times.map((time) => time / 1000),
    ...lines.map((line) => times.map((time) => line.get(time) ?? null)),
  ];
}
