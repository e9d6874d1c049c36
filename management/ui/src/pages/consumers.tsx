// The columns of tables of consumers.
import { api, command } from "../base/call";
import { count, plural, rate, seconds } from "../base/format";
import type { Row } from "../base/json";
import { to } from "../base/route";
import { isAdministrator, user } from "../base/session";
import { Badge, PeerNames, Values } from "../parts/bits";
import { ask } from "../parts/dialog";
import type { Column } from "../parts/table";

function cancel({ queue, channel_details: channel, consumer_tag: tag, messages_unacknowledged: held }: Row) {
  const messages = held === undefined ? "unacked messages" : plural(held, "unacked message");
  ask({
    title: "Cancel the consumer?",
    text: `${tag} receives no more messages from ${queue.name}. The queue takes back its ${messages}. The client's connection stays open. An auto-delete queue is deleted with its last consumer.`,
    button: "Cancel consumer",
    call: {
      method: "DELETE",
      path: api("consumers", queue.vhost, channel.name, tag),
      command: command("warrenctl", "cancel_consumer", "-p", queue.vhost, channel.name, tag),
    },
    done: "The consumer was cancelled.",
  });
}

export const CHANNEL_COLUMN: Column = {
  label: "Channel",
  isMinor: true,
  field: "channel_details.name",
  show: ({ channel_details: channel }) =>
    channel?.name ? (
      <a class="name" href={to("channels", channel.name)}>
        <PeerNames of={channel.name} />
      </a>
    ) : (
      "–"
    ),
};

export const CANCEL_COLUMN: Column = {
  label: "Cancel",
  field: "",
  show: (consumer) =>
    (isAdministrator.value || consumer.channel_details?.user === user.value?.name) && (
      <button
        type="button"
        class="quiet"
        aria-label={`Cancel the consumer ${consumer.consumer_tag}`}
        onClick={() => cancel(consumer)}
      >
        Cancel…
      </button>
    ),
};

export const CONSUMER_COLUMNS: Column[] = [
  {
    label: "Consumer tag",
    field: "consumer_tag",
    show: (consumer) => <span class="name">{consumer.consumer_tag}</span>,
  },
  { label: "User", field: "channel_details.user", hidden: true },
  {
    label: "Status",
    isMinor: true,
    field: "activity_status",
    show: ({ activity_status: status }) => <Badge>{status.replace("_", " ")}</Badge>,
  },
  {
    label: "Prefetch",
    isMinor: true,
    field: "prefetch_count",
    number: true,
    format: (limit) => (limit === 0 ? "no limit" : count(limit)),
  },
  {
    label: "Unacked",
    field: "messages_unacknowledged",
    number: true,
    show: (consumer) => (consumer.ack_required ? count(consumer.messages_unacknowledged) : "auto-ack"),
  },
  {
    label: "Oldest unacked",
    field: "oldest_unacknowledged_seconds",
    number: true,
    format: seconds,
    title: "For how long the consumer has held its oldest message",
  },
  {
    label: "Last ack",
    field: "last_ack_seconds",
    number: true,
    format: (age) => (typeof age === "number" ? `${seconds(age)} ago` : "–"),
  },
  { label: "Delivered", field: "deliver_rate", number: true, format: rate },
  { label: "Acks", field: "ack_rate", number: true, format: rate },
  { label: "Exclusive", field: "exclusive", hidden: true },
  {
    label: "Arguments",
    field: "arguments",
    show: (consumer) => <Values of={consumer.arguments} />,
    hidden: true,
  },
];
