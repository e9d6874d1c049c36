// Shows the queues that a message would reach, with a picture of the bindings.
import { useState } from "preact/hooks";
import { api, command, type Call } from "../base/call";
import { count, plural } from "../base/format";
import { findReachable, type Vertex } from "../base/graph";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { Arguments, toObject, type Entry } from "../parts/arguments";
import { Fold, QueueLink } from "../parts/bits";
import { Action, Text, useForm } from "../parts/form";
import { Picture } from "../parts/graph";

function Test({ vhost, exchange }: { vhost: string; exchange: string }) {
  const form = useForm({ key: "", headers: [] as Entry[] });
  const [answer, setAnswer] = useState<Row>();
  const { data } = useLive<Row[]>(exchange ? api("bindings", vhost) : undefined, 30);
  const graph = data && findReachable(exchange, data);
  const { key, headers } = form.values;
  const call = (): Call => ({
    method: "POST",
    path: api("exchanges", vhost, exchange || "amq.default", "route"),
    body: { routing_key: key, headers: toObject(headers) },
    command: command("warrenctl", "trace_route", "-p", vhost, exchange, key),
  });
  const queues: string[] = answer?.queues ?? [];
  const describe = ({ kind, name }: Vertex) =>
    kind === "queue" && queues.includes(name)
      ? { lines: ["gets the message"], tone: "reached" }
      : { lines: [kind] };
  return (
    <>
      <Action<Row> button="Find queues" call={call} then={setAnswer}>
        <Text form={form} name="key" label="Routing key" />
        <Arguments label="Headers" entries={headers} onChange={(next) => form.set("headers", next)} />
      </Action>
      {answer && (
        <div role="status">
          <p>
            {queues.length === 0
              ? "No queue: the message would be dropped, or returned if it is mandatory."
              : `The message would reach ${plural(queues.length, "queue")}:`}
          </p>
          <ul>
            {queues.slice(0, 100).map((name) => (
              <li key={name}>
                <QueueLink vhost={vhost} name={name} />
              </li>
            ))}
          </ul>
          {answer.delaying_in?.length > 0 && (
            <p>The message would first be delayed in the exchange {answer.delaying_in.join(", ")}.</p>
          )}
        </div>
      )}
      {graph && graph.edges.length > 0 && (
        <Picture graph={graph} vhost={vhost} label="Bindings as a picture" describe={describe} />
      )}
      {graph && graph.hidden > 0 && (
        <p class="hint">{count(graph.hidden)} more exchanges and queues are not shown.</p>
      )}
    </>
  );
}

export const RoutingTest = (props: { vhost: string; exchange: string }) => (
  <Fold title="Where would a message go?">
    <Test {...props} />
  </Fold>
);
