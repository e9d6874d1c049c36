// node serve.mjs [API]: serves the UI from its sources on port 8080. Forwards requests for the API to a node,
// by default http://127.0.0.1:15672. Bundles the sources at each reload of the page.
import { createServer, request } from "node:http";
import { bundle } from "./bundle.mjs";

const api = new URL(process.argv[2] ?? "http://127.0.0.1:15672");
const port = Number(process.env.PORT ?? 8080);
let files = [];

function pass(from, to) {
  const { host, ...headers } = from.headers;
  const call = request(new URL(from.url, api), { method: from.method, headers }, (answer) => {
    to.writeHead(answer.statusCode, answer.headers);
    answer.pipe(to);
  });
  call.on("error", () => to.writeHead(502).end());
  from.pipe(call);
}

const server = createServer(async (from, to) => {
  if (from.url.startsWith("/api/")) return pass(from, to);
  try {
    if (from.url === "/") files = await bundle({ minify: false });
    const file = files.find((each) => each.path === from.url);
    to.writeHead(file ? 200 : 404, {
      "content-type": file?.type ?? "text/plain",
      "cache-control": "no-store",
    });
    to.end(file?.content);
  } catch (error) {
    to.writeHead(500, { "content-type": "text/plain" }).end(error.message);
  }
});
server.listen(port, "127.0.0.1", () => console.log(`http://127.0.0.1:${port} uses the API of ${api.origin}`));
