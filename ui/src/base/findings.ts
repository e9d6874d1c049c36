// Finds possible reasons why a cluster is slow, from data of the API. The most urgent reasons come first.
import { bytes, count, plural, rate, span } from "./format";
import { field, type Row } from "./json";

export interface Finding {
  isUrgent: boolean;
  text: string;
  advice: string;
  to?: (string | number)[]; // The page of the object.
}

export interface Figures {
  nodes: Row[];
  queues: Row[]; // The fastest growing queues.
  idle: Row[]; // Queues with the most ready messages.
  connections: Row[]; // Connections with the most unsent data, or in an unusual state.
  channels: Row[]; // Channels with the most unacked messages.
}

// Returns the milliseconds until a value reaches its limit at the given rate.
export function timeUntil(now: number, limit: number, perSecond: number): number {
  const left = limit - now;
  return perSecond !== 0 && left / perSecond > 0 ? (left / perSecond) * 1000 : Infinity;
}

// Query parameters that add the average rates of the last 10 minutes to the rows of nodes.
export const FORECAST_SAMPLES = "node_stats_age=600&node_stats_incr=60";
export const timeUntilMemoryAlarm = (node: Row): number =>
  timeUntil(node.mem_used, node.mem_limit, field(node, "mem_used_details.avg_rate") ?? 0);
export const timeUntilDiskAlarm = (node: Row): number =>
  timeUntil(node.disk_free, node.disk_free_limit, field(node, "disk_free_details.avg_rate") ?? 0);

const GROWN = 100; // Shorter queues grow and shrink all the time.
const SOON = 24 * 3_600_000;
const SLOW_SYNC = 20; // Milliseconds. A server's disk takes 1 to 5.

function ofNode(node: Row): Finding[] {
  const page = ["nodes", node.name];
  if (!node.running) {
    return [
      {
        isUrgent: true,
        text: `${node.name} is not running, or cannot be reached.`,
        advice: "Start it again. Until then, queues without a majority on the other nodes are unavailable.",
        to: page,
      },
    ];
  }
  const found: Finding[] = [];
  if (node.mem_alarm) {
    found.push({
      isUrgent: true,
      text: `${node.name} uses ${bytes(node.mem_used)} of memory, so all publishers are blocked.`,
      advice: "Consume or purge the longest queues, or raise vm_memory_high_watermark.",
      to: page,
    });
  }
  if (node.disk_free_alarm) {
    found.push({
      isUrgent: true,
      text: `${node.name} has only ${bytes(node.disk_free)} of free disk space, so all publishers are blocked.`,
      advice: "Free disk space, or lower disk_free_limit.",
      to: page,
    });
  }
  const memory = timeUntilMemoryAlarm(node);
  if (!node.mem_alarm && memory < SOON) {
    found.push({
      isUrgent: memory < SOON / 24,
      text: `At the rate of the last 10 minutes, ${node.name} reaches its memory limit in ${span(memory)}.`,
      advice: "Publishers are blocked then. Check which queues grow.",
      to: page,
    });
  }
  const disk = timeUntilDiskAlarm(node);
  if (!node.disk_free_alarm && disk < SOON) {
    found.push({
      isUrgent: disk < SOON / 24,
      text: `At the rate of the last 10 minutes, ${node.name} reaches its limit for free disk space in ${span(disk)}.`,
      advice: "Publishers are blocked then. Check which queues grow.",
      to: page,
    });
  }
  if (node.io_sync_avg_time >= SLOW_SYNC) {
    found.push({
      isUrgent: false,
      text: `The disk of ${node.name} takes ${count(node.io_sync_avg_time)} ms for each sync.`,
      advice: "Publishers wait for these syncs. Use a faster disk, or one that no other program uses.",
      to: page,
    });
  }
  return found;
}

// A stream keeps its messages, so they are no backlog.
const isQueue = (queue: Row) => queue.type !== "stream";

function ofQueues({ queues, idle }: Figures): Finding[] {
  const growing = queues
    .filter(isQueue)
    .filter((queue) => (field(queue, "messages_details.rate") ?? 0) >= 1 && queue.messages >= GROWN)
    .slice(0, 5)
    .map((queue) => ({
      isUrgent: false,
      text: `The queue ${queue.name} grows by ${rate(queue.messages_details.rate)} and holds ${plural(queue.messages, "message")}.`,
      advice:
        queue.consumers > 0
          ? `Its ${plural(queue.consumers, "consumer")} cannot keep up: add some, or raise their prefetch.`
          : "It has no consumer.",
      to: ["queues", queue.vhost, queue.name],
    }));
  const named = new Set(growing.map((each) => each.to.join("/")));
  const forgotten = idle
    .filter(isQueue)
    .filter((queue) => queue.consumers === 0 && queue.messages_ready > 0)
    .filter((queue) => !named.has(["queues", queue.vhost, queue.name].join("/")))
    .slice(0, 5)
    .map((queue) => ({
      isUrgent: false,
      text: `The queue ${queue.name} has ${plural(queue.messages_ready, "ready message")} and no consumer.`,
      advice: "Start its consumer, or delete the queue.",
      to: ["queues", queue.vhost, queue.name],
    }));
  return [...growing, ...forgotten];
}

function ofClients({ connections, channels }: Figures): Finding[] {
  const found: Finding[] = [];
  const blocked = connections.filter((each) => each.state === "blocked" || each.state === "blocking");
  if (blocked.length > 0) {
    found.push({
      isUrgent: true,
      text: `${plural(blocked.length, "connection")} cannot publish because of an alarm.`,
      advice: `The first one: ${blocked[0]!.user_provided_name || blocked[0]!.name}, user ${blocked[0]!.user}.`,
      to: ["connections", blocked[0]!.name],
    });
  }
  for (const each of connections.filter((connection) => connection.send_pend > 1_000_000).slice(0, 5)) {
    found.push({
      isUrgent: false,
      text: `The client ${each.user_provided_name || each.name} reads slowly: the node has ${bytes(each.send_pend)} of unsent data for it.`,
      advice:
        "Its network or its consumers are slow. A smaller prefetch spreads the messages over other consumers.",
      to: ["connections", each.name],
    });
  }
  for (const each of channels.filter((channel) => channel.messages_unacknowledged >= 1000).slice(0, 5)) {
    found.push({
      isUrgent: false,
      text: `The channel ${each.name} holds ${count(each.messages_unacknowledged)} unacked messages.`,
      advice:
        each.prefetch_count === 0
          ? "It has no prefetch limit: set one, so that other consumers get messages, too."
          : "Its consumer needs a long time for each message.",
      to: ["channels", each.name],
    });
  }
  return found;
}

export function findAll(figures: Figures): Finding[] {
  const all = [...figures.nodes.flatMap(ofNode), ...ofClients(figures), ...ofQueues(figures)];
  return [...all.filter((each) => each.isUrgent), ...all.filter((each) => !each.isUrgent)];
}
