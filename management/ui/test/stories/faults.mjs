// Faults of nodes and of the cluster. These stories stop nodes, so they run after all others.
import assert from "node:assert/strict";
import { client } from "../content.mjs";
import { figure, finding, group, PAGES, publish, row, see, table, title } from "../story.mjs";

const story = group("faults", { isAlone: true });
const SOON = { timeout: 40_000 }; // Nodes detect each other within seconds, but the machine may be busy.

story("the lag of each follower is shown", async ({ page, open }) => {
  await open("#/replication?filter=orders");
  await row(page, "orders").locator(".badge").nth(1).waitFor();
  await page.getByRole("button", { name: "Entries behind" }).click();
  await page.waitForFunction(() => location.hash.includes("sort=behind_max"));
});

story("the queues that would be unavailable without a node are listed", async ({ page, open, call }) => {
  const { node } = await call("GET", "/api/queues/%2F/cache"); // A classic queue has no replicas on other nodes.
  await open("#/cluster");
  await page.getByText("reaches").nth(5).waitFor();
  await page.getByRole("button", { name: `Is it safe to stop ${node}?` }).click();
  await page.locator(".answer").getByRole("link", { name: "cache" }).waitFor();
});

story("an alarm is the first problem on the overview", async ({ page, open, cluster }) => {
  const [node] = cluster.nodes;
  await open();
  await title(page, "Overview");
  await node.control("set_vm_memory_high_watermark", "absolute", "1MB");
  const first = page.getByRole("region", { name: "Problems" }).getByRole("listitem").first();
  try {
    await first
      .filter({ hasText: /memory alarm/ })
      .getByText("critical")
      .waitFor(SOON);
  } finally {
    await node.control("set_vm_memory_high_watermark", "0.6");
  }
  await finding(page, /memory alarm/).waitFor({ state: "detached", ...SOON });
});

story("a node in maintenance gets its leaders back", async ({ page, open, cluster }) => {
  const node = cluster.nodes[1];
  await node.control("drain");
  await open("#/cluster");
  await row(table(page, "nodes"), node.name).getByText("in maintenance").waitFor();
  await node.control("revive");
  await row(table(page, "nodes"), node.name).getByText("running").waitFor(SOON);
  await page.getByRole("button", { name: /^Rebalance: move/ }).click();
  await see(page, "The leaders are spread evenly.", SOON);
});

story("a frozen node is shown as not reachable", async ({ page, open, cluster }) => {
  const node = cluster.nodes[1];
  await open("#/cluster");
  await page.getByText("reaches").nth(5).waitFor();
  node.freeze();
  try {
    await row(table(page, "nodes"), node.name).getByText("not reachable").waitFor(SOON);
    await page.getByText("cut off").first().waitFor();
  } finally {
    node.thaw(); // Otherwise the stories after this one would fail, too.
  }
  await page.getByText("reaches").nth(5).waitFor(SOON);
});

// Moves the pointer from the chart's end to its beginning. Returns the first number of ready messages that matches.
async function seeInHistory(page, wanted) {
  const chart = page.locator(".chart", { hasText: "Queued messages" });
  const output = chart.locator("li", { hasText: "ready" }).locator("output");
  const seen = new Set();
  for (let i = 0; i < 100; i++) {
    const { width } = await chart.locator(".u-over").boundingBox();
    await chart.locator(".u-over").hover({ position: { x: (width * (19.5 - (i % 20))) / 20, y: 80 } });
    const text = await output.textContent();
    if (wanted.test(text)) return text;
    seen.add(text);
  }
  assert.fail(`the chart has no value like ${wanted}, only ${[...seen].join(", ")}`);
}

story("the charts keep their history when a node stops", async ({ page, open, call, cluster }) => {
  const victim = cluster.nodes[2];
  await client(victim)("PUT", "/api/queues/%2F/remote", {
    durable: true,
    arguments: { "x-queue-type": "classic", "x-queue-leader-locator": "client-local" },
  });
  await call("PUT", "/api/queues/%2F/near", {
    durable: true,
    arguments: { "x-queue-type": "classic", "x-queue-leader-locator": "client-local" },
  });
  for (const name of ["remote", "near"]) await publish(call, name, "x");
  const chart = page.locator(".chart", { hasText: "Queued messages" });
  const hasHistory = async () => {
    const { messages_details: details } = await call(
      "GET",
      "/api/queues/%2F/near?lengths_age=60&lengths_incr=5",
    );
    return details?.samples?.filter(({ sample }) => sample === 1).length >= 4;
  };
  while (!(await hasHistory())) await page.waitForTimeout(500);
  await open("#/?range=60");
  const latest = await seeInHistory(page, /^[1-9]/);
  try {
    await victim.stop();
    await see(chart, /without \d+ queue/, SOON);
    await seeInHistory(page, new RegExp(`^${latest}$`)); // The server has lost this sum.
    await see(page.locator(".chart", { hasText: "Messages per second" }), "dashed: at least", SOON);
    await page.reload();
    await see(chart, "dashed: at least");
    await seeInHistory(page, /^≥ [1-9]/);
    await open("#/cluster");
    await page.getByRole("img", { name: "Ready" }).locator(".partial").waitFor({ state: "attached" });
  } finally {
    await victim.start();
  }
  await page.getByText(`No answer from ${victim.name}`).waitFor({ state: "detached", ...SOON });
  await page.getByText("reaches").nth(5).waitFor(SOON);
  for (const name of ["remote", "near"]) await call("DELETE", `/api/queues/%2F/${name}`);
});

story("a stopped node is reported until it is started again", async ({ page, open, cluster }) => {
  const victim = cluster.nodes[2];
  await open("#/cluster");
  await table(page, "nodes").getByText("running").nth(2).waitFor();
  await victim.stop();
  await row(table(page, "nodes"), victim.name).getByText("not reachable").waitFor(SOON);
  await page.getByRole("button", { name: `Is it safe to stop ${cluster.nodes[1].name}?` }).click();
  await see(page, "The cluster would lose its majority");
  await open(`#/nodes/${victim.name}`);
  await page.getByRole("heading", { name: `${victim.name} does not answer` }).waitFor();
  await page
    .getByRole("img", { name: `${victim.name}: not reachable` })
    .first()
    .waitFor();
  await open("");
  await see(page, `No answer from ${victim.name}`);
  await see(figure(page, "connections"), "without 1 node");
  await victim.start();
  await page.getByText(`No answer from ${victim.name}`).waitFor({ state: "detached", ...SOON });
});

story("events are listed, and marked on charts", async ({ page, open, cluster }) => {
  const victim = cluster.nodes[2].name;
  await open("#/cluster");
  for (const text of [`${victim} cannot be reached`, `${victim} has started`, /leads \d+ more queue/]) {
    await table(page, "events").getByText(text).first().waitFor(SOON);
  }
  await open("");
  await page.locator(`.chart [aria-label*="${victim}"]`).first().waitFor();
});

story(
  "during an outage, each page says that clients are refused, and no number is invented",
  async ({ page, open, call, cluster }) => {
    const [survivor, ...others] = cluster.nodes;
    await call("PUT", "/api/queues/%2F/local", {
      durable: true,
      arguments: { "x-queue-type": "classic", "x-queue-leader-locator": "client-local" },
    });
    assert.equal((await call("GET", "/api/queues/%2F/local")).node, survivor.name);
    await publish(call, "local", "x");
    await call("PUT", "/api/parameters/federation-upstream/%2F/far", {
      value: { uri: "amqp://127.0.0.1:1" },
    });
    await call("PUT", "/api/policies/%2F/far", {
      pattern: "^events$",
      definition: { "federation-upstream": "far" },
    });
    await open("#/queues/%2F/invoices");
    await see(figure(page, "ready"), /^[1-9]/);
    const refusal = "refuses clients: the node cannot reach a majority of the cluster.";
    try {
      await Promise.all(others.map((node) => node.stop()));
      await see(page, refusal, SOON); // Without a reload.
      await see(page, `No answer from ${others[0].name} and ${others[1].name}`, SOON);
      await see(figure(page, "ready"), "–", SOON);
      await see(page.locator(".chart li", { hasText: "ready" }), "–");
      await open("#/");
      await see(table(page, "nodes"), "refuses clients", SOON);
      await see(figure(page, "ready"), /^≥ [1-9]/);
      await see(figure(page, "ready"), /^without \d+ queues$/);
      await finding(page, /majority/)
        .getByText("critical")
        .waitFor(SOON);
      await open("#/federation");
      await row(table(page, "federation links"), "far").waitFor();
      await open("#/connections");
      await see(page, "No connections are known.");
      for (const hash of PAGES) {
        await open(hash);
        await page.reload();
        await see(page, refusal);
      }
    } finally {
      await Promise.all(others.map((node) => node.start()));
    }
    await page.getByText(refusal).waitFor({ state: "detached", ...SOON });
    await open("#/cluster");
    await page
      .getByRole("img", { name: `${survivor.name}: no majority` })
      .first()
      .waitFor();
  },
);

story("the page works again after its node has restarted", async ({ page, open, cluster }) => {
  await open("#/queues");
  await row(page, "orders").waitFor();
  await cluster.nodes[0].stop();
  await see(page, "This node does not answer.");
  await row(page, "orders").waitFor();
  await cluster.nodes[0].start();
  await page.locator(".offline").waitFor({ state: "detached", ...SOON });
});
