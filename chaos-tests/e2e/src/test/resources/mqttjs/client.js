// What an ordinary program does with MQTT.js, also while its node is killed: node client.js FILE HOST:PORT OTHER_HOST:PORT. Makes FILE when it is at
// work, and prints "ok" when messages have gone through the other node, each once. It reaches that node by a WebSocket.
'use strict';

const assert = require('node:assert');
const fs = require('node:fs');
const mqtt = require('mqtt');

const [file, ...nodes] = process.argv.slice(2);
const servers = nodes.map((node, i) => {
  const [host, port] = node.split(':');
  return {host, port: Number(port), protocol: i === 0 ? 'mqtt' : 'ws'};
});
const pause = (time) => new Promise((resolve) => setTimeout(resolve, time));

async function main() {
  const client = await mqtt.connectAsync({
    servers,
    username: 'guest',
    password: 'guest',
    clientId: 'mqttjs',
    protocolVersion: 5,
    clean: false,
    properties: {sessionExpiryInterval: 60},
    keepalive: 5,
    reconnectPeriod: 300,
  });
  const received = [];
  client.on('message', (topic, payload, packet) => {
    received.push(topic === 'mqttjs/number' ? Number(payload) : `${payload} ${packet.qos} ${packet.retain}`);
  });
  await client.publishAsync('mqttjs/kept', 'kept', {qos: 1, retain: true});
  await client.subscribeAsync('mqttjs/#', {qos: 2});
  while (received.length < 1) await pause(20);
  for (const qos of [0, 1, 2]) await client.publishAsync('mqttjs/text', 'hello', {qos});
  while (received.length < 4) await pause(20);
  assert.deepStrictEqual(received.splice(0), ['kept 1 true', 'hello 0 false', 'hello 1 false', 'hello 2 false']);

  let left = Infinity;
  client.on('close', () => { left = 20; });
  fs.writeFileSync(file, '');
  let number = 0;
  for (; left > 0; left--) await client.publishAsync('mqttjs/number', String(number++), {qos: 2});
  while (received.length < number) await pause(20);
  await client.publishAsync('mqttjs/kept', '', {qos: 1, retain: true});
  assert.deepStrictEqual(received.slice(0, number), [...Array(number).keys()]);
  await client.unsubscribeAsync('mqttjs/#');
  await client.endAsync();
  console.log(`MQTT.js: ${number} messages, ok`);
}

setTimeout(() => { console.error('failed: not done within 50 s'); process.exit(1); }, 50000).unref();
main().catch((error) => { console.error(error); process.exit(1); });
