import { api, command, type Call } from "../base/call";
import { count } from "../base/format";
import type { Json, Row } from "../base/json";
import { useLive } from "../base/live";
import { vhost } from "../base/route";
import { mayMakePolicies } from "../base/session";
import { Empty, EmptyOrUnknown, Fold, Problem } from "../parts/bits";
import { Arguments, toObject, type Entry, type Suggestion } from "../parts/arguments";
import { ask } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { FLOW_COLUMNS, LinkState } from "./links";
import { firstVhost, useVhosts, VhostChoice } from "./queues";

function End({ of, side }: { of: Row; side: "src" | "dest" }) {
  const queue = of[`${side}_queue`] ?? of[`${side}_address`];
  const exchange = of[`${side}_exchange`];
  return (
    <>
      <span class="name">{queue ?? (exchange ? `exchange ${exchange}` : "–")}</span>
      {of[`${side}_uri`] && <small class="name">{of[`${side}_uri`]}</small>}
    </>
  );
}

function restart(shovel: Row) {
  ask({
    title: "Restart the shovel?",
    text: `${shovel.name} connects again. Messages that are being moved can arrive twice.`,
    button: "Restart shovel",
    isHarmless: true,
    call: {
      method: "DELETE",
      path: api("shovels", "vhost", shovel.vhost, shovel.name, "restart"),
      command: command("warrenctl", "restart_shovel", "-p", shovel.vhost, shovel.name),
    },
    done: "The shovel connects again.",
  });
}

function pause(shovel: Row, isPaused: boolean) {
  ask({
    title: isPaused ? "Pause the shovel?" : "Resume the shovel?",
    text: isPaused ? "The shovel disconnects. Messages stay in the source." : "The shovel connects again.",
    button: isPaused ? "Pause shovel" : "Resume shovel",
    isHarmless: true,
    call: {
      method: "PUT",
      path: api("shovels", "vhost", shovel.vhost, shovel.name, "paused"),
      body: { value: isPaused },
      command: command(
        "warrenctl",
        isPaused ? "pause_shovel" : "resume_shovel",
        "-p",
        shovel.vhost,
        shovel.name,
      ),
    },
    done: isPaused ? "The shovel is paused." : "The shovel connects again.",
  });
}

function remove(shovel: Row) {
  ask({
    title: "Delete the shovel?",
    text: shovel.src_exchange_queue
      ? "The shovel stops. The messages of its source exchange that still wait for it are deleted."
      : "The shovel stops. Its queues and their messages stay.",
    button: "Delete shovel",
    name: shovel.name,
    call: {
      method: "DELETE",
      path: api("shovels", "vhost", shovel.vhost, shovel.name),
      command: command("warrenctl", "delete_shovel", "-p", shovel.vhost, shovel.name),
    },
    done: `The shovel ${shovel.name} was deleted.`,
  });
}

const COLUMNS: Column[] = [
  { label: "Virtual host", field: "vhost", hidden: true },
  {
    label: "Name",
    field: "name",
    show: (shovel) => (
      <>
        <span class="name">{shovel.name}</span>
        {shovel.vhost && <small class="name">in {shovel.vhost}</small>}
      </>
    ),
  },
  {
    label: "State",
    field: "state",
    show: (shovel) => (
      <LinkState of={shovel.blocked_status ?? shovel.state} error={shovel.reason ?? shovel.warning} />
    ),
  },
  { label: "From", isMinor: true, field: "src_queue", show: (shovel) => <End of={shovel} side="src" /> },
  { label: "To", isMinor: true, field: "dest_queue", show: (shovel) => <End of={shovel} side="dest" /> },
  ...FLOW_COLUMNS,
  { label: "Waiting", field: "src_messages", number: true, format: count },
  { label: "Moved", isMinor: true, field: "forwarded", number: true, format: count },
  { label: "Refused", field: "refused", number: true, format: count, hidden: true },
  { label: "Isolated", field: "isolated", number: true, format: count, hidden: true },
  { label: "Last error", field: "reason", hidden: true },
  { label: "Node", field: "node", hidden: true },
  { label: "Since", field: "timestamp", hidden: true },
  { label: "Type", field: "type", hidden: true },
];

const BUTTONS: Column = {
  label: "Actions",
  field: "",
  show: (shovel) =>
    shovel.type === "dynamic" && (
      <>
        <button type="button" class="quiet" onClick={() => restart(shovel)}>
          Restart…
        </button>{" "}
        <button type="button" class="quiet" onClick={() => pause(shovel, shovel.state !== "paused")}>
          {shovel.state === "paused" ? "Resume…" : "Pause…"}
        </button>{" "}
        <button type="button" class="quiet" onClick={() => remove(shovel)}>
          Delete…
        </button>
      </>
    ),
};

const SETTINGS: Suggestion[] = [
  { name: "src-exchange", kind: "text", hint: "instead of a source queue: the exchange to bind to" },
  { name: "src-exchange-key", kind: "text", hint: "routing key of this binding" },
  { name: "dest-exchange", kind: "text", hint: "instead of a destination queue: the exchange to publish to" },
  { name: "dest-exchange-key", kind: "text", hint: "routing key instead of the key of each message" },
  { name: "src-protocol", kind: "text", hint: "amqp10: the source queue is an address of AMQP 1.0" },
  { name: "dest-protocol", kind: "text", hint: "amqp10: the destination queue is an address of AMQP 1.0" },
  { name: "src-prefetch-count", kind: "number", hint: "maximum number of unacked messages" },
  { name: "ack-mode", kind: "text", hint: "on-confirm, on-publish or no-ack" },
  { name: "reconnect-delay", kind: "number", hint: "seconds between attempts to connect" },
  { name: "dest-add-forward-headers", kind: "yes/no", hint: "add the header x-shovelled" },
  { name: "refused-queue", kind: "text", hint: "queue at the source for messages that are refused" },
  { name: "src-delivery-limit", kind: "number", hint: "delivery limit of a queue of RabbitMQ; 0: none" },
];

function AddShovel() {
  const vhosts = useVhosts();
  const form = useForm({
    vhost: "",
    name: "",
    from: "amqp://",
    source: "",
    to: "amqp://",
    target: "",
    end: "never",
    rate: "",
    entries: [] as Entry[],
  });
  const { values } = form;
  const host = values.vhost || firstVhost(vhosts);
  // For a shovel, a URI without a virtual host means "/".
  const inVhost = (uri: string) =>
    uri === "amqp://" && host !== "/" ? `amqp:///${encodeURIComponent(host)}` : uri;
  const call = (): Call => {
    const value: { [key: string]: Json } = {
      "src-uri": inVhost(values.from),
      "dest-uri": inVhost(values.to),
      "src-delete-after": values.end,
      ...toObject(values.entries),
    };
    if (values.source)
      value[value["src-protocol"] === "amqp10" ? "src-address" : "src-queue"] = values.source;
    if (values.target)
      value[value["dest-protocol"] === "amqp10" ? "dest-address" : "dest-queue"] = values.target;
    if (values.rate) value["rate-limit"] = Number(values.rate);
    return {
      method: "PUT",
      path: api("parameters", "shovel", host, values.name),
      body: { value },
      command: command(
        "warrenctl",
        "set_parameter",
        "-p",
        host,
        "shovel",
        values.name,
        JSON.stringify(value),
      ),
    };
  };
  const has = (setting: string) => values.entries.some((entry) => entry.name === setting);
  return (
    <Fold title="Add a shovel">
      <Action button="Add shovel" call={call} done={`The shovel ${values.name} was added.`}>
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="name" label="Name" required hint="Replaces a shovel of this name" />
        <Choice
          form={form}
          name="end"
          label="Ends"
          options={[
            ["never", "never"],
            ["queue-length", "after moving the messages that are in the queue now"],
          ]}
        />
        <Text form={form} name="rate" label="Messages per second" type="number" hint="Empty: no limit" />
        <div class="break" />
        <Text form={form} name="from" label="From the broker" required hint="amqp:// is this vhost" />
        <Text form={form} name="source" label="From the queue" required={!has("src-exchange")} />
        <Text form={form} name="to" label="To the broker" required hint="amqp://user:password@host" />
        <Text
          form={form}
          name="target"
          label="To the queue"
          required={!has("dest-exchange")}
          hint="Is declared if it does not exist"
        />
        <Arguments
          label="Other settings"
          entries={values.entries}
          onChange={(entries) => form.set("entries", entries)}
          suggestions={SETTINGS}
        />
      </Action>
    </Fold>
  );
}

export function Shovels() {
  const { data, error } = useLive<Row[]>(vhost.value ? api("shovels", vhost.value) : "/api/shovels");
  return (
    <>
      <h1>Shovels</h1>
      <p class="lead">A shovel moves messages from one queue to another, also between clusters.</p>
      <Problem error={error} />
      <LocalTable
        isMain
        name="shovels"
        rows={data}
        columns={mayMakePolicies.value ? [...COLUMNS, BUTTONS] : COLUMNS}
        rowKey={(shovel) => `${shovel.vhost} ${shovel.name} ${shovel.worker} ${shovel.node}`}
        empty={
          <EmptyOrUnknown what="shovels">
            <Empty title="There are no shovels." />
          </EmptyOrUnknown>
        }
      />
      {mayMakePolicies.value && <AddShovel />}
    </>
  );
}
