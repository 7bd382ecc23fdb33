// Uses rabbitmq-stream-js-client: node client.js HOST PORT NAME [FILE]. Prints "ok" at the end.
// With FILE it makes that file when it is at work, and goes on until it has restarted its connections.
'use strict';

const assert = require('assert');
const fs = require('fs');
const {connect, Offset} = require('rabbitmq-stream-js-client');

const [hostname, port, stream, file] = process.argv.slice(2);
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const numbers = (count) => Array.from({length: count}, (_, i) => `${i}`);

async function until(condition) {
  while (!condition()) await pause(20);
}

async function useFeatures(client) {
  const publisher = await client.declarePublisher({stream, publisherRef: 'writer'}, (message) => message.content.toString());
  let confirmed = 0;
  publisher.on('publish_confirm', (error, ids) => { assert.ok(!error); confirmed += ids.length; });
  for (const body of numbers(100)) await publisher.send(Buffer.from(body));
  await until(() => confirmed === 100);
  assert.strictEqual(await publisher.getLastPublishingId(), 100n);

  const received = [];
  const consumer = await client.declareConsumer(
    {stream, offset: Offset.first(), consumerRef: 'reader', singleActive: true}, (message) => { received.push(message.content.toString()); });
  await until(() => received.length >= 100);
  assert.deepStrictEqual(received, numbers(100));
  await consumer.storeOffset(42n);
  assert.strictEqual(await consumer.queryOffset(), 42n);

  const filtered = [];
  const filter = {values: ['7'], matchUnfiltered: false, postFilterFunc: (message) => message.content.toString() === '7'};
  await client.declareConsumer({stream, offset: Offset.first(), filter}, (message) => { filtered.push(message.offset); });
  await until(() => filtered.length > 0);
  assert.deepStrictEqual(filtered, [7n]);

  const superStream = `${stream}-super`;
  await client.createSuperStream({streamName: superStream}, undefined, 3);
  const all = new Set();
  await client.declareSuperStreamConsumer({superStream, offset: Offset.first()}, (message) => { all.add(message.content.toString()); });
  const router = await client.declareSuperStreamPublisher({superStream}, (content) => content);
  for (const body of numbers(30)) await router.send(Buffer.from(body), {});
  await until(() => all.size === 30);
}

// The library leaves recovery to its user: restart(), then send all again, which the stream takes once.
async function surviveKill(client) {
  let isLost = false;
  const connectionClosedListener = () => { isLost = true; };
  const publisher = await client.declarePublisher({stream, publisherRef: 'writer', connectionClosedListener});
  const received = [];
  await client.declareConsumer({stream, offset: Offset.first(), connectionClosedListener}, (message) => {
    received[Number(message.offset)] = message.content.toString();
  });
  let next = 0;
  for (let left = Infinity; left > 0; left--) {
    if (isLost) {
      await client.restart();
      isLost = false;
      left = next + 20;
      next = 0;
    }
    await publisher.basicSend(BigInt(next + 1), Buffer.from(`${next++}`)).catch(connectionClosedListener);
    await pause(left === Infinity ? 100 : 5);
    if (received.length >= 5) fs.writeFileSync(file, '');
  }
  await until(() => received.length >= next);
  assert.deepStrictEqual(received, numbers(received.length));
}

async function main() {
  const client = await connect({hostname, port: Number(port), username: 'guest', password: 'guest', vhost: '/', heartbeat: 60});
  await client.createStream({stream, arguments: {'max-age': '1D'}});
  await (file ? surviveKill(client) : useFeatures(client));
  await client.close();
}

main().then(() => { console.log('ok'); process.exit(0); }, (error) => { console.error(error); process.exit(1); });
