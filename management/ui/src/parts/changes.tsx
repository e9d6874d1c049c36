// Shows what a request would change. The server finds this in a dry run, which changes nothing.
import { count, plural } from "../base/format";
import type { Row } from "../base/json";
import { Badge, type Tone } from "./bits";

const SHOWN_MAX = 200;
const TONES: Record<string, Tone> = { create: "good", change: "accent", delete: "bad" };

// `of`: the result of a dry run, or one of its changes.
export const mayLoseMessages = (of: Row): boolean => (of.messages_lost ?? Infinity) > 0;

function lossOf({ messages_lost: lost, messages_lost_at_least: least }: Row): string {
  if (typeof lost === "number") return plural(lost, "message");
  return least > 0 ? `At least ${plural(least, "message")}` : "An unknown number of messages";
}

const hasLoss = (change: Row): boolean => change.messages_lost > 0 || "messages_lost_at_least" in change;

export function Changes({ of }: { of: Row }) {
  const changes: Row[] = [...of.changes].sort((a, b) => Number(hasLoss(b)) - Number(hasLoss(a)));
  const total = changes.length + (of.changes_omitted ?? 0);
  const more = total - Math.min(changes.length, SHOWN_MAX);
  const skipped: Row[] = of.skipped ?? [];
  return (
    <div class="changes">
      <p class={mayLoseMessages(of) ? "problem" : ""}>
        {changes.length === 0 ? "Nothing would change." : `${plural(total, "change")}.`}{" "}
        {mayLoseMessages(of)
          ? `${lossOf(of)} would expire or be deleted.`
          : changes.length > 0 && "No message that is queued now would expire or be deleted."}
      </p>
      {changes.length + skipped.length > 0 && (
        <ul tabIndex={0} aria-label="Changes">
          {changes.slice(0, SHOWN_MAX).map((change, i) => (
            <li key={i}>
              <Badge tone={TONES[change.action]}>{change.action}</Badge>
              <div>
                {change.kind.replaceAll("_", " ")} <b class="name">{change.name}</b>
                {change.vhost && <span class="hint name"> in {change.vhost}</span>}
                {change.detail && <small class="name">{change.detail.replaceAll(" -> ", " → ")}</small>}
                {hasLoss(change) && <small class="loss">{lossOf(change)} would leave the queue.</small>}
              </div>
            </li>
          ))}
          {more > 0 && <li class="hint whole">and {count(more)} more</li>}
          {skipped.slice(0, SHOWN_MAX).map(({ object, reason }) => (
            <li key={object}>
              <Badge tone="warn">skip</Badge>
              <div>
                <b class="name">{object}</b>
                <small class="name">{reason}</small>
              </div>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
