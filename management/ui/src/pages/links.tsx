// The columns that shovels and federation links have in common.
import { rate, seconds } from "../base/format";
import { State } from "../parts/bits";
import type { Column } from "../parts/table";

export const LinkState = ({ of, error }: { of: unknown; error: string | undefined }) => (
  <>
    <State of={of} />
    {error && <small class="name reason">{error}</small>}
  </>
);

export const FLOW_COLUMNS: Column[] = [
  { label: "Rate", field: "rate", number: true, format: rate, title: "Messages that are moved per second" },
  {
    label: "Lag",
    field: "lag_seconds",
    number: true,
    format: seconds,
    title: "How far the link is behind its source",
  },
];
