// Predicts the result of rebalancing.

export interface Change {
  name: string;
  now: number;
  then: number; // After rebalancing.
}

// Distributes the leaders evenly with the fewest moves. A remainder stays on the nodes with the most leaders.
export function balance(names: string[], counts: number[]): Change[] {
  const total = counts.reduce((sum, each) => sum + each, 0);
  const [share, rest] = [Math.floor(total / names.length), total % names.length];
  const byCount = counts.map((_, i) => i).sort((a, b) => counts[b]! - counts[a]!);
  return names.map((name, i) => ({
    name,
    now: counts[i]!,
    then: share + (byCount.indexOf(i) < rest ? 1 : 0),
  }));
}

export const movesOf = (changes: Change[]): number =>
  changes.reduce((sum, { now, then }) => sum + Math.max(0, now - then), 0);
