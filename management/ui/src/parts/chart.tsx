import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { groupMarks, marks, type Mark, type MarkGroup } from "../base/events";
import { atLeast, clock } from "../base/format";
import {
  align,
  chooseRange,
  OBJECT_RANGES,
  rangeOf,
  recall,
  setZoom,
  zoom,
  type Range,
  type Series,
} from "../base/history";
import { theme } from "./theme";

export interface Line extends Series {
  label: string;
  color: string; // A variable of the style sheet: "--line-1"
}

interface Props {
  title: string;
  lines: Line[];
  format: (value: number) => string;
  isBinary?: boolean; // Sizes in bytes: the scale has steps such as 16 MiB.
  ranges?: Range[]; // Periods for which the server stores these values.
  note?: string; // What the values lack.
}

export const DASHED = "dashed: at least";
const HEIGHT = 180;
const LABELS_HEIGHT = 22; // The labels of events are above the curves.
const LABEL_WIDTH = 170;
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 28_800];
const POWERS_OF_TWO = Array.from({ length: 50 }, (_, i) => 2 ** i);

function elementOf(kind: string, x: number, { isBad }: Mark): HTMLElement {
  const element = document.createElement("div");
  element.className = `mark ${kind} ${isBad ? "bad" : ""}`;
  element.style.left = `${x}px`;
  return element;
}

function labelOf({ x, marks: all, room }: MarkGroup): HTMLElement {
  const label = elementOf(room < 0 ? "label left" : "label", x, all[0]!);
  label.style.maxWidth = `${Math.abs(room)}px`;
  label.title = all.map(({ time, text }) => `${clock(time)} ${text}`).join("\n");
  label.textContent = all[0]!.text + (all.length > 1 ? ` +${all.length - 1}` : "");
  return label;
}

// Shows a line for each event in the chart's time range. Events that are close together share a label.
function showMarks(chart: uPlot) {
  const width = chart.over.clientWidth;
  const placed = marks.value
    .map((mark) => ({ x: chart.valToPos(mark.time / 1000, "x"), mark }))
    .filter(({ x }) => x >= 0 && x <= width);
  for (const old of chart.over.querySelectorAll(".mark")) old.remove();
  chart.over.append(
    ...placed.map(({ x, mark }) => elementOf("line", x, mark)),
    ...groupMarks(placed, width, LABEL_WIDTH).map(labelOf),
  );
}

function zoomToSelection(chart: uPlot) {
  const { left, width } = chart.select;
  if (width < 8) return; // A click.
  setZoom([chart.posToVal(left, "x") * 1000, chart.posToVal(left + width, "x") * 1000]);
  chart.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
}

function options(props: Props, width: number, element: HTMLElement): uPlot.Options {
  const style = getComputedStyle(element);
  const color = (name: string) => style.getPropertyValue(name).trim();
  const axis = {
    stroke: color("--muted"),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: color("--line"), width: 1 },
    ticks: { show: false },
  };
  return {
    width,
    height: HEIGHT,
    padding: [LABELS_HEIGHT, 28, 0, 0],
    cursor: { y: false, drag: { x: true, y: false, setScale: false }, points: { size: 6 } },
    scales: { y: { range: (_, __, max) => [0, Math.max(max * 1.1, 4)] } },
    legend: { show: false },
    hooks: { draw: [showMarks], setSelect: [zoomToSelection] },
    axes: [
      {
        ...axis,
        size: 26,
        values: (_, times, __, ___, gap) => times.map((t) => clock(t * 1000).slice(0, gap < 60 ? 8 : 5)),
        space: 80,
        incrs: TIME_STEPS,
      },
      {
        ...axis,
        size: (_, values) => Math.max(44, ...(values ?? []).map((text) => 16 + 6.5 * text.length)),
        values: (_, values) => values.map(props.format),
        ...(props.isBinary ? { incrs: POWERS_OF_TWO } : {}),
      },
    ],
    series: [
      {},
      ...props.lines.map((line) => ({
        label: line.label,
        stroke: color(line.color),
        width: 1.75,
        points: { show: false },
      })),
      ...props.lines.map((line) => ({
        stroke: color(line.color),
        width: 1.25,
        dash: [4, 4].map((length) => length * devicePixelRatio),
        points: { show: false },
      })),
    ],
  };
}

// Returns a function that adds the points that the server has lost to a series. `name` identifies the series.
export function useRecall(ranges: Range[]): (name: string, series: Series) => Series {
  const memories = useRef(new Map<string, Map<number, number>>()).current;
  const range = rangeOf(ranges);
  return (name, series) => {
    const key = `${range.step} ${name}`;
    if (!memories.has(key)) memories.set(key, new Map());
    return recall(series, memories.get(key)!, range);
  };
}

// Selects the period of all charts of the page, and ends a zoom.
export function RangeChoice({ title, ranges }: { title: string; ranges: Range[] }) {
  return (
    <span class="range">
      {zoom.value && (
        <button type="button" class="quiet" onClick={() => setZoom()}>
          Reset zoom
        </button>
      )}
      <select
        class="quiet"
        aria-label={`Time of the chart: ${title}`}
        value={String(rangeOf(ranges).age)}
        onChange={(event) => chooseRange(ranges[event.currentTarget.selectedIndex]!)}
      >
        {ranges.map(({ label, age }) => (
          <option key={age} value={String(age)}>
            {label}
          </option>
        ))}
      </select>
    </span>
  );
}

// A chart with its legend, which shows the current values, or those under the pointer. Dragging zooms in.
export function Chart(props: Props) {
  const { ranges = OBJECT_RANGES } = props;
  const place = useRef<HTMLDivElement>(null);
  const legend = useRef<HTMLUListElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const labels = props.lines.map((line) => line.label).join();
  const recent = marks.value.slice(-5).map((mark) => mark.text);
  const period = zoom.value?.map((time) => time / 1000);
  const recalled = useRecall(ranges);
  const lines = props.lines.map((line) => recalled(line.label, line));
  const fresh = align([...lines.map((line) => line.points), ...lines.map((line) => line.partial)]);
  // While the values are unknown, the time axis continues, so that old values do not look like current ones.
  const isUnknown = props.note || props.lines.every((line) => line.now === undefined);
  const now = Date.now() / 1000;
  if (isUnknown && now - fresh[0].at(-1)! > 2 * rangeOf(ranges).step) {
    for (const [i, values] of fresh.entries()) (values as (number | null)[]).push(i === 0 ? now : null);
  }
  // The samples of a zoomed period stay when they become older than the range.
  const kept = useRef(fresh);
  if (!period || !(fresh[0][0]! > period[0]!)) kept.current = fresh;
  const data = kept.current as uPlot.AlignedData;
  const isEmpty = kept.current.slice(1).every((values) => values.filter((each) => each !== null).length < 2);
  const hasBounds = kept.current
    .slice(1 + lines.length)
    .some((values) => values.some((each) => each !== null));
  const note = [props.note, hasBounds && DASHED].filter(Boolean).join("; ");

  const showValues = () => {
    const chart = plot.current;
    if (!chart || !legend.current) return;
    const at = chart.cursor.idx;
    legend.current.querySelectorAll("output").forEach((output, i) => {
      const { lines, note, format } = latest.current;
      const isNow = typeof at !== "number";
      const whole = isNow ? lines[i]?.now : chart.data[1 + i]?.[at];
      const value = isNow ? whole : (whole ?? chart.data[1 + lines.length + i]?.[at]);
      const text = typeof value === "number" ? format(value) : "–";
      output.textContent = (isNow ? note : value !== whole) ? atLeast(text) : text;
    });
  };

  useEffect(() => {
    const element = place.current!;
    const chart = new uPlot(options(latest.current, element.clientWidth, element), data, element);
    plot.current = chart;
    chart.over.addEventListener("mousemove", showValues);
    chart.over.addEventListener("dblclick", () => setZoom());
    chart.over.addEventListener("mouseleave", () => requestAnimationFrame(showValues));
    showValues();
    const observer = new ResizeObserver(() => {
      if (element.clientWidth > 0) chart.setSize({ width: element.clientWidth, height: HEIGHT });
    });
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.destroy();
      plot.current = undefined;
    };
  }, [labels, theme.value]);

  useEffect(() => {
    const chart = plot.current;
    chart?.batch(() => {
      chart.setData(data);
      if (period) chart.setScale("x", { min: period[0]!, max: period[1]! });
    });
    showValues();
  });

  return (
    <figure class={isEmpty ? "chart blank" : "chart"}>
      <figcaption>
        <span>
          {props.title} {note && <small class="lacking">{note}</small>}
        </span>
        <RangeChoice title={props.title} ranges={ranges} />
      </figcaption>
      <div ref={place} role="img" aria-label={[`Chart: ${props.title}`, ...recent].join(". ")} />
      {isEmpty && <p class="hint">No values are known for this period.</p>}
      <ul ref={legend}>
        {props.lines.map((line) => (
          <li key={line.label}>
            <i style={{ background: `var(${line.color})` }} />
            {line.label} <output />
          </li>
        ))}
      </ul>
    </figure>
  );
}
