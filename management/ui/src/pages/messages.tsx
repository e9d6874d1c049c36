// Forms that publish, get and move messages.
import { useState } from "preact/hooks";
import { api, command, type Call } from "../base/call";
import { bytes, count, plural } from "../base/format";
import type { Json, Row } from "../base/json";
import { Arguments, toObject, type Entry } from "../parts/arguments";
import { Facts, Fold } from "../parts/bits";
import { say } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { headerFacts } from "../parts/headers";
import { Payload } from "../parts/payload";
import { useNames } from "./queues";

const PROPERTIES = [
  "content_type",
  "correlation_id",
  "reply_to",
  "message_id",
  "type",
  "app_id",
  "expiration",
].map((name) => ({ name, kind: "text" as const, hint: name.replaceAll("_", " ") }));

export function Publish({
  vhost,
  exchange,
  routingKey = "",
}: {
  vhost: string;
  exchange: string;
  routingKey?: string;
}) {
  const form = useForm({
    key: routingKey,
    payload: "",
    encoding: "string",
    mode: "2",
    properties: [] as Entry[],
    headers: [] as Entry[],
  });
  const { values } = form;
  const call = (): Call => {
    const properties: { [name: string]: Json } = {
      ...toObject(values.properties),
      delivery_mode: Number(values.mode),
    };
    const headers = toObject(values.headers);
    if (Object.keys(headers).length > 0) properties.headers = headers;
    const name = exchange || "amq.default";
    return {
      method: "POST",
      path: api("exchanges", vhost, name, "publish"),
      body: {
        properties,
        routing_key: values.key,
        payload: values.payload,
        payload_encoding: values.encoding,
      },
      command: command(
        "rabbitmqadmin",
        "-V",
        vhost,
        "publish",
        `exchange=${name}`,
        `routing_key=${values.key}`,
        `payload=${values.payload}`,
        `payload_encoding=${values.encoding}`,
        `properties=${JSON.stringify(properties)}`,
      ),
    };
  };
  return (
    <Fold title="Publish a message">
      <Action<{ routed: boolean }>
        button="Publish message"
        call={call}
        then={(answer) =>
          answer.routed
            ? say("The message was published.")
            : say("The message was not routed: no binding matches it.", true)
        }
      >
        {exchange !== "" && <Text form={form} name="key" label="Routing key" />}
        <Choice
          form={form}
          name="mode"
          label="Delivery mode"
          options={[
            ["2", "persistent"],
            ["1", "transient"],
          ]}
        />
        <Choice
          form={form}
          name="encoding"
          label="Encoding"
          options={[
            ["string", "text"],
            ["base64", "Base64 of bytes"],
          ]}
        />
        <Text form={form} name="payload" label="Payload" lines={5} />
        <Arguments
          label="Headers"
          entries={values.headers}
          onChange={(headers) => form.set("headers", headers)}
        />
        <Arguments
          label="Properties"
          entries={values.properties}
          onChange={(properties) => form.set("properties", properties)}
          suggestions={PROPERTIES}
        />
      </Action>
    </Fold>
  );
}

function Message({ of, place, vhost }: { of: Row; place: number; vhost: string }) {
  return (
    <article class="message">
      <header>
        <b>Message {place}</b> {bytes(of.payload_bytes)}
        {of.redelivered && ", redelivered"}
      </header>
      <Facts
        rows={[
          ["Exchange", of.exchange || "(default exchange)"],
          ["Routing key", of.routing_key],
          ...headerFacts(Array.isArray(of.properties) ? {} : of.properties, vhost),
        ]}
      />
      <Payload text={of.payload} encoding={of.payload_encoding} />
    </article>
  );
}

const MODES: [string, string][] = [
  ["ack_requeue_true", "Return to the queue"],
  ["ack_requeue_false", "Remove from the queue"],
  ["reject_requeue_true", "Reject, return to the queue"],
  ["reject_requeue_false", "Reject: drop or dead-letter"],
];

export function GetMessages({ vhost, queue }: { vhost: string; queue: string }) {
  const form = useForm({ mode: "ack_requeue_true", number: "1", encoding: "auto" });
  const [messages, setMessages] = useState<Row[]>();
  const { values } = form;
  const call = (): Call => ({
    method: "POST",
    path: api("queues", vhost, queue, "get"),
    body: { count: Number(values.number), ackmode: values.mode, encoding: values.encoding, truncate: 50_000 },
    command: command(
      "rabbitmqadmin",
      "-V",
      vhost,
      "get",
      `queue=${queue}`,
      `count=${values.number}`,
      `ackmode=${values.mode}`,
    ),
  });
  return (
    <Fold title="Get messages">
      <Action<Row[]> button="Get messages" call={call} then={setMessages}>
        <Choice form={form} name="mode" label="Afterwards" options={MODES} />
        <Text form={form} name="number" label="Number of messages" type="number" />
        <Choice form={form} name="encoding" label="Encoding" options={["auto", "base64"]} />
      </Action>
      {values.mode.endsWith("true") && (
        <p class="hint">Messages return to the queue, but consumers see them as redelivered.</p>
      )}
      {messages?.length === 0 && <p class="hint">The queue is empty.</p>}
      {messages?.map((message, i) => (
        <Message key={i} of={message} place={i + 1} vhost={vhost} />
      ))}
    </Fold>
  );
}

export function MoveMessages({ vhost, queue }: { vhost: string; queue: string }) {
  const form = useForm({ destination: "", number: "1000" });
  const { values } = form;
  const names = useNames("queues", vhost, values.destination);
  const call = (): Call => ({
    method: "POST",
    path: api("queues", vhost, queue, "move"),
    body: { destination: values.destination, count: Number(values.number) },
    // No command moves messages, but a shovel moves all that the queue has now.
    command: command(
      "warrenctl",
      "set_parameter",
      "-p",
      vhost,
      "shovel",
      `move ${queue}`,
      JSON.stringify({
        "src-uri": `amqp:///${encodeURIComponent(vhost)}`,
        "src-queue": queue,
        "dest-uri": `amqp:///${encodeURIComponent(vhost)}`,
        "dest-queue": values.destination,
        "src-delete-after": "queue-length",
      }),
    ),
  });
  return (
    <Fold title="Move messages">
      <Action<{ moved: number; left: number; reason?: string }>
        button="Move messages"
        call={call}
        done={({ moved, left, reason }) =>
          `${plural(moved, "message")} moved, ${count(left)} left.${reason ? ` ${reason}` : ""}`
        }
      >
        <Text
          form={form}
          name="destination"
          label="To the queue"
          required
          suggestions={names.filter((name) => name !== queue)}
        />
        <Text form={form} name="number" label="At most" type="number" />
      </Action>
      <p class="hint">
        A message is removed from this queue after the other queue has confirmed it. If a node crashes in
        between, both queues may have a copy.
      </p>
    </Fold>
  );
}
