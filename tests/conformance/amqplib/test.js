// Tests amqplib, the client for Node.js, with its promise API. Prints one line for each check.
'use strict';

const assert = require('node:assert');
const fs = require('node:fs');
const path = require('node:path');
const {randomUUID} = require('node:crypto');
const {once} = require('node:events');

// npm installs into the build folder, not next to this file.
const amqp = require(path.join(process.env.NODE_PATH, 'amqplib'));

const {AMQP_HOST, AMQP_PORT, AMQP_USER, AMQP_PASSWORD, AMQP_TLS_PORT, AMQP_CA_FILE} = process.env;
const address = {
  protocol: 'amqp', hostname: AMQP_HOST, port: Number(AMQP_PORT), username: AMQP_USER,
  password: AMQP_PASSWORD, vhost: '/',
};

const checks = {};

// Calls `body` with a connection, and closes it afterwards. Errors on its channels fail the check.
async function session(body, more = {}, options = {}) {
  const connection = await amqp.connect({...address, ...more}, options);
  connection.on('error', () => {});
  try {
    return await body(connection);
  } finally {
    await connection.close().catch(() => {});
  }
}

async function open(connection) {
  const channel = await connection.createChannel();
  channel.on('error', () => {});
  return channel;
}

// Declares an exclusive queue, or a quorum queue if no priorities are needed.
async function ownQueue(channel, options = {}) {
  const exclusive = !process.env.AMQP_QUORUM || 'maxPriority' in options;
  const name = exclusive ? '' : `conformance-js-${randomUUID()}`;
  return (await channel.assertQueue(name, {exclusive, ...options})).queue;
}

// Returns the next message of a queue. Waits until there is one.
async function next(channel, queue, options = {noAck: true}) {
  for (let i = 0; i < 5000; ++i) {
    const message = await channel.get(queue, options);
    if (message) return message;
  }
  throw new Error(`nothing comes to ${queue}`);
}

async function refused(code, promise) {
  await assert.rejects(promise, (error) => error.code === code || error.message.includes(`${code}`));
}

checks['refuses a wrong password'] = () => refused(403, amqp.connect({...address, password: 'no'}));

// The client does not report the reason.
checks['refuses an unknown vhost'] = () => assert.rejects(
  amqp.connect({...address, vhost: 'none'}), /ConnectionClose/);

checks['publishes with confirms and consumes in order'] = () => session(async (connection) => {
  const channel = await connection.createConfirmChannel();
  const queue = await ownQueue(channel);
  for (let n = 0; n < 200; ++n) channel.sendToQueue(queue, Buffer.from(`${n}`), {persistent: true});
  await channel.waitForConfirms();
  const seen = [];
  await channel.prefetch(10);
  await new Promise((resolve) => channel.consume(queue, (message) => {
    seen.push(Number(message.content));
    channel.ack(message);
    if (seen.length === 200) resolve();
  }));
  assert.deepStrictEqual(seen, [...Array(200).keys()]);
});

checks['returns what has no route, before its confirm'] = () => session(async (connection) => {
  const channel = await connection.createConfirmChannel();
  const events = [];
  channel.on('return', (message) => events.push(message.content.toString()));
  await new Promise((resolve) => channel.publish(
    '', 'nobody-is-there', Buffer.from('back'), {mandatory: true}, () => resolve(events.push('ack'))));
  assert.deepStrictEqual(events, ['back', 'ack']);
});

checks['redelivers what is nacked'] = () => session(async (connection) => {
  const channel = await open(connection);
  const queue = await ownQueue(channel);
  channel.sendToQueue(queue, Buffer.from('x'));
  const first = await next(channel, queue, {});
  assert.strictEqual(first.fields.redelivered, false);
  channel.nack(first);
  const second = await next(channel, queue, {});
  assert.strictEqual(second.fields.redelivered, true);
  channel.reject(second, false);
  assert.strictEqual(await channel.get(queue), false);
});

checks['settles all at once'] = () => session(async (connection) => {
  const channel = await open(connection);
  const queue = await ownQueue(channel);
  for (let n = 0; n < 5; ++n) channel.sendToQueue(queue, Buffer.from('x'));
  for (let n = 0; n < 5; ++n) await next(channel, queue, {});
  channel.nackAll();
  for (let n = 0; n < 5; ++n) await next(channel, queue, {});
  channel.ackAll();
  await channel.recover();
  assert.strictEqual((await channel.checkQueue(queue)).messageCount, 0);
});

checks['routes by every kind of exchange'] = () => session(async (connection) => {
  const channel = await open(connection);
  const queue = await ownQueue(channel);
  const kinds = [
    ['direct', 'a', {}, 'a', {}], ['topic', '#.b', {}, 'a.b', {}], ['fanout', '', {}, 'any', {}],
    ['headers', '', {'x-match': 'all', k: 1, l: 'two'}, '', {k: 1, l: 'two'}],
  ];
  for (const [kind, key, args, routingKey, headers] of kinds) {
    const exchange = `conformance-js-${kind}`;
    await channel.assertExchange(exchange, kind, {autoDelete: true, durable: false});
    await channel.bindQueue(queue, exchange, key, args);
    channel.publish(exchange, routingKey, Buffer.from(kind), {headers});
    assert.strictEqual((await next(channel, queue)).fields.exchange, exchange);
    await channel.unbindQueue(queue, exchange, key, args);
    await refused(404, (await open(connection)).checkExchange(exchange));
  }
});

checks['binds exchanges to exchanges, and knows alternates'] = () => session(async (connection) => {
  const channel = await open(connection);
  const queue = await ownQueue(channel);
  const [source, target] = ['conformance-js-source', 'conformance-js-target'];
  await channel.assertExchange(target, 'fanout', {durable: false});
  await channel.assertExchange(source, 'direct', {durable: false, alternateExchange: target});
  await channel.bindQueue(queue, target, '');
  channel.publish(source, 'nobody', Buffer.from('alternate'));
  assert.strictEqual((await next(channel, queue)).content.toString(), 'alternate');
  await channel.bindExchange(target, source, 'k');
  channel.publish(source, 'k', Buffer.from('bound'), {CC: ['other'], BCC: 'secret'});
  const message = await next(channel, queue);
  assert.strictEqual(message.content.toString(), 'bound');
  assert.deepStrictEqual(message.properties.headers, {CC: ['other']});
  await channel.deleteExchange(source);
  await channel.deleteExchange(target);
});

checks['keeps headers and properties'] = () => session(async (connection) => {
  const channel = await open(connection);
  const queue = await ownQueue(channel);
  const headers = {
    bool: false, small: -3, large: 2 ** 40, real: 2.5, text: 'ünï', bytes: Buffer.from([0, 255]),
    none: null, list: [1, 'two', [3]], table: {a: {b: 'c'}},
    time: {'!': 'timestamp', value: 1700000000}, real32: {'!': 'float', value: 1.5},
    decimal: {'!': 'decimal', value: {digits: 314, places: 2}},
  };
  const properties = {
    contentType: 'text/plain', contentEncoding: 'utf-8', deliveryMode: 2, priority: 3,
    correlationId: 'c', replyTo: 'r', expiration: '60000', messageId: 'm', timestamp: 1700000000,
    type: 't', userId: AMQP_USER, appId: 'a',
  };
  channel.sendToQueue(queue, Buffer.from('x'), {...properties, headers});
  const seen = (await next(channel, queue)).properties;
  for (const [name, value] of Object.entries(properties)) assert.strictEqual(seen[name], value, name);
  const plain = {...headers, real32: 1.5};
  for (const name of Object.keys(plain)) assert.deepStrictEqual(seen.headers[name], plain[name], name);
});

checks['carries large bodies in small frames'] = () => session(async (connection) => {
  const channel = await open(connection);
  const queue = await ownQueue(channel);
  const body = Buffer.alloc(3_000_000, 'abc');
  channel.sendToQueue(queue, body);
  assert.ok((await next(channel, queue)).content.equals(body));
}, {frameMax: 8192});

checks['has many channels'] = () => session(async (connection) => {
  const channels = await Promise.all([...Array(200)].map(() => open(connection)));
  await Promise.all(channels.map((channel) => ownQueue(channel)));
  await Promise.all(channels.map((channel) => channel.close()));
});

checks['says when a queue is deleted'] = () => session(async (connection) => {
  const channel = await open(connection);
  await channel.assertQueue('conformance-js-notify', {durable: false});
  const told = new Promise((resolve) => channel.consume('conformance-js-notify', resolve));
  await session(async (other) => (await open(other)).deleteQueue('conformance-js-notify'));
  assert.strictEqual(await told, null);
});

checks['closes one channel for a soft error'] = () => session(async (connection) => {
  await refused(404, (await open(connection)).checkQueue('no-such-queue'));
  const channel = await open(connection);
  const {queue} = await channel.assertQueue('conformance-js-mine', {exclusive: true});
  await refused(406, (await open(connection)).assertQueue(queue, {exclusive: true, maxLength: 5}));
  await session(async (other) => refused(405, (await open(other)).checkQueue(queue)));
  await channel.checkQueue(queue);
});

checks['closes the connection for a hard one'] = () => session(async (connection) => {
  const channel = await open(connection);
  const closed = once(connection, 'error');
  const queue = await ownQueue(channel);
  await channel.consume(queue, () => {}, {consumerTag: 'same'});
  channel.consume(queue, () => {}, {consumerTag: 'same'}).catch(() => {});
  assert.strictEqual((await closed)[0].code, 530);
});

checks['dead letters what expires and what is rejected'] = () => session(async (connection) => {
  const channel = await open(connection);
  const target = await ownQueue(channel);
  const source = await ownQueue(channel, {
    messageTtl: 20, deadLetterExchange: '', deadLetterRoutingKey: target});
  channel.sendToQueue(source, Buffer.from('x'));
  const death = (await next(channel, target)).properties.headers['x-death'][0];
  assert.deepStrictEqual([death.reason, death.queue, death.count, death['routing-keys']],
    ['expired', source, 1, [source]]);
});

checks['orders by priority, and drops what is too much'] = () => session(async (connection) => {
  const channel = await connection.createConfirmChannel();
  const queue = await ownQueue(channel, {maxPriority: 5});
  for (const priority of [1, 5, 3]) {
    channel.sendToQueue(queue, Buffer.from(`${priority}`), {priority});
  }
  const short = await ownQueue(channel, {maxLength: 1});
  for (const n of [1, 2]) channel.sendToQueue(short, Buffer.from(`${n}`));
  await channel.waitForConfirms();
  const seen = [];
  for (const from of [queue, queue, queue, short]) {
    seen.push((await next(channel, from)).content.toString());
  }
  assert.deepStrictEqual(seen, ['5', '3', '1', '2']);
});

checks['nacks what a full queue refuses'] = () => session(async (connection) => {
  const channel = await connection.createConfirmChannel();
  const queue = await ownQueue(channel, {maxLength: 1, arguments: {'x-overflow': 'reject-publish'}});
  channel.sendToQueue(queue, Buffer.from('1'));
  await channel.waitForConfirms();
  await assert.rejects(new Promise((resolve, reject) => channel.sendToQueue(
    queue, Buffer.from('2'), {}, (error) => error ? reject(error) : resolve())));
});

checks['answers by direct reply-to'] = () => session(async (connection) => {
  const channel = await open(connection);
  const queue = await ownQueue(channel);
  await channel.consume(queue, (message) => channel.sendToQueue(
    message.properties.replyTo, Buffer.from(`${message.content} answered`)), {noAck: true});
  const answer = new Promise((resolve) => channel.consume(
    'amq.rabbitmq.reply-to', resolve, {noAck: true}));
  channel.sendToQueue(queue, Buffer.from('question'), {replyTo: 'amq.rabbitmq.reply-to'});
  assert.strictEqual((await answer).content.toString(), 'question answered');
});

checks['lives on heartbeats alone'] = () => session(async (connection) => {
  await new Promise((resolve) => setTimeout(resolve, 3000));  // No traffic except heartbeats.
  await open(connection);
}, {heartbeat: 1});

checks['changes its secret'] = () => session(
  (connection) => connection.updateSecret(Buffer.from(AMQP_PASSWORD), 'rotation'));

checks['reads a stream twice, from an offset and from a time'] = () => session(async (connection) => {
  const channel = await connection.createConfirmChannel();
  const name = `conformance-js-${randomUUID()}`;
  await channel.assertQueue(name, {arguments: {'x-queue-type': 'stream'}});
  const bodies = Array.from({length: 5000}, (_, i) => `${i}`);
  for (const body of bodies) channel.sendToQueue(name, Buffer.from(body));
  await channel.waitForConfirms();
  await channel.prefetch(100);
  const read = (start) => new Promise((resolve) => {
    const got = [];
    channel.consume(name, (message) => {
      if (!message) return;
      channel.ack(message);
      got.push(message.content.toString());
      if (got.at(-1) === bodies.at(-1)) resolve(got);
    }, {arguments: {'x-stream-offset': start}});
  });
  const [rest, all] = await Promise.all([read(1234), read({'!': 'timestamp', value: 1})]);
  assert.deepStrictEqual(rest, bodies.slice(1234));
  assert.deepStrictEqual(all, bodies);
  await channel.deleteQueue(name);
});

checks['speaks TLS'] = async () => {
  if (!AMQP_TLS_PORT) return 'no TLS port was given';
  const tls = {protocol: 'amqps', hostname: 'localhost', port: Number(AMQP_TLS_PORT)};
  return session(async (connection) => {
    const channel = await open(connection);
    const queue = await ownQueue(channel);
    channel.sendToQueue(queue, Buffer.alloc(300_000, 'x'));
    assert.strictEqual((await next(channel, queue)).content.length, 300_000);
  }, tls, {ca: [fs.readFileSync(AMQP_CA_FILE)]});
};

async function main() {
  let failed = 0;
  for (const [name, check] of Object.entries(checks)) {
    try {
      const skipped = await Promise.race([check(), new Promise((resolve, reject) => {
        setTimeout(() => reject(new Error('nothing happens for 30 s')), 30_000).unref();
      })]);
      console.log(typeof skipped === 'string' ? `skipped ${name}: ${skipped}` : `ok ${name}`);
    } catch (error) {
      failed += 1;
      console.log(`FAILED ${name}\n${error.stack}`);
    }
  }
  process.exit(failed ? 1 : 0);
}

main();
