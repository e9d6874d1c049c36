// The dead letters in a queue, grouped by origin and reason, and the form that returns them.
import { useEffect, useRef, useState } from "preact/hooks";
import { api, command, type Call } from "../base/call";
import { reasonText } from "../base/deaths";
import { count, listed, plural, time } from "../base/format";
import { send } from "../base/http";
import type { Json, Row } from "../base/json";
import { refresh, useLive } from "../base/live";
import { Fold, Loading, Problem, QueueLink } from "../parts/bits";
import { ask } from "../parts/dialog";
import { Choice, Text, useForm } from "../parts/form";
import { Script } from "../parts/script";
import { LocalTable, type Column } from "../parts/table";

interface Place {
  vhost: string;
  queue: string;
}

// An empty value selects all dead letters, or sets no limit.
type Filter = { queue: string; reason: string; limit: string; rate: string };

type RedriveCall = Omit<Call, "body"> & { body: { [name: string]: Json } };

function callOf({ vhost, queue }: Place, filter: Filter): RedriveCall {
  const given = Object.entries(filter).filter(([, value]) => value !== "");
  const isNumber = (name: string) => name === "limit" || name === "rate";
  return {
    method: "POST",
    path: api("queues", vhost, queue, "redrive"),
    body: Object.fromEntries(given.map(([name, value]) => [name, isNumber(name) ? Number(value) : value])),
    command: command(
      ...["warrenctl", "redrive", "-p", vhost, queue],
      ...given.flatMap(([name, value]) => [name === "queue" ? "--source-queue" : `--${name}`, value]),
    ),
  };
}

interface Progress {
  state: "running" | "stopping" | "stopped" | "complete" | "failed";
  returned: number;
  expected?: number; // Unknown if the queue was too long to count its dead letters.
  answer?: Row; // The latest one.
  error?: string;
}

// One request works for a few seconds, so requests are repeated until all dead letters are returned. Leaving
// the page stops this.
function useRedrive() {
  const [progress, setProgress] = useState<Progress>();
  const isWanted = useRef(false);
  useEffect(() => () => void (isWanted.current = false), []);
  const start = async (call: RedriveCall, expected: number | undefined) => {
    const limit = call.body.limit as number | undefined;
    let now: Progress = { state: "running", returned: 0, expected };
    isWanted.current = true;
    while (now.state === "running") {
      setProgress(now);
      const body = { ...call.body };
      if (limit !== undefined) body.limit = limit - now.returned;
      if (now.answer) body.until = now.answer.until; // Excludes the messages that have died again meanwhile.
      try {
        const answer = await send<Row>({ ...call, body });
        const returned = now.returned + answer.returned;
        const isComplete = answer.is_complete || returned === limit;
        now = {
          ...now,
          returned,
          answer,
          state: isComplete ? "complete" : isWanted.current ? "running" : "stopped",
        };
      } catch (refusal) {
        now = { ...now, state: "failed", error: (refusal as Error).message };
      }
    }
    setProgress(now);
    refresh();
  };
  const stop = () => {
    isWanted.current = false;
    setProgress((old) => old && { ...old, state: "stopping" });
  };
  return { progress, start, stop, isBusy: progress?.state === "running" || progress?.state === "stopping" };
}

function Outcome({ of: { state, returned, expected, answer, error } }: { of: Progress }) {
  const isBusy = state === "running" || state === "stopping";
  const messages = plural(returned, "message");
  return (
    <div class="outcome" role="status">
      {isBusy && (
        <progress aria-label="Returned messages" {...(expected ? { value: returned, max: expected } : {})} />
      )}
      <p>
        {isBusy &&
          `${count(returned)}${expected ? ` of ${count(expected)}` : ""} returned. Leaving this page stops it.`}
        {state === "complete" && `${messages} returned.`}
        {state === "stopped" && `Stopped after ${messages}.`}
        {state === "failed" && `Failed after at least ${messages}. You can safely start again.`}
      </p>
      {error && <p class="problem">{error}</p>}
      {answer?.obstacles?.map((each: Row) => (
        <p key={`${each.queue} ${each.reason}`} class="problem name">
          {plural(each.count, "message")} for {each.queue} stayed here: {each.reason}
        </p>
      ))}
    </div>
  );
}

const columnsOf = (vhost: string): Column[] => [
  {
    label: "From the queue",
    field: "queue",
    show: (group) => <QueueLink vhost={vhost} name={group.queue} />,
  },
  { label: "Reason", field: "reason", show: (group) => reasonText(group.reason) },
  { label: "Messages", field: "count", number: true, format: count },
  { label: "First", isMinor: true, field: "first_time", number: true, format: time },
  { label: "Last", isMinor: true, field: "last_time", number: true, format: time },
];

const TARGETS_MAX = 5; // That a confirmation names.

// Says where the dead letters of `groups` go, and how fast.
function Consequences({
  groups,
  filter,
  isComplete,
}: {
  groups: Row[];
  filter: Filter;
  isComplete: boolean;
}) {
  const all = [...new Set(groups.map((group) => group.queue as string))];
  const targets = all.slice(0, TARGETS_MAX);
  if (all.length > TARGETS_MAX) targets.push(plural(all.length - TARGETS_MAX, "other queue"));
  if (!isComplete && !filter.queue) targets.push("any queue that the uncounted messages came from");
  return (
    <>
      <p class="name">
        The messages return to {filter.queue || listed(targets)},{" "}
        {filter.rate ? `at ${filter.rate} per second` : "as fast as possible"}. This cannot be undone.
      </p>
      {!filter.limit && <p>This includes dead letters that have arrived since they were counted.</p>}
    </>
  );
}

function Redrive({ place, scan }: { place: Place; scan: Row }) {
  const form = useForm<Filter>({ queue: "", reason: "", limit: "", rate: "" });
  const { progress, start, stop, isBusy } = useRedrive();
  const groups: Row[] = scan.groups;
  const choices = (name: "queue" | "reason") => [...new Set(groups.map((group) => group[name] as string))];
  const filter = form.values;
  const selected = groups.filter(
    (group) => [group.queue, ""].includes(filter.queue) && [group.reason, ""].includes(filter.reason),
  );
  const matching = selected.reduce((sum, group) => sum + group.count, 0);
  const expected = scan.is_complete ? Math.min(matching, Number(filter.limit || Infinity)) : undefined;
  const call = callOf(place, filter);
  const button = `Redrive ${expected === undefined ? "messages" : plural(expected, "message")}`;
  const submit = (event: Event) => {
    event.preventDefault();
    const isAll = !filter.queue && !filter.reason && !filter.limit;
    ask({
      title: `Redrive ${isAll ? "all" : "the selected"} dead letters in ${place.queue}?`,
      text: <Consequences groups={selected} filter={filter} isComplete={scan.is_complete} />,
      button,
      isHarmless: !isAll,
      call,
      start: () => void start(call, expected),
    });
  };
  // A choice stays in its list when its last dead letter has left.
  const options = (name: "queue" | "reason") =>
    [...new Set([...choices(name), filter[name]])].filter(Boolean);
  return (
    <>
      {(groups.length > 0 || !scan.is_complete) && (
        <form class="action" onSubmit={submit}>
          <fieldset class="fields" disabled={isBusy}>
            <Choice
              form={form}
              name="queue"
              label="Only from"
              options={[["", "all queues"], ...options("queue")]}
            />
            <Choice
              form={form}
              name="reason"
              label="Only with the reason"
              options={[
                ["", "all reasons"],
                ...options("reason").map((each): [string, string] => [each, reasonText(each)]),
              ]}
            />
            <Text form={form} name="limit" label="At most" type="number" placeholder="all" />
            <Text form={form} name="rate" label="Messages per second" type="number" placeholder="no limit" />
          </fieldset>
          <footer>
            <button class="primary" disabled={isBusy || expected === 0}>
              {button}…
            </button>
            {isBusy && (
              <button type="button" disabled={progress?.state === "stopping"} onClick={stop}>
                Stop
              </button>
            )}
            <Script call={call} />
          </footer>
          <p class="hint">Each message returns to the queue that it came from. No other queue gets a copy.</p>
        </form>
      )}
      {progress && <Outcome of={progress} />}
    </>
  );
}

function Groups(place: Place) {
  // The server reads the messages for this, so the request is only repeated after a change or by "Refresh".
  const { data, error } = useLive<Row>(api("queues", place.vhost, place.queue, "dead-letters"), 3600);
  if (!data) return error ? <Problem error={error} /> : <Loading />;
  return (
    <>
      <Problem error={error} />
      <LocalTable
        name="dead letters"
        rows={data.groups}
        columns={columnsOf(place.vhost)}
        rowKey={(group) => `${group.queue} ${group.reason}`}
        empty={
          <p>{data.is_complete ? "This queue contains no dead letters." : "No dead letters were found."}</p>
        }
      />
      {!data.is_complete && (
        <p class="lacking">
          Only the first {plural(data.scanned, "message")} were counted. The queue has more.
        </p>
      )}
      {data.groups.length > 0 && data.without_death > 0 && (
        <p class="hint">Messages that are not dead letters stay here: {count(data.without_death)}.</p>
      )}
      <Redrive place={place} scan={data} />
    </>
  );
}

export const DeadLetters = (place: Place) => (
  <Fold title="Dead letters">
    <Groups {...place} />
  </Fold>
);
