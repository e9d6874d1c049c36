// node shots.mjs WARREND FOLDER [NAME]: takes screenshots of every page of a cluster under load, or of those whose
// names contain NAME: in light and dark colours, for desktops and phones. Look at them after each change of the UI.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { startCluster } from "./cluster.mjs";
import { ATTACK, client, connect, declareAttacks, prepare } from "./content.mjs";
import { enter, launch } from "./run.mjs";
import { openForm, settle } from "./story.mjs";

const ORDERS = "#/queues/%2F/orders";
const INVOICES = "#/queues/%2F/invoices";

const click =
  (name, role = "button") =>
  (page) =>
    page.getByRole(role, { name }).first().click();

// [name, URL, actions before the screenshot]
const PAGES = [
  ["overview", ""],
  ["diagnosis", "#/diagnosis"],
  ["help", "#/help/stuck-consumer"],
  ["connections", "#/connections"],
  ["connection", "#/connections", click(/^web shop|127/, "link")],
  ["channels", "#/channels"],
  ["channel", "#/channels", click(/127/, "link")],
  ["exchanges", "#/exchanges"],
  ["exchange", "#/exchanges/%2F/events"],
  [
    "routing",
    "#/exchanges/%2F/events",
    async (page) => {
      const form = await openForm(page, "Where would a message go?");
      await form.getByLabel("Routing key").fill("order.new");
      await form.getByRole("button", { name: "Find queues" }).click();
      await form.getByText("The message would reach").waitFor();
    },
  ],
  ["queues", "#/queues"],
  ["queue", ORDERS],
  [
    "messages",
    `${INVOICES}?open=Browse+messages`,
    async (page) => {
      await page.locator("li button.row").first().click();
      for (const number of [2, 3]) await page.getByLabel(`Select message ${number}`, { exact: true }).check();
    },
  ],
  ["queue-forms", `${INVOICES}?open=Publish+a+message&open=Get+messages&open=Move+messages`],
  ["flow", "#/queues/shop/payments?open=Latest+losses"],
  ["stuck-queue", "#/queues/shop/refunds"],
  [
    "dead-letters",
    "#/queues/shop/failed?open=Dead+letters&open=Browse+messages",
    (page) => page.locator("li button.row").first().click(),
  ],
  ["topology", "#/topology?vhost=shop"],
  [
    "find-message",
    "#/find-message?vhost=shop",
    async (page) => {
      await page.getByRole("textbox", { name: "Message id" }).fill("sale-100");
      await click("Find message")(page);
      await page.getByRole("heading", { name: "Matches" }).waitFor();
    },
  ],
  [
    "preview",
    "#/policies",
    async (page) => {
      await click("Edit")(page);
      await page.getByRole("textbox", { name: "Pattern" }).fill("^(mail|invoices)");
      await page.getByLabel("Definition: value 1").fill("30000");
      await click("Save policy")(page);
    },
  ],
  ["delete", ORDERS, click("Delete…")],
  [
    "script",
    ORDERS,
    async (page) => (await click("Purge…")(page), await page.locator("dialog summary").click()),
  ],
  ["nodes", "#/cluster", click(/^Is it safe to stop/)],
  ["node", "#/nodes/warren@n1"],
  ["replication", "#/replication"],
  ["standby", "#/standby"],
  ["users", "#/users?open=Add+a+user"],
  ["user", "#/users/monitor"],
  ["vhosts", "#/vhosts"],
  ["vhost", "#/vhosts/shop"],
  ["policies", "#/policies?open=Add+or+replace+a+policy"],
  ["limits", "#/limits"],
  ["definitions", "#/definitions"],
  ["feature-flags", "#/feature-flags"],
  ["federation", "#/federation"],
  ["shovels", "#/shovels?open=Add+a+shovel"],
  ["tracing", "#/tracing"],
  ["search", "", async (page) => (await page.keyboard.press("Control+k"), await page.keyboard.type("or"))],
  ["columns", "#/queues", (page) => page.getByText("Columns").first().click()],
  [
    "menu",
    "",
    (page) =>
      page
        .getByRole("button", { name: "Menu" })
        .click({ timeout: 500 })
        .catch(() => {}),
  ],
  ["empty", "#/queues?vhost=empty&open=Add+a+queue"],
  ["no-match", "#/queues?filter=nothing"],
  ["missing", "#/queues/%2F/gone"],
  [
    "login",
    "",
    async (page) => {
      await page.evaluate(() => sessionStorage.clear());
      await page.reload();
    },
  ],
];

// Pages with long and hostile names.
const LONG_NAMES = [
  ["long-shovels", "#/shovels"],
  ["long-topology", "#/topology?vhost=odd"],
  ["long-queues", "#/queues?vhost=odd"],
  ["long-queue", `#/queues/odd/${"x".repeat(250)}`],
  ["long-exchanges", `#/exchanges?vhost=${encodeURIComponent(ATTACK)}`],
];

// Pages of a node whose two peers are stopped.
const OUTAGE = [
  ["outage-overview", ""],
  ["outage-queues", "#/queues?vhost=shop"],
  ["outage-queue", "#/queues/shop/payments"],
  ["outage-nodes", "#/cluster"],
  ["outage-node", "#/nodes/warren@n3"],
  ["outage-shovels", "#/shovels"],
];

const SIZES = { desktop: { width: 1360, height: 850 }, phone: { width: 390, height: 844 } };
const HEIGHT_MAX = 3000;

async function declareShop(call) {
  await call("PUT", "/api/vhosts/empty", {});
  await call("PUT", "/api/cluster-name", { name: "shop" });
  await call("PUT", "/api/exchanges/shop/sales", { type: "topic", durable: true });
  await call("PUT", "/api/exchanges/shop/dead-letters", { type: "fanout", durable: true });
  for (const name of ["payments", "refunds", "stock", "failed", "audit"]) {
    await call("PUT", `/api/queues/shop/${name}`, { durable: true });
    const source = name === "failed" ? "dead-letters" : "sales";
    await call("POST", `/api/bindings/shop/e/${source}/q/${name}`, {
      routing_key: name === "failed" ? "" : `${name}.*`,
    });
  }
  await call("PUT", "/api/policies/shop/keep-failed", {
    pattern: "^(payments|stock)$",
    "apply-to": "queues",
    definition: { "dead-letter-exchange": "dead-letters" },
  });
  await call("PUT", "/api/parameters/shovel/shop/audit-to-orders", {
    value: {
      "src-uri": "amqp:///shop",
      "src-queue": "audit",
      "dest-uri": "amqp:///%2F",
      "dest-queue": "orders",
    },
  });
}

// Publishes and consumes at a rate that rises and falls every 40 seconds. Some messages are rejected, and the
// consumer of "refunds" is stuck. Returns a function that stops this.
async function trade(node) {
  await declareShop(client(node));
  const vhost = "shop";
  const shop = await connect(node, "checkout", { vhost, product: "Shop", version: "2.4" });
  const workers = await connect(node, "warehouse", { vhost, product: "Warehouse", version: "1.9" });
  const to = await shop.createConfirmChannel();
  const from = await workers.createChannel();
  for (const each of [shop, workers, to, from]) each.on("error", () => {});
  await from.prefetch(50);
  let isOpen = true;
  const stop = async () => {
    clearInterval(timer);
    isOpen = false;
    await Promise.allSettled([shop.close(), workers.close()]);
  };
  const work = (message) => {
    if (!isOpen) return;
    if (message.fields.deliveryTag % 199 === 0) from.reject(message, false);
    else from.ack(message);
  };
  for (const name of ["payments", "stock"]) {
    await from.consume(name, (message) => message && setTimeout(work, 200, message), {
      consumerTag: `${name}-1`,
    });
  }
  await from.consume("refunds", () => {}, { consumerTag: "refunds-1" });
  const body = Buffer.from(JSON.stringify({ total: 12.5, currency: "EUR" }));
  let sales = 0;
  const timer = setInterval(() => {
    const wave = 1 + Math.sin((Date.now() / 40_000) * 2 * Math.PI);
    const options = { persistent: true, messageId: `sale-${++sales}` };
    const send = (name, count) => {
      for (let i = 0; i < count; i++) to.publish("sales", `${name}.eu`, body, options);
    };
    send("payments", 4 + 10 * wave);
    send("stock", 3 + 5 * wave);
    send("refunds", 2);
    send("audit", 1);
  }, 100);
  for (const connection of [shop, workers]) connection.on("close", stop);
  return stop;
}

// Sets the height of the viewport to that of the page, so that the screenshot contains all of it.
async function stretch(page, viewport) {
  const height = await page.evaluate(() => {
    const [main, bar] = ["main", ".bar"].map((selector) => document.querySelector(selector));
    main?.scrollTo(0, 0);
    return main && bar ? main.scrollHeight + bar.offsetHeight : 0;
  });
  await page.setViewportSize({
    ...viewport,
    height: Math.min(Math.max(height, viewport.height), HEIGHT_MAX),
  });
}

async function takeAll(browser, url, folder, pages) {
  for (const colorScheme of ["light", "dark"]) {
    for (const [size, viewport] of Object.entries(SIZES)) {
      const context = await enter(browser, { viewport, colorScheme });
      context.setDefaultTimeout(10_000);
      const page = await context.newPage();
      for (const [name, hash, act] of pages) {
        await page.setViewportSize(viewport);
        await page.goto("about:blank"); // Otherwise menus and dialogs would stay open.
        await page.goto(`${url}/${hash}`);
        await settle(page);
        await act?.(page);
        await page.waitForTimeout(300);
        await page.waitForFunction(() => !document.querySelector(".loading"));
        await stretch(page, viewport);
        await page.screenshot({ path: join(folder, `${name}-${colorScheme}-${size}.png`) });
      }
      await context.close();
    }
  }
}

const pause = (seconds) => new Promise((done) => setTimeout(done, seconds * 1000));

const [binary, folder, wanted = ""] = process.argv.slice(2);
const cluster = await startCluster(binary);
const stops = [];
let browser;
try {
  stops.push(await prepare(cluster.nodes, { attacks: false }));
  stops.push(await trade(cluster.nodes[0]));
  browser = await launch();
  mkdirSync(folder, { recursive: true });
  await pause(Number(process.env.LOAD_SECONDS ?? 75)); // For the charts and the findings.
  const chosen = (pages) => pages.filter(([name]) => wanted.split("|").some((part) => name.includes(part)));
  await takeAll(browser, cluster.nodes[0].url, folder, chosen(PAGES));
  await declareAttacks(client(cluster.nodes[0]));
  await takeAll(browser, cluster.nodes[0].url, folder, chosen(LONG_NAMES));
  if (chosen(OUTAGE).length > 0) {
    for (const node of cluster.nodes.slice(1)) {
      await node.stop();
      await pause(15);
    }
    await takeAll(browser, cluster.nodes[0].url, folder, chosen(OUTAGE));
  }
} finally {
  await browser?.close();
  for (const stop of stops) await stop();
  await cluster.stop();
}
