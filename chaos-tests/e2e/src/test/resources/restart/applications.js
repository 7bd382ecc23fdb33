// Applications that reconnect: node applications.js DIRECTORY HOST PORT LIBRARIES. See RollingRestartProof for the files in DIRECTORY.
// Each function subscribes, and returns a function that sends a word to that subscription.
'use strict';

const fs = require('node:fs');
const { createRequire } = require('node:module');

const [directory, host, portText, libraries] = process.argv.slice(2);
const port = Number(portText);
const url = `amqp://guest:guest@${host}:${port}`;
const login = { username: 'guest', password: 'guest' };
const DELAY_MS = 300;
const load = (client, name) => createRequire(`${libraries}/${client}/`)(name);
const pause = () => new Promise((resolve) => setTimeout(resolve, DELAY_MS));

const applications = {
  async amqplib(queue, heard, log) {
    let channel;
    const setup = async (model) => {
      channel = (await model.createChannel()).on('error', log);
      await channel.consume(queue, (message) => heard(message.content), { noAck: true });
    };
    (await load('amqplib', 'amqplib').connect(url, { recovery: { maxDelay: DELAY_MS, setup } })).on('error', log);
    return (word) => channel.sendToQueue(queue, Buffer.from(word));
  },

  async rascal(queue, heard, log) {
    const { BrokerAsPromised, withDefaultConfig } = load('rascal', 'rascal');
    const retry = { min: DELAY_MS, max: DELAY_MS };
    const vhost = { connection: { url, retry }, queues: [queue], publications: { words: { queue } }, subscriptions: { words: { queue, retry } } };
    const broker = (await BrokerAsPromised.create(withDefaultConfig({ vhosts: { '/': vhost } }))).on('error', log);
    (await broker.subscribe('words')).on('error', log).on('message', (message, word, ack) => { heard(word); ack(); });
    return async (word) => (await broker.publish('words', word)).on('error', log);
  },

  async cloudamqp(name, heard) {
    const { AMQPSession } = load('cloudamqp', '@cloudamqp/amqp-client');
    const session = await AMQPSession.connect(url, { logger: null, reconnectInterval: DELAY_MS, maxReconnectInterval: DELAY_MS });
    const queue = await session.queue(name, { durable: true });
    await queue.subscribe({ noAck: true }, (message) => heard(message.bodyString()));
    return (word) => queue.publish(word);
  },

  rhea(queue, heard, log) {
    const connection = load('rhea', 'rhea').create_container().connect({ host, port, ...login, max_reconnect_delay: DELAY_MS });
    connection.on('disconnected', ({ error }) => log(error)).on('message', ({ message }) => heard(message.body));
    connection.open_receiver(`/queues/${queue}`);
    const sender = connection.open_sender(`/queues/${queue}`);
    return (body) => sender.sendable() && sender.send({ body });
  },

  async mqttjs(topic, heard, log) {
    const client = await load('mqttjs', 'mqtt').connectAsync({ host, port, ...login, protocolVersion: 5, reconnectPeriod: DELAY_MS });
    await client.on('error', log).on('message', (from, word) => heard(word)).subscribeAsync(topic, { qos: 1 });
    return (word) => client.connected && client.publishAsync(topic, word, { qos: 1 });
  },

  stompjs(topic, heard) {
    const { Client } = load('stompjs', '@stomp/stompjs');
    const Socket = load('mqttjs', 'ws');
    const destination = `/topic/${topic}`;
    const client = new Client({
      webSocketFactory: () => new Socket(`ws://${host}:${port}/ws`, 'v12.stomp'),
      reconnectDelay: DELAY_MS,
      onConnect: () => client.subscribe(destination, (message) => heard(message.body)),
    });
    client.activate();
    return (body) => client.publish({ destination, body });
  },

  // The library reports a lost connection, and leaves the rest to its user.
  'stream-js'(stream, heard) {
    const { connect, Offset } = load('stream-js', 'rabbitmq-stream-js-client');
    let current = { isLost: true };
    return async (word) => {
      if (current.isLost) {
        const next = (current = {});
        const connectionClosedListener = () => { next.isLost = true; };
        try {
          const client = await connect({ hostname: host, port, ...login, vhost: '/', listeners: { connection_closed: connectionClosedListener } });
          await client.declareConsumer({ stream, offset: Offset.next(), connectionClosedListener }, (message) => heard(message.content));
          next.publisher = await client.declarePublisher({ stream, connectionClosedListener });
        } catch (error) {
          next.isLost = true;
          throw error;
        }
      }
      await current.publisher?.send(Buffer.from(word));
    };
  },
};

async function repeat(send, log) {
  for (let word; (word = fs.readFileSync(`${directory}/word`, 'utf8')) !== 'end'; await pause()) {
    Promise.resolve(word).then(send).catch(log);
  }
}

// Loading a library blocks the process, which must not use up the time that another one has for its first login.
async function main() {
  const running = [];
  for (const [name, start] of Object.entries(applications)) {
    const log = (error) => console.log(`${name}: ${error}`);
    const send = await start(`restart-${name}`, (word) => fs.writeFileSync(`${directory}/${name}.${word}`, ''), log);
    running.push(repeat(send, log));
  }
  await Promise.all(running);
}

// Some libraries reject promises of their own when a socket closes under a write.
process.on('unhandledRejection', (error) => console.log(`unhandled: ${error}`));
main().then(() => process.exit(0), (error) => { console.error(error); process.exit(1); });
