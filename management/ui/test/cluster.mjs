// A cluster of three nodes for the stories, each with a management port of its own.
import { execFile, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

export const PASSWORD = "example-of-a-password";

export function freePorts(count) {
  const servers = Array.from({ length: count }, () => createServer());
  const open = (server) =>
    new Promise((done) => server.listen(0, "127.0.0.1", () => done(server.address().port)));
  const close = (server) => new Promise((done) => server.close(done));
  return Promise.all(servers.map(open)).then(async (ports) => {
    await Promise.all(servers.map(close));
    return ports;
  });
}

export class Node {
  constructor(binary, folder, name, config) {
    this.binary = binary;
    this.name = `warren@${name}`;
    this.data = join(folder, "data");
    this.file = join(folder, "warren.conf");
    this.errors = "";
    mkdirSync(folder, { recursive: true });
    writeFileSync(this.file, config, { mode: 0o600 });
  }

  // Resolves when the node serves clients.
  start() {
    return new Promise((done, fail) => {
      let output = "";
      this.process = spawn(this.binary, ["--config", this.file], { stdio: ["ignore", "pipe", "pipe"] });
      this.process.stderr.on("data", (text) => (this.errors = (this.errors + text).slice(-20_000)));
      this.process.once("exit", (code) =>
        fail(new Error(`${this.name} ended with ${code}:\n${this.errors}`)),
      );
      this.process.stdout.on("data", (text) => {
        output += text;
        const ready = output.match(/^ready .*$/m)?.[0];
        if (!ready) return;
        this.url = `http://${ready.match(/\bmanagement=(\S+)/)[1]}`;
        this.amqp = ready.match(/\bamqp=(\S+)/)[1];
        this.stream = ready.match(/\bstream=(\S+)/)?.[1];
        this.mqtt = ready.match(/\bmqtt=(\S+)/)?.[1];
        done();
      });
    });
  }

  // Runs warrenctl, which is built next to the node's program.
  async control(...words) {
    const program = join(dirname(this.binary), "warrenctl");
    return (await promisify(execFile)(program, ["-n", this.data, ...words])).stdout;
  }

  freeze = () => this.process.kill("SIGSTOP");
  thaw = () => this.process.kill("SIGCONT");

  stop(signal = "SIGKILL") {
    return new Promise((done) => {
      if (!this.process || this.process.exitCode !== null || this.process.signalCode !== null) return done();
      this.process.removeAllListeners("exit");
      this.process.once("exit", done);
      this.process.kill(signal);
    });
  }
}

export async function startCluster(binary) {
  const folder = mkdtempSync(join(tmpdir(), "warren-ui-"));
  const [...ports] = await freePorts(6);
  const peers = ports
    .slice(0, 3)
    .map((port, i) => `cluster_formation.classic_config.nodes.${i + 1} = 127.0.0.1:${port}`);
  const nodes = ports.slice(0, 3).map(
    (port, i) =>
      new Node(
        binary,
        join(folder, `node-${i + 1}`),
        `n${i + 1}`,
        `data_dir = ${join(folder, `node-${i + 1}`, "data")}
node_name = n${i + 1}
cluster_name = stories
listeners.tcp.default = 127.0.0.1:0
prometheus.tcp.ip = 127.0.0.1
prometheus.tcp.port = 0
management.tcp.ip = 127.0.0.1
management.tcp.port = ${ports[i + 3]}
warren.cluster.listener = 127.0.0.1:${port}
warren.cluster.secret = a-secret-of-the-stories
default_user = admin
default_pass = ${PASSWORD}
warren.plugins.rabbitmq_stream = true
warren.plugins.rabbitmq_stream_management = true
stream.listeners.tcp.default = 127.0.0.1:0
warren.plugins.rabbitmq_mqtt = true
mqtt.listeners.tcp.default = 127.0.0.1:0
disk_free_limit.absolute = 1MB
log.console.level = warning
${peers.join("\n")}
`,
      ),
  );
  const stop = async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    await Promise.all(nodes.map((node) => node.start()));
  } catch (error) {
    await stop();
    throw error;
  }
  return { nodes, stop };
}
