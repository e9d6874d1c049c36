// Where messages have gone, and findings about discarded messages.
import assert from "node:assert/strict";
import { ATTACK, connect } from "../content.mjs";
import { confirm, figure, finding, group, openForm, publish, row, see, table } from "../story.mjs";

const story = group("balance");
const vhost = "ledger";

const stages = (page) => page.getByRole("list", { name: "Flow of messages" }).locator("> li");
const seeStage = (page, text) => stages(page).filter({ hasText: text }).waitFor();

story("a queue's page shows its flow and its latest losses", async ({ page, open, call }) => {
  await call("PUT", "/api/vhosts/ledger", {});
  await call("PUT", "/api/queues/ledger/sms", { durable: true, arguments: { "x-max-length": 3 } });
  await publish(call, "sms", "x", { vhost, message_id: "late", expiration: "1" });
  await open("#/queues/ledger/sms");
  await seeStage(page, /^Out 1expired 1$/);
  for (const id of [ATTACK, "b", "c", "d", "e"]) await publish(call, "sms", "x", { vhost, message_id: id });
  await seeStage(page, /^In 6published 6$/);
  await seeStage(page, /^Present 3ready 3$/);
  await seeStage(page, /^Out 3expired 1dropped from a full queue 2$/);
  await seeStage(page, /^Of these, died 3discarded: no dead-letter exchange 3$/);
  await openForm(page, "Latest losses");
  await see(row(table(page, "losses"), ATTACK), "dropped from a full queue");

  await page.setViewportSize({ width: 390, height: 844 });
  const [first, second] = await Promise.all([0, 1].map((i) => stages(page).nth(i).boundingBox()));
  assert.ok(second.y > first.y + first.height && second.x + second.width <= 390);
});

story("a discarded message is found by its id", async ({ page, open }) => {
  await open("#/find-message?vhost=ledger");
  await page.getByRole("textbox", { name: "Message id" }).fill("late");
  await page.getByRole("button", { name: "Find message" }).click();
  await see(row(table(page, "matching losses"), "expired in sms"), /\d\d:\d\d:\d\d/);
});

story("a virtual host's page counts what no queue can", async ({ page, open, call }) => {
  await publish(call, "nowhere", "x", { vhost });
  await call("DELETE", "/api/queues/ledger/sms");
  await open("#/vhosts/ledger?open=Latest+losses");
  await see(page.locator(".ways"), "deleted with the queue 3");
  await row(table(page, "losses"), "key nowhere").waitFor();
  await see(row(table(page, "losses"), "deleted with the queue in sms"), "3 messages");
});

story("the flow of a stream has no deaths", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/ledger/log", { durable: true, arguments: { "x-queue-type": "stream" } });
  await publish(call, "log", "x", { vhost });
  await open("#/queues/ledger/log");
  await seeStage(page, /^Present 1stored 1$/);
  assert.equal(await stages(page).count(), 3);
});

story("a balance says what it does not know", async ({ page, open, call }) => {
  const answer = {
    totals: { expired: 7 },
    lost: [{ time: 1000, reason: "lost", messages: "unknown", detail: "failover" }],
    recent: [],
    recent_since: 1000,
    is_sample: true,
    missing_nodes: ["warren@far"],
  };
  await page.route("**/api/live?*", (route) => route.abort());
  await page.route("**/api/balance/**", (route) => route.fulfill({ json: answer }));
  await open("#/vhosts/ledger?open=Latest+losses");
  for (const text of ["expired ≥ 7", "lack the part of warren@far", "an unknown number", "only a sample"])
    await see(page, text);
  await open("#/queues/ledger/log");
  for (const [state, text] of [
    ["unavailable", "The counts are unknown"],
    ["not_upgraded", "Counting begins when"],
  ]) {
    answer.state = state;
    await page.reload();
    await see(page, text);
  }
  await call("DELETE", "/api/vhosts/ledger");
});

story(
  "the overview shows no discarded messages to a user who may not monitor",
  async ({ page, open }) => {
    await open();
    await figure(page, "published").waitFor();
    assert.equal(await page.getByText("discarded", { exact: true }).count(), 0);
  },
  "shopkeeper",
);

const marks = group("intended findings");

marks("discarded messages are reported, and marked as intended", async ({ page, open, call, cluster }) => {
  await call("PUT", "/api/vhosts/prices", {});
  await call("PUT", "/api/queues/prices/ticker", { durable: true, arguments: { "x-max-length": 5 } });
  const connection = await connect(cluster.nodes[0], "ticker", { vhost: "prices" });
  const channel = await connection.createChannel();
  const timer = setInterval(() => channel.publish("", "ticker", Buffer.from("x")), 20);
  try {
    await open();
    await see(figure(page, "discarded"), /[1-9]/);
    await see(page.locator(".chart li", { hasText: "discarded" }), /[1-9]/);

    await open("#/queues/prices/ticker");
    const found = finding(page, "A length limit discards messages");
    await found.getByRole("button", { name: "This is intended…" }).click({ timeout: 90_000 });
    await found.getByLabel("Reason").fill("only the latest prices count");
    await found.getByRole("button", { name: "Mark as intended" }).click();
    await see(found, "It is marked as intended: only the latest prices count");
    await found.getByText("info", { exact: true }).waitFor();
    await open("#/diagnosis");
    await see(row(table(page, "marks"), "ticker"), "only the latest prices count");
    await open("#/queues/prices/ticker");
    await found.getByRole("button", { name: "Remove mark" }).click();
    await confirm(page);
    await found.getByText("warning", { exact: true }).waitFor();
  } finally {
    clearInterval(timer);
    await connection.close();
    await call("DELETE", "/api/vhosts/prices");
  }
});

marks("findings lead to clients, policies, and queues that are gone", async ({ page, open }) => {
  const findings = ["client", "policy", "vhost", "queue"].map((type) => ({
    severity: "warning",
    kind: "ineffective_setting",
    object_type: type,
    vhost: "shop",
    name: `the-${type}`,
    summary: `About a ${type}`,
    next_step: "",
    help: "",
    count: 1,
  }));
  await page.route("**/api/live?*", (route) => route.abort());
  await page.route("**/api/findings*", (route) => route.fulfill({ json: { findings, queues: [] } }));
  await open("#/diagnosis");
  const link = (type) => page.getByRole("link", { name: `the-${type}` });
  assert.equal(await link("client").getAttribute("href"), "#/connections?vhost=shop");
  assert.equal(await link("policy").getAttribute("href"), "#/policies?vhost=shop");
  assert.equal(await link("vhost").getAttribute("href"), "#/queues?vhost=shop");
  await link("queue").click();
  await page.getByRole("link", { name: "latest losses" }).click();
  await page.getByRole("heading", { name: "Lost and discarded messages" }).waitFor();
});
