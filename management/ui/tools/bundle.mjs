// node bundle.mjs OUTPUT.cc: bundles and compresses the UI, and writes it as C++. The other tools here use
// bundle().
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";

const ui = join(dirname(fileURLToPath(import.meta.url)), "..");
const COMPRESSED_MAX = 150 * 1024;

const TYPES = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
  ".txt": "text/plain; charset=utf-8",
};

const hashOf = (content) => createHash("sha256").update(content).digest("hex").slice(0, 16);

// Returns the licences of all packages whose code is in the bundle.
function licences(inputs) {
  const names = new Set(
    inputs.flatMap((path) => path.match(/node_modules\/((?:@[^/]+\/)?[^/]+)/)?.slice(1) ?? []),
  );
  return [...names]
    .sort()
    .map((name) => `${name}\n\n${readFileSync(join(ui, "node_modules", name, "LICENSE"), "utf8").trim()}\n`)
    .join(`\n${"-".repeat(80)}\n\n`);
}

// Returns [{path, type, content, isHashed}].
export async function bundle({ minify = true } = {}) {
  const result = await build({
    entryPoints: [join(ui, "src/main.tsx")],
    absWorkingDir: ui,
    bundle: true,
    minify,
    sourcemap: minify ? false : "inline",
    write: false,
    metafile: true,
    outdir: "/",
    entryNames: "[name]-[hash]",
    format: "esm",
    loader: { ".md": "text" },
    target: "es2022",
    jsx: "automatic",
    jsxImportSource: "preact",
    legalComments: "none",
    logLevel: "warning",
  });
  const files = result.outputFiles.map((file) => ({
    path: `/${file.path.split("/").pop()}`,
    content: Buffer.from(file.contents),
    isHashed: true,
  }));
  const icon = readFileSync(join(ui, "src/icon.svg"));
  files.push({ path: `/icon-${hashOf(icon).slice(0, 8).toUpperCase()}.svg`, content: icon, isHashed: true });
  files.push({
    path: "/licences.txt",
    content: Buffer.from(licences(Object.keys(result.metafile.inputs))),
    isHashed: false,
  });
  // Relative, because the server may have a path prefix.
  const named = (extension) => `.${files.find((file) => file.path.endsWith(extension)).path}`;
  const page = readFileSync(join(ui, "src/index.html"), "utf8")
    .replace("{icon}", named(".svg"))
    .replace("{style}", named(".css"))
    .replace("{script}", named(".js"));
  files.push({ path: "/", content: Buffer.from(page), isHashed: false });
  return files.map((file) => ({ ...file, type: TYPES[extname(file.path) || ".html"] }));
}

// Octal escapes have at most three digits, so a digit that follows is not a part of them.
function literal(buffer) {
  const lines = [];
  for (let at = 0; at < buffer.length; at += 4096) {
    let line = "";
    for (const byte of buffer.subarray(at, at + 4096)) {
      const isPlain = byte >= 32 && byte < 127 && byte !== 34 && byte !== 92 && byte !== 63;
      line += isPlain ? String.fromCharCode(byte) : `\\${byte.toString(8).padStart(3, "0")}`;
    }
    lines.push(`    "${line}"`);
  }
  return lines.join("\n");
}

function toCpp(files) {
  const contents = files.map((file, i) => `constexpr char kContent${i}[] =\n${literal(file.gzip)};\n`);
  const rows = files.map(
    (file, i) =>
      `    {.path = "${file.path}",\n     .type = "${file.type}",\n     .etag = "\\"${hashOf(file.content)}\\"",\n` +
      `     .gzip = {kContent${i}, sizeof(kContent${i}) - 1},\n     .is_hashed = ${file.isHashed}},\n`,
  );
  return `// Made by management/ui/tools/bundle.mjs.
#include "management/static_files.h"

namespace warren::management {
namespace {

${contents.join("\n")}
constexpr StaticFile kFiles[] = {
${rows.join("")}};

}  // namespace

std::span<const StaticFile> UiFiles() { return kFiles; }

}  // namespace warren::management
`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const files = (await bundle()).map((file) => ({ ...file, gzip: gzipSync(file.content, { level: 9 }) }));
  const size = files.reduce((sum, file) => sum + file.gzip.length, 0);
  if (size > COMPRESSED_MAX)
    throw new Error(`the UI has ${size} bytes compressed; ${COMPRESSED_MAX} are allowed`);
  writeFileSync(process.argv[2], toCpp(files));
  console.log(`ui: ${files.length} files, ${Math.ceil(size / 1024)} KiB compressed`);
}
