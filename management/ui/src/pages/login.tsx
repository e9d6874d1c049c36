import { useEffect, useState } from "preact/hooks";
import { begin, loadMethods, type Methods } from "../base/oauth";
import { logoutReason, login } from "../base/session";

const focus = (input: HTMLInputElement | null) => input?.focus();

export function Login() {
  const [name, setName] = useState("");
  const [password, setPassword] = useState("");
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [methods, setMethods] = useState<Methods>();
  useEffect(() => void loadMethods().then(setMethods), []);
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setError(await login(name, password));
    setBusy(false);
  };
  return (
    <main class="login">
      <form onSubmit={submit}>
        <h1>Warren</h1>
        {logoutReason.value && !error && <p class="hint">{logoutReason.value}</p>}
        {methods?.providers.map((provider) => (
          <button
            key={provider.id}
            type="button"
            class="primary"
            onClick={() => begin(provider).catch((problem) => setError(problem.message))}
          >
            Log in with {provider.label}
          </button>
        ))}
        {methods?.hasPassword && (
          <>
            <label>
              <span>User</span>
              <input
                ref={focus}
                name="username"
                value={name}
                onInput={(e) => setName(e.currentTarget.value)}
                autocomplete="username"
                required
              />
            </label>
            <label>
              <span>Password</span>
              <input
                name="password"
                type="password"
                value={password}
                onInput={(e) => setPassword(e.currentTarget.value)}
                autocomplete="current-password"
              />
            </label>
          </>
        )}
        {error && (
          <p class="problem" role="alert">
            {error}
          </p>
        )}
        {methods?.hasPassword && (
          <button class="primary" disabled={isBusy}>
            Log in
          </button>
        )}
        {methods?.providers.length === 0 && !methods.hasPassword && (
          <p class="hint">
            This node accepts no passwords. To log in here, it needs management.oauth_enabled.
          </p>
        )}
      </form>
    </main>
  );
}
