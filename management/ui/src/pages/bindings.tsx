import { api, command, type Call } from "../base/call";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { Arguments, toObject, type Entry } from "../parts/arguments";
import { ExchangeLink, Panel, Problem, QueueLink, Values } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { useNames } from "./queues";

// The object whose bindings are shown: a queue or an exchange.
interface Owner {
  vhost: string;
  queue?: string;
  exchange?: string;
}

function unbind(binding: Row) {
  const { vhost, source, destination, destination_type: type, properties_key: key } = binding;
  ask({
    title: "Remove the binding?",
    text: `${source} will no longer send messages with the key "${binding.routing_key}" to ${destination}.`,
    button: "Remove binding",
    call: {
      method: "DELETE",
      path: api("bindings", vhost, "e", source, type === "queue" ? "q" : "e", destination, key),
      command: command(
        "rabbitmqadmin",
        "-V",
        vhost,
        "delete",
        "binding",
        `source=${source}`,
        `destination_type=${type}`,
        `destination=${destination}`,
        `properties_key=${key}`,
      ),
    },
    done: "The binding was removed.",
  });
}

function columns(hidden: "source" | "destination"): Column[] {
  const all: (Column & { id?: string })[] = [
    {
      id: "source",
      label: "From",
      field: "source",
      show: (b) => <ExchangeLink vhost={b.vhost} name={b.source} />,
    },
    { label: "Routing key", field: "routing_key" },
    {
      id: "destination",
      label: "To",
      field: "destination",
      show: (b) =>
        b.destination_type === "queue" ? (
          <QueueLink vhost={b.vhost} name={b.destination} />
        ) : (
          <>
            <ExchangeLink vhost={b.vhost} name={b.destination} /> (exchange)
          </>
        ),
    },
    { label: "Arguments", isMinor: true, field: "arguments", show: (b) => <Values of={b.arguments} /> },
    {
      label: "Remove",
      field: "",
      show: (b) =>
        b.source !== "" && (
          <button
            type="button"
            class="quiet"
            onClick={() => unbind(b)}
            aria-label={`Remove the binding ${b.source} to ${b.destination}`}
          >
            Remove
          </button>
        ),
    },
  ];
  return all.filter((column) => column.id !== hidden);
}

const keyOf = (b: Row) => `${b.source} ${b.destination_type} ${b.destination} ${b.properties_key}`;

function Bind({ vhost, queue, exchange }: Owner) {
  const form = useForm({ other: "", kind: "q", key: "", entries: [] as Entry[] });
  const { values } = form;
  const [source, kind, destination] =
    queue === undefined ? [exchange!, values.kind, values.other] : [values.other, "q", queue];
  const call = (): Call => {
    const given = toObject(values.entries);
    return {
      method: "POST",
      path: api("bindings", vhost, "e", source, kind, destination),
      body: { routing_key: values.key, arguments: given },
      command: command(
        "rabbitmqadmin",
        "-V",
        vhost,
        "declare",
        "binding",
        `source=${source}`,
        `destination_type=${kind === "q" ? "queue" : "exchange"}`,
        `destination=${destination}`,
        `routing_key=${values.key}`,
        `arguments=${JSON.stringify(given)}`,
      ),
    };
  };
  const isToQueue = queue === undefined && values.kind === "q";
  const names = useNames(isToQueue ? "queues" : "exchanges", vhost, values.other);
  return (
    <Action button="Add binding" call={call} done="The binding exists." then={form.reset}>
      {queue === undefined && (
        <Choice
          form={form}
          name="kind"
          label="To a"
          options={[
            ["q", "queue"],
            ["e", "exchange"],
          ]}
        />
      )}
      <Text
        form={form}
        name="other"
        label={queue === undefined ? "Name" : "From the exchange"}
        required
        suggestions={names}
      />
      <Text form={form} name="key" label="Routing key" />
      <Arguments
        label="Arguments"
        entries={values.entries}
        onChange={(entries) => form.set("entries", entries)}
      />
    </Action>
  );
}

export function Bindings({ vhost, queue, exchange }: Owner) {
  const name = exchange || "amq.default";
  const from = useLive<Row[]>(
    queue === undefined
      ? api("exchanges", vhost, name, "bindings", "source")
      : api("queues", vhost, queue, "bindings"),
  );
  const into = useLive<Row[]>(
    queue === undefined && exchange ? api("exchanges", vhost, name, "bindings", "destination") : undefined,
  );
  const isFixed = queue === undefined && !exchange;
  return (
    <Panel title="Bindings">
      <Problem error={from.error} />
      <LocalTable
        name="bindings"
        rows={from.data}
        columns={columns(queue === undefined ? "source" : "destination")}
        rowKey={keyOf}
        empty={
          <p>
            {queue === undefined
              ? "This exchange has no bindings. It drops messages unless it has an alternate exchange."
              : "No exchange sends messages here."}
          </p>
        }
      />
      {into.data && into.data.length > 0 && (
        <>
          <h3>Receives from</h3>
          <LocalTable
            name="incoming bindings"
            rows={into.data}
            columns={columns("destination")}
            rowKey={keyOf}
          />
        </>
      )}
      {isFixed ? (
        <p class="hint">
          The default exchange sends a message to the queue whose name is the message's routing key.
        </p>
      ) : (
        <details class="inside">
          <summary>Add a binding</summary>
          <Bind vhost={vhost} queue={queue} exchange={exchange} />
        </details>
      )}
    </Panel>
  );
}
