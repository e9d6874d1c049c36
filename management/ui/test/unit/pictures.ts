// The data of charts, the timeline and the pictures of exchanges and queues.
import assert from "node:assert/strict";
import { test } from "node:test";
import { groupMarks, marksOf } from "../../src/base/events";
import { share, wrap } from "../../src/base/fit";
import { findReachable, findTopology } from "../../src/base/graph";
import { align, perSecond, pointsOf, RANGES, recall } from "../../src/base/history";
import { spansOf } from "../../src/base/timeline";

test("samples that the server leaves out are gaps", () => {
  const samples = [20_000, 5000, 0].map((timestamp) => ({ timestamp, sample: 6 }));
  assert.deepEqual([...pointsOf({ ready_details: { samples } }, "ready", 5).values()], [6, 6, null, null, 6]);
  assert.equal(pointsOf({}, "ready", 5).size, 0);
});

test("a rate is unknown next to a gap, and while a node restarts", () => {
  const counter = new Map([100, 150, 0, 20, null, 40, 45].map((value, i) => [i * 5000, value]));
  assert.deepEqual([...perSecond(counter).values()], [10, null, 4, null, null, 1]);
});

test("points that the server has lost stay until they leave the range, and replace lower bounds", () => {
  const line = (begin: number, values: (number | null)[]) =>
    new Map(values.map((value, i) => [begin + i * 5000, value]));
  const memory = new Map<number, number>();
  recall({ points: line(0, [7, 8]), partial: new Map(), now: 8 }, memory, RANGES[0]!);
  const lost = recall({ points: new Map(), partial: line(0, [1, 2, 3]), now: 3 }, memory, RANGES[0]!);
  assert.deepEqual([lost.points, lost.partial], [line(0, [7, 8, null]), line(0, [null, null, 3])]);
  const later = recall({ points: line(65_000, [9]), partial: new Map(), now: 9 }, memory, RANGES[0]!);
  assert.deepEqual(later.points, line(5000, [8, ...Array(11).fill(null), 9]));
});

test("lines of a chart share their times", () => {
  const [times, ...values] = align([new Map([[5000, 1]]), new Map([[0, 3]])]);
  assert.deepEqual(times, [0, 5]);
  assert.deepEqual(values, [
    [null, 1],
    [3, null],
  ]);
});

test("an event that several nodes report is marked once", () => {
  const marks = marksOf([
    { time: 0, node: "n1", kind: "unreachable", subject: "n3" },
    { time: 5000, node: "n2", kind: "unreachable", subject: "n3" },
    { time: 5000, node: "n2", kind: "elected", count: 7 },
    { time: 5000, node: "n2", kind: "of a later version" },
    { time: 90_000, node: "n2", kind: "unreachable", subject: "n3" },
  ]);
  assert.deepEqual(
    marks.map(({ time, text, isBad }) => `${time} ${text}${isBad ? "!" : ""}`),
    [
      "0 n3 cannot be reached!",
      "5000 n2 leads 7 more queues",
      "5000 of a later version",
      "90000 n3 cannot be reached!",
    ],
  );
});

test("labels of events never overlap, and stay inside the chart", () => {
  const mark = { time: 0, text: "", isBad: false };
  for (const xs of [[0], [390], [0, 5, 30, 399], [100, 380], [10, 200, 225, 250]]) {
    let end = 0;
    for (const { x, room } of groupMarks(
      xs.map((x) => ({ x, mark })),
      400,
      20,
    )) {
      assert.ok(Math.min(x, x + room) >= end && room !== 0, `${xs}`);
      end = Math.max(x, x + room);
    }
    assert.ok(end <= 400);
  }
});

test("the label of several events names a fault", () => {
  const placed = [false, true].map((isBad, x) => ({ x, mark: { time: 0, text: "", isBad } }));
  assert.deepEqual(
    groupMarks(placed, 400, 20).map(({ marks }) => marks.map(({ isBad }) => isBad)),
    [[true, false]],
  );
});

const statesOf = (node: string, from: number, ...events: string[]) => {
  const rows = events
    .map((text) => text.split(" "))
    .map(([time, node, kind, subject]) => ({ time: Number(time), node, kind, subject }));
  return spansOf(node, rows, [from, 100]).map((span) => `${span.from}-${span.to} ${span.state}`);
};

test("the timeline has the alarms and the maintenance of a node, and nothing before its start", () => {
  const events = [
    "10 a started",
    "20 a drained",
    "30 a disk_alarm",
    "40 a disk_alarm_cleared",
    "50 a undrained",
  ];
  assert.deepEqual(statesOf("a", 0, ...events), [
    "0-10 unknown",
    "10-20 running",
    "20-30 maintenance",
    "30-40 alarm",
    "40-50 maintenance",
    "50-100 running",
  ]);
  assert.deepEqual(statesOf("a", 45, ...events), ["45-50 maintenance", "50-100 running"]);
  assert.deepEqual(statesOf("b", 0, ...events), ["0-100 unknown"]);
});

test("the timeline distinguishes a lost node, a cut link and a lost majority", () => {
  const start = ["0 a reachable b", "0 a reachable c", "0 b reachable a", "0 b reachable c"];
  assert.deepEqual(statesOf("c", 0, ...start, "10 a unreachable c", "20 b unreachable c"), [
    "0-10 running",
    "10-20 partly",
    "20-100 unreachable",
  ]);
  assert.deepEqual(
    statesOf("a", 0, ...start, "10 a unreachable c", "20 a unreachable b", "30 a reachable c"),
    ["0-20 running", "20-30 minority", "30-100 running"],
  );
});

test("the timeline knows that a peer was reachable before it became unreachable", () => {
  const events = ["0 a started", "0 b started", "10 a unreachable c", "10 b unreachable c"];
  assert.deepEqual(statesOf("c", 0, ...events), ["0-10 running", "10-100 unreachable"]);
  assert.deepEqual(statesOf("a", 0, ...events), ["0-100 running"]);
});

test("the picture of an exchange contains each vertex once, even if bindings form a loop", () => {
  const binding = (source: string, type: string, destination: string) => ({
    source,
    destination_type: type,
    destination,
    routing_key: "k",
  });
  const { vertices, edges, hidden } = findReachable("a", [
    binding("a", "exchange", "b"),
    binding("b", "exchange", "a"),
    binding("b", "queue", "q"),
    binding("a", "queue", "q"),
    binding("other", "queue", "r"),
  ]);
  assert.deepEqual(
    vertices.map((vertex) => [vertex.name, vertex.column]),
    [
      ["a", 0],
      ["b", 1],
      ["q", 1],
    ],
  );
  assert.equal(edges.length, 4);
  assert.equal(hidden, 0);
});

test("the topology follows dead letters, also in a loop, and has each queue in a place of its own", () => {
  const deadTo = (exchange: string, key?: string) => ({
    "x-dead-letter-exchange": exchange,
    "x-dead-letter-routing-key": key,
  });
  const queues = [
    { name: "orders", effective_policy_definition: { "dead-letter-exchange": "dlx" } },
    { name: "failed" },
    { name: "work", arguments: deadTo("", "retry") },
    { name: "retry", arguments: deadTo("", "work") },
    { name: "plain" },
  ];
  const bindings = ["in orders a", "in orders b", "dlx failed #", "other omitted k", " plain plain"]
    .map((text) => text.split(" "))
    .map(([source, destination, routing_key]) => ({
      source,
      destination,
      routing_key,
      destination_type: "queue",
    }));
  const { vertices, edges } = findTopology(queues, [], bindings);
  assert.deepEqual(edges.map(({ from, to, label }) => `${from.name}>${to.name} ${label}`).sort(), [
    ">plain ",
    "dlx>failed #",
    "in>orders a, b",
    "orders>dlx dead letters",
    "retry>work dead letters",
    "work>retry dead letters",
  ]);
  assert.equal(vertices.find(({ name }) => name === "failed")!.column, 3);
  assert.equal(new Set(vertices.map(({ column, row }) => `${column} ${row}`)).size, vertices.length);
});

test("only the widest parts of a picture shrink, and not below their minimum", () => {
  const parts = [100, 400].map((wanted) => ({ min: 80, wanted }));
  assert.deepEqual(
    [600, 300, 100].map((room) => share(parts, room)),
    [
      [100, 400],
      [100, 200],
      [80, 80],
    ],
  );
});

test("a name that is too wide gets a second line, and keeps its end", () => {
  const lines = (text: string) => wrap(text, 9, (each) => each.length);
  assert.deepEqual(lines("orders"), ["orders"]);
  assert.deepEqual(lines("orders.europe"), ["orders.", "europe"]);
  assert.deepEqual(lines("orders.europe.priority.7"), ["orders.eu", "rope…ty.7"]);
});
