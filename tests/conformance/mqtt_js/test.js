// Tests MQTT.js over each transport. Prints one line for each check.
'use strict';

const assert = require('node:assert');
const fs = require('node:fs');
const path = require('node:path');
const {randomUUID} = require('node:crypto');
const {on} = require('node:events');

// npm installs into the build folder, not next to this file.
const mqtt = require(path.join(process.env.NODE_PATH, 'mqtt'));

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

async function main() {
  let status = 0;
  for (const [transport, url] of Object.entries(urls)) {
    for (const version of [4, 5]) {
      const name = `keeps the order with protocol level ${version} over ${transport}`;
      if (!url) {
        console.log(`skipped ${name}: its port is not set`);
        continue;
      }
      const late = new Promise((_, reject) => setTimeout(reject, 60_000, new Error('the time limit is exceeded')));
      await Promise.race([keepsOrder(url, version), late]).then(() => console.log(`ok ${name}`), (error) => {
        console.log(`FAILED ${name}\n${error.stack}`);
        status = 1;
      });
    }
  }
  process.exit(status);
}

main();
