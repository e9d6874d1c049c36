// Tests MQTT.js over each transport, and in Chromium. Prints one line for each check.
'use strict';

const assert = require('node:assert');
const fs = require('node:fs');
const path = require('node:path');
const {randomUUID} = require('node:crypto');
const {execSync} = require('node:child_process');
const {on, once} = require('node:events');
const {createServer} = require('node:http');

// npm installs into the build folder, not next to this file.
const mqtt = require(path.join(process.env.NODE_PATH, 'mqtt'));
const {chromium} = require(path.join(process.env.NODE_PATH, 'playwright-core'));

const env = process.env;
const urls = {
  'TCP': env.MQTT_PORT && `mqtt://${env.AMQP_HOST}:${env.MQTT_PORT}`,
  'TLS': env.MQTT_TLS_PORT && `mqtts://localhost:${env.MQTT_TLS_PORT}`,
  'WebSocket': env.WEB_MQTT_PORT && `ws://${env.AMQP_HOST}:${env.WEB_MQTT_PORT}/ws`,
  'WebSocket with TLS': env.WEB_MQTT_TLS_PORT && `wss://localhost:${env.WEB_MQTT_TLS_PORT}/ws`,
};

// The client publishes without waiting, and uses topic aliases in both directions.
async function keepsOrder(url, protocolVersion) {
  const client = await mqtt.connectAsync(url, {
    protocolVersion, username: env.AMQP_USER, password: env.AMQP_PASSWORD, reconnectPeriod: 0,
    ca: env.AMQP_CA_FILE && fs.readFileSync(env.AMQP_CA_FILE),
    autoAssignTopicAlias: true, properties: {topicAliasMaximum: 2},
  });
  const root = randomUUID();
  const messages = on(client, 'message');
  await client.subscribeAsync(`${root}/+`, {qos: 2});
  const sent = Array.from({length: 200}, (_, number) => [`${root}/v${number % 3}.0`, `${number}`]);
  await Promise.all(sent.map(([topic, body], number) => client.publishAsync(topic, body, {qos: 2, retain: number % 7 === 0})));
  for (const wanted of sent) {
    const [topic, body] = (await messages.next()).value;
    assert.deepStrictEqual([topic, body.toString()], wanted);
  }
  await client.endAsync();
}

// Runs in a page. Returns the retained message, and the will of a second client.
async function retainAndDie([url, options, root]) {
  const connect = (more) => mqtt.connectAsync(url, {...options, ...more});
  const device = await connect({will: {topic: `${root}/will`, payload: 'gone', qos: 1}});
  await device.publishAsync(`${root}/state`, 'warm', {qos: 2, retain: true});
  const reader = await connect();
  const bodies = [];
  return new Promise((done) => {
    reader.on('message', (_, body) => bodies.push(body.toString()) === 1 ? device.stream.destroy() : done(bodies));
    reader.subscribe(`${root}/+`, {qos: 1});
  });
}

async function worksInChromium(url, protocolVersion) {
  const browser = await chromium.launch({
    executablePath: env.CHROMIUM || execSync('command -v chromium').toString().trim(),
    args: ['--disable-gpu', '--disable-background-networking'],
  });
  const site = createServer((_, response) => response.end('<!doctype html>')).listen(0, '127.0.0.1');
  try {
    await once(site, 'listening');
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${site.address().port}/`);
    await page.addScriptTag({path: path.join(env.NODE_PATH, 'mqtt/dist/mqtt.min.js')});
    const options = {protocolVersion, username: env.AMQP_USER, password: env.AMQP_PASSWORD, reconnectPeriod: 0};
    assert.deepStrictEqual(await page.evaluate(retainAndDie, [url, options, randomUUID()]), ['warm', 'gone']);
  } finally {
    await browser.close();
    site.close();
  }
}

async function main() {
  let status = 0;
  const checks = [...Object.entries(urls).map(([transport, url]) => [`keeps the order over ${transport}`, url, keepsOrder]),
    ['gets retained messages and wills in Chromium', urls.WebSocket, worksInChromium]];
  for (const [title, url, check] of checks) {
    for (const version of [4, 5]) {
      const name = `${title} with protocol level ${version}`;
      if (!url) {
        console.log(`skipped ${name}: its port is not set`);
        continue;
      }
      const late = new Promise((_, reject) => setTimeout(reject, 180_000, new Error('the time limit is exceeded')));
      await Promise.race([check(url, version), late]).then(() => console.log(`ok ${name}`), (error) => {
        console.log(`FAILED ${name}\n${error.stack}`);
        status = 1;
      });
    }
  }
  process.exit(status);
}

main();
