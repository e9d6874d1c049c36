import { useState } from "preact/hooks";
import { api, command, type Call } from "../base/call";
import { plural } from "../base/format";
import { get } from "../base/http";
import type { Json, Row } from "../base/json";
import { vhost } from "../base/route";
import { Facts, Panel } from "../parts/bits";
import { say } from "../parts/dialog";
import { download } from "../parts/export";
import { Action } from "../parts/form";
import { Script } from "../parts/script";

const pathOf = (host: string) => (host ? api("definitions", host) : "/api/definitions");
const commandOf = (name: string, file: string, host: string) =>
  command("warrenctl", name, file, ...(host ? ["-p", host] : []));

function Export() {
  const host = vhost.value;
  const call: Call = {
    method: "GET",
    path: pathOf(host),
    command: commandOf("export_definitions", "definitions.json", host),
  };
  const save = async () => {
    try {
      const definitions = await get<Json>(call.path);
      const day = new Date().toISOString().slice(0, 10);
      download(`definitions-${day}.json`, JSON.stringify(definitions, null, 2), "application/json");
    } catch (error) {
      say((error as Error).message, true);
    }
  };
  return (
    <Panel title="Export">
      <p>
        {host
          ? `From the virtual host ${host}:`
          : "Users with the hashes of their passwords, virtual hosts, permissions,"}{" "}
        policies, parameters, exchanges, queues and bindings. Messages are not included.
      </p>
      <div class="buttons">
        <button type="button" class="primary" onClick={save}>
          Export definitions
        </button>
      </div>
      <Script call={call} />
    </Panel>
  );
}

const KINDS = ["users", "vhosts", "permissions", "policies", "exchanges", "queues", "bindings", "parameters"];

interface Skipped {
  object: string;
  reason: string;
}

function Import() {
  const [skipped, setSkipped] = useState<Skipped[]>([]);
  const [file, setFile] = useState<{ name: string; content: Row }>();
  const [error, setError] = useState("");
  const host = vhost.value;
  const read = async (chosen: File | undefined) => {
    setFile(undefined);
    setSkipped([]);
    setError("");
    if (!chosen) return;
    try {
      setFile({ name: chosen.name, content: JSON.parse(await chosen.text()) });
    } catch {
      setError(`${chosen.name} is not JSON.`);
    }
  };
  return (
    <Panel title="Import">
      <p>
        Imports a file that Warren or RabbitMQ has exported. Existing objects are updated, and none are
        deleted. If a definition is invalid, nothing is changed.
      </p>
      <label>
        <span>File</span>
        <input
          type="file"
          accept=".json,application/json"
          onChange={(event) => read(event.currentTarget.files?.[0])}
        />
      </label>
      {error && (
        <p class="problem" role="alert">
          {error}
        </p>
      )}
      {file && (
        <>
          <Facts
            rows={KINDS.filter((kind) => Array.isArray(file.content[kind])).map((kind) => [
              kind,
              plural(file.content[kind].length, "object"),
            ])}
          />
          <Action<{ skipped: Skipped[] } | null>
            button={host ? `Import into ${host}` : "Import definitions"}
            preview="Import the definitions?"
            call={() => ({
              method: "POST",
              path: pathOf(host),
              body: file.content as Json,
              command: commandOf("import_definitions", file.name, host),
            })}
            done={(answer) =>
              answer ? "The definitions were imported, but not all." : "The definitions were imported."
            }
            then={(answer) => setSkipped(answer?.skipped ?? [])}
          />
          {skipped.map(({ object, reason }) => (
            <p key={object} role="status">
              Skipped <code>{object}</code>: {reason}
            </p>
          ))}
        </>
      )}
    </Panel>
  );
}

export const Definitions = () => (
  <>
    <h1>Definitions</h1>
    <div class="columns">
      <Export />
      <Import />
    </div>
  </>
);
