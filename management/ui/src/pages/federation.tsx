// Federation links, with the upstreams, upstream sets and policies that define them.
import { useState } from "preact/hooks";
import { api, command, hidePasswords, type Call } from "../base/call";
import { count } from "../base/format";
import type { Json, Row } from "../base/json";
import { useLive } from "../base/live";
import { to, vhost } from "../base/route";
import { mayMakePolicies } from "../base/session";
import { Arguments, toObject, type Entry, type Suggestion } from "../parts/arguments";
import { Empty, EmptyOrUnknown, Fold, Panel, Problem, Values } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { FLOW_COLUMNS, LinkState } from "./links";
import { firstVhost, useVhosts, VhostChoice } from "./queues";

const UPSTREAM = "federation-upstream";
const SET = "federation-upstream-set";

function setParameter(component: string, host: string, name: string, value: Json): Call {
  return {
    method: "PUT",
    path: api("parameters", component, host, name),
    body: { value },
    command: command("warrenctl", "set_parameter", "-p", host, component, name, JSON.stringify(value)),
  };
}

function remove({ component, vhost: host, name }: Row) {
  ask({
    title: component === UPSTREAM ? "Delete the upstream?" : "Delete the set?",
    text: "Its links are deleted. The other cluster deletes the messages that wait for exchanges here.",
    button: component === UPSTREAM ? "Delete upstream" : "Delete set",
    name,
    call: {
      method: "DELETE",
      path: api("parameters", component, host, name),
      command: command("warrenctl", "clear_parameter", "-p", host, component, name),
    },
    done: `${name} was deleted.`,
  });
}

// ---- Links --------------------------------------------------------------------------------------

function restart(link: Row) {
  ask({
    title: "Restart the link?",
    text: `The link to ${link.upstream} connects again.`,
    button: "Restart link",
    isHarmless: true,
    call: {
      method: "DELETE",
      path: api("federation-links", "vhost", link.vhost, link.id, link.node, "restart"),
      command: command("warrenctl", "restart_federation_link", link.id),
    },
    done: "The link connects again.",
  });
}

const LINKS: Column[] = [
  { label: "Virtual host", field: "vhost" },
  { label: "Upstream", field: "upstream" },
  { label: "Queue", field: "queue" },
  { label: "Exchange", field: "exchange" },
  { label: "State", field: "status", show: (link) => <LinkState of={link.status} error={link.error} /> },
  ...FLOW_COLUMNS,
  { label: "Received", field: "forwarded", number: true, format: count },
  { label: "Waiting upstream", field: "upstream_messages", number: true, format: count },
  { label: "Last error", field: "error", hidden: true },
  { label: "Node", field: "node" },
  { label: "Last message", field: "last_message", hidden: true },
  { label: "URI", field: "uri", hidden: true },
];

const RESTART: Column = {
  label: "Actions",
  field: "",
  show: (link) =>
    link.node && (
      <button type="button" class="quiet" onClick={() => restart(link)}>
        Restart…
      </button>
    ),
};

function Links() {
  const path = vhost.value ? api("federation-links", vhost.value) : "/api/federation-links";
  const { data, error } = useLive<Row[]>(path);
  return (
    <Panel title="Links">
      <Problem error={error} />
      <LocalTable
        isMain
        name="federation links"
        rows={data}
        columns={mayMakePolicies.value ? [...LINKS, RESTART] : LINKS}
        rowKey={(link) => `${link.vhost} ${link.id}`}
        empty={
          <EmptyOrUnknown what="links">
            {" "}
            <Empty title="There are no links to other clusters.">
              {mayMakePolicies.value && "Add an upstream below, then federate exchanges or queues."}
            </Empty>
          </EmptyOrUnknown>
        }
      />
    </Panel>
  );
}

// ---- Upstreams and sets -------------------------------------------------------------------------

const DELETE: Column = {
  label: "Delete",
  field: "",
  show: (parameter) => (
    <button type="button" class="quiet" onClick={() => remove(parameter)}>
      Delete…
    </button>
  ),
};

const urisOf = ({ value }: Row): string => [value?.uri ?? []].flat().map(String).map(hidePasswords).join(" ");

const UPSTREAMS: Column[] = [
  { label: "Virtual host", field: "vhost" },
  { label: "Name", field: "name" },
  { label: "URI", field: "value.uri", show: (each) => <span class="name">{urisOf(each)}</span> },
  {
    label: "Settings",
    field: "value",
    show: ({ value }) => {
      const { uri: _, ...rest } = value ?? {};
      return <Values of={rest} />;
    },
  },
  DELETE,
];

const SETS: Column[] = [
  { label: "Virtual host", field: "vhost" },
  { label: "Name", field: "name" },
  {
    label: "Upstreams",
    field: "value",
    show: ({ value }) => (Array.isArray(value) ? value.map((each) => each?.upstream).join(", ") : "–"),
  },
  DELETE,
];

const SETTINGS: Suggestion[] = [
  { name: "prefetch-count", kind: "number", hint: "maximum number of unacked messages" },
  { name: "reconnect-delay", kind: "number", hint: "maximum number of seconds between attempts to connect" },
  { name: "ack-mode", kind: "text", hint: "on-confirm, on-publish or no-ack" },
  { name: "refused-queue", kind: "text", hint: "upstream queue for messages that are refused here" },
  { name: "delivery-limit", kind: "number", hint: "delivery limit of a queue of RabbitMQ; 0: none" },
  { name: "trust-user-id", kind: "yes/no", hint: "keep the property user-id" },
  { name: "exchange", kind: "text", hint: "the exchange in the upstream, if its name differs" },
  { name: "queue", kind: "text", hint: "the queue in the upstream, if its name differs" },
  { name: "max-hops", kind: "number", hint: "maximum number of links that a message passes" },
  {
    name: "expires",
    kind: "number",
    hint: "milliseconds without a connection until the upstream queue is deleted",
  },
  { name: "message-ttl", kind: "number", hint: "milliseconds until waiting messages expire" },
];

function AddUpstream() {
  const vhosts = useVhosts();
  const form = useForm({ vhost: "", name: "", uri: "amqp://", entries: [] as Entry[] });
  const { values } = form;
  const host = values.vhost || firstVhost(vhosts);
  const call = () => {
    const uris = values.uri.split(/\s+/).filter(Boolean);
    const uri: Json = uris.length === 1 ? uris[0]! : uris;
    return setParameter(UPSTREAM, host, values.name, { uri, ...toObject(values.entries) });
  };
  return (
    <Fold title="Add or replace an upstream">
      <Action button="Save upstream" call={call} done={`The upstream ${values.name} was saved.`}>
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="name" label="Name" required />
        <Text
          form={form}
          name="uri"
          label="URI"
          required
          hint="amqp://user:password@host. For several nodes of a cluster, separate the URIs by spaces"
        />
        <Arguments
          label="Settings"
          entries={values.entries}
          onChange={(entries) => form.set("entries", entries)}
          suggestions={SETTINGS}
        />
      </Action>
    </Fold>
  );
}

function AddSet({ upstreams }: { upstreams: Row[] }) {
  const vhosts = useVhosts();
  const form = useForm({ vhost: "", name: "" });
  const [members, setMembers] = useState<string[]>([]);
  const host = form.values.vhost || firstVhost(vhosts);
  const names = upstreams.filter((each) => each.vhost === host).map((each) => each.name as string);
  const call = () => {
    const chosen = members.filter((name) => names.includes(name));
    if (chosen.length === 0) throw new Error("Choose at least one upstream.");
    return setParameter(
      SET,
      host,
      form.values.name,
      chosen.map((upstream) => ({ upstream })),
    );
  };
  return (
    <Fold title="Add or replace a set of upstreams">
      <Action button="Save set" call={call} done={`The set ${form.values.name} was saved.`}>
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="name" label="Name" required />
        <fieldset>
          <legend>Upstreams</legend>
          {names.length === 0 && <p class="hint">This virtual host has no upstreams.</p>}
          {names.map((name) => (
            <label class="check" key={name}>
              <input
                type="checkbox"
                checked={members.includes(name)}
                onChange={(event) =>
                  setMembers(
                    event.currentTarget.checked
                      ? [...members, name]
                      : members.filter((each) => each !== name),
                  )
                }
              />
              <span class="name">{name}</span>
            </label>
          ))}
        </fieldset>
      </Action>
    </Fold>
  );
}

// ---- Policies that federate exchanges and queues ------------------------------------------------

function Federate({ upstreams, sets }: { upstreams: Row[]; sets: Row[] }) {
  const vhosts = useVhosts();
  const form = useForm({ vhost: "", name: "", pattern: "", target: "exchanges", source: "all" });
  const { values } = form;
  const host = values.vhost || firstVhost(vhosts);
  const inHost = (rows: Row[]) =>
    rows.filter((each) => each.vhost === host).map((each) => each.name as string);
  const sources: [string, string][] = [
    ["all", "all upstreams"],
    ...inHost(upstreams).map((name): [string, string] => [`upstream ${name}`, `the upstream ${name}`]),
    ...inHost(sets).map((name): [string, string] => [`set ${name}`, `the set ${name}`]),
  ];
  const call = (): Call => {
    const { source, target, name, pattern } = values;
    const definition: { [key: string]: Json } = source.startsWith("upstream ")
      ? { [UPSTREAM]: source.slice(9) }
      : { [SET]: source === "all" ? source : source.slice(4) };
    return {
      method: "PUT",
      path: api("policies", host, name),
      body: { pattern, "apply-to": target, definition },
      command: command(
        "warrenctl",
        "set_policy",
        "-p",
        host,
        "--apply-to",
        target,
        name,
        pattern,
        JSON.stringify(definition),
      ),
    };
  };
  return (
    <Fold title="Federate exchanges or queues">
      <Action
        button="Save policy"
        preview="Save the policy?"
        call={call}
        done={`The policy ${values.name} was saved.`}
      >
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Choice
          form={form}
          name="target"
          label="What"
          options={[
            ["exchanges", "exchanges: receive copies of messages"],
            ["queues", "queues: receive messages that upstream consumers do not take"],
          ]}
        />
        <Text form={form} name="pattern" label="Pattern" required hint="A regular expression for names" />
        <Choice form={form} name="source" label="From" options={sources} />
        <Text form={form} name="name" label="Name of the policy" required />
      </Action>
      <p class="hint">
        Only one policy applies to an exchange or queue. If <a href={to("policies")}>other policies</a> match
        it, too, this policy must contain their settings.
      </p>
    </Fold>
  );
}

function Parameters() {
  const at = (component: string) =>
    vhost.value ? api("parameters", component, vhost.value) : api("parameters", component);
  const upstreams = useLive<Row[]>(at(UPSTREAM));
  const sets = useLive<Row[]>(at(SET));
  const keyOf = (parameter: Row) => `${parameter.vhost} ${parameter.name}`;
  return (
    <>
      <Panel title="Upstreams">
        <Problem error={upstreams.error} />
        <LocalTable
          name="upstreams"
          rows={upstreams.data}
          columns={UPSTREAMS}
          rowKey={keyOf}
          empty={<p>An upstream is a cluster that messages come from. There is none yet.</p>}
        />
      </Panel>
      <AddUpstream />
      {(sets.data?.length ?? 0) > 0 && (
        <Panel title="Sets of upstreams">
          <LocalTable name="sets" rows={sets.data} columns={SETS} rowKey={keyOf} />
        </Panel>
      )}
      <AddSet upstreams={upstreams.data ?? []} />
      <Federate upstreams={upstreams.data ?? []} sets={sets.data ?? []} />
    </>
  );
}

export const Federation = () => (
  <>
    <h1>Federation</h1>
    <p class="lead">Exchanges and queues here receive messages from other clusters.</p>
    <Links />
    {/* URIs of upstreams contain passwords, so only users who may change upstreams see them. */}
    {mayMakePolicies.value && <Parameters />}
  </>
);
