// Shows messages in a queue without delivering them. Selected messages can be moved, published again or
// deleted.
import { useEffect, useRef, useState } from "preact/hooks";
import { api, curl, server, type Call } from "../base/call";
import { deathsOf } from "../base/deaths";
import { bytes, count, plural } from "../base/format";
import { get } from "../base/http";
import type { Json, Row } from "../base/json";
import { matcherOf } from "../base/message_filter";
import { useLive } from "../base/live";
import { route, setQuery } from "../base/route";
import { user } from "../base/session";
import { Badge, Copy, Facts, Fold, Loading, Problem } from "../parts/bits";
import { ask, say } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { headerFacts } from "../parts/headers";
import { Payload } from "../parts/payload";
import { sectionFacts } from "../parts/sections";
import { useNames } from "./queues";

const PAGE = 20;

function republish(vhost: string, message: Row): Call {
  return {
    method: "POST",
    path: api("exchanges", vhost, message.exchange || "amq.default", "publish"),
    body: {
      // The payload of such a message is shown without the encoding that its type announces.
      properties: (["string", "binary"].includes(message.sections?.body)
        ? { ...message.properties, type: undefined }
        : message.properties) as Json,
      routing_key: message.routing_key,
      payload: message.payload,
      payload_encoding: message.payload_encoding,
    },
  };
}

interface MessageProps {
  of: Row;
  vhost: string;
  isSelected: boolean;
  onSelect: () => void;
}

function Message({ of, vhost, isSelected, onSelect }: MessageProps) {
  const [isOpen, setOpen] = useState(false);
  const isWhole = of.payload_encoding === "base64" || of.payload_bytes <= 65_536;
  return (
    <li>
      <div class="line">
        <input
          type="checkbox"
          aria-label={`Select message ${of.position}`}
          checked={isSelected}
          disabled={!of.fingerprint}
          onChange={onSelect}
        />
        <button type="button" class="row" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          <b>{count(of.position)}</b>
          <Badge tone={of.state === "ready" ? "plain" : "warn"}>{of.state}</Badge>
          <span class="name">{of.routing_key}</span>
          <span class="preview">
            {of.payload_encoding === "string" ? of.payload.slice(0, 200) : "binary"}
          </span>
          <small>{bytes(of.payload_bytes)}</small>
        </button>
      </div>
      {isOpen && (
        <div class="body">
          <Facts
            rows={[
              ["Exchange", of.exchange || "(default exchange)"],
              ["Routing key", of.routing_key],
              ["Failed deliveries", count(of.delivery_count)],
              ["Priority", count(of.priority)],
              ...headerFacts(of.properties, vhost),
              ...sectionFacts(of.sections),
            ]}
          />
          <Payload text={of.payload} encoding={of.payload_encoding} />
          {isWhole ? (
            <div class="buttons">
              <Copy text={curl(republish(vhost, of), user.value!.name, server())} label="Copy as curl" />
            </div>
          ) : (
            <p class="hint">The first 64 KiB are shown.</p>
          )}
        </div>
      )}
    </li>
  );
}

const CHANGES: [value: string, label: string][] = [
  ["move", "Move to another queue"],
  ["copy", "Copy to another queue"],
  ["publish", "Publish again to their exchange"],
  ["return", "Return dead letters to their queue"],
];

interface Selected {
  fingerprint: string;
  origin: string | undefined; // The queue where the message became a dead letter.
}

const originOf = (message: Row): string | undefined => deathsOf(message.properties?.headers)[0]?.queue;

// Returns the queue that the selected dead letters come from.
function commonOrigin(selected: Selected[]): string {
  const origins = new Set(selected.map((each) => each.origin));
  const [origin] = origins;
  if (origins.has(undefined)) throw new Error("Some of the selected messages are not dead letters.");
  if (origins.size > 1)
    throw new Error(`The selected messages come from several queues: ${[...origins].join(", ")}.`);
  return origin!;
}

interface Outcome {
  done: number;
  missing: number;
  reason?: string;
}

function outcomeText({ done, missing, reason }: Outcome): string {
  const rest = missing > 0 ? ` ${plural(missing, "message")} could not be found or changed.` : "";
  return `${plural(done, "message")} processed.${rest}${reason ? ` ${reason}` : ""}`;
}

// The form that changes the selected messages.
function Selection({
  vhost,
  queue,
  selected,
  onDone,
}: {
  vhost: string;
  queue: string;
  selected: Selected[];
  onDone: () => void;
}) {
  const form = useForm({ change: "move", destination: "" });
  const { change, destination } = form.values;
  const names = useNames("queues", vhost, destination);
  const hasTarget = change === "move" || change === "copy";
  const callFor = (action: string, target = ""): Call => ({
    method: "POST",
    path: api("queues", vhost, queue, "messages", "selected"),
    body: { action, destination: target, messages: selected.map((each) => each.fingerprint) },
  });
  const call = (): Call => {
    if (change === "return") return callFor("return", commonOrigin(selected));
    if (change === "publish") return callFor("copy");
    return callFor(change, destination);
  };
  const remove = () =>
    ask({
      title: `Delete ${plural(selected.length, "message")}?`,
      text: "The selected messages will be lost. The other messages stay in the queue.",
      button: "Delete messages",
      name: queue,
      call: callFor("delete"),
      done: (outcome: Outcome) =>
        outcome.missing > 0 ? outcomeText(outcome) : "The selected messages were deleted.",
      then: onDone,
    });
  return (
    <div class="selection">
      <header>
        <b>{plural(selected.length, "message")} selected</b>
        <span class="buttons">
          <button type="button" class="quiet" onClick={onDone}>
            Select none
          </button>
          <button type="button" class="danger" onClick={remove}>
            Delete…
          </button>
        </span>
      </header>
      <Action<Outcome>
        button="Apply"
        call={call}
        then={(outcome) => {
          say(outcomeText(outcome), outcome.missing > 0);
          onDone();
        }}
      >
        <Choice form={form} name="change" label="With the selected messages" options={CHANGES} />
        {hasTarget && (
          <Text
            form={form}
            name="destination"
            label="Queue"
            required
            suggestions={names.filter((name) => name !== queue)}
          />
        )}
      </Action>
      <p class="hint">
        Messages in front of the selected ones keep their positions and their delivery counts.
      </p>
    </div>
  );
}

const SEARCHED_MAX = 5000;

// Returns the position of the next message that matches; undefined: none of the next SEARCHED_MAX messages
// matches.
async function findNext(path: string, from: number, matches: (message: Row) => boolean) {
  for (let first = from; first < from + SEARCHED_MAX; first += 100) {
    const page = await get<Row[]>(`${path}?first=${first}&count=100`);
    const hit = page.find(matches);
    if (hit) return hit.position as number;
    if (page.length === 0) return undefined;
  }
  return undefined;
}

// `every`: refreshes the list after this number of seconds.
export function Messages({ vhost, queue, every = 3600 }: { vhost: string; queue: string; every?: number }) {
  const path = api("queues", vhost, queue, "messages");
  const { query } = route.value;
  const first = Number(query.get("first")) || 1;
  const filter = query.get("filter") ?? "";
  const setFirst = (position: number) => setQuery({ first: position > 1 ? position : undefined });
  const [selected, setSelected] = useState(new Map<number, Selected>()); // By position.
  const [isSearching, setSearching] = useState(false);
  const { data, error, reload } = useLive<Row[]>(`${path}?first=${first}&count=${PAGE}`, every);
  // A link to a message leads to this list, which is far down the page.
  const tools = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (query.has("first")) tools.current?.scrollIntoView({ block: "center" });
  }, [data === undefined]);
  if (!data) return error ? <Problem error={error} /> : <Loading />;
  const matches = matcherOf(filter);
  const found = filter ? data.filter(matches) : data;
  const last = first + data.length - 1;
  const select = (messages: Row[], isWanted: boolean) => {
    const next = new Map(selected);
    for (const message of messages) {
      const { position, fingerprint } = message;
      if (isWanted && fingerprint) next.set(position, { fingerprint, origin: originOf(message) });
      else next.delete(position);
    }
    setSelected(next);
  };
  const selectNone = () => setSelected(new Map());
  const search = async () => {
    setSearching(true);
    try {
      const position = await findNext(path, last + 1, matches);
      if (position) setFirst(position);
      else say("No later message matches.", true);
    } catch (refusal) {
      say((refusal as Error).message, true);
    }
    setSearching(false);
  };
  const canBeSelected = found.filter((message) => message.fingerprint);
  return (
    <>
      <div class="tools" ref={tools}>
        <input
          type="checkbox"
          aria-label="Select all messages shown"
          disabled={canBeSelected.length === 0}
          checked={canBeSelected.length > 0 && canBeSelected.every(({ position }) => selected.has(position))}
          onChange={(event) => select(found, event.currentTarget.checked)}
        />
        <input
          type="search"
          aria-label="Filter messages"
          placeholder="Text, or header=value"
          title="Searches routing keys, properties, headers and payloads"
          value={filter}
          onInput={(e) => setQuery({ filter: e.currentTarget.value })}
        />
        {filter && (
          <button type="button" disabled={isSearching} onClick={search}>
            Find next
          </button>
        )}
        <span class="count">
          {data.length > 0 ? `${count(first)} to ${count(last)}, in the order of delivery` : ""}
        </span>
        <span class="space" />
        <span class="buttons">
          <button type="button" disabled={first === 1} onClick={() => setFirst(Math.max(1, first - PAGE))}>
            Previous
          </button>
          <button type="button" disabled={data.length < PAGE} onClick={() => setFirst(first + PAGE)}>
            Next
          </button>
          <button type="button" onClick={reload}>
            Reload
          </button>
        </span>
      </div>
      <Problem error={error} />
      {selected.size > 0 && (
        <Selection vhost={vhost} queue={queue} selected={[...selected.values()]} onDone={selectNone} />
      )}
      {found.length === 0 && (
        <p class="hint">
          {data.length === 0 ? "There are no messages here." : "No message on this page matches the filter."}
        </p>
      )}
      <ul class="messages-list">
        {found.map((message) => (
          <Message
            key={message.position}
            of={message}
            vhost={vhost}
            isSelected={selected.has(message.position)}
            onSelect={() => select([message], !selected.has(message.position))}
          />
        ))}
      </ul>
    </>
  );
}

export const Browse = (props: { vhost: string; queue: string }) => (
  <Fold title="Browse messages">
    <Messages {...props} />
  </Fold>
);
