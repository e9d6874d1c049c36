import { useEffect, useRef, useState } from "preact/hooks";
import { api, command, type Call } from "../base/call";
import { count } from "../base/format";
import { field, type Row } from "../base/json";
import { useLive } from "../base/live";
import { vhost } from "../base/route";
import { isAdministrator, mayMakePolicies } from "../base/session";
import { Arguments, POLICY_KEYS, toEntries, toObject } from "../parts/arguments";
import { ExchangeLink, Fold, openFold, Panel, Problem, QueueLink, Values } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { firstVhost, useVhosts, VhostChoice } from "./queues";

type Kind = "policies" | "operator-policies";

const TARGETS: [string, string][] = [
  ["all", "queues and exchanges"],
  ["queues", "queues"],
  ["classic_queues", "classic queues"],
  ["quorum_queues", "quorum queues"],
  ["streams", "streams"],
  ["exchanges", "exchanges"],
];

function remove(kind: Kind, policy: Row) {
  const word = kind === "policies" ? "clear_policy" : "clear_operator_policy";
  ask({
    title: "Delete the policy?",
    text: `The queues and exchanges that match ${policy.pattern} stop using this policy immediately.`,
    button: "Delete policy",
    name: policy.name,
    hasPreview: true,
    call: {
      method: "DELETE",
      path: api(kind, policy.vhost, policy.name),
      command: command("warrenctl", word, "-p", policy.vhost, policy.name),
    },
    done: `The policy ${policy.name} was deleted.`,
  });
}

const NAMED = 3;
const NAMED_MAX = 200;

// The queues and exchanges that use a policy. Of several policies that match, they use only one.
function Users({ queues, exchanges }: { queues: Row[]; exchanges: Row[] }) {
  const [limit, setLimit] = useState(NAMED);
  const total = queues.length + exchanges.length;
  if (total === 0) return <span class="hint">none</span>;
  return (
    <span class="objects">
      {queues.slice(0, limit).map(({ vhost: host, name }) => (
        <QueueLink key={name} vhost={host} name={name} />
      ))}
      {exchanges.slice(0, Math.max(0, limit - queues.length)).map(({ vhost: host, name }) => (
        <span key={name}>
          <small>exchange</small> <ExchangeLink vhost={host} name={name} />
        </span>
      ))}
      {total > limit && (
        <button type="button" class="quiet" onClick={() => setLimit(limit + NAMED_MAX)}>
          and {count(total - limit)} more
        </button>
      )}
    </span>
  );
}

// Loads the policies that the queues or exchanges use.
function useUsers(kind: "queues" | "exchanges", isNeeded: boolean): Row[] | undefined {
  const path = vhost.value ? api(kind, vhost.value) : api(kind);
  return useLive<Row[]>(isNeeded ? `${path}?columns=name,vhost,policy,operator_policy` : undefined, 30).data;
}

function useColumns(kind: Kind, hasRows: boolean): Column[] {
  const [queues, exchanges] = [useUsers("queues", hasRows), useUsers("exchanges", hasRows)];
  const key = kind === "policies" ? "policy" : "operator_policy";
  const using = (policy: Row, rows: Row[]) =>
    rows.filter((row) => row.vhost === policy.vhost && row[key] === policy.name);
  return [
    { label: "Virtual host", isMinor: true, field: "vhost" },
    { label: "Name", field: "name" },
    { label: "Pattern", field: "pattern" },
    { label: "Applies to", isMinor: true, field: "apply-to" },
    { label: "Definition", field: "definition", show: (policy) => <Values of={policy.definition} /> },
    { label: "Priority", isMinor: true, field: "priority", number: true },
    {
      label: "Used by",
      field: "used_by",
      isUnsorted: true,
      title: "Matching queues and exchanges, unless a policy with a higher priority matches them, too",
      show: (policy) =>
        queues && exchanges ? (
          <Users queues={using(policy, queues)} exchanges={using(policy, exchanges)} />
        ) : (
          "–"
        ),
    },
  ];
}

// Shows how many names of queues a pattern matches, while the user types it.
function Matches({ host, pattern }: { host: string; pattern: string }) {
  const filter = encodeURIComponent(`(?-i)${pattern}`); // Unlike policies, filters ignore the case by default.
  const { data } = useLive<Row>(
    pattern
      ? `${api("queues", host)}?page=1&page_size=5&columns=name&use_regex=true&name=${filter}`
      : undefined,
    30,
  );
  if (!pattern || !data) return null;
  const names = (data.items as Row[]).map((queue) => queue.name).join(", ");
  return (
    <p class="hint name" aria-live="polite">
      Matches {field(data, "filtered_count")} of {field(data, "total_count")} queues{names && `: ${names}`}
      {data.filtered_count > 5 && ", …"}
    </p>
  );
}

const titleOf = (kind: Kind) => `Add or replace ${kind === "policies" ? "a policy" : "an operator policy"}`;

// `old`: the policy that is edited.
function PolicyForm({ kind, old, onSaved }: { kind: Kind; old: Row | undefined; onSaved: () => void }) {
  const vhosts = useVhosts();
  const form = useForm({
    vhost: String(old?.vhost ?? ""),
    name: String(old?.name ?? ""),
    pattern: String(old?.pattern ?? ""),
    target: String(old?.["apply-to"] ?? "all"),
    priority: String(old?.priority ?? 0),
    entries: toEntries(old?.definition ?? {}),
  });
  const place = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (old) place.current!.querySelectorAll("input")[1]!.focus();
  }, []);
  const { values } = form;
  const host = values.vhost || firstVhost(vhosts);
  const call = (): Call => {
    const definition = toObject(values.entries);
    const word = kind === "policies" ? "set_policy" : "set_operator_policy";
    return {
      method: "PUT",
      path: api(kind, host, values.name),
      body: {
        pattern: values.pattern,
        "apply-to": values.target,
        priority: Number(values.priority),
        definition,
      },
      command: command(
        "warrenctl",
        word,
        "-p",
        host,
        "--priority",
        values.priority,
        "--apply-to",
        values.target,
        values.name,
        values.pattern,
        JSON.stringify(definition),
      ),
    };
  };
  return (
    <div ref={place} class="policy-form">
      <Action
        button="Save policy"
        preview="Save the policy?"
        call={call}
        done={`The policy ${values.name} was saved.`}
        then={onSaved}
      >
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="name" label="Name" required />
        <Text form={form} name="pattern" label="Pattern" required hint="A regular expression for names" />
        <Choice form={form} name="target" label="Applies to" options={TARGETS} />
        <Text
          form={form}
          name="priority"
          label="Priority"
          type="number"
          hint="Of several matching policies, the highest one applies"
        />
        <Arguments
          label="Definition"
          entries={values.entries}
          onChange={(entries) => form.set("entries", entries)}
          suggestions={POLICY_KEYS}
        />
      </Action>
      <Matches host={host} pattern={values.pattern} />
    </div>
  );
}

function Section({ kind, mayChange }: { kind: Kind; mayChange: boolean }) {
  const { data, error } = useLive<Row[]>(vhost.value ? api(kind, vhost.value) : `/api/${kind}`);
  const name = kind === "policies" ? "policies" : "operator policies";
  const [edited, setEdited] = useState<Row>();
  const [forms, setForms] = useState(0); // A new key gives the form new values.
  const fill = (policy?: Row) => (setEdited(policy), setForms(forms + 1));
  const columns = useColumns(kind, Boolean(data?.length));
  const buttons: Column = {
    label: "Actions",
    field: "",
    show: (policy) => (
      <>
        <button type="button" class="quiet" onClick={() => (fill(policy), openFold(titleOf(kind)))}>
          Edit
        </button>{" "}
        <button type="button" class="quiet" onClick={() => remove(kind, policy)}>
          Delete…
        </button>
      </>
    ),
  };
  return (
    <>
      <Panel title={kind === "policies" ? "User policies" : "Operator policies"}>
        <Problem error={error} />
        <LocalTable
          name={name}
          rows={data}
          columns={mayChange ? [...columns, buttons] : columns}
          rowKey={(policy) => `${policy.vhost} ${policy.name}`}
        />
      </Panel>
      {mayChange && (
        <Fold title={titleOf(kind)}>
          <PolicyForm key={forms} kind={kind} old={edited} onSaved={() => fill()} />
        </Fold>
      )}
    </>
  );
}

export const Policies = () => (
  <>
    <h1>Policies</h1>
    <Section kind="policies" mayChange={mayMakePolicies.value} />
    <Section kind="operator-policies" mayChange={isAdministrator.value} />
  </>
);
