import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

// Names and messages come from clients. These functions would treat them as HTML or as code.
const FORBIDDEN =
  /\b(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML|document\.write|eval|new Function)\b/;

test("the sources never treat text as HTML or code, and load nothing from other hosts", () => {
  const names = readdirSync("src", { recursive: true }).map(String);
  const sources = names.filter((name) => /\.(tsx?|css|html)$/.test(name));
  assert.ok(sources.length > 30);
  for (const name of sources) {
    const text = readFileSync(join("src", name), "utf8");
    assert.doesNotMatch(text, FORBIDDEN, name);
    assert.doesNotMatch(text, /(src|href|url|fetch|import)\s*[=(]\s*["'`]?https?:/, name);
  }
});
