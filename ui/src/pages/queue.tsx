import { api, command } from "../base/call";
import { bytes, count, rate, short } from "../base/format";
import { OBJECT_RANGES, samplesOf } from "../base/history";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { go, list, to } from "../base/route";
import { Badge, Facts, NotLoaded, Panel, PeerNames, Problem, State, Values } from "../parts/bits";
import { Chart } from "../parts/chart";
import { ask } from "../parts/dialog";
import { LocalTable, type Column } from "../parts/table";
import { Bindings } from "./bindings";
import { Browse } from "./browse";
import { GetMessages, MoveMessages, Publish } from "./messages";
import { Replication } from "./replicas";
import { lengthLines, trafficLines } from "./overview";
import { BrowseStream, POSITION_COLUMNS, StreamClients, StreamFacts } from "./stream";

export const CONSUMER_COLUMNS: Column[] = [
  {
    label: "Channel",
    field: "channel_details.name",
    show: ({ channel_details: channel }) =>
      channel?.name ? (
        <a class="name" href={to("channels", channel.name)}>
          <PeerNames of={channel.name} />
        </a>
      ) : (
        "–"
      ),
  },
  { label: "User", isMinor: true, field: "channel_details.user" },
  { label: "Consumer tag", field: "consumer_tag" },
  { label: "Acknowledges", isMinor: true, field: "ack_required" },
  { label: "Prefetch", field: "prefetch_count", number: true },
  {
    label: "Status",
    field: "activity_status",
    show: ({ activity_status: status }) => (
      <Badge tone={status === "waiting" ? "plain" : "good"}>{status}</Badge>
    ),
  },
  { label: "Exclusive", field: "exclusive", hidden: true },
  { label: "Arguments", field: "arguments", show: (consumer) => <Values of={consumer.arguments} /> },
];

function Replicas({ queue }: { queue: Row }) {
  if (!queue.members) return <>{queue.node}</>;
  return (
    <span class="badges">
      {queue.members.map((member: string) => {
        const isOnline = queue.online?.includes(member);
        const isLeader = member === queue.leader;
        return (
          <Badge
            key={member}
            tone={isLeader ? "accent" : isOnline ? "plain" : "bad"}
            title={isLeader ? "leader" : isOnline ? "follower" : "not reachable"}
          >
            {member}
            {isLeader ? ", leader" : isOnline ? "" : ", offline"}
          </Badge>
        );
      })}
    </span>
  );
}

function Danger({ queue }: { queue: Row }) {
  const { vhost, name } = queue;
  const remove = () =>
    ask({
      title: "Delete the queue?",
      text: `Messages in the queue: ${count(queue.messages ?? 0)}. They are deleted, too, and the consumers are cancelled.`,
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
      text: `All ${count(queue.messages_ready ?? 0)} ready messages will be deleted. Unacked messages stay.`,
      button: "Purge messages",
      name,
      call: {
        method: "DELETE",
        path: api("queues", vhost, name, "contents"),
        command: command("warrenctl", "purge_queue", name, "-p", vhost),
      },
      done: `The queue ${name} was purged.`,
    });
  return (
    <div class="buttons">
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

export function Queue({ vhost, name }: { vhost: string; name: string }) {
  const path = api("queues", vhost, name);
  const { data: queue, error } = useLive<Row>(`${path}?${samplesOf(OBJECT_RANGES)}`);
  if (!queue) return <NotLoaded name={name} error={error} />;
  const stats = queue.message_stats ?? {};
  const isStream = queue.type === "stream";
  return (
    <>
      <header class="title">
        <p>
          <a href={to("queues")}>Queues</a> in <a href={list("queues", { vhost })}>{vhost}</a>
        </p>
        <h1 class="name">{name}</h1>
        <State of={queue.state} />
        <Danger queue={queue} />
      </header>
      <Problem error={error} />
      <div class="columns">
        <Panel>
          <Chart
            title={isStream ? "Stored messages" : "Queued messages"}
            lines={lengthLines(queue)}
            format={short}
          />
        </Panel>
        <Panel>
          <Chart title="Messages per second" lines={trafficLines(queue)} format={short} />
        </Panel>
      </div>
      <div class="columns">
        <Panel title="Messages">
          {isStream ? (
            <StreamFacts queue={queue} />
          ) : (
            <Facts
              rows={[
                ["Ready", count(queue.messages_ready)],
                ["Unacked", count(queue.messages_unacknowledged)],
                ["Total", `${count(queue.messages)} (${bytes(queue.message_bytes)})`],
                ["Delayed", count(queue.messages_delayed)],
                ["Arriving", rate(stats.publish_details?.rate ?? 0)],
                ["Delivered", rate(stats.deliver_get_details?.rate ?? 0)],
                ["Acknowledged", rate(stats.ack_details?.rate ?? 0)],
              ]}
            />
          )}
        </Panel>
        <Panel title="Queue">
          <Facts
            rows={[
              ["Type", queue.type],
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
      <Panel title={isStream ? "Consumers with AMQP or STOMP" : "Consumers"}>
        <LocalTable
          name="consumers"
          rows={(queue.consumer_details ?? []).filter((each: Row) => !isStream || each.channel_details?.name)}
          columns={isStream ? [...CONSUMER_COLUMNS, ...POSITION_COLUMNS] : CONSUMER_COLUMNS}
          rowKey={(each) => `${each.channel_details?.name} ${each.consumer_tag}`}
          empty={<p>{isStream ? "There are none." : "No client consumes from this queue."}</p>}
        />
      </Panel>
      {isStream && <StreamClients queue={queue} />}
      <Bindings vhost={vhost} queue={name} />
      {queue.members && <Replication vhost={vhost} name={name} />}
      {isStream ? <BrowseStream queue={queue} /> : <Browse vhost={vhost} queue={name} />}
      <Publish vhost={vhost} exchange="" routingKey={name} />
      {!isStream && <GetMessages vhost={vhost} queue={name} />}
      {!isStream && <MoveMessages vhost={vhost} queue={name} />}
    </>
  );
}
