// The most frequent tasks of a person who looks after queues, counted in steps: clicks, filled fields, keys and page loads. A person begins at the
// overview, logged in, with more queues than one page shows. tasks.spec.js counts the steps of this console. Those of RabbitMQ's management UI:
// node test/tasks.js http://127.0.0.1:15672, while a program has two connections with the name "billing" open.
import { fileURLToPath } from 'node:url'
import { chromium } from '@playwright/test'
import { CHROMIUM } from './chromium.js'

/** Does what a person does, and counts it. */
class Person {
  steps = 0
  constructor(page) {
    this.page = page
  }
  async click(locator) {
    this.steps++
    await locator.click()
  }
  async fill(locator, text) {
    this.steps++
    await locator.fill(text)
  }
  async choose(locator, option) {
    this.steps++
    await locator.selectOption(option)
  }
  async press(key) {
    this.steps++
    await this.page.keyboard.press(key)
  }
}

// ---- this console

const button = (page, name, exact = true) => page.getByRole('button', { name, exact })
const field = (page, name) => page.getByLabel(name, { exact: true })
const open = (me, name) => me.click(me.page.getByRole('navigation').getByRole('link', { name }))

async function find(me, queue) {
  await me.fill(me.page.getByRole('searchbox'), queue)
  await me.press('Enter')
}

const HERE = {
  'See why the messages of a queue do not move': async (me) => {
    await me.click(me.page.getByRole('link', { name: 'tasks.orders', exact: true }))
    await me.page.getByText('No consumer reads the queue. 2 messages wait.').waitFor()
  },
  'Read the messages of a queue': async (me) => {
    await find(me, 'tasks.orders')
    await me.click(me.page.getByRole('link', { name: 'Messages' }))
    await me.page.getByText('first order').waitFor()
  },
  'Publish a message to a queue': async (me) => {
    await find(me, 'tasks.orders')
    await me.fill(field(me.page, 'Body'), 'a test')
    await me.click(button(me.page, 'Publish'))
    await me.page.getByText('Stored', { exact: true }).waitFor()
  },
  'Bind a queue to an exchange': async (me) => {
    await find(me, 'tasks.orders')
    await me.choose(me.page.getByLabel('Exchange'), 'amq.direct')
    await me.fill(field(me.page, 'Routing key'), 'order')
    await me.click(button(me.page, 'Bind'))
    await button(me.page, 'Unbind', false).waitFor()
  },
  'Purge a queue': async (me) => {
    await find(me, 'tasks.orders')
    await me.click(button(me.page, 'Purge …'))
    await me.click(button(me.page, 'Purge 3 messages'))
    await me.page.getByRole('dialog').waitFor({ state: 'detached' })
  },
  'Create a queue': async (me) => {
    await find(me, 'tasks.new')
    await me.click(button(me.page, 'Declare queue tasks.new'))
    await me.page.getByRole('heading', { name: 'tasks.new' }).waitFor()
  },
  'Delete three queues': async (me) => {
    await find(me, 'tasks.old')
    await me.page.getByText('3 of').waitFor()
    await me.click(me.page.getByLabel('Select all queues'))
    await me.click(button(me.page, 'Delete …'))
    await me.click(button(me.page, 'Delete 3 queues'))
    await me.page.getByText('No queues match the filter.').waitFor()
  },
  'Limit the length of many queues': async (me) => {
    await open(me, 'Policies')
    await me.click(button(me.page, 'New policy'))
    await me.fill(field(me.page, 'Name'), 'tasks')
    await me.fill(field(me.page, 'Pattern'), '^tasks')
    await me.fill(field(me.page, 'Settings'), 'max-length = 1000')
    await me.click(button(me.page, 'Save'))
    await me.page.getByRole('cell', { name: '^tasks' }).waitFor()
  },
  'Create a user for an application': async (me) => {
    await open(me, 'Access')
    await me.click(button(me.page, 'New user'))
    await me.fill(field(me.page, 'Name'), 'tasks')
    await me.fill(field(me.page, 'Password'), 'a password')
    await me.click(button(me.page, 'Create with all rights in /'))
    await button(me.page, 'all in / for tasks').waitFor()
  },
  'Close the two connections of an application': async (me) => {
    await open(me, 'Connections')
    const rows = me.page.getByRole('row', { name: 'billing' })
    await me.click(rows.nth(0).getByRole('checkbox'))
    await me.click(rows.nth(1).getByRole('checkbox'))
    await me.click(button(me.page, 'Close …'))
    await me.click(button(me.page, 'Close 2 connections'))
    await me.page.getByText('2 connections are closed.').waitFor()
    await rows.first().waitFor({ state: 'detached' })
  },
}

// ---- RabbitMQ's management UI, whose sections are closed at first

const tab = (me, name) => me.click(me.page.locator('#tabs').getByRole('link', { name, exact: true }))

/** Opens a section, unless it is open: the browser remembers that. */
async function section(me, name) {
  const title = me.page.locator('h2', { hasText: name })
  await title.waitFor()
  if (!(await title.locator('xpath=following-sibling::*[1]').isVisible())) {
    await me.click(title)
  }
}

const submit = (me, name) => me.click(me.page.locator(`input[type=submit][value="${name}"]:visible`))
const named = (me, form, name) => me.page.locator(`form[action="#/${form}"] [name=${name}]:visible`)

async function findThere(me, queue) {
  await tab(me, 'Queues and Streams')
  await me.fill(me.page.locator('#queues-name'), queue)
  await me.press('Enter')
  await me.click(me.page.getByRole('link', { name: queue, exact: true }))
}

const THERE = {
  'See why the messages of a queue do not move': async (me) => {
    await tab(me, 'Queues and Streams')
    await me.click(me.page.locator('[sort=messages_ready]'))
    await me.click(me.page.locator('[sort=messages_ready]'))
    await me.click(me.page.getByRole('link', { name: 'tasks.orders', exact: true }))
    await section(me, 'Consumers')
    await me.page.getByText('... no consumers ...').waitFor()
  },
  'Read the messages of a queue': async (me) => {
    await findThere(me, 'tasks.orders')
    await section(me, 'Get messages')
    await me.fill(named(me, 'queues/get', 'count'), '100')
    await submit(me, 'Get Message(s)')
    await me.page.getByText('first order').waitFor()
  },
  'Publish a message to a queue': async (me) => {
    await findThere(me, 'tasks.orders')
    await section(me, 'Publish message')
    await me.fill(named(me, 'exchanges/publish', 'payload'), 'a test')
    await submit(me, 'Publish message')
    await me.page.getByText('Message published.').waitFor()
  },
  'Bind a queue to an exchange': async (me) => {
    await findThere(me, 'tasks.orders')
    await section(me, 'Bindings')
    await me.fill(named(me, 'bindings', 'source'), 'amq.direct')
    await me.fill(named(me, 'bindings', 'routing_key'), 'order')
    await submit(me, 'Bind')
    await me.page.locator('input[type=submit][value=Unbind]').waitFor({ state: 'attached' })
  },
  'Purge a queue': async (me) => {
    await findThere(me, 'tasks.orders')
    await section(me, 'Purge')
    await submit(me, 'Purge Messages')
    await me.page.getByText('Queue purged').waitFor()
  },
  'Create a queue': async (me) => {
    await tab(me, 'Queues and Streams')
    await section(me, 'Add a new queue')
    await me.fill(named(me, 'queues', 'name'), 'tasks.new')
    await Promise.all([me.page.waitForResponse((reply) => reply.request().method() === 'PUT' && reply.ok()), submit(me, 'Add queue')])
  },
  'Delete three queues': async (me) => {
    for (const queue of ['tasks.old.1', 'tasks.old.2', 'tasks.old.3']) {
      await findThere(me, queue)
      await section(me, 'Delete')
      await submit(me, 'Delete Queue')
      await me.page.getByRole('heading', { name: 'Queues', exact: true }).waitFor()
    }
  },
  'Limit the length of many queues': async (me) => {
    await tab(me, 'Admin')
    await me.click(me.page.getByRole('link', { name: 'Policies' }))
    await section(me, 'Add / update a policy')
    await me.fill(named(me, 'policies', 'name'), 'tasks')
    await me.fill(named(me, 'policies', 'pattern'), '^tasks')
    await me.click(me.page.locator('[field=definition][key=max-length]').first())
    await me.fill(me.page.locator('#definition input[type=text]').nth(1), '1000')
    await submit(me, 'Add / update policy')
    await me.page.getByRole('link', { name: 'tasks' }).waitFor()
  },
  'Create a user for an application': async (me) => {
    await tab(me, 'Admin')
    await section(me, 'Add a user')
    await me.fill(named(me, 'users-add', 'username'), 'tasks')
    await me.fill(named(me, 'users-add', 'password'), 'a password')
    await me.fill(named(me, 'users-add', 'password_confirm'), 'a password')
    await submit(me, 'Add user')
    await me.click(me.page.getByRole('link', { name: 'tasks', exact: true }))
    await submit(me, 'Set permission')
    await me.page.locator('input[type=submit][value=Clear]').waitFor()
  },
  'Close the two connections of an application': async (me) => {
    for (let left = 2; left > 0; left--) {
      await tab(me, 'Connections')
      await me.click(me.page.locator('tr', { hasText: 'billing' }).getByRole('link').first())
      await section(me, 'Close this connection')
      await submit(me, 'Force Close')
      await me.page.getByRole('heading', { name: 'Connections', exact: true }).waitFor()
    }
  },
}

/**
 * What the tasks begin with.
 *
 * @param others more queues
 */
async function prepare(page, headers, others) {
  await page.evaluate(async ([headers, others]) => {
    const send = (method, path, body = {}) => fetch('/api/' + path, { method, headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify(body) })
    const names = Array.from({ length: others }, (_, i) => `full.${100 + i}`)
    for (const name of [...names, 'tasks.orders', 'tasks.old.1', 'tasks.old.2', 'tasks.old.3']) {
      await send('PUT', `queues/%2F/${name}`, { durable: true })
    }
    for (const payload of ['first order', 'second order']) {
      await send('POST', 'exchanges/%2F/amq.default/publish', { routing_key: 'tasks.orders', payload, payload_encoding: 'string', properties: {} })
    }
  }, [headers, others])
}

async function clean(page, headers) {
  await page.evaluate(async (headers) => {
    const remove = (path) => fetch('/api/' + path, { method: 'DELETE', headers })
    await Promise.all(['tasks.orders', 'tasks.new'].map((name) => remove(`queues/%2F/${name}`)))
    await remove('policies/%2F/tasks')
    await remove('users/tasks')
  }, headers)
}

/** The steps of each task. */
async function count(page, tasks, headers, home, others) {
  await clean(page, headers) // of an earlier run
  await prepare(page, headers, others)
  const steps = {}
  for (const [name, run] of Object.entries(tasks)) {
    await page.goto(home)
    await page.reload()
    const me = new Person(page)
    const confirm = (dialog) => {
      me.steps++
      dialog.accept()
    }
    page.on('dialog', confirm)
    await run(me)
    page.off('dialog', confirm)
    steps[name] = me.steps
  }
  await clean(page, headers)
  return steps
}

export const countHere = (page, address) => count(page, HERE, { 'X-Quorate-Console': '1' }, address + '/#/overview', 0)

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const browser = await chromium.launch(CHROMIUM)
  const page = await browser.newPage()
  page.setDefaultTimeout(20_000)
  await page.goto(process.argv[2])
  await page.locator('[name=username]').fill('guest')
  await page.locator('[name=password]').fill('guest')
  await page.keyboard.press('Enter')
  await page.locator('#tabs').waitFor()
  const headers = { Authorization: 'Basic ' + btoa('guest:guest') }
  try {
    console.log(await count(page, THERE, headers, process.argv[2] + '/#/', 110))
  } catch (failure) {
    await page.screenshot({ path: 'failure.png' })
    throw failure
  }
  await browser.close()
}
