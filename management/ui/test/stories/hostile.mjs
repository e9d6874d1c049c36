// Names, properties and payloads that contain HTML and scripts. After each story, the runner checks that no script ran.
import assert from "node:assert/strict";
import { ATTACK, ODD_NAMES } from "../content.mjs";
import { confirm, group, openForm, PAGES, row, see, settle, table, title } from "../story.mjs";

const story = group("hostile");
const attacked = encodeURIComponent(ATTACK);

// Checks that no name from a client has become an HTML element.
async function checkIsText(page, hash) {
  await settle(page);
  assert.equal(await page.locator("main :is(img, script, iframe, object, embed)").count(), 0, hash);
  const targets = await page
    .locator("main a")
    .evaluateAll((links) => links.map((a) => a.getAttribute("href")));
  for (const target of targets) assert.match(target, /^#\//, hash);
}

story("names of clients are text on every page", async ({ page, open }) => {
  for (const hash of PAGES) {
    await open(hash);
    await checkIsText(page, hash);
  }
});

story("names of clients are text on the page of each object", async ({ page, open, call }) => {
  const connections = await call("GET", "/api/connections");
  const connection = connections.find((each) => each.user_provided_name?.startsWith("packer <img"));
  const [channel] = await call("GET", `/api/connections/${encodeURIComponent(connection.name)}/channels`);
  for (const hash of [
    `#/queues/%2F/${attacked}`,
    `#/exchanges/%2F/${attacked}`,
    `#/users/${attacked}`,
    `#/vhosts/${attacked}`,
    `#/queues/${attacked}/${attacked}`,
    `#/connections/${encodeURIComponent(connection.name)}`,
    `#/channels/${encodeURIComponent(channel.name)}`,
    `#/queues?filter=${attacked}&vhost=${attacked}`,
  ]) {
    await open(hash);
    await checkIsText(page, hash);
    await see(page.locator("main"), "<img src=x");
  }
});

story("headers, properties and payloads are text", async ({ page, open }) => {
  await open(`#/queues/%2F/${attacked}`);
  const list = await openForm(page, "Browse messages");
  await list.locator("li button.row").first().click();
  await list.locator(".payload pre", { hasText: "<script>" }).first().waitFor();
  await checkIsText(page, "browsed");
  const form = await openForm(page, "Get messages");
  await form.getByRole("button", { name: "Get messages" }).click();
  await form.locator(".payload pre", { hasText: "<script>" }).first().waitFor();
  await checkIsText(page, "got");
});

story("a hostile name is text in search, dialogs and messages", async ({ page, open }) => {
  await open(`#/exchanges/%2F/${attacked}`);
  await openForm(page, "Where would a message go?");
  await page.keyboard.press("Control+k");
  await page.locator("dialog input:focus").waitFor();
  await page.keyboard.type("<img");
  await page.locator("#hits").getByRole("option", { name: /<img/ }).first().waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Delete…" }).click();
  await confirm(page, ATTACK);
  await see(page, "was deleted");
});

story("a queue with a hostile name can be deleted", async ({ page, open }) => {
  await open(`#/queues/%2F/${attacked}`);
  await page.getByRole("button", { name: "Delete…" }).click();
  await confirm(page, ATTACK);
  await see(page, "was deleted");
});

story("names with any characters have a page", async ({ page, open, call }) => {
  await open("#/queues?vhost=odd");
  for (const name of ODD_NAMES) {
    await table(page, "queues").getByRole("link", { name, exact: true }).click();
    await title(page, name);
    await page.getByRole("link", { name: "odd", exact: true }).click();
    await title(page, "Queues");
  }
  // Browsers would resolve these paths, so the request would reach another object.
  await open("#/queues/odd/%2E%2E");
  await see(page, "Browsers cannot address an object named");
  await call("DELETE", "/api/vhosts/odd");
});
