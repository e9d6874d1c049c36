// Tests rhea, a client of AMQP 1.0 for Node.js and browsers, over each transport. Prints one line for each check.
'use strict';

const assert = require('node:assert');
const fs = require('node:fs');
const path = require('node:path');
const {randomBytes, randomUUID} = require('node:crypto');
const {on, once} = require('node:events');

// npm installs into the build folder, not next to this file.
const rhea = require(path.join(process.env.NODE_PATH, 'rhea'));
const WebSocket = require(path.join(process.env.NODE_PATH, 'ws'));

const env = process.env;
const ca = env.AMQP_CA_FILE && fs.readFileSync(env.AMQP_CA_FILE);
const overWebSocket = (url) => ({connection_details: rhea.websocket_connect(WebSocket)(url, ['amqp'], {ca})});
const transports = {
  'TCP': {host: env.AMQP_HOST, port: Number(env.AMQP_PORT)},
  'TLS': env.AMQP_TLS_PORT && {host: 'localhost', port: Number(env.AMQP_TLS_PORT), transport: 'tls', ca},
  'WebSocket': env.WEB_AMQP_PORT && overWebSocket(`ws://${env.AMQP_HOST}:${env.WEB_AMQP_PORT}/ws`),
  'WebSocket with TLS': env.WEB_AMQP_TLS_PORT && overWebSocket(`wss://localhost:${env.WEB_AMQP_TLS_PORT}/ws`),
};

// Returns the events of an emitter in order, also those that happen before they are awaited.
function events(emitter, name) {
  const all = on(emitter, name);
  return async () => (await all.next()).value[0];
}

// Returns a receiver of a queue that ends with it, and a sender to this queue.
async function ownQueue(connection, options = {}) {
  const source = {dynamic: true, expiry_policy: 'link-detach', capabilities: ['temporary-queue']};
  const receiver = connection.open_receiver({source, ...options});
  const next = events(receiver, 'message');
  await once(receiver, 'receiver_open');
  const sender = connection.open_sender(receiver.source.address);
  await once(sender, 'sendable');
  return {receiver, next, sender};
}

const checks = {};

// rhea writes a footer before the body, which is malformed.
checks['keeps properties and a value'] = async (connection) => {
  const {next, sender} = await ownQueue(connection);
  const sent = {message_id: randomUUID(), subject: 'ü', correlation_id: 7, creation_time: new Date(1234),
    application_properties: {a: 1.5, b: true}, body: {list: [1, 'two', null]}};
  sender.send(sent);
  await once(sender, 'accepted');
  const {message} = await next();
  for (const [key, value] of Object.entries(sent)) assert.deepStrictEqual(message[key], value, key);
};

checks['sends large strings and binaries'] = async (connection) => {
  const {next, sender} = await ownQueue(connection);
  const text = 'ä'.repeat(400_000);
  const bytes = randomBytes(3_000_000);
  sender.send({body: text});
  sender.send({body: rhea.message.data_section(bytes)});
  assert.ok((await next()).message.body === text);
  assert.ok((await next()).message.body.content.equals(bytes));
};

checks['keeps the order beyond credit and windows'] = async (connection) => {
  const {next, sender} = await ownQueue(connection, {credit_window: 50});
  for (let i = 0; i < 3000; ++i) {
    while (!sender.sendable()) await once(sender, 'sendable');
    sender.send({body: i});
  }
  for (let i = 0; i < 3000; ++i) assert.strictEqual((await next()).message.body, i);
};

checks['gets a released message again, and drains'] = async (connection) => {
  const {receiver, next, sender} = await ownQueue(connection, {credit_window: 0, autoaccept: false});
  sender.send({body: 'm'});
  await once(sender, 'accepted');
  receiver.add_credit(1);
  (await next()).delivery.release();
  receiver.add_credit(5);
  const again = await next();
  assert.deepStrictEqual([again.message.body, Boolean(again.message.first_acquirer)], ['m', false]);
  again.delivery.accept();
  receiver.drain_credit();
  await once(receiver, 'receiver_drained');
  assert.strictEqual(receiver.credit, 0);
};

checks['learns why a link is refused'] = async (connection) => {
  const sender = connection.open_sender(`/queues/${randomUUID()}`);
  await once(sender, 'sender_error');
  assert.strictEqual(sender.error.condition, 'amqp:not-found');
};

async function run(check, transport) {
  const connection = rhea.create_container().connect(
      {username: env.AMQP_USER, password: env.AMQP_PASSWORD, reconnect: false, ...transport});
  const broken = new Promise((resolve, reject) => {
    connection.on('disconnected', ({error}) => reject(error ?? new Error('the connection has ended')));
    setTimeout(() => reject(new Error('nothing happens for 30 s')), 30_000).unref();
  });
  await Promise.race([broken, check(connection)]);
  connection.close();
  await Promise.race([broken, once(connection, 'connection_close')]);
}

async function main() {
  let failed = 0;
  for (const [over, transport] of Object.entries(transports)) {
    if (!transport) console.log(`skipped ${over}: no port was given`);
    for (const [name, check] of transport ? Object.entries(checks) : []) {
      try {
        await run(check, transport);
        console.log(`ok ${name}, over ${over}`);
      } catch (error) {
        failed += 1;
        console.log(`FAILED ${name}, over ${over}\n${error.stack}`);
      }
    }
  }
  process.exit(failed ? 1 : 0);
}

main();
