import assert from "node:assert/strict";
import { confirm, group, openForm, payloadsIn, publish, see, table } from "../story.mjs";

const story = group("queues");

story("a queue is added, filled, read, purged and deleted", async ({ page, open }) => {
  await open("#/queues");
  let form = await openForm(page, "Add a queue");
  await form.getByLabel("Name", { exact: true }).fill("a b/c#ü");
  await form.getByLabel("Arguments: name 1").fill("x-max-length");
  await form.getByLabel("Arguments: value 1").fill("50");
  await form.getByRole("button", { name: "Add queue" }).click();
  await page.getByRole("heading", { name: "a b/c#ü" }).waitFor();
  await see(page, "x-max-length");

  form = await openForm(page, "Publish a message");
  await form.getByLabel("Payload").fill('{"hello":"world"}');
  await form.getByRole("button", { name: "Publish message" }).click();
  await see(page, "The message was published.");

  form = await openForm(page, "Get messages");
  await form.getByRole("button", { name: "Get messages" }).click();
  await see(page, '"hello": "world"');

  await page.getByRole("button", { name: "Purge…" }).click();
  await confirm(page, "a b/c#ü");
  await see(page, "was purged");
  await page.getByRole("button", { name: "Delete…" }).click();
  const button = page.getByRole("dialog").locator("button.danger");
  assert.equal(await button.isDisabled(), true);
  await confirm(page, "a b/c#ü");
  await see(page, "was deleted");
  assert.match(page.url(), /#\/queues$/);
});

story("a classic queue becomes a quorum queue", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/retyped", { durable: true, arguments: { "x-queue-type": "classic" } });
  await open("#/queues/%2F/retyped");
  await page.getByRole("button", { name: "Change type…" }).click();
  await see(page, "no delivery limit is added");
  await page.getByRole("dialog").getByRole("button", { name: "Change type", exact: true }).click();
  await see(page, "is a quorum queue");
  assert.equal((await call("GET", "/api/queues/%2F/retyped")).type, "quorum");
  await call("DELETE", "/api/queues/%2F/retyped");
});

story("messages are browsed without being delivered", async ({ page, open, call }) => {
  await open("#/queues/%2F/mail");
  const list = await openForm(page, "Browse messages");
  await list.locator("li button.row").nth(19).waitFor();
  await list.locator("li button.row").first().click();
  await see(page, '"total": 12.5');
  await list.getByRole("button", { name: "Next" }).click();
  await see(page, "21 to 25");
  const [message] = await call("POST", "/api/queues/%2F/mail/get", {
    count: 1,
    ackmode: "ack_requeue_true",
    encoding: "auto",
  });
  assert.equal(message.redelivered, false);
});

story("messages are moved to another queue", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/archive", { durable: true });
  await open("#/queues/%2F/mail");
  const form = await openForm(page, "Move messages");
  await form.getByLabel("To the queue").fill("archive");
  await form.getByLabel("At most").fill("5");
  await form.getByRole("button", { name: "Move messages" }).click();
  await see(page, "5 messages moved, 20 left.");
  assert.equal((await call("GET", "/api/queues/%2F/archive/messages")).length, 5);
});

story("a queue's page shows its replicas, consumers and bindings", async ({ page, open }) => {
  await open("#/queues/%2F/orders");
  await table(page, "replicas").getByText("follower").nth(1).waitFor();
  await table(page, "consumers").getByText("packer").first().waitFor();
  await table(page, "bindings").getByText("order.#").waitFor();
});

story("an exchange is added, bound, used and deleted", async ({ page, open }) => {
  await open("#/exchanges");
  let form = await openForm(page, "Add an exchange");
  await form.getByLabel("Name", { exact: true }).fill("news");
  await form.getByRole("combobox", { name: "Type", exact: true }).selectOption("fanout");
  await form.getByRole("button", { name: "Add exchange" }).click();
  await page.getByRole("heading", { name: "news" }).waitFor();
  await see(page, "This exchange has no bindings");
  await page.locator("summary", { hasText: "Add a binding" }).click();
  await page.getByLabel("Name", { exact: true }).fill("cache");
  await page.getByRole("button", { name: "Add binding" }).click();
  await page
    .getByRole("region", { name: "Table of bindings" })
    .getByRole("link", { name: "cache" })
    .waitFor();
  form = await openForm(page, "Publish a message");
  await form.getByRole("button", { name: "Publish message" }).click();
  await see(page, "The message was published.");
  await page.getByRole("button", { name: "Remove the binding news to cache" }).click();
  await confirm(page);
  await see(page, "This exchange has no bindings");
  await page.getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "news");
  await see(page, "was deleted");
});

story("a routing key is tried without publishing", async ({ page, open }) => {
  await open("#/exchanges/%2F/events");
  const form = await openForm(page, "Where would a message go?");
  await form.getByLabel("Routing key").fill("order.new");
  await form.getByRole("button", { name: "Find queues" }).click();
  await see(page, "The message would reach 1 queue:");
  await form.locator("svg .reached text", { hasText: "orders" }).waitFor();
  await form.getByLabel("Routing key").fill("nothing");
  await form.getByRole("button", { name: "Find queues" }).click();
  await see(page, "No queue: the message would be dropped");
});

story("every action shows the command that does the same", async ({ page, open }) => {
  await open("#/queues/%2F/orders");
  await page.getByRole("button", { name: "Purge…" }).click();
  await page.locator("summary", { hasText: "Do this from a script" }).last().click();
  await see(page, "warrenctl purge_queue orders -p /");
  await see(page, /curl -u admin -X DELETE .*\/api\/queues\/%2F\/orders\/contents/);
  await page.getByRole("button", { name: "Cancel", exact: true }).click();
});

story("a refused declaration is explained, and the form keeps its values", async ({ page, open }) => {
  await open("#/queues");
  const form = await openForm(page, "Add a queue");
  await form.getByLabel("Name", { exact: true }).fill("wrong");
  await form.getByLabel("Arguments: name 1").fill("x-max-length");
  await form.getByLabel("Arguments: value 1").fill("many");
  await form.getByRole("button", { name: "Add queue" }).click();
  await see(page, 'x-max-length: "many" is not a number');
  await form.getByLabel("Arguments: value 1").fill("-5");
  await form.getByRole("button", { name: "Add queue" }).click();
  await form
    .getByRole("alert")
    .getByText(/x-max-length/)
    .waitFor();
  assert.equal(await form.getByLabel("Name", { exact: true }).inputValue(), "wrong");
});

story("a message that no queue receives is reported", async ({ page, open }) => {
  await open("#/exchanges/%2F/events");
  const form = await openForm(page, "Publish a message");
  await form.getByLabel("Routing key").fill("nobody.listens");
  await form.getByRole("button", { name: "Publish message" }).click();
  await see(page, "The message was not routed");
});

story("a replica is removed from a node, and added again", async ({ page, open, call }) => {
  const quorum = { durable: true, arguments: { "x-queue-type": "quorum" } };
  await call("PUT", "/api/queues/%2F/spread", quorum);
  await open("#/queues/%2F/spread");
  const follower = table(page, "replicas").getByRole("row").filter({ hasText: "follower" }).first();
  const node = await follower.getByRole("cell").first().textContent();
  await follower.getByRole("button", { name: "Remove…" }).click();
  await confirm(page, "spread");
  await see(page, `${node} has no replica of spread any more.`);
  await page.locator("summary", { hasText: "Add a replica" }).click();
  await page.getByRole("button", { name: "Add replica" }).click();
  await see(page, `${node} has a replica.`);
  await table(page, "replicas").getByText(node).waitFor();
  await call("DELETE", "/api/queues/%2F/spread");
});
