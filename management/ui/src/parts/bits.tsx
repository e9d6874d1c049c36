// Small components that many pages use.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { listed } from "../base/format";
import type { Refusal } from "../base/http";
import { isOffline, missingNodes } from "../base/live";
import { route, setQuery, to } from "../base/route";

export type Tone = "good" | "bad" | "warn" | "plain" | "accent";

export const Badge = ({
  tone = "plain",
  title,
  children,
}: {
  tone?: Tone;
  title?: string;
  children: ComponentChildren;
}) => (
  <span class={`badge ${tone}`} title={title}>
    {children}
  </span>
);

interface PanelProps {
  title?: string;
  children: ComponentChildren;
}

export const Panel = ({ title, children }: PanelProps) => (
  <section class="panel">
    {title && <h2>{title}</h2>}
    {children}
  </section>
);

// A button that opens a list of choices. It closes when the focus leaves it.
export const Menu = ({ label, children }: { label: string; children: ComponentChildren }) => (
  <details
    class="menu"
    onFocusOut={({ currentTarget: menu, relatedTarget }) => {
      if (!menu.contains(relatedTarget as Node | null)) menu.open = false;
    }}
    onKeyDown={({ currentTarget: menu, key }) => {
      if (key === "Escape") menu.open = false;
    }}
  >
    <summary>{label}</summary>
    {/* This element can have the focus, so that a click between two choices does not close the menu. */}
    <div tabIndex={-1}>{children}</div>
  </details>
);

const openFolds = () => route.value.query.getAll("open");

export function openFold(title: string) {
  if (!openFolds().includes(title)) setQuery({ open: [...openFolds(), title] });
}

// A panel that is closed until the user opens it. The URL contains the titles of the open ones.
export function Fold({ title, children }: { title: string; children: ComponentChildren }) {
  const isOpen = openFolds().includes(title);
  const change = (isWanted: boolean) => {
    const open = openFolds();
    if (open.includes(title) === isWanted) return;
    setQuery({ open: isWanted ? [...open, title] : open.filter((each) => each !== title) });
  };
  return (
    <details class="panel fold" open={isOpen} onToggle={(event) => change(event.currentTarget.open)}>
      <summary>
        <h2>{title}</h2>
      </summary>
      {isOpen && <div class="body">{children}</div>}
    </details>
  );
}

export const Facts = ({ rows }: { rows: [string, ComponentChildren][] }) => (
  <dl class="facts">
    {rows.map(([name, value]) => (
      <div key={name}>
        <dt>{name}</dt>
        <dd>{value === undefined || value === null || value === "" ? "–" : value}</dd>
      </div>
    ))}
  </dl>
);

export const Empty = ({ title, children }: { title: string; children?: ComponentChildren }) => (
  <div class="empty">
    <p>{title}</p>
    {children && <div>{children}</div>}
  </div>
);

// Replaces the text for an empty list of objects that live on nodes. `what`: "connections".
export const EmptyOrUnknown = ({ what, children }: { what: string; children: ComponentChildren }) =>
  missingNodes.value.length === 0 ? (
    <>{children}</>
  ) : (
    <Empty title={`No ${what} are known.`}>There may be some on {listed(missingNodes.value)}.</Empty>
  );

// Shows an error. If the node does not answer, the top of the page says so instead.
export const Problem = ({ error }: { error: Refusal | undefined }) =>
  error && !(error.status === 0 && isOffline.value) ? (
    <p class="problem" role="alert">
      {error.message}
    </p>
  ) : null;

// Shown instead of an object's page until the object is loaded, or if it does not exist.
export const NotLoaded = ({ name, error }: { name: string; error: Refusal | undefined }) =>
  error ? (
    <>
      <h1 class="name">{name}</h1>
      <Problem error={error} />
    </>
  ) : (
    <Loading />
  );

export const Loading = () => <p class="loading">Loading…</p>;

// Shows how much of a limit is used. The bar is red if the share is at least `danger`.
export function Meter({
  used,
  total,
  label,
  danger = 0.8,
}: {
  used: number | undefined;
  total: number | undefined;
  label: string;
  danger?: number;
}) {
  if (typeof used !== "number" || typeof total !== "number") return <>–</>;
  const share = total > 0 ? Math.min(1, used / total) : 0;
  return (
    <span class="meter" title={`${label}, ${Math.round(share * 100)} %`}>
      <span class="bar">
        <i class={share >= danger ? "bad" : ""} style={{ width: `${(share * 100).toFixed(1)}%` }} />
      </span>
      {label}
    </span>
  );
}

// Lists the fields of an object, such as arguments or properties.
export const Values = ({ of, depth = 0 }: { of: unknown; depth?: number }) => {
  const isObject = (value: unknown) => value !== null && typeof value === "object" && !Array.isArray(value);
  const entries = isObject(of) ? Object.entries(of as object) : [];
  if (entries.length === 0) return <>–</>;
  return (
    <ul class="values">
      {entries.map(([name, value]) => (
        <li key={name}>
          <span>{name}</span>{" "}
          {isObject(value) && depth < 2 ? (
            <Values of={value} depth={depth + 1} />
          ) : (
            <b>{typeof value === "string" ? value : JSON.stringify(value)}</b>
          )}
        </li>
      ))}
    </ul>
  );
};

export function Copy({ text: copied, label = "Copy" }: { text: string; label?: string }) {
  const [done, setDone] = useState(false);
  const copy = async () => {
    await navigator.clipboard?.writeText(copied);
    setDone(true);
    setTimeout(() => setDone(false), 1500);
  };
  return (
    <button type="button" class="quiet" onClick={copy}>
      {done ? "Copied" : label}
    </button>
  );
}

// The name of a connection or channel. Breaks lines only between its two addresses.
export const PeerNames = ({ of }: { of: string }) => {
  const [client, ...rest] = of.split(" -> ");
  if (rest.length === 0) return <>{of}</>;
  return (
    <>
      <span class="whole">{client} -&gt;</span> {rest.join(" -> ")}
    </>
  );
};

export const QueueLink = ({ vhost, name }: { vhost: string; name: string }) => (
  <a class="name" href={to("queues", vhost, name)}>
    {name}
  </a>
);

export const ExchangeLink = ({ vhost, name }: { vhost: string; name: string }) => (
  <a class="name" href={to("exchanges", vhost, name || "amq.default")}>
    {name || "(default exchange)"}
  </a>
);

const STATES: Record<string, Tone> = {
  running: "good",
  flow: "warn",
  blocked: "bad",
  blocking: "warn",
  down: "bad",
  minority: "bad",
  stalled: "bad",
  terminated: "bad",
  error: "bad",
  unknown: "warn",
  starting: "warn",
  restoring: "warn",
  idle: "plain",
  closing: "warn",
  paused: "warn",
};

export const State = ({ of }: { of: unknown }) =>
  typeof of === "string" ? <Badge tone={STATES[of] ?? "plain"}>{of}</Badge> : <>–</>;
