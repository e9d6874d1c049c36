// Redriving dead letters, finding a message, and previews of changes.
import assert from "node:assert/strict";
import { connect } from "../content.mjs";
import { confirm, group, logIn, openForm, payloadsIn, publish, row, see, table, title } from "../story.mjs";

const story = group("actions");
const TO_MORGUE = {
  durable: true,
  arguments: { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "morgue" },
};

// Publishes messages to a queue and rejects them. Resolves when "morgue" has `total` messages.
async function reject(node, queue, count, total) {
  const connection = await connect(node, "rejecter");
  const channel = await connection.createChannel();
  await channel.consume(queue, (message) => message && channel.reject(message, false));
  for (let i = 0; i < count; i++) channel.publish("", queue, Buffer.from(`${queue} ${i}`));
  while ((await channel.checkQueue("morgue")).messageCount < total)
    await new Promise((done) => setTimeout(done, 50));
  await connection.close();
}

story("dead letters are grouped, and x-death is readable", async ({ page, open, call, cluster }) => {
  await call("PUT", "/api/queues/%2F/morgue", { durable: true });
  for (const name of ["billing", "shipping"]) await call("PUT", `/api/queues/%2F/${name}`, TO_MORGUE);
  await reject(cluster.nodes[0], "billing", 3, 3);
  await reject(cluster.nodes[0], "shipping", 60, 63);
  await open("#/queues/%2F/morgue");
  await openForm(page, "Dead letters");
  const billing = row(table(page, "dead letters"), "billing");
  await billing.getByText("rejected by a consumer").waitFor();
  await billing.getByRole("cell", { name: "3", exact: true }).waitFor();
  const list = await openForm(page, "Browse messages");
  await list.locator("li button.row").first().click();
  await see(list, /In billing: rejected by a consumer, on \d\d\/\d\d\/20\d\d/);
});

story("a redrive of a whole queue needs a confirmation", async ({ page, open, call }) => {
  await open("#/queues/%2F/morgue");
  const form = await openForm(page, "Dead letters");
  await form.getByRole("button", { name: "Redrive 63 messages" }).click();
  const dialog = page.getByRole("dialog", { name: "Redrive all dead letters in morgue?" });
  await see(dialog, /return to (billing and shipping|shipping and billing), as fast as possible/);
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await dialog.waitFor({ state: "detached" });
  assert.deepEqual(await payloadsIn(call, "billing"), []);
  assert.deepEqual(await payloadsIn(call, "shipping"), []);
});

story("the dead letters of one queue are redriven", async ({ page, open, call }) => {
  await open("#/queues/%2F/morgue");
  const form = await openForm(page, "Dead letters");
  await form.getByLabel("Only from").selectOption("billing");
  await form.getByRole("button", { name: "Redrive 3 messages" }).click();
  await confirm(page);
  await see(form, "3 messages returned.");
  await row(form, "billing").waitFor({ state: "detached" });
  assert.deepEqual(await payloadsIn(call, "billing"), ["billing 0", "billing 1", "billing 2"]);
  assert.deepEqual(await payloadsIn(call, "shipping"), []);
});

story("a slow redrive shows its progress, is stopped, and continues", async ({ page, open, call }) => {
  await open("#/queues/%2F/morgue");
  const form = await openForm(page, "Dead letters");
  await form.getByLabel("Messages per second").fill("1");
  await form.getByRole("button", { name: "Redrive 60 messages" }).click();
  await confirm(page);
  await see(form, /[1-9]\d* of 60 returned/);
  await form.getByRole("progressbar").waitFor();
  await form.getByRole("button", { name: "Stop" }).click();
  await see(form, /Stopped after \d+ messages?\./);
  await form.getByLabel("Messages per second").fill("");
  await form.getByRole("button", { name: /^Redrive/ }).click();
  await confirm(page);
  await see(form, "This queue contains no dead letters.");
  const returned = await call("GET", "/api/queues/%2F/shipping/messages?count=100");
  assert.deepEqual(
    returned.map(({ payload }) => payload),
    Array.from({ length: 60 }, (_, i) => `shipping ${i}`),
  );
});

story("a redrive names the queue that no longer exists", async ({ page, open, call, cluster }) => {
  await call("DELETE", "/api/queues/%2F/billing/contents");
  await reject(cluster.nodes[0], "billing", 2, 2);
  await call("DELETE", "/api/queues/%2F/billing");
  await open("#/queues/%2F/morgue");
  const form = await openForm(page, "Dead letters");
  await form.getByRole("button", { name: "Redrive 2 messages" }).click();
  await confirm(page);
  await see(form, "2 messages for billing stayed here");
  for (const name of ["morgue", "shipping"]) await call("DELETE", `/api/queues/%2F/${name}`);
});

story("a message is found in all queues, by its id and by a header", async ({ page, open, call }) => {
  const vhost = "haystack";
  await call("PUT", "/api/vhosts/haystack", {});
  for (const name of ["left", "right"]) {
    await call("PUT", `/api/queues/haystack/${name}`, { durable: true });
    for (const id of [1, 2, 3]) {
      await publish(call, name, `text ${id}`, {
        vhost,
        message_id: `${name} ${id}`,
        headers: { order: `o&${id}` },
      });
    }
  }
  await open("#/find-message?vhost=haystack");
  const find = () => page.getByRole("button", { name: "Find message" }).click();
  await page.getByRole("textbox", { name: "Message id" }).fill("nothing");
  await find();
  await see(page, "No queue contains such a message.");
  await page.getByRole("textbox", { name: "Message id" }).fill("right 2");
  await find();
  await row(table(page, "matches"), "right 2").waitFor();
  await page.getByLabel("Search by").selectOption("header");
  await page.getByLabel("Name of the header").fill("order");
  await page.getByLabel("Value").fill("o&3");
  await find();
  await row(table(page, "matches"), "right 3").waitFor();
  await row(table(page, "matches"), "left 3").getByRole("link", { name: "Show" }).click();
  await title(page, "left");
  await page.locator("li button.row").first().getByText("text 3").waitFor();
  await call("DELETE", "/api/vhosts/haystack");
});

story(
  "a policy is edited, and a preview shows the messages that it would delete",
  async ({ page, open, call }) => {
    await call("PUT", "/api/queues/%2F/trimmed", { durable: true });
    const policy = {
      pattern: "^trimmed$",
      "apply-to": "queues",
      priority: 3,
      definition: { "max-length": 50 },
    };
    await call("PUT", "/api/policies/%2F/trim", policy);
    for (let i = 0; i < 10; i++) await publish(call, "trimmed", `${i}`);
    await open("#/policies?vhost=%2F");
    await row(page, "^trimmed$").getByRole("link", { name: "trimmed" }).waitFor();
    await row(page, "^trimmed$").getByRole("button", { name: "Edit" }).click();
    await page.getByLabel("Definition: value 1").fill("4");
    await page.getByRole("button", { name: "Save policy" }).click();
    const dialog = page.getByRole("dialog");
    await see(dialog, "6 messages would expire or be deleted.");
    await dialog.getByRole("button", { name: "Cancel" }).click();
    assert.equal((await payloadsIn(call, "trimmed")).length, 10);
    await page.getByRole("button", { name: "Save policy" }).click();
    await confirm(page);
    await see(page, "The policy trim was saved.");
    assert.deepEqual(await call("GET", "/api/policies/%2F/trim"), {
      ...policy,
      vhost: "/",
      name: "trim",
      definition: { "max-length": 4 },
    });
    await page.locator("tr", { hasText: "^trimmed$" }).getByRole("button", { name: "Delete…" }).click();
    await dialog.getByRole("listitem").filter({ hasText: "queue trimmed" }).waitFor();
    await confirm(page, "trim");
    await call("DELETE", "/api/queues/%2F/trimmed");
  },
);

story("an import is previewed before it changes anything", async ({ page, open, call }) => {
  const queues = [{ vhost: "/", name: "imported", durable: true, auto_delete: false, arguments: {} }];
  const buffer = Buffer.from(JSON.stringify({ queues }));
  await open("#/definitions");
  await page.getByLabel("File").setInputFiles({ name: "new.json", mimeType: "application/json", buffer });
  await page.getByRole("button", { name: "Import definitions" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("listitem").filter({ hasText: "queue imported" }).getByText("create").waitFor();
  await assert.rejects(call("GET", "/api/queues/%2F/imported"), /404/);
  await confirm(page);
  await see(page, "The definitions were imported.");
  await page.getByRole("button", { name: "Import definitions" }).click();
  await see(dialog, "Nothing would change.");
  await call("DELETE", "/api/queues/%2F/imported");
});

story("a confirmation closes when the user leaves its page or is logged out", async ({ page, open }) => {
  const dialog = page.getByRole("dialog");
  const arm = async () => {
    await open("#/queues/%2F/mail");
    await page.getByRole("button", { name: "Purge…" }).click();
    await dialog.getByRole("textbox").fill("mail");
  };
  await open("#/queues/%2F/invoices");
  await title(page, "invoices");
  await arm();
  await page.goBack();
  await dialog.waitFor({ state: "detached" });
  await title(page, "invoices");

  await arm();
  await page.locator(".bar button", { hasText: "Log out" }).dispatchEvent("click"); // As if the login had expired.
  await logIn(page, "admin");
  await page.locator("main h1", { hasText: "mail" }).waitFor();
  assert.equal(await dialog.count(), 0);
});
