import { api, command, type Call } from "../base/call";
import { rate, short } from "../base/format";
import { OBJECT_RANGES, ratesOf, samplesOf } from "../base/history";
import type { Row } from "../base/json";
import { lackOfNodes, useLive } from "../base/live";
import { go, list, to } from "../base/route";
import { Arguments, toObject, type Entry } from "../parts/arguments";
import { Badge, ExchangeLink, Facts, Fold, NotLoaded, Panel, Problem, Values } from "../parts/bits";
import { Chart } from "../parts/chart";
import { ask } from "../parts/dialog";
import { Action, Check, Choice, Text, useForm } from "../parts/form";
import { ServerTable, type Column } from "../parts/table";
import { Bindings } from "./bindings";
import { Publish } from "./messages";
import { firstVhost, useVhosts, VhostChoice } from "./queues";
import { RoutingTest } from "./routing";

const Features = ({ exchange }: { exchange: Row }) => (
  <span class="badges">
    {!exchange.durable && <Badge title="Does not survive a restart">transient</Badge>}
    {exchange.auto_delete && <Badge title="Is deleted with its last binding">AD</Badge>}
    {exchange.internal && <Badge title="Clients cannot publish to it">internal</Badge>}
    {exchange.arguments?.["alternate-exchange"] && (
      <Badge title="Unroutable messages go to another exchange">AE</Badge>
    )}
  </span>
);

const COLUMNS: Column[] = [
  { label: "Virtual host", field: "vhost" },
  {
    label: "Name",
    field: "name",
    show: (exchange) => <ExchangeLink vhost={exchange.vhost} name={exchange.name} />,
  },
  { label: "Type", field: "type" },
  {
    label: "Features",
    isMinor: true,
    field: "arguments",
    needs: ["durable", "auto_delete", "internal"],
    show: (exchange) => <Features exchange={exchange} />,
  },
  { label: "Policy", isMinor: true, field: "policy" },
  {
    label: "In",
    field: "message_stats.publish_in_details.rate",
    number: true,
    format: rate,
    title: "Messages that are published here per second",
  },
  {
    label: "Out",
    field: "message_stats.publish_out_details.rate",
    number: true,
    format: rate,
    title: "Messages that queues get from here per second",
  },
  { label: "Created by", field: "user_who_performed_action", hidden: true },
];

function AddExchange() {
  const vhosts = useVhosts();
  const overview = useLive<Row>("/api/overview?columns=exchange_types", 30);
  const types: string[] = overview.data?.exchange_types?.map((type: Row) => type.name) ?? [
    "direct",
    "fanout",
    "headers",
    "topic",
  ];
  const form = useForm({
    vhost: "",
    name: "",
    type: "direct",
    durable: true,
    auto_delete: false,
    internal: false,
    entries: [] as Entry[],
  });
  const { values } = form;
  const host = values.vhost || firstVhost(vhosts);
  const call = (): Call => {
    const { type, durable, auto_delete, internal } = values;
    const given = toObject(values.entries);
    return {
      method: "PUT",
      path: api("exchanges", host, values.name),
      body: { type, durable, auto_delete, internal, arguments: given },
      command: command(
        "rabbitmqadmin",
        "-V",
        host,
        "declare",
        "exchange",
        `name=${values.name}`,
        `type=${type}`,
        `durable=${durable}`,
        `auto_delete=${auto_delete}`,
        `internal=${internal}`,
        `arguments=${JSON.stringify(given)}`,
      ),
    };
  };
  return (
    <Fold title="Add an exchange">
      <Action
        button="Add exchange"
        call={call}
        done={`The exchange ${values.name} exists.`}
        then={() => go(to("exchanges", host, values.name))}
      >
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="name" label="Name" required />
        <Choice form={form} name="type" label="Type" options={types} />
        <Check form={form} name="durable" label="Durable" />
        <Check form={form} name="auto_delete" label="Delete with its last binding" />
        <Check form={form} name="internal" label="Internal: clients cannot publish to it" />
        <Arguments
          label="Arguments"
          entries={values.entries}
          onChange={(entries) => form.set("entries", entries)}
          suggestions={[{ name: "alternate-exchange", kind: "text", hint: "where unroutable messages go" }]}
        />
      </Action>
    </Fold>
  );
}

export function Exchanges() {
  return (
    <>
      <h1>Exchanges</h1>
      <ServerTable
        name="exchanges"
        path={(host) => (host ? api("exchanges", host) : "/api/exchanges")}
        columns={COLUMNS}
        rowKey={(exchange) => `${exchange.vhost} ${exchange.name}`}
      />
      <AddExchange />
    </>
  );
}

export function Exchange({ vhost, name: given }: { vhost: string; name: string }) {
  const { data: exchange, error } = useLive<Row>(
    `${api("exchanges", vhost, given)}?${samplesOf(OBJECT_RANGES)}`,
  );
  if (!exchange) return <NotLoaded name={given} error={error} />;
  const name: string = exchange.name;
  const isBuiltIn = name === "" || name.startsWith("amq.");
  const remove = () =>
    ask({
      title: "Delete the exchange?",
      text: "Its bindings will be gone, and clients that publish to it will be refused.",
      button: "Delete exchange",
      name,
      call: {
        method: "DELETE",
        path: api("exchanges", vhost, name),
        command: command("rabbitmqadmin", "-V", vhost, "delete", "exchange", `name=${name}`),
      },
      done: `The exchange ${name} was deleted.`,
      then: () => go(to("exchanges")),
    });
  return (
    <>
      <header class="title">
        <p>
          <a href={to("exchanges")}>Exchanges</a> in <a href={list("exchanges", { vhost })}>{vhost}</a>
        </p>
        <h1 class="name">{name || "(default exchange)"}</h1>
        <Badge tone="accent">{exchange.type}</Badge>
        <div class="buttons">
          {!isBuiltIn && (
            <button type="button" class="danger" onClick={remove}>
              Delete…
            </button>
          )}
        </div>
      </header>
      <Problem error={error} />
      <div class="columns">
        <Panel>
          <Chart
            title="Messages per second"
            note={lackOfNodes()}
            lines={[
              {
                label: "published here",
                color: "--line-1",
                ...ratesOf(exchange, "message_stats.publish_in", OBJECT_RANGES, Boolean(lackOfNodes())),
              },
              {
                label: "sent to queues",
                color: "--line-2",
                ...ratesOf(exchange, "message_stats.publish_out", OBJECT_RANGES, Boolean(lackOfNodes())),
              },
            ]}
            format={short}
          />
        </Panel>
        <Panel title="Exchange">
          <Facts
            rows={[
              ["Type", exchange.type],
              ["Durable", exchange.durable ? "yes" : "no"],
              ["Deleted with its last binding", exchange.auto_delete ? "yes" : "no"],
              ["Internal", exchange.internal ? "yes" : "no"],
              ["Policy", exchange.policy],
              ["Arguments", <Values of={exchange.arguments} />],
            ]}
          />
        </Panel>
      </div>
      <Bindings vhost={vhost} exchange={name} />
      <RoutingTest vhost={vhost} exchange={name} />
      {!exchange.internal && <Publish vhost={vhost} exchange={name || "amq.default"} />}
    </>
  );
}
