// The pair of an active cluster and its standby. Only warrenctl changes their roles.
import { bytes, count, milliseconds, seconds, time } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { to } from "../base/route";
import { mayMonitor } from "../base/session";
import { Badge, Empty, Facts, Loading, Panel, Problem, QueueLink, type Tone } from "../parts/bits";
import { LocalTable, type Column } from "../parts/table";
import { Findings, useDiagnosis } from "./findings";

const words = (name: string | undefined) => name?.replaceAll("_", " ");

const TONES: Record<string, Tone> = {
  following: "good",
  disconnected: "bad",
  handed_over: "bad",
  replaced: "bad",
};

const NOTICES: Record<string, string> = {
  standby: "This site is the standby. It refuses clients, and its queues and definitions are copies.",
  replaced: "This site is no longer the active one. It refuses clients.",
  handing_over: "This site hands its role over to the standby. It refuses clients.",
  taking_over: "This site is becoming the active one. It still refuses clients.",
};

export const isInactive = (role: string | undefined) => role !== undefined && role !== "active";

// For the top of every page of a site that is not active.
export function SiteNotice({ role }: { role: string }) {
  const { error } = useLive("/api/health/checks/standby");
  return (
    <p class={error ? "banner bad" : "banner"} role="alert">
      <b>{NOTICES[role] ?? `This site has the role ${role}.`}</b>
      {error?.message} {mayMonitor.value && <a href={to("standby")}>Show the standby</a>}
    </p>
  );
}

const lagText = (lag: number | undefined) =>
  lag !== undefined && lag < 60 ? milliseconds(lag * 1000) : seconds(lag);

const LAG: Column = { label: "Lag", field: "lag_seconds", show: (queue) => lagText(queue.lag_seconds) };

const INCOMPLETE: Column[] = [
  { label: "Virtual host", isMinor: true, field: "vhost" },
  {
    label: "Queue",
    field: "name",
    show: ({ vhost, name, group }) =>
      name ? <QueueLink vhost={vhost} name={name} /> : `group ${group} of the active site`,
  },
  LAG,
  { label: "Reason", field: "why" },
];

const BLOCKED: Column[] = [
  { label: "Virtual host", isMinor: true, field: "vhost" },
  { label: "Queue", field: "name", show: ({ vhost, name }) => <QueueLink vhost={vhost} name={name} /> },
  LAG,
  { label: "Limit", field: "max_lag_seconds", show: (queue) => seconds(queue.max_lag_seconds) },
];

const SET_ASIDE_STATES: Record<string, string> = {
  comparing: "waits for the comparison",
  no_room: "no room for a new copy",
  lacking: "the active site lacks these messages",
  unknown: "the active site may have some of these messages",
};

const SET_ASIDE: Column[] = [
  { label: "Id", field: "id", show: (copy) => String(copy.id) },
  { label: "Virtual host", isMinor: true, field: "vhost" },
  { label: "Queue", field: "name" },
  { label: "Cause", isMinor: true, field: "cause" },
  { label: "Since", isMinor: true, field: "since", show: (copy) => time(Date.parse(copy.since)) },
  { label: "Messages", field: "messages", show: (copy) => count(copy.messages) },
  { label: "State", field: "state", show: (copy) => SET_ASIDE_STATES[copy.state] ?? copy.state },
];

const Pair = ({ of }: { of: Row }) => (
  <div class="columns">
    <Panel title="Sites">
      <Facts
        rows={[
          ["This site", `${words(of.role)}, epoch ${of.epoch}`],
          ["Other site", of.peer_role ? `${words(of.peer_role)}, epoch ${of.peer_epoch}` : "not connected"],
          ["Its addresses", of.peers.join(", ")],
          ["User that is not copied", of.kept_user],
          ["Failure of the last switchover", of.switchover_failure],
        ]}
      />
    </Panel>
    <Panel title="Copy">
      <Facts
        rows={[
          ["Lag", lagText(of.lag_seconds)],
          ["Data to send", bytes(of.lag_bytes)],
          ["Last safe cut", time(of.last_cut_us && of.last_cut_us / 1000)],
          ["Incomplete queues", count(of.incomplete_queues?.length)],
          ["Lowest lag that blocks publishers", seconds(of.max_lag_seconds)],
        ]}
      />
      <p class="hint">
        A failover keeps the messages that were confirmed before the last safe cut, except in incomplete
        queues.
      </p>
    </Panel>
  </div>
);

const KINDS = ["replaced_site", "copy_set_aside", "standby_behind", "standby_policy", "blocked_publishers"];

export function Standby() {
  const { data, error } = useLive<Row>("/api/standby");
  const findings = useDiagnosis().data?.findings ?? [];
  const isPaired = data && data.state !== "not_paired";
  return (
    <>
      <header class="title">
        <h1>Standby</h1>
        {isPaired && !error && <Badge tone={TONES[data.state] ?? "warn"}>{words(data.state)}</Badge>}
      </header>
      <Problem error={error} />
      {!data && !error && <Loading />}
      {isPaired && <p class="lead">{data.summary}</p>}
      <Findings
        of={findings.filter((each) => KINDS.includes(each.kind) && each.object_type === "cluster")}
        hasObjects={false}
      />
      {isPaired && <Pair of={data} />}
      {data && !isPaired && (
        <Empty title={data.summary}>
          A standby is a second cluster that keeps a copy of the queues, and can take over. To add one, run{" "}
          <code>warrenctl standby allow ADDRESS</code> here.
        </Empty>
      )}
      {data?.set_aside?.length > 0 && (
        <Panel title="Copies that were set aside">
          <LocalTable
            name="copies"
            rows={data!.set_aside}
            columns={SET_ASIDE}
            rowKey={(copy) => String(copy.id)}
          />
          <p class="hint">
            <code>warrenctl standby return ID</code> adds the messages to the active site.{" "}
            <code>warrenctl standby discard ID</code> deletes them.
          </p>
        </Panel>
      )}
      {data?.blocked_queues?.length > 0 && (
        <Panel title="Queues whose publishers wait">
          <LocalTable
            name="blocked queues"
            rows={data!.blocked_queues}
            columns={BLOCKED}
            rowKey={(queue) => JSON.stringify([queue.vhost, queue.name])}
          />
        </Panel>
      )}
      {data?.incomplete_queues?.length > 0 && (
        <Panel title="Incomplete queues">
          <p class="hint">
            A failover can lose messages that have moved to these queues from others. Other queues can deliver
            messages again that were consumed before the cut.
          </p>
          <LocalTable
            name="incomplete queues"
            rows={data!.incomplete_queues}
            columns={INCOMPLETE}
            rowKey={(queue) => String(queue.group)}
          />
        </Panel>
      )}
    </>
  );
}
