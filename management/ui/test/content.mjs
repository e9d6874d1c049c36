// Prepares a cluster for the stories: objects, active clients, and names that contain attacks.
import amqp from "amqplib";
import { PASSWORD } from "./cluster.mjs";

// If a page executes this text, it sets a variable that the runner checks.
export const ATTACK = `<img src=x onerror="window.attacked=1">"'><script>window.attacked=1</script>`;

// Names that have a special meaning in URLs, templates or JavaScript.
export const ODD_NAMES = [
  "a/b?c=d&e#f",
  "100%25",
  "__proto__",
  "constructor",
  "javascript:window.attacked=1",
  "${window.attacked=1}{{1+1}}",
  "Grüße, 世界 🐇",
  "x".repeat(250),
];

export function client(node) {
  const authorization = `Basic ${Buffer.from(`admin:${PASSWORD}`).toString("base64")}`;
  return async (method, path, body) => {
    const response = await fetch(node.url + path, {
      method,
      headers: { authorization },
      body: body && JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text ? JSON.parse(text) : undefined;
  };
}

const path = (...parts) => `/api/${parts.map(encodeURIComponent).join("/")}`;
const ALL = { configure: ".*", write: ".*", read: ".*" };
const QUORUM = { durable: true, arguments: { "x-queue-type": "quorum" } };

export const connect = (node, name, { vhost = "%2F", ...properties } = {}) =>
  amqp.connect(`amqp://admin:${PASSWORD}@${node.amqp}/${vhost}`, {
    clientProperties: { connection_name: name, ...properties },
  });

async function declare(call) {
  await call("PUT", path("vhosts", "shop"), { description: "The shop", default_queue_type: "quorum" });
  for (const name of ["orders", "invoices", "mail"]) await call("PUT", path("queues", "/", name), QUORUM);
  await call("PUT", path("queues", "/", "cache"), {
    durable: true,
    arguments: { "x-queue-type": "classic", "x-max-length": 100 },
  });
  await call("PUT", path("queues", "shop", "carts"), QUORUM);
  await call("PUT", path("exchanges", "/", "events"), { type: "topic", durable: true });
  await call("POST", path("bindings", "/", "e", "events", "q", "orders"), { routing_key: "order.#" });
  await call("PUT", path("users", "monitor"), { password: PASSWORD, tags: "monitoring" });
  await call("PUT", path("users", "shopkeeper"), { password: PASSWORD, tags: "management" });
  await call("PUT", path("users", "planner"), { password: PASSWORD, tags: "policymaker" });
  await call("PUT", path("permissions", "shop", "shopkeeper"), ALL);
  await call("PUT", path("permissions", "shop", "planner"), ALL);
  await call("PUT", path("permissions", "/", "monitor"), { configure: "", write: "", read: "" });
  await call("PUT", path("policies", "/", "expiry"), {
    pattern: "^mail",
    definition: { "message-ttl": 86_400_000 },
    "apply-to": "queues",
  });
}

// Declares objects with an attack in each field that clients or other users control.
export async function declareAttacks(call) {
  const values = { [ATTACK]: ATTACK };
  await call("PUT", path("queues", "/", ATTACK), {
    durable: true,
    arguments: { "x-queue-type": "quorum", "x-dead-letter-exchange": ATTACK },
  });
  await call("PUT", path("exchanges", "/", ATTACK), {
    type: "fanout",
    durable: true,
    arguments: { "alternate-exchange": ATTACK },
  });
  await call("POST", path("bindings", "/", "e", "events", "q", "mail"), { routing_key: ATTACK });
  await call("POST", path("bindings", "/", "e", ATTACK, "q", ATTACK), {
    routing_key: ATTACK,
    arguments: values,
  });
  await call("PUT", path("users", ATTACK), { password: PASSWORD, tags: `management,${ATTACK}` });
  await call("PUT", path("vhosts", ATTACK), { description: ATTACK, tags: ATTACK });
  await call("PUT", path("queues", ATTACK, ATTACK), { durable: true });
  await call("PUT", path("permissions", ATTACK, ATTACK), { configure: ATTACK, write: ATTACK, read: ATTACK });
  await call("PUT", path("topic-permissions", ATTACK, ATTACK), {
    exchange: "amq.topic",
    write: ATTACK,
    read: ATTACK,
  });
  await call("PUT", path("vhost-limits", ATTACK, "max-queues"), { value: 9 });
  await call("PUT", path("user-limits", ATTACK, "max-channels"), { value: 9 });
  await call("PUT", path("policies", ATTACK, ATTACK), {
    pattern: ATTACK,
    definition: { "dead-letter-exchange": ATTACK },
  });
  await call("PUT", path("parameters", "shovel", ATTACK, ATTACK), {
    value: {
      "src-uri": "amqp://",
      "src-queue": ATTACK,
      "dest-uri": "amqp://127.0.0.1:1",
      "dest-queue": ATTACK,
    },
  });
  await call("PUT", path("parameters", "federation-upstream", ATTACK, ATTACK), {
    value: { uri: "amqp://127.0.0.1:1", exchange: ATTACK },
  });
  await call("PUT", path("parameters", "federation-upstream-set", ATTACK, ATTACK), {
    value: [{ upstream: ATTACK }],
  });
  await call("PUT", path("vhosts", "odd"), {});
  for (const name of ODD_NAMES) await call("PUT", path("queues", "odd", name), { durable: true });
}

// Publishes to "orders", which has a fast consumer, and to "invoices", which has none. Returns a function
// that stops this.
export async function prepare(nodes, { attacks = true } = {}) {
  const call = client(nodes[0]);
  await declare(call);
  if (attacks) await declareAttacks(call);
  const evil = attacks ? ATTACK : "1";
  const publisher = await connect(nodes[0], "web shop", { product: "Shop", version: "2.4" });
  const consumer = await connect(nodes[0], `packer ${evil}`, {
    product: evil,
    version: evil,
    platform: evil,
    information: evil,
    copyright: evil,
    details: { [evil]: evil },
  });
  for (const connection of [publisher, consumer]) connection.on("error", () => {});
  const from = await publisher.createConfirmChannel();
  const to = await consumer.createChannel();
  for (const channel of [from, to]) channel.on("error", () => {});
  await to.prefetch(20);
  await to.consume("orders", (message) => message && to.ack(message), {
    consumerTag: `packer-${evil}`,
    arguments: { note: evil },
  });
  let number = 0;
  const customer = attacks ? ATTACK : "Ann Example";
  const order = () => Buffer.from(JSON.stringify({ order: ++number, customer, total: 12.5 }));
  const options = { persistent: true, contentType: "application/json", headers: { region: "north" } };
  const hostile = {
    contentType: evil,
    contentEncoding: evil,
    correlationId: evil,
    replyTo: evil,
    messageId: evil,
    type: evil,
    appId: evil,
    headers: { region: "north", [evil]: evil, nested: { [evil]: [evil] } },
  };
  for (let i = 0; i < 25; i++) {
    from.publish("", "mail", order(), attacks ? { ...options, ...hostile } : options);
  }
  if (attacks) from.publish("", ATTACK, order(), { ...options, ...hostile });
  await from.waitForConfirms();
  const timer = setInterval(() => {
    try {
      for (let i = 0; i < 10; i++) from.publish("events", "order.new", order(), options);
      for (let i = 0; i < 3; i++) from.publish("", "invoices", order(), options);
    } catch {
      clearInterval(timer); // The node was stopped by a story.
    }
  }, 100);
  return async () => {
    clearInterval(timer);
    await Promise.allSettled([publisher.close(), consumer.close()]);
  };
}
