// The busiest and the fastest growing queues, for the overview.
import type { ComponentChildren } from "preact";
import { count, rate } from "../base/format";
import { field, type Row } from "../base/json";
import { useLive } from "../base/live";
import { Loading, Panel, Problem, QueueLink } from "../parts/bits";
import { GROWTH, Trend, TREND_SAMPLES } from "./queues";

const SHOWN = 4;
const [IN, OUT] = ["message_stats.publish_details.rate", "message_stats.deliver_get_details.rate"];

// Small screens omit the cells with the class "minor".
type Cell = [label: string, show: (queue: Row) => ComponentChildren, kind?: "minor"];

interface Props {
  title: string;
  sort: string;
  query: string;
  isWanted: (queue: Row) => boolean;
  cells: Cell[];
  none: string;
  every: number | undefined;
}

function Ranking({ title, sort, query, isWanted, cells, none, every }: Props) {
  const order = `sort=${sort}&sort_reverse=true&absent_last=true`;
  const { data, error } = useLive<{ items: Row[] }>(
    `/api/queues?page=1&page_size=20&${order}&${query}`,
    every,
  );
  const queues = data?.items.filter(isWanted).slice(0, SHOWN);
  // A queue that was never used has no rates.
  const isKnown = (queue: Row) =>
    (queue.state === "running" || queue.state === "stalled") &&
    (sort === IN || field(queue, sort) !== undefined);
  return (
    <Panel title={title}>
      <Problem error={error} />
      {!data && !error && <Loading />}
      {queues?.length === 0 && (
        <p class="hint">
          {data!.items.every(isKnown) ? none : "None are known. Some queues have no current numbers."}
        </p>
      )}
      {queues && queues.length > 0 && (
        <table class="ranking" aria-label={title}>
          <thead>
            <tr>
              <th>Queue</th>
              {cells.map(([label, , kind = ""]) => (
                <th key={label} class={`number ${kind}`}>
                  {label}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {queues.map((queue) => (
              <tr key={`${queue.vhost} ${queue.name}`}>
                <td title={`${queue.name} in ${queue.vhost}`}>
                  <QueueLink vhost={queue.vhost} name={queue.name} />
                  {queue.vhost !== "/" && <small> in {queue.vhost}</small>}
                </td>
                {cells.map(([label, show, kind = ""]) => (
                  <td key={label} class={`number ${kind}`}>
                    {show(queue)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </Panel>
  );
}

// `queues`: the number of queues. The server sorts all of them for each request, so a large cluster is asked
// less often.
export function TopQueues({ queues }: { queues: number }) {
  const every = queues > 1000 ? 60 : queues > 100 ? 15 : undefined;
  return (
    <div class="columns">
      <Ranking
        title="Busiest queues"
        sort={IN}
        query={`columns=name,vhost,state,consumers,${IN},${OUT}`}
        isWanted={(queue) => field(queue, IN) > 0}
        cells={[
          ["In", (queue) => rate(field(queue, IN))],
          ["Out", (queue) => rate(field(queue, OUT))],
          ["Consumers", (queue) => count(queue.consumers), "minor"],
        ]}
        none="No queue receives messages."
        every={every}
      />
      <Ranking
        title="Fastest growing queues"
        sort={GROWTH}
        query={`columns=name,vhost,state,type,messages,messages_details&${TREND_SAMPLES}`}
        isWanted={(queue) => queue.type !== "stream" && field(queue, GROWTH) >= 1} // Streams keep their messages.
        cells={[
          ["Last minute", (queue) => <Trend queue={queue} />, "minor"],
          ["Growth", (queue) => `+${rate(field(queue, GROWTH))}`],
          ["Messages", (queue) => count(queue.messages)],
        ]}
        none="No queue has grown by a message per second in the last minute."
        every={every}
      />
    </div>
  );
}
