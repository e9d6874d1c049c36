import type { ComponentChildren } from "preact";
import { deathsOf, otherHeaders, reasonText } from "../base/deaths";
import { count, time } from "../base/format";
import type { Row } from "../base/json";
import { QueueLink, Values } from "./bits";

// Returns the rows for <Facts> with the properties and headers of a message. Shows x-death and times in words.
export function headerFacts(all: Row, vhost: string): [string, ComponentChildren][] {
  const { headers, ...properties } = all;
  if (typeof properties.timestamp === "number") {
    properties.timestamp = `${properties.timestamp} (${time(properties.timestamp * 1000)})`;
  }
  const rows: [string, ComponentChildren][] = [
    ["Properties", <Values of={properties} />],
    ["Headers", <Values of={otherHeaders(headers)} />],
  ];
  const deaths = deathsOf(headers).map((death, i) => (
    <li key={i}>
      In <QueueLink vhost={vhost} name={death.queue} />: {reasonText(death.reason)}
      {death.count! > 1 && `, ${count(death.count)} times`}
      {death.time !== undefined && `, ${death.count! > 1 ? "first " : ""}on ${time(death.time)}`}.{" "}
      {death.exchange !== undefined && (
        <span class="hint name">
          Published to {death.exchange || "the default exchange"} with the key{" "}
          {death.routingKeys.join(", ") || '""'}.
        </span>
      )}
    </li>
  ));
  return deaths.length > 0 ? [["Dead letter (x-death)", <ul>{deaths}</ul>], ...rows] : rows;
}
