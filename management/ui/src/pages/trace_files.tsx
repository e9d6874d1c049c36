// Traces that nodes write to files.
import { api, type Call } from "../base/call";
import { bytes } from "../base/format";
import { getText } from "../base/http";
import type { Json, Row } from "../base/json";
import { useLive } from "../base/live";
import { Fold, Panel, Problem } from "../parts/bits";
import { ask, say } from "../parts/dialog";
import { download } from "../parts/export";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { firstVhost, useVhosts, VhostChoice } from "./queues";

const end = ({ node, vhost, name }: Row) =>
  ask({
    title: "End the trace?",
    text: `The file ${name}.log stays on ${node}.`,
    button: "End trace",
    call: { method: "DELETE", path: api("traces", "node", node, vhost, name) },
    done: `The trace ${name} has ended.`,
  });

const TRACES: Column[] = [
  { label: "Virtual host", field: "vhost" },
  { label: "Name", field: "name" },
  { label: "Pattern", field: "pattern" },
  { label: "Format", field: "format" },
  { label: "Payload limit", field: "max_payload_bytes", number: true },
  { label: "Node", field: "node" },
  {
    label: "Actions",
    field: "",
    show: (trace) => (
      <button type="button" class="quiet" onClick={() => end(trace)}>
        End…
      </button>
    ),
  },
];

const pathOf = ({ node, name }: Row) => api("trace-files", "node", node, name);

async function save(file: Row) {
  try {
    download(file.name, await getText(pathOf(file)), "text/plain");
  } catch (error) {
    say((error as Error).message, true);
  }
}

const remove = (file: Row) =>
  ask({
    title: "Delete the file?",
    text: `The file on ${file.node} contains ${bytes(file.size)}.`,
    button: "Delete file",
    name: file.name,
    call: { method: "DELETE", path: pathOf(file) },
    done: `The file ${file.name} was deleted.`,
  });

const FILES: Column[] = [
  { label: "File", field: "name" },
  { label: "Size", field: "size", number: true, format: bytes },
  { label: "Node", field: "node" },
  {
    label: "Actions",
    field: "",
    show: (file) => (
      <>
        <button type="button" class="quiet" onClick={() => save(file)}>
          Download
        </button>{" "}
        <button type="button" class="quiet" onClick={() => remove(file)}>
          Delete…
        </button>
      </>
    ),
  },
];

function AddTrace() {
  const vhosts = useVhosts();
  const form = useForm({ vhost: "", name: "", pattern: "#", format: "text", limit: "" });
  const { values } = form;
  const host = values.vhost || firstVhost(vhosts);
  const call = (): Call => {
    const body: { [name: string]: Json } = { format: values.format, pattern: values.pattern };
    if (values.limit) body.max_payload_bytes = Number(values.limit);
    return { method: "PUT", path: api("traces", host, values.name), body };
  };
  return (
    <Fold title="Trace to a file">
      <Action
        button="Start trace"
        call={call}
        done={`The trace has started. Messages are written to ${values.name}.log.`}
        then={form.reset}
      >
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="name" label="Name" required />
        <Text
          form={form}
          name="pattern"
          label="Pattern"
          required
          hint="#: all messages. publish.EXCHANGE: messages published to it. deliver.QUEUE: messages delivered from it"
        />
        <Choice form={form} name="format" label="Format" options={["text", "json"]} />
        <Text form={form} name="limit" label="Payload limit in bytes" type="number" hint="Empty: no limit" />
      </Action>
    </Fold>
  );
}

export function TraceFiles() {
  const traces = useLive<Row[]>("/api/traces");
  const files = useLive<Row[]>("/api/trace-files");
  return (
    <>
      <Panel title="Traces to files">
        <Problem error={traces.error} />
        <LocalTable
          name="traces"
          rows={traces.data}
          columns={TRACES}
          rowKey={(trace) => `${trace.node} ${trace.vhost} ${trace.name}`}
          empty={<p>No node writes a trace.</p>}
        />
      </Panel>
      <AddTrace />
      {(files.data?.length ?? 0) > 0 && (
        <Panel title="Files">
          <LocalTable
            name="trace files"
            rows={files.data}
            columns={FILES}
            rowKey={(file) => `${file.node} ${file.name}`}
          />
        </Panel>
      )}
    </>
  );
}
