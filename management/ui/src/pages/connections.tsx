import { api, command } from "../base/call";
import { byteRate, bytes, count, rate, short, time } from "../base/format";
import { OBJECT_RANGES, ratesOf, samplesOf } from "../base/history";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { go, to } from "../base/route";
import { isAdministrator, user } from "../base/session";
import {
  Badge,
  Empty,
  EmptyOrUnknown,
  Facts,
  NotLoaded,
  Panel,
  PeerNames,
  Problem,
  State,
  Values,
} from "../parts/bits";
import { Chart } from "../parts/chart";
import { ask } from "../parts/dialog";
import { LocalTable, ServerTable, type Column } from "../parts/table";
import { CANCEL_COLUMN, CONSUMER_COLUMNS } from "./consumers";
import { trafficLines } from "./overview";

const prefetch = (limit: unknown) => (limit === 0 ? "no limit" : count(limit));

const COLUMNS: Column[] = [
  { label: "Virtual host", isMinor: true, field: "vhost" },
  {
    label: "Name",
    field: "name",
    needs: ["user_provided_name"],
    show: (connection) => (
      <>
        <a class="name" href={to("connections", connection.name)}>
          <PeerNames of={connection.name} />
        </a>
        {connection.user_provided_name && <small class="name">{connection.user_provided_name}</small>}
      </>
    ),
  },
  { label: "User", isMinor: true, field: "user" },
  { label: "State", field: "state", show: (connection) => <State of={connection.state} /> },
  { label: "Protocol", isMinor: true, field: "protocol" },
  { label: "TLS", isMinor: true, field: "ssl" },
  { label: "Channels", isMinor: true, field: "channels", number: true, format: count },
  { label: "From client", field: "recv_oct_details.rate", number: true, format: byteRate },
  { label: "To client", field: "send_oct_details.rate", number: true, format: byteRate },
  { label: "Node", field: "node" },
  { label: "Connected", field: "connected_at", format: time, hidden: true },
  { label: "Client library", field: "client_properties.product", hidden: true },
  { label: "Heartbeat", field: "timeout", number: true, hidden: true },
];

export const Connections = () => (
  <>
    <h1>Connections</h1>
    <ServerTable
      name="connections"
      path={(vhost) => (vhost ? api("vhosts", vhost, "connections") : "/api/connections")}
      columns={COLUMNS}
      rowKey={(connection) => connection.name}
      empty={
        <EmptyOrUnknown what="connections">
          <Empty title="No client is connected.">
            Clients connect to one of the ports that the overview lists.
          </Empty>
        </EmptyOrUnknown>
      }
    />
  </>
);

export const CHANNEL_COLUMNS: Column[] = [
  {
    label: "Channel",
    field: "name",
    show: (channel) => (
      <a class="name" href={to("channels", channel.name)}>
        <PeerNames of={channel.name} />
      </a>
    ),
  },
  { label: "Virtual host", isMinor: true, field: "vhost" },
  { label: "User", isMinor: true, field: "user" },
  {
    label: "Mode",
    isMinor: true,
    field: "confirm",
    needs: ["transactional"],
    show: (channel) => (
      <span class="badges">
        {channel.confirm && <Badge title="Publisher confirms">confirms</Badge>}
        {channel.transactional && <Badge title="Transactions">tx</Badge>}
      </span>
    ),
  },
  { label: "State", isMinor: true, field: "state", show: (channel) => <State of={channel.state} /> },
  { label: "Published", field: "message_stats.publish_details.rate", number: true, format: rate },
  { label: "Delivered", field: "message_stats.deliver_get_details.rate", number: true, format: rate },
  { label: "Unconfirmed", field: "messages_unconfirmed", number: true, format: count },
  { label: "Unacked", field: "messages_unacknowledged", number: true, format: count },
  { label: "Prefetch", field: "prefetch_count", number: true, format: prefetch },
  { label: "Consumers", field: "consumer_count", number: true, format: count },
  { label: "Uncommitted", field: "messages_uncommitted", number: true, format: count, hidden: true },
  { label: "Node", field: "node", hidden: true },
];

export const Channels = () => (
  <>
    <h1>Channels</h1>
    <ServerTable
      name="channels"
      path={(vhost) => (vhost ? api("vhosts", vhost, "channels") : "/api/channels")}
      columns={CHANNEL_COLUMNS}
      rowKey={(channel) => channel.name}
      empty={
        <EmptyOrUnknown what="channels">
          <Empty title="There are no open channels." />
        </EmptyOrUnknown>
      }
    />
  </>
);

function close(connection: Row) {
  ask({
    title: "Close the connection?",
    text: "The client receives the reason. Most clients connect again immediately.",
    button: "Close connection",
    call: {
      method: "DELETE",
      path: api("connections", connection.name),
      headers: { "x-reason": `Closed by ${user.value?.name.replace(/[^\x20-\x7e]/g, "?")} in the web UI` },
      command: command(
        "warrenctl",
        "close_connection",
        connection.pid ?? connection.name,
        "Closed by an operator",
      ),
    },
    done: "The connection was closed.",
    then: () => go(to("connections")),
  });
}

const LINK_COLUMNS: Column[] = [
  { label: "Session", field: "session", number: true },
  { label: "Link", field: "link_name" },
  { label: "Direction", field: "direction" },
  { label: "Address", field: "address" },
  { label: "Credit", field: "credit", number: true, format: count },
  { label: "Window", isMinor: true, field: "window", number: true, format: count },
  { label: "Messages", isMinor: true, field: "delivery_count", number: true, format: count },
  { label: "Filters", isMinor: true, field: "filters" },
];

// The links of all sessions of AMQP 1.0. The window is that of the link's session, in its direction.
function Links({ connection }: { connection: string }) {
  const { data: sessions, error } = useLive<Row[]>(api("connections", connection, "sessions"));
  const rows = sessions?.flatMap((session) => [
    ...session.incoming_links.map((link: Row) => ({
      ...link,
      session: session.channel_number,
      direction: "publishes",
      address: link.target_address ?? "in each message",
      window: session.incoming_window,
    })),
    ...session.outgoing_links.map((link: Row) => ({
      ...link,
      session: session.channel_number,
      direction: "consumes",
      address: link.source_address,
      window: session.remote_incoming_window,
      filters: link.filter.map((each: Row) => `${each.name}: ${JSON.stringify(each.value)}`).join("; "),
    })),
  ]);
  return (
    <Panel title="Links">
      <Problem error={error} />
      <LocalTable
        name="links"
        rows={rows}
        columns={LINK_COLUMNS}
        rowKey={(link) => `${link.session} ${link.handle}`}
        empty={<p>This connection has no links.</p>}
      />
    </Panel>
  );
}

export function Connection({ name }: { name: string }) {
  const path = api("connections", name);
  const { data: connection, error } = useLive<Row>(`${path}?${samplesOf(OBJECT_RANGES)}`);
  const channels = useLive<Row[]>(api("connections", name, "channels"));
  if (!connection) return <NotLoaded name={name} error={error} />;
  const isAmqp10 = connection.protocol?.endsWith("AMQP 1-0");
  const mayClose = isAdministrator.value || connection.user === user.value?.name;
  return (
    <>
      <header class="title">
        <p>
          <a href={to("connections")}>Connections</a>
        </p>
        <h1 class="name">{connection.user_provided_name || name}</h1>
        <State of={connection.state} />
        <div class="buttons">
          {mayClose && (
            <button type="button" class="danger" onClick={() => close(connection)}>
              Close…
            </button>
          )}
        </div>
      </header>
      <Problem error={error} />
      <div class="columns">
        <Panel>
          <Chart
            title="Traffic"
            lines={[
              {
                label: "from the client",
                color: "--line-1",
                ...ratesOf(connection, "recv_oct"),
              },
              {
                label: "to the client",
                color: "--line-2",
                ...ratesOf(connection, "send_oct"),
              },
            ]}
            format={byteRate}
            isBinary
          />
        </Panel>
        <Panel title="Connection">
          <Facts
            rows={[
              ["Name", name],
              ["User", connection.identity || connection.user],
              ["Virtual host", connection.vhost],
              ["Node", connection.node],
              ["Protocol", connection.protocol],
              ["Container", connection.container_id],
              ["Connected", time(connection.connected_at)],
              ["Login", connection.auth_mechanism],
              ["Heartbeat", `${connection.timeout} s`],
              ["Largest frame", bytes(connection.frame_max)],
              ["TLS", connection.ssl ? `${connection.ssl_protocol}, ${connection.ssl_cipher}` : "no"],
              ["Certificate", connection.peer_cert_subject],
              ["Waiting to be sent", bytes(connection.send_pend)],
            ]}
          />
        </Panel>
      </div>
      {isAmqp10 && <Links connection={name} />}
      <Panel title={isAmqp10 ? "Sessions" : "Channels"}>
        <LocalTable
          name="channels"
          rows={channels.data}
          columns={CHANNEL_COLUMNS}
          rowKey={(channel) => channel.name}
        />
      </Panel>
      <Panel title="Client properties">
        <Values of={connection.client_properties} />
      </Panel>
    </>
  );
}

const CONSUMED: Column[] = [
  {
    label: "Queue",
    field: "queue.name",
    show: ({ queue }) => (
      <a class="name" href={to("queues", queue.vhost, queue.name)}>
        {queue.name}
      </a>
    ),
  },
  ...CONSUMER_COLUMNS,
  CANCEL_COLUMN,
];

export function Channel({ name }: { name: string }) {
  const { data: channel, error } = useLive<Row>(`${api("channels", name)}?${samplesOf(OBJECT_RANGES)}`);
  if (!channel) return <NotLoaded name={name} error={error} />;
  const connection: string | undefined = channel.connection_details?.name;
  return (
    <>
      <header class="title">
        <p>
          <a href={to("channels")}>Channels</a>
          {connection && (
            <>
              {" "}
              of <a href={to("connections", connection)}>{connection}</a>
            </>
          )}
        </p>
        <h1 class="name">{name}</h1>
        <State of={channel.state} />
      </header>
      <Problem error={error} />
      <div class="columns">
        <Panel>
          <Chart title="Messages per second" lines={trafficLines(channel)} format={short} />
        </Panel>
        <Panel title="Channel">
          <Facts
            rows={[
              ["User", channel.identity || channel.user],
              ["Virtual host", channel.vhost],
              ["Node", channel.node],
              ["Publisher confirms", channel.confirm ? "yes" : "no"],
              ["Transactions", channel.transactional ? "yes" : "no"],
              ["Prefetch per consumer", prefetch(channel.prefetch_count)],
              ["Prefetch of the channel", prefetch(channel.global_prefetch_count)],
              ["Unacked messages", count(channel.messages_unacknowledged)],
              ["Unconfirmed messages", count(channel.messages_unconfirmed)],
              ["Uncommitted messages", count(channel.messages_uncommitted)],
            ]}
          />
        </Panel>
      </div>
      <Panel title="Consumers">
        <LocalTable
          name="consumers"
          rows={channel.consumer_details ?? []}
          columns={CONSUMED}
          rowKey={(each) => `${each.queue?.name} ${each.consumer_tag}`}
          empty={<p>This channel does not consume.</p>}
        />
      </Panel>
    </>
  );
}
