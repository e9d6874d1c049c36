// Fits the texts of a picture into the room that it has.

type Measure = (text: string) => number; // Returns the width in pixels.

export interface Extent {
  min: number;
  wanted: number;
}

// Returns the widths of parts that share `room`. Only the widest parts get less than they want, and none gets
// less than its minimum, even if the sum is then too large.
export function share(parts: Extent[], room: number): number[] {
  const limited = (limit: number) => parts.map(({ min, wanted }) => Math.max(min, Math.min(wanted, limit)));
  let limit = Math.floor(room);
  while (limit > 0 && limited(limit).reduce((sum, width) => sum + width, 0) > room) limit -= 4;
  return limited(limit);
}

// Returns the largest number up to `max` for which `fits` is true, or 0.
function most(max: number, fits: (count: number) => boolean): number {
  let [low, high] = [0, max];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (fits(middle)) low = middle;
    else high = middle - 1;
  }
  return low;
}

// Omits the middle of a text that is too wide, because similar names often differ at their end.
export function shorten(text: string, width: number, measure: Measure): string {
  if (measure(text) <= width) return text;
  const all = [...text];
  const ends = (count: number) => `${all.slice(0, count).join("")}…${all.slice(all.length - count).join("")}`;
  return ends(most(Math.floor(all.length / 2), (count) => measure(ends(count)) <= width));
}

// Returns one or two lines. Breaks after a separator if the rest then fits.
export function wrap(text: string, width: number, measure: Measure): string[] {
  if (measure(text) <= width) return [text];
  const all = [...text];
  const full = all
    .slice(
      0,
      most(all.length, (count) => measure(all.slice(0, count).join("")) <= width),
    )
    .join("");
  const words = full.match(/^.*[-._:/ ]/s)?.[0] ?? full;
  const first = measure(text.slice(words.length)) <= width ? words : full;
  return [first, shorten(text.slice(first.length), width, measure)];
}
