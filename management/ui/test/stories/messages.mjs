// Messages in a queue: read, found, selected.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { PASSWORD } from "../cluster.mjs";
import { confirm, group, openForm, payloadsIn, publish, see } from "../story.mjs";

const story = group("messages");
const messagesIn = (list) => list.locator("li button.row");

async function browse(page, open, queue) {
  await open(`#/queues/%2F/${queue}`);
  const list = await openForm(page, "Browse messages");
  await messagesIn(list).first().waitFor();
  return list;
}

story("selected messages are moved, and the others stay", async ({ page, open, call }) => {
  for (const name of ["failed", "checked"]) await call("PUT", `/api/queues/%2F/${name}`, { durable: true });
  for (const text of ["one", "two", "three", "four"]) await publish(call, "failed", text);
  const list = await browse(page, open, "failed");
  await list.getByLabel("Select message 2").check();
  await list.getByLabel("Select message 4").check();
  await list.getByText("2 messages selected").waitFor();
  await list.getByLabel("Queue", { exact: true }).fill("checked");
  await list.getByRole("button", { name: "Apply" }).click();
  await see(page, "2 messages processed.");
  assert.deepEqual(await payloadsIn(call, "failed"), ["one", "three"]);
  assert.deepEqual(await payloadsIn(call, "checked"), ["two", "four"]);
});

story("dead letters are returned to their original queue", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/dead", { durable: true });
  await call("PUT", "/api/queues/%2F/work", {
    durable: true,
    arguments: { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead" },
  });
  for (const text of ["first", "second"]) await publish(call, "work", text);
  await call("POST", "/api/queues/%2F/work/get", {
    count: 2,
    ackmode: "reject_requeue_false",
    encoding: "auto",
  });
  const list = await browse(page, open, "dead");
  await list.getByLabel("Select all messages shown").check();
  await list.getByLabel("With the selected messages").selectOption("return");
  await list.getByRole("button", { name: "Apply" }).click();
  await see(page, "2 messages processed.");
  assert.deepEqual(await payloadsIn(call, "dead"), []);
  assert.deepEqual(await payloadsIn(call, "work"), ["first", "second"]);
});

story("a selected message is deleted after a confirmation", async ({ page, open, call }) => {
  const list = await browse(page, open, "failed");
  await list.getByLabel("Select message 1").check();
  await list.getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "failed");
  await see(page, "The selected messages were deleted.");
  assert.deepEqual(await payloadsIn(call, "failed"), ["three"]);
});

story(
  "a message of AMQP 1.0 shows its sections, and a string as text",
  async ({ page, open, call, cluster }) => {
    await call("PUT", "/api/queues/%2F/sections", { durable: true });
    const script = `
import sys, types
from tests.harness.amqp10 import Client, Described, encode
message = encode(Described(0x73, [None, None, None, "the subject"])) + encode(Described(0x77, "plain words"))
Client(types.SimpleNamespace(port=int(sys.argv[1]), login=("admin", sys.argv[2]))).send("/queues/sections", message)`;
    const cwd = new URL("../../../..", import.meta.url);
    await promisify(execFile)(
      "python3",
      ["-B", "-c", script, cluster.nodes[0].amqp.split(":")[1], PASSWORD],
      { cwd },
    );
    const list = await browse(page, open, "sections");
    await messagesIn(list).first().click();
    for (const text of ["Properties of AMQP 1.0", "the subject", "plain words"]) await see(page, text);
  },
);

story("a message deep in a queue is found by its text", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/deep", { durable: true });
  for (let i = 1; i <= 140; i++) await publish(call, "deep", i === 133 ? "the needle" : `straw ${i}`);
  const list = await browse(page, open, "deep");
  await list.getByLabel("Filter messages").fill("NEEDLE");
  await list.getByText("No message on this page matches the filter.").waitFor();
  await list.getByRole("button", { name: "Find next" }).click();
  await messagesIn(list).filter({ hasText: "the needle" }).waitFor();
  assert.equal(await messagesIn(list).count(), 1);
  await list.getByRole("button", { name: "Find next" }).click();
  await see(page, "No later message matches.");
  await call("DELETE", "/api/queues/%2F/deep");
});

story("gzip, CBOR and binary payloads are readable", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/packed", { durable: true });
  const bytes = [
    gzipSync('{"packed":true}'),
    Buffer.from("a26161016162820203", "hex"), // {"a": 1, "b": [2, 3]}
    Buffer.from("00010203fffe", "hex"),
  ];
  for (const each of bytes) {
    await publish(call, "packed", each.toString("base64"), { encoding: "base64" });
  }
  const list = await browse(page, open, "packed");
  for (const [i, text] of ['"packed": true', '"b": [', "00 01 02 03 ff fe"].entries()) {
    await messagesIn(list).nth(i).click();
    await list.locator("pre", { hasText: text }).waitFor();
  }
  await call("DELETE", "/api/queues/%2F/packed");
});

story("a message is copied as a command that publishes it", async ({ page, open, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  const list = await browse(page, open, "failed");
  await messagesIn(list).first().click();
  await list.getByRole("button", { name: "Copy as curl" }).click();
  await list.getByRole("button", { name: "Copied" }).waitFor();
  const text = await page.evaluate(() => navigator.clipboard.readText());
  assert.match(text, /^curl -u admin -X POST .*"payload":"three".*amq\.default\/publish$/);
});

story("messages are found by a header, and the URL keeps the search", async ({ page, open, call }) => {
  await call("PUT", "/api/queues/%2F/regions", { durable: true });
  for (const region of ["north", "south"])
    await publish(call, "regions", `to ${region}`, { headers: { region } });
  const list = await browse(page, open, "regions");
  await list.getByLabel("Filter messages").fill("region=south");
  await messagesIn(list).filter({ hasText: "to north" }).waitFor({ state: "detached" });
  await page.reload();
  await messagesIn(list).filter({ hasText: "to south" }).waitFor();
  assert.equal(await messagesIn(list).count(), 1);
  await call("DELETE", "/api/queues/%2F/regions");
});
