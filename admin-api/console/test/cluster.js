// The three nodes that ConsoleIT has started for this file of tests.
import { execFile } from 'node:child_process'

async function ask(path) {
  const reply = await fetch(`${process.env.CLUSTER_REMOTE}/${path}`, { method: 'POST' })
  const text = await reply.text()
  if (!reply.ok) {
    throw new Error(`${path}: ${text}`)
  }
  return JSON.parse(text)
}

/** The node whose console the tests use, unless they open another one. */
export const HOME = 2

export const cluster = {
  /** Its addresses `api`, `amqp` (without a virtual host) and `admin`, and the paths of its operator `key` and of the command `quorate`. */
  node: (node) => ask(`node/${node}`),
  kill: (node) => ask(`kill/${node}`),
  /** The node keeps its sockets open, and does not reply. */
  freeze: (node) => ask(`freeze/${node}`),
  thaw: (node) => ask(`thaw/${node}`),
  /** Starts a further node, and returns its number. */
  join: () => ask('join'),
  /** Tells the harness that the cluster has removed this node. */
  forget: (node) => ask(`forget/${node}`),
  /** Starts a RabbitMQ, once for a file of tests, and returns its addresses `api` and `amqp`. */
  rabbitMq: () => ask('rabbitmq'),
  /** Thaws and starts all nodes, and returns when they are ready. */
  heal: () => ask('heal'),

  /** Calls the HTTP API as guest, and returns the JSON of the reply. A body that is a text is sent as it is. */
  async api(method, path, body, node = HOME) {
    const reply = await fetch(`${(await this.node(node)).api}/api/${path}`, {
      method,
      headers: { Authorization: 'Basic ' + btoa('guest:guest'), 'Content-Type': 'application/json' },
      body: typeof body === 'object' ? JSON.stringify(body) : body,
    })
    const text = await reply.text()
    if (!reply.ok) {
      throw new Error(`${method} ${path}: ${reply.status} ${text}`)
    }
    return text ? JSON.parse(text) : undefined
  },

  /** Runs the command line, and returns its `code`, `out` and `err`. */
  async quorate(...words) {
    const { quorate, admin } = await this.node(HOME)
    return new Promise((resolve) => execFile(quorate, ['--endpoint', admin, ...words], (error, out, err) => resolve({ code: error?.code ?? 0, out, err })))
  },
}
