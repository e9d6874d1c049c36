import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { connect } from "../content.mjs";
import { confirm, figure, group, row, see, table, title } from "../story.mjs";

const story = group("lists");

story("the overview shows rates, and all nodes running", async ({ page, open }) => {
  await open();
  await table(page, "nodes").getByText("running").nth(2).waitFor();
  await page.waitForFunction(() =>
    /[1-9]/.test(
      [...document.querySelectorAll(".figure")].find((each) => each.textContent.includes("published"))
        ?.textContent ?? "",
    ),
  );
  assert.equal(await page.locator(".chart canvas").count(), 2);
  await figure(page, "confirm latency")
    .getByText(/\d m?s/)
    .waitFor();
  await page.getByRole("table", { name: "Busiest queues" }).getByRole("link", { name: "orders" }).waitFor();
  await page
    .getByRole("table", { name: "Fastest growing queues" })
    .getByRole("link", { name: "invoices" })
    .waitFor();
});

story("tiles and legends show the same numbers", async ({ page, open }) => {
  await open();
  await figure(page, "published").getByText(/[1-9]/).waitFor();
  await page.waitForFunction(() => {
    const find = (selector, label) =>
      [...document.querySelectorAll(selector)].find((each) => each.textContent.includes(label));
    return ["ready", "published"].every(
      (label) =>
        find(".figure", label).querySelector("b").textContent.replace("/s", "") ===
        find(".chart li", label).querySelector("output").textContent,
    );
  });
});

story("the tiles fill their rows at any width", async ({ page, open }) => {
  await open();
  await figure(page, "consumers").waitFor();
  for (const [width, rows] of [
    [1360, 1],
    [1200, 1],
    [1000, 3],
    [390, 3],
  ]) {
    await page.setViewportSize({ width, height: 850 });
    const tiles = await page
      .locator(".figure")
      .evaluateAll((all) => all.map((each) => [each.offsetTop, each.scrollWidth - each.clientWidth]));
    assert.equal(tiles.filter(([top]) => top === tiles[0][0]).length, tiles.length / rows, `${width} pixels`);
    assert.ok(
      tiles.every(([, excess]) => excess <= 0),
      `${width} pixels`,
    );
  }
});

story("dragging in a chart zooms in, and the URL keeps the period", async ({ page, open }) => {
  await open("#/queues/%2F/orders");
  await page.locator(".chart canvas").first().waitFor();
  await page.getByText("No values are known").first().waitFor({ state: "detached" });
  const area = page.locator(".u-over").first();
  await area.scrollIntoViewIfNeeded();
  // An update can create the chart again, which ends a drag.
  for (let attempt = 0; attempt < 5 && !page.url().includes("zoom="); attempt++) {
    const { x, y, width, height } = await area.boundingBox();
    await page.mouse.move(x + width * 0.25, y + height / 2);
    await page.mouse.down();
    await page.mouse.move(x + width * 0.5, y + height / 2, { steps: 4 });
    await page.mouse.up();
    await page.waitForURL(/zoom=/, { timeout: 4000 }).catch(() => {});
  }
  assert.match(page.url(), /zoom=/);
  const [from, to] = page
    .url()
    .match(/zoom=(\d+)-(\d+)/)
    .slice(1)
    .map(Number);
  assert.ok(to > from && to - from <= 16_000, `a quarter of at most a minute, not ${to - from} ms`);
  await page.reload();
  await page.getByRole("button", { name: "Reset zoom" }).first().click();
  await page.waitForURL((url) => !url.hash.includes("zoom"));
});

story("the list of queues has their number, the age of messages and a trend", async ({ page, open }) => {
  await open("#/queues?filter=invoices");
  await see(page, /^1 of \d+ queues$/);
  await row(page, "invoices")
    .getByRole("img", { name: /^Messages in the last minute/ })
    .waitFor();
  await row(page, "invoices")
    .getByRole("cell", { name: /^(\d+m )?\d+[sm]$/ })
    .waitFor();
});

story("the topology shows the way from an exchange to a queue, with rates", async ({ page, open }) => {
  await open("#/topology?vhost=%2F&filter=orders");
  const picture = page.getByRole("region", { name: "Topology as a picture" });
  await picture
    .locator(".exchange", { hasText: "events" })
    .locator("text", { hasText: /in [1-9]/ })
    .waitFor();
  await picture.locator("text", { hasText: "order.#" }).waitFor();
  await picture.locator(".queue", { hasText: /orders.*out [1-9]/ }).click();
  await title(page, "orders");
});

story("the topology has whole names on a desktop and on a phone", async ({ page, open, call }) => {
  const [exchange, key] = ["billing.events.europe-west", "invoice.created.business.#"];
  const queues = ["billing.invoices.europe-west.high-priority", "billing.invoices.europe-west.low-priority"];
  await call("PUT", "/api/vhosts/names", {});
  await call("PUT", `/api/exchanges/names/${exchange}`, { type: "topic", durable: true });
  for (const name of queues) {
    await call("PUT", `/api/queues/names/${name}`, { durable: true });
    await call("POST", `/api/bindings/names/e/${exchange}/q/${name}`, { routing_key: key });
  }
  await open("#/topology?vhost=names");
  const picture = page.getByRole("region", { name: "Topology as a picture" });
  for (const [width, texts] of [
    [1280, "text"],
    [390, ".name"],
  ]) {
    await page.setViewportSize({ width, height: 800 });
    for (const name of [exchange, key, ...queues])
      await picture.locator(texts, { hasText: name }).first().waitFor();
    assert.ok(await picture.evaluate((element) => element.scrollWidth <= element.clientWidth), `${width} px`);
  }
  await picture.getByRole("link", { name: queues[1] }).click();
  await title(page, queues[1]);
  await open("#/");
  await call("DELETE", "/api/vhosts/names");
});

story(
  "the overview counts the messages of a replicated queue once",
  async ({ page, open, call, cluster }) => {
    // Three replicas have 3000 messages each.
    const before = (await call("GET", "/api/overview")).queue_totals.messages_ready;
    await call("PUT", "/api/queues/%2F/counted", { durable: true, arguments: { "x-queue-type": "quorum" } });
    const connection = await connect(cluster.nodes[1], "counter");
    const channel = await connection.createConfirmChannel();
    for (let i = 0; i < 3000; i++) channel.publish("", "counted", Buffer.from("x"));
    await channel.waitForConfirms();
    await connection.close();
    const after = (await call("GET", "/api/overview")).queue_totals.messages_ready;
    assert.ok(after - before >= 2500 && after - before < 6000, `${before}, then ${after}`);
    await open("#/queues?filter=counted");
    await row(page, "counted").getByText("3,000").first().waitFor();
    await call("DELETE", "/api/queues/%2F/counted");
  },
);

story("queues are filtered, sorted, and the URL keeps both", async ({ page, open }) => {
  await open("#/queues");
  await row(page, "orders").waitFor();
  await page.getByLabel("Filter queues").fill("inv");
  await row(page, "orders").waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Ready" }).click();
  await page.waitForFunction(
    () => location.hash.includes("filter=inv") && location.hash.includes("sort=messages_ready"),
  );
  await page.reload();
  await row(page, "invoices").waitFor();
  assert.equal(await page.getByLabel("Filter queues").inputValue(), "inv");
  assert.equal(await page.getByRole("row").count(), 2);
});

story("a queue is found by a regular expression", async ({ page, open }) => {
  await open("#/queues?filter=%5E(orders%7Cmail)%24&regex=1");
  await row(page, "orders").waitFor();
  assert.equal(await page.getByRole("row").count(), 3);
});

story("columns can be chosen, and stay chosen", async ({ page, open }) => {
  await open("#/queues");
  await page.locator("summary", { hasText: "Columns" }).click();
  await page.getByLabel("Leader", { exact: true }).check();
  await page.getByRole("columnheader", { name: "Leader" }).waitFor();
  await open("#/exchanges");
  await page.getByRole("heading", { name: "Exchanges", level: 1 }).waitFor();
  await open("#/queues");
  await page.getByRole("columnheader", { name: "Leader" }).waitFor();
});

story("a table is exported as CSV that a spreadsheet does not execute", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/%3DHYPERLINK(1)", { durable: true });
  await open("#/queues");
  await row(page, "HYPERLINK").waitFor();
  await page.locator("summary", { hasText: "Export" }).click();
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: /^CSV/ }).click(),
  ]);
  const text = readFileSync(await file.path(), "utf8");
  assert.match(text, /^Virtual host,Name,Type/);
  assert.match(text, /,'=HYPERLINK\(1\),/);
  await call("DELETE", "/api/queues/%2F/%3DHYPERLINK(1)");
});

story("the virtual host that is selected reduces every list", async ({ page, open }) => {
  await open("#/queues");
  await row(page, "orders").waitFor();
  await page.getByRole("combobox", { name: "Virtual host" }).first().selectOption("shop");
  await row(page, "carts").waitFor();
  await row(page, "orders").waitFor({ state: "detached" });
  await page.getByRole("link", { name: "Exchanges" }).click();
  await page.waitForFunction(() => location.hash.includes("vhost=shop"));
});

story("connections and channels are found by the names that clients give", async ({ page, open }) => {
  await open("#/connections");
  await row(page, "web shop").getByRole("link").click();
  await page.getByRole("heading", { name: "web shop" }).waitFor();
  await table(page, "channels").getByRole("link").first().click();
  await see(page, "Publisher confirms");
});

story("a connection is closed", async ({ page, open, cluster }) => {
  const connection = await connect(cluster.nodes[1], "leaking app");
  const closed = new Promise((done) => connection.on("close", done));
  await open("#/connections?filter=127");
  await row(page, "leaking app").getByRole("link").click();
  await page.getByRole("button", { name: "Close…" }).click();
  await confirm(page);
  assert.match((await closed).message, /Closed by admin/);
});

story("a table is exported as JSON with all fields", async ({ page, open }) => {
  await open("#/queues?filter=invoices");
  await row(page, "invoices").waitFor();
  await page.locator("summary", { hasText: "Export" }).click();
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: /^JSON/ }).click(),
  ]);
  const queues = JSON.parse(readFileSync(await file.path(), "utf8"));
  assert.equal(queues.length, 1);
  assert.equal(queues[0].members.length, 3);
});

story("a list of many queues has pages, and the URL names the page", async ({ page, open, call }) => {
  await call("PUT", "/api/vhosts/many", {});
  const queues = Array.from({ length: 130 }, (_, i) => ({
    name: `q${String(i).padStart(3, "0")}`,
    durable: true,
    auto_delete: false,
    arguments: { "x-queue-type": "classic" },
  }));
  await call("POST", "/api/definitions/many", { queues });
  await open("#/queues?vhost=many");
  await row(page, "q000").waitFor();
  await see(page, "Page 1 of 2");
  await page.getByRole("button", { name: "Next" }).click();
  await row(page, "q129").waitFor();
  assert.match(page.url(), /page=2/);
  await page.reload();
  await row(page, "q129").waitFor();
  await call("DELETE", "/api/vhosts/many");
});

story("a short table of a page is exported, too", async ({ page, open }) => {
  await open();
  await table(page, "nodes").getByText("running").nth(2).waitFor();
  await page.locator("summary", { hasText: "Export" }).click();
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: /^JSON/ }).click(),
  ]);
  assert.equal(JSON.parse(readFileSync(await file.path(), "utf8")).length, 3);
});

story("charts show other times, and the URL keeps which one", async ({ page, open }) => {
  await open();
  const time = page.getByLabel("Time of the chart: Queued messages");
  const asked = page.waitForRequest((request) => request.url().includes("lengths_age=600&lengths_incr=10"));
  await time.selectOption("last 10 minutes");
  await asked;
  await page.reload();
  await time.waitFor();
  assert.equal(await time.inputValue(), "600");
  await open("#/queues/%2F/orders"); // Queues have no samples for 10 minutes, but for an hour.
  await title(page, "orders");
  assert.equal(await time.inputValue(), "3600");
});
