// Sends calls to the server.
import { server, type Call } from "./call";
import { authorization, logout, user, usesOauth } from "./session";

export class Refusal extends Error {
  constructor(
    readonly status: number, // 0: the server does not answer.
    message: string,
  ) {
    super(message);
  }
}

function reasonOf(status: number, body: any): string {
  const reason = body?.reason ?? body?.error;
  if (typeof reason === "string" && reason !== "Not Found") return reason;
  if (reason !== undefined && typeof reason !== "string") return JSON.stringify(reason);
  if (status === 404) return "There is no such object. It may have been deleted.";
  return `The server answers with status ${status}.`;
}

// Returns the body of a successful response. Throws a Refusal for other responses. `body` null: the response
// has no body.
export function unwrap<Answer>(status: number, body: any): Answer {
  if (status >= 200 && status < 300) return body as Answer;
  if (status === 401 && (body === null || body.reason === "Login failed")) {
    const why = usesOauth() ? "The session has ended." : "The password has changed, or the user was deleted.";
    if (user.value) logout(`${why} Log in again.`);
  }
  throw new Refusal(status, reasonOf(status, body));
}

// Returns the response and its text.
async function exchange(call: Call, signal?: AbortSignal): Promise<[Response, string]> {
  const headers: Record<string, string> = { authorization: await authorization(), ...call.headers };
  if (call.method !== "GET") headers["content-type"] = "application/json";
  try {
    const response = await fetch(server() + call.path, {
      method: call.method,
      headers,
      body: call.body === undefined ? undefined : JSON.stringify(call.body),
      credentials: "omit",
      cache: "no-store",
      signal,
    });
    return [response, await response.text()];
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new Refusal(0, "This node does not answer. It may be stopped or restarting.");
  }
}

export interface Loaded<Answer> {
  data: Answer;
  missingNodes?: string | null; // The nodes whose part the data lacks, separated by ", ".
}

export async function load<Answer>(call: Call, signal?: AbortSignal): Promise<Loaded<Answer>> {
  const [{ status, headers }, text] = await exchange(call, signal);
  let body: unknown = null;
  if (text !== "") {
    try {
      body = JSON.parse(text);
    } catch {
      if (status < 300) throw new Refusal(status, "The server's answer is not JSON.");
      body = text;
    }
  }
  return { data: unwrap<Answer>(status, body), missingNodes: headers.get("x-warren-missing-nodes") };
}

export const send = async <Answer = any>(call: Call, signal?: AbortSignal): Promise<Answer> =>
  (await load<Answer>(call, signal)).data;

export const get = <Answer = any>(path: string, signal?: AbortSignal) =>
  send<Answer>({ method: "GET", path }, signal);

// Returns the content of a file that is not JSON.
export async function getText(path: string): Promise<string> {
  const [{ status }, text] = await exchange({ method: "GET", path });
  return unwrap<string>(status, text);
}
