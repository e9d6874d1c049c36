// Sessions and retained messages of MQTT.
import { once } from "node:events";
import { createConnection } from "node:net";
import { PASSWORD } from "../cluster.mjs";
import { confirm, group, row, see, table } from "../story.mjs";

const story = group("mqtt");

// Each packet must be shorter than 128 bytes.
const text = (value) => [0, value.length, ...Buffer.from(value)];
const packet = (first, ...parts) => Buffer.from([first, parts.flat().length, ...parts.flat()]);

// Leaves a stored session and a retained message.
async function visit(node, id, topic, payload) {
  const [host, port] = node.mqtt.split(":");
  const socket = createConnection(Number(port), host);
  socket.write(packet(0x10, text("MQTT"), [4, 0xc0, 0, 0], text(id), text("plant:admin"), text(PASSWORD)));
  await once(socket, "data");
  socket.write(packet(0x33, text(topic), [0, 1], [...Buffer.from(payload)]));
  await once(socket, "data");
  socket.destroy();
}

story("sessions and retained messages are found and deleted", async ({ page, open, call, cluster }) => {
  await call("PUT", "/api/vhosts/plant", {});
  await visit(cluster.nodes[0], "oven", "hall/1/oven", "<b>warm</b>");
  await visit(cluster.nodes[1], "press", "hall/2/press", "idle");
  await open("#/mqtt?vhost=plant&filter=hall/%2B/oven");
  await see(row(table(page, "sessions"), "press"), "offline");
  await see(row(table(page, "retained messages"), "hall/1/oven"), "<b>warm</b>");
  await row(table(page, "retained messages"), "hall/2/press").waitFor({ state: "detached" });
  for (const name of ["press", "hall/1/oven"]) {
    const button = page.getByRole("button", { name: `Delete ${name}`, exact: true });
    await button.click();
    await confirm(page);
    await button.waitFor({ state: "detached" });
  }
  await call("DELETE", "/api/vhosts/plant");
});
