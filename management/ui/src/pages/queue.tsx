import { api, command } from "../base/call";
import { bytes, count, percent, rate, seconds, short, time } from "../base/format";
import { OBJECT_RANGES, samplesOf } from "../base/history";
import type { Row } from "../base/json";
import { lackOfNodes, useLive } from "../base/live";
import { go, list, to } from "../base/route";
import { isAdministrator } from "../base/session";
import { Badge, EmptyOrUnknown, Facts, NotLoaded, Panel, Problem, Values } from "../parts/bits";
import { Chart } from "../parts/chart";
import { ask } from "../parts/dialog";
import { Figures } from "../parts/figures";
import { LocalTable } from "../parts/table";
import { Balance } from "./balance";
import { Bindings } from "./bindings";
import { Browse } from "./browse";
import { CANCEL_COLUMN, CHANNEL_COLUMN, CONSUMER_COLUMNS } from "./consumers";
import { DeadLetters } from "./dead_letters";
import { Findings, Health, useDiagnosis } from "./findings";
import { GetMessages, MoveMessages, Publish } from "./messages";
import { lengthLines, trafficLines } from "./overview";
import { Replication } from "./replicas";
import { BrowseStream, POSITION_COLUMNS, StreamClients, StreamFacts } from "./stream";

function Replicas({ queue }: { queue: Row }) {
  if (!queue.members) return <>{queue.node}</>;
  return (
    <span class="badges">
      {queue.members.map((member: string) => {
        const isOnline = queue.online?.includes(member);
        const isLeader = member === queue.leader;
        const isCopying = queue.synchronised_slave_nodes?.includes(member) === false;
        return (
          <Badge
            key={member}
            tone={isLeader ? "accent" : isOnline ? "plain" : "bad"}
            title={isLeader ? "leader" : isOnline ? "follower" : "not reachable"}
          >
            {member}
            {isLeader ? ", leader" : !isOnline ? ", offline" : isCopying ? ", synchronising" : ""}
          </Badge>
        );
      })}
    </span>
  );
}

function ChangeType({ queue }: { queue: Row }) {
  const { vhost, name } = queue;
  const type = queue.type === "classic" ? "quorum" : "classic";
  const change = () =>
    ask({
      title: `Turn it into a ${type} queue?`,
      text: "The queue keeps its messages, bindings and consumers. Applications may declare either type.",
      button: "Change type",
      isHarmless: true,
      hasPreview: true,
      call: {
        method: "PUT",
        path: api("queues", vhost, name, "type"),
        body: { type },
        command: command("warrenctl", "change_queue_type", "-p", vhost, name, type),
      },
      done: ({ warnings }) => [`The queue ${name} is a ${type} queue.`, ...warnings].join(" Note: "),
    });
  return (
    <button type="button" onClick={change}>
      Change type…
    </button>
  );
}

function Danger({ queue }: { queue: Row }) {
  const { vhost, name } = queue;
  const remove = () =>
    ask({
      title: "Delete the queue?",
      text: `All its messages (now: ${count(queue.messages)}) are deleted, and its consumers are cancelled.`,
      button: "Delete queue",
      name,
      call: {
        method: "DELETE",
        path: api("queues", vhost, name),
        command: command("warrenctl", "delete_queue", name, "-p", vhost),
      },
      done: `The queue ${name} was deleted.`,
      then: () => go(to("queues")),
    });
  const purge = () =>
    ask({
      title: "Purge the queue?",
      text: `All ready messages (now: ${count(queue.messages_ready)}) are deleted. Unacked messages stay.`,
      button: "Purge messages",
      name,
      call: {
        method: "DELETE",
        path: api("queues", vhost, name, "contents"),
        command: command("warrenctl", "purge_queue", name, "-p", vhost),
      },
      done: `The queue ${name} was purged.`,
    });
  const canChangeType = queue.type !== "stream" && queue.durable && !queue.auto_delete && !queue.exclusive;
  return (
    <div class="buttons">
      {canChangeType && isAdministrator.value && <ChangeType queue={queue} />}
      {queue.type !== "stream" && (
        <button type="button" onClick={purge}>
          Purge…
        </button>
      )}
      <button type="button" class="danger" onClick={remove}>
        Delete…
      </button>
    </div>
  );
}

// Each node counts the traffic of its own clients.
function Totals({ queue }: { queue: Row }) {
  const stats = queue.message_stats ?? {};
  const lacks = lackOfNodes();
  return (
    <Figures
      of={[
        {
          label: "ready",
          value: short(queue.messages_ready),
          title: `${count(queue.messages_ready)} messages wait for a consumer`,
        },
        { label: "unacked", value: short(queue.messages_unacknowledged) },
        { label: "oldest message", value: seconds(queue.oldest_message_seconds) },
        { label: "published", value: rate(stats.publish_details?.rate), lacks },
        { label: "delivered", value: rate(stats.deliver_get_details?.rate), lacks },
        { label: "redelivered", value: rate(stats.redeliver_details && queue.redelivery_rate), lacks },
        { label: "consumers", value: count(queue.consumers) },
        {
          label: "consumer capacity",
          value: percent(queue.consumers ? queue.consumer_capacity : undefined),
          title: "The share of the time in which the consumers could take a message at once",
        },
      ]}
    />
  );
}

function Consumers({ queue }: { queue: Row }) {
  const isStream = queue.type === "stream";
  return (
    <Panel title={isStream ? "Consumers with AMQP or STOMP" : "Consumers"}>
      <LocalTable
        name="consumers"
        rows={(queue.consumer_details ?? []).filter((each: Row) => !isStream || each.channel_details?.name)}
        columns={[CHANNEL_COLUMN, ...CONSUMER_COLUMNS, ...(isStream ? POSITION_COLUMNS : []), CANCEL_COLUMN]}
        rowKey={(each) => `${each.channel_details?.name} ${each.consumer_tag}`}
        empty={
          <EmptyOrUnknown what="consumers">
            <p>{isStream ? "There are none." : "No client consumes from this queue."}</p>
          </EmptyOrUnknown>
        }
      />
    </Panel>
  );
}

const Description = ({ queue }: { queue: Row }) => (
  <div class="columns">
    <Panel title="Content">
      {queue.type === "stream" ? (
        <StreamFacts queue={queue} />
      ) : (
        <Facts
          rows={[
            ["Messages", count(queue.messages)],
            ["Ready", count(queue.messages_ready)],
            ["Unacked", count(queue.messages_unacknowledged)],
            ["Delayed", count(queue.messages_delayed)],
            ["Size", bytes(queue.message_bytes)],
            [
              "First message's timestamp",
              queue.head_message_timestamp && time(queue.head_message_timestamp * 1000),
            ],
          ]}
        />
      )}
    </Panel>
    <Panel title="Settings">
      <Facts
        rows={[
          ["Type", queue.type === "classic" && queue.members ? "classic, mirrored" : queue.type],
          ["Replicas", <Replicas queue={queue} />],
          ["Durable", queue.durable ? "yes" : "no"],
          ["Policy", queue.policy && <a href={to("policies")}>{queue.policy}</a>],
          ["Operator policy", queue.operator_policy],
          ["Effective policy", <Values of={queue.effective_policy_definition} />],
          ["Arguments", <Values of={queue.arguments} />],
        ]}
      />
    </Panel>
  </div>
);

export function Queue({ vhost, name }: { vhost: string; name: string }) {
  const path = api("queues", vhost, name);
  const { data: queue, error } = useLive<Row>(`${path}?${samplesOf(OBJECT_RANGES)}`);
  const diagnosis = useDiagnosis({ vhost, queue: name });
  const findings = <Findings of={diagnosis.data?.findings ?? []} hasObjects={false} />;
  if (!queue && error?.status === 404) {
    // Findings and losses outlast their queue.
    return (
      <>
        <NotLoaded name={name} error={error} />
        {findings}
        <p>
          If the queue was deleted with messages, see the{" "}
          <a class="help" href={list("find-message", { vhost, open: "Latest losses" })}>
            latest losses
          </a>
          .
        </p>
      </>
    );
  }
  if (!queue) return <NotLoaded name={name} error={error} />;
  const isStream = queue.type === "stream";
  return (
    <>
      <header class="title">
        <p>
          <a href={to("queues")}>Queues</a> in <a href={list("queues", { vhost })}>{vhost}</a>
        </p>
        <h1 class="name">{name}</h1>
        <Health queue={queue} diagnosis={diagnosis.error ? undefined : diagnosis.data} />
        <Danger queue={queue} />
      </header>
      <Problem error={error ?? diagnosis.error} />
      {findings}
      {!isStream && <Totals queue={queue} />}
      <div class="columns">
        <Panel>
          <Chart
            title={isStream ? "Stored messages" : "Queued messages"}
            lines={lengthLines(queue)}
            format={short}
          />
        </Panel>
        <Panel>
          <Chart
            title="Messages per second"
            note={lackOfNodes()}
            lines={trafficLines(queue, OBJECT_RANGES, Boolean(lackOfNodes()))}
            format={short}
          />
        </Panel>
      </div>
      <Balance vhost={vhost} queue={name} />
      <Consumers queue={queue} />
      {isStream && <StreamClients queue={queue} />}
      {!isStream && <DeadLetters vhost={vhost} queue={name} />}
      {isStream ? <BrowseStream queue={queue} /> : <Browse vhost={vhost} queue={name} />}
      <Publish vhost={vhost} exchange="" routingKey={name} />
      {!isStream && <GetMessages vhost={vhost} queue={name} />}
      {!isStream && <MoveMessages vhost={vhost} queue={name} />}
      <Description queue={queue} />
      <Bindings vhost={vhost} queue={name} />
      {queue.members && <Replication vhost={vhost} name={name} members={queue.members} />}
    </>
  );
}
