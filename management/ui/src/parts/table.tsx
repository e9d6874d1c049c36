// Tables that can be filtered, sorted, reduced to some columns, paged and exported.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { plural, text } from "../base/format";
import { get } from "../base/http";
import { compare, field, type Row } from "../base/json";
import { useLive } from "../base/live";
import { route, setQuery, vhost } from "../base/route";
import { Loading, Menu, Problem } from "./bits";
import { say } from "./dialog";
import { download, toCsv } from "./export";

export interface Column {
  label: string;
  field: string; // Sorted and exported: "messages_details.rate". Empty: the column has only buttons.
  show?: (row: Row) => ComponentChildren;
  format?: (value: unknown) => string;
  needs?: string[]; // Other fields that show() reads.
  query?: string; // Parameters that add these fields to the server's response.
  isUnsorted?: boolean; // The order of `field` is not that of the shown values.
  number?: boolean;
  isMinor?: boolean; // Hidden on small screens, unless the user selects the columns.
  hidden?: boolean; // Only shown if the user selects the column.
  title?: string;
}

interface State {
  filter: string;
  regex: boolean;
  sort: string;
  desc: boolean;
  page: number;
  columns: string[]; // The labels of the shown columns; empty: the default.
}

type Change = (changes: Partial<State>) => void;

// The filter, the order and the columns of a page's main table are in the URL. The browser also stores the
// selection of columns.
function useUrlState(id: string): [State, Change] {
  const query = route.value.query;
  const columns = query.get("columns") ?? localStorage.getItem(`warren.columns.${id}`) ?? "";
  const state = {
    filter: query.get("filter") ?? "",
    regex: query.get("regex") === "1",
    sort: query.get("sort") ?? "",
    desc: query.get("desc") === "1",
    page: Number(query.get("page") ?? 1) || 1,
    columns: columns.split(",").filter(Boolean),
  };
  const change: Change = (changes) => {
    if (changes.columns) localStorage.setItem(`warren.columns.${id}`, changes.columns.join());
    const next = { ...state, page: 1, ...changes };
    setQuery({
      filter: next.filter,
      regex: next.regex ? 1 : undefined,
      sort: next.sort,
      desc: next.desc ? 1 : undefined,
      page: next.page > 1 ? next.page : undefined,
      columns: next.columns.join(),
    });
  };
  return [state, change];
}

const PAGE = 100;

interface GridProps {
  name: string; // What the rows show, in the plural: "queues".
  columns: Column[];
  state: State;
  change: Change;
  rows: Row[] | undefined;
  total: number;
  found: number; // The number of rows that match the filter.
  rowKey: (row: Row) => string;
  all: () => Promise<Row[]>; // Loads all rows that match the filter, for an export.
  empty?: ComponentChildren;
  isSmall?: boolean;
  hasFailed?: boolean; // Missing rows are not being loaded.
}

const classOf = (column: Column, state: State): string =>
  [
    column.number ? "number" : column.field ? "" : "actions",
    column.isMinor && state.columns.length === 0 ? "minor" : "",
  ].join(" ");

const visible = (columns: Column[], state: State) =>
  state.columns.length > 0
    ? columns.filter((column) => state.columns.includes(column.label))
    : columns.filter((column) => !column.hidden);

function cell(column: Column, row: Row): ComponentChildren {
  if (column.show) return column.show(row);
  const value = field(row, column.field);
  return column.format ? column.format(value) : text(value);
}

// Menus that select the columns and export the rows.
function Menus({ name, columns, state, change, all }: GridProps) {
  const shown = visible(columns, state);
  const save = async (kind: "csv" | "json") => {
    try {
      const rows = await all();
      const fields = shown.filter((column) => column.field !== "");
      const content = kind === "csv" ? toCsv(fields, rows) : JSON.stringify(rows, null, 2);
      const type = kind === "csv" ? "text/csv" : "application/json";
      download(`${name.replaceAll(" ", "-")}.${kind}`, content, type);
    } catch (error) {
      say((error as Error).message, true);
    }
  };
  return (
    <>
      <Menu label="Columns">
        {columns.map((column) => (
          <label class="check" key={column.label}>
            <input
              type="checkbox"
              checked={shown.includes(column)}
              onChange={() => {
                const next = columns.filter((each) => shown.includes(each) !== (each === column));
                change({ columns: next.map((each) => each.label), page: state.page });
              }}
            />
            <span>{column.label}</span>
          </label>
        ))}
      </Menu>
      <Menu label="Export">
        <button type="button" class="quiet" onClick={() => save("csv")}>
          CSV, these columns
        </button>
        <button type="button" class="quiet" onClick={() => save("json")}>
          JSON, all fields
        </button>
      </Menu>
    </>
  );
}

function Tools(props: GridProps) {
  const { name, state, change, total, found } = props;
  return (
    <div class="tools">
      <input
        type="search"
        placeholder={`Filter ${name}`}
        aria-label={`Filter ${name}`}
        value={state.filter}
        onInput={(event) => change({ filter: event.currentTarget.value })}
      />
      <label class="check" title="Read the filter as a regular expression">
        <input
          type="checkbox"
          checked={state.regex}
          onChange={(e) => change({ regex: e.currentTarget.checked })}
        />
        <span>Regex</span>
      </label>
      <span class="space" />
      <span class="count" aria-live="polite">
        {props.rows &&
          `${state.filter ? `${text(found)} of ` : ""}${plural(total, name.replace(/s$/, ""), name)}`}
      </span>
      <Menus {...props} />
    </div>
  );
}

function Head({ columns, state, change }: GridProps) {
  const sortBy = (column: Column) => {
    const isSame = state.sort === column.field;
    change({ sort: column.field, desc: isSame ? !state.desc : Boolean(column.number) });
  };
  return (
    <thead>
      <tr>
        {visible(columns, state).map((column) => {
          if (column.field === "") {
            return (
              <th key={column.label} class="actions">
                <span class="unseen">{column.label}</span>
              </th>
            );
          }
          if (column.isUnsorted) {
            return (
              <th key={column.label} class={classOf(column, state)} title={column.title}>
                {column.label}
              </th>
            );
          }
          const order = state.sort !== column.field ? "none" : state.desc ? "descending" : "ascending";
          return (
            <th key={column.label} class={classOf(column, state)} aria-sort={order} title={column.title}>
              <button type="button" onClick={() => sortBy(column)}>
                {column.label}
              </button>
            </th>
          );
        })}
      </tr>
    </thead>
  );
}

function Pager({ state, change, found }: GridProps) {
  const pages = Math.ceil(found / PAGE);
  if (pages < 2) return null;
  return (
    <nav class="pager" aria-label="Pages">
      <button type="button" disabled={state.page <= 1} onClick={() => change({ page: state.page - 1 })}>
        Previous
      </button>
      <span>
        Page {state.page} of {pages}
      </span>
      <button type="button" disabled={state.page >= pages} onClick={() => change({ page: state.page + 1 })}>
        Next
      </button>
    </nav>
  );
}

function Grid(props: GridProps) {
  const { columns, state, rows, name, rowKey } = props;
  const shown = visible(columns, state);
  const isBare = props.isSmall && props.total <= 20 && !state.filter;
  return (
    <div class="grid">
      {!isBare && <Tools {...props} />}
      {isBare && props.total > 0 && (
        <div class="tools bare">
          <Menus {...props} />
        </div>
      )}
      {rows === undefined ? (
        !props.hasFailed && <Loading />
      ) : rows.length === 0 ? (
        <div class="empty">
          {state.filter && props.total > 0 ? (
            <p>No {name} match the filter.</p>
          ) : (
            (props.empty ?? <p>There are no {name}.</p>)
          )}
        </div>
      ) : (
        <div class="scroll" tabIndex={0} role="region" aria-label={`Table of ${name}`}>
          <table>
            <Head {...props} />
            <tbody>
              {rows.map((row) => (
                <tr key={rowKey(row)}>
                  {shown.map((column) => (
                    <td key={column.label} class={classOf(column, state)}>
                      {cell(column, row)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      <Pager {...props} />
    </div>
  );
}

type Common = Pick<GridProps, "name" | "columns" | "rowKey" | "empty">;

interface Page {
  items: Row[];
  filtered_count: number;
  total_count: number;
  page_count: number;
}

// A table for long lists. The server filters and sorts the rows, and returns one page of them. If a
// virtual host is selected, the table only shows its objects.
export function ServerTable({ path, ...props }: Common & { path: (vhost: string) => string }) {
  const [state, change] = useUrlState(props.name);
  const query = new URLSearchParams({ page_size: String(PAGE) });
  if (state.filter) {
    query.set("name", state.filter);
    query.set("use_regex", String(state.regex));
  }
  if (state.sort) {
    query.set("sort", state.sort);
    query.set("sort_reverse", String(state.desc));
    query.set("absent_last", "true");
  }
  const fields = new Set(["name", "vhost"]);
  for (const column of visible(props.columns, state)) {
    for (const each of [column.field, ...(column.needs ?? [])]) fields.add(each);
  }
  const more = visible(props.columns, state).map((column) => (column.query ? `&${column.query}` : ""));
  const base = path(vhost.value);
  const url = `${base}?page=${state.page}&${query}&columns=${[...fields].join()}${more.join("")}`;
  const { data, error } = useLive<Page>(url);
  const all = async () => {
    const rows: Row[] = [];
    query.set("page_size", "500");
    for (let page = 1, pages = 1; page <= pages; page++) {
      const answer = await get<Page>(`${base}?page=${page}&${query}`);
      rows.push(...answer.items);
      pages = answer.page_count;
    }
    return rows;
  };
  return (
    <>
      <Problem error={error} />
      <Grid
        {...props}
        state={state}
        change={change}
        rows={data?.items}
        hasFailed={Boolean(error)}
        total={data?.total_count ?? 0}
        found={data?.filtered_count ?? 0}
        all={all}
      />
    </>
  );
}

function matcher(state: State): (text: string) => boolean {
  if (!state.filter) return () => true;
  if (state.regex) {
    try {
      const pattern = new RegExp(state.filter, "i");
      return (value) => pattern.test(value);
    } catch {
      return () => false;
    }
  }
  const wanted = state.filter.toLowerCase();
  return (value) => value.toLowerCase().includes(wanted);
}

// A table whose rows are already loaded. `isMain`: the page's main table, whose state is in the URL.
export function LocalTable({
  rows,
  isMain,
  ...props
}: Common & { rows: Row[] | undefined; isMain?: boolean }) {
  const [urlState, changeUrl] = useUrlState(props.name);
  const [ownState, setOwn] = useState<State>({
    filter: "",
    regex: false,
    sort: "",
    desc: false,
    page: 1,
    columns: [],
  });
  const state = isMain ? urlState : ownState;
  const change: Change = isMain ? changeUrl : (changes) => setOwn((old) => ({ ...old, page: 1, ...changes }));
  const matches = matcher(state);
  const found = rows?.filter((row) =>
    props.columns.some((column) => matches(text(field(row, column.field)))),
  );
  if (state.sort)
    found?.sort((a, b) => compare(field(a, state.sort), field(b, state.sort)) * (state.desc ? -1 : 1));
  return (
    <Grid
      {...props}
      isSmall={!isMain}
      state={state}
      change={change}
      rows={found?.slice((state.page - 1) * PAGE, state.page * PAGE)}
      total={rows?.length ?? 0}
      found={found?.length ?? 0}
      all={async () => found ?? []}
    />
  );
}
