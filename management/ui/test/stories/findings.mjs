// The diagnosis. Its rules wait for most of a minute before they report a problem.
import assert from "node:assert/strict";
import { connect } from "../content.mjs";
import { confirm, finding, group, row, see, table, title } from "../story.mjs";

const story = group("findings");
const RULES = { timeout: 90_000 };

story("a stuck consumer is reported, explained and cancelled", async ({ page, open, call, cluster }) => {
  await call("PUT", "/api/queues/%2F/jammed", { durable: true });
  const connection = await connect(cluster.nodes[1], "sleeper");
  try {
    const channel = await connection.createConfirmChannel();
    for (let i = 0; i < 20; i++) channel.publish("", "jammed", Buffer.from("x"));
    await channel.waitForConfirms();
    await channel.prefetch(5);
    let onCancel;
    const cancelled = new Promise((done) => (onCancel = done));
    await channel.consume("jammed", (message) => message === null && onCancel(), { consumerTag: "asleep" });

    await open("#/queues?filter=jammed");
    await row(page, "jammed").getByText("stuck consumer").waitFor(RULES);
    await open("#/diagnosis");
    await finding(page, "jammed").getByRole("link", { name: "More help" }).click();
    await page.getByRole("heading", { name: "Stuck consumer" }).waitFor();
    await open("#/diagnosis");
    await finding(page, "jammed").getByRole("link", { name: "jammed" }).click();
    await title(page, "jammed");
    await finding(page, /acknowledged/).waitFor();

    const consumer = row(table(page, "consumers"), "asleep");
    await consumer.getByRole("cell", { name: /^(\d+m )?\d+[sm]$/ }).waitFor(); // Its oldest unacked message.
    await consumer.getByRole("button", { name: "Cancel the consumer asleep" }).click();
    await see(page, "The queue takes back its 5 unacked messages.");
    await confirm(page);
    await cancelled;
    await page.locator(".facts > div", { hasText: "Ready" }).getByText("20").waitFor();
    await page
      .locator("header.title")
      .getByText("stuck consumer")
      .waitFor({ state: "detached", ...RULES });
  } finally {
    await connection.close();
    await call("DELETE", "/api/queues/%2F/jammed");
  }
});

story("the overview leads with the worst findings of the server", async ({ page, open }) => {
  await open("#/queues?filter=%5E(invoices%7Corders)%24&regex=1");
  await row(page, "invoices").getByText("no consumer").waitFor(RULES);
  await row(page, "orders").getByText("no finding").waitFor();
  const answer = page.waitForResponse((response) => response.url().endsWith("/api/findings"));
  await open("#/");
  const [worst] = (await (await answer).json()).findings;
  const problems = page.getByRole("region", { name: "Problems" });
  for (const text of [worst.severity, worst.summary]) await see(problems.getByRole("listitem").first(), text);
  assert.ok((await problems.boundingBox()).y < (await page.locator(".figures").boundingBox()).y);
});
