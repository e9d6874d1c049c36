// The sections of a message of AMQP 1.0.
import type { ComponentChildren } from "preact";
import type { Row } from "../base/json";
import { Values } from "./bits";

const SECTIONS = [
  ["header", "Header"],
  ["message_annotations", "Message annotations"],
  ["properties", "Properties of AMQP 1.0"],
  ["application_properties", "Application properties"],
  ["footer", "Footer"],
] as const;

export function sectionFacts(sections: Row | undefined): [string, ComponentChildren][] {
  if (!sections) return [];
  const facts = SECTIONS.filter(([key]) => sections[key]).map(([key, label]): [string, ComponentChildren] => [
    label,
    <Values of={sections[key]} />,
  ]);
  facts.push(["Body", sections.body]);
  if (sections.is_incomplete) facts.push(["Not shown", "values that are too large, or that have no text"]);
  return facts;
}
