import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { balance, movesOf } from "../../src/base/balance";
import { decodeCbor } from "../../src/base/cbor";
import { atLeast, bytes, milliseconds, percent, rate, seconds, short, span } from "../../src/base/format";
import { deathsOf, otherHeaders } from "../../src/base/deaths";
import { compare, field } from "../../src/base/json";
import { matcherOf } from "../../src/base/message_filter";
import { present } from "../../src/base/payload";
import { readEvents } from "../../src/base/event_stream";
import { toEntries, toObject } from "../../src/parts/arguments";
import { toCsv } from "../../src/parts/export";

const ofText = (text: string) => new TextEncoder().encode(text);
const ofHex = (hex: string) => Uint8Array.from(hex.match(/../g)!, (byte) => parseInt(byte, 16));

test("numbers, sizes and times are short", () => {
  assert.equal(short(22_709), "22.7k");
  assert.equal(bytes(1_572_864), "1.5 MiB");
  assert.equal(rate(0.26), "0.3/s");
  assert.equal(span(93_784_000), "1d 2h");
  assert.equal(milliseconds(3.14), "3.1 ms");
  assert.equal(percent(0.256), "26 %");
});

test("an unknown value is a dash, and not 0", () => {
  for (const format of [short, bytes, rate, span, seconds, milliseconds, percent]) {
    assert.equal(format(undefined), "–");
    assert.match(format(0), /^0/);
  }
  assert.deepEqual(["3", "0.5/s", "0/s", "–"].map(atLeast), ["≥ 3", "≥ 0.5/s", "–", "–"]);
});

test("a field is found by its path, and absent values come last", () => {
  assert.equal(field({ a: { b: 1 } }, "a.b"), 1);
  assert.equal(field({ a: null }, "a.b"), undefined);
  assert.deepEqual([undefined, 10, 9].sort(compare), [9, 10, undefined]);
});

test("payloads are decoded", async () => {
  assert.deepEqual(await present(ofText('{"a":[1]}')), { kind: "JSON", text: '{\n  "a": [\n    1\n  ]\n}' });
  assert.equal((await present(new Uint8Array(gzipSync('{"a":1}')))).kind, "gzip, JSON");
  assert.equal((await present(ofHex("a16161f5"))).text, '{\n  "a": true\n}');
  assert.deepEqual(await present(ofText("<b>x</b>")), { kind: "text", text: "<b>x</b>" });
  assert.match((await present(ofHex("00ff10"))).text, /^00000000 {2}00 ff 10/);
});

test("large numbers in JSON are not rounded", async () => {
  assert.equal((await present(ofText('{"id":12345678901234567890}'))).text, '{"id":12345678901234567890}');
});

test("messages are found by text, and by the value of a header", () => {
  const message = {
    routing_key: "order.new",
    payload: "for Ann",
    properties: { type: "order", headers: { region: "north", size: 5 } },
  };
  for (const filter of ["ann", "NORTH", "region=nor", "size=5", "type=order", "routing_key=order"]) {
    assert.ok(matcherOf(filter)(message), filter);
  }
  for (const filter of ["bert", "region=south", "size=6", "payload=ann"]) {
    assert.ok(!matcherOf(filter)(message), filter);
  }
});

test("malformed CBOR is rejected, also with excessive depths and lengths", () => {
  assert.equal(decodeCbor(ofHex("9b7fffffffffffffff")), undefined);
  assert.equal(decodeCbor(new Uint8Array(1000).fill(0x81)), undefined);
  assert.equal(decodeCbor(ofHex("a1")), undefined);
  assert.deepEqual(decodeCbor(ofHex("9f0102ff")), [1, 2]);
  assert.deepEqual(decodeCbor(ofHex("82f93c0020")), [1, -1]);
});

test("arguments have types, and errors name the invalid value", () => {
  const entry = (name: string, kind: any, value: string) => ({ name, kind, value });
  assert.deepEqual(
    toObject([
      entry("n", "number", "5"),
      entry("t", "text", "5"),
      entry("b", "yes/no", "true"),
      entry("j", "JSON", "[1]"),
    ]),
    {
      n: 5,
      t: "5",
      b: true,
      j: [1],
    },
  );
  assert.throws(() => toObject([entry("ttl", "number", "soon")]), /ttl.*soon/);
});

test("a spreadsheet does not execute names from clients", () => {
  const csv = toCsv([{ label: "Name", field: "name" }], [{ name: "=1+1" }, { name: 'a,"b"' }, { name: -5 }]);
  assert.equal(csv, 'Name\r\n\'=1+1\r\n"a,""b"""\r\n-5\r\n');
});

test("the preview of rebalancing moves as few leaders as possible", () => {
  const then = (...counts: number[]) => {
    const changes = balance(["a", "b", "c"], counts);
    return [movesOf(changes), ...changes.map((change) => change.then)];
  };
  assert.deepEqual(then(0, 6, 1), [3, 2, 3, 2]);
  assert.deepEqual(then(2, 3, 3), [0, 2, 3, 3]);
  assert.deepEqual(then(0, 0, 0), [0, 0, 0, 0]);
});

test("events may be divided over several parts of a stream", async () => {
  const bytes = ofText(':\n\ndata: {"watch":0,"status":200,"body":"ü\\n"}\n\ndata: {"watch":1}\n\n');
  for (const size of [1, 7, 1000]) {
    const body = new ReadableStream<Uint8Array>({
      start(stream) {
        for (let at = 0; at < bytes.length; at += size) stream.enqueue(bytes.subarray(at, at + size));
        stream.close();
      },
    });
    const events: unknown[] = [];
    await readEvents(body, new AbortController(), (event) => events.push(event));
    assert.deepEqual(events, [{ watch: 0, status: 200, body: "ü\n" }, { watch: 1 }]);
  }
});

test("editing a policy keeps the types of its values", () => {
  const definition = { text: "5", number: 5, flag: false, list: ["a"] };
  assert.deepEqual(toObject(toEntries(definition)), definition);
});

test("x-death is read, unless a client has given it another form", () => {
  const death = { queue: "q", reason: "expired", count: 2, time: 7, exchange: "", "routing-keys": ["k"] };
  const headers = { "x-death": [death], "x-first-death-queue": "q", region: "north" };
  assert.deepEqual(deathsOf(headers), [
    { queue: "q", reason: "expired", count: 2, time: 7000, exchange: "", routingKeys: ["k"] },
  ]);
  assert.deepEqual(otherHeaders(headers), { region: "north" });
  for (const odd of ["text", [null], [{ queue: 1, reason: "expired" }]]) {
    assert.deepEqual(deathsOf({ "x-death": odd }), []);
    assert.deepEqual(otherHeaders({ "x-death": odd }), { "x-death": odd });
  }
});
