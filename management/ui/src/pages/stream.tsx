// The parts of a queue's page that only streams have: offsets, clients of the stream protocol, messages.
import { useState } from "preact/hooks";
import { api } from "../base/call";
import { bytes, count, plural, time } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { route, setQuery, to } from "../base/route";
import { Badge, Facts, Fold, Loading, Panel, PeerNames, Problem, Values } from "../parts/bits";
import { Payload } from "../parts/payload";
import { sectionFacts } from "../parts/sections";
import { LocalTable, type Column } from "../parts/table";

export const StreamFacts = ({ queue }: { queue: Row }) => (
  <Facts
    rows={[
      ["Messages", `${count(queue.messages)} (${bytes(queue.message_bytes)})`],
      ["First offset", queue.messages > 0 ? count(queue.first_offset) : ""],
      ["Last offset", queue.committed_offset >= 0 ? count(queue.committed_offset) : ""],
      ["Oldest message", time(queue.first_timestamp)],
      ["Newest message", time(queue.last_timestamp)],
      ["Segments", count(queue.segments)],
      ["Consumers", count(queue.consumers)],
    ]}
  />
);

export const POSITION_COLUMNS: Column[] = [
  {
    label: "Offset",
    field: "offset",
    number: true,
    format: (offset) => (offset === -1 ? "–" : count(offset)),
    title: "The consumer continues after this offset",
  },
  {
    label: "Lag",
    field: "offset_lag",
    number: true,
    format: count,
    title: "Messages that the consumer has not received yet",
  },
];

const CLIENT_COLUMNS: Column[] = [
  {
    label: "Connection",
    field: "connection_details.name",
    show: ({ connection_details: connection }) => (
      <a class="name" href={to("connections", connection.name)}>
        <PeerNames of={connection.name} />
      </a>
    ),
  },
  { label: "User", isMinor: true, field: "connection_details.user" },
];

const PUBLISHER_COLUMNS: Column[] = [
  ...CLIENT_COLUMNS,
  { label: "Id", isMinor: true, field: "publisher_id", number: true },
  { label: "Name", field: "reference" },
  { label: "Published", field: "published", number: true, format: count },
  { label: "Confirmed", field: "confirmed", number: true, format: count },
  { label: "Errors", field: "errored", number: true, format: count },
];

const SUBSCRIPTION_COLUMNS: Column[] = [
  ...CLIENT_COLUMNS,
  { label: "Id", isMinor: true, field: "subscription_id", number: true },
  { label: "Name", field: "properties.name" },
  {
    label: "Status",
    field: "activity_status",
    show: ({ activity_status: status }) => (
      <Badge tone={status === "waiting" ? "plain" : "good"}>{status}</Badge>
    ),
  },
  { label: "Received", isMinor: true, field: "consumed", number: true, format: count },
  ...POSITION_COLUMNS,
  { label: "Credit", field: "credits", number: true, hidden: true },
  { label: "Properties", field: "properties", hidden: true, show: (row) => <Values of={row.properties} /> },
];

const STORED_COLUMNS: Column[] = [
  { label: "Name", field: "name" },
  { label: "Offset", field: "offset", number: true, format: count },
  { label: "Lag", field: "lag", number: true, format: count, title: "Messages after the stored offset" },
];

export function StreamClients({ queue }: { queue: Row }) {
  const { vhost, name, committed_offset: last } = queue;
  const consumers = useLive<Row[]>(api("stream", "consumers", vhost, name));
  const publishers = useLive<Row[]>(api("stream", "publishers", vhost, name));
  const tracking = useLive<Row>(`${api("stream", vhost, name, "tracking")}?type=offset`);
  if (consumers.error?.status === 404) {
    return (
      <Panel title="Stream protocol">
        <p class="hint">
          To see its publishers, consumers and stored offsets, enable the plugin rabbitmq_stream_management.
        </p>
      </Panel>
    );
  }
  const stored = Object.entries<number>(tracking.data?.offsets ?? {}).map(([name, offset]) => ({
    name,
    offset,
    lag: last === undefined ? undefined : Math.max(0, last - offset),
  }));
  return (
    <>
      <Panel title="Consumers with the stream protocol">
        <Problem error={consumers.error} />
        <LocalTable
          name="stream consumers"
          rows={consumers.data}
          columns={SUBSCRIPTION_COLUMNS}
          rowKey={(each) => `${each.connection_details.name} ${each.subscription_id}`}
          empty={<p>There are none.</p>}
        />
      </Panel>
      <Panel title="Publishers with the stream protocol">
        <Problem error={publishers.error} />
        <LocalTable
          name="stream publishers"
          rows={publishers.data}
          columns={PUBLISHER_COLUMNS}
          rowKey={(each) => `${each.connection_details.name} ${each.publisher_id}`}
          empty={<p>There are none.</p>}
        />
      </Panel>
      <Panel title="Stored offsets">
        <Problem error={tracking.error} />
        {!tracking.error && (
          <LocalTable
            name="stored offsets"
            rows={tracking.data && stored}
            columns={STORED_COLUMNS}
            rowKey={(each) => each.name}
            empty={<p>No consumer has stored an offset.</p>}
          />
        )}
      </Panel>
    </>
  );
}

function StreamMessage({ of }: { of: Row }) {
  const [isOpen, setOpen] = useState(false);
  if (of.unreadable) {
    return (
      <li>
        <div class="row">
          <b>{count(of.offset)}</b>
          <small>{time(of.timestamp)}</small>
          <Badge tone="warn">compressed</Badge>
          <span class="preview">Only a stream client can read these {plural(of.unreadable, "message")}.</span>
        </div>
      </li>
    );
  }
  const { headers, ...properties } = of.properties as Row;
  return (
    <li>
      <button type="button" class="row" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <b>{count(of.offset)}</b>
        <small>{time(of.timestamp)}</small>
        <span class="name">{of.routing_key}</span>
        <span class="preview">{of.payload_encoding === "string" ? of.payload.slice(0, 200) : "binary"}</span>
        <small>{bytes(of.payload_bytes)}</small>
      </button>
      {isOpen && (
        <div class="body">
          <Facts
            rows={[
              ["Exchange", of.exchange || "(default exchange)"],
              ["Routing key", of.routing_key],
              ["Properties", <Values of={properties} />],
              ["Headers", <Values of={headers} />],
              ...sectionFacts(of.sections),
            ]}
          />
          <Payload text={of.payload} encoding={of.payload_encoding} />
          {of.payload_bytes > 65_536 && <p class="hint">The first 64 KiB are shown.</p>}
        </div>
      )}
    </li>
  );
}

const PAGE = 20;

// The URL contains the start: `offset`, or a local `time`.
function Viewer({ queue }: { queue: Row }) {
  const { query } = route.value;
  const [offset, from] = [query.get("offset") ?? "", query.get("time") ?? ""];
  const ms = new Date(from).getTime();
  const start = Number.isNaN(ms) ? `offset=${encodeURIComponent(offset)}` : `timestamp=${ms}`;
  const path = api("queues", queue.vhost, queue.name, "messages");
  const { data, error, reload } = useLive<Row[]>(`${path}?${start}&count=${PAGE}`, 3600);
  const messages = error ? [] : (data ?? []);
  const [first, last] = [messages[0], messages.at(-1)];
  const [oldest, end] = [queue.first_offset ?? 0, (queue.committed_offset ?? -1) + 1];
  const goTo = (next: number | string) => setQuery({ offset: next, time: undefined });
  return (
    <>
      <div class="tools">
        <label>
          From offset{" "}
          <input type="number" min={0} value={offset} onInput={(e) => goTo(e.currentTarget.value)} />
        </label>
        <label>
          or from time{" "}
          <input
            type="datetime-local"
            step={1}
            value={from}
            onInput={(e) => setQuery({ time: e.currentTarget.value, offset: undefined })}
          />
        </label>
        <span class="space" />
        <button type="button" onClick={() => goTo("")}>
          Oldest
        </button>
        <button
          type="button"
          disabled={(first?.offset ?? end) <= oldest}
          onClick={() => goTo(Math.max(oldest, (first?.offset ?? end) - PAGE))}
        >
          Previous
        </button>
        <button type="button" disabled={!last} onClick={() => goTo(last!.offset + (last!.unreadable ?? 1))}>
          Next
        </button>
        <button type="button" onClick={() => goTo(Math.max(oldest, end - PAGE))}>
          Newest
        </button>
        <button type="button" onClick={reload}>
          Reload
        </button>
      </div>
      <Problem error={error} />
      {!data && !error && <Loading />}
      {data?.length === 0 && <p class="hint">There are no messages from here on.</p>}
      <ul class="messages-list of-stream">
        {messages.map((message) => (
          <StreamMessage key={message.offset} of={message} />
        ))}
      </ul>
    </>
  );
}

export const BrowseStream = ({ queue }: { queue: Row }) => (
  <Fold title="Browse messages">
    <Viewer queue={queue} />
  </Fold>
);
