import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { Badge, Panel, Problem } from "../parts/bits";
import { LocalTable, type Column } from "../parts/table";

const FLAGS: Column[] = [
  { label: "Name", field: "name" },
  {
    label: "State",
    field: "state",
    show: (flag) => <Badge tone={flag.state === "enabled" ? "good" : "plain"}>{flag.state}</Badge>,
  },
  { label: "Description", field: "desc", show: (flag) => <div class="values">{flag.desc}</div> },
];

const DEPRECATED: Column[] = [
  { label: "Name", field: "name" },
  {
    label: "State",
    field: "used",
    show: ({ used }) => <Badge tone={used ? "warn" : "plain"}>{used ? "used" : "not used"}</Badge>,
  },
  { label: "Description", field: "desc", show: (flag) => <div class="values">{flag.desc}</div> },
];

// Features that newer versions of RabbitMQ refuse.
function Deprecated() {
  const { data, error } = useLive<Row[]>("/api/deprecated-features", 30);
  const used = useLive<Row[]>("/api/deprecated-features/used", 30);
  const rows = data?.map((feature) => ({
    ...feature,
    used: used.data?.some(({ name }) => name === feature.name),
  }));
  return (
    <Panel title="Deprecated features">
      <Problem error={error} />
      <LocalTable
        name="deprecated features"
        rows={used.data && rows}
        columns={DEPRECATED}
        rowKey={(feature) => feature.name}
      />
    </Panel>
  );
}

export function FeatureFlags() {
  const { data, error } = useLive<Row[]>("/api/feature-flags", 30);
  return (
    <>
      <h1>Feature flags</h1>
      <p class="lead">The feature flags of RabbitMQ that Warren supports. They are always enabled.</p>
      <Problem error={error} />
      <LocalTable isMain name="feature flags" rows={data} columns={FLAGS} rowKey={(flag) => flag.name} />
      <Deprecated />
    </>
  );
}
