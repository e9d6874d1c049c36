import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { balance, movesOf } from "../base/balance";
import { api, command, type Call } from "../base/call";
import { markOf } from "../base/events";
import { bytes, count, plural, short, span, time } from "../base/format";
import { RANGES, samplesOf, valuesOf } from "../base/history";
import { get, Refusal } from "../base/http";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { to } from "../base/route";
import { isAdministrator } from "../base/session";
import { Badge, Facts, NotLoaded, Panel, Problem, QueueLink, Values } from "../parts/bits";
import { Chart } from "../parts/chart";
import { Action, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { SPEED_COLUMNS } from "./diagnosis";
import { Findings, useDiagnosis } from "./findings";
import { CPU_COLUMN, Nodes, NodeState } from "./nodes";
import { Reachability } from "./reachability";
import { Timeline } from "./timeline";

// Checks whether a node can be stopped, and lists the queues that would be unavailable.
function StopCheck({ node }: { node: string }) {
  const [answer, setAnswer] = useState<Row>();
  const [error, setError] = useState<Refusal>();
  const ask = async () => {
    try {
      setAnswer(await get(api("nodes", node, "stop-check")));
      setError(undefined);
    } catch (refusal) {
      setError(refusal as Refusal);
    }
  };
  const queues: Row[] = answer?.queues ?? [];
  const named = queues.filter((queue) => queue.name);
  return (
    <div class="stop-check">
      <button type="button" onClick={ask}>
        Is it safe to stop {node}?
      </button>
      <Problem error={error} />
      {answer && (
        <div role="status" class={answer.safe ? "answer good" : "answer bad"}>
          {answer.safe && <p>Yes. All queues would remain available.</p>}
          {queues.length > named.length && (
            <p>No. The cluster would lose its majority: nothing could be declared or changed.</p>
          )}
          {named.length > 0 && (
            <p>No: {plural(named.length, "queue")} would be unavailable until the node is back.</p>
          )}
          {named.length > 0 && (
            <ul>
              {named.slice(0, 20).map((queue) => (
                <li key={queue.readable_name}>
                  <QueueLink vhost={queue.virtual_host} name={queue.name} /> in {queue.virtual_host},{" "}
                  {queue.type}
                </li>
              ))}
              {named.length > 20 && <li>and {count(named.length - 20)} more</li>}
            </ul>
          )}
          {answer.nodes_without_answer.length > 0 && (
            <p>Not certain: {answer.nodes_without_answer.join(", ")} did not answer.</p>
          )}
        </div>
      )}
    </div>
  );
}

// Shows the number of leaders on each node, now and after rebalancing.
function Leaders({ names }: { names: string[] }) {
  const all = useLive<Row[]>("/api/queues?columns=node,type,state,members", 30).data;
  if (!all) return null;
  const hasLeader = (queue: Row) => ["running", "stalled", "restoring"].includes(String(queue.state));
  const replicated = all.filter((queue) => queue.type !== "classic" || queue.members?.length > 1);
  const data = replicated.filter(hasLeader);
  const leaderless = replicated.length - data.length;
  // Each type is balanced by itself.
  const changesOf = (type: string) =>
    balance(
      names,
      names.map((name) => data.filter((queue) => queue.type === type && queue.node === name).length),
    );
  const byType = ["quorum", "stream", "classic"].map(changesOf);
  const changes = names.map((name, i) => ({
    name,
    now: byType.reduce((sum, each) => sum + each[i]!.now, 0),
    then: byType.reduce((sum, each) => sum + each[i]!.then, 0),
  }));
  const moves = byType.reduce((sum, each) => sum + movesOf(each), 0);
  const most = Math.max(1, ...changes.map(({ now }) => now));
  const call = (): Call => ({
    method: "POST",
    path: "/api/rebalance/queues",
    command: command("warrenctl", "rebalance", "all"),
  });
  return (
    <Panel title="Leaders of replicated queues">
      <ul class="bars">
        {changes.map(({ name, now, then }) => (
          <li key={name}>
            <span class="name">{name}</span>
            <i style={{ width: `${(now / most) * 100}%` }} />
            <b>
              {count(now)}
              {moves > 0 && now !== then && <small title="After rebalancing"> → {count(then)}</small>}
            </b>
          </li>
        ))}
      </ul>
      {isAdministrator.value && moves > 0 && (
        <Action
          button={`Rebalance: move ${plural(moves, "leader")}`}
          call={call}
          done="The leaders are distributed over the nodes."
        />
      )}
      {leaderless > 0 && <p class="lacking">Without a known leader: {count(leaderless)}.</p>}
      {moves === 0 && leaderless === 0 && <p class="hint">The leaders are spread evenly.</p>}
    </Panel>
  );
}

const EVENT_COLUMNS: Column[] = [
  { label: "Time", field: "time", format: time },
  { label: "Reported by", field: "node" },
  {
    label: "Event",
    field: "kind",
    needs: ["subject", "vhost", "count"],
    show: (event) => {
      const { text, isBad } = markOf(event);
      return isBad ? <Badge tone="bad">{text}</Badge> : text;
    },
  },
];

// The events that each node has observed since it started. `about`: only the events of and about this node.
function Events({ about }: { about?: string }) {
  const { data, error } = useLive<Row[]>("/api/cluster-events");
  const isWanted = ({ node, subject }: Row) => !about || node === about || subject === about;
  return (
    <Panel title="Events">
      <Problem error={error} />
      <LocalTable
        name="events"
        rows={data?.filter(isWanted).reverse()}
        columns={EVENT_COLUMNS}
        rowKey={(event) => JSON.stringify(event)}
      />
    </Panel>
  );
}

function Rename() {
  const form = useForm({ name: "" });
  const { name } = form.values;
  return (
    <Panel title="Cluster name">
      <Action
        button="Rename cluster"
        call={() => ({
          method: "PUT",
          path: "/api/cluster-name",
          body: { name },
          command: command("warrenctl", "set_cluster_name", name),
        })}
        done="The cluster was renamed."
      >
        <Text form={form} name="name" label="New name" required />
      </Action>
    </Panel>
  );
}

export function Cluster() {
  const { data } = useLive<Row[]>("/api/nodes");
  const names = (data ?? []).map((node) => node.name as string);
  return (
    <>
      <h1>Nodes</h1>
      <Nodes title="Resources" />
      {data && <Timeline nodes={names} />}
      {data && data.length > 1 && <Reachability nodes={data} />}
      <div class="columns">
        <Panel title="Maintenance">
          {(data ?? [])
            .filter((node) => node.running)
            .map((node) => (
              <StopCheck key={node.name} node={node.name} />
            ))}
          <p class="hint">
            Before you stop a node: <code>warrenctl drain</code> moves its leaders away and disconnects its
            clients.
          </p>
        </Panel>
        {names.length > 1 && (
          <Leaders names={data!.filter((node) => node.running).map((node) => node.name)} />
        )}
      </div>
      <Events />
      {isAdministrator.value && <Rename />}
    </>
  );
}

const NodeCharts = ({ node }: { node: Row }) => (
  <div class="columns">
    <Panel>
      <Chart
        title="Memory"
        ranges={RANGES}
        lines={[{ label: "used", color: "--line-1", ...valuesOf(node, "mem_used", RANGES) }]}
        format={bytes}
        isBinary
      />
    </Panel>
    <Panel>
      <Chart
        title="Free disk space"
        ranges={RANGES}
        lines={[{ label: "free", color: "--line-1", ...valuesOf(node, "disk_free", RANGES) }]}
        format={bytes}
        isBinary
      />
    </Panel>
  </div>
);

function RunningNode({ node }: { node: Row }) {
  const speed = SPEED_COLUMNS.map(({ label, field, format, title }): [string, ComponentChildren] => [
    label,
    <span title={title}>{format!(node[field])}</span>,
  ]);
  const listeners = (node.listeners ?? []).map((each: Row) => [
    each.protocol,
    `${each.ip_address}:${each.port}`,
  ]);
  return (
    <>
      <NodeCharts node={node} />
      <div class="columns">
        <Panel title="Speed">
          <Facts rows={[["CPU", CPU_COLUMN.show!(node)], ...speed]} />
        </Panel>
        <Panel title="Resources">
          <Facts
            rows={[
              ["Memory", `${bytes(node.mem_used)}, alarm at ${bytes(node.mem_limit)}`],
              ["Free disk space", `${bytes(node.disk_free)}, alarm below ${bytes(node.disk_free_limit)}`],
              ["File descriptors", `${count(node.fd_used)} of ${short(node.fd_total)}`],
              ["Client sockets", count(node.sockets_used)],
              ["Processors", count(node.processors)],
              ["Written to the log", bytes(node.io_write_bytes)],
              ["Disk syncs", count(node.io_sync_count)],
            ]}
          />
        </Panel>
      </div>
      <Panel title="Process">
        <Facts
          rows={[
            ["Uptime", span(node.uptime)],
            ["Process id", node.os_pid],
            ["Version", node.applications?.[0]?.version],
            ["Data", node.db_dir],
            ["Configuration", (node.config_files ?? []).join(", ")],
            ["Logs", (node.log_files ?? []).join(", ")],
            ["Listeners", <Values of={Object.fromEntries(listeners)} />],
          ]}
        />
      </Panel>
      <Panel title="Maintenance">
        <StopCheck node={node.name} />
      </Panel>
      <Panel title="Built-in plugins">
        <span class="badges">
          {(node.enabled_plugins ?? []).map((plugin: string) => (
            <Badge key={plugin}>{plugin}</Badge>
          ))}
        </span>
      </Panel>
    </>
  );
}

const SilentNode = ({ name }: { name: string }) => (
  <Panel title={`${name} sends heartbeats, but no report`}>
    <p>
      Its memory, disk and clients are unknown. The event <code>admin.report_missing</code> in the log of the
      node that serves this page has the reason.
    </p>
  </Panel>
);

const StoppedNode = ({ name }: { name: string }) => (
  <>
    <Panel title={`${name} does not answer`}>
      <p>
        It is stopped, still starting, or cut off from the node that serves this page. Its memory, disk and
        clients are unknown.
      </p>
      <Facts
        rows={[
          ["If it can return", "Start it, or repair its network. Its replicas then catch up by themselves."],
          [
            "If it is lost",
            <>
              <code>{command("warrenctl", "forget_cluster_node", name, "--dry-run")}</code> shows what its
              removal would change.
            </>,
          ],
        ]}
      />
    </Panel>
    <Timeline nodes={[name]} />
    <Events about={name} />
  </>
);

export function Node({ name }: { name: string }) {
  const { data: node, error } = useLive<Row>(`${api("nodes", name)}?${samplesOf(RANGES)}`);
  const diagnosis = useDiagnosis();
  if (!node) return <NotLoaded name={name} error={error} />;
  const isAboutNode = (finding: Row) =>
    finding.object_type === "node" &&
    [finding, ...(finding.others ?? [])].some((each) => each.name === node.name);
  return (
    <>
      <header class="title">
        <p>
          <a href={to("cluster")}>Nodes</a>
        </p>
        <h1 class="name">{name}</h1>
        <NodeState node={node} />
      </header>
      <Problem error={error ?? diagnosis.error} />
      <Findings of={diagnosis.data?.findings.filter(isAboutNode) ?? []} />
      {node.is_silent && <SilentNode name={node.name} />}
      {node.running && !node.is_silent && <RunningNode node={node} />}
      {!node.running && <StoppedNode name={node.name} />}
    </>
  );
}
