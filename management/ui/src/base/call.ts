// A request to the management API. The UI sends it, or shows users the commands that do the same.
import type { Json } from "./json";

export interface Call {
  method: "GET" | "POST" | "PUT" | "DELETE";
  path: string; // "/api/queues/%2F/orders"
  body?: Json;
  headers?: Record<string, string>;
  command?: string; // The command of warrenctl or rabbitmqadmin that does the same.
}

// The address of the server, with the path prefix that it may have: "https://host:15672/rabbit".
export const server = () => new URL(".", location.href).href.slice(0, -1);

export class UnusableName extends Error {}

// Joins the parts of a path. Names come from clients and may contain any characters.
export function api(...parts: (string | number)[]): string {
  const encoded = parts.map((part) => {
    // Browsers resolve "." and ".." even if they are encoded, so the request would reach another object.
    if (part === "." || part === "..") {
      throw new UnusableName(`Browsers cannot address an object named "${part}". Use warrenctl.`);
    }
    return encodeURIComponent(part);
  });
  return `/api/${encoded.join("/")}`;
}

// Quotes a word for a POSIX shell.
export function quote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

export function command(...words: string[]): string {
  return words.map(quote).join(" ");
}

// Replaces passwords in URIs, such as "amqp://user:password@host" and "amqps://host?password=secret".
export function hidePasswords(text: string): string {
  return text
    .replace(/(\w+:\/\/[^\s:@/"']*:)[^\s/"]+@/g, "$1PASSWORD@")
    .replace(/([?&]\w*(?:password|token|secret)\w*=)[^\s&"']+/gi, "$1PASSWORD");
}

export function curl(call: Call, user: string, address: string): string {
  const words = ["curl", "-u", user];
  if (call.method !== "GET") words.push("-X", call.method);
  for (const [name, value] of Object.entries(call.headers ?? {})) words.push("-H", `${name}: ${value}`);
  if (call.body !== undefined) {
    const hidden = (name: string, value: unknown) => (name === "password" ? "PASSWORD" : value);
    words.push("-H", "content-type: application/json", "-d", JSON.stringify(call.body, hidden));
  }
  return hidePasswords(command(...words, address + call.path));
}
