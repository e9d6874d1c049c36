// Clients of @stomp/stompjs in a page. Bodies are passed as text with one character for each byte.
const connections = [];

window.test = {
  connect(url, version, [login, passcode], heartbeat) {
    const frames = [];
    const add = ({ command, headers = {}, binaryBody = [] }) =>
      frames.push([command, headers, Array.from(binaryBody, (byte) => String.fromCharCode(byte)).join("")]);
    const client = new StompJs.Client({
      brokerURL: url,
      connectHeaders: { login, passcode },
      stompVersions: new StompJs.Versions([version]),
      reconnectDelay: 0,
      heartbeatIncoming: heartbeat,
      heartbeatOutgoing: heartbeat,
      heartbeatToleranceMultiplier: 30,
      onConnect: add,
      onStompError: add,
      onUnhandledMessage: add,
      onUnhandledReceipt: add,
      onHeartbeatReceived: () => heartbeat && add({ command: "HEARTBEAT" }),
      onWebSocketClose: () => add({ command: "CLOSED" }),
    });
    client.activate();
    return connections.push({ client, frames, add }) - 1;
  },

  call(number, command, headers, body) {
    const { client, add } = connections[number];
    const { destination, id, transaction } = headers;
    const binaryBody = Uint8Array.from(body, (each) => each.charCodeAt(0));
    if (command === "SEND") client.publish({ destination, headers, binaryBody });
    else if (command === "SUBSCRIBE") client.subscribe(destination, add, headers);
    else if (command === "UNSUBSCRIBE") client.unsubscribe(id, headers);
    else if (transaction) client[command.toLowerCase()](transaction);
    else client[command.toLowerCase()](id ?? headers["message-id"], headers.subscription ?? "");
  },

  async next(number) {
    const { frames } = connections[number];
    for (const end = Date.now() + 20_000; frames.length === 0; await new Promise((done) => setTimeout(done, 2))) {
      if (Date.now() > end) throw new Error("no frame has arrived");
    }
    return frames.shift();
  },

  close: (number) => connections[number].client.deactivate(),
};
