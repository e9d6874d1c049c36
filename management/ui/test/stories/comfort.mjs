import assert from "node:assert/strict";
import { group, openForm, PAGES, row, see, settle, title } from "../story.mjs";

const story = group("comfort");

story("the keyboard finds any page and object", async ({ page, open }) => {
  await open();
  await title(page, "Overview");
  await page.keyboard.press("Control+k");
  await page.locator("dialog input:focus").waitFor();
  await page.keyboard.type("invoi");
  await page.getByRole("option", { name: /invoices/ }).waitFor();
  await page.keyboard.press("Enter");
  await title(page, "invoices");
});

story("a queue is deleted with the keyboard alone", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/typed", { durable: true });
  await open("#/queues/%2F/typed");
  await page.getByRole("button", { name: "Delete…" }).focus();
  await page.keyboard.press("Enter");
  await page.getByRole("dialog").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Delete…" }).focus();
  await page.keyboard.press("Enter");
  await page.locator("dialog input:focus").waitFor();
  await page.keyboard.type("typed");
  await page.keyboard.press("Enter");
  await see(page, "was deleted");
});

story("dark mode is chosen and kept", async ({ page, open }) => {
  await open();
  await page.getByLabel("Colours").selectOption("dark");
  await page.reload();
  await title(page, "Overview");
  assert.equal(await page.evaluate(() => document.documentElement.dataset.theme), "dark");
});

story("a phone shows every page without scrolling sideways", async ({ page, open }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  for (const hash of [...PAGES, "#/queues/%2F/orders", "#/exchanges/%2F/events", "#/users/monitor"]) {
    await open(hash);
    await settle(page);
    const excess = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    assert.ok(excess <= 0, `${hash} is ${excess} pixels too wide`);
  }
});

story("a phone's menu leads to every page", async ({ page, open }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open();
  await title(page, "Overview");
  const name = page.locator(".bar .cluster", { hasText: "stories" });
  assert.ok(
    await name.evaluate((each) => each.scrollWidth <= each.clientWidth),
    "the cluster's name is cut off",
  );
  assert.ok((await page.getByLabel("Virtual host").boundingBox()).width > 150);
  await page.getByRole("button", { name: "Menu" }).click();
  await page.getByRole("link", { name: "Queues", exact: true }).click();
  await title(page, "Queues");
});

story("deleted objects and unknown pages are explained", async ({ page, open }) => {
  await open("#/queues/%2F/gone");
  await see(page, "There is no such object. It may have been deleted.");
  await open("#/nonsense");
  await see(page, "There is no such page.");
  await page.getByRole("link", { name: "Back to the overview" }).click();
  await title(page, "Overview");
});

story("the page of an empty virtual host explains what to do", async ({ page, open, call }) => {
  await call("PUT", "/api/vhosts/empty", {});
  await open("#/queues?vhost=empty");
  await see(page, "There are no queues here.");
  await openForm(page, "Add a queue");
  assert.equal(await page.getByRole("combobox", { name: "Virtual host" }).nth(1).inputValue(), "empty");
  await open("#/queues?vhost=empty&filter=x");
  await see(page, "There are no queues here.");
  await call("DELETE", "/api/vhosts/empty");
});

story("RabbitMQ's bookmarks open the same pages", async ({ page, open, cluster }) => {
  await open("#/queues/%2F/orders");
  await title(page, "orders");
  await open("#/exchanges/%2F/amq.default");
  await title(page, "(default exchange)");
  await open(`#/nodes/${encodeURIComponent(cluster.nodes[1].name)}`);
  await title(page, cluster.nodes[1].name);
  await open("#/federation-upstreams");
  await title(page, "Federation");
});

story("the page needs no other host, and executes no other script", async ({ page, open, cluster }) => {
  const hosts = new Set();
  page.on("request", (request) => hosts.add(new URL(request.url()).origin));
  const response = await open("#/queues");
  await row(page, "orders").waitFor();
  assert.deepEqual([...hosts], [cluster.nodes[0].url]);
  assert.match(response.headers()["content-security-policy"], /default-src 'none'; script-src 'self'/);
});
