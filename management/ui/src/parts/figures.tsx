// A row of tiles with the most important numbers of a page.
import { atLeast } from "../base/format";

export interface Figure {
  label: string;
  value: string; // "–": unknown.
  title?: string;
  href?: string;
  lacks?: string; // The part that a sum lacks. The value is then shown as a lower limit.
}

function Tile({ label, value, title, href, lacks }: Figure) {
  const Tag = href ? "a" : "div";
  return (
    <Tag class="figure" href={href} title={title}>
      <b>{lacks ? atLeast(value) : value}</b>
      <span>{label}</span>
      {lacks && <small class="lacking">{lacks}</small>}
    </Tag>
  );
}

// Requires eight or nine figures, which fill one row, or rows of four or three.
export const Figures = ({ of }: { of: Figure[] }) => (
  <div class="figures">
    {of.map((figure) => (
      <Tile key={figure.label} {...figure} />
    ))}
  </div>
);
