// Publishes and consumes with rhea until a message has gone through another node than the first: node recovery.js FILE QUEUE HOST:PORT OTHER_HOST:PORT.
// Makes FILE when it is at work, and prints "ok" at the end.
'use strict';

const fs = require('fs');
const rhea = require('rhea');

const [file, queue, ...nodes] = process.argv.slice(2);
let attempts = 0;
let isLost = false;

const connection = rhea.create_container().connect({
  username: 'guest',
  password: 'guest',
  max_reconnect_delay: 500,
  connection_details: () => {
    const [host, port] = nodes[attempts++ % nodes.length].split(':');
    return {host, port};
  },
});
const sender = connection.open_sender(`/queues/${queue}`);
connection.open_receiver(`/queues/${queue}`);

const timer = setInterval(() => {
  if (sender.sendable()) sender.send({body: isLost ? 'after' : 'before'});
}, 200);

connection.on('disconnected', () => { isLost = true; });
connection.on('message', ({message}) => {
  fs.writeFileSync(file, '');
  if (message.body === 'after') {
    clearInterval(timer);
    connection.close();
    console.log('ok');
  }
});
