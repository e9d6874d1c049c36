// Filters messages by text, or by the value of a header or property: "region=north".
import type { Row } from "./json";

const textOf = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value)).toLowerCase();

export function matcherOf(filter: string): (message: Row) => boolean {
  const wanted = filter.toLowerCase();
  const [, name, value = ""] = wanted.match(/^([^\s=]+)=(.*)$/s) ?? [];
  return ({ routing_key, properties, payload }) => {
    if (textOf(`${routing_key} ${JSON.stringify(properties)} ${payload}`).includes(wanted)) return true;
    const { headers, ...others } = properties;
    return Object.entries({ ...others, ...headers, routing_key }).some(
      ([key, each]) => key.toLowerCase() === name && textOf(each).includes(value),
    );
  };
}
