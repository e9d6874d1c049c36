// A picture of exchanges and queues with the ways between them. On a narrow screen, it is an indented list.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { share, shorten, wrap, type Extent } from "../base/fit";
import { idOf, type Edge, type Graph, type Vertex } from "../base/graph";
import { to } from "../base/route";

const [WIDTH_MIN, GAP_MIN, GAP_Y, LINE_HEIGHT, MARGIN] = [176, 72, 14, 15, 22];
const BOX_PADDING = 32; // On both sides of a text together.
const LABEL_PADDING = 44; // The curve of a line, and its arrow.
const SHORT_TEXT = 80; // Narrower texts are never wrapped.
const LONG_TEXT = 240; // Wider lines only get the room that is left.
const PICTURE_WIDTH_MIN = 600;

interface Props {
  graph: Graph;
  vhost: string;
  label: string;
  // Returns the lines below the name of a box, at most two, and its class: "reached", "warn" or "bad".
  describe: (vertex: Vertex) => { lines: string[]; tone?: string };
}

const nameOf = (vertex: Vertex) => vertex.name || "(default exchange)";
const linkTo = (vertex: Vertex, vhost: string) => to(`${vertex.kind}s`, vhost, vertex.name || "amq.default");

// Returns the edge that has placed the vertex in its column. Roots have none.
const entryOf = (vertex: Vertex, { edges }: Graph) =>
  edges.find((edge) => edge.to === vertex && edge.from.column === vertex.column - 1);

// `font`: as in the style sheet, without the family.
function measureIn(font: string) {
  let context: CanvasRenderingContext2D | undefined;
  return (text: string) => {
    if (!context) {
      context = document.createElement("canvas").getContext("2d")!;
      context.font = `${font} ${getComputedStyle(document.body).fontFamily}`;
    }
    return context.measureText(text).width;
  };
}
const [measureName, measureText] = [measureIn("600 12px"), measureIn("11px")];

interface Column {
  x: number;
  width: number;
  gap: number; // In front of the column, for the labels of the lines.
}

// Returns the room for texts with these widths. It suffices for two lines, even if the picture must then scroll.
function extentOf(widths: number[], padding: number, min: number): Extent {
  const widest = Math.max(...widths);
  const rounded = (width: number) => Math.ceil((width + padding) / 16) * 16; // Boxes must not move with each rate.
  const wrapped = widest < SHORT_TEXT ? widest : Math.min(0.65 * widest, LONG_TEXT);
  return { min: Math.max(min, rounded(wrapped)), wanted: rounded(widest) };
}

function columnsOf({ graph, describe }: Props, room: number): Column[] {
  const count = Math.max(...graph.vertices.map(({ column }) => column)) + 1;
  const parts = Array.from({ length: count }, (_, column) => {
    const all = graph.vertices.filter((vertex) => vertex.column === column);
    const labels = all.map((vertex) => measureText(entryOf(vertex, graph)?.label ?? ""));
    const texts = all.flatMap((vertex) => [
      measureName(nameOf(vertex)),
      ...describe(vertex).lines.map(measureText),
    ]);
    const gap = column === 0 ? { min: 0, wanted: 0 } : extentOf(labels, LABEL_PADDING, GAP_MIN);
    return [gap, extentOf(texts, BOX_PADDING, WIDTH_MIN)];
  });
  const widths = share(parts.flat(), room);
  return parts.map((_, i) => ({
    x: widths.slice(0, 2 * i + 1).reduce((sum, width) => sum + width),
    gap: widths[2 * i]!,
    width: widths[2 * i + 1]!,
  }));
}

interface Grid {
  columns: Column[];
  height: number; // Of a box.
}

const yOf = (vertex: Vertex, { height }: Grid) => vertex.row * (height + GAP_Y);

// `hasLabel`: there is room for one label in front of each vertex.
function Line({ edge, grid, hasLabel }: { edge: Edge; grid: Grid; hasLabel: boolean }) {
  const { from, to: target } = edge;
  const [start, end] = [grid.columns[from.column]!, grid.columns[target.column]!];
  const [x1, y1] = [start.x + start.width, yOf(from, grid) + grid.height / 2];
  const [x2, y2] = [end.x, yOf(target, grid) + grid.height / 2];
  // Lines that skip columns or lead back run in the gap below the target's row.
  const lane = y2 + (grid.height + GAP_Y) / 2;
  const way =
    target.column === from.column + 1
      ? `C${x1 + 24} ${y1} ${x1 + 4} ${y2} ${x1 + 32} ${y2}H${x2}`
      : `C${x1 + 22} ${y1} ${x1 + 22} ${lane} ${x1 + (x2 > x1 ? 44 : 0)} ${lane}` +
        `H${x2 - (x2 > x1 ? 44 : 0)}C${x2 - 22} ${lane} ${x2 - 22} ${y2} ${x2 - 6} ${y2}H${x2}`;
  const label = hasLabel ? wrap(edge.label, end.gap - LABEL_PADDING, measureText) : [];
  return (
    <g class={edge.isFallback ? "fallback" : ""}>
      <title>{`${nameOf(from)} → ${target.name}: ${edge.label || "no routing key"}`}</title>
      <path d={`M${x1} ${y1}${way}`} />
      <path class="arrow" d={`M${x2} ${y2}l-6 -3v6z`} />
      {label.map((line, i) => (
        <text key={i} x={x2 - 9} y={y2 - 5 + 18 * i} text-anchor="end">
          {line}
        </text>
      ))}
    </g>
  );
}

function Drawing(props: Props & { room: number }) {
  const { graph, vhost, describe } = props;
  const { vertices, edges } = graph;
  const left = edges.some((edge) => edge.to.column === 0) ? MARGIN : 2;
  const columns = columnsOf(props, props.room - left - MARGIN);
  const names = vertices.map((vertex) =>
    wrap(nameOf(vertex), columns[vertex.column]!.width - BOX_PADDING, measureName),
  );
  const grid = { columns, height: 41 + LINE_HEIGHT * Math.max(...names.map((name) => name.length)) };
  const width = left + columns.at(-1)!.x + columns.at(-1)!.width + MARGIN;
  const height = Math.max(...vertices.map((vertex) => yOf(vertex, grid))) + grid.height + GAP_Y;
  return (
    <svg class="graph" width={width} height={height} viewBox={`${-left} -2 ${width} ${height}`}>
      {edges.map((edge, i) => (
        <Line key={i} edge={edge} grid={grid} hasLabel={edge === entryOf(edge.to, graph)} />
      ))}
      {vertices.map((vertex, index) => {
        const { lines, tone = "" } = describe(vertex);
        const [box, name] = [columns[vertex.column]!, names[index]!];
        const texts = [
          ...name,
          ...lines.map((line) => shorten(line, box.width - BOX_PADDING / 2, measureText)),
        ];
        const top = grid.height / 2 + 4 - (LINE_HEIGHT * (texts.length - 1)) / 2;
        return (
          <a key={idOf(vertex)} href={linkTo(vertex, vhost)}>
            <g class={`${vertex.kind} ${tone}`} transform={`translate(${box.x} ${yOf(vertex, grid)})`}>
              <title>{`${idOf(vertex)}: ${lines.join(", ")}`}</title>
              <rect width={box.width} height={grid.height} rx={vertex.kind === "exchange" ? 28 : 5} />
              {texts.map((text, i) => (
                <text
                  key={i}
                  class={i < name.length ? "label" : ""}
                  x={box.width / 2}
                  y={top + LINE_HEIGHT * i}
                  text-anchor="middle"
                >
                  {text}
                </text>
              ))}
            </g>
          </a>
        );
      })}
    </svg>
  );
}

// A box with the ways that leave it. A way to a box that is elsewhere in the list only names its target.
function Branch({ vertex, ...props }: Props & { vertex: Vertex }) {
  const { graph, vhost, describe } = props;
  const { lines, tone = "" } = describe(vertex);
  const ways = graph.edges.filter((edge) => edge.from === vertex);
  return (
    <>
      <a class={`box ${vertex.kind} ${tone}`} href={linkTo(vertex, vhost)}>
        <b class="name">{nameOf(vertex)}</b>
        <small>{lines.join(" · ")}</small>
      </a>
      {ways.length > 0 && (
        <ul>
          {ways.map((edge) => (
            <li key={idOf(edge.to)} class={edge.isFallback ? "fallback" : ""}>
              {edge === entryOf(edge.to, graph) ? (
                <>
                  <small class="name">{edge.label}</small>
                  <Branch {...props} vertex={edge.to} />
                </>
              ) : (
                <small class="name">
                  {edge.label} → {edge.to.kind} <a href={linkTo(edge.to, vhost)}>{nameOf(edge.to)}</a>
                </small>
              )}
            </li>
          ))}
        </ul>
      )}
    </>
  );
}

const Outline = (props: Props) => (
  <ul class="outline">
    {props.graph.vertices
      .filter(({ column }) => column === 0)
      .map((root) => (
        <li key={idOf(root)}>
          <Branch {...props} vertex={root} />
        </li>
      ))}
  </ul>
);

export function Picture(props: Props) {
  const place = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState(0);
  useLayoutEffect(() => {
    const element = place.current!;
    const observer = new ResizeObserver(() => setRoom(element.clientWidth));
    observer.observe(element);
    setRoom(element.clientWidth);
    return () => observer.disconnect();
  }, []);
  return (
    <div ref={place} class="scroll" tabIndex={0} role="region" aria-label={props.label}>
      {room >= PICTURE_WIDTH_MIN ? <Drawing {...props} room={room} /> : room > 0 && <Outline {...props} />}
    </div>
  );
}
