// The sessions and retained messages of MQTT in one virtual host.
import { api, command } from "../base/call";
import { bytes, seconds } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { route, setQuery } from "../base/route";
import { Panel, Problem } from "../parts/bits";
import { ask } from "../parts/dialog";
import { LocalTable, type Column } from "../parts/table";
import { firstVhost, useVhosts } from "./queues";

interface Kind {
  title: string;
  path: string;
  key: string; // The field that identifies a row.
  search: [parameter: string, label: string];
  columns: Column[];
  deletion: { command: string; title: string; text: string };
}

const SESSIONS: Kind = {
  title: "Sessions",
  path: "sessions",
  key: "client_id",
  search: ["prefix", "Client id begins with"],
  columns: [
    { label: "Client id", field: "client_id" },
    { label: "User", isMinor: true, field: "user" },
    { label: "Connected to", field: "node", show: (row) => (row.connected ? row.node : "offline") },
    { label: "Expires in", field: "seconds_left", format: seconds, number: true },
    { label: "Topic of the will", isMinor: true, field: "will_topic" },
  ],
  deletion: {
    command: "delete_mqtt_session",
    title: "Delete the session?",
    text: "Its waiting messages are deleted, its client is disconnected, and its will is published.",
  },
};

const RETAINED: Kind = {
  title: "Retained messages",
  path: "retained",
  key: "topic",
  search: ["filter", "Topic filter"],
  columns: [
    { label: "Topic", field: "topic" },
    { label: "QoS", isMinor: true, field: "qos", number: true },
    { label: "Size", isMinor: true, field: "payload_bytes", format: bytes, number: true },
    { label: "Expires in", isMinor: true, field: "seconds_left", format: seconds, number: true },
    {
      label: "Payload begins with",
      field: "payload",
      show: (row) => (row.payload_encoding === "string" ? row.payload.slice(0, 80) : "(binary)"),
    },
  ],
  deletion: {
    command: "delete_retained_message",
    title: "Delete the retained message?",
    text: "Subscribers are not told.",
  },
};

function Listing({ kind, vhost }: { kind: Kind; vhost: string }) {
  const [parameter, label] = kind.search;
  const wanted = route.value.query.get(parameter) ?? "";
  const { data, error } = useLive<Row>(
    `${api("mqtt", kind.path, vhost)}?${parameter}=${encodeURIComponent(wanted)}`,
  );
  const remove = (name: string) =>
    ask({
      title: kind.deletion.title,
      text: `${name}: ${kind.deletion.text}`,
      button: "Delete",
      call: {
        method: "DELETE",
        path: api("mqtt", kind.path, vhost, name),
        command: command("warrenctl", kind.deletion.command, "-p", vhost, name),
      },
      done: `${name} was deleted.`,
    });
  const button = (row: Row) => (
    <button
      type="button"
      class="quiet"
      aria-label={`Delete ${row[kind.key]}`}
      onClick={() => remove(row[kind.key])}
    >
      Delete…
    </button>
  );
  return (
    <Panel title={kind.title}>
      <div class="tools">
        <input
          type="search"
          placeholder={label}
          aria-label={label}
          value={wanted}
          onChange={(event) => setQuery({ [parameter]: event.currentTarget.value })}
        />
        {data?.truncated && <span class="count">There are more than these. Narrow the search.</span>}
      </div>
      <Problem error={error} />
      {data && (
        <LocalTable
          name={kind.title.toLowerCase()}
          rows={data.items}
          columns={[...kind.columns, { label: "Delete", field: "", show: button }]}
          rowKey={(row) => row[kind.key]}
        />
      )}
    </Panel>
  );
}

export function Mqtt() {
  const vhost = firstVhost(useVhosts());
  return (
    <>
      <h1>MQTT</h1>
      <p class="hint">
        Virtual host <b class="name">{vhost}</b>. Select another one at the top.
      </p>
      <Listing kind={SESSIONS} vhost={vhost} />
      <Listing kind={RETAINED} vhost={vhost} />
    </>
  );
}
