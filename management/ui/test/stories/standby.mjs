// The standby. The story has two sites of its own, each with one node.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts, Node, PASSWORD } from "../cluster.mjs";
import { finding, group, logIn, see, title } from "../story.mjs";

const story = group("standby");

const configOf = (folder, name, port) => `data_dir = ${join(folder, "data")}
node_name = ${name}
listeners.tcp.default = 127.0.0.1:0
prometheus.tcp.ip = 127.0.0.1
prometheus.tcp.port = 0
management.tcp.ip = 127.0.0.1
management.tcp.port = 0
warren.standby.listener = 127.0.0.1:${port}
default_user = admin
default_pass = ${PASSWORD}
disk_free_limit.absolute = 1MB
log.console.level = warning
`;

// Calls run(active, standby).
export async function withSites(binary, run) {
  const folder = mkdtempSync(join(tmpdir(), "warren-ui-"));
  const ports = await freePorts(2);
  const [east, west] = ["east", "west"].map(
    (name, i) => new Node(binary, join(folder, name), name, configOf(join(folder, name), name, ports[i])),
  );
  try {
    await Promise.all([east.start(), west.start()]);
    const secret = ["--secret", "the-secret-of-two-sites-in-a-story"];
    await east.control("standby", "allow", `127.0.0.1:${ports[1]}`, ...secret);
    await west.control("standby", "follow", `127.0.0.1:${ports[0]}`, ...secret);
    await run(east, west);
  } finally {
    await Promise.all([east.stop(), west.stop()]);
    rmSync(folder, { recursive: true, force: true });
  }
}

story("a cluster without a standby says how to add one", async ({ page, open }) => {
  await open("#/standby");
  await see(page, "warrenctl standby allow");
});

story(
  "every page of a standby says so, and whether it follows",
  ({ page, cluster }) =>
    withSites(cluster.nodes[0].binary, async (active, standby) => {
      const notice = page.getByRole("alert").filter({ hasText: "This site is the standby" });
      const state = page.locator("header.title");
      await page.goto(`${standby.url}/#/queues`);
      await logIn(page, "admin");
      await notice.getByRole("link", { name: "Show the standby" }).click();
      await title(page, "Standby");
      await see(state, "following");
      await see(page, /^active, epoch \d+$/);

      await active.stop();
      await see(state, "disconnected");
      await see(notice, "The standby does not follow");
      await finding(page, "The standby does not follow").waitFor();

      await standby.control("standby", "promote", "--force");
      await notice.waitFor({ state: "detached" });
      await finding(page, "runs without a standby").waitFor();
    }),
  "",
);
