// Formats numbers, sizes and times for people.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });

export function count(value: unknown): string {
  return typeof value === "number" ? whole.format(value) : "–";
}

// Formats a number in a short form: "12.3k".
export function short(value: unknown): string {
  return typeof value === "number" ? shorten(value) : "–";
}

function shorten(value: number): string {
  const size = Math.abs(value);
  if (size < 10_000) return size < 10 && size % 1 !== 0 ? value.toFixed(1) : whole.format(value);
  const units = ["k", "M", "G", "T"];
  let unit = -1;
  while (Math.abs(value) >= 1000 && unit < units.length - 1) {
    value /= 1000;
    unit++;
  }
  return `${value.toFixed(Math.abs(value) < 100 ? 1 : 0)}${units[unit]}`;
}

export function bytes(value: unknown): string {
  if (typeof value !== "number") return "–";
  if (Math.abs(value) < 1024) return `${whole.format(value)} B`;
  const units = ["KiB", "MiB", "GiB", "TiB", "PiB"];
  let unit = -1;
  while (Math.abs(value) >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${value.toFixed(Math.abs(value) < 100 ? 1 : 0)} ${units[unit]}`;
}

// Formats a rate per second: "12.3k/s".
export function rate(value: unknown): string {
  if (typeof value !== "number") return "–";
  if (value === 0) return "0/s";
  return `${value < 10 ? value.toFixed(1) : short(value)}/s`;
}

export function byteRate(value: unknown): string {
  return typeof value === "number" ? `${bytes(value)}/s` : "–";
}

// Formats milliseconds as "3d 4h".
export function span(ms: unknown): string {
  if (typeof ms !== "number" || !Number.isFinite(ms)) return "–";
  const total = Math.max(0, Math.floor(ms / 1000));
  const steps: [number, string][] = [
    [86_400, "d"],
    [3600, "h"],
    [60, "m"],
    [1, "s"],
  ];
  const first = steps.findIndex(([size]) => total >= size);
  if (first < 0) return "0s";
  const [size, unit] = steps[first]!;
  const next = steps[first + 1];
  const rest = next ? Math.floor((total % size) / next[0]) : 0;
  return `${Math.floor(total / size)}${unit}${rest > 0 ? ` ${rest}${next![1]}` : ""}`;
}

// Formats seconds as "3d 4h".
export const seconds = (value: unknown): string => (typeof value === "number" ? span(value * 1000) : "–");

// Formats a latency: "3.2 ms".
export function milliseconds(value: unknown): string {
  if (typeof value !== "number") return "–";
  return value >= 1000 ? `${(value / 1000).toFixed(1)} s` : `${value.toFixed(value < 10 ? 1 : 0)} ms`;
}

// Formats a share of 1 as "25 %".
export const percent = (share: unknown): string =>
  typeof share === "number" ? `${whole.format(share * 100)} %` : "–";

// Formats the time of day: "15:04:05".
export const clock = (ms: number): string => new Date(ms).toTimeString().slice(0, 8);

export function time(ms: unknown): string {
  if (typeof ms !== "number") return "–";
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? "–" : date.toLocaleString("en-GB");
}

// Any JSON value in one line.
export function text(value: unknown): string {
  if (value === undefined || value === null || value === "") return "–";
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (typeof value === "number") return whole.format(value);
  return typeof value === "string" ? value : JSON.stringify(value);
}

export function plural(n: number, one: string, many = `${one}s`): string {
  return `${whole.format(n)} ${n === 1 ? one : many}`;
}

// Marks a formatted sum that lacks a part. If the known part is 0, nothing is known.
export const atLeast = (sum: string): string => (/[1-9]/.test(sum) ? `≥ ${sum}` : "–");

// Joins names: "a, b and c".
export const listed = (names: string[]): string => new Intl.ListFormat("en-GB").format(names);
