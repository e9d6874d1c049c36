// A stream: its offsets, its clients with their lag, and its messages.
import amqp from "amqplib";
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { PASSWORD } from "../cluster.mjs";
import { confirm, group, openForm, publish, see, table } from "../story.mjs";

const story = group("streams");

const hex = (digits) => Buffer.from(digits, "hex");
function sized(width, ...parts) {
  const [size, content] = [Buffer.alloc(width), Buffer.concat(parts)];
  size.writeUIntBE(content.length, 0, width);
  return Buffer.concat([size, content]);
}
const text = (value) => sized(2, Buffer.from(value));

// Connects with the stream protocol: declares a publisher, subscribes without credit, and stores the offset 9.
async function attach(node, stream) {
  const [host, port] = node.stream.split(":");
  const socket = connect(Number(port), host);
  socket.on("error", () => {});
  const send = (head, ...parts) => socket.write(sized(4, hex(head), ...parts));
  const ask = (...frame) => (send(...frame), once(socket, "data"));
  await ask("0011000100000001", hex("00000000")); // PeerProperties
  await ask("0012000100000002"); // SaslHandshake
  await ask("0013000100000003", text("PLAIN"), sized(4, Buffer.from(`\0admin\0${PASSWORD}`)));
  socket.resume();
  send("001400010010000000000000"); // Tune
  send("0015000100000004", text("/")); // Open
  send("000100010000000507", text("cashier"), text(stream)); // DeclarePublisher
  send("000700010000000609", text(stream), hex("00010000")); // Subscribe
  send("000a0001", text("billing"), text(stream), hex("0000000000000009")); // StoreOffset
  return socket;
}

story("a stream is added, shows its clients, and is read from an offset or a time", async (given) => {
  const { page, open, call, cluster } = given;
  await open("#/queues");
  const form = await openForm(page, "Add a queue");
  await form.getByLabel("Name", { exact: true }).fill("sales");
  await form.getByLabel("Type").first().selectOption("stream");
  await form.getByLabel("Arguments: name 1").fill("x-max-age");
  await form.getByLabel("Arguments: value 1").fill("7D");
  await form.getByRole("button", { name: "Add queue" }).click();
  await see(page, "First offset");
  for (const absent of ["Purge…", "Get messages", "Move messages"])
    assert.equal(await page.getByText(absent).count(), 0);

  for (let i = 0; i < 30; i++) await publish(call, "sales", `sale ${i}`);
  const socket = await attach(cluster.nodes[1], "sales");
  const connection = await amqp.connect(`amqp://admin:${PASSWORD}@${cluster.nodes[2].amqp}`);
  try {
    const channel = await connection.createChannel();
    await channel.prefetch(5);
    await channel.consume("sales", () => {}, { arguments: { "x-stream-offset": "first" } });
    await page.reload();
    const cell = (name, content) => table(page, name).getByRole("cell", { name: content, exact: true });
    await cell("consumers", "25").waitFor();
    await cell("stream consumers", "30").waitFor();
    await cell("stream publishers", "cashier").waitFor();
    await cell("stored offsets", "20").waitFor();

    const list = await openForm(page, "Browse messages");
    const startsWith = (payload) => list.locator("li:first-child", { hasText: payload }).waitFor();
    await startsWith("sale 0");
    await list.getByRole("button", { name: "Next" }).click();
    await startsWith("sale 20");
    await list.getByLabel("From offset").fill("27");
    await startsWith("sale 27");
    await list.locator("li button.row").first().click();
    await list.locator("pre", { hasText: "sale 27" }).waitFor();
    await list.getByLabel("from time").fill("2999-01-01T00:00");
    await see(page, "There are no messages from here on.");
    await list.getByLabel("from time").fill("2020-01-01T00:00");
    await startsWith("sale 0");
  } finally {
    socket.destroy();
    await connection.close();
  }
  await page.getByRole("button", { name: "Delete…" }).click();
  await confirm(page, "sales");
  await see(page, "was deleted");
});
