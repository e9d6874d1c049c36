import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { sectionsOf } from "../../src/base/markdown";

test("a document is divided into sections with paragraphs, lists, code and tables", () => {
  const text =
    "## A title\n\nOne\nline:\n- a\n  b\n- c\n\n```\n# x\n\ny\n```\n\n1. d\n\n| e | f |\n|---|---|\n| g | h |\n";
  assert.deepEqual(sectionsOf(text), [
    {
      title: "A title",
      anchor: "a-title",
      blocks: [
        { kind: "paragraph", text: "One line:" },
        { kind: "bullets", items: ["a b", "c"] },
        { kind: "code", text: "# x\n\ny" },
        { kind: "steps", items: ["d"] },
        {
          kind: "table",
          rows: [
            ["e", "f"],
            ["g", "h"],
          ],
        },
      ],
    },
  ]);
});

test("each link inside the troubleshooting guide leads to a section", () => {
  const guide = readFileSync("../../docs/troubleshooting.md", "utf8");
  const anchors = sectionsOf(guide).map(({ anchor }) => anchor);
  const links = [...guide.matchAll(/\]\(#([^)]+)\)/g)].map((found) => found[1]!);
  assert.ok(links.length > 20);
  for (const link of links) assert.ok(anchors.includes(link), link);
});
