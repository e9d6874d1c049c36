// What users may see and do.
import assert from "node:assert/strict";
import { confirm, group, openForm, row, see, title } from "../story.mjs";

const story = group("permissions");

story(
  "a user with the tag management only sees its own virtual host",
  async ({ page, open }) => {
    await open("#/queues");
    await row(page, "carts").waitFor();
    assert.equal(await page.getByRole("row", { name: /orders/ }).count(), 0);
    assert.equal(await page.getByRole("link", { name: "Users" }).count(), 0);
    await open("#/users");
    await see(page, "This page needs a tag that your user does not have.");
    await open("");
    await page.getByRole("heading", { name: "Overview" }).waitFor();
  },
  "shopkeeper",
);

story(
  "an error of the broker is shown unchanged",
  async ({ page, open }) => {
    await open("#/queues/%2F/orders");
    await page.getByRole("button", { name: "Purge…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByRole("textbox").fill("orders");
    await dialog.locator("button.danger").click();
    await see(page, /refused/i);
  },
  "monitor",
);

story(
  "a policymaker sets policies, and sees no users",
  async ({ page, open, call }) => {
    await open("#/policies");
    const form = await openForm(page, "Add or replace a policy");
    assert.equal(await page.getByText("Add or replace an operator policy").count(), 0);
    assert.equal(await page.getByRole("link", { name: "Users" }).count(), 0);
    await form.getByLabel("Name", { exact: true }).fill("mine");
    await form.getByLabel("Pattern").fill("^never$");
    await form.getByLabel("Definition: name 1").fill("max-length");
    await form.getByLabel("Definition: value 1").fill("1");
    await form.getByRole("button", { name: "Save policy" }).click();
    await confirm(page);
    await see(page, "The policy mine was saved.");
    await call("DELETE", "/api/policies/shop/mine");
  },
  "planner",
);
