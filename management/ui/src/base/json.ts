// Values in the server's responses.

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
export type Row = Record<string, any>;

// field(queue, "message_stats.publish_details.rate"). Undefined: a part of the path is absent.
export function field(row: unknown, path: string): any {
  let value: any = row;
  for (const name of path.split(".")) {
    if (value === null || typeof value !== "object") return undefined;
    value = value[name];
  }
  return value;
}

// Orders numbers by size, texts by the alphabet, and puts absent values last.
export function compare(a: unknown, b: unknown): number {
  const isMissing = (value: unknown) => value === undefined || value === null || value === "";
  if (isMissing(a) || isMissing(b)) return Number(isMissing(a)) - Number(isMissing(b));
  if (typeof a === "number" && typeof b === "number") return a - b;
  const [left, right] = [a, b].map((v) => (typeof v === "object" ? JSON.stringify(v) : String(v)));
  return left! < right! ? -1 : left! > right! ? 1 : 0;
}
