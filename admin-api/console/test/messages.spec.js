// The messages of a queue: reading, searching, publishing and repairs.
import { readFileSync } from 'node:fs'
import { amend, api, button, cluster, expect, logIn, row, test } from './fixtures.js'

const inPath = encodeURIComponent
const bodies = (page) => page.locator('summary code')
const text = (page, exact) => page.getByText(exact, { exact: true })
const select = (page, position) => page.getByLabel(`Select message ${position}`, { exact: true }).check()
const search = (page, wanted) => page.getByRole('searchbox').fill(wanted)

async function fill(channel, queue, contents, options) {
  await channel.assertQueue(queue, options)
  contents.forEach((body) => channel.sendToQueue(queue, Buffer.from(body)))
  await channel.waitForConfirms()
}

/** The reply as a text, because JavaScript would round its numbers. */
async function exactly(path) {
  const reply = await fetch(`${(await cluster.node(1)).api}/api/${path}`, { headers: { Authorization: 'Basic ' + btoa('guest:guest') } })
  return reply.text()
}

test('numbers in headers keep their digits, and a double click publishes once', async ({ page, open }) => {
  await api('PUT', 'queues/%2F/digits', { durable: true })
  await open('queues/%2F/digits')
  await page.getByLabel('Headers').fill('{"order_id": 1234567890123456789, "factor": 1.0}')
  // the node replies between the two clicks
  await button(page, 'Publish').hover()
  for (const clickCount of [1, 2]) {
    await page.mouse.down({ clickCount })
    await page.mouse.up({ clickCount })
    await expect(text(page, 'Stored')).toBeVisible()
    await button(page, 'Publish').hover()
  }
  const stored = await exactly('quorate/v1/queues/%2F/digits/messages')
  expect(JSON.parse(stored).messages).toHaveLength(1)
  expect(stored).toMatch(/"order_id":1234567890123456789[,}]/)
  expect(stored).toMatch(/"factor":1\.0[,}]/)

  await open('queues/%2F/digits/messages')
  await search(page, '1234567890123456789')
  await expect(text(page, '1 match in 1 message')).toBeVisible()
  await page.locator('summary').click()
  await expect(page.getByText('"order_id":1234567890123456789')).toContainText('"factor":1.0')
})

test('a header of 19 digits from a client is shown and found', async ({ page, open, connect }) => {
  const channel = await connect()
  await channel.assertQueue('ids')
  // JavaScript would round both to the same number.
  for (const id of [1234567890123456789n, 1234567890123456790n]) {
    channel.sendToQueue('ids', Buffer.from('order'), { headers: { order_id: { '!': 'int64', value: id } } })
  }
  await channel.waitForConfirms()
  await open('queues/%2F/ids/messages')
  await search(page, '1234567890123456789')
  await expect(text(page, '1 match in 2 messages')).toBeVisible()
  await page.locator('summary').click()
  await expect(page.getByText('"order_id":1234567890123456789')).toBeVisible()
})

test('a trial repeats no search, and a repeated search can be stopped', async ({ page, open, connect }) => {
  await fill(await connect(), 'haystack', ['{"needle": 1}', ...Array(1200).fill('hay')])
  await page.clock.install()
  await open('queues/%2F/haystack/messages')
  await search(page, 'needle')
  await expect(text(page, '1 match in 1,201 messages')).toBeVisible()
  let searches = 0
  let release
  const held = new Promise((resolve) => (release = resolve))
  await page.route(/messages\?.*search=needle/, async (route) => {
    searches++
    await (route.request().url().includes('position=') && held)
    await route.continue()
  })

  await page.locator('summary').click()
  await button(page, 'Transform').click()
  await page.getByLabel('Steps').fill('set body.from = routing_key')
  await button(page, 'Try').click()
  await expect(page.getByText('"from": "haystack"')).toBeVisible()
  await page.clock.runFor(2000)
  await page.evaluate(() => fetch('/api/auth')) // a search would have begun before this reply
  expect(searches).toBe(0)

  await button(page, 'Read again').click()
  await button(page, 'Stop').click()
  release()
  await expect(text(page, '1 match in the first 1,000 of 1,201 messages')).toBeVisible()
  await expect(button(page, 'Stop')).toHaveCount(0)
})

test('the reply of a node that cannot search has no matches', async ({ page, open, connect }) => {
  await fill(await connect(), 'unsearched', ['needle'])
  await amend(page, /messages\?.*search=needle/, ({ messages }) => ({ messages }))
  await open('queues/%2F/unsearched/messages')
  await search(page, 'needle')
  await expect(page.getByRole('alert')).toContainText('cannot search')
  await expect(bodies(page)).toHaveCount(0)
})

test('numbers in arguments keep their digits', async ({ page, open }) => {
  await open('queues')
  await button(page, 'New queue').first().click()
  await page.getByLabel('Name', { exact: true }).fill('exact')
  await page.getByLabel('Arguments').fill('owner = 1234567890123456789\nfactor = 1.0')
  await page.getByLabel('Name', { exact: true }).press('Enter')
  await expect(text(page, 'owner = 1234567890123456789')).toBeVisible()
  await expect(text(page, 'factor = 1.0')).toBeVisible()
  expect(await exactly('queues/%2F/exact?columns=arguments.owner,arguments.factor')).toBe('{"arguments":{"owner":1234567890123456789,"factor":1.0}}')
})

test('a large body is searched and saved whole', async ({ page, open, connect }) => {
  const large = 'ä'.repeat(277 * 1024) + 'Needle'
  await fill(await connect(), 'large', ['hay', large, large.slice(0, -1), large.slice(0, -2), Buffer.from('\xff\x00NEEDLE', 'latin1')])
  await open('queues/%2F/large/messages')
  await search(page, 'needle')
  await expect(text(page, '2 matches in 5 messages')).toBeVisible()
  await page.locator('summary').first().click()
  await expect(text(page, 'the first 64 KiB of 554 KiB')).toBeVisible()
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Save').click()])
  expect(readFileSync(await file.path()).equals(Buffer.from(large))).toBe(true)
  await search(page, 'thread')
  await expect(text(page, 'No message has this text.')).toBeVisible()
})

test('a purge and its undo change the list that is open', async ({ page, open, connect }) => {
  await fill(await connect(), 'purged', Array(50).fill('x'))
  await open('queues/%2F/purged/messages')
  await page.locator('summary').first().click() // now only a change makes the page read the list again
  await expect(page.getByText('as of')).toBeVisible()
  await button(page, 'Purge …').click()
  await button(page, 'Purge 50 messages').click()
  await expect(text(page, 'The queue is empty.')).toBeVisible()
  await expect(bodies(page)).toHaveCount(0)
  await button(page, 'Undo').click()
  await expect(bodies(page)).toHaveCount(50)
})

test('messages are read, transformed and followed without a delivery', async ({ page, open, connect, check }) => {
  const channel = await connect({ name: 'billing' })
  await fill(channel, 'orders', ['{"order": 1}', '{"order": 2}'])
  await open('queues/%2F/orders/messages')
  await search(page, '"ORDER": 2')
  await expect(text(page, '1 match in 2 messages')).toBeVisible()
  await page.locator('summary').click()
  await button(page, 'hex').click()
  await expect(page.getByText('7b 22 6f 72')).toBeVisible()
  await button(page, 'Transform').click()
  await page.getByLabel('Steps').fill('set body.from = missing')
  await button(page, 'Try').click()
  await expect(page.getByText("undeclared reference to 'missing'")).toBeVisible()
  await page.getByLabel('Steps').fill('set body.from = routing_key\nset headers.order = body.order')
  await button(page, 'Try').click()
  await expect(page.getByText('"from": "orders"')).toBeVisible()
  await expect(text(page, '{"order":2}')).toBeVisible()
  await check('messages')
  expect(await api('GET', 'queues/%2F/orders')).toMatchObject({ messages_ready: 2, messages_unacknowledged: 0, message_stats: { deliver_get: 0 } })

  await search(page, 'order')
  await page.getByLabel('Live').check()
  await expect(bodies(page)).toHaveText(['{"order": 2}', '{"order": 1}'])
  await fill(channel, 'orders', ['{"order": 3}'])
  await channel.get('orders', { noAck: true })
  await expect(text(page, '2 matches in 2 messages, 1 gone')).toBeVisible()
  await expect(page.locator('summary', { hasText: '{"order": 1}' })).toContainText('gone')

  await channel.consume('orders', () => {})
  await page.locator('summary', { hasText: 'unacked' }).first().click()
  await expect(page.getByRole('link', { name: 'billing' })).toBeVisible()
})

test('a stream is read from an offset', async ({ page, open, connect, check }) => {
  await fill(await connect(), 'log', ['zero', 'one', 'two'], { arguments: { 'x-queue-type': 'stream' } })
  await open('queues/%2F/log/messages')
  await expect(bodies(page)).toHaveCount(3)
  await page.getByLabel('Begin at').fill('2')
  await expect(bodies(page)).toHaveText(['two'])
  await check('stream-messages')
  await page.getByLabel('Begin at').fill('soon')
  await expect(page.getByText('an age such as 10m')).toBeVisible()
  await page.getByLabel('Begin at').fill('')
  await search(page, 'ONE')
  await expect(bodies(page)).toHaveText(['one'])
})

test('dead letters are paged, retried, moved and deleted, and names stay text', async ({ page, open, connect, check }) => {
  const parked = '<b>parked\u202e\u0007txt'
  const channel = await connect()
  await fill(channel, 'dead', [])
  await fill(channel, parked, ['<i>pay\u202e001'])
  await fill(channel, 'dying', Array(51).fill('x'), { deadLetterExchange: '', deadLetterRoutingKey: 'dead' })
  await api('POST', 'queues/%2F/dying/get', { count: 51, ackmode: 'reject_requeue_false' })
  await open('queues/%2F/dead/messages')
  await expect(text(page, 'the first 50 of 51 messages')).toBeVisible()
  await button(page, 'Next').click()
  await expect(bodies(page)).toHaveCount(1)
  await button(page, 'Previous').click()
  await expect(bodies(page)).toHaveCount(50)
  await page.locator('summary').first().click()
  await expect(page.getByText('dying: rejected, ')).toBeVisible()

  await select(page, 1)
  await select(page, 2)
  await check('repair-selection')
  await button(page, 'Retry the selected messages …').click()
  await expect(text(page, '2 messages to dying')).toBeVisible()
  await button(page, 'Retry 2 messages').click()
  await expect(text(page, '2 messages retried.')).toBeVisible()
  await button(page, 'Close').click()
  await expect(bodies(page)).toHaveCount(49)
  await expect.poll(async () => (await api('GET', 'queues/%2F/dying')).messages).toBe(2)

  await select(page, 3)
  await select(page, 4)
  await button(page, 'Move the selected messages …').click()
  await page.getByLabel('To the queue').fill('missing')
  await button(page, 'Move 2 messages').click()
  await expect(page.getByText("no queue 'missing'")).toBeVisible()
  await page.getByLabel('To the queue').fill(parked)
  await api('POST', 'quorate/v1/queues/%2F/dead/messages/delete', { positions: [4] })
  await button(page, 'Move 2 messages').click()
  await expect(text(page, String.raw`1 message to <b>parked\u202e\u0007txt`)).toBeVisible()
  await expect(text(page, 'Skipped the message at position 4: it is not in the queue')).toBeVisible()
  await check('repair-result')
  await button(page, 'Close').click()

  await select(page, 5)
  await button(page, 'Select the whole queue').click()
  await button(page, 'Delete the selected messages …').click()
  await expect(button(page, 'Cancel')).toBeFocused()
  await button(page, 'Delete 47 messages').click()
  await button(page, 'Close').click()
  await expect(button(page, 'Undo')).toBeVisible()
  await expect(text(page, 'The queue is empty.')).toBeVisible()
  await check('messages-empty')

  await open(`queues/%2F/${inPath(parked)}/messages`)
  await expect(bodies(page)).toHaveText([String.raw`<i>pay\u202e001`, 'x'])
})

test('a header chooses the messages that are listed, and those that are deleted', async ({ page, open, connect }) => {
  const channel = await connect()
  await channel.assertQueue('mixed')
  for (let i = 0; i < 120; i++) {
    channel.sendToQueue('mixed', Buffer.from(`job ${i}`), { headers: { customer: i % 2 ? 'a&b' : 'other' } })
  }
  await channel.waitForConfirms()
  await open('queues/%2F/mixed/messages')
  await page.getByLabel('Choose messages').selectOption('header')
  await page.getByLabel('Name of the header').fill('customer')
  await page.getByLabel('Value of the header').fill('a&b')
  await expect(bodies(page).first()).toHaveText('job 1')
  await select(page, 2)
  await button(page, 'Select all with this header').click()
  const plan = page.waitForRequest(/messages\/delete/)
  await button(page, 'Delete the selected messages …').click()
  // a node of release 0.4.0 would obey "all"
  expect((await plan).postDataJSON()).toEqual({ header: 'customer', header_value: 'a&b', plan: true })
  await button(page, 'Delete 60 messages').click()
  await button(page, 'Close').click()
  await expect(text(page, 'No message matches.')).toBeVisible()
  expect((await channel.checkQueue('mixed')).messageCount).toBe(60)

  await amend(page, /messages\?.*header_value=other/, (reply) => ({ ...reply, selected: undefined }))
  await page.getByLabel('Value of the header').fill('other')
  await expect(page.getByRole('alert')).toContainText('cannot search')
  await expect(bodies(page)).toHaveCount(0)
})

test('a tenant leads to its messages', async ({ page, open, connect, check }) => {
  const channel = await connect()
  await channel.assertQueue('fair', { arguments: { 'x-tenant-key': 'header:customer', 'x-tenant-max-length': 3 } })
  for (const customer of ['large', 'large', 'large', '<b>a&b', undefined]) {
    channel.sendToQueue('fair', Buffer.from(`job of ${customer}`), { headers: { customer } })
  }
  await channel.waitForConfirms()
  await open('queues/%2F/fair')
  await expect(row(page, 'Tenants', /^large/)).toContainText('tenant-max-length')
  await expect(row(page, 'Tenants', /^without key/).getByRole('link')).toHaveCount(0)
  await check('tenants')
  await page.getByRole('link', { name: '<b>a&b' }).click()
  await expect(bodies(page)).toHaveText(['job of <b>a&b'])
  await expect(text(page, '1 match in 5 messages')).toBeVisible()
  await check('messages-of-a-tenant')
})

test('the tenants of a queue need the permission to read it', async ({ page }) => {
  await api('PUT', 'queues/%2F/veiled', { durable: true, arguments: { 'x-tenant-key': 'routing-key' } })
  await api('PUT', 'users/onlooker', { password: 'secret', tags: 'monitoring' })
  await api('PUT', 'permissions/%2F/onlooker', { configure: '.*', write: '.*', read: '^$' })
  await page.goto('/#/queues/%2F/veiled')
  await logIn(page, 'onlooker', 'secret')
  await expect(page.getByText('they need the permission to read the queue')).toBeVisible()
  await expect(page.getByRole('table', { name: 'Tenants' })).toHaveCount(0)
})
