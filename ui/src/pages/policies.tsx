import { api, command, type Call } from "../base/call";
import { field, type Row } from "../base/json";
import { useLive } from "../base/live";
import { vhost } from "../base/route";
import { isAdministrator, mayMakePolicies } from "../base/session";
import { Arguments, POLICY_KEYS, toObject, type Entry } from "../parts/arguments";
import { Fold, Panel, Problem, Values } from "../parts/bits";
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
    call: {
      method: "DELETE",
      path: api(kind, policy.vhost, policy.name),
      command: command("warrenctl", word, "-p", policy.vhost, policy.name),
    },
    done: `The policy ${policy.name} was deleted.`,
  });
}

function columns(kind: Kind, mayChange: boolean): Column[] {
  const all: Column[] = [
    { label: "Virtual host", field: "vhost" },
    { label: "Name", field: "name" },
    { label: "Pattern", field: "pattern" },
    { label: "Applies to", field: "apply-to" },
    { label: "Definition", field: "definition", show: (policy) => <Values of={policy.definition} /> },
    { label: "Priority", field: "priority", number: true },
  ];
  if (mayChange) {
    all.push({
      label: "Delete",
      field: "",
      show: (policy) => (
        <button type="button" class="quiet" onClick={() => remove(kind, policy)}>
          Delete…
        </button>
      ),
    });
  }
  return all;
}

// Shows how many queues a pattern matches, before the policy is saved.
function Preview({ host, pattern }: { host: string; pattern: string }) {
  const { data } = useLive<Row>(
    pattern
      ? `${api("queues", host)}?page=1&page_size=5&columns=name&use_regex=true&name=${encodeURIComponent(pattern)}`
      : undefined,
    30,
  );
  if (!pattern || !data) return null;
  const names = (data.items as Row[]).map((queue) => queue.name).join(", ");
  return (
    <p class="hint" aria-live="polite">
      Matches {field(data, "filtered_count")} of {field(data, "total_count")} queues{names && `: ${names}`}
      {data.filtered_count > 5 && ", …"}
    </p>
  );
}

function AddPolicy({ kind }: { kind: Kind }) {
  const vhosts = useVhosts();
  const form = useForm({
    vhost: "",
    name: "",
    pattern: "",
    target: "all",
    priority: "0",
    entries: [] as Entry[],
  });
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
    <Fold title={kind === "policies" ? "Add or replace a policy" : "Add or replace an operator policy"}>
      <Action button="Save policy" call={call} done={`The policy ${values.name} was saved.`}>
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="name" label="Name" required />
        <Text form={form} name="pattern" label="Pattern" required hint="A regular expression for names" />
        <Choice form={form} name="target" label="Applies to" options={TARGETS} />
        <Text
          form={form}
          name="priority"
          label="Priority"
          type="number"
          hint="If several policies match, the one with the highest priority applies"
        />
        <Arguments
          label="Definition"
          entries={values.entries}
          onChange={(entries) => form.set("entries", entries)}
          suggestions={POLICY_KEYS}
        />
      </Action>
      <Preview host={host} pattern={values.pattern} />
    </Fold>
  );
}

function Section({ kind, mayChange }: { kind: Kind; mayChange: boolean }) {
  const { data, error } = useLive<Row[]>(vhost.value ? api(kind, vhost.value) : `/api/${kind}`);
  const name = kind === "policies" ? "policies" : "operator policies";
  return (
    <>
      <Panel title={kind === "policies" ? "User policies" : "Operator policies"}>
        <Problem error={error} />
        <LocalTable
          name={name}
          rows={data}
          columns={columns(kind, mayChange)}
          rowKey={(policy) => `${policy.vhost} ${policy.name}`}
        />
      </Panel>
      {mayChange && <AddPolicy kind={kind} />}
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
