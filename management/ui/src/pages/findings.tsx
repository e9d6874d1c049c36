// The findings of the server's diagnosis. The UI has no rules of its own.
import type { ComponentChildren } from "preact";
import { count, plural } from "../base/format";
import type { Row } from "../base/json";
import { useLive } from "../base/live";
import { list, to } from "../base/route";
import { mayMakePolicies, mayMonitor } from "../base/session";
import { Badge, Loading, Problem, State, type Tone } from "../parts/bits";
import { Intention } from "./intended";

export interface Diagnosis {
  findings: Row[]; // Worst first.
  queues: Row[]; // The worst finding of each queue that has one.
  queues_omitted?: number; // `queues` has a limit.
}

const TONES: Record<string, Tone> = { critical: "bad", warning: "warn", info: "plain" };

export const toneOf = (finding: Row): Tone => TONES[finding.severity] ?? "plain";
export const kindText = (finding: Row): string => finding.kind.replaceAll("_", " ");
export const isProblem = (finding: Row): boolean => finding.severity !== "info";

// Loads all findings, or those of one queue.
export function useDiagnosis(queue?: { vhost: string; queue: string }) {
  const query = queue && `?vhost=${encodeURIComponent(queue.vhost)}&queue=${encodeURIComponent(queue.queue)}`;
  return useLive<Diagnosis>(`/api/findings${query ?? ""}`);
}

export const findingOf = (diagnosis: Diagnosis | undefined, queue: Row): Row | undefined =>
  diagnosis?.queues.find((each) => each.name === queue.name && each.vhost === queue.vhost);

// Returns the finding that says that the rules lack data. Then the absence of other findings proves nothing.
const blindSpotOf = (diagnosis: Diagnosis) => diagnosis.findings.find(({ kind }) => kind === "missing_data");

// Says "no finding" only if the diagnosis has covered the queue. Otherwise shows the queue's state.
export function Health({ queue, diagnosis }: { queue: Row; diagnosis: Diagnosis | undefined }) {
  const finding = findingOf(diagnosis, queue);
  if (finding) return <Badge tone={toneOf(finding)}>{kindText(finding)}</Badge>;
  if (queue.state !== "running") return <State of={queue.state} />;
  const isCovered = diagnosis && !diagnosis.queues_omitted && !blindSpotOf(diagnosis);
  return isCovered ? <Badge>no finding</Badge> : <Badge>running</Badge>;
}

// Returns the page of an object of a finding; undefined: there is none, or the user may not see it.
function pageOf(type: string, { vhost, name }: Row, shovels: Row[] = []): string | undefined {
  if (type === "queue") return to("queues", vhost, name);
  if (type === "exchange") return to("exchanges", vhost, name || "amq.default");
  if (type === "quota") return to("limits");
  if (type === "vhost") return list("queues", { vhost: vhost || name });
  if (type === "client") return list("connections", { vhost });
  if (type === "policy") return mayMakePolicies.value ? list("policies", { vhost }) : undefined;
  if (!mayMonitor.value) return undefined;
  const isShovel = shovels.some((each) => each.name === name && (each.vhost ?? "") === vhost);
  if (type === "link") return list(isShovel ? "shovels" : "federation", { vhost });
  return type === "node" ? to("nodes", name) : to("cluster");
}

function Objects({ finding }: { finding: Row }) {
  const objects: Row[] = [finding, ...(finding.others ?? [])];
  const needsShovels = finding.object_type === "link" && mayMonitor.value;
  const shovels = useLive<Row[]>(needsShovels ? "/api/shovels?columns=name,vhost" : undefined, 60).data;
  const more = finding.count - objects.length;
  return (
    <span class="objects">
      {objects.map((object, i) => (
        <a key={i} class="name" href={pageOf(finding.object_type, object, shovels)}>
          {object.name || (finding.object_type === "exchange" ? "(default exchange)" : finding.object_type)}
          {object.vhost && object.vhost !== "/" && <small> in {object.vhost}</small>}
        </a>
      ))}
      {more > 0 && <span class="hint">and {count(more)} more</span>}
    </span>
  );
}

// `hasObjects` false: the findings are on the page of their object.
export const Findings = ({ of, hasObjects = true }: { of: Row[]; hasObjects?: boolean }) =>
  of.length === 0 ? null : (
    <ol class="findings" aria-label="Findings">
      {of.map((finding) => (
        <li key={`${finding.kind} ${finding.severity} ${finding.summary}`} class={toneOf(finding)}>
          <Badge tone={toneOf(finding)}>{finding.severity}</Badge>
          <div>
            <p class="summary">
              <b class="name">{finding.summary}</b>
              {hasObjects && <Objects finding={finding} />}
              <a class="help" href={to("help", finding.help.split("#").pop())}>
                More help
              </a>
            </p>
            <p class="hint name">
              {finding.count > 1 && `${finding.name}: `}
              {finding.evidence}
            </p>
            <p class="name">
              {finding.next_step
                .split("`")
                .map((part: string, i: number) => (i % 2 ? <code>{part}</code> : part))}
            </p>
            {mayMakePolicies.value && <Intention finding={finding} />}
          </div>
        </li>
      ))}
    </ol>
  );

// Requires: there are no warnings and no critical findings.
export function AllClear({ of, children }: { of: Diagnosis; children?: ComponentChildren }) {
  const blindSpot = blindSpotOf(of);
  return (
    <p class={blindSpot ? "all-clear so-far" : "all-clear"}>
      <b>
        {of.findings.length > 0 ? "No warning" : "No finding"}
        {blindSpot && " so far"}.
      </b>{" "}
      {blindSpot && `${blindSpot.summary}.`} {children}
    </p>
  );
}

const PROBLEMS_SHOWN = 4;

// The worst findings, for the top of the overview.
export function Problems() {
  const { data, error } = useDiagnosis();
  if (error) return <Problem error={error} />;
  if (!data) return <Loading />;
  const shown = data.findings.filter(isProblem).slice(0, PROBLEMS_SHOWN);
  const rest = data.findings.slice(shown.length);
  const noun = rest.some(isProblem) ? "more finding" : "note";
  const more = rest.length > 0 && <a href={to("diagnosis")}>Show {plural(rest.length, noun)}</a>;
  if (shown.length === 0) return <AllClear of={data}>{more}</AllClear>;
  return (
    <section class="problems" aria-label="Problems">
      <Findings of={shown} />
      {more && <p>{more}</p>}
    </section>
  );
}
