// node bench.mjs WARREND [QUEUES [CONNECTIONS [SECONDS]]]: measures the UI in the browser, and its cost on the nodes.
// Prints lines `figure NAME VALUE UNIT`. `./dev ui help` says what they mean.
import { readFileSync } from "node:fs";
import { startCluster } from "./cluster.mjs";
import { client, connect } from "./content.mjs";
import { enter, launch } from "./run.mjs";

const [binary, ...numbers] = process.argv.slice(2);
const [queues = 10_000, connections = 5000, seconds = 30] = numbers.map(Number);

const PAGES = {
  overview: { hash: "", shown: ".figure b" },
  queues: { hash: "#/queues?sort=messages&desc=1", shown: "tbody tr" },
  connections: { hash: "#/connections", shown: "tbody tr" },
};
const DASHBOARDS = 10;
const UPDATE_SECONDS = 5;

const say = (text) => console.error(`ui: ${text}`);
const figure = (name, value, unit) => console.log(`figure ui.${name} ${value.toPrecision(3)} ${unit}`);
const wait = (time) => new Promise((done) => setTimeout(done, time * 1000));
const nameOf = (number) => `queue-${String(number).padStart(5, "0")}`;

async function declare(call) {
  const all = Array.from({ length: queues }, (_, number) => ({
    name: nameOf(number),
    vhost: "/",
    durable: true,
    auto_delete: false,
    arguments: { "x-queue-type": "quorum" },
  }));
  await call("POST", "/api/definitions", { queues: all });
}

async function connectAll(nodes) {
  let number = 0;
  const lane = async () => {
    while (number < connections) {
      const name = `client ${++number}`;
      const connection = await connect(nodes[number % nodes.length], name);
      connection.on("error", () => {});
      await connection.createChannel();
    }
  };
  await Promise.all(Array.from({ length: 50 }, lane));
}

// Publishes to the queues of the first page, so that each update changes the page.
async function publish(node) {
  const connection = await connect(node, "publisher");
  connection.on("error", () => {});
  const channel = await connection.createChannel();
  const send = () => {
    for (let number = 0; number < 100; number++) channel.sendToQueue(nameOf(number), Buffer.from("x"));
  };
  return setInterval(send, (UPDATE_SECONDS * 1000) / 2);
}

// Returns the CPU time that the nodes have used.
function cpuSeconds(nodes) {
  const ticks = nodes.map(({ process: { pid } }) => {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ");
    return Number(fields[11]) + Number(fields[12]); // utime and stime
  });
  return ticks.reduce((sum, each) => sum + each, 0) / 100;
}

// Returns the nodes' CPU use in percent of a core.
async function load(nodes) {
  const begun = cpuSeconds(nodes);
  await wait(seconds);
  return ((cpuSeconds(nodes) - begun) / seconds) * 100;
}

// Returns the milliseconds until the first paint, the milliseconds until the data is shown, and the milliseconds of
// scripting per update.
async function measure(browser, url, { hash, shown }) {
  const context = await enter(browser, { viewport: { width: 1360, height: 850 } });
  const page = await context.newPage();
  await page.goto(`${url}/${hash}`);
  const isShown = (selector) => document.querySelector(selector) && performance.now();
  const content = await (await page.waitForFunction(isShown, shown, { polling: "raf" })).jsonValue();
  const paint = await page.evaluate(
    () => performance.getEntriesByName("first-contentful-paint")[0]?.startTime ?? performance.now(),
  );
  const session = await context.newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" }); // CPU time.
  const scripts = async () => {
    const { metrics } = await session.send("Performance.getMetrics");
    return metrics.find(({ name }) => name === "ScriptDuration").value * 1000;
  };
  await wait(UPDATE_SECONDS); // The stream of updates begins.
  const begun = await scripts();
  await wait(seconds);
  const script = (await scripts()) - begun;
  await context.close();
  return { paint, content, script: script / (seconds / UPDATE_SECONDS) };
}

async function measureDashboards(browser, nodes) {
  const before = await load(nodes);
  const contexts = [];
  while (contexts.length < DASHBOARDS) {
    const context = await enter(browser, {});
    await (await context.newPage()).goto(nodes[0].url);
    contexts.push(context);
  }
  await wait(2 * UPDATE_SECONDS);
  const open = await load(nodes);
  for (const context of contexts) await context.close();
  await wait(UPDATE_SECONDS);
  const idle = (before + (await load(nodes))) / 2;
  say(`the nodes use ${open.toFixed(2)} % of a core with dashboards, and ${idle.toFixed(2)} % without`);
  return open - idle;
}

const cluster = await startCluster(binary);
let browser;
let publisher;
try {
  const { nodes } = cluster;
  say(`declares ${queues} queues`);
  await declare(client(nodes[0]));
  say(`opens ${connections} connections`);
  await connectAll(nodes);
  publisher = await publish(nodes[0]);
  browser = await launch();
  const worst = { paint: 0, content: 0, script: 0 };
  for (const [name, page] of Object.entries(PAGES)) {
    const result = await measure(browser, nodes[0].url, page);
    const texts = Object.entries(result).map(([kind, value]) => `${kind} ${value.toFixed(1)} ms`);
    say(`${name}: ${texts.join(", ")}`);
    for (const kind of Object.keys(worst)) worst[kind] = Math.max(worst[kind], result[kind]);
  }
  figure("first_paint.ms", worst.paint, "ms");
  figure("content.ms", worst.content, "ms");
  figure("update_script.ms", worst.script, "ms");
  figure("ten_dashboards.cpu", await measureDashboards(browser, nodes), "%");
} finally {
  clearInterval(publisher);
  await browser?.close();
  await cluster.stop();
}
process.exit(0); // Open connections would keep the process running.
