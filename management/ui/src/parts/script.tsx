import { curl, hidePasswords, server, type Call } from "../base/call";
import { user } from "../base/session";
import { Copy } from "./bits";

// Shows the commands that do the same as a request.
export function Script({ call }: { call: Call }) {
  const lines = [curl(call, user.value?.name ?? "USER", server())];
  if (call.command) lines.unshift(hidePasswords(call.command));
  return (
    <details class="script">
      <summary>Do this from a script</summary>
      {lines.map((line) => (
        <div key={line}>
          <pre tabIndex={0}>{line}</pre>
          <Copy text={line} />
        </div>
      ))}
    </details>
  );
}
