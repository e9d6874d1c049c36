// The search dialog (Ctrl K). Finds pages and objects by a part of their name.
import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { get } from "../base/http";
import type { Row } from "../base/json";
import { go, to } from "../base/route";

const isOpen = signal(false);
export const openPalette = () => void (isOpen.value = true);

addEventListener("keydown", (event) => {
  if ((event.ctrlKey || event.metaKey) && event.key === "k") {
    event.preventDefault();
    isOpen.value = !isOpen.value;
  }
});

interface Hit {
  label: string;
  kind: string;
  target: string;
}

const SEARCHED: [path: string, kind: string, target: (row: Row) => string][] = [
  ["/api/queues", "queue", (row) => to("queues", row.vhost, row.name)],
  ["/api/exchanges", "exchange", (row) => to("exchanges", row.vhost, row.name || "amq.default")],
  ["/api/connections", "connection", (row) => to("connections", row.name)],
];

async function search(text: string, signal: AbortSignal): Promise<Hit[]> {
  const lists = await Promise.all(
    SEARCHED.map(async ([path, kind, target]) => {
      const url = `${path}?page=1&page_size=6&name=${encodeURIComponent(text)}&columns=name,vhost`;
      const answer = await get<{ items: Row[] }>(url, signal).catch(() => ({ items: [] }));
      return answer.items.map((row): Hit => ({
        label: row.name,
        kind: row.vhost ? `${kind} in ${row.vhost}` : kind,
        target: target(row),
      }));
    }),
  );
  return lists.flat();
}

interface Page {
  path: string;
  label: string;
}

function findPages(pages: Page[], text: string): Hit[] {
  const wanted = text.toLowerCase();
  return pages
    .filter(({ label }) => label.toLowerCase().includes(wanted))
    .map(({ label, path }) => ({ label, kind: "page", target: path ? to(path) : to() }));
}

function Open({ pages }: { pages: Page[] }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [text, setText] = useState("");
  const [objects, setObjects] = useState<Hit[]>([]);
  const [selected, setSelected] = useState(0);
  const hits = [...findPages(pages, text), ...(text ? objects : [])];
  const close = () => void (isOpen.value = false);
  useLayoutEffect(() => dialog.current!.showModal(), []); // At once, because the user keeps typing.
  useEffect(() => {
    setSelected(0);
    if (!text) return;
    const controller = new AbortController();
    const timer = setTimeout(async () => {
      const found = await search(text, controller.signal);
      if (!controller.signal.aborted) setObjects(found);
    }, 120);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [text]);
  const choose = (hit: Hit | undefined) => {
    if (!hit) return;
    close();
    go(hit.target);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
    if (step !== 0) {
      event.preventDefault();
      setSelected((selected + step + hits.length) % Math.max(1, hits.length));
    }
    if (event.key === "Enter") choose(hits[selected]);
  };
  return (
    <dialog ref={dialog} class="palette" onClose={close} aria-label="Search">
      <input
        type="text"
        role="combobox"
        aria-expanded="true"
        aria-controls="hits"
        aria-activedescendant={hits.length > 0 ? `hit-${selected}` : undefined}
        aria-label="Search pages and objects"
        placeholder="A page, queue, exchange or connection"
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
        onKeyDown={onKeyDown}
        autofocus
      />
      <ul id="hits" role="listbox" aria-label="Results">
        {hits.map((hit, i) => (
          <li
            key={hit.target + hit.kind}
            id={`hit-${i}`}
            role="option"
            aria-selected={i === selected}
            onClick={() => choose(hit)}
            onMouseEnter={() => setSelected(i)}
          >
            <span class="name">{hit.label}</span> <small>{hit.kind}</small>
          </li>
        ))}
      </ul>
      {hits.length === 0 && <p class="hint">No page or object has this name.</p>}
    </dialog>
  );
}

export const Palette = ({ pages }: { pages: Page[] }) => (isOpen.value ? <Open pages={pages} /> : null);
