// The content of a message: always text, never HTML.
import { useEffect, useState } from "preact/hooks";
import { decodeBytes, present, type Presentation } from "../base/payload";
import { Copy } from "./bits";

export function Payload({ text, encoding }: { text: string; encoding: string }) {
  const [shown, setShown] = useState<Presentation>({ kind: "text", text });
  useEffect(() => {
    let isCurrent = true;
    const bytes = encoding === "base64" ? decodeBytes(text) : new TextEncoder().encode(text);
    void present(bytes).then((result) => isCurrent && setShown(result));
    return () => void (isCurrent = false);
  }, [text, encoding]);
  return (
    <div class="payload">
      <header>
        {shown.kind} <Copy text={shown.text} />
      </header>
      <pre tabIndex={0}>{shown.text}</pre>
    </div>
  );
}
