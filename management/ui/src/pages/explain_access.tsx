// Asks the authentication backends about a user.
import { useState } from "preact/hooks";
import { command, type Call } from "../base/call";
import type { Row } from "../base/json";
import { Badge } from "../parts/bits";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { firstVhost, useVhosts } from "./queues";

const COLUMNS: Column[] = [
  { label: "Backend", field: "backend" },
  { label: "Question", field: "question" },
  {
    label: "Answer",
    field: "answer",
    show: ({ answer }) => <Badge tone={answer === "allowed" ? "good" : "bad"}>{answer}</Badge>,
  },
  { label: "Milliseconds", field: "milliseconds", number: true },
  { label: "Reason", field: "reason" },
];

export function ExplainAccess() {
  const vhosts = useVhosts();
  const form = useForm({ user: "", password: "", vhost: "", queue: "", exchange: "", key: "" });
  const [steps, setSteps] = useState<Row[]>();
  const vhost = form.values.vhost || firstVhost(vhosts);
  const call = (): Call => {
    const { user, password, queue, exchange, key } = form.values;
    const objects = Object.entries({ vhost, queue, exchange, key }).filter(([, value]) => value);
    const options = objects.flatMap(([name, value]) => [`--${name}`, value]);
    return {
      method: "POST",
      path: "/api/auth/explain",
      body: { user, ...(password ? { password } : {}), ...Object.fromEntries(objects) },
      command: command(
        "warrenctl",
        "explain_access",
        user,
        ...options,
        ...(password ? ["--password", "-"] : []),
      ),
    };
  };
  return (
    <>
      <Action<Row[]> button="Explain" call={call} then={setSteps}>
        <Text form={form} name="user" label="User" required />
        <Text
          form={form}
          name="password"
          label="Password or token"
          type="password"
          hint="Empty: only look the user up"
        />
        <Choice
          form={{ ...form, values: { ...form.values, vhost } }}
          name="vhost"
          label="Virtual host"
          options={vhosts.length ? vhosts : [vhost]}
        />
        <Text form={form} name="queue" label="Queue" />
        <Text form={form} name="exchange" label="Or exchange" />
        <Text form={form} name="key" label="Routing key" hint="For a topic exchange" />
      </Action>
      {steps && (
        <LocalTable
          name="answers"
          rows={steps}
          columns={COLUMNS}
          rowKey={(step) => `${step.backend} ${step.question}`}
        />
      )}
    </>
  );
}
