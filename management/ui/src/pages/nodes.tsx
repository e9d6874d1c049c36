// The table of the nodes with their resources.
import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { bytes, count, short, span } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { to } from "../base/route";
import { Badge, Meter, Panel, Problem } from "../parts/bits";
import { LocalTable, type Column } from "../parts/table";

// The name of the node that serves the page, while it refuses clients.
export const refusingNode = signal<string | undefined>(undefined);

export function NodeState({ node }: { node: Row }) {
  if (!node.running) return <Badge tone="bad">not reachable</Badge>;
  if (node.is_silent) return <Badge tone="warn">unknown</Badge>;
  if (node.mem_alarm) return <Badge tone="bad">memory alarm</Badge>;
  if (node.disk_free_alarm) return <Badge tone="bad">disk alarm</Badge>;
  if (node.being_drained) return <Badge tone="warn">in maintenance</Badge>;
  if (node.name === refusingNode.value) return <Badge tone="bad">refuses clients</Badge>;
  return <Badge tone="good">running</Badge>;
}

export const NODE_NAME_COLUMN: Column = {
  label: "Node",
  field: "name",
  show: (node) => (
    <a class="name" href={to("nodes", node.name)}>
      {node.name}
    </a>
  ),
};

export const CPU_COLUMN: Column = {
  label: "CPU",
  field: "cpu_use",
  // Without a limit of its control group, a node may use all processors.
  show: ({ cpu_use: used, processors, cpu_limit: limit = processors }) => (
    <Meter used={used} total={limit} label={`${used?.toFixed(2)} of ${Number(limit?.toFixed(2))} cores`} />
  ),
};

const NODE_COLUMNS: Column[] = [
  NODE_NAME_COLUMN,
  { label: "State", field: "running", show: (node) => <NodeState node={node} /> },
  { label: "Uptime", isMinor: true, field: "uptime", number: true, format: span },
  CPU_COLUMN,
  {
    label: "Memory",
    field: "mem_used",
    show: ({ mem_used: used, mem_limit: limit }) => (
      <Meter used={used} total={limit} label={`${bytes(used)} of ${bytes(limit)}`} />
    ),
  },
  {
    label: "Free disk space",
    field: "disk_free",
    show: (node) => <span title={`Alarm below ${bytes(node.disk_free_limit)}`}>{bytes(node.disk_free)}</span>,
    number: true,
  },
  {
    label: "File descriptors",
    field: "fd_used",
    number: true,
    show: (node) => (node.fd_total ? `${count(node.fd_used)} of ${short(node.fd_total)}` : "–"),
  },
  { label: "Sockets", field: "sockets_used", number: true, format: count },
  { label: "Process", field: "os_pid", number: true, hidden: true },
];

export function Nodes({ title = "Nodes", children }: { title?: string; children?: ComponentChildren }) {
  const { data, error } = useLive<Row[]>("/api/nodes");
  return (
    <Panel title={title}>
      <Problem error={error} />
      <LocalTable name="nodes" rows={data} columns={NODE_COLUMNS} rowKey={(node) => node.name} />
      {children}
    </Panel>
  );
}
