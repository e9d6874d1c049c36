// Shows which nodes can reach each other, as a map and as a table.
import type { Row } from "../base/json";
import { to } from "../base/route";
import { Panel } from "../parts/bits";

// Returns whether the node `from` reaches the node `name`, or undefined if `from` is not running or does not
// know `name`.
function reaches(from: Row, name: string): boolean | undefined {
  if (!from.running) return undefined;
  return (from.peers as Row[] | undefined)?.find((peer) => peer.name === name)?.reachable;
}

const [WIDTH, RADIUS] = [400, 9];

interface Place {
  node: Row;
  x: number;
  y: number;
}

// Places the nodes on an ellipse, and two nodes side by side.
function arrange(nodes: Row[]): Place[] {
  return nodes.map((node, i) => {
    const angle = (2 * i * Math.PI) / nodes.length - (nodes.length === 2 ? Math.PI : Math.PI / 2);
    return { node, x: WIDTH / 2 + 130 * Math.cos(angle), y: 62 * Math.sin(angle) };
  });
}

// The state of the connection between two nodes, with a text about it.
function stateOf(a: Row, b: Row): ["unknown" | "works" | "cut" | "one-way", string] {
  const [there, back] = [reaches(a, b.name), reaches(b, a.name)];
  if (there === undefined && back === undefined) return ["unknown", `${a.name} and ${b.name}: unknown`];
  if (there !== false && back !== false) return ["works", `${a.name} and ${b.name} reach each other`];
  if (!there && !back) return ["cut", `${a.name} and ${b.name} cannot reach each other`];
  const [from, unreached] = there ? [b, a] : [a, b];
  return ["one-way", `${from.name} cannot reach ${unreached.name}. The other direction works`];
}

function Link({ a, b }: { a: Place; b: Place }) {
  const [state, text] = stateOf(a.node, b.node);
  return (
    <g class={`link ${state}`}>
      <title>{text}</title>
      <line x1={a.x} y1={a.y} x2={b.x} y2={b.y} />
      {state !== "works" && (
        <text x={(a.x + b.x) / 2} y={(a.y + b.y) / 2 + 4} text-anchor="middle">
          {state.replace("-", " ")}
        </text>
      )}
    </g>
  );
}

function ClusterMap({ nodes }: { nodes: Row[] }) {
  const places = arrange(nodes);
  const heights = places.map(({ y }) => y);
  const [top, bottom] = [Math.min(...heights) - 32, Math.max(...heights) + 34];
  const pairs = places.flatMap((a, i) => places.slice(i + 1).map((b) => ({ a, b })));
  return (
    <svg
      class="cluster-map"
      viewBox={`0 ${top} ${WIDTH} ${bottom - top}`}
      role="group"
      aria-label="Map of the cluster"
    >
      {pairs.map(({ a, b }) => (
        <Link key={`${a.node.name} ${b.node.name}`} a={a} b={b} />
      ))}
      {places.map(({ node, x, y }) => (
        <a key={node.name} href={to("nodes", node.name)} class={node.running ? "node" : "node down"}>
          <circle cx={x} cy={y} r={RADIUS} />
          <text x={x} y={y < -20 ? y - 16 : y + 26} text-anchor="middle">
            {node.name.length > 24 ? `${node.name.slice(0, 23)}…` : node.name}
          </text>
        </a>
      ))}
    </svg>
  );
}

const CELLS = {
  true: ["good", "reaches"],
  false: ["bad", "cut off"],
  undefined: ["unknown", "unknown"],
} as const;

// Each row is the view of one node, because a network can fail in one direction.
function Matrix({ nodes }: { nodes: Row[] }) {
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label="Reachability">
      <table class="matrix">
        <thead>
          <tr>
            <th scope="col">From, to</th>
            {nodes.map(({ name }) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {nodes.map((from) => (
            <tr key={from.name}>
              <th scope="row">{from.name}</th>
              {nodes.map(({ name }) => {
                if (name === from.name) return <td key={name} class="self" />;
                const [tone, text] = CELLS[`${reaches(from, name)}`];
                return (
                  <td key={name} class={tone}>
                    {text}
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export const Reachability = ({ nodes }: { nodes: Row[] }) => (
  <Panel title="Reachability">
    <div class="columns">
      <ClusterMap nodes={nodes} />
      <Matrix nodes={nodes} />
    </div>
  </Panel>
);
