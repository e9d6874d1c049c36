// Tests rabbitmq-stream-js-client, which uses the stream protocol. Prints one line for each check.
'use strict';

const assert = require('node:assert');
const fs = require('node:fs');
const path = require('node:path');
const {randomUUID} = require('node:crypto');
const {once} = require('node:events');
const {setTimeout: sleep} = require('node:timers/promises');

// npm installs into the build folder, not next to this file.
const {connect, Offset} = require(path.join(process.env.NODE_PATH, 'rabbitmq-stream-js-client'));
const amqp = require(path.join(process.env.NODE_PATH, 'amqplib'));

const {AMQP_HOST, AMQP_PORT, AMQP_USER, AMQP_PASSWORD, AMQP_CA_FILE, STREAM_PORT, STREAM_TLS_PORT} = process.env;
const login = {hostname: AMQP_HOST, username: AMQP_USER, password: AMQP_PASSWORD, vhost: '/'};
const address = {...login, port: Number(STREAM_PORT)};
const GZIP = 1;

const checks = {};
const numbers = (first, end) => Array.from({length: end - first}, (_, i) => `${first + i}`);
const texts = (messages) => messages.map((message) => message.content.toString());

async function until(holds) {
  while (!await holds()) await sleep(10);
}

async function withClient(body, more = {}) {
  const client = await connect({...address, ...more});
  try {
    return await body(client);
  } finally {
    await client.close().catch(() => {});
  }
}

// Calls `body` with a client and a new stream, and deletes the stream afterwards.
async function withStream(body, more = {}) {
  const stream = `conformance-js-${randomUUID()}`;
  await withClient(async (client) => {
    await client.createStream({stream});
    await body(client, stream);
  }, more);
  await withClient((client) => client.deleteStream({stream}).catch(() => {}));
}

// Returns a function that sends messages and waits for their confirms.
async function publisherOf(client, stream, more = {}, filter = undefined) {
  const publisher = await client.declarePublisher({stream, ...more}, filter);
  let missing = 0;
  publisher.on('publish_confirm', (error, ids) => { if (!error) missing -= ids.length; });
  const publish = async (bodies, options = () => ({})) => {
    missing += bodies.length;
    for (const body of bodies) await publisher.send(Buffer.from(body), options(body));
    await until(() => missing === 0);
  };
  return Object.assign(publish, {publisher});
}

// Returns the messages of a new consumer when it has at least `count`. The array keeps growing.
async function consume(client, stream, count, more = {}) {
  const messages = [];
  messages.consumer = await client.declareConsumer(
    {stream, offset: Offset.first(), ...more}, (message) => { messages.push(message); });
  await until(() => messages.length >= count);
  return messages;
}

async function roundTrip(client, stream) {
  const bodies = numbers(0, 5000);
  await (await publisherOf(client, stream))(bodies);
  const messages = await consume(client, stream, bodies.length);
  assert.deepStrictEqual(texts(messages), bodies);
  assert.deepStrictEqual(messages.map((message) => `${message.offset}`), bodies);
}

// The client does not reject the promise of connect().
checks['refuses a wrong password'] = async () => {
  connect({...address, password: 'no'});
  const [error] = await once(process, 'unhandledRejection');
  assert.match(error.message, /\b8$/);
};

checks['reads what it has published, with consecutive offsets'] = () => withStream(roundTrip);

checks['works through one address for all nodes'] = () => withStream(
  roundTrip, {addressResolver: {enabled: true}});

checks['speaks TLS'] = async () => {
  if (!STREAM_TLS_PORT) return 'no TLS port was given';
  return withStream(roundTrip, {port: Number(STREAM_TLS_PORT), ssl: {ca: fs.readFileSync(AMQP_CA_FILE, 'utf8')}});
};

checks['carries messages of almost a whole frame'] = () => withStream(async (client, stream) => {
  const bodies = ['a', 'b', 'c'].map((letter) => letter.repeat(1_000_000));
  const publish = await publisherOf(client, stream);
  for (const body of bodies) await publish([body]);
  assert.ok(texts(await consume(client, stream, 3)).every((body, i) => body === bodies[i]));
});

checks['starts at an offset, a time, the last chunk and the end'] = () => withStream(async (client, stream) => {
  const publish = await publisherOf(client, stream);
  await publish(numbers(0, 10));
  await publish(['10']);
  const starts = [[Offset.offset(4n), 4], [Offset.timestamp(new Date(1)), 0], [Offset.last(), 10], [Offset.next(), 11]];
  const received = [];
  for (const [offset] of starts) received.push(await consume(client, stream, 0, {offset}));
  await publish(['11']);
  await until(() => received.every((messages) => texts(messages).includes('11')));
  assert.deepStrictEqual(received.map(texts), starts.map(([, first]) => numbers(first, 12)));
});

checks['stores a repeated publishing id once'] = () => withStream(async (client, stream) => {
  const publish = await publisherOf(client, stream, {publisherRef: 'once'});
  for (const ids of [numbers(1, 6), numbers(3, 9)]) await publish(ids, (id) => ({publishingId: BigInt(id)}));
  assert.strictEqual(await publish.publisher.getLastPublishingId(), 8n);
  assert.deepStrictEqual(texts(await consume(client, stream, 8)), numbers(1, 9));
});

checks['stores an offset'] = () => withStream(async (client, stream) => {
  await (await publisherOf(client, stream))(numbers(0, 5));
  await assert.rejects(client.queryOffset({stream, reference: 'reader'}));
  const {consumer} = await consume(client, stream, 5, {consumerRef: 'reader'});
  await consumer.storeOffset(3n);
  await until(() => client.queryOffset({stream, reference: 'reader'}).then((offset) => offset === 3n, () => false));
});

checks['carries plain and compressed sub-entries'] = () => withStream(async (client, stream) => {
  const publisher = await client.declarePublisher({stream});
  const batch = (first) => numbers(first, first + 3).map((body) => ({content: Buffer.from(body)}));
  await publisher.sendSubEntries(batch(0));
  await publisher.sendSubEntries(batch(3), GZIP);
  assert.deepStrictEqual(texts(await consume(client, stream, 6)), numbers(0, 6));
});

checks['skips chunks by their filter values'] = () => withStream(async (client, stream) => {
  const publish = await publisherOf(client, stream, {}, (message) => message.content.toString());
  for (const fruit of ['apple', 'pear', 'apple']) await publish([fruit]);
  const filter = {values: ['apple'], matchUnfiltered: false, postFilterFunc: () => true};
  assert.deepStrictEqual(texts(await consume(client, stream, 2, {filter})), ['apple', 'apple']);
});

checks['hands over to the next single active consumer'] = () => withStream(async (client, stream) => {
  const publish = await publisherOf(client, stream);
  await publish(numbers(0, 3));
  const member = {singleActive: true, consumerRef: 'group'};
  const first = await consume(client, stream, 3, member);
  await withClient(async (other) => {
    const second = await consume(other, stream, 0, {...member, consumerUpdateListener: async () => Offset.offset(4n)});
    await publish(['3']);
    await until(() => first.length === 4);
    assert.strictEqual(second.length, 0);
    await client.closeConsumer(first.consumer.extendedId);
    await publish(['4']);
    await until(() => second.length > 0);
    assert.deepStrictEqual(texts(second), ['4']);
  });
});

checks['spreads messages over a super stream'] = async () => {
  const superStream = `conformance-js-${randomUUID()}`;
  await withClient(async (client) => {
    await client.createSuperStream({streamName: superStream});
    assert.deepStrictEqual(await client.queryPartitions({superStream}), [0, 1, 2].map((i) => `${superStream}-${i}`));
    assert.deepStrictEqual(await client.routeQuery({superStream, routingKey: '1'}), [`${superStream}-1`]);
    const publisher = await client.declareSuperStreamPublisher({superStream}, (content) => content);
    for (const body of numbers(0, 100)) await publisher.send(Buffer.from(body), {});
    const messages = [];
    await client.declareSuperStreamConsumer({superStream}, (message) => { messages.push(message); });
    await until(() => messages.length >= 100);
    assert.deepStrictEqual(texts(messages).sort(), numbers(0, 100).sort());
  });
  await withClient((client) => client.deleteSuperStream({streamName: superStream}));
};

checks['has statistics'] = () => withStream(async (client, stream) => {
  const publish = await publisherOf(client, stream);
  for (const body of numbers(0, 3)) await publish([body]);
  await until(async () => (await client.streamStatsRequest(stream)).committedChunkId === 2n);
});

checks['tells an idle publisher that its stream was deleted'] = () => withStream(async (client, stream) => {
  const {publisher} = await publisherOf(client, stream);
  const told = new Promise((resolve) => publisher.on('metadata_update', resolve));
  await withClient((other) => other.deleteStream({stream}));
  assert.strictEqual((await told).metadataInfo.stream, stream);
  // The library now closes the publisher's connection. If the client were closed meanwhile, it would send a second
  // Close on that connection, and wait for its response for ever.
  await until(() => publisher.closed);
});

checks['exchanges messages with AMQP 0-9-1'] = () => withStream(async (client, stream) => {
  const connection = await amqp.connect({...login, port: Number(AMQP_PORT)});
  const channel = await connection.createConfirmChannel();
  channel.sendToQueue(stream, Buffer.from('old'), {messageId: 'm1', headers: {colour: 'red'}});
  await channel.waitForConfirms();
  await (await publisherOf(client, stream))(
    ['new'], () => ({messageProperties: {messageId: 'm2'}, applicationProperties: {colour: 'blue'}}));
  const expected = [['old', 'm1', 'red'], ['new', 'm2', 'blue']];
  assert.deepStrictEqual((await consume(client, stream, 2)).map(
    (each) => [`${each.content}`, each.messageProperties.messageId, each.applicationProperties.colour]), expected);
  const received = [];
  await channel.prefetch(10);
  await channel.consume(stream, (each) => received.push(each), {arguments: {'x-stream-offset': 'first'}});
  await until(() => received.length === 2);
  assert.deepStrictEqual(received.map(
    (each) => [`${each.content}`, each.properties.messageId, each.properties.headers.colour]), expected);
  await connection.close();
});

async function main() {
  let failed = 0;
  for (const [name, check] of Object.entries(checks)) {
    try {
      const skipped = !STREAM_PORT ? 'STREAM_PORT is not set' : await Promise.race([
        check(), sleep(30_000).then(() => Promise.reject(new Error('nothing happens for 30 s')))]);
      console.log(typeof skipped === 'string' ? `skipped ${name}: ${skipped}` : `ok ${name}`);
    } catch (error) {
      failed += 1;
      console.log(`FAILED ${name}\n${error.stack}`);
    }
  }
  process.exit(failed ? 1 : 0);
}

main();
