// Shows how many log entries the replicas of quorum queues and streams lack.
import { api } from "../base/call";
import { count } from "../base/format";
import type { Row } from "../base/json";
import { to } from "../base/route";
import { Badge, Empty, QueueLink } from "../parts/bits";
import { ServerTable, type Column } from "../parts/table";

const MANY = 1000; // Log entries. A smaller lag is normal.

const Lags = ({ of }: { of: Row }) => (
  <span class="badges">
    {Object.entries(of).map(([node, lag]) => (
      <Badge key={node} tone={lag >= MANY ? "warn" : "plain"} title={`${node} lacks ${count(lag)} entries`}>
        {node}: {count(lag)}
      </Badge>
    ))}
  </span>
);

const COLUMNS: Column[] = [
  { label: "Virtual host", isMinor: true, field: "vhost" },
  { label: "Queue", field: "name", show: (group) => <QueueLink vhost={group.vhost} name={group.name} /> },
  {
    label: "Leader",
    isMinor: true,
    field: "leader",
    show: (group) =>
      group.leader ? (
        <a class="name" href={to("nodes", group.leader)}>
          {group.leader}
        </a>
      ) : (
        <Badge tone="bad" title="No reachable node leads this queue">
          none
        </Badge>
      ),
  },
  {
    label: "Entries behind",
    field: "behind_max",
    number: true,
    format: count,
    title: "Log entries that the slowest replica lacks",
  },
  { label: "Each follower", field: "behind", show: (group) => <Lags of={group.behind ?? {}} /> },
  {
    label: "Commit time",
    field: "commit_ms",
    number: true,
    format: (value) => (typeof value === "number" && value > 0 ? `${value.toFixed(1)} ms` : "–"),
    title: "The time until a majority has stored an entry",
  },
  { label: "Last entry", field: "written", number: true, format: count },
  { label: "Term", field: "term", number: true, format: count, title: "Grows with each election" },
  { label: "Replicas", field: "members", number: true, hidden: true },
  { label: "Committed", field: "committed", number: true, format: count, hidden: true },
];

export const Replication = () => (
  <>
    <h1>Replication</h1>
    <p class="lead">
      Quorum queues, mirrored queues and streams are stored on several nodes. A follower that is far behind
      cannot become the leader immediately.
    </p>
    <ServerTable
      name="replicated queues"
      path={(vhost) => (vhost ? api("raft-groups", vhost) : "/api/raft-groups")}
      columns={COLUMNS}
      rowKey={(group) => `${group.vhost} ${group.name}`}
      empty={<Empty title="There are no quorum queues or streams." />}
    />
  </>
);
