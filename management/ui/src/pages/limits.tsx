import { api, command, type Call } from "../base/call";
import { atLeast, byteRate, bytes, count, percent, rate } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { to } from "../base/route";
import { isAdministrator } from "../base/session";
import { Meter, Panel, Problem } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";

type Kind = "vhost" | "user";

const LIMITS: Record<Kind, [string, string][]> = {
  vhost: [
    ["max-connections", "connections"],
    ["max-queues", "queues"],
    ["max-stored-bytes", "bytes of stored messages"],
    ["max-definition-bytes", "bytes of definitions"],
    ["max-memory-bytes", "bytes of memory for clients"],
    ["max-message-rate", "messages per second"],
    ["max-byte-rate", "bytes per second"],
    ["max-connection-rate", "new connections per second"],
    ["max-declaration-rate", "declarations per second"],
  ],
  user: [
    ["max-connections", "connections"],
    ["max-channels", "channels"],
  ],
};

// `name`: the user or virtual host. Without it, the form has a field for the name.
export function SetLimit({ kind, name }: { kind: Kind; name?: string }) {
  const { data } = useLive<Row[]>(name ? undefined : `/api/${kind}s?columns=name`, 30);
  const names = data?.map((each) => each.name) ?? [];
  const form = useForm({ name: "", limit: "max-connections", value: "" });
  const { limit, value } = form.values;
  const target = name ?? (form.values.name || names[0] || "");
  const call = (): Call => {
    const number = Number(value);
    if (value === "" || !Number.isInteger(number))
      throw new Error("The limit is a whole number; -1 means no limit.");
    return {
      method: "PUT",
      path: api(`${kind}-limits`, target, limit),
      body: { value: number },
      command:
        kind === "vhost"
          ? command(
              "rabbitmqadmin",
              "declare",
              "vhost_limit",
              `vhost=${target}`,
              `name=${limit}`,
              `value=${number}`,
            )
          : command("warrenctl", "set_user_limits", target, JSON.stringify({ [limit]: number })),
    };
  };
  return (
    <Action button="Set limit" call={call} done="The limit was saved.">
      {!name && (
        <Choice
          form={{ ...form, values: { ...form.values, name: target } }}
          name="name"
          label={kind === "vhost" ? "Virtual host" : "User"}
          options={names}
        />
      )}
      <Choice form={form} name="limit" label="Limit the number of" options={LIMITS[kind]} />
      <Text form={form} name="value" label="To" type="number" hint="-1: no limit" />
    </Action>
  );
}

function Table({ kind }: { kind: Kind }) {
  const { data, error } = useLive<Row[]>(`/api/${kind}-limits`);
  const rows = data?.flatMap((each) =>
    Object.entries(each.value ?? {}).map(([limit, value]) => ({
      name: each[kind] ?? each.name,
      limit,
      value,
    })),
  );
  const remove = ({ name, limit }: Row) =>
    ask({
      title: "Remove the limit?",
      text: `${name}: ${limit}`,
      button: "Remove limit",
      call: {
        method: "DELETE",
        path: api(`${kind}-limits`, name, limit),
        command:
          kind === "vhost"
            ? command("rabbitmqadmin", "delete", "vhost_limit", `vhost=${name}`, `name=${limit}`)
            : command("warrenctl", "clear_user_limits", name, limit),
      },
      done: "The limit was removed.",
    });
  const columns: Column[] = [
    {
      label: kind === "vhost" ? "Virtual host" : "User",
      field: "name",
      show: ({ name }) =>
        isAdministrator.value ? (
          <a class="name" href={to(`${kind}s`, name)}>
            {name}
          </a>
        ) : (
          name
        ),
    },
    { label: "Limit", field: "limit" },
    { label: "Value", field: "value", number: true },
  ];
  if (isAdministrator.value) {
    columns.push({
      label: "Remove",
      field: "",
      show: (row) => (
        <button type="button" class="quiet" onClick={() => remove(row)}>
          Remove
        </button>
      ),
    });
  }
  return (
    <Panel title={kind === "vhost" ? "Virtual hosts" : "Users"}>
      <Problem error={error} />
      <LocalTable
        name="limits"
        rows={rows}
        columns={columns}
        rowKey={(row) => `${row.name} ${row.limit}`}
        empty={<p>No limits are set.</p>}
      />
      {isAdministrator.value && <SetLimit kind={kind} />}
    </Panel>
  );
}

function amount(quota: string, value: unknown): string {
  if (quota === "max-byte-rate") return byteRate(value);
  return (quota.endsWith("-bytes") ? bytes : quota.endsWith("-rate") ? rate : count)(value);
}

const QUOTA_COLUMNS: Column[] = [
  { label: "Virtual host", field: "vhost" },
  { label: "Quota", field: "quota" },
  { label: "Used", field: "used", number: true, show: (row) => amount(row.quota, row.used) },
  {
    label: "Allowed",
    field: "limit",
    number: true,
    show: (row) =>
      row.limit === null ? "unlimited" : amount(row.quota, row.limit) + (row.is_default ? " (default)" : ""),
  },
  {
    label: "Share",
    field: "fill",
    show: ({ used, limit, fill }) => {
      const label = used === null ? atLeast(percent(fill)) : percent(fill);
      return limit === null ? "" : <Meter used={fill} total={1} label={label} />;
    },
  },
];

// Shows all quotas of one virtual host. Without `vhost`, it shows those in use of all virtual hosts, fullest first.
export function Quotas({ vhost }: { vhost?: string }) {
  const { data, error } = useLive<Row[]>(vhost ? api("vhost-quotas", vhost) : "/api/vhost-quotas");
  const rows = data?.flatMap((each) =>
    Object.entries<Row>(each.quotas).map(([quota, use]): Row => ({ vhost: each.vhost, quota, ...use })),
  );
  return (
    <Panel title="Use of quotas">
      <Problem error={error} />
      <LocalTable
        name="quotas"
        rows={vhost ? rows : rows?.filter((row) => row.used || row.fill).sort((a, b) => b.fill - a.fill)}
        columns={QUOTA_COLUMNS.slice(vhost ? 1 : 0)}
        rowKey={(row) => `${row.vhost} ${row.quota}`}
      />
    </Panel>
  );
}

export const Limits = () => (
  <>
    <h1>Limits</h1>
    <Table kind="vhost" />
    <Quotas />
    <Table kind="user" />
  </>
);
