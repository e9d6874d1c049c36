import type { Period, Points } from "../base/history";

interface Props {
  points: Points;
  partial?: Points; // Lower bounds, which are dashed.
  label: string;
  period?: Period; // Default: from the first point to the last one.
}

// A small chart without axes. Its scale starts at 0, and it has gaps where values are unknown.
export function Sparkline({ points, partial = new Map(), label, period }: Props) {
  const times = [...points.keys()];
  const values = [...points.values(), ...partial.values()].filter((value) => value !== null);
  if (values.length < 2) return <>–</>;
  const [from, to] = period ?? [times[0]!, times.at(-1)!];
  const most = Math.max(20, ...values); // A few messages more or less are no trend.
  const runsOf = (line: Points) => {
    const runs: [x: string, y: string][][] = [[]]; // Points between two gaps.
    for (const [time, value] of line) {
      if (value === null) runs.push([]);
      else
        runs
          .at(-1)!
          .push([((100 * (time - from)) / (to - from)).toFixed(2), (19 - (18 * value) / most).toFixed(2)]);
    }
    return runs.filter((run) => run.length > 1);
  };
  const [drawn, dashed] = [runsOf(points), runsOf(partial)];
  return (
    <svg class="sparkline" viewBox="0 0 100 20" preserveAspectRatio="none" role="img" aria-label={label}>
      <path class="area" d={drawn.map((run) => `M${run[0]![0]},20 ${run.join(" ")} V20`).join("")} />
      <path d={drawn.map((run) => `M${run.join(" ")}`).join("")} />
      {dashed.length > 0 && <path class="partial" d={dashed.map((run) => `M${run.join(" ")}`).join("")} />}
    </svg>
  );
}
