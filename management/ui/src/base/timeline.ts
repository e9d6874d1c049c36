// Derives the states of a node over time from the events that the nodes have observed.
import type { Period } from "./history";
import type { Row } from "./json";

export type NodeState =
  "running" | "maintenance" | "alarm" | "partly" | "minority" | "unreachable" | "unknown";

export interface Span {
  from: number;
  to: number;
  state: NodeState;
}

const isAboutReach = (kind: string) => kind === "reachable" || kind === "unreachable";

// A node reports only changes. If its first report about a peer is "unreachable", it has reached the peer before.
function withFirstContacts(events: Row[]): Row[] {
  const firstTimes = new Map<string, number>();
  const pairs = new Set<string>();
  const contacts: Row[] = [];
  for (const { time, node, kind, subject } of events) {
    if (!firstTimes.has(node)) firstTimes.set(node, time);
    if (!isAboutReach(kind) || pairs.has(`${node} ${subject}`)) continue;
    pairs.add(`${node} ${subject}`);
    if (kind === "unreachable")
      contacts.push({ time: firstTimes.get(node), node, kind: "reachable", subject });
  }
  return [...contacts, ...events].sort((a, b) => a.time - b.time);
}

// The state of one node, according to the events up to a certain time.
class Observations {
  private hasReported = false;
  private conditions = new Set<string>(); // Its alarms, and "drained".
  private reachedBy = new Map<string, boolean>();
  private reaches = new Map<string, boolean>();

  constructor(
    private node: string,
    private clusterSize: number,
  ) {}

  add({ node, kind, subject }: Row) {
    if (isAboutReach(kind) && subject === this.node) this.reachedBy.set(node, kind === "reachable");
    if (node !== this.node) return;
    this.hasReported = true;
    if (isAboutReach(kind)) this.reaches.set(subject, kind === "reachable");
    if (kind === "drained" || kind.endsWith("_alarm")) this.conditions.add(kind);
    if (kind === "undrained") this.conditions.delete("drained");
    if (kind.endsWith("_cleared")) this.conditions.delete(kind.replace("_cleared", ""));
  }

  state(): NodeState {
    const reachedBy = [...this.reachedBy.values()];
    const lost = [...this.reaches.values()].filter((isReached) => !isReached).length;
    if (lost > 0 && 2 * lost >= this.clusterSize) return "minority";
    if (reachedBy.includes(false)) return reachedBy.includes(true) ? "partly" : "unreachable";
    if ([...this.conditions].some((each) => each !== "drained")) return "alarm";
    if (this.conditions.has("drained")) return "maintenance";
    return this.hasReported || reachedBy.length > 0 ? "running" : "unknown";
  }
}

// Returns spans that cover the period. Requires: the events are sorted by time.
export function spansOf(node: string, reported: Row[], [from, to]: Period): Span[] {
  const events = withFirstContacts(reported);
  const members = new Set(
    events.flatMap((each) => [each.node, isAboutReach(each.kind) ? each.subject : each.node]),
  );
  const observations = new Observations(node, members.size);
  const spans: Span[] = [{ from, to, state: "unknown" }];
  for (const [i, event] of events.entries()) {
    if (event.time >= to) break;
    observations.add(event);
    if (events[i + 1]?.time === event.time) continue;
    const [last, state] = [spans.at(-1)!, observations.state()];
    if (event.time <= from) {
      last.state = state;
    } else if (state !== last.state) {
      last.to = event.time;
      spans.push({ from: event.time, to, state });
    }
  }
  return spans;
}
