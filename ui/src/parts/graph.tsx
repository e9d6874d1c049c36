// A picture of exchanges and queues with the ways between them.
import { idOf, type Edge, type Graph, type Vertex } from "../base/graph";
import { to } from "../base/route";

const [WIDTH, HEIGHT, GAP_X, GAP_Y] = [192, 56, 104, 14];
const xOf = (vertex: Vertex) => vertex.column * (WIDTH + GAP_X);
const yOf = (vertex: Vertex) => vertex.row * (HEIGHT + GAP_Y);
const cut = (text: string, length: number) => (text.length > length ? `${text.slice(0, length - 1)}…` : text);

// `hasLabel`: there is room for one label in front of each vertex.
function Line({ edge, hasLabel }: { edge: Edge; hasLabel: boolean }) {
  const { from, to: target } = edge;
  const [x1, y1] = [xOf(from) + WIDTH, yOf(from) + HEIGHT / 2];
  const [x2, y2] = [xOf(target), yOf(target) + HEIGHT / 2];
  // Lines that skip columns or lead back run in the gap below the target's row.
  const lane = y2 + (HEIGHT + GAP_Y) / 2;
  const way =
    target.column === from.column + 1
      ? `C${x1 + 24} ${y1} ${x1 + 4} ${y2} ${x1 + 32} ${y2}H${x2}`
      : `C${x1 + 22} ${y1} ${x1 + 22} ${lane} ${x1 + (x2 > x1 ? 44 : 0)} ${lane}` +
        `H${x2 - (x2 > x1 ? 44 : 0)}C${x2 - 22} ${lane} ${x2 - 22} ${y2} ${x2 - 6} ${y2}H${x2}`;
  return (
    <g class={edge.isFallback ? "fallback" : ""}>
      <title>{`${from.name || "(default exchange)"} → ${target.name}: ${edge.label || "no routing key"}`}</title>
      <path d={`M${x1} ${y1}${way}`} />
      <path class="arrow" d={`M${x2} ${y2}l-6 -3v6z`} />
      {hasLabel && (
        <text x={x2 - 9} y={y2 - 5} text-anchor="end">
          {cut(edge.label, 12)}
        </text>
      )}
    </g>
  );
}

interface Props {
  graph: Graph;
  vhost: string;
  label: string;
  // Returns the lines below the name of a box, at most two, and its class: "reached", "warn" or "bad".
  describe: (vertex: Vertex) => { lines: string[]; tone?: string };
}

export function Picture({ graph, vhost, label, describe }: Props) {
  const { vertices, edges } = graph;
  const width = Math.max(...vertices.map(xOf)) + WIDTH + 22;
  const height = Math.max(...vertices.map(yOf)) + HEIGHT + GAP_Y;
  const left = edges.some((edge) => edge.to.column === 0) ? 22 : 2;
  const isLabelled = (edge: Edge) =>
    edge === edges.find((each) => each.to === edge.to && each.from.column === edge.to.column - 1);
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={label}>
      <svg
        class="graph"
        width={width + left}
        height={height}
        viewBox={`${-left} -2 ${width + left} ${height}`}
      >
        {edges.map((edge, i) => (
          <Line key={i} edge={edge} hasLabel={isLabelled(edge)} />
        ))}
        {vertices.map((vertex) => {
          const { lines, tone = "" } = describe(vertex);
          const top = HEIGHT / 2 + 4 - 7.5 * lines.length;
          return (
            <a key={idOf(vertex)} href={to(`${vertex.kind}s`, vhost, vertex.name || "amq.default")}>
              <g class={`${vertex.kind} ${tone}`} transform={`translate(${xOf(vertex)} ${yOf(vertex)})`}>
                <title>{`${idOf(vertex)}: ${lines.join(", ")}`}</title>
                <rect width={WIDTH} height={HEIGHT} rx={vertex.kind === "exchange" ? HEIGHT / 2 : 5} />
                <text class="label" x={WIDTH / 2} y={top} text-anchor="middle">
                  {cut(vertex.name || "(default exchange)", 20)}
                </text>
                {lines.map((line, i) => (
                  <text key={i} x={WIDTH / 2} y={top + 15 * (i + 1)} text-anchor="middle">
                    {cut(line, 32)}
                  </text>
                ))}
              </g>
            </a>
          );
        })}
      </svg>
    </div>
  );
}
