// Dialogs that ask for confirmation, and short messages about the result.
import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Call } from "../base/call";
import { send } from "../base/http";
import type { Row } from "../base/json";
import { refresh } from "../base/live";
import { Loading } from "./bits";
import { Changes, mayLoseMessages } from "./changes";
import { Script } from "./script";

interface Wording {
  title: string;
  text?: ComponentChildren;
  button: string;
  name?: string; // The user must type this name to confirm.
  isHarmless?: boolean; // Deletes nothing, so the button is not red.
  hasPreview?: boolean; // The dialog shows the result of a dry run of the call.
  call: Call;
}

// The dialog sends the call, and waits for the answer.
interface Sending {
  done: string | ((answer: any) => string); // "The queue was deleted."
  then?: (answer: any) => void;
}

// With `start`, the dialog closes at once: the page sends the call, and shows its progress.
type Question = Wording & (Sending | { start: () => void });

const question = signal<Question | null>(null);
export const ask = (asked: Question) => void (question.value = asked);

const message = signal<{ text: string; isError: boolean } | null>(null);
let timer = 0;
export function say(text: string, isError = false) {
  message.value = { text, isError };
  clearTimeout(timer);
  timer = window.setTimeout(() => (message.value = null), isError ? 10_000 : 4000);
}

function Asked({ of }: { of: Question }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [typed, setTyped] = useState("");
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  useEffect(() => dialog.current!.showModal(), []);
  const [preview, setPreview] = useState<Row>();
  useEffect(() => {
    if (!of.hasPreview) return;
    send<Row>({ ...of.call, path: `${of.call.path}?dry_run=true` }).then(setPreview, (refusal: Error) =>
      setError(`There is no preview: ${refusal.message}`),
    );
  }, []);
  const isLoading = Boolean(of.hasPreview && !preview && !error);
  const isHarmless = of.isHarmless && (!of.hasPreview || (preview && !mayLoseMessages(preview)) || isLoading);
  const close = () => {
    if (question.value === of) question.value = null; // A late answer must not close the next question.
  };
  // A question ends with its page, and with the login.
  useLayoutEffect(() => {
    window.addEventListener("hashchange", close);
    return () => {
      window.removeEventListener("hashchange", close);
      close();
    };
  }, [of]);
  const submit = async (event: Event) => {
    event.preventDefault();
    if ("start" in of) {
      close();
      return of.start();
    }
    setBusy(true);
    try {
      const answer = await send(of.call);
      close();
      say(typeof of.done === "string" ? of.done : of.done(answer));
      refresh();
      of.then?.(answer);
    } catch (refusal) {
      setError((refusal as Error).message);
      setBusy(false);
    }
  };
  return (
    <dialog ref={dialog} onClose={close} aria-labelledby="question">
      <form onSubmit={submit}>
        <h2 id="question">{of.title}</h2>
        {of.text && <div class="text">{of.text}</div>}
        {isLoading && <Loading />}
        {preview && <Changes of={preview} />}
        {of.name !== undefined && (
          <label>
            <span>
              Type <b class="name">{of.name}</b> to confirm
            </span>
            <input
              value={typed}
              onInput={(e) => setTyped(e.currentTarget.value)}
              autocomplete="off"
              autofocus
            />
          </label>
        )}
        {error && (
          <p class="problem" role="alert">
            {error}
          </p>
        )}
        <Script call={of.call} />
        <footer>
          <button type="button" onClick={close}>
            {of.button.startsWith("Cancel") ? "Close" : "Cancel"}
          </button>
          <button
            class={isHarmless ? "primary" : "danger"}
            disabled={isBusy || isLoading || (of.name !== undefined && typed !== of.name)}
          >
            {of.button}
          </button>
        </footer>
      </form>
    </dialog>
  );
}

export const Dialogs = () => (
  <>
    {question.value && <Asked of={question.value} />}
    <div class="messages" role="status">
      {message.value && <p class={message.value.isError ? "bad" : ""}>{message.value.text}</p>}
    </div>
  </>
);
