// Converts a message's payload to readable text: gzip, JSON, CBOR, text, or a hex dump.
import { decodeCbor } from "./cbor";

export interface Presentation {
  kind: string; // "JSON", "gzip, JSON", "text", "binary"
  text: string;
}

export function decodeBytes(base64: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));
}

const UNPACKED_MAX = 5_000_000;

async function gunzip(bytes: Uint8Array<ArrayBuffer>): Promise<Uint8Array<ArrayBuffer>> {
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip")).getReader();
  const parts: Uint8Array[] = [];
  let size = 0;
  for (;;) {
    const { done, value } = await reader.read();
    if (done || size > UNPACKED_MAX) break; // A small message may unpack to gigabytes.
    parts.push(value);
    size += value.length;
  }
  void reader.cancel().catch(() => {});
  const all = new Uint8Array(size);
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

export function dump(bytes: Uint8Array, max = 4096): string {
  const lines: string[] = [];
  for (let at = 0; at < Math.min(bytes.length, max); at += 16) {
    const row = [...bytes.subarray(at, at + 16)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
    const text = row.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : ".")).join("");
    lines.push(`${at.toString(16).padStart(8, "0")}  ${hex.padEnd(47)}  ${text}`);
  }
  if (bytes.length > max) lines.push(`… ${bytes.length - max} more bytes`);
  return lines.join("\n");
}

export async function present(bytes: Uint8Array<ArrayBuffer>): Promise<Presentation> {
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) {
    try {
      const inner = await present(await gunzip(bytes));
      return { kind: `gzip, ${inner.kind}`, text: inner.text };
    } catch {
      // The bytes are not gzip.
    }
  }
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    // Bytes with control characters other than tabs and line ends are not text.
    if (!/[\x00-\x08\x0e-\x1f]/.test(text)) return presentText(text);
  } catch {
    // The bytes are not UTF-8.
  }
  const decoded = decodeCbor(bytes);
  if (decoded !== undefined) return { kind: "CBOR", text: JSON.stringify(decoded, null, 2) };
  return { kind: "binary", text: dump(bytes) };
}

export function presentText(text: string): Presentation {
  if (/^\s*[[{]/.test(text)) {
    try {
      // JavaScript would change numbers beyond 2^53, so JSON with long numbers is shown unchanged.
      const value = JSON.parse(text);
      if (!/\d{16,}/.test(text)) return { kind: "JSON", text: JSON.stringify(value, null, 2) };
      return { kind: "JSON", text };
    } catch {
      // The text is not JSON.
    }
  }
  return { kind: "text", text };
}
