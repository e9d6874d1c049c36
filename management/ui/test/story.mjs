// Functions that define stories, and steps that many stories use.
import { PASSWORD } from "./cluster.mjs";

// The stories of a group run one after the other. Several groups run at the same time, so each group needs
// its own objects. `isAlone`: the group runs after all others, because it stops nodes or changes the whole
// cluster.
export const groups = [];

export function group(name, { isAlone = false } = {}) {
  const stories = [];
  groups.push({ name, isAlone, stories });
  // `as`: the user that is logged in; "": none.
  return (name, run, as = "admin") => stories.push({ name, run, as });
}

export const see = (page, text, options) => page.getByText(text).first().waitFor(options);
export const row = (page, text) => page.getByRole("row").filter({ hasText: text }).first();
export const table = (page, name) => page.getByRole("region", { name: `Table of ${name}` });

export const figure = (page, label) =>
  page.locator(".figure").filter({ has: page.getByText(label, { exact: true }) });
export const finding = (page, text) =>
  page.getByRole("list", { name: "Findings" }).getByRole("listitem").filter({ hasText: text }).first();

// Opens a folded form, and returns it.
export async function openForm(page, title) {
  await page.locator("summary", { hasText: title }).first().click();
  return page.locator("details.fold", { has: page.getByRole("heading", { name: title }) });
}

export async function confirm(page, name) {
  const dialog = page.getByRole("dialog");
  if (name) await dialog.getByRole("textbox").fill(name);
  await dialog.locator("footer button").last().click();
  await dialog.waitFor({ state: "detached" });
}

export async function logIn(page, name, password = PASSWORD) {
  await page.getByLabel("User").fill(name);
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Log in" }).click();
}

export const title = (page, name) => page.getByRole("heading", { name, level: 1, exact: true }).waitFor();

// Publishes to a queue. `more`: properties and encoding.
export const publish = (call, queue, payload, { vhost = "%2F", encoding = "string", ...properties } = {}) =>
  call("POST", `/api/exchanges/${vhost}/amq.default/publish`, {
    routing_key: queue,
    payload,
    payload_encoding: encoding,
    properties,
  });

export const payloadsIn = async (call, queue) =>
  (await call("GET", `/api/queues/%2F/${encodeURIComponent(queue)}/messages`)).map(({ payload }) => payload);

export const PAGES = [
  "",
  "#/diagnosis",
  "#/help",
  "#/connections",
  "#/channels",
  "#/exchanges",
  "#/queues",
  "#/topology",
  "#/find-message",
  "#/cluster",
  "#/replication",
  "#/standby",
  "#/backups",
  "#/users",
  "#/vhosts",
  "#/policies",
  "#/limits",
  "#/definitions",
  "#/feature-flags",
  "#/federation",
  "#/shovels",
  "#/mqtt",
  "#/tracing",
];

// Waits until the page has loaded its data.
export async function settle(page) {
  await page.locator("main h1").waitFor();
  await page.waitForFunction(() => !document.querySelector(".loading"));
}
