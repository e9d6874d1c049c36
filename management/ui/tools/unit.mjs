// node unit.mjs: runs the unit tests, test/unit/*.ts, with Node's own runner.
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const ui = join(dirname(fileURLToPath(import.meta.url)), "..");
const output = join(ui, "../../build/ui/unit");
mkdirSync(output, { recursive: true });
const tests = readdirSync(join(ui, "test/unit")).map((name) => join(ui, "test/unit", name));
await build({
  entryPoints: tests,
  bundle: true,
  platform: "node",
  format: "esm",
  outdir: output,
  outExtension: { ".js": ".mjs" },
  logLevel: "warning",
});
const made = tests.map((path) => join(output, path.split("/").pop().replace(/ts$/, "mjs")));
const { status, stdout, stderr } = spawnSync(process.execPath, ["--test", ...made], { encoding: "utf8" });
if (status !== 0) console.error(stdout + stderr);
process.exit(status ?? 1);
