// Events of the cluster, such as restarts and alarms, that every chart marks.
import { signal } from "@preact/signals";
import { plural } from "./format";
import type { Row } from "./json";

export interface Mark {
  time: number;
  text: string;
  isBad: boolean;
}

// The text for each kind of event. A "!" at the beginning marks a fault.
const TEXTS: Record<string, (event: Row) => string> = {
  started: ({ node }) => `${node} has started`,
  unreachable: ({ subject }) => `!${subject} cannot be reached`,
  reachable: ({ subject }) => `${subject} is reachable`,
  memory_alarm: ({ node }) => `!${node}: memory alarm`,
  memory_alarm_cleared: ({ node }) => `${node}: memory alarm has ended`,
  disk_alarm: ({ node }) => `!${node}: disk alarm`,
  disk_alarm_cleared: ({ node }) => `${node}: disk alarm has ended`,
  drained: ({ node }) => `${node} is in maintenance`,
  undrained: ({ node }) => `${node} has left maintenance`,
  elected: ({ node, count }) => `${node} leads ${plural(count ?? 0, "more queue")}`,
  policy_set: ({ subject }) => `policy ${subject} was set`,
  policy_deleted: ({ subject }) => `policy ${subject} was deleted`,
};

export function markOf(event: Row): Mark {
  const text = TEXTS[event.kind]?.(event) ?? String(event.kind);
  return { time: event.time, text: text.replace(/^!/, ""), isBad: text.startsWith("!") };
}

// Nodes check for events every five seconds, so they report different times for the same event.
const SAME_MS = 15_000;

// Returns the marks that charts show for events. An event that several nodes report gets one mark. Requires:
// the events are sorted by time.
export function marksOf(events: Row[]): Mark[] {
  const marks: Mark[] = [];
  const last = new Map<string, number>();
  for (const mark of events.map(markOf)) {
    const isKnown = mark.time - (last.get(mark.text) ?? -Infinity) <= SAME_MS;
    last.set(mark.text, mark.time);
    if (!isKnown) marks.push(mark);
  }
  return marks;
}

// Marks that a chart shows as one. All positions are in pixels.
export interface MarkGroup {
  x: number;
  marks: Mark[]; // Faults first.
  room: number; // The width that the label may have. Negative: the label is left of `x`.
}

// Groups the marks that are closer together than `gap`, and divides the chart's width among the labels, so
// that they do not overlap. Requires: the marks are sorted by `x`.
export function groupMarks(placed: { x: number; mark: Mark }[], width: number, gap: number): MarkGroup[] {
  const groups: MarkGroup[] = [];
  for (const { x, mark } of placed) {
    const last = groups.at(-1);
    if (!last || x - last.x >= gap) {
      groups.push({ x, marks: [mark], room: 0 });
      continue;
    }
    if (mark.isBad && !last.marks.some(({ isBad }) => isBad)) last.x = x; // The label names this mark.
    last.marks.push(mark);
  }
  for (const [i, group] of groups.entries()) {
    group.marks.sort((a, b) => Number(b.isBad) - Number(a.isBad));
    group.room = (groups[i + 1]?.x ?? width) - group.x;
  }
  // The last label moves to the left of its line if there is more room. It shares this room.
  const [last, before] = [groups.at(-1), groups.at(-2)];
  const left = before ? before.room / 2 : (last?.x ?? 0);
  if (last && left > last.room) {
    last.room = -left;
    if (before) before.room = left;
  }
  return groups;
}

export const marks = signal<Mark[]>([]);
