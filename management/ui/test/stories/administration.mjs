import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { confirm, group, logIn, openForm, row, see, table, title } from "../story.mjs";

const story = group("administration");

story("a user is added, gets permissions, and is deleted", async ({ page, open }) => {
  await open("#/users");
  const form = await openForm(page, "Add a user");
  await form.getByLabel("Name", { exact: true }).fill("ann");
  await form.getByLabel("Password", { exact: true }).fill("a new password");
  await form.getByLabel("Password again").fill("another one");
  await form.getByRole("button", { name: "Add user" }).click();
  await see(page, "The passwords differ.");
  await form.getByLabel("Password again").fill("a new password");
  await form.getByLabel("monitoring").check();
  await form.getByRole("button", { name: "Add user" }).click();
  await page.getByRole("heading", { name: "ann" }).waitFor();
  await see(page, "This user cannot use any virtual host.");
  await page.getByRole("button", { name: "Set permissions" }).click();
  await table(page, "permissions").waitFor();
  await page.getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "ann");
  await see(page, "was deleted");
});

story("the access of a user is explained", async ({ page, open }) => {
  await open("#/users");
  const form = await openForm(page, "Explain access");
  await form.getByLabel("User", { exact: true }).fill("nobody");
  await form.getByRole("button", { name: "Explain", exact: true }).click();
  await row(page, "the user does not exist").getByText("refused").waitFor();
});

story("a virtual host is added, limited and deleted", async ({ page, open }) => {
  await open("#/vhosts");
  let form = await openForm(page, "Add a virtual host");
  await form.getByLabel("Name", { exact: true }).fill("test/1");
  await form.getByRole("button", { name: "Add virtual host" }).click();
  await page.getByRole("heading", { name: "test/1" }).waitFor();
  form = await openForm(page, "Limits");
  await form.getByLabel("Limit the number of").selectOption("max-queues");
  await form.getByLabel("To", { exact: true }).fill("3");
  await form.getByRole("button", { name: "Set limit" }).click();
  await see(page, "The limit was saved.");
  await form.getByLabel("Limit the number of").selectOption("max-stored-bytes");
  await form.getByLabel("To", { exact: true }).fill("1048576");
  await form.getByRole("button", { name: "Set limit" }).click();
  await row(page, "max-stored-bytes").getByText("1.0 MiB").waitFor();
  await open("#/limits");
  await row(page, /test\/1.*max-queues/).waitFor();
  await open("#/vhosts/test%2F1");
  await page.getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "test/1");
  await see(page, "was deleted");
});

story("a policy shows what it would match, and applies at once", async ({ page, open }) => {
  await open("#/policies");
  const form = await openForm(page, "Add or replace a policy");
  await form.getByLabel("Name", { exact: true }).fill("short");
  await form.getByLabel("Pattern").fill("^cache$");
  await see(page, /Matches 1 of \d+ queues: cache/);
  await form.getByLabel("Definition: name 1").fill("message-ttl");
  await form.getByLabel("Definition: value 1").fill("60000");
  await form.getByRole("button", { name: "Save policy" }).click();
  await confirm(page);
  await row(page, "^cache$").waitFor();
  await open("#/queues/%2F/cache");
  await page.getByRole("link", { name: "short" }).waitFor();
  await open("#/policies");
  await row(page, "^cache$").getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "short");
  await row(page, "^cache$").waitFor({ state: "detached" });
});

story("definitions are exported and imported", async ({ page, open }) => {
  await open("#/definitions");
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: "Export definitions" }).click(),
  ]);
  const text = readFileSync(await file.path(), "utf8");
  assert.ok(JSON.parse(text).queues.some((queue) => queue.name === "orders"));
  await page
    .getByLabel("File")
    .setInputFiles({ name: "d.json", mimeType: "application/json", buffer: Buffer.from(text) });
  await page.getByRole("button", { name: "Import definitions" }).click();
  await confirm(page);
  await see(page, "The definitions were imported.");
  const odd = JSON.stringify({ exchanges: [{ vhost: "/", name: "odd", type: "x-odd" }] });
  await page
    .getByLabel("File")
    .setInputFiles({ name: "odd.json", mimeType: "application/json", buffer: Buffer.from(odd) });
  await see(page, "1 object");
  await page.getByRole("button", { name: "Import definitions" }).click();
  await confirm(page);
  await see(page, "Skipped exchanges[0]");
});

story("topic permissions are set and removed", async ({ page, open }) => {
  await open("#/users/shopkeeper");
  const form = await openForm(page, "Topic permissions");
  await form.getByText("None: all routing keys are allowed.").waitFor();
  await form.getByLabel("Write").fill("^shop\\.");
  await form.getByRole("button", { name: "Set topic permission" }).click();
  await row(page, "^shop\\.").getByRole("button", { name: "Remove" }).click();
  await confirm(page);
  await form.getByText("None: all routing keys are allowed.").waitFor();
});

story("a user's connections are limited", async ({ page, open }) => {
  await open("#/users/shopkeeper");
  const form = await openForm(page, "Limits");
  await form.getByLabel("To", { exact: true }).fill("7");
  await form.getByRole("button", { name: "Set limit" }).click();
  await see(page, "The limit was saved.");
  await open("#/limits");
  await row(page, "shopkeeper").getByRole("button", { name: "Remove" }).click();
  await confirm(page);
  await row(page, "shopkeeper").waitFor({ state: "detached" });
});

story("a new password works at the next login", async ({ page, open, context, call }) => {
  await call("PUT", "/api/users/bert", { password: "old", tags: "management" });
  await open("#/users/bert");
  const form = await openForm(page, "Change password and tags");
  await form.getByLabel("Password", { exact: true }).fill("a new one");
  await form.getByLabel("Password again").fill("a new one");
  await form.getByRole("button", { name: "Change user" }).click();
  await see(page, "The user bert was saved.");
  await page.getByRole("button", { name: "Log out" }).first().click();
  await logIn(page, "bert", "a new one");
  await page.locator(".bar .user", { hasText: "bert" }).waitFor();
  await call("DELETE", "/api/users/bert");
});

story("an operator policy limits the settings of a policy", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/bounded", { durable: true });
  await call("PUT", "/api/policies/%2F/long", {
    pattern: "^bounded$",
    definition: { "max-length": 500 },
    "apply-to": "queues",
  });
  await open("#/policies");
  const form = await openForm(page, "Add or replace an operator policy");
  await form.getByLabel("Name", { exact: true }).fill("bound");
  await form.getByLabel("Pattern").fill("^bounded$");
  await form.getByLabel("Applies to").selectOption("queues");
  await form.getByLabel("Definition: name 1").fill("max-length");
  await form.getByLabel("Definition: value 1").fill("100");
  await form.getByRole("button", { name: "Save policy" }).click();
  await confirm(page);
  await see(page, "The policy bound was saved.");
  await open("#/queues/%2F/bounded");
  await page.locator(".facts > div", { hasText: "Effective policy" }).getByText("100").waitFor();
  await call("DELETE", "/api/operator-policies/%2F/bound");
  await call("DELETE", "/api/policies/%2F/long");
  await call("DELETE", "/api/queues/%2F/bounded");
});

story("a user gets a tag, and keeps the password", async ({ page, open, call }) => {
  await call("PUT", "/api/users/carla", { password: "kept", tags: "" });
  await open("#/users/carla");
  const form = await openForm(page, "Change password and tags");
  await form.getByLabel("management").check();
  await form.getByRole("button", { name: "Change user" }).click();
  await see(page, "The user carla was saved.");
  await page.getByRole("button", { name: "Log out" }).first().click();
  await logIn(page, "carla", "kept");
  await page.locator(".bar .user", { hasText: "carla" }).waitFor();
  await call("DELETE", "/api/users/carla");
});

story(
  "a virtual host follows the configured queue type until one is chosen",
  async ({ page, open, call }) => {
    const stored = async () =>
      (await call("GET", "/api/definitions")).vhosts.find((each) => each.name === "plain").default_queue_type;
    await open("#/vhosts");
    let form = await openForm(page, "Add a virtual host");
    await form.getByLabel("Name", { exact: true }).fill("plain");
    await form.getByRole("button", { name: "Add virtual host" }).click();
    await page.getByRole("heading", { name: "plain" }).waitFor();
    assert.equal(await stored(), undefined);
    form = await openForm(page, "Change");
    await form.getByLabel("Default queue type").selectOption("quorum");
    const saved = page.waitForResponse((response) => response.request().method() === "PUT");
    await form.getByRole("button", { name: "Change virtual host" }).click();
    await saved;
    assert.equal(await stored(), "quorum");
    await call("DELETE", "/api/vhosts/plain");
  },
);

story("a protected virtual host cannot be deleted", async ({ page, open, call }) => {
  await call("PUT", "/api/vhosts/precious", {});
  await open("#/vhosts/precious");
  await page.getByRole("button", { name: "Protect…" }).click();
  await confirm(page);
  await page.getByRole("button", { name: "Remove protection…" }).waitFor();
  assert.equal(await page.getByRole("button", { name: "Delete…" }).isDisabled(), true);
  await page.getByRole("button", { name: "Remove protection…" }).click();
  await confirm(page);
  await see(page, "precious can be deleted.");
  await call("DELETE", "/api/vhosts/precious");
});
