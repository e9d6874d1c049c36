// Forms that send a request to the API.
import type { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import { UnusableName, type Call } from "../base/call";
import { send } from "../base/http";
import { refresh } from "../base/live";
import { ask, say } from "./dialog";
import { Script } from "./script";

export interface Form<Values> {
  values: Values;
  set: <Name extends keyof Values>(name: Name, value: Values[Name]) => void;
  reset: () => void;
}

export function useForm<Values extends object>(first: Values): Form<Values> {
  const [values, setValues] = useState(first);
  return {
    values,
    set: (name, value) => setValues((old) => ({ ...old, [name]: value })),
    reset: () => setValues(first),
  };
}

interface FieldProps<Values> {
  form: Form<Values>;
  name: keyof Values & string;
  label: string;
  hint?: ComponentChildren;
}

interface TextProps<Values> extends FieldProps<Values> {
  type?: string;
  required?: boolean;
  placeholder?: string;
  lines?: number;
  suggestions?: string[];
}

// A label with its field, and a hint that screen readers read after both.
function Field({
  label,
  hint,
  isWide,
  children,
}: {
  label: string;
  hint?: ComponentChildren;
  isWide?: boolean;
  children: (hintId: string | undefined) => ComponentChildren;
}) {
  const id = useId();
  return (
    <div class={isWide ? "field wide" : "field"}>
      <label>
        <span>{label}</span>
        {children(hint ? id : undefined)}
      </label>
      {hint && <small id={id}>{hint}</small>}
    </div>
  );
}

export function Text<Values>({
  form,
  name,
  label,
  hint,
  lines,
  suggestions,
  type,
  ...rest
}: TextProps<Values>) {
  const listId = useId();
  const value = String(form.values[name] ?? "");
  const onInput = (event: { currentTarget: { value: string } }) =>
    form.set(name, event.currentTarget.value as Values[typeof name]);
  return (
    <>
      <Field label={label} hint={hint} isWide={Boolean(lines)}>
        {(hintId) =>
          lines ? (
            <textarea
              rows={lines}
              value={value}
              onInput={onInput}
              spellcheck={false}
              aria-describedby={hintId}
              {...rest}
            />
          ) : (
            <input
              type={type as "text"}
              list={(suggestions && listId) as undefined} // Preact's types only accept literals.
              value={value}
              onInput={onInput}
              autocomplete={type === "password" ? "new-password" : "off"}
              aria-describedby={hintId}
              {...rest}
            />
          )
        }
      </Field>
      {suggestions && (
        <datalist id={listId}>
          {suggestions.map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
      )}
    </>
  );
}

interface ChoiceProps<Values> extends FieldProps<Values> {
  options: (string | [value: string, label: string])[];
}

export function Choice<Values>({ form, name, label, hint, options }: ChoiceProps<Values>) {
  return (
    <Field label={label} hint={hint}>
      {(hintId) => (
        <select
          value={String(form.values[name])}
          onChange={(event) => form.set(name, event.currentTarget.value as Values[typeof name])}
          aria-describedby={hintId}
        >
          {options.map((option) => {
            const [value, shown] = typeof option === "string" ? [option, option] : option;
            return (
              <option key={value} value={value}>
                {shown}
              </option>
            );
          })}
        </select>
      )}
    </Field>
  );
}

export function Check<Values>({ form, name, label, hint }: FieldProps<Values>) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={Boolean(form.values[name])}
        onChange={(event) => form.set(name, event.currentTarget.checked as Values[typeof name])}
      />
      <span>{label}</span>
      {hint && <small>{hint}</small>}
    </label>
  );
}

interface ActionProps<Answer> {
  button: string;
  // Creates the request. Throws an Error if a value is invalid; the form shows the error's text.
  call: () => Call;
  done?: string | ((answer: Answer) => string);
  then?: (answer: Answer) => void;
  // The title of a dialog that first shows what the request would change. Requires `done`.
  preview?: string;
  children?: ComponentChildren;
}

function tryCall(make: () => Call): [Call | undefined, string] {
  try {
    return [make(), ""];
  } catch (error) {
    return [
      undefined,
      error instanceof UnusableName || error instanceof Error ? error.message : String(error),
    ];
  }
}

export function Action<Answer = unknown>({
  button,
  call,
  done,
  then,
  preview,
  children,
}: ActionProps<Answer>) {
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [made] = tryCall(call);
  const submit = async (event: Event) => {
    event.preventDefault();
    const [asked, fault] = tryCall(call);
    setError(fault);
    if (!asked) return;
    if (preview && done) {
      return ask({ title: preview, button, isHarmless: true, hasPreview: true, call: asked, done, then });
    }
    setBusy(true);
    try {
      const answer = await send<Answer>(asked);
      if (done) say(typeof done === "string" ? done : done(answer));
      refresh();
      then?.(answer);
    } catch (refusal) {
      setError((refusal as Error).message);
    } finally {
      setBusy(false);
    }
  };
  return (
    <form class="action" onSubmit={submit}>
      {children && <div class="fields">{children}</div>}
      {error && (
        <p class="problem" role="alert">
          {error}
        </p>
      )}
      <footer>
        <button class="primary" disabled={isBusy}>
          {preview ? `${button}…` : button}
        </button>
        {made && <Script call={made} />}
      </footer>
    </form>
  );
}
