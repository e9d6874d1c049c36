// Reads the header x-death, which says where and why a message has become a dead letter.
import type { Row } from "./json";

const REASONS = new Map([
  ["rejected", "rejected by a consumer"],
  ["expired", "expired"],
  ["maxlen", "dropped from a full queue"],
  ["delivery_limit", "delivered too often"],
]);

export const reasonText = (reason: string): string => REASONS.get(reason) ?? reason;

export interface Death {
  queue: string;
  reason: string;
  count?: number;
  time?: number; // Milliseconds since 1970.
  exchange?: string;
  routingKeys: string[];
}

// Returns the deaths of a message, the latest first. Clients can set the header, too: if it has another form
// than the broker's, the result is empty.
export function deathsOf(headers: Row | undefined): Death[] {
  const entries: unknown = headers?.["x-death"];
  const isDeath = (each: Row | null) => typeof each?.queue === "string" && typeof each.reason === "string";
  if (!Array.isArray(entries) || !entries.every(isDeath)) return [];
  return entries.map((each: Row) => ({
    queue: each.queue,
    reason: each.reason,
    count: typeof each.count === "number" ? each.count : undefined,
    time: typeof each.time === "number" ? each.time * 1000 : undefined,
    exchange: typeof each.exchange === "string" ? each.exchange : undefined,
    routingKeys: Array.isArray(each["routing-keys"]) ? each["routing-keys"].map(String) : [],
  }));
}

// Returns the headers that deathsOf() does not describe.
export function otherHeaders(headers: Row | undefined): Row | undefined {
  if (deathsOf(headers).length === 0) return headers;
  const isAboutDeath = /^x-(death|(first|last)-death-(queue|reason|exchange))$/;
  return Object.fromEntries(Object.entries(headers!).filter(([name]) => !isAboutDeath.test(name)));
}
