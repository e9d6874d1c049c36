import { PASSWORD } from "../cluster.mjs";
import assert from "node:assert/strict";
import { group, logIn, row, see, title } from "../story.mjs";

const story = group("login");

story(
  "a user logs in and sees the overview",
  async ({ page, open }) => {
    await open();
    await page.getByLabel("User").fill("admin");
    await page.getByLabel("Password").fill(PASSWORD);
    await page.getByRole("button", { name: "Log in" }).click();
    await page.getByRole("heading", { name: "Overview" }).waitFor();
    await see(page, "stories");
    assert.match(await page.title(), /stories/);
  },
  "",
);

story(
  "a wrong password is refused without a dialog of the browser",
  async ({ page, open }) => {
    await open();
    await page.getByLabel("User").fill("admin");
    await page.getByLabel("Password").fill("wrong");
    await page.getByRole("button", { name: "Log in" }).click();
    await see(page, "The name or the password is wrong.");
  },
  "",
);

story(
  "a user without a tag sees which tags are needed",
  async ({ page, open, call }) => {
    await call("PUT", "/api/users/untagged", { password: PASSWORD, tags: "" });
    await open();
    await page.getByLabel("User").fill("untagged");
    await page.getByLabel("Password").fill(PASSWORD);
    await page.getByRole("button", { name: "Log in" }).click();
    await see(page, "it needs the tag management");
  },
  "",
);

story(
  "a link in a new tab needs no second login, and logging out ends both",
  async ({ page, open, context, cluster }) => {
    await open("#/queues");
    await page.getByRole("heading", { name: "Queues", level: 1 }).waitFor();
    const other = await context.newPage();
    await other.goto(`${cluster.nodes[0].url}/#/exchanges`);
    await other.getByRole("heading", { name: "Exchanges", level: 1 }).waitFor();
    await other.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("button", { name: "Log in" }).waitFor();
  },
);

story(
  "a new tab is logged in even if the other tab answers late",
  async ({ page, open, context, cluster }) => {
    await open("#/queues");
    await title(page, "Queues");
    await page.evaluate(() => {
      const post = BroadcastChannel.prototype.postMessage;
      BroadcastChannel.prototype.postMessage = function (message) {
        setTimeout(() => post.call(this, message), 1000);
      };
    });
    const other = await context.newPage();
    await other.goto(`${cluster.nodes[0].url}/#/exchanges`);
    await title(other, "Exchanges");
  },
);

story(
  "a password that is changed ends the session",
  async ({ page, open, call }) => {
    await call("PUT", "/api/users/temporary", { password: "first", tags: "monitoring" });
    await open("#/queues");
    await logIn(page, "temporary", "first");
    await title(page, "Queues");
    await row(page, "orders").waitFor();
    await call("PUT", "/api/users/temporary", { password: "second", tags: "monitoring" });
    await see(page, "The password has changed");
    await logIn(page, "temporary", "second");
    await title(page, "Queues");
    await call("DELETE", "/api/users/temporary");
  },
  "",
);
