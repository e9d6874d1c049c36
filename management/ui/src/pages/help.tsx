// The troubleshooting guide. The bundle contains it, so that it is available without the internet.
import guide from "../../../../docs/troubleshooting.md";
import { sectionsOf, type Block } from "../base/markdown";
import { to } from "../base/route";
import { Panel } from "../parts/bits";

// Shows code, emphasis and links. The UI does not contain the other documents, so it only names them.
const Inline = ({ text }: { text: string }) => (
  <>
    {text.split(/(`[^`]+`|\*\*[^*]+\*\*|\*[^* ][^*]*\*|\[[^\]]+\]\([^)]+\))/).map((part, i) => {
      if (i % 2 === 0) return part;
      if (part.startsWith("`")) return <code>{part.slice(1, -1).replaceAll("\\|", "|")}</code>;
      if (part.startsWith("**")) return <b>{part.slice(2, -2).replaceAll("`", "")}</b>;
      if (part.startsWith("*")) return <i>{part.slice(1, -1)}</i>;
      const [label = "", target = ""] = part.slice(1, -1).replaceAll("`", "").split("](");
      if (target.startsWith("#")) return <a href={to("help", target.slice(1))}>{label}</a>;
      const file = target.split("#")[0];
      return label === file ? label : `${label} (${file})`;
    })}
  </>
);

function Content({ of }: { of: Block }) {
  if (of.kind === "table") {
    const row = (cells: string[], Cell: "th" | "td") => (
      <tr>
        {cells.map((text) => (
          <Cell>
            <Inline text={text} />
          </Cell>
        ))}
      </tr>
    );
    return (
      <div class="scroll" tabIndex={0}>
        <table>
          <thead>{row(of.rows[0]!, "th")}</thead>
          <tbody>{of.rows.slice(1).map((cells) => row(cells, "td"))}</tbody>
        </table>
      </div>
    );
  }
  if ("items" in of) {
    const List = of.kind === "steps" ? "ol" : "ul";
    return (
      <List>
        {of.items.map((text) => (
          <li>
            <Inline text={text} />
          </li>
        ))}
      </List>
    );
  }
  if (of.kind === "code") return <pre>{of.text}</pre>;
  return (
    <p>
      <Inline text={of.text} />
    </p>
  );
}

// Shows the section with the anchor, or else the whole guide.
export function Help({ anchor = "" }: { anchor?: string }) {
  const all = sectionsOf(guide);
  const wanted = all.filter((section) => section.anchor === anchor && section.blocks.length > 0);
  return (
    <>
      <header class="title">
        <p>
          <a href={to("diagnosis")}>Diagnosis</a>
        </p>
        <h1>Troubleshooting</h1>
      </header>
      <div class="guide">
        <Panel>
          {(wanted.length > 0 ? wanted : all).map((section) => (
            <>
              {section !== all[0] && <h2>{section.title}</h2>}
              {section.blocks.map((block) => (
                <Content of={block} />
              ))}
            </>
          ))}
        </Panel>
      </div>
      {wanted.length > 0 && (
        <p>
          <a href={to("help")}>Show the whole guide</a>
        </p>
      )}
    </>
  );
}
