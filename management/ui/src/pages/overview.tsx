import { count, milliseconds, plural, rate, short } from "../base/format";
import { OBJECT_RANGES, RANGES, ratesOf, samplesOf, valuesOf } from "../base/history";
import { field, type Row } from "../base/json";
import { useLive } from "../base/live";
import { format, to, vhost } from "../base/route";
import { mayMonitor } from "../base/session";
import { Empty, Facts, Loading, Panel, Problem } from "../parts/bits";
import { Chart, type Line } from "../parts/chart";
import { Figures } from "../parts/figures";
import { Problems } from "./findings";
import { Nodes } from "./nodes";
import { TopQueues } from "./top_queues";

const TRAFFIC: [field: string, label: string, color: string][] = [
  ["publish", "published", "--line-1"],
  ["deliver_get", "delivered", "--line-2"],
  ["ack", "acknowledged", "--line-3"],
  ["redeliver", "redelivered", "--line-4"],
];

// Only the overview has this counter, and only for users who may monitor.
const ALL_TRAFFIC: typeof TRAFFIC = [...TRAFFIC, ["discard", "discarded", "--text"]];

export const trafficLines = (
  row: unknown,
  ranges = OBJECT_RANGES,
  lacksNode = false,
  kinds = TRAFFIC,
): Line[] =>
  kinds.map(([name, label, color]) => ({
    label,
    color,
    ...ratesOf(row, `message_stats.${name}`, ranges, lacksNode),
  }));

export const lengthLines = (row: unknown, ranges = OBJECT_RANGES): Line[] => [
  { label: "ready", color: "--line-1", ...valuesOf(row, "messages_ready", ranges) },
  { label: "unacked", color: "--line-2", ...valuesOf(row, "messages_unacknowledged", ranges) },
];

// Returns texts about the queues and the nodes that the sums of the overview lack.
function lacksOf({ queue_totals: totals, missing_nodes: nodes }: Row) {
  return {
    queues: totals?.unknown_queues ? `without ${plural(totals.unknown_queues, "queue")}` : undefined,
    nodes: nodes ? `without ${plural(nodes.length, "node")}` : undefined,
  };
}

// The links select all virtual hosts, so that the lists have the same numbers as the tiles.
function Totals({ of }: { of: Row }) {
  const { queue_totals: lengths = {}, object_totals: objects = {}, message_stats: stats = {} } = of;
  const lacks = lacksOf(of);
  const queuesBy = (sort: string) => format(["queues"], { sort, desc: 1 });
  const discarded = {
    label: "discarded",
    value: rate(stats.discard_details?.rate),
    href: to("find-message"),
    title: "Messages that were unroutable, or that died and reached no dead-letter queue",
    lacks: lacks.nodes,
  };
  return (
    <Figures
      of={[
        {
          label: "ready",
          value: short(lengths.messages_ready),
          href: queuesBy("messages_ready"),
          title: "Messages that wait for a consumer",
          lacks: lacks.queues,
        },
        {
          label: "unacked",
          value: short(lengths.messages_unacknowledged),
          href: queuesBy("messages_unacknowledged"),
          title: "Messages that consumers have not acknowledged yet",
          lacks: lacks.queues,
        },
        { label: "published", value: rate(stats.publish_details?.rate), lacks: lacks.nodes },
        { label: "delivered", value: rate(stats.deliver_get_details?.rate), lacks: lacks.nodes },
        ...(mayMonitor.value ? [discarded] : []),
        {
          label: "confirm latency",
          value: milliseconds(
            lacks.nodes && !stats.publish_details?.rate ? undefined : of.confirm_latency_ms,
          ),
          href: format(["diagnosis"]),
          title: "On the slowest node, 99 % of the confirms of the last half minute were faster",
          lacks: lacks.nodes,
        },
        {
          label: "connections",
          value: count(objects.connections),
          href: format(["connections"]),
          lacks: lacks.nodes,
        },
        { label: "queues", value: count(objects.queues), href: format(["queues"]) },
        {
          label: "consumers",
          value: count(objects.consumers),
          href: queuesBy("consumers"),
          lacks: lacks.queues,
        },
      ]}
    />
  );
}

function Ports({ listeners }: { listeners: Row[] }) {
  const nodes = [...new Set(listeners.map((each) => each.node as string))].sort();
  return (
    <Panel title="Ports">
      <Facts
        rows={nodes.map((node) => [
          node,
          <ul class="ports">
            {listeners
              .filter((each) => each.node === node)
              .map((each) => (
                <li
                  key={`${each.protocol} ${each.ip_address} ${each.port}`}
                  title={`${each.ip_address}, port ${each.port}`}
                >
                  <span>{each.protocol}</span> {each.port}
                </li>
              ))}
          </ul>,
        ])}
      />
    </Panel>
  );
}

function Churn({ of }: { of: Row }) {
  const { churn_rates: churn, object_totals: objects = {} } = of;
  const at = (name: string) => `${count(field(churn, name))} (${rate(field(churn, `${name}_details.rate`))})`;
  const { nodes } = lacksOf(of);
  return (
    <Panel title={`Churn${nodes ? `, ${nodes}` : ""}`}>
      <Facts
        rows={[
          ["Connections opened", at("connection_created")],
          ["Connections closed", at("connection_closed")],
          ["Channels opened", at("channel_created")],
          ["Channels closed", at("channel_closed")],
          ["Channels open now", count(objects.channels)],
          ["Queues declared", at("queue_declared")],
          ["Queues created", at("queue_created")],
          ["Queues deleted", at("queue_deleted")],
        ]}
      />
    </Panel>
  );
}

function Details({ of }: { of: Row }) {
  const lacks = lacksOf(of);
  const queues: number = of.object_totals.queues;
  return (
    <>
      <Totals of={of} />
      {queues > 0 ? (
        <TopQueues queues={queues} />
      ) : (
        <Empty title="There are no queues yet.">
          Clients can declare queues, or you can <a href={to("queues")}>add one here</a>.
        </Empty>
      )}
      <div class="columns">
        <Panel>
          <Chart
            title="Queued messages"
            note={lacks.queues}
            ranges={RANGES}
            lines={lengthLines(of.queue_totals, RANGES)}
            format={short}
          />
        </Panel>
        <Panel>
          <Chart
            title="Messages per second"
            note={lacks.nodes}
            ranges={RANGES}
            lines={trafficLines(of, RANGES, Boolean(lacks.nodes), mayMonitor.value ? ALL_TRAFFIC : TRAFFIC)}
            format={short}
          />
        </Panel>
      </div>
      {mayMonitor.value && (
        <Nodes>
          <p>
            <a href={to("cluster")}>Is it safe to stop a node?</a>
          </p>
        </Nodes>
      )}
      <div class="columns">
        {of.churn_rates && <Churn of={of} />}
        {of.listeners && <Ports listeners={of.listeners} />}
      </div>
      <p class="about">
        {of.product_name} {of.product_version}, API of RabbitMQ {of.rabbitmq_version}, cluster{" "}
        {of.cluster_name}.
      </p>
    </>
  );
}

export function Overview() {
  const { data, error } = useLive<Row>(`/api/overview?${samplesOf(RANGES)}`);
  return (
    <>
      <h1>Overview</h1>
      {vhost.value && <p class="lead">This page is about all virtual hosts.</p>}
      <Problems />
      <Problem error={error} />
      {data ? <Details of={data} /> : !error && <Loading />}
    </>
  );
}
