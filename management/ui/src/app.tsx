// The layout around all pages, and the table of pages.
import type { ComponentChildren } from "preact";
import { useEffect, useErrorBoundary, useRef, useState } from "preact/hooks";
import { UnusableName } from "./base/call";
import { marks, marksOf } from "./base/events";
import { listed } from "./base/format";
import { INTERVALS, interval, isOffline, missingNodes, refresh, setInterval_, useLive } from "./base/live";
import type { Row } from "./base/json";
import { route, setQuery, to, vhost } from "./base/route";
import { isAdministrator, logout, mayMonitor, user } from "./base/session";
import { Dialogs } from "./parts/dialog";
import { openPalette, Palette } from "./parts/palette";
import { choice, choose, type Choice } from "./parts/theme";
import { Backups } from "./pages/backups";
import { Cluster, Node } from "./pages/cluster";
import { refusingNode } from "./pages/nodes";
import { Channel, Channels, Connection, Connections } from "./pages/connections";
import { Definitions } from "./pages/definitions";
import { Diagnosis } from "./pages/diagnosis";
import { Exchange, Exchanges } from "./pages/exchanges";
import { FeatureFlags } from "./pages/features";
import { Federation } from "./pages/federation";
import { FindMessage } from "./pages/find_message";
import { Help } from "./pages/help";
import { Limits } from "./pages/limits";
import { Login } from "./pages/login";
import { Mqtt } from "./pages/mqtt";
import { Overview } from "./pages/overview";
import { Policies } from "./pages/policies";
import { Queue } from "./pages/queue";
import { Queues } from "./pages/queues";
import { Replication } from "./pages/replication";
import { Shovels } from "./pages/shovels";
import { isInactive, SiteNotice, Standby } from "./pages/standby";
import { Topology } from "./pages/topology";
import { Tracing } from "./pages/tracing";
import { User, Users } from "./pages/users";
import { Vhost, Vhosts } from "./pages/vhosts";

interface Section {
  path: string;
  label: string;
  isVisible?: () => boolean;
  page: (parts: string[]) => ComponentChildren;
}

const SECTIONS: [title: string, sections: Section[]][] = [
  [
    "",
    [
      { path: "", label: "Overview", page: () => <Overview /> },
      { path: "diagnosis", label: "Diagnosis", page: () => <Diagnosis /> },
      {
        path: "connections",
        label: "Connections",
        page: ([name]) => (name ? <Connection name={name} /> : <Connections />),
      },
      {
        path: "channels",
        label: "Channels",
        page: ([name]) => (name ? <Channel name={name} /> : <Channels />),
      },
      {
        path: "exchanges",
        label: "Exchanges",
        page: ([host, name]) => (host && name ? <Exchange vhost={host} name={name} /> : <Exchanges />),
      },
      {
        path: "queues",
        label: "Queues",
        page: ([host, name]) => (host && name ? <Queue vhost={host} name={name} /> : <Queues />),
      },
      { path: "topology", label: "Topology", page: () => <Topology /> },
      { path: "find-message", label: "Find a message", page: () => <FindMessage /> },
    ],
  ],
  [
    "Cluster",
    [
      { path: "cluster", label: "Nodes", isVisible: () => mayMonitor.value, page: () => <Cluster /> },
      { path: "replication", label: "Replication", page: () => <Replication /> },
      { path: "standby", label: "Standby", isVisible: () => mayMonitor.value, page: () => <Standby /> },
      { path: "backups", label: "Backups", isVisible: () => mayMonitor.value, page: () => <Backups /> },
    ],
  ],
  [
    "Admin",
    [
      {
        path: "users",
        label: "Users",
        isVisible: () => isAdministrator.value,
        page: ([name]) => (name ? <User name={name} /> : <Users />),
      },
      {
        path: "vhosts",
        label: "Virtual hosts",
        isVisible: () => isAdministrator.value,
        page: ([name]) => (name ? <Vhost name={name} /> : <Vhosts />),
      },
      { path: "policies", label: "Policies", page: () => <Policies /> },
      { path: "limits", label: "Limits", page: () => <Limits /> },
      {
        path: "definitions",
        label: "Definitions",
        isVisible: () => isAdministrator.value,
        page: () => <Definitions />,
      },
      { path: "feature-flags", label: "Feature flags", page: () => <FeatureFlags /> },
      {
        path: "federation",
        label: "Federation",
        isVisible: () => mayMonitor.value,
        page: () => <Federation />,
      },
      { path: "shovels", label: "Shovels", isVisible: () => mayMonitor.value, page: () => <Shovels /> },
      { path: "mqtt", label: "MQTT", isVisible: () => isAdministrator.value, page: () => <Mqtt /> },
      { path: "tracing", label: "Tracing", isVisible: () => isAdministrator.value, page: () => <Tracing /> },
    ],
  ],
];

// RabbitMQ's paths of pages whose content is on another page in Warren.
const ALIASES: Record<string, string> = {
  "cluster-name": "cluster",
  "deprecated-features": "feature-flags",
  "dynamic-shovels": "shovels",
  "federation-upstreams": "federation",
  traces: "tracing",
};

const HIDDEN: Section[] = [
  { path: "help", label: "Troubleshooting", page: ([anchor]) => <Help anchor={anchor} /> },
  {
    path: "nodes",
    label: "Nodes",
    isVisible: () => mayMonitor.value,
    page: ([name]) => (name ? <Node name={name} /> : <Cluster />),
  },
];

const visibleSections = (): Section[] =>
  SECTIONS.flatMap(([, sections]) => sections).filter((section) => section.isVisible?.() ?? true);

function Navigation({ current }: { current: string }) {
  return (
    <nav aria-label="Pages">
      {SECTIONS.map(([title, sections]) => {
        const visible = sections.filter((section) => section.isVisible?.() ?? true);
        if (visible.length === 0) return null;
        return (
          <div key={title}>
            {title && <h2>{title}</h2>}
            {visible.map(({ path, label }) => (
              <a
                key={path}
                href={path ? to(path) : to()}
                aria-current={path === current ? "page" : undefined}
              >
                {label}
              </a>
            ))}
          </div>
        );
      })}
      <button type="button" class="logout" onClick={() => logout()}>
        Log out
      </button>
    </nav>
  );
}

function Bar({ onMenu, isOpen }: { onMenu: () => void; isOpen: boolean }) {
  const vhosts = useLive<Row[]>("/api/vhosts?columns=name", 30);
  const cluster = useLive<Row>("/api/cluster-name", 60);
  const name: string | undefined = cluster.data?.name;
  useEffect(() => void (document.title = name ? `${name} – Warren` : "Warren"), [name]);
  return (
    <header class="bar">
      <button type="button" class="quiet menu-button" aria-expanded={isOpen} onClick={onMenu}>
        Menu
      </button>
      <a class="brand" href={to()}>
        Warren
      </a>
      <span class="cluster name" title="The cluster's name">
        {name}
      </span>
      <select
        aria-label="Virtual host"
        title="Lists show only objects of this virtual host"
        value={vhost.value}
        onChange={(event) => setQuery({ vhost: event.currentTarget.value, page: undefined })}
      >
        <option value="">all virtual hosts</option>
        {[
          ...new Set([
            ...(vhosts.data ?? []).map((each) => each.name),
            ...(vhost.value ? [vhost.value] : []),
          ]),
        ].map((each) => (
          <option key={each} value={each}>
            {each}
          </option>
        ))}
      </select>
      <button type="button" class="search" onClick={openPalette}>
        Search <kbd>Ctrl K</kbd>
      </button>
      <select
        aria-label="Refresh"
        value={String(interval.value)}
        onChange={(event) => setInterval_(Number(event.currentTarget.value))}
      >
        {INTERVALS.map((seconds) => (
          <option key={seconds} value={String(seconds)}>
            {seconds ? `every ${seconds} s` : "only manually"}
          </option>
        ))}
      </select>
      <button type="button" class="quiet" onClick={refresh}>
        Refresh
      </button>
      <select
        aria-label="Colours"
        value={choice.value}
        onChange={(event) => choose(event.currentTarget.value as Choice)}
      >
        <option value="auto">system colours</option>
        <option value="light">light</option>
        <option value="dark">dark</option>
      </select>
      <span class="user name">{user.value!.name}</span>
      <button type="button" class="quiet" onClick={() => logout()}>
        Log out
      </button>
    </header>
  );
}

// Loads the events that charts mark.
function Marks() {
  const { data } = useLive<Row[]>(mayMonitor.value ? "/api/cluster-events" : undefined, 15);
  useEffect(() => void (data && (marks.value = marksOf(data))), [data]);
  return null;
}

// Says on every page that this node does not answer or refuses clients, and which other nodes the data lacks.
function Banner() {
  const { error } = useLive("/api/health/checks/is-in-service");
  const isClosed = error?.status === 503;
  const { data } = useLive<Row>(
    isClosed ? "/api/overview?columns=node,site_role,why_not_operable" : undefined,
    5,
  );
  // All nodes of a standby refuse clients. That is no fault of this node.
  const role: string | undefined = isClosed && isInactive(data?.site_role) ? data!.site_role : undefined;
  const why: string | undefined = role ? data!.why_not_operable : isClosed ? error.message : undefined;
  const self = why && data?.node;
  useEffect(() => void (refusingNode.value = self), [self]);
  if (isOffline.value) {
    return (
      <p class="offline" role="alert">
        This node does not answer. The page shows old data until the node is available again.
      </p>
    );
  }
  const missing = missingNodes.value;
  return (
    <>
      {role && <SiteNotice role={role} />}
      {(why || missing.length > 0) && (
        <p class={why ? "banner bad" : "banner"} role="alert">
          {why && (
            <b>
              {self ?? "This node"} refuses clients: {why}.{" "}
            </b>
          )}
          {missing.length > 0 &&
            `No answer from ${listed(missing)}: this page lacks ${missing.length > 1 ? "their" : "its"} clients, links and traffic.`}
        </p>
      )}
    </>
  );
}

// Shows a page. If the page throws an error, the menu and the other pages still work.
function Page({ section, parts }: { section: Section | undefined; parts: string[] }) {
  const [error] = useErrorBoundary();
  if (error) {
    const text = String(error.message ?? error);
    return (
      <div class="empty" role="alert">
        <p>{error instanceof UnusableName ? text : `This page has an error: ${text}`}</p>
        <a href={to()}>Back to the overview</a>
      </div>
    );
  }
  if (!section) {
    return (
      <div class="empty">
        <p>There is no such page.</p>
        <a href={to()}>Back to the overview</a>
      </div>
    );
  }
  if (section.isVisible && !section.isVisible()) {
    return <div class="empty">This page needs a tag that your user does not have.</div>;
  }
  return <>{section.page(parts)}</>;
}

export function App() {
  const [isOpen, setOpen] = useState(false);
  const content = useRef<HTMLElement>(null);
  const { parts } = route.value;
  const [given = "", ...rest] = parts;
  const path = Object.hasOwn(ALIASES, given) ? ALIASES[given]! : given;
  const key = parts.join("/");
  useEffect(() => {
    setOpen(false);
    content.current?.scrollTo(0, 0);
  }, [key]);
  if (!user.value) return <Login />;
  const section = [...SECTIONS.flatMap(([, sections]) => sections), ...HIDDEN].find(
    (each) => each.path === path,
  );
  return (
    <div class={`frame ${isOpen ? "open" : ""}`}>
      <a class="skip" href="#content" onClick={(event) => (event.preventDefault(), content.current?.focus())}>
        Skip to the content
      </a>
      <Bar onMenu={() => setOpen(!isOpen)} isOpen={isOpen} />
      <Navigation current={path === "nodes" ? "cluster" : path === "help" ? "diagnosis" : path} />
      <main id="content" ref={content} tabIndex={-1}>
        <Banner />
        <Page key={key} section={section} parts={rest} />
      </main>
      <Marks />
      <Palette pages={visibleSections()} />
      <Dialogs />
    </div>
  );
}
