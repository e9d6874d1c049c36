// Searches all queues of a virtual host for a message.
import { useState } from "preact/hooks";
import { api, command, type Call } from "../base/call";
import { count, plural } from "../base/format";
import type { Row } from "../base/json";
import { format } from "../base/route";
import { Badge, Panel, QueueLink } from "../parts/bits";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { Balance, Losses } from "./balance";
import { firstVhost, useVhosts, VhostChoice } from "./queues";

const NAMED_MAX = 10;

const columnsOf = (vhost: string): Column[] => [
  { label: "Queue", field: "queue", show: (match) => <QueueLink vhost={vhost} name={match.queue} /> },
  {
    label: "State",
    field: "state",
    show: ({ state }) => <Badge tone={state === "unacked" ? "warn" : "plain"}>{state}</Badge>,
  },
  { label: "Position", field: "position", number: true, format: count },
  { label: "Message id", isMinor: true, field: "message_id" },
  { label: "Routing key", isMinor: true, field: "routing_key" },
  {
    label: "Show",
    field: "",
    show: ({ queue, state, position }) =>
      state === "ready" && (
        <a href={format(["queues", vhost, queue], { open: "Browse messages", first: position })}>Show</a>
      ),
  },
];

function Matches({ vhost, answer }: { vhost: string; answer: Row }) {
  const unsearched: string[] = answer.unsearched;
  const more = unsearched.length - NAMED_MAX;
  return (
    <Panel title="Matches">
      <LocalTable
        name="matches"
        rows={answer.matches}
        columns={columnsOf(vhost)}
        rowKey={(match) => String(answer.matches.indexOf(match))}
        empty={
          <p>{answer.is_complete ? "No queue contains such a message." : "No such message was found."}</p>
        }
      />
      <p class={answer.is_complete ? "hint" : "lacking name"} role="status">
        {plural(answer.scanned, "message")} searched.
        {!answer.is_complete && " The search is incomplete, so there may be other matches."}
        {unsearched.length > 0 &&
          ` Not searched to the end: ${unsearched.slice(0, NAMED_MAX).join(", ")}${more > 0 ? ` and ${count(more)} more` : ""}.`}
      </p>
    </Panel>
  );
}

function MatchingLosses({ vhost, answer }: { vhost: string; answer: Row }) {
  if (answer.losses.length === 0 && !answer.are_losses_a_sample) return null;
  return (
    <Panel title="Matches among the latest losses">
      <Losses name="matching losses" vhost={vhost} of={answer.losses} />
      {answer.are_losses_a_sample && (
        <p class="lacking">Only a sample of the losses is known by name, so there may be other matches.</p>
      )}
    </Panel>
  );
}

export function FindMessage() {
  const vhosts = useVhosts();
  const form = useForm({ vhost: "", by: "id", header: "", value: "" });
  const [result, setResult] = useState<{ vhost: string; answer: Row }>();
  const { by, header, value } = form.values;
  const host = form.values.vhost || firstVhost(vhosts);
  const call = (): Call => {
    const wanted = Object.entries(by === "id" ? { id: value } : { header, value });
    const query = wanted.map(([name, text]) => `${name}=${encodeURIComponent(text)}`).join("&");
    return {
      method: "GET",
      path: `${api("vhosts", host, "find-message")}?${query}`,
      command: command(
        "warrenctl",
        "find_message",
        "-p",
        host,
        ...wanted.flatMap(([name, text]) => [`--${name}`, text]),
      ),
    };
  };
  return (
    <>
      <h1>Find a message</h1>
      <p class="lead">
        Searches the queues of a virtual host that you may read, and for an id also the latest losses. No
        message is delivered or changed.
      </p>
      <Panel>
        <Action<Row> button="Find message" call={call} then={(answer) => setResult({ vhost: host, answer })}>
          <VhostChoice form={form} vhosts={vhosts} selected={host} />
          <Choice
            form={form}
            name="by"
            label="Search by"
            options={[
              ["id", "message id"],
              ["header", "header"],
            ]}
          />
          {by === "header" && <Text form={form} name="header" label="Name of the header" required />}
          <Text form={form} name="value" label={by === "id" ? "Message id" : "Value"} required />
        </Action>
      </Panel>
      {result && <Matches {...result} />}
      {result && <MatchingLosses {...result} />}
      {vhosts.includes(host) && <Balance key={host} vhost={host} />}
    </>
  );
}
