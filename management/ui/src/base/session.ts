// The user who is logged in.
//
// The password or the OAuth token is kept in sessionStorage, so it survives a reload of the page. A new tab gets
// it from another open tab. The browser deletes it when the last tab is closed.
import { computed, signal } from "@preact/signals";
import { server } from "./call";
import { finish, isDue, leave, renew, takePosted, type Grant } from "./oauth";
import { route } from "./route";

export interface User {
  name: string;
  tags: string[];
}

const KEY = "warren.token";
const channel = typeof BroadcastChannel === "undefined" ? null : new BroadcastChannel("warren.session");

let token: string | null = null; // Name and password in Base64, or a Grant as JSON.
let renewal: Promise<unknown> | undefined;
export const user = signal<User | null>(null);
// Why the user was logged out. The login form shows it.
export const logoutReason = signal("");

const hasTag = (...tags: string[]) => user.value?.tags.some((tag) => tags.includes(tag)) ?? false;
export const isAdministrator = computed(() => hasTag("administrator"));
export const mayMonitor = computed(() => hasTag("administrator", "monitoring"));
export const mayMakePolicies = computed(() => hasTag("administrator", "policymaker"));

const grantOf = (text: string | null): Grant | null => (text?.startsWith("{") ? JSON.parse(text) : null);
export const usesOauth = () => grantOf(token) !== null;

function headerOf(text: string): string {
  const grant = grantOf(text);
  return grant ? `Bearer ${grant.access_token}` : `Basic ${text}`;
}

function keep(text: string) {
  token = text;
  sessionStorage.setItem(KEY, text);
}

// Providers end a session if a refresh token is used twice. So one tab renews it for all, and keeps the lock until
// the others have its message. Browsers offer locks only with TLS and on localhost.
async function renewForAllTabs() {
  const run = async () => {
    const old = token;
    const grant = grantOf(old);
    if (!grant || !isDue(grant)) return;
    const next = JSON.stringify(await renew(grant));
    if (token === old) keep(next);
    channel?.postMessage({ kind: "renewed", old, token: next });
    await new Promise((done) => setTimeout(done, 200));
  };
  await (navigator.locks?.request(KEY, run) ?? run());
}

// Returns the header for a request. Renews an OAuth token first if it expires soon.
export async function authorization(): Promise<string> {
  const grant = grantOf(token);
  if (grant && isDue(grant)) await (renewal ??= renewForAllTabs().finally(() => (renewal = undefined)));
  return token ? headerOf(token) : "";
}

function encode(name: string, password: string): string {
  const bytes = new TextEncoder().encode(`${name}:${password}`);
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

// Checks the credentials and logs in. Returns an error message; empty: success.
async function check(candidate: string): Promise<string> {
  let response: Response;
  try {
    response = await fetch(`${server()}/api/whoami`, {
      headers: { authorization: headerOf(candidate) },
      credentials: "omit", // Otherwise browsers show their own login dialog after a refusal.
    });
  } catch {
    return "The server does not answer.";
  }
  const answer = await response.json().catch(() => ({}));
  if (response.status === 401) {
    return answer.reason === "Not management user"
      ? "This user may not use the web UI: it needs the tag management, policymaker, monitoring or administrator."
      : grantOf(candidate)
        ? "The node refuses the provider's token. Its log says why."
        : "The name or the password is wrong.";
  }
  if (!response.ok) return answer.reason ?? `The server answers with status ${response.status}.`;
  const tags = Array.isArray(answer.tags) ? answer.tags : String(answer.tags ?? "").split(",");
  keep(candidate);
  logoutReason.value = "";
  user.value = { name: answer.name, tags };
  return "";
}

export const login = (name: string, password: string) => check(encode(name, password));

// `why` empty: the user wants it, so the session at the provider ends, too.
export function logout(why = "", notifiesOtherTabs = true) {
  const grant = grantOf(token);
  token = null;
  sessionStorage.removeItem(KEY);
  user.value = null;
  logoutReason.value = why;
  if (notifiesOtherTabs) channel?.postMessage({ kind: "logout" });
  if (grant && why === "") leave(grant);
}

// Resolves when another tab has sent its token. Stays pending while no other tab is logged in.
function askOtherTabs(): Promise<string> {
  return new Promise((resolve) => {
    const listen = (event: MessageEvent) => {
      if (event.data?.kind !== "token") return;
      channel?.removeEventListener("message", listen);
      resolve(event.data.token);
    };
    channel?.addEventListener("message", listen);
    channel?.postMessage({ kind: "ask" });
  });
}

async function resume(stored: string) {
  token = stored;
  await authorization();
  if (token && (await check(token))) token = null;
}

// Logs in after a visit to a provider, after a reload, or in a new tab. If the other tabs answer late, the login
// form is shown until then.
export async function restore(): Promise<void> {
  const { parts, query } = route.value;
  if (parts[0] === "oauth" || parts[0] === "portal") {
    const grant = parts[0] === "oauth" ? finish(query) : takePosted();
    logoutReason.value = await grant
      .then((given) => check(JSON.stringify(given)))
      .catch((error) => error.message);
    if (token) return;
  }
  const stored = sessionStorage.getItem(KEY);
  if (stored) return resume(stored);
  const answer = askOtherTabs();
  const early = await Promise.race([answer, new Promise<void>((done) => setTimeout(done, 150))]);
  if (early) await resume(early);
  else void answer.then((late) => (token ? undefined : resume(late)));
}

channel?.addEventListener("message", (event) => {
  if (event.data?.kind === "ask" && token) channel.postMessage({ kind: "token", token });
  if (event.data?.kind === "renewed" && event.data.old === token) keep(event.data.token);
  if (event.data?.kind === "logout") logout("You have logged out in another tab.", false);
});
