// Decodes CBOR (RFC 8949) into values that JSON can represent.

class NotCbor extends Error {}

class Reader {
  private at = 0;
  private readonly view: DataView;

  constructor(private readonly bytes: Uint8Array) {
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get isAtEnd() {
    return this.at === this.bytes.length;
  }

  private take(size: number): number {
    const at = this.at;
    if (at + size > this.bytes.length) throw new NotCbor();
    this.at += size;
    return at;
  }

  // Returns the item's argument (RFC 8949, section 3): its value or its length. Undefined: the item has no
  // length, and ends with a break byte.
  private argument(info: number): number | undefined {
    if (info < 24) return info;
    if (info === 24) return this.view.getUint8(this.take(1));
    if (info === 25) return this.view.getUint16(this.take(2));
    if (info === 26) return this.view.getUint32(this.take(4));
    if (info === 27) return Number(this.view.getBigUint64(this.take(8)));
    if (info === 31) return undefined;
    throw new NotCbor();
  }

  private isBreak(): boolean {
    if (this.bytes[this.at] !== 0xff) return false;
    this.at++;
    return true;
  }

  private text(size: number | undefined, depth: number): string {
    if (size !== undefined) {
      const at = this.take(size);
      return new TextDecoder("utf-8", { fatal: true }).decode(this.bytes.subarray(at, at + size));
    }
    let text = "";
    while (!this.isBreak()) text += String(this.read(depth + 1));
    return text;
  }

  private items<Item>(size: number | undefined, next: () => Item): Item[] {
    const items: Item[] = [];
    while (size === undefined ? !this.isBreak() : items.length < size) items.push(next());
    return items;
  }

  private simple(info: number): unknown {
    if (info === 20 || info === 21) return info === 21;
    if (info === 22 || info === 23) return null;
    if (info === 25) return half(this.view.getUint16(this.take(2)));
    if (info === 26) return this.view.getFloat32(this.take(4));
    if (info === 27) return this.view.getFloat64(this.take(8));
    throw new NotCbor();
  }

  read(depth = 0): unknown {
    if (depth > 64) throw new NotCbor();
    const first = this.view.getUint8(this.take(1));
    const [major, info] = [first >> 5, first & 31];
    if (major === 7) return this.simple(info);
    const size = this.argument(info);
    switch (major) {
      case 0:
        return size ?? this.fail();
      case 1:
        return -1 - (size ?? this.fail());
      case 2: {
        if (size === undefined) throw new NotCbor();
        const at = this.take(size);
        return [...this.bytes.subarray(at, at + size)]
          .map((byte) => byte.toString(16).padStart(2, "0"))
          .join("");
      }
      case 3:
        return this.text(size, depth);
      case 4:
        return this.items(size, () => this.read(depth + 1));
      case 5:
        return Object.fromEntries(
          this.items(size, () => [String(this.read(depth + 1)), this.read(depth + 1)]),
        );
      default:
        return this.read(depth + 1); // Ignores a tag, and returns the item that follows it.
    }
  }

  private fail(): never {
    throw new NotCbor();
  }
}

function half(bits: number): number {
  const [exponent, fraction] = [(bits >> 10) & 31, bits & 1023];
  const sign = bits >> 15 ? -1 : 1;
  if (exponent === 0) return sign * 2 ** -24 * fraction;
  if (exponent === 31) return fraction ? NaN : sign * Infinity;
  return sign * 2 ** (exponent - 25) * (1024 + fraction);
}

// Returns undefined if the bytes are not CBOR. Only accepts lists, maps and tagged items, because most short
// texts are also valid CBOR numbers or strings.
export function decodeCbor(bytes: Uint8Array): unknown {
  const major = (bytes[0] ?? 0) >> 5;
  if (bytes.length < 2 || (major !== 4 && major !== 5 && major !== 6)) return undefined;
  try {
    const reader = new Reader(bytes);
    const value = reader.read();
    return reader.isAtEnd ? value : undefined;
  } catch {
    return undefined; // The bytes are not CBOR.
  }
}
