// node run.mjs WARREND [NAME]: runs the user stories whose names contain NAME against a cluster of three nodes
// under load, in Chromium. Ends with "N passed, N failed". With --failed as NAME, runs the groups that have
// failed in the previous run, one at a time.
import { chromium } from "playwright-core";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { PASSWORD, startCluster } from "./cluster.mjs";
import { client, prepare } from "./content.mjs";
import { groups } from "./story.mjs";

const QUIET = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];
const PARALLEL_GROUPS = 3; // Stories mostly wait for new data, so several groups can run at the same time.
// These limits only end a story that hangs. On a busy machine, a click can take 20 seconds.
const STEP_MAX = 60_000;
const STORY_MAX = 300_000;
const FAILURES = join(process.env.RESULTS ?? "build/ui", "failed");
const FAILED_GROUPS = join(FAILURES, "groups.json");

export function findChromium() {
  if (process.env.CHROMIUM) return process.env.CHROMIUM;
  return execFileSync("sh", [
    "-c",
    "command -v chromium || command -v chromium-browser || command -v google-chrome",
  ])
    .toString()
    .trim();
}

export const launch = () => chromium.launch({ executablePath: findChromium(), args: QUIET });

// A context whose pages are logged in.
export async function enter(browser, options, name = "admin") {
  const context = await browser.newContext(options);
  const token = Buffer.from(`${name}:${PASSWORD}`).toString("base64");
  await context.addInitScript((value) => {
    // Logs in only once, so that a story can log out.
    if (!localStorage.getItem("stories.entered")) sessionStorage.setItem("warren.token", value);
    localStorage.setItem("stories.entered", "1");
  }, token);
  return context;
}

function limit(milliseconds, promise) {
  let timer;
  const late = new Promise((_, fail) => {
    const error = new Error(`the story takes longer than ${milliseconds / 1000} seconds`);
    timer = setTimeout(() => fail(error), milliseconds);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

// Returns an error message, or an empty text if the story has passed.
async function runStory({ name, as, run }, browser, cluster) {
  const context = as === "" ? await browser.newContext() : await enter(browser, {}, as);
  context.setDefaultTimeout(STEP_MAX);
  const page = await context.newPage();
  const faults = [];
  page.on("pageerror", (error) => faults.push(`the page throws: ${error.message}`));
  page.on("dialog", (dialog) => faults.push(`a dialog of the browser: ${dialog.message()}`));
  page.on(
    "console",
    (message) => /Content Security Policy|Trusted/.test(message.text()) && faults.push(message.text()),
  );
  const open = (hash = "") => page.goto(`${cluster.nodes[0].url}/${hash}`);
  try {
    await limit(STORY_MAX, run({ page, open, cluster, context, call: client(cluster.nodes[0]) }));
    if (await page.evaluate(() => window.attacked === 1)) faults.push("a name or a payload was executed");
  } catch (error) {
    const picture = join(FAILURES, `${name.replaceAll(/\W+/g, "-")}.png`);
    await page.screenshot({ path: picture }).catch(() => {});
    const place = error.stack?.match(/stories\/\w+\.mjs:\d+/)?.[0] ?? "";
    faults.push(...error.message.split("\n").slice(0, 12), place, picture);
  } finally {
    await context.close().catch(() => {});
  }
  return faults;
}

// `wanted`: parts of the names of stories or groups, separated by "|".
async function loadGroups(wanted) {
  const folder = join(dirname(fileURLToPath(import.meta.url)), "stories");
  for (const file of readdirSync(folder).sort()) await import(join(folder, file));
  const isWanted = (name) => wanted.split("|").some((part) => name.includes(part));
  return groups
    .map((group) => ({
      ...group,
      stories: group.stories.filter(({ name }) => isWanted(group.name) || isWanted(name)),
    }))
    .filter(({ stories }) => stories.length > 0);
}

// All groups, if the previous run has not come to its end.
async function loadFailedGroups() {
  const all = await loadGroups("");
  if (!existsSync(FAILED_GROUPS)) return all;
  const names = JSON.parse(readFileSync(FAILED_GROUPS, "utf8"));
  return all.filter(({ name }) => names.includes(name));
}

// Returns the exit code.
export async function play(cluster, wanted = "") {
  const results = [];
  const failedGroups = new Set();
  let browser;
  let stop;
  const runGroup = async ({ name, stories }) => {
    for (const story of stories) {
      const begun = Date.now();
      const faults = await runStory(story, browser, cluster);
      const seconds = ((Date.now() - begun) / 1000).toFixed(1);
      results.push(faults.length === 0);
      if (faults.length > 0) failedGroups.add(name);
      console.log(`${faults.length === 0 ? "ok" : "FAILED"} ${story.name} (${seconds} s)`);
      for (const fault of faults) if (fault) console.log(`  ${fault}`);
    }
  };
  try {
    const isRepeated = wanted === "--failed";
    const chosen = await (isRepeated ? loadFailedGroups() : loadGroups(wanted));
    rmSync(FAILURES, { recursive: true, force: true });
    mkdirSync(FAILURES, { recursive: true });
    stop = await prepare(cluster.nodes);
    browser = await launch();
    const waiting = chosen.filter((group) => !group.isAlone);
    const runLane = async () => {
      for (let group = waiting.shift(); group; group = waiting.shift()) await runGroup(group);
    };
    await Promise.all(Array.from({ length: isRepeated ? 1 : PARALLEL_GROUPS }, runLane));
    for (const group of chosen.filter((each) => each.isAlone)) await runGroup(group);
  } finally {
    await stop?.();
    await browser?.close();
    await cluster.stop();
  }
  if (failedGroups.size > 0) writeFileSync(FAILED_GROUPS, JSON.stringify([...failedGroups]));
  const passed = results.filter(Boolean).length;
  console.log(`${passed} passed, ${results.length - passed} failed`);
  return passed === results.length && passed > 0 ? 0 : 1;
}

if (import.meta.url === `file://${process.argv[1]}`) {
  const [binary, wanted] = process.argv.slice(2);
  const cluster = await startCluster(binary);
  // Stops the nodes if the run is interrupted.
  for (const signal of ["SIGINT", "SIGTERM"]) {
    process.once(signal, async () => {
      await cluster.stop();
      process.exit(1);
    });
  }
  process.exit(await play(cluster, wanted));
}
