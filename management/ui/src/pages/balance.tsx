// How messages have entered and left queues, and the latest ones that no consumer has got.
import { api, command } from "../base/call";
import { reasonText } from "../base/deaths";
import { atLeast, count, listed, plural, time } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { Fold, Loading, Panel, Problem, QueueLink } from "../parts/bits";
import { Script } from "../parts/script";
import { LocalTable, type Column } from "../parts/table";

const WORDS = new Map([
  ["initial", "there when counting began"],
  ["dead_letter", "dead letters of queues"],
  ["unacknowledged", "unacked"],
  ["dead_letters", "waiting to be dead-lettered"],
  ["sent_without_ack", "sent without ack"],
  ["retention", "removed by retention"],
  ["dead_lettered", "dead-lettered"],
  ["no_dead_letter_exchange", "discarded: no dead-letter exchange"],
  ["missing_exchange", "discarded: the dead-letter exchange is missing"],
  ["no_binding", "discarded: no binding matches"],
  ["cycle", "discarded: dead-letter cycle"],
  ["target_refused", "discarded: the target queue refused"],
  ["unknown", "on their way, or unknown"],
  ["refused_by_queue", "refused by the queue"],
  ["returned", "returned to the publisher"],
  ["queue_deleted", "deleted with the queue"],
  ["queue_expired", "expired with the queue"],
  ["missed_by_consumer", "missed by a consumer"],
]);
const wordsOf = (name: string): string => WORDS.get(name) ?? reasonText(name);
const isLoss = (name: string) => name === "damaged" || wordsOf(name).startsWith("discarded");

type Counts = Record<string, number>;
const sumOf = (counts: Counts) => Object.values(counts).reduce((sum, each) => sum + each, 0);

// Lists the counts that are not 0. A full bar stands for `scale` messages.
const Ways = ({ of, scale, format = count }: { of: Counts; scale: number; format?: typeof count }) => (
  <ul class="ways">
    {Object.entries(of)
      .filter(([, messages]) => messages > 0)
      .map(([name, messages]) => (
        <li key={name} class={isLoss(name) ? "bad" : ""}>
          <span>{wordsOf(name)}</span> <b>{format(messages)}</b>
          <i style={{ width: `${(100 * messages) / scale}%` }} />
        </li>
      ))}
  </ul>
);

function Flow({ of }: { of: Row }) {
  if (of.state === "not_upgraded")
    return <p class="lacking">Counting begins when all nodes and the standby are upgraded.</p>;
  if (of.in === undefined)
    return <p class="lacking">The counts are unknown, because no leader of the queue has answered.</p>;
  const isStream = of.missed_by_consumers !== undefined;
  const stages: [string, Counts][] = [
    ["In", of.arrivals],
    ["Present", isStream ? { stored: of.present } : of.states],
    ["Out", of.departures],
  ];
  if (sumOf(of.fates) > 0) stages.push(["Of these, died", of.fates]);
  return (
    <>
      <ol class="flow" aria-label="Flow of messages">
        {stages.map(([label, counts]) => (
          <li key={label}>
            <h3>
              {label} <b>{count(sumOf(counts))}</b>
            </h3>
            <Ways of={counts} scale={of.in} />
          </li>
        ))}
      </ol>
      {of.missed_by_consumers > 0 && (
        <p class="lacking">
          Consumers have missed {plural(of.missed_by_consumers, "message")} that the stream no longer had.
        </p>
      )}
      <p class="hint">In equals present plus out. {of.since && `Counted since ${time(of.since)}.`}</p>
    </>
  );
}

// A loss is one message with its names, or a number of messages.
function namesOf({ message_id: id, exchange, routing_key: key, messages }: Row): string {
  if (exchange === undefined)
    return typeof messages === "number" ? plural(messages, "message") : "an unknown number of messages";
  return `${id === undefined ? "" : `id ${id}, `}key ${key || "–"}, exchange ${exchange || "(default)"}`;
}

const columnsOf = (vhost: string, hasQueues: boolean): Column[] => [
  { label: "Time", field: "time", format: time },
  {
    label: "What happened",
    field: "reason",
    show: ({ reason, queue, detail }) => (
      <>
        <span class="loss">
          {wordsOf(reason)}
          {hasQueues && queue !== undefined && [" in ", <QueueLink vhost={vhost} name={queue} />]}
        </span>
        {detail && <small class="name">{wordsOf(detail)}</small>}
      </>
    ),
  },
  { label: "Message", field: "message_id", show: (loss) => <span class="name">{namesOf(loss)}</span> },
  { label: "User", isMinor: true, field: "user" },
  { label: "Connection", isMinor: true, field: "client" },
  { label: "Queue", hidden: true, field: "queue" },
  { label: "Exchange", hidden: true, field: "exchange" },
  { label: "Routing key", hidden: true, field: "routing_key" },
];

interface LossesProps {
  name: string;
  vhost: string;
  of: Row[];
  hasQueues?: boolean; // false: the losses are on the page of their queue.
}

export const Losses = ({ name, vhost, of, hasQueues = true }: LossesProps) => (
  <LocalTable
    name={name}
    rows={of}
    columns={columnsOf(vhost, hasQueues)}
    rowKey={(loss) => String(of.indexOf(loss))}
    empty={<p>No losses are known.</p>}
  />
);

function Totals({ of }: { of: Row }) {
  const sum = sumOf(of.totals);
  const format = (messages: unknown) =>
    of.missing_nodes.length > 0 || of.lacks_former_nodes ? atLeast(count(messages)) : count(messages);
  return (
    <div class="totals">
      <h3>
        Not consumed, in all <b>{format(sum)}</b>
      </h3>
      <Ways of={of.totals} scale={sum} format={format} />
      {of.lacks_former_nodes && <p class="hint">Removed nodes or another cluster may have counted more.</p>}
    </div>
  );
}

// Without `queue`, shows the balance of the virtual host.
export function Balance({ vhost, queue }: { vhost: string; queue?: string }) {
  const names = queue === undefined ? [] : [queue];
  const path = api("balance", vhost, ...names);
  // The response for a virtual host contains all its queues, so it is requested less often.
  const { data, error } = useLive<Row>(path, queue === undefined ? 30 : undefined);
  const losses = { vhost, hasQueues: queue === undefined };
  return (
    <>
      <Panel title={queue === undefined ? "Lost and discarded messages" : "Flow of messages"}>
        <Problem error={error} />
        {!data && !error && <Loading />}
        {data && (queue === undefined ? <Totals of={data} /> : <Flow of={data} />)}
        {data && data.missing_nodes.length > 0 && (
          <p class="lacking">The losses lack the part of {listed(data.missing_nodes)}.</p>
        )}
        <Script
          call={{ method: "GET", path, command: command("warrenctl", "balance", "-p", vhost, ...names) }}
        />
      </Panel>
      {data && data.lost.length > 0 && (
        <Panel title="Lost with disks, nodes or sites">
          <Losses name="lost messages" of={data.lost} {...losses} />
        </Panel>
      )}
      {data && (
        <Fold title="Latest losses">
          <p class={data.is_sample ? "lacking" : "hint"}>
            {data.is_sample && "This is only a sample. "}
            Each node remembers its latest losses until it restarts. The last start was at{" "}
            {time(data.recent_since)}.
          </p>
          <Losses name="losses" of={data.recent} {...losses} />
        </Fold>
      )}
    </>
  );
}
