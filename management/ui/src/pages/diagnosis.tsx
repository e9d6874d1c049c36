// All findings, and the measurements of the nodes that explain a slow cluster.
import { command } from "../base/call";
import { count, milliseconds, percent } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { to } from "../base/route";
import { mayMakePolicies, mayMonitor } from "../base/session";
import { Loading, Panel, Problem } from "../parts/bits";
import { Script } from "../parts/script";
import { LocalTable, type Column } from "../parts/table";
import { AllClear, Findings, isProblem, useDiagnosis } from "./findings";
import { Marks } from "./intended";
import { CPU_COLUMN, NODE_NAME_COLUMN } from "./nodes";

const measure = (label: string, field: string, format: Column["format"], title: string): Column => ({
  label,
  field,
  format,
  title,
  number: true,
});

export const SPEED_COLUMNS: Column[] = [
  measure("Throttled", "cpu_throttled", percent, "Periods in which the node has reached its CPU limit"),
  measure("Waiting for CPU", "cpu_waiting", percent, "The time that event loops wait for a free core"),
  measure("Loop delay", "loop_delay_ms", milliseconds, "How late the event loops run their tasks"),
  measure("Disk sync", "io_sync_avg_time", milliseconds, "The average time of a sync"),
  measure(
    "Confirm latency",
    "confirm_latency_ms",
    milliseconds,
    "99 % of the confirms of the last half minute were faster",
  ),
  measure("Elections", "elections", count, "Elections that the node has won since its start"),
];

function Speed() {
  const { data, error } = useLive<Row[]>("/api/nodes");
  return (
    <Panel title="Speed of the nodes">
      <Problem error={error} />
      <LocalTable
        name="nodes"
        rows={data}
        columns={[NODE_NAME_COLUMN, CPU_COLUMN, ...SPEED_COLUMNS]}
        rowKey={(node) => node.name}
      />
    </Panel>
  );
}

export function Diagnosis() {
  const { data, error } = useDiagnosis();
  return (
    <>
      <h1>Diagnosis</h1>
      <p class="lead">
        What is wrong, worst first. A finding appears within a minute, and disappears within a minute after
        its cause. The{" "}
        <a class="help" href={to("help")}>
          troubleshooting guide
        </a>{" "}
        is ordered by symptom.
      </p>
      <Problem error={error} />
      {!data && !error && <Loading />}
      {data && !error && !data.findings.some(isProblem) && <AllClear of={data} />}
      {data && <Findings of={data.findings} />}
      <Script call={{ method: "GET", path: "/api/findings", command: command("warrenctl", "doctor") }} />
      {mayMakePolicies.value && <Marks />}
      {mayMonitor.value && <Speed />}
    </>
  );
}
