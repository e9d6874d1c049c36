// Reads server-sent events. The browser's own EventSource cannot send a password.

export interface LiveEvent {
  watch: number; // The position of the request in the URL.
  status: number;
  missing_nodes?: string; // The value of the header x-warren-missing-nodes.
  body: unknown;
}

const SILENCE_MAX = 40_000; // The server sends something every 15 seconds.

// Calls `read` for each event until the stream ends. Aborts the stream if nothing arrives for SILENCE_MAX.
export async function readEvents(
  body: ReadableStream<Uint8Array>,
  controller: AbortController,
  read: (event: LiveEvent) => void,
) {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let rest = "";
  for (;;) {
    const silence = setTimeout(() => controller.abort(), SILENCE_MAX);
    const { done, value } = await reader.read().finally(() => clearTimeout(silence));
    if (done) return;
    const lines = (rest + decoder.decode(value, { stream: true })).split("\n");
    rest = lines.pop()!;
    for (const line of lines) if (line.startsWith("data: ")) read(JSON.parse(line.slice(6)));
  }
}
