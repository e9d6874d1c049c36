// Reads the part of Markdown that docs/troubleshooting.md uses.

export type Block =
  | { kind: "paragraph" | "code"; text: string }
  | { kind: "bullets" | "steps"; items: string[] }
  | { kind: "table"; rows: string[][] };

export interface Section {
  title: string;
  anchor: string;
  blocks: Block[];
}

const ITEM = /^(?:[-*]|\d+\.) /m;

// Returns the anchor that GitHub gives a heading.
const anchorOf = (title: string) =>
  title
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-");

function blocksOf(text: string): Block[] {
  if (text.startsWith("|")) {
    const rows = text.split("\n").map((line) => line.split(/(?<!\\)\|/).slice(1, -1));
    return [
      { kind: "table", rows: rows.filter((_, i) => i !== 1).map((row) => row.map((cell) => cell.trim())) },
    ];
  }
  const [before = "", ...items] = text.split(ITEM).map((part) => part.replace(/\s+/g, " ").trim());
  const blocks: Block[] = before ? [{ kind: "paragraph", text: before }] : [];
  if (items.length > 0) blocks.push({ kind: /^1\. /m.test(text) ? "steps" : "bullets", items });
  return blocks;
}

// Divides a document at its headings.
export function sectionsOf(document: string): Section[] {
  const sections: Section[] = [];
  for (const [i, part] of document.split(/^ *```.*\n?/m).entries()) {
    if (i % 2 === 1) {
      sections.at(-1)?.blocks.push({ kind: "code", text: part.trimEnd() });
      continue;
    }
    for (const chunk of part.split(/\n{2,}|^(#+ .*)\n/m)) {
      const text = (chunk ?? "").trim();
      const title = text.match(/^#+ +(.*)/)?.[1];
      if (title) {
        sections.push({ title, anchor: anchorOf(title), blocks: [] });
      } else if (text) {
        sections.at(-1)?.blocks.push(...blocksOf(text));
      }
    }
  }
  return sections;
}
