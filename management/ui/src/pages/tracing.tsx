// Shows copies of all messages that clients publish or receive in a virtual host.
import { useState } from "preact/hooks";
import { api, command, type Call } from "../base/call";
import { get, send } from "../base/http";
import type { Row } from "../base/json";
import { refresh, useLive } from "../base/live";
import { Badge, Panel, Problem } from "../parts/bits";
import { say } from "../parts/dialog";
import { Script } from "../parts/script";
import { LocalTable, type Column } from "../parts/table";
import { Messages } from "./browse";
import { TraceFiles } from "./trace_files";

const QUEUE = "web-ui.trace";
const KEPT = 100;

// Starts tracing. The broker publishes copies of messages to an exchange, and a queue stores the latest ones.
// If the user forgets to stop tracing, the queue expires.
async function start(vhost: string) {
  await send({
    method: "PUT",
    path: api("queues", vhost, QUEUE),
    body: {
      durable: false,
      arguments: { "x-queue-type": "classic", "x-max-length": KEPT, "x-expires": 3_600_000 },
    },
  });
  await send({
    method: "POST",
    path: api("bindings", vhost, "e", "amq.rabbitmq.trace", "q", QUEUE),
    body: { routing_key: "#", arguments: {} },
  });
  await trace(vhost, true);
}

async function stop(vhost: string) {
  await trace(vhost, false);
  await send({ method: "DELETE", path: api("queues", vhost, QUEUE) }).catch(() => {}); // The queue may have expired.
}

// Enables or disables tracing. Also sends the description and the tags, because the server would reset them.
async function trace(vhost: string, tracing: boolean) {
  const { description, tags } = await get<Row>(api("vhosts", vhost));
  await send({
    method: "PUT",
    path: api("vhosts", vhost),
    body: { description, tags, tracing },
  });
}

const callOf = (vhost: string): Call => ({
  method: "PUT",
  path: api("vhosts", vhost),
  body: { tracing: true },
  command: command("warrenctl", "trace_on", "-p", vhost),
});

export function Tracing() {
  const { data, error } = useLive<Row[]>("/api/vhosts?columns=name,tracing");
  const [shown, setShown] = useState("");
  const [isBusy, setBusy] = useState(false);
  const change = async (vhost: string, isOn: boolean) => {
    setBusy(true);
    try {
      await (isOn ? start(vhost) : stop(vhost));
      setShown(isOn ? vhost : "");
      say(isOn ? `The messages of ${vhost} are copied.` : `The messages of ${vhost} are no longer copied.`);
    } catch (refusal) {
      say((refusal as Error).message, true);
    }
    setBusy(false);
    refresh();
  };
  const traced = (data ?? []).filter((vhost) => vhost.tracing).map((vhost) => vhost.name as string);
  const open = traced.includes(shown) ? shown : traced[0];
  const columns: Column[] = [
    { label: "Virtual host", field: "name" },
    {
      label: "Tracing",
      field: "tracing",
      show: ({ tracing }) => <Badge tone={tracing ? "warn" : "plain"}>{tracing ? "on" : "off"}</Badge>,
    },
    {
      label: "Actions",
      field: "",
      show: ({ name, tracing }) => (
        <>
          <button type="button" class="quiet" disabled={isBusy} onClick={() => change(name, !tracing)}>
            {tracing ? "Stop" : "Start"}
            <span class="unseen"> tracing {name}</span>
          </button>
          {tracing && name !== open && (
            <button type="button" class="quiet" onClick={() => setShown(name)}>
              Show
            </button>
          )}
        </>
      ),
    },
  ];
  return (
    <>
      <h1>Tracing</h1>
      <p class="lead">
        Tracing copies all messages that clients publish or receive in a virtual host. The last {KEPT} copies
        are kept. Tracing slows the virtual host down, so stop it when you no longer need it.
      </p>
      <Problem error={error} />
      <Panel title="Virtual hosts">
        <LocalTable name="virtual hosts" rows={data} columns={columns} rowKey={(vhost) => vhost.name} />
        <Script call={callOf(open ?? data?.[0]?.name ?? "/")} />
      </Panel>
      {open !== undefined && (
        <Panel title={`Messages in ${open}`}>
          <Messages key={open} vhost={open} queue={QUEUE} every={5} />
        </Panel>
      )}
      <TraceFiles />
    </>
  );
}
