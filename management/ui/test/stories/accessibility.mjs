import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { group, openForm, PAGES, settle } from "../story.mjs";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

const OBJECTS = [
  "#/queues/%2F/orders",
  "#/exchanges/%2F/events",
  "#/users/monitor",
  "#/vhosts/shop",
  "#/nodes/warren%40n1",
];

async function check(page, what, options = {}) {
  await page.evaluate(axe);
  const faults = await page.evaluate(async (options) => {
    const { violations } = await window.axe.run(options);
    const textOf = ({ id, nodes }) =>
      `${id}: ${nodes
        .slice(0, 3)
        .map((node) => node.html)
        .join(" | ")}`;
    return violations.filter(({ impact }) => impact === "serious" || impact === "critical").map(textOf);
  }, options);
  assert.deepEqual(faults, [], what);
}

const light = group("accessibility");

light("no page has a serious fault of accessibility", async ({ page, open }) => {
  for (const hash of PAGES) {
    await open(hash);
    await settle(page);
    await check(page, hash);
  }
});

const others = group("accessibility of objects");

others(
  "no object's page has a serious fault of accessibility, with all forms open",
  async ({ page, open }) => {
    for (const hash of OBJECTS) {
      await open(hash);
      await settle(page);
      for (const summary of await page.locator("details.fold > summary").all()) await summary.click();
      await settle(page);
      await check(page, hash);
    }
  },
);

others("dialogs and search have no serious fault of accessibility", async ({ page, open }) => {
  await open("#/queues/%2F/orders");
  await page.getByRole("button", { name: "Purge…" }).click();
  await page.getByRole("dialog").waitFor();
  await check(page, "a question");
  await page.keyboard.press("Escape");
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search pages and objects" }).waitFor();
  await check(page, "search");
});

others("the dark colours have enough contrast", async ({ page, open }) => {
  await page.emulateMedia({ colorScheme: "dark" });
  for (const hash of [
    "",
    "#/queues",
    "#/cluster",
    "#/diagnosis",
    "#/topology",
    "#/policies",
    "#/shovels",
    ...OBJECTS,
  ]) {
    await open(hash);
    await settle(page);
    await check(page, `${hash}, dark`, { runOnly: ["color-contrast"] });
  }
});

others(
  "the login has no serious fault of accessibility",
  async ({ page, open }) => {
    await open();
    await page.getByRole("button", { name: "Log in" }).waitFor();
    await check(page, "login");
  },
  "",
);
