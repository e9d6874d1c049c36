// A form for names with typed values: arguments of queues, exchanges and bindings, headers, and definitions
// of policies.
import type { Json } from "../base/json";

export type Kind = "text" | "number" | "yes/no" | "JSON";
export interface Entry {
  name: string;
  kind: Kind;
  value: string;
}

// Throws an Error that names the invalid value.
export function toObject(entries: Entry[]): { [name: string]: Json } {
  const object: { [name: string]: Json } = {};
  for (const { name, kind, value } of entries) {
    if (name === "") continue;
    if (kind === "text") object[name] = value;
    if (kind === "yes/no") object[name] = value === "true";
    if (kind === "number") {
      const number = Number(value);
      if (value.trim() === "" || !Number.isFinite(number))
        throw new Error(`${name}: "${value}" is not a number`);
      object[name] = number;
    }
    if (kind === "JSON") {
      try {
        object[name] = JSON.parse(value);
      } catch {
        throw new Error(`${name}: this is not JSON: ${value}`);
      }
    }
  }
  return object;
}

// The reverse of toObject().
export function toEntries(object: { [name: string]: Json }): Entry[] {
  return Object.entries(object).map(([name, value]) => {
    if (typeof value === "string") return { name, kind: "text", value };
    const kind = typeof value === "number" ? "number" : typeof value === "boolean" ? "yes/no" : "JSON";
    return { name, kind, value: JSON.stringify(value) };
  });
}

export interface Suggestion {
  name: string;
  kind: Kind;
  hint: string;
}

interface Props {
  label: string;
  entries: Entry[];
  onChange: (entries: Entry[]) => void;
  suggestions?: Suggestion[];
}

const EMPTY: Entry = { name: "", kind: "text", value: "" };

export function Arguments({ label, entries, onChange, suggestions = [] }: Props) {
  const rows = [...entries, EMPTY]; // The last row is for a new entry.
  const change = (at: number, changes: Partial<Entry>) => {
    const known = suggestions.find((each) => each.name === changes.name);
    const kind = known ? { kind: known.kind, value: known.kind === "yes/no" ? "true" : rows[at]!.value } : {};
    const next = rows.map((row, i) => (i === at ? { ...row, ...kind, ...changes } : row));
    onChange(next.filter((row) => row.name !== "" || row.value !== ""));
  };
  const list = `suggestions-${label.replaceAll(" ", "-")}`;
  return (
    <fieldset class="arguments">
      <legend>{label}</legend>
      <datalist id={list}>
        {suggestions.map((each) => (
          <option key={each.name} value={each.name}>
            {each.hint}
          </option>
        ))}
      </datalist>
      {rows.map((row, at) => (
        <div key={at}>
          <input
            aria-label={`${label}: name ${at + 1}`}
            placeholder={at === rows.length - 1 ? "add a name…" : ""}
            list={list}
            value={row.name}
            onInput={(event) => change(at, { name: event.currentTarget.value })}
          />
          {row.kind === "yes/no" ? (
            <select
              aria-label={`${label}: value ${at + 1}`}
              value={row.value}
              onChange={(event) => change(at, { value: event.currentTarget.value })}
            >
              <option value="true">true</option>
              <option value="false">false</option>
            </select>
          ) : (
            <input
              aria-label={`${label}: value ${at + 1}`}
              title={suggestions.find((each) => each.name === row.name)?.hint}
              value={row.value}
              onInput={(event) => change(at, { value: event.currentTarget.value })}
            />
          )}
          <select
            aria-label={`${label}: type ${at + 1}`}
            value={row.kind}
            onChange={(event) => {
              const kind = event.currentTarget.value as Kind;
              change(at, { kind, ...(kind === "yes/no" ? { value: "true" } : {}) });
            }}
          >
            {["text", "number", "yes/no", "JSON"].map((kind) => (
              <option key={kind}>{kind}</option>
            ))}
          </select>
        </div>
      ))}
    </fieldset>
  );
}

export const QUEUE_ARGUMENTS: Suggestion[] = [
  { name: "x-message-ttl", kind: "number", hint: "milliseconds until a message expires" },
  { name: "x-expires", kind: "number", hint: "milliseconds without use until the queue is deleted" },
  { name: "x-max-length", kind: "number", hint: "maximum number of messages" },
  { name: "x-max-length-bytes", kind: "number", hint: "maximum size of all messages, in bytes" },
  { name: "x-overflow", kind: "text", hint: "drop-head, reject-publish or reject-publish-dlx" },
  { name: "x-dead-letter-exchange", kind: "text", hint: "where rejected and expired messages go" },
  { name: "x-dead-letter-routing-key", kind: "text", hint: "replaces the message's routing key" },
  { name: "x-dead-letter-strategy", kind: "text", hint: "at-most-once or at-least-once" },
  { name: "x-single-active-consumer", kind: "yes/no", hint: "one consumer at a time" },
  { name: "x-max-priority", kind: "number", hint: "highest priority; the lowest is 0" },
  { name: "x-delivery-limit", kind: "number", hint: "maximum number of failed deliveries of a message" },
  { name: "x-quorum-initial-group-size", kind: "number", hint: "number of replicas" },
  {
    name: "x-consumer-timeout",
    kind: "number",
    hint: "milliseconds in which a consumer must acknowledge a message",
  },
];

const MAX_AGE: Suggestion = {
  name: "x-max-age",
  kind: "text",
  hint: "how long a stream keeps messages: 7D, 12h",
};

export const STREAM_ARGUMENTS: Suggestion[] = [
  MAX_AGE,
  { name: "x-max-length-bytes", kind: "number", hint: "maximum size of all messages, in bytes" },
  {
    name: "x-stream-max-segment-size-bytes",
    kind: "number",
    hint: "size of the parts in which old messages are deleted",
  },
  { name: "x-stream-filter-size-bytes", kind: "number", hint: "size of the filter of a chunk: 16 to 255" },
  { name: "x-initial-cluster-size", kind: "number", hint: "number of replicas" },
];

// Policy keys are queue arguments without "x-". Policies cannot set the arguments that are excluded here.
export const POLICY_KEYS: Suggestion[] = QUEUE_ARGUMENTS.filter(
  (each) =>
    !["x-single-active-consumer", "x-max-priority", "x-quorum-initial-group-size"].includes(each.name),
)
  .concat(MAX_AGE)
  .map((each) => ({ ...each, name: each.name.slice(2) }))
  .concat([
    { name: "alternate-exchange", kind: "text", hint: "where an exchange sends unroutable messages" },
    { name: "federation-upstream", kind: "text", hint: "the upstream that messages come from" },
    { name: "federation-upstream-set", kind: "text", hint: "a set of upstreams, or all" },
    { name: "ha-mode", kind: "text", hint: "mirrors classic queues: all, exactly or nodes" },
    { name: "ha-params", kind: "number", hint: "number of replicas, for ha-mode exactly" },
    { name: "standby", kind: "yes/no", hint: "false: the standby does not copy the messages" },
    { name: "standby-confirm", kind: "text", hint: "both: confirms wait for the standby" },
    { name: "standby-max-lag", kind: "number", hint: "milliseconds of lag that block the publishers" },
  ]);
