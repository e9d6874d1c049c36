import { timeUntilDiskAlarm, findAll, FORECAST_SAMPLES, timeUntilMemoryAlarm } from "../base/findings";
import { span } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { to } from "../base/route";
import { Badge, Empty, Loading, Panel, Problem } from "../parts/bits";
import { LocalTable, type Column } from "../parts/table";

interface Page {
  items: Row[];
}

const top = (path: string, sort: string, columns: string) =>
  `${path}?page=1&page_size=50&sort=${sort}&sort_reverse=true&columns=${columns}`;

const QUEUE = "name,vhost,type,messages,messages_ready,messages_details.rate,consumers";

const WEEK = 7 * 24 * 3_600_000;
const lasts = (time: number) =>
  time === Infinity ? "not expected" : time > WEEK ? "in more than a week" : `in ${span(time)}`;

const FORECAST: Column[] = [
  { label: "Node", field: "name" },
  { label: "Memory alarm", field: "memory", format: (time) => lasts(time as number) },
  { label: "Disk alarm", field: "disk", format: (time) => lasts(time as number) },
];

// Shows when each node is expected to raise an alarm.
function Forecast({ nodes }: { nodes: Row[] }) {
  const rows = nodes
    .filter((node) => node.running)
    .map((node) => ({ name: node.name, memory: timeUntilMemoryAlarm(node), disk: timeUntilDiskAlarm(node) }));
  return (
    <Panel title="Forecast">
      <LocalTable name="forecasts" rows={rows} columns={FORECAST} rowKey={(node) => node.name} />
      <p class="hint">Estimated from the last 10 minutes. An alarm blocks all publishers.</p>
    </Panel>
  );
}

export function Slow() {
  const nodes = useLive<Row[]>(`/api/nodes?${FORECAST_SAMPLES}`);
  const queues = useLive<Page>(top("/api/queues", "messages_details.rate", QUEUE));
  const idle = useLive<Page>(top("/api/queues", "messages_ready", QUEUE));
  const sending = useLive<Page>(
    top("/api/connections", "send_pend", "name,user,user_provided_name,state,send_pend"),
  );
  const states = useLive<Page>(
    "/api/connections?page=1&page_size=50&sort=state&columns=name,user,user_provided_name,state,send_pend",
  );
  const channels = useLive<Page>(
    top("/api/channels", "messages_unacknowledged", "name,messages_unacknowledged,prefetch_count"),
  );
  const isComplete = [nodes, queues, idle, sending, states, channels].every(
    (each) => each.data !== undefined,
  );
  const connections = new Map(
    [...(sending.data?.items ?? []), ...(states.data?.items ?? [])].map((each) => [each.name, each]),
  );
  const findings = findAll({
    nodes: nodes.data ?? [],
    queues: queues.data?.items ?? [],
    idle: idle.data?.items ?? [],
    connections: [...connections.values()],
    channels: channels.data?.items ?? [],
  });
  return (
    <>
      <h1>Why is it slow?</h1>
      <p class="lead">Possible reasons, and what to do about them.</p>
      <Problem error={nodes.error ?? queues.error} />
      {!isComplete && findings.length === 0 ? (
        <Loading />
      ) : findings.length === 0 ? (
        <Empty title="No reason was found.">
          There are no alarms, growing queues or slow clients. If publishers are slow, check their network
          latency, and how many unconfirmed messages they allow.
        </Empty>
      ) : (
        <ol class="findings">
          {findings.map((finding) => (
            <li key={finding.text}>
              <Badge tone={finding.isUrgent ? "bad" : "warn"}>{finding.isUrgent ? "urgent" : "notice"}</Badge>
              <div>
                <p>{finding.to ? <a href={to(...finding.to)}>{finding.text}</a> : finding.text}</p>
                <p class="hint">{finding.advice}</p>
              </div>
            </li>
          ))}
        </ol>
      )}
      {nodes.data && <Forecast nodes={nodes.data} />}
    </>
  );
}
