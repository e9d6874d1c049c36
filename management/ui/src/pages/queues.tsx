import { api, command, type Call } from "../base/call";
import { atLeast, bytes, count, rate, seconds } from "../base/format";
import { pointsOf } from "../base/history";
import type { Row } from "../base/json";
import { missingNodes, useLive } from "../base/live";
import { go, to, vhost } from "../base/route";
import { Arguments, QUEUE_ARGUMENTS, STREAM_ARGUMENTS, toObject, type Entry } from "../parts/arguments";
import { Badge, Empty, Fold, QueueLink, State } from "../parts/bits";
import { Action, Check, Choice, Text, useForm, type Form } from "../parts/form";
import { Sparkline } from "../parts/sparkline";
import { ServerTable, type Column } from "../parts/table";
import { Health, useDiagnosis, type Diagnosis } from "./findings";

// Each node counts the traffic of its own clients.
const traffic = (value: unknown) => (missingNodes.value.length > 0 ? atLeast(rate(value)) : rate(value));

// Abbreviations of queue arguments, as in RabbitMQ's UI.
const FEATURES: [argument: string, short: string, title: string][] = [
  ["x-message-ttl", "TTL", "messages expire"],
  ["x-expires", "Exp", "the queue expires when it is not used"],
  ["x-max-length", "Lim", "limited number of messages"],
  ["x-max-length-bytes", "Lim B", "limited size"],
  ["x-max-age", "Age", "old messages are deleted"],
  ["x-dead-letter-exchange", "DLX", "has a dead letter exchange"],
  ["x-max-priority", "Pri", "has priorities"],
  ["x-single-active-consumer", "SAC", "one active consumer at a time"],
];

export function Features({ queue }: { queue: Row }) {
  const values = queue.arguments ?? {};
  return (
    <span class="badges">
      {!queue.durable && <Badge title="Does not survive a restart">transient</Badge>}
      {queue.auto_delete && <Badge title="Is deleted with its last consumer">AD</Badge>}
      {queue.exclusive && <Badge title="Belongs to one connection">Excl</Badge>}
      {FEATURES.map(
        ([argument, short, title]) =>
          values[argument] !== undefined && (
            <Badge key={argument} title={`${title}: ${values[argument]}`}>
              {short}
            </Badge>
          ),
      )}
    </span>
  );
}

// Parameters that add the lengths of the last minute to the rows of queues, and the field with their growth.
// The server keeps these samples for 60 seconds, and the newest one can be 5 seconds old.
const TREND_STEP = 10;
export const TREND_SAMPLES = `lengths_age=50&lengths_incr=${TREND_STEP}`;
export const GROWTH = "messages_details.avg_rate";

export const Trend = ({ queue }: { queue: Row }) => (
  <Sparkline
    points={pointsOf(queue, "messages", TREND_STEP)}
    label={`Messages in the last minute, changing by ${rate(queue.messages_details?.avg_rate)}`}
  />
);

const columnsOf = (diagnosis: Diagnosis | undefined): Column[] => [
  { label: "Virtual host", isMinor: true, field: "vhost" },
  { label: "Name", field: "name", show: (queue) => <QueueLink vhost={queue.vhost} name={queue.name} /> },
  { label: "Type", isMinor: true, field: "type" },
  {
    label: "Features",
    isMinor: true,
    field: "arguments",
    needs: ["durable", "auto_delete", "exclusive"],
    show: (queue) => <Features queue={queue} />,
  },
  { label: "Policy", isMinor: true, field: "policy" },
  {
    label: "Health",
    field: "state",
    isUnsorted: true,
    show: (queue) => <Health queue={queue} diagnosis={diagnosis} />,
    title: "The worst finding of the diagnosis",
  },
  { label: "State", field: "state", show: (queue) => <State of={queue.state} />, hidden: true },
  { label: "Ready", field: "messages_ready", number: true, format: count },
  { label: "Unacked", field: "messages_unacknowledged", number: true, format: count },
  { label: "Total", field: "messages", number: true, format: count, hidden: true },
  {
    label: "Trend",
    isMinor: true,
    field: GROWTH,
    needs: ["messages_details.samples"],
    query: TREND_SAMPLES,
    number: true,
    show: (queue) => <Trend queue={queue} />,
    title: "Messages in the last minute. Sorts by growth",
  },
  {
    label: "Oldest",
    field: "oldest_message_seconds",
    number: true,
    format: seconds,
    title: "The age of the oldest message",
  },
  {
    label: "In",
    field: "message_stats.publish_details.rate",
    number: true,
    format: traffic,
    title: "Messages that arrive per second",
  },
  {
    label: "Out",
    field: "message_stats.deliver_get_details.rate",
    number: true,
    format: traffic,
    title: "Messages that are delivered per second",
  },
  { label: "Acks", field: "message_stats.ack_details.rate", number: true, format: traffic, hidden: true },
  { label: "Redelivered", field: "redelivery_rate", number: true, format: traffic, hidden: true },
  { label: "Consumers", field: "consumers", number: true, format: count },
  { label: "Size", field: "message_bytes", number: true, format: bytes, hidden: true },
  { label: "Leader", field: "leader", hidden: true },
  { label: "Node", field: "node", hidden: true },
  { label: "Members", field: "members", hidden: true },
  { label: "Synchronised mirrors", field: "synchronised_slave_nodes", hidden: true },
  { label: "Dead letters", field: "messages_dlx", number: true, hidden: true },
];

// The virtual hosts that the user may see.
export function useVhosts(): string[] {
  const { data } = useLive<Row[]>("/api/vhosts?columns=name", 30);
  return (data ?? []).map((each) => each.name);
}

export function firstVhost(names: string[]): string {
  return vhost.value || (names.includes("/") || names.length === 0 ? "/" : names[0]!);
}

interface VhostChoiceProps<Values> {
  form: Form<Values>;
  vhosts: string[];
  selected: string;
}

// The field for the virtual host of a new object.
export function VhostChoice<Values extends { vhost: string }>(props: VhostChoiceProps<Values>) {
  const { form, vhosts, selected } = props;
  return (
    <Choice
      form={{ ...form, values: { ...form.values, vhost: selected } }}
      name="vhost"
      label="Virtual host"
      options={vhosts.length ? vhosts : [selected]}
    />
  );
}

// Returns suggestions for a field: up to 50 names that contain the typed text.
export function useNames(kind: "queues" | "exchanges", host: string, typed: string): string[] {
  const query = `page=1&page_size=50&columns=name&name=${encodeURIComponent(typed)}`;
  const { data } = useLive<{ items: Row[] }>(`${api(kind, host)}?${query}`, 3600);
  return (data?.items ?? []).map(({ name }) => name).filter(Boolean);
}

function AddQueue() {
  const vhosts = useVhosts();
  const form = useForm({ vhost: "", name: "", type: "quorum", durable: true, entries: [] as Entry[] });
  const { values } = form;
  const host = values.vhost || firstVhost(vhosts);
  const call = (): Call => {
    const given = { ...toObject(values.entries), "x-queue-type": values.type };
    const durable = values.type !== "classic" || values.durable;
    return {
      method: "PUT",
      path: api("queues", host, values.name),
      body: { durable, auto_delete: false, arguments: given },
      command: command(
        "rabbitmqadmin",
        "-V",
        host,
        "declare",
        "queue",
        `name=${values.name}`,
        `durable=${durable}`,
        `arguments=${JSON.stringify(given)}`,
      ),
    };
  };
  return (
    <Fold title="Add a queue">
      <Action
        button="Add queue"
        call={call}
        done={`The queue ${values.name} was declared.`}
        then={() => go(to("queues", host, values.name))}
      >
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="name" label="Name" required />
        <Choice
          form={form}
          name="type"
          label="Type"
          options={[
            ["quorum", "quorum: replicated"],
            ["classic", "classic: on one node, unless a policy mirrors it"],
            ["stream", "stream: replicated, keeps its messages"],
          ]}
        />
        {values.type === "classic" && <Check form={form} name="durable" label="Durable" />}
        <Arguments
          label="Arguments"
          entries={values.entries}
          onChange={(entries) => form.set("entries", entries)}
          suggestions={values.type === "stream" ? STREAM_ARGUMENTS : QUEUE_ARGUMENTS}
        />
      </Action>
    </Fold>
  );
}

export function Queues() {
  const { data: diagnosis, error } = useDiagnosis();
  return (
    <>
      <h1>Queues</h1>
      <ServerTable
        name="queues"
        path={(host) => (host ? api("queues", host) : "/api/queues")}
        columns={columnsOf(error ? undefined : diagnosis)}
        rowKey={(queue) => `${queue.vhost} ${queue.name}`}
        empty={
          <Empty title="There are no queues here.">
            Clients can declare queues, or you can add one below.
          </Empty>
        }
      />
      <AddQueue />
    </>
  );
}
