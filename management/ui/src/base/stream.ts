// Receives changed responses from the server over one stream, for all data of the visible page.
import { server } from "./call";
import { readEvents, type LiveEvent } from "./event_stream";
import { authorization, usesOauth } from "./session";

type Take = (event: LiveEvent) => void;

interface Watch {
  name: string; // "5:/api/overview": seconds and path.
  take: Take;
}

interface Stream {
  names: string[];
  controller: AbortController;
  hasConnection: boolean; // True from the request on, before the server has responded.
  isOpen: boolean;
}

const NAMES_MAX = 16; // The server's limit. live.ts repeats all other requests itself.
const RETRY = 10_000;

const watches = new Set<Watch>();
let stream: Stream | undefined;
let timer = 0;

// A browser opens at most six connections to a server, for all windows together. Two of them remain free for
// other requests.
const STREAMS_MAX = 4;
const windows = typeof BroadcastChannel === "undefined" ? null : new BroadcastChannel("warren.live");
let openElsewhere = 0;
windows?.addEventListener("message", ({ data }) => {
  if (data === "count" && stream?.hasConnection) windows.postMessage("here");
  if (data === "here") openElsewhere++;
});

async function mayOpen(): Promise<boolean> {
  openElsewhere = 0;
  windows?.postMessage("count");
  await new Promise((done) => setTimeout(done, 250)); // On a busy machine, other windows respond late.
  return openElsewhere < STREAMS_MAX;
}

async function run(own: Stream) {
  if (!(await mayOpen()) || stream !== own) return;
  own.hasConnection = true;
  const query = new URLSearchParams(own.names.map((name) => ["watch", name]));
  const response = await fetch(`${server()}/api/live?${query}`, {
    headers: { authorization: await authorization() },
    credentials: "omit",
    cache: "no-store",
    signal: own.controller.signal,
  });
  if (!response.ok || !response.body) return;
  own.isOpen = true;
  await readEvents(response.body, own.controller, (event) => {
    if (stream !== own) return;
    // The stream ends with its token. Later requests get a new one.
    if ((event.body as any)?.reason === "Login failed" && usesOauth()) return;
    for (const watch of [...watches]) {
      if (watch.name === own.names[event.watch]) watch.take(event);
    }
  });
}

async function connect() {
  const names = document.hidden ? [] : [...new Set([...watches].map((watch) => watch.name))].sort();
  names.splice(NAMES_MAX);
  if (stream?.names.join("\n") === names.join("\n")) return;
  stream?.controller.abort();
  stream = undefined;
  if (names.length === 0) return;
  const own: Stream = { names, controller: new AbortController(), hasConnection: false, isOpen: false };
  stream = own;
  await run(own).catch(() => {}); // Without a stream, live.ts repeats the requests.
  if (stream !== own) return;
  stream = undefined;
  schedule(RETRY);
}

// Connects after a short time, because the parts of a new page call watch() one after the other.
function schedule(wait = 300) {
  clearTimeout(timer);
  timer = window.setTimeout(connect, wait);
}

// Calls `take` with each changed response. Returns a function that stops this.
export function watch(path: string, seconds: number, take: Take): () => void {
  const added = { name: `${seconds}:${path}`, take };
  watches.add(added);
  schedule();
  return () => {
    watches.delete(added);
    schedule();
  };
}

// Whether the server sends changes of this response, so that the request need not be repeated.
export const isWatched = (path: string, seconds: number): boolean =>
  Boolean(stream?.isOpen && stream.names.includes(`${seconds}:${path}`));

document.addEventListener("visibilitychange", () => schedule());
