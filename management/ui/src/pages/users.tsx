import { useState } from "preact/hooks";
import { api, command, type Call } from "../base/call";
import type { Json, Row } from "../base/json";
import { useLive } from "../base/live";
import { go, to } from "../base/route";
import { Badge, Fold, NotLoaded, Panel, Problem } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Action, Choice, Text, useForm } from "../parts/form";
import { LocalTable, type Column } from "../parts/table";
import { firstVhost, useVhosts, VhostChoice } from "./queues";
import { ExplainAccess } from "./explain_access";
import { SetLimit } from "./limits";

export const tagsOf = (user: Row): string[] =>
  Array.isArray(user.tags)
    ? user.tags
    : String(user.tags ?? "")
        .split(",")
        .filter(Boolean);

const TAGS: [tag: string, hint: string][] = [
  ["administrator", "everything"],
  ["monitoring", "sees all connections, queues and nodes"],
  ["policymaker", "sets policies in its virtual hosts"],
  ["management", "uses this UI in its virtual hosts"],
];

function TagChoice({ tags, onChange }: { tags: string[]; onChange: (tags: string[]) => void }) {
  return (
    <fieldset>
      <legend>Tags</legend>
      {TAGS.map(([tag, hint]) => (
        <label class="check" key={tag}>
          <input
            type="checkbox"
            checked={tags.includes(tag)}
            onChange={(event) =>
              onChange(event.currentTarget.checked ? [...tags, tag] : tags.filter((each) => each !== tag))
            }
          />
          <span>{tag}</span>
          <small>{hint}</small>
        </label>
      ))}
    </fieldset>
  );
}

// Adds a user, or changes the existing user `old`.
function PutUser({ old }: { old?: Row }) {
  const name: string | undefined = old?.name;
  const form = useForm({ name: name ?? "", password: "", again: "" });
  const [tags, setTags] = useState(old ? tagsOf(old) : []);
  const { values } = form;
  const call = (): Call => {
    if (values.password !== values.again) throw new Error("The passwords differ.");
    // A request without a password would delete the user's password.
    const secret: { [name: string]: Json } =
      old && !values.password
        ? { password_hash: old.password_hash, hashing_algorithm: old.hashing_algorithm }
        : { password: values.password };
    const body = { tags: tags.join(), ...secret };
    return {
      method: "PUT",
      path: api("users", values.name),
      body,
      command: [
        ...(values.password
          ? [command("warrenctl", name ? "change_password" : "add_user", values.name)]
          : []),
        command("warrenctl", "set_user_tags", values.name, ...tags),
      ].join(" && "),
    };
  };
  return (
    <Action
      button={name ? "Change user" : "Add user"}
      call={call}
      done={`The user ${values.name} was saved.`}
      then={() => !name && go(to("users", values.name))}
    >
      {!name && <Text form={form} name="name" label="Name" required />}
      <Text
        form={form}
        name="password"
        label="Password"
        type="password"
        required={!name}
        hint={name && "Empty: unchanged"}
      />
      <Text form={form} name="again" label="Password again" type="password" required={!name} />
      <TagChoice tags={tags} onChange={setTags} />
    </Action>
  );
}

const COLUMNS: Column[] = [
  {
    label: "Name",
    field: "name",
    show: (user) => (
      <a class="name" href={to("users", user.name)}>
        {user.name}
      </a>
    ),
  },
  {
    label: "Tags",
    field: "tags",
    show: (user) => (
      <span class="badges">
        {tagsOf(user).map((tag) => (
          <Badge key={tag}>{tag}</Badge>
        ))}
      </span>
    ),
  },
  {
    label: "Virtual hosts",
    field: "vhosts",
    show: ({ vhosts }) =>
      vhosts.length > 0 ? (
        vhosts.join(", ")
      ) : (
        <Badge tone="warn" title="This user cannot use any virtual host">
          no permissions
        </Badge>
      ),
  },
];

export function Users() {
  const { data, error } = useLive<Row[]>("/api/users");
  const permissions = useLive<Row[]>("/api/permissions");
  const rows = data?.map((user) => ({
    ...user,
    vhosts: (permissions.data ?? []).filter((each) => each.user === user.name).map((each) => each.vhost),
  }));
  return (
    <>
      <h1>Users</h1>
      <Problem error={error} />
      <LocalTable
        isMain
        name="users"
        rows={permissions.data && rows}
        columns={COLUMNS}
        rowKey={(user) => user.name}
      />
      <Fold title="Add a user">
        <PutUser />
      </Fold>
      <Fold title="Explain access">
        <ExplainAccess />
      </Fold>
    </>
  );
}

const patternText = (pattern: unknown) => (pattern === "" ? "nothing" : String(pattern));

function clear(permission: Row) {
  const { user, vhost } = permission;
  ask({
    title: "Remove the permissions?",
    text: `${user} will not be able to use the virtual host ${vhost}.`,
    button: "Remove permissions",
    call: {
      method: "DELETE",
      path: api("permissions", vhost, user),
      command: command("warrenctl", "clear_permissions", "-p", vhost, user),
    },
    done: "The permissions were removed.",
  });
}

// The permissions of a user, or those in a virtual host.
export function Permissions({ user, vhost }: { user?: string; vhost?: string }) {
  const { data, error } = useLive<Row[]>(
    user ? api("users", user, "permissions") : api("vhosts", vhost!, "permissions"),
  );
  const users = useLive<Row[]>(user ? undefined : "/api/users?columns=name", 30);
  const vhosts = useVhosts();
  const form = useForm({ user: "", vhost: "", configure: ".*", write: ".*", read: ".*" });
  const { values } = form;
  const host = vhost ?? (values.vhost || firstVhost(vhosts));
  const names = users.data?.map((each) => each.name) ?? [];
  const target = user ?? (values.user || names[0] || "");
  const { configure, write, read } = values;
  const call = (): Call => ({
    method: "PUT",
    path: api("permissions", host, target),
    body: { configure, write, read },
    command: command("warrenctl", "set_permissions", "-p", host, target, configure, write, read),
  });
  const columns: Column[] = [
    user
      ? {
          label: "Virtual host",
          field: "vhost",
          show: (each) => (
            <a class="name" href={to("vhosts", each.vhost)}>
              {each.vhost}
            </a>
          ),
        }
      : {
          label: "User",
          field: "user",
          show: (each) => (
            <a class="name" href={to("users", each.user)}>
              {each.user}
            </a>
          ),
        },
    { label: "Configure", field: "configure", format: patternText },
    { label: "Write", field: "write", format: patternText },
    { label: "Read", field: "read", format: patternText },
    {
      label: "Remove",
      field: "",
      show: (each) => (
        <button type="button" class="quiet" onClick={() => clear(each)}>
          Remove
        </button>
      ),
    },
  ];
  const full = { ...form, values: { ...values, vhost: host, user: target } };
  return (
    <Panel title="Permissions">
      <Problem error={error} />
      <LocalTable
        name="permissions"
        rows={data}
        columns={columns}
        rowKey={(each) => `${each.user} ${each.vhost}`}
        empty={
          <p>{user ? "This user cannot use any virtual host." : "No user can use this virtual host."}</p>
        }
      />
      <h3>Set new permissions</h3>
      <Action button="Set permissions" call={call} done="The permissions were saved.">
        {user ? (
          <Choice form={full} name="vhost" label="Virtual host" options={vhosts.length ? vhosts : [host]} />
        ) : (
          <Choice form={full} name="user" label="User" options={names} />
        )}
        <Text
          form={form}
          name="configure"
          label="Configure"
          hint="Create and delete objects whose names match this regular expression"
        />
        <Text form={form} name="write" label="Write" hint="Publish to exchanges, and bind queues" />
        <Text form={form} name="read" label="Read" hint="Consume from queues, and bind to exchanges" />
      </Action>
    </Panel>
  );
}

export function TopicPermissions({ user }: { user: string }) {
  const { data, error } = useLive<Row[]>(api("users", user, "topic-permissions"));
  const vhosts = useVhosts();
  const form = useForm({ vhost: "", exchange: "amq.topic", write: ".*", read: ".*" });
  const { exchange, write, read } = form.values;
  const host = form.values.vhost || firstVhost(vhosts);
  const call = (): Call => ({
    method: "PUT",
    path: api("topic-permissions", host, user),
    body: { exchange, write, read },
    command: command("warrenctl", "set_topic_permissions", "-p", host, user, exchange, write, read),
  });
  const remove = (each: Row) =>
    ask({
      title: "Remove the topic permission?",
      text: `${user} may then use all routing keys of ${each.exchange}.`,
      button: "Remove",
      call: {
        method: "DELETE",
        path: api("topic-permissions", each.vhost, user, each.exchange),
        command: command("warrenctl", "clear_topic_permissions", "-p", each.vhost, user, each.exchange),
      },
      done: "The topic permission was removed.",
    });
  const columns: Column[] = [
    { label: "Virtual host", field: "vhost" },
    { label: "Exchange", field: "exchange" },
    { label: "Write", field: "write", format: patternText },
    { label: "Read", field: "read", format: patternText },
    {
      label: "Remove",
      field: "",
      show: (each) => (
        <button type="button" class="quiet" onClick={() => remove(each)}>
          Remove
        </button>
      ),
    },
  ];
  return (
    <Fold title="Topic permissions">
      <Problem error={error} />
      <LocalTable
        name="topic permissions"
        rows={data}
        columns={columns}
        rowKey={(each) => `${each.vhost} ${each.exchange}`}
        empty={<p>None: all routing keys are allowed.</p>}
      />
      <Action button="Set topic permission" call={call} done="The topic permission was saved.">
        <VhostChoice form={form} vhosts={vhosts} selected={host} />
        <Text form={form} name="exchange" label="Exchange" required />
        <Text form={form} name="write" label="Write" hint="A regular expression for routing keys" />
        <Text form={form} name="read" label="Read" />
      </Action>
    </Fold>
  );
}

export function User({ name }: { name: string }) {
  const { data: user, error } = useLive<Row>(api("users", name));
  if (!user) return <NotLoaded name={name} error={error} />;
  const remove = () =>
    ask({
      title: "Delete the user?",
      text: "The user's connections are closed, and its permissions are deleted.",
      button: "Delete user",
      name,
      call: {
        method: "DELETE",
        path: api("users", name),
        command: command("warrenctl", "delete_user", name),
      },
      done: `The user ${name} was deleted.`,
      then: () => go(to("users")),
    });
  return (
    <>
      <header class="title">
        <p>
          <a href={to("users")}>Users</a>
        </p>
        <h1 class="name">{name}</h1>
        <span class="badges">
          {tagsOf(user).map((tag) => (
            <Badge key={tag} tone="accent">
              {tag}
            </Badge>
          ))}
        </span>
        <div class="buttons">
          <button type="button" class="danger" onClick={remove}>
            Delete…
          </button>
        </div>
      </header>
      <Permissions user={name} />
      <TopicPermissions user={name} />
      <Fold title="Limits">
        <SetLimit kind="user" name={name} />
      </Fold>
      <Fold title="Change password and tags">
        <PutUser old={user} />
      </Fold>
    </>
  );
}
