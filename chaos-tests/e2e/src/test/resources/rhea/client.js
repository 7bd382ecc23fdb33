// What an ordinary program does with rhea, a client of AMQP 1.0: node client.js HOST:PORT OTHER_HOST:PORT QUEUE.
// The queue is there already: rhea cannot open the pair of links that management needs. Prints "ok" at the end.
'use strict';

const assert = require('assert');
const rhea = require('rhea');

const [node, otherNode, queue] = process.argv.slice(2);

const event = (emitter, name) => new Promise((resolve) => emitter.once(name, resolve));

async function connect(to) {
  const [host, port] = to.split(':');
  const connection = rhea.create_container().connect({host, port, username: 'guest', password: 'guest', reconnect: false});
  connection.on('error', (e) => { throw e; });
  await event(connection, 'connection_open');
  return connection;
}

async function publishConsumeAndSettle(connection, other) {
  const sender = connection.open_sender(`/queues/${queue}`);
  await event(sender, 'sendable');
  const accepted = new Promise((resolve) => {
    let count = 0;
    sender.on('accepted', () => { if (++count === 200) resolve(); });
  });
  for (let i = 0; i < 200; i++) {
    sender.send({body: i, message_id: `m${i}`, durable: true, application_properties: {text: 'ä'}});
  }
  await accepted;

  const receiver = other.open_receiver({source: `/queues/${queue}`, autoaccept: false, credit_window: 10});
  const received = [];
  await new Promise((resolve) => {
    receiver.on('message', ({message, delivery}) => {
      if (message.body === 5 && !message.delivery_count) {
        delivery.release({delivery_failed: true});
        return;
      }
      assert.strictEqual(message.application_properties.text, 'ä');
      received.push(message.body);
      delivery.accept();
      if (received.length === 200) resolve();
    });
  });
  assert.deepStrictEqual(received.slice().sort((a, b) => a - b), [...Array(200).keys()]);
  receiver.close();
  await event(receiver, 'receiver_close');
}

async function callAndReply(connection) {
  const answers = connection.open_receiver({source: {dynamic: true}});
  await event(answers, 'receiver_open');
  const address = answers.source.address;
  assert.match(address, /^\/queues\/amq\.dyn-/);
  const anonymous = connection.open_sender({target: {}});
  await event(anonymous, 'sendable');
  anonymous.send({to: address, body: 'hello'});
  assert.strictEqual((await event(answers, 'message')).message.body, 'hello');
}

async function errors(connection) {
  const sender = connection.open_sender(`/queues/${queue}-missing`);
  await event(sender, 'sender_error');
  assert.strictEqual(sender.error.condition, 'amqp:not-found');
}

async function main() {
  const started = Date.now();
  const connection = await connect(node);
  const other = await connect(otherNode);
  await publishConsumeAndSettle(connection, other);
  await callAndReply(connection);
  await errors(connection);
  for (const one of [connection, other]) {
    one.close();
    await event(one, 'connection_close');
  }
  console.log(`rhea: ${Date.now() - started} ms, ok`);
}

main().catch((e) => {
  console.error(e);
  process.exit(1);
});
