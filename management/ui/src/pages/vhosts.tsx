import { api, command, type Call } from "../base/call";
import { atLeast, count, plural } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { go, list, to } from "../base/route";
import { Badge, Facts, Fold, NotLoaded, Panel, Problem } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Action, Check, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { Balance } from "./balance";
import { Quotas, SetLimit } from "./limits";
import { Permissions } from "./users";

// Formats a sum over the queues of a virtual host. It lacks the queues that no reachable node leads.
function sumOf(vhost: Row, field: string): string {
  if (!vhost.unknown_queues) return count(vhost[field]);
  return `${atLeast(count(vhost[field]))} (without ${plural(vhost.unknown_queues, "queue")})`;
}

const COLUMNS: Column[] = [
  {
    label: "Name",
    field: "name",
    show: (vhost) => (
      <a class="name" href={to("vhosts", vhost.name)}>
        {vhost.name}
      </a>
    ),
  },
  { label: "Description", field: "description" },
  { label: "Default queue type", field: "default_queue_type" },
  { label: "Ready", field: "messages_ready", number: true, show: (vhost) => sumOf(vhost, "messages_ready") },
  {
    label: "Unacked",
    field: "messages_unacknowledged",
    number: true,
    show: (vhost) => sumOf(vhost, "messages_unacknowledged"),
  },
  { label: "Tracing", field: "tracing", hidden: true },
];

// Adds a virtual host, or changes the existing one `old`.
function PutVhost({ old }: { old?: Row }) {
  const tags = Array.isArray(old?.tags) ? old.tags.join() : "";
  const form = useForm({
    name: old?.name ?? "",
    description: old?.description ?? "",
    tags,
    type: "", // Sending the type that the API shows would detach the virtual host from the configuration.
    tracing: Boolean(old?.tracing),
  });
  const { values } = form;
  const call = (): Call => ({
    method: "PUT",
    path: api("vhosts", values.name),
    body: {
      description: values.description,
      tags: values.tags,
      ...(values.type ? { default_queue_type: values.type } : {}),
      tracing: values.tracing,
    },
    command: command(
      "warrenctl",
      "add_vhost",
      values.name,
      ...(values.description ? ["--description", values.description] : []),
      ...(values.tags ? ["--tags", values.tags] : []),
      ...(values.type ? ["--default-queue-type", values.type] : []),
    ),
  });
  return (
    <Action
      button={old ? "Change virtual host" : "Add virtual host"}
      call={call}
      done={`The virtual host ${values.name} was saved.`}
      then={() => !old && go(to("vhosts", values.name))}
    >
      {!old && <Text form={form} name="name" label="Name" required />}
      <Text form={form} name="description" label="Description" />
      <Text form={form} name="tags" label="Tags" hint="Separated by commas" />
      <Choice
        form={form}
        name="type"
        label="Default queue type"
        options={[
          ["", old ? `unchanged (${old.default_queue_type})` : "as configured"],
          "quorum",
          "classic",
          "stream",
        ]}
      />
      <Check form={form} name="tracing" label="Tracing" hint="Copies each message to amq.rabbitmq.trace" />
    </Action>
  );
}

export function Vhosts() {
  const { data, error } = useLive<Row[]>("/api/vhosts");
  return (
    <>
      <h1>Virtual hosts</h1>
      <Problem error={error} />
      <LocalTable isMain name="virtual hosts" rows={data} columns={COLUMNS} rowKey={(vhost) => vhost.name} />
      <Fold title="Add a virtual host">
        <PutVhost />
      </Fold>
    </>
  );
}

export function Vhost({ name }: { name: string }) {
  const { data: vhost, error } = useLive<Row>(api("vhosts", name));
  if (!vhost) return <NotLoaded name={name} error={error} />;
  const isProtected = Boolean(vhost.metadata?.protected_from_deletion ?? vhost.protected_from_deletion);
  const remove = () =>
    ask({
      title: "Delete the virtual host?",
      text: "All of its queues, messages, exchanges, permissions and policies will be gone.",
      button: "Delete virtual host",
      name,
      call: {
        method: "DELETE",
        path: api("vhosts", name),
        command: command("warrenctl", "delete_vhost", name),
      },
      done: `The virtual host ${name} was deleted.`,
      then: () => go("#/vhosts"),
    });
  const protect = () =>
    ask({
      title: isProtected ? "Remove the protection?" : "Protect the virtual host?",
      text: isProtected
        ? "After this, the virtual host can be deleted."
        : "The virtual host cannot be deleted until the protection is removed.",
      button: isProtected ? "Remove protection" : "Protect virtual host",
      isHarmless: true,
      call: {
        method: isProtected ? "DELETE" : "POST",
        path: api("vhosts", name, "deletion", "protection"),
        command: command(
          "warrenctl",
          isProtected ? "disable_vhost_deletion_protection" : "enable_vhost_deletion_protection",
          name,
        ),
      },
      done: isProtected ? `${name} can be deleted.` : `${name} is protected.`,
    });
  return (
    <>
      <header class="title">
        <p>
          <a href={to("vhosts")}>Virtual hosts</a>
        </p>
        <h1 class="name">{name}</h1>
        {isProtected && <Badge title="Cannot be deleted">protected</Badge>}
        <div class="buttons">
          <a class="button" href={list("queues", { vhost: name })}>
            Queues
          </a>
          <a class="button" href={list("topology", { vhost: name })}>
            Topology
          </a>
          <button type="button" onClick={protect}>
            {isProtected ? "Remove protection…" : "Protect…"}
          </button>
          <button type="button" class="danger" onClick={remove} disabled={isProtected}>
            Delete…
          </button>
        </div>
      </header>
      <Panel title="Virtual host">
        <Facts
          rows={[
            ["Description", vhost.description],
            ["Tags", Array.isArray(vhost.tags) ? vhost.tags.join(", ") : ""],
            ["Default queue type", vhost.default_queue_type],
            ["Tracing", vhost.tracing ? "yes" : "no"],
            ["Ready messages", sumOf(vhost, "messages_ready")],
            ["Unacked messages", sumOf(vhost, "messages_unacknowledged")],
          ]}
        />
      </Panel>
      <Balance vhost={name} />
      <Quotas vhost={name} />
      <Permissions vhost={name} />
      <Fold title="Limits">
        <SetLimit kind="vhost" name={name} />
      </Fold>
      <Fold title="Change">
        <PutVhost old={vhost} />
      </Fold>
    </>
  );
}
