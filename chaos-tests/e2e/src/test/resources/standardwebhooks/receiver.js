// An HTTPS receiver that verifies each request and fails at random.
// Arguments: port, secret, number of messages. It ends when it has taken each message.
const fs = require("node:fs");
const https = require("node:https");
const { Webhook } = require("standardwebhooks");

const [port, secret, count] = process.argv.slice(2);
const webhook = new Webhook(secret);
const ids = new Map();
const taken = new Set();

function fail(reason) {
  console.error(reason);
  process.exit(1);
}

function answer(request, response, body) {
  const { number } = webhook.verify(body, request.headers);
  const id = request.headers["webhook-id"];
  if ((ids.get(number) ?? id) !== id) fail(`message ${number} came with two ids`);
  ids.set(number, id);
  const dice = Math.random();
  if (dice < 0.05) return request.socket.destroy();
  if (dice < 0.2) return response.writeHead(500).end("not now");
  taken.add(id);
  response.end();
  if (taken.size === Number(count)) {
    console.log(`took ${ids.size} messages`);
    process.exit(0);
  }
}

const keys = { key: fs.readFileSync(process.env.KEY), cert: fs.readFileSync(process.env.CERTIFICATE) };
https
  .createServer(keys, (request, response) => {
    const parts = [];
    request.on("data", (part) => parts.push(part));
    request.on("end", () => answer(request, response, Buffer.concat(parts).toString()));
  })
  .listen(Number(port), "127.0.0.1");
