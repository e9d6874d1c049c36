// Loads the data of the visible page, and keeps it up to date.
import { computed, signal } from "@preact/signals";
import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import type { LiveEvent } from "./event_stream";
import { plural } from "./format";
import { load, Refusal, unwrap, type Loaded } from "./http";
import { isWatched, watch } from "./stream";

export interface Live<Answer> {
  data: Answer | undefined;
  error: Refusal | undefined; // `data` may still contain an older response.
  reload: () => void;
}

export const INTERVALS = [5, 30, 0] as const; // Seconds; 0: only when the user asks.
export const interval = signal<number>(Number(localStorage.getItem("warren.interval") ?? 5));
export function setInterval_(seconds: number) {
  interval.value = seconds;
  localStorage.setItem("warren.interval", String(seconds));
}

// Requests without a response yet. If several parts of a page need the same data, they share a request.
const asked = new Map<string, Promise<unknown>>();

function ask<Answer>(path: string): Promise<Loaded<Answer>> {
  const known = asked.get(path);
  if (known) return known as Promise<Loaded<Answer>>;
  const promise = load<Answer>({ method: "GET", path }).finally(() => {
    if (asked.get(path) === promise) asked.delete(path);
  });
  asked.set(path, promise);
  return promise;
}

// Incremented to load all data again, after the user has clicked Refresh or changed an object.
export const refreshes = signal(0);
export function refresh() {
  asked.clear(); // Their responses may not contain the change.
  refreshes.value++;
}

// Whether the server did not answer the last request. The top of the page shows this.
export const isOffline = signal(false);

// The nodes that are missing in the last response, for each use of useLive() on the visible page.
const missingByUse = signal(new Map<symbol, string>());
// The nodes whose part the visible page lacks, because they do not answer.
export const missingNodes = computed(() =>
  [...new Set([...missingByUse.value.values()].flatMap((nodes) => nodes.split(", ")))].sort(),
);

// Returns the note for a sum over the nodes, if one of them does not answer.
export const lackOfNodes = () =>
  missingNodes.value.length > 0 ? `without ${plural(missingNodes.value.length, "node")}` : undefined;

function setMissing(use: symbol, nodes?: string | null) {
  if ((missingByUse.peek().get(use) ?? "") === (nodes ?? "")) return;
  const next = new Map(missingByUse.peek());
  if (nodes) next.set(use, nodes);
  else next.delete(use);
  missingByUse.value = next;
}

const WATCHED_MAX = 60; // Seconds. Requests with a longer interval do not use the stream.

// Loads data from the API, and repeats this at the user's refresh interval, or every `every` seconds if that
// is longer. `path` undefined: sends no request. Pauses while the tab is hidden.
export function useLive<Answer = any>(path: string | undefined, every?: number): Live<Answer> {
  const [state, setState] = useState<{ path?: string; data?: Answer; error?: Refusal }>({});
  const [reloads, setReloads] = useState(0);
  const reload = useCallback(() => {
    if (path !== undefined) asked.delete(path);
    setReloads((n) => n + 1);
  }, [path]);
  const seconds = interval.value === 0 ? 0 : Math.max(every ?? 0, interval.value);
  const last = useRef(state);
  last.current = state;
  const [use] = useState(() => Symbol());
  useEffect(() => () => setMissing(use), []);

  useEffect(() => {
    if (path === undefined) return;
    let isCurrent = true;
    let timer = 0;
    const take = async (answer: Promise<Loaded<Answer>>) => {
      try {
        const { data, missingNodes: missing } = await answer;
        if (!isCurrent) return;
        if (every === undefined) setMissing(use, missing); // Rare requests would report a node for too long.
        isOffline.value = false;
        setState({ path, data });
      } catch (error) {
        if (!isCurrent) return;
        const refusal = error instanceof Refusal ? error : new Refusal(0, String(error));
        isOffline.value = refusal.status === 0;
        setState({ path, data: last.current.path === path ? last.current.data : undefined, error: refusal });
      }
    };
    const askNow = async () => {
      clearTimeout(timer);
      if (document.hidden) return;
      await take(ask<Answer>(path));
      wait();
    };
    const wait = () => {
      if (seconds === 0 || !isCurrent) return;
      clearTimeout(timer);
      timer = window.setTimeout(() => (isWatched(path, seconds) ? wait() : void askNow()), seconds * 1000);
    };
    void askNow();
    const isInStream = seconds > 0 && seconds <= WATCHED_MAX;
    const read = async ({ status, body, missing_nodes }: LiveEvent) => ({
      data: unwrap<Answer>(status, body),
      missingNodes: missing_nodes,
    });
    const unwatch = isInStream ? watch(path, seconds, (event) => void take(read(event))) : undefined;
    document.addEventListener("visibilitychange", askNow);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
      unwatch?.();
      document.removeEventListener("visibilitychange", askNow);
    };
  }, [path, seconds, reloads, refreshes.value]);

  // While the next page of a list is loading, returns the previous one, so that tables do not flicker.
  return { data: state.data, error: state.path === path ? state.error : undefined, reload };
}
