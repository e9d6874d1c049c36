// A picture of the exchanges, bindings and queues of a virtual host, with their rates.
import { api } from "../base/call";
import { count, plural, rate, short } from "../base/format";
import { findTopology, type Vertex } from "../base/graph";
import { field, type Row } from "../base/json";
import { useLive } from "../base/live";
import { route, setQuery } from "../base/route";
import { Empty, Loading, Panel, Problem } from "../parts/bits";
import { Picture } from "../parts/graph";
import { findingOf, isProblem, kindText, toneOf, useDiagnosis } from "./findings";
import { firstVhost, useVhosts } from "./queues";

const QUEUES_MAX = 60;
const [IN, OUT] = ["message_stats.publish_details.rate", "message_stats.deliver_get_details.rate"];
const EXCHANGE_IN = "message_stats.publish_in_details.rate";
const EXCHANGE_OUT = "message_stats.publish_out_details.rate";

// Returns a line with two rates, or no line if the object was never used.
const ratesIn = (row: Row, into: string, out: string): string[] =>
  field(row, into) === undefined ? [] : [`in ${rate(field(row, into))} · out ${rate(field(row, out))}`];

function Drawing({ vhost, filter }: { vhost: string; filter: string }) {
  const page = `page=1&page_size=${QUEUES_MAX}&name=${encodeURIComponent(filter)}`;
  const order = `sort=${IN}&sort_reverse=true&absent_last=true`;
  const columns = `columns=name,vhost,messages,arguments,effective_policy_definition,${IN},${OUT}`;
  const queues = useLive<Row>(`${api("queues", vhost)}?${page}&${order}&${columns}`);
  const exchanges = useLive<Row[]>(
    `${api("exchanges", vhost)}?columns=name,type,arguments,${EXCHANGE_IN},${EXCHANGE_OUT}`,
  );
  const bindings = useLive<Row[]>(
    `${api("bindings", vhost)}?columns=source,destination,destination_type,routing_key`,
    30,
  );
  const diagnosis = useDiagnosis().data;
  const error = queues.error ?? exchanges.error ?? bindings.error;
  if (!queues.data || !exchanges.data || !bindings.data)
    return error ? <Problem error={error} /> : <Loading />;
  // Sorted by name, so that the boxes keep their places when the rates change.
  const shown: Row[] = [...queues.data.items].sort((a, b) => (a.name < b.name ? -1 : 1));
  if (shown.length === 0)
    return <Empty title={filter ? "No queues match the filter." : "There are no queues here."} />;
  const graph = findTopology(shown, exchanges.data, bindings.data);
  const describe = ({ kind, name }: Vertex) => {
    const row = (kind === "queue" ? shown : exchanges.data!).find((each) => each.name === name);
    if (!row) return kind === "queue" ? { lines: ["queue"] } : { lines: ["does not exist"], tone: "bad" };
    if (kind === "exchange")
      return { lines: [`${row.type} exchange`, ...ratesIn(row, EXCHANGE_IN, EXCHANGE_OUT)] };
    const finding = findingOf(diagnosis, row);
    const rates = ratesIn(row, IN, OUT);
    if (!finding || !isProblem(finding)) return { lines: [`${short(row.messages)} queued`, ...rates] };
    return {
      lines: [`${short(row.messages)} queued, ${kindText(finding)}`, ...rates],
      tone: toneOf(finding),
    };
  };
  const omitted = queues.data.filtered_count - shown.length;
  return (
    <>
      <Problem error={error} />
      <Panel>
        <Picture graph={graph} vhost={vhost} label="Topology as a picture" describe={describe} />
        <p class="hint">
          Round boxes are exchanges, and square boxes are queues. Dashed lines carry dead letters and
          unroutable messages.
        </p>
        {omitted > 0 && (
          <p class="lacking">
            The picture omits {plural(omitted, "less busy queue")}. The filter finds them.
          </p>
        )}
        {graph.hidden > 0 && (
          <p class="lacking">{count(graph.hidden)} more exchanges and queues are not shown.</p>
        )}
      </Panel>
    </>
  );
}

export function Topology() {
  const vhost = firstVhost(useVhosts());
  const filter = route.value.query.get("filter") ?? "";
  return (
    <>
      <h1>Topology</h1>
      <div class="tools">
        <input
          type="search"
          placeholder="Filter queues"
          aria-label="Filter queues"
          value={filter}
          onInput={(event) => setQuery({ filter: event.currentTarget.value })}
        />
        <span class="count">
          Virtual host <b class="name">{vhost}</b>. Select another one at the top.
        </span>
      </div>
      <Drawing key={vhost} vhost={vhost} filter={filter} />
    </>
  );
}
