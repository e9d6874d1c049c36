// Marks that declare a finding as intended for one object. The server then reports it as a note.
import { useState } from "preact/hooks";
import { api, command } from "../base/call";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { Panel, Problem } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";

const COMPONENT = "intended-finding";
const MARKED = "None. It is marked as intended: "; // The beginning of the next step of a marked finding.

// `name`: that of the parameter.
// The kinds that the server accepts; see cluster/parameters/intended_finding.h.
const MARKABLE = [
  "discarded_messages",
  "unfinished_work",
  "aging_messages",
  "failing_client",
  "ineffective_setting",
  "stuck_consumer",
  "requeue_loop",
  "no_consumer",
  "growing_queue",
  "unroutable_messages",
  "dead_link",
  "lagging_link",
];

function Unmark({ vhost, name, object }: { vhost: string; name: string; object: string }) {
  const unmark = () =>
    ask({
      title: "Remove the mark?",
      text: `The finding about ${object} can then be a warning again.`,
      button: "Remove mark",
      isHarmless: true,
      call: {
        method: "DELETE",
        path: api("parameters", COMPONENT, vhost, name),
        command: command("warrenctl", "clear_parameter", "-p", vhost, COMPONENT, name),
      },
      done: "The mark was removed.",
    });
  return (
    <button type="button" class="quiet" aria-label={`Remove mark of ${object}`} onClick={unmark}>
      Remove mark…
    </button>
  );
}

function Mark({ kind, objects, close }: { kind: string; objects: Row[]; close: () => void }) {
  const form = useForm({ index: "0", reason: "" });
  const { vhost, name } = objects[Number(form.values.index)]!;
  const { reason } = form.values;
  return (
    <Action
      button="Mark as intended"
      call={() => ({
        method: "PUT",
        path: api("parameters", COMPONENT, vhost, `${kind} ${name}`),
        body: { value: { kind, object: name, reason } },
        command: command("warrenctl", "mark_intended", "-p", vhost, kind, name, reason),
      })}
      done={`The finding about ${name} is marked as intended.`}
      then={close}
    >
      {objects.length > 1 && (
        <Choice
          form={form}
          name="index"
          label="Object"
          options={objects.map((each, i): [string, string] => [String(i), `${each.name} in ${each.vhost}`])}
        />
      )}
      <Text form={form} name="reason" label="Reason" required />
    </Action>
  );
}

// Requires the tag policymaker. Marks have no effect on critical findings, or outside virtual hosts.
export function Intention({ finding }: { finding: Row }) {
  // The form keeps its own list, because each update may change the order of the finding's objects.
  const [objects, setObjects] = useState<Row[]>();
  const { kind, vhost, name } = finding;
  if (finding.next_step.startsWith(MARKED))
    return <Unmark vhost={vhost} name={`${kind} ${name}`} object={name} />;
  const markable = [finding, ...(finding.others ?? [])].filter(
    (each) => MARKABLE.includes(kind) && each.vhost && each.name,
  );
  if (finding.severity !== "warning" || markable.length === 0) return null;
  return (
    <>
      <button
        type="button"
        class="quiet"
        aria-expanded={Boolean(objects)}
        onClick={() => setObjects(objects ? undefined : markable)}
      >
        This is intended…
      </button>
      {objects && <Mark kind={kind} objects={objects} close={() => setObjects(undefined)} />}
    </>
  );
}

const COLUMNS: Column[] = [
  { label: "Finding", field: "value.kind", show: ({ value }) => value.kind.replaceAll("_", " ") },
  { label: "Object", field: "value.object" },
  { label: "Virtual host", isMinor: true, field: "vhost" },
  { label: "Reason", field: "value.reason" },
  {
    label: "Remove",
    field: "",
    show: ({ vhost, name, value }) => <Unmark vhost={vhost} name={name} object={value.object} />,
  },
];

// Also lists the marks that have no finding at present.
export function Marks() {
  const { data, error } = useLive<Row[]>(api("parameters", COMPONENT));
  if (!data?.length) return <Problem error={error} />;
  return (
    <Panel title="Marked as intended">
      <LocalTable
        name="marks"
        rows={data}
        columns={COLUMNS}
        rowKey={(mark) => `${mark.vhost} ${mark.name}`}
      />
    </Panel>
  );
}
