// Data that changes while the page is open.
import assert from "node:assert/strict";
import { group, publish, row } from "../story.mjs";

const story = group("updates");

const countOf = (page, name) => row(page, name).locator("td.number").first();

// The number of requests for the list of queues from now on.
function countRequests(page) {
  const asked = [];
  page.on("request", (request) => {
    const { pathname } = new URL(request.url());
    if (pathname === "/api/queues") asked.push(pathname);
  });
  return asked;
}

story("changed data arrives over one connection, without further requests", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/watched", { durable: true });
  const stream = page.waitForResponse((response) => response.url().includes("/api/live?"));
  await open("#/queues?filter=watched");
  await row(page, "watched").waitFor();
  assert.equal((await stream).headers()["content-type"], "text/event-stream");
  const asked = countRequests(page);
  for (const expected of ["1", "2"]) {
    await publish(call, "watched", "x");
    await countOf(page, "watched").getByText(expected, { exact: true }).waitFor();
  }
  assert.deepEqual(asked, []);
});

story("data is refreshed even if a proxy blocks the stream", async ({ page, open, call }) => {
  await page.route("**/api/live?*", (route) => route.abort());
  await open("#/queues?filter=watched");
  await countOf(page, "watched").getByText("2", { exact: true }).waitFor();
  await publish(call, "watched", "x");
  await countOf(page, "watched").getByText("3", { exact: true }).waitFor();
});

story("eight windows of one browser are all up to date", async ({ page, open, context, call }) => {
  await open("#/queues?filter=watched");
  const pages = [page];
  while (pages.length < 8) {
    pages.push(await context.newPage());
    await pages.at(-1).goto(page.url());
    await row(pages.at(-1), "watched").waitFor();
  }
  await publish(call, "watched", "x");
  for (const each of pages) await countOf(each, "watched").getByText("4", { exact: true }).waitFor();
});

story("a hidden tab sends no requests", async ({ page, open, call }) => {
  const opened = page.waitForResponse((response) => response.url().includes("/api/live?"));
  await open("#/queues?filter=watched");
  await row(page, "watched").waitFor();
  await opened;
  const hide = (isHidden) =>
    page.evaluate((hidden) => {
      Object.defineProperty(document, "hidden", { value: hidden, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, isHidden);
  const closed = page.waitForEvent("requestfailed", (request) => request.url().includes("/api/live?"));
  await hide(true);
  await closed;
  await call("DELETE", "/api/queues/%2F/watched/contents");
  await hide(false);
  await countOf(page, "watched").getByText("0", { exact: true }).waitFor();
});

story("nothing is refreshed if the user disables this", async ({ page, open, call }) => {
  await page.clock.install();
  await open("#/queues?filter=watched");
  await countOf(page, "watched").getByText("0", { exact: true }).waitFor();
  const last = page.waitForResponse((response) => new URL(response.url()).pathname === "/api/queues");
  await page.getByRole("combobox", { name: "Refresh" }).selectOption("0");
  await last;
  const asked = countRequests(page);
  await publish(call, "watched", "x");
  await page.clock.fastForward(60_000);
  await page.getByRole("button", { name: "Refresh", exact: true }).click();
  await countOf(page, "watched").getByText("1", { exact: true }).waitFor();
  assert.equal(asked.length, 1);
  await call("DELETE", "/api/queues/%2F/watched");
});
