// Gets tokens from an OAuth 2 provider: the authorization code flow with PKCE. The node sends the requests to
// the provider, so the page connects to no other host and never has the client's secret.
import { server } from "./call";

export interface Provider {
  id: string; // Of the resource server.
  label: string;
  portal_url?: string; // Logins begin on this page, which posts a token to the node.
}

export interface Methods {
  providers: Provider[];
  hasPassword: boolean;
}

export interface Grant {
  server: string;
  access_token: string;
  refresh_token: string; // Empty: the session ends with the access token.
  logout_url: string;
  renewAt: number;
}

const ATTEMPT = "warren.oauth";
const RETRY = 5000;

// The same address as in RabbitMQ, so that a provider's list of allowed addresses stays valid.
const callback = () => `${server()}/js/oidc-oauth/login-callback.html`;

class Refused extends Error {}

async function ask(path: string, options: RequestInit = {}): Promise<any> {
  const response = await fetch(server() + path, { credentials: "omit", ...options }).catch(() => {
    throw new Error("The server does not answer.");
  });
  const answer = await response.json().catch(() => ({}));
  if (response.ok) return answer;
  const reason = answer.reason ?? `The server answers with status ${response.status}.`;
  throw response.status < 500 ? new Refused(reason) : new Error(reason);
}

const post = (step: string, body: object) =>
  ask(`/api/auth/oauth/${step}`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  });

async function redeem(id: string, grant: object): Promise<Grant> {
  const { expires_in, ...tokens } = await post("token", { server: id, ...grant });
  return { ...tokens, server: id, renewAt: Date.now() + 750 * (Number(expires_in) || 60) };
}

export async function loadMethods(): Promise<Methods> {
  const answer = await ask("/api/auth").catch(() => ({}));
  return { providers: answer.oauth_resource_servers ?? [], hasPassword: !answer.oauth_disable_basic_auth };
}

// Leaves the page.
export async function begin({ id, portal_url }: Provider): Promise<void> {
  if (portal_url) return location.assign(portal_url);
  const { url, state, code_verifier } = await post("authorize", { server: id, redirect_uri: callback() });
  sessionStorage.setItem(ATTEMPT, JSON.stringify({ id, state, code_verifier, page: location.hash }));
  location.assign(url);
}

// `query`: the provider's answer. Any site can send the browser here, so nothing of it is used or shown unless
// it has the state of this tab's attempt.
export async function finish(query: URLSearchParams): Promise<Grant> {
  const attempt = JSON.parse(sessionStorage.getItem(ATTEMPT) ?? "null");
  sessionStorage.removeItem(ATTEMPT);
  location.replace(attempt?.page || "#/");
  if (!attempt || query.get("state") !== attempt.state) {
    throw new Error("This login was not started in this tab. Try again.");
  }
  const code = query.get("code");
  if (!code) throw new Error(`The provider refuses: ${query.get("error_description") ?? query.get("error")}`);
  const { id, code_verifier } = attempt;
  return redeem(id, { grant_type: "authorization_code", code, code_verifier, redirect_uri: callback() });
}

// Returns the token that a provider's portal has posted.
export async function takePosted(): Promise<Grant> {
  location.replace("#/");
  const { access_token } = await ask("/login", { method: "DELETE", credentials: "same-origin" });
  return { server: "", access_token, refresh_token: "", logout_url: "", renewAt: 0 };
}

export const isDue = (grant: Grant) => grant.refresh_token !== "" && Date.now() >= grant.renewAt;

// After a failure, the old access token is used until the node refuses it.
export async function renew(grant: Grant): Promise<Grant> {
  const { refresh_token } = grant;
  try {
    const next = await redeem(grant.server, { grant_type: "refresh_token", refresh_token });
    return { ...next, refresh_token: next.refresh_token || refresh_token };
  } catch (error) {
    return error instanceof Refused
      ? { ...grant, refresh_token: "" }
      : { ...grant, renewAt: Date.now() + RETRY };
  }
}

// Ends the session at the provider, which sends the browser back.
export function leave({ logout_url }: Grant) {
  if (logout_url)
    location.assign(`${logout_url}&post_logout_redirect_uri=${encodeURIComponent(`${server()}/`)}`);
}
