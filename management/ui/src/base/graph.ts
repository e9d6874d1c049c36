// Arranges exchanges and queues in columns and rows for a picture. Messages flow from left to right.
import type { Row } from "./json";

export interface Place {
  kind: "exchange" | "queue";
  name: string;
}

// A way that messages can take.
export interface Link {
  from: Place;
  to: Place;
  label: string;
  isFallback?: boolean; // For dead letters and unroutable messages.
}

export interface Vertex extends Place {
  column: number;
  row: number;
}

export interface Edge extends Link {
  from: Vertex;
  to: Vertex;
}

export interface Graph {
  vertices: Vertex[];
  edges: Edge[]; // At most one from one vertex to another.
  hidden: number; // The number of exchanges and queues that are omitted because there are too many.
}

export const idOf = ({ kind, name }: Place): string => `${kind} ${name}`;
const exchange = (name: string): Place => ({ kind: "exchange", name });
const queue = (name: string): Place => ({ kind: "queue", name });

const linkOf = (binding: Row): Link => ({
  from: exchange(binding.source),
  to: { kind: binding.destination_type, name: binding.destination },
  label: binding.routing_key,
});

// Returns the links of each place. Joins the links that have the same ends.
function bySource(links: Link[]): Map<string, Map<string, Link>> {
  const sources = new Map<string, Map<string, Link>>();
  for (const link of links) {
    const targets = sources.get(idOf(link.from)) ?? new Map<string, Link>();
    const known = targets.get(idOf(link.to));
    targets.set(idOf(link.to), known ? { ...known, label: `${known.label}, ${link.label}` } : link);
    sources.set(idOf(link.from), targets);
  }
  return sources;
}

// Draws a tree for each root that no earlier tree contains. Each leaf has a row of its own.
function arrange(roots: Place[], links: Link[], verticesMax: number): Graph {
  const sources = bySource(links);
  const vertices = new Map<string, Vertex>();
  const children = new Map<Vertex, Vertex[]>();
  const edges: Edge[] = [];
  const hidden = new Set<string>();
  const add = (place: Place, column: number): Vertex | undefined => {
    if (vertices.size >= verticesMax) return void hidden.add(idOf(place));
    const vertex = { ...place, column, row: 0 };
    vertices.set(idOf(place), vertex);
    children.set(vertex, []);
    return vertex;
  };
  let rows = 0;
  const setRows = (vertex: Vertex) => {
    const below = children.get(vertex)!;
    below.forEach(setRows);
    vertex.row = below.length === 0 ? rows++ : (below[0]!.row + below.at(-1)!.row) / 2;
  };
  for (const place of roots) {
    const root = vertices.has(idOf(place)) ? undefined : add(place, 0);
    if (!root) continue;
    const waiting = [root];
    for (const from of waiting) {
      for (const link of sources.get(idOf(from))?.values() ?? []) {
        const known = vertices.get(idOf(link.to));
        const to = known ?? add(link.to, from.column + 1);
        if (to) edges.push({ ...link, from, to });
        if (!to || known) continue;
        children.get(from)!.push(to);
        waiting.push(to);
      }
    }
    setRows(root);
  }
  return { vertices: [...vertices.values()], edges, hidden: hidden.size };
}

// Returns the exchanges and queues that messages of an exchange can reach.
export const findReachable = (name: string, bindings: Row[]): Graph =>
  arrange([exchange(name)], bindings.map(linkOf), 40);

// An argument takes precedence over a policy.
const settingOf = (row: Row, name: string): unknown =>
  row.arguments?.[`x-${name}`] ?? row.effective_policy_definition?.[name];

function deadLetterLinks(row: Row): Link[] {
  const [name, key] = [settingOf(row, "dead-letter-exchange"), settingOf(row, "dead-letter-routing-key")];
  if (typeof name !== "string") return [];
  const to = name === "" && typeof key === "string" ? queue(key) : exchange(name);
  return [{ from: queue(row.name), to, label: "dead letters", isFallback: true }];
}

function alternateLinks(row: Row): Link[] {
  const name = row.arguments?.["alternate-exchange"];
  if (typeof name !== "string") return [];
  return [{ from: exchange(row.name), to: exchange(name), label: "unroutable", isFallback: true }];
}

// Returns the queues with the ways that lead to them, and the ways of their dead letters. Each queue is bound to
// the default exchange; this is shown only for queues without another way.
export function findTopology(queues: Row[], exchanges: Row[], bindings: Row[]): Graph {
  const fallbacks = [...queues.flatMap(deadLetterLinks), ...exchanges.flatMap(alternateLinks)];
  const all = [...bindings.filter((each) => each.source !== "").map(linkOf), ...fallbacks];
  // Omits the ways that lead to none of the queues.
  const wanted = new Set(
    [
      ...queues.map((row) => queue(row.name)),
      ...fallbacks.filter(({ from }) => from.kind === "queue").map(({ to }) => to),
    ].map(idOf),
  );
  for (let size = -1; size !== wanted.size;) {
    size = wanted.size;
    for (const link of all) if (wanted.has(idOf(link.to))) wanted.add(idOf(link.from));
  }
  const links = all.filter((link) => wanted.has(idOf(link.to)));
  const targets = new Set(links.map((link) => idOf(link.to)));
  const direct = queues
    .filter((row) => !targets.has(idOf(queue(row.name))))
    .map((row) => ({ from: exchange(""), to: queue(row.name), label: "" }));
  const starts = [...links, ...direct].map((link) => link.from);
  const isEntry = (place: Place) => place.kind === "exchange" && !targets.has(idOf(place));
  // Loops have no entry, so all other places follow as possible roots.
  return arrange([...starts.filter(isEntry), ...starts], [...links, ...direct], 120);
}
