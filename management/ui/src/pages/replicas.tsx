// The replicas of a replicated queue, with their log positions.
import { api, command } from "../base/call";
import { count } from "../base/format";
import type { Row } from "../base/json";
import { missingNodes, useLive } from "../base/live";
import { isAdministrator } from "../base/session";
import { Badge, Panel, Problem, type Tone } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Action, Choice, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";

interface Place {
  vhost: string;
  name: string;
}

const TONES: Record<string, Tone> = { leader: "accent", follower: "good", unknown: "plain" };

const COLUMNS: Column[] = [
  { label: "Node", field: "Node Name" },
  {
    label: "State",
    field: "Raft State",
    show: ({ "Raft State": state }) => (
      <Badge tone={TONES[state] ?? "bad"}>
        {state === "noproc" ? "unreachable" : state.replace("_", "-")}
      </Badge>
    ),
  },
  {
    label: "Behind",
    field: "behind",
    number: true,
    title: "Log entries that this replica lacks",
    format: count,
  },
  { label: "Last entry", field: "Last Log Index", number: true, format: count },
  { label: "Committed", field: "Commit Index", number: true, format: count },
  { label: "Snapshot", field: "Snapshot Index", number: true, format: count },
  { label: "Term", field: "Term", number: true, format: count },
  { label: "Membership", field: "Membership" },
];

function remove({ vhost, name }: Place, node: string) {
  ask({
    title: "Remove the replica?",
    text: `The data of ${name} on ${node} will be gone. The other replicas stay.`,
    button: "Remove replica",
    name,
    call: {
      method: "DELETE",
      path: api("queues", "quorum", vhost, name, "replicas", "delete"),
      body: { node },
      command: command("warrenctl", "delete_member", "-p", vhost, name, node),
    },
    done: `${node} has no replica of ${name} any more.`,
  });
}

// `used`: the nodes that have a replica.
function Add({ vhost, name, used }: Place & { used: string[] }) {
  const { data } = useLive<Row[]>("/api/nodes?columns=name", 30);
  const free = (data ?? []).map((node) => node.name as string).filter((node) => !used.includes(node));
  const form = useForm({ node: "" });
  const node = form.values.node || free[0] || "";
  if (free.length === 0) return null;
  return (
    <details class="inside">
      <summary>Add a replica</summary>
      <Action
        button="Add replica"
        call={() => ({
          method: "POST",
          path: api("queues", "quorum", vhost, name, "replicas", "add"),
          body: { node },
          command: command("warrenctl", "add_member", "-p", vhost, name, node),
        })}
        done={`${node} has a replica.`}
        then={form.reset}
      >
        <Choice form={{ ...form, values: { node } }} name="node" label="On the node" options={free} />
      </Action>
    </details>
  );
}

export function Replication({ vhost, name, members }: Place & { members: string[] }) {
  const { data: answered, error } = useLive<Row[]>(api("queues", "quorum", vhost, name, "status"));
  // Without a report of the leader, the answer lacks the replicas on missing nodes. One of them may lead.
  const isSilent = (node: string) =>
    missingNodes.value.includes(node) && !answered?.some((replica) => replica["Node Name"] === node);
  const data = answered?.concat(
    members.filter(isSilent).map((node) => ({ "Node Name": node, "Raft State": "unknown" })),
  );
  const end = data?.find((replica) => replica["Raft State"] === "leader")?.["Last Log Index"];
  const used = (data ?? []).map((replica) => replica["Node Name"] as string);
  const buttons: Column = {
    label: "Remove",
    field: "",
    show: (replica) => (
      <button type="button" class="quiet" onClick={() => remove({ vhost, name }, replica["Node Name"])}>
        Remove…
      </button>
    ),
  };
  const rows = data?.map((replica) => {
    const { "Node Name": node, "Raft State": state, Membership } = replica;
    // The positions of an unreachable replica are unknown, and so is each lag without a leader.
    if (state === "noproc" || state === "unknown")
      return { "Node Name": node, "Raft State": state, Membership };
    return {
      ...replica,
      behind: end === undefined ? undefined : Math.max(0, end - replica["Last Log Index"]),
    };
  });
  return (
    <Panel title="Replicas">
      <Problem error={error} />
      <LocalTable
        name="replicas"
        rows={error ? (rows ?? []) : rows}
        columns={isAdministrator.value && used.length > 1 ? [...COLUMNS, buttons] : COLUMNS}
        rowKey={(replica) => replica["Node Name"]}
      />
      {isAdministrator.value && data && <Add vhost={vhost} name={name} used={used} />}
    </Panel>
  );
}
