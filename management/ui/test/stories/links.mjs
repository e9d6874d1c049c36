// Shovels, federation and tracing.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { confirm, group, openForm, publish, row, see, table } from "../story.mjs";

const story = group("links");

story("a shovel moves the messages of a queue, and ends", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/from-here", { durable: true });
  const message = { routing_key: "from-here", payload: "x", payload_encoding: "string", properties: {} };
  await call("POST", "/api/exchanges/%2F/amq.default/publish", message);
  await open("#/shovels");
  const form = await openForm(page, "Add a shovel");
  await form.getByLabel("Name", { exact: true }).fill("tidy");
  await form.getByRole("combobox", { name: "Ends" }).selectOption("queue-length");
  await form.getByLabel("From the queue").fill("from-here");
  await form.getByLabel("To the queue").fill("to-there");
  await form.getByRole("button", { name: "Add shovel" }).click();
  await see(page, "The shovel tidy was added.");
  await open("#/queues/%2F/to-there");
  await page.getByRole("heading", { name: "to-there" }).waitFor();
  await page.locator(".facts").getByText("1", { exact: true }).first().waitFor();
});

story("a shovel takes messages from an exchange", async ({ page, open, call }) => {
  await open("#/shovels");
  const form = await openForm(page, "Add a shovel");
  await form.getByLabel("Name", { exact: true }).fill("copier");
  await form.getByLabel("To the queue").fill("copies-of-fanout");
  await form.getByLabel("Other settings: name 1").fill("src-exchange");
  await form.getByLabel("Other settings: value 1").fill("amq.fanout");
  await form.getByRole("button", { name: "Add shovel" }).click();
  await see(page, "The shovel copier was added.");
  await row(page, "copier").getByText("exchange amq.fanout").waitFor();
  await row(page, "copier").getByText("running").waitFor();
  await row(page, "copier").getByText("0/s").waitFor();
  await call("DELETE", "/api/parameters/shovel/%2F/copier");
});

story(
  "the error of a shovel that cannot connect is shown, and the shovel is deleted",
  async ({ page, open, call }) => {
    await call("PUT", "/api/parameters/shovel/%2F/broken", {
      value: {
        "src-uri": "amqp://",
        "src-queue": "from-here",
        "dest-uri": "amqp://nobody:secret@127.0.0.1:1",
        "dest-queue": "there",
      },
    });
    await open("#/shovels");
    await row(page, "broken")
      .getByText(/refused/i)
      .waitFor();
    assert.equal(await page.getByText("secret").count(), 0);
    for (const width of [1360, 900]) {
      await page.setViewportSize({ width, height: 850 });
      const button = await row(page, "broken").getByRole("button", { name: "Delete…" }).boundingBox();
      const frame = await table(page, "shovels").boundingBox();
      assert.ok(button.x + button.width <= frame.x + frame.width, `the button is cut off at ${width} pixels`);
    }
    await row(page, "broken").getByRole("button", { name: "Restart…" }).click();
    await confirm(page);
    await see(page, "The shovel connects again.");
    await row(page, "broken").getByRole("button", { name: "Delete…" }).click();
    await confirm(page, "broken");
    await row(page, "broken").waitFor({ state: "detached" });
  },
);

story("an exchange receives messages of another virtual host", async ({ page, open, call }) => {
  await call("PUT", "/api/vhosts/branch", {});
  for (const vhost of ["%2F", "branch"]) {
    await call("PUT", `/api/exchanges/${vhost}/sales`, { type: "topic", durable: true });
  }
  await call("PUT", "/api/queues/%2F/all-sales", { durable: true });
  await call("POST", "/api/bindings/%2F/e/sales/q/all-sales", { routing_key: "#" });
  await open("#/federation?vhost=%2F");
  let form = await openForm(page, "Add or replace an upstream");
  await form.getByLabel("Name", { exact: true }).fill("branch");
  await form.getByLabel("URI").fill("amqp:///branch");
  await form.getByLabel("Settings: name 1").fill("reconnect-delay");
  await form.getByLabel("Settings: value 1").fill("1");
  await form.getByRole("button", { name: "Save upstream" }).click();
  await table(page, "upstreams").getByText("amqp:///branch").waitFor();
  form = await openForm(page, "Federate exchanges or queues");
  await form.getByLabel("Pattern").fill("^sales$");
  await form.getByLabel("From").selectOption("upstream branch");
  await form.getByLabel("Name of the policy").fill("federate sales");
  await form.getByRole("button", { name: "Save policy" }).click();
  await confirm(page);
  await table(page, "federation links").getByText("running").waitFor();
});

story("a set of upstreams is made, and both are deleted", async ({ page, open, call }) => {
  await open("#/federation?vhost=%2F");
  const form = await openForm(page, "Add or replace a set of upstreams");
  await form.getByLabel("Name", { exact: true }).fill("branches");
  await form.getByLabel("branch", { exact: true }).check();
  await form.getByRole("button", { name: "Save set" }).click();
  await table(page, "sets").getByText("branches").waitFor();
  await table(page, "sets").getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "branches");
  await table(page, "upstreams").getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "branch");
  await see(page, "There are no links to other clusters.");
  await call("DELETE", "/api/policies/%2F/federate%20sales");
  await call("DELETE", "/api/vhosts/branch");
});

story("tracing shows what clients publish, and ends", async ({ page, open, call }) => {
  await call("PUT", "/api/vhosts/traced", { description: "kept" });
  await call("PUT", "/api/queues/traced/inbox", { durable: true });
  await open("#/tracing");
  await page.getByRole("button", { name: "Start tracing traced" }).click();
  await page.getByRole("heading", { name: "Messages in traced" }).waitFor();
  await publish(call, "inbox", "look at me", { vhost: "traced" });
  await page.locator("li button.row", { hasText: "look at me" }).first().waitFor();
  await page.getByRole("button", { name: "Stop tracing traced" }).click();
  await see(page, "The messages of traced are no longer copied.");
  const { tracing, description } = await call("GET", "/api/vhosts/traced");
  assert.deepEqual({ tracing, description }, { tracing: false, description: "kept" });
  await call("DELETE", "/api/vhosts/traced");
});

story("a shovel is paused, and resumed", async ({ page, open, call }) => {
  const value = { "src-uri": "amqp://", "src-queue": "here", "dest-uri": "amqp://", "dest-queue": "there" };
  await call("PUT", "/api/parameters/shovel/%2F/patient", { value });
  await open("#/shovels");
  await row(page, "patient").getByText("running").waitFor();
  await row(page, "patient").getByRole("button", { name: "Pause…" }).click();
  await confirm(page);
  await row(page, "patient").getByText("paused").waitFor();
  await row(page, "patient").getByRole("button", { name: "Resume…" }).click();
  await confirm(page);
  await row(page, "patient").getByText("running").waitFor();
  await call("DELETE", "/api/parameters/shovel/%2F/patient");
});

story(
  "the consumer of a shovel leads to the shovel's channel and connection",
  async ({ page, open, call }) => {
    await call("PUT", "/api/queues/%2F/pumped", { durable: true });
    const value = {
      "src-uri": "amqp://",
      "src-queue": "pumped",
      "dest-uri": "amqp://",
      "dest-queue": "there",
    };
    await call("PUT", "/api/parameters/shovel/%2F/pump", { value });
    await open("#/queues/%2F/pumped");
    await table(page, "consumers")
      .getByRole("link", { name: /^link \d+ in warren@n\d/ })
      .click();
    await table(page, "consumers").getByRole("link", { name: "pumped" }).waitFor();
    await page.locator("header.title").getByRole("link", { name: /^link/ }).click();
    await page.getByRole("heading", { name: "Shovel pump" }).waitFor();
    await call("DELETE", "/api/parameters/shovel/%2F/pump");
  },
);

story("a trace is written into a file, which is downloaded and deleted", async ({ page, open, call }) => {
  await call("PUT", "/api/vhosts/filed", {});
  await call("PUT", "/api/queues/filed/inbox", { durable: true });
  await open("#/tracing");
  const form = await openForm(page, "Trace to a file");
  await form.getByRole("combobox", { name: "Virtual host" }).selectOption("filed");
  await form.getByLabel("Name", { exact: true }).fill("orders");
  await form.getByRole("button", { name: "Start trace" }).click();
  await table(page, "traces").getByText("filed").waitFor();
  await publish(call, "inbox", "for the file", { vhost: "filed" });
  await table(page, "traces").getByRole("button", { name: "End…" }).click();
  await confirm(page);
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    table(page, "trace files").getByRole("button", { name: "Download" }).click(),
  ]);
  assert.match(readFileSync(await file.path(), "utf8"), /for the file/);
  await table(page, "trace files").getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "orders.log");
  await table(page, "trace files").waitFor({ state: "detached" });
  await call("DELETE", "/api/vhosts/filed");
});
