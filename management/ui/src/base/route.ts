// The URL contains the state of the page: "#/queues/%2F/orders?sort=messages&desc=1". Bookmarks of RabbitMQ's
// UI work, too.
import { computed, signal } from "@preact/signals";

export interface Route {
  parts: string[]; // Decoded: ["queues", "/", "orders"]
  query: URLSearchParams;
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export function parse(hash: string): Route {
  const [path = "", query = ""] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  return { parts: path.split("/").filter(Boolean).map(decode), query: new URLSearchParams(query) };
}

export type Query = Record<string, string | number | string[] | undefined>;

// Changes parameters, and deletes those without a value.
function merge(query: URLSearchParams, changes: Query): URLSearchParams {
  const next = new URLSearchParams(query);
  for (const [name, value] of Object.entries(changes)) {
    next.delete(name);
    for (const each of Array.isArray(value) ? value : [value ?? ""]) {
      if (each !== "") next.append(name, String(each));
    }
  }
  return next;
}

export function format(parts: (string | number)[], query: URLSearchParams | Query = {}): string {
  const text = (query instanceof URLSearchParams ? query : merge(new URLSearchParams(), query)).toString();
  return `#/${parts.map(encodeURIComponent).join("/")}${text ? `?${text}` : ""}`;
}

const hash = signal(typeof location === "undefined" ? "" : location.hash);
export const route = computed(() => parse(hash.value));
// Lists only show objects of this virtual host; empty: all.
export const vhost = computed(() => route.value.query.get("vhost") ?? "");

if (typeof window !== "undefined") {
  window.addEventListener("hashchange", () => (hash.value = location.hash));
}

// Returns a link to a page. It keeps the selected virtual host.
export function to(...parts: (string | number)[]): string {
  return format(parts, { vhost: vhost.value });
}

export function list(page: string, query: Query): string {
  return format([page], { vhost: vhost.value, ...query });
}

export function go(target: string) {
  location.hash = target;
}

// Changes parameters of the URL. Does not add a step to the browser's history.
export function setQuery(changes: Query) {
  const { parts, query } = route.value;
  const target = format(parts, merge(query, changes));
  history.replaceState(null, "", target);
  hash.value = target;
}
