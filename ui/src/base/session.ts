// The user who is logged in.
//
// The password is kept in sessionStorage, so it survives a reload of the page. A new tab gets it from another
// open tab. The browser deletes it when the last tab is closed.
import { computed, signal } from "@preact/signals";
import { server } from "./call";

export interface User {
  name: string;
  tags: string[];
}

const KEY = "warren.token";
const channel = typeof BroadcastChannel === "undefined" ? null : new BroadcastChannel("warren.session");

let token: string | null = null;
export const user = signal<User | null>(null);
// Why the user was logged out. The login form shows it.
export const logoutReason = signal("");

const hasTag = (...tags: string[]) => user.value?.tags.some((tag) => tags.includes(tag)) ?? false;
export const isAdministrator = computed(() => hasTag("administrator"));
export const mayMonitor = computed(() => hasTag("administrator", "monitoring"));
export const mayMakePolicies = computed(() => hasTag("administrator", "policymaker"));

export const authorization = () => (token ? `Basic ${token}` : "");

function encode(name: string, password: string): string {
  const bytes = new TextEncoder().encode(`${name}:${password}`);
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

// Checks the credentials and logs in. Returns an error message; empty: success.
async function check(candidate: string): Promise<string> {
  let response: Response;
  try {
    response = await fetch(`${server()}/api/whoami`, {
      headers: { authorization: `Basic ${candidate}` },
      credentials: "omit", // Otherwise browsers show their own login dialog after a refusal.
    });
  } catch {
    return "The server does not answer.";
  }
  const answer = await response.json().catch(() => ({}));
  if (response.status === 401) {
    return answer.reason === "Not management user"
      ? "This user may not use the web UI: it needs the tag management, policymaker, monitoring or administrator."
      : "The name or the password is wrong.";
  }
  if (!response.ok) return answer.reason ?? `The server answers with status ${response.status}.`;
  const tags = Array.isArray(answer.tags) ? answer.tags : String(answer.tags ?? "").split(",");
  token = candidate;
  sessionStorage.setItem(KEY, candidate);
  logoutReason.value = "";
  user.value = { name: answer.name, tags };
  return "";
}

export const login = (name: string, password: string) => check(encode(name, password));

export function logout(why = "", notifiesOtherTabs = true) {
  token = null;
  sessionStorage.removeItem(KEY);
  user.value = null;
  logoutReason.value = why;
  if (notifiesOtherTabs) channel?.postMessage({ kind: "logout" });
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

// Logs in again after a reload, or in a new tab. If the other tabs answer late, the login form is shown until then.
export async function restore(): Promise<void> {
  const stored = sessionStorage.getItem(KEY);
  if (stored) return void (await check(stored));
  const answer = askOtherTabs();
  const early = await Promise.race([answer, new Promise<void>((done) => setTimeout(done, 150))]);
  if (early) await check(early);
  else void answer.then((late) => token ?? check(late));
}

channel?.addEventListener("message", (event) => {
  if (event.data?.kind === "ask" && token) channel.postMessage({ kind: "token", token });
  if (event.data?.kind === "logout") logout("You have logged out in another tab.", false);
});
