// The age of the last backup. Only warrenctl takes and restores backups.
import { seconds, time } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { Badge, Empty, Facts, Loading, Panel, Problem } from "../parts/bits";
import { Findings, useDiagnosis } from "./findings";

const LastBackup = ({ of }: { of: Row }) => (
  <Panel title="Last complete backup">
    <Facts
      rows={[
        ["Cut", time(of.last_backup_us / 1000)],
        ["Age", seconds(of.age_seconds)],
        ["Overdue after", seconds(of.max_age_seconds)],
        ["Kind", of.follows ? "continuous (--follow)" : "single"],
      ]}
    />
    <p class="hint">
      The backup has the messages that were confirmed before its cut. Run <code>warrenctl verify_backup</code>{" "}
      to check its files.
    </p>
  </Panel>
);

export function Backups() {
  const { data, error } = useLive<Row>("/api/backup");
  const findings = useDiagnosis().data?.findings ?? [];
  return (
    <>
      <header class="title">
        <h1>Backups</h1>
        {data?.is_overdue && <Badge tone="bad">overdue</Badge>}
      </header>
      <Problem error={error} />
      {!data && !error && <Loading />}
      <Findings of={findings.filter((each) => each.kind === "overdue_backup")} hasObjects={false} />
      {data?.last_backup && <LastBackup of={data} />}
      {data && !data.last_backup && (
        <Empty title={data.summary}>
          To take one, run <code>warrenctl backup TARGET</code>. Backups that are taken from another site are
          shown there.
        </Empty>
      )}
    </>
  );
}
