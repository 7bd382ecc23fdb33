import { api, button, cluster, expect, test } from './fixtures.js'

const BODY = Buffer.from('x')

const routeRow = (page, from, to) => page.getByRole('table', { name: 'Routes' }).getByRole('row', { name: new RegExp(`^${from} ${to} `) })

const rateOf = async (row) => parseFloat((await row.getByRole('cell').last().textContent()).replace(',', ''))

async function addVhost(name) {
  await api('PUT', `vhosts/${name}`, {})
  await api('PUT', `permissions/${name}/guest`, { configure: '.*', write: '.*', read: '.*' })
}

/** Sends by the clock, so that a late timer does not lower the rate. */
function sendSteadily(channel, exchange, perSecond) {
  const start = performance.now()
  let sent = 0
  return setInterval(() => {
    for (; sent < ((performance.now() - start) * perSecond) / 1000; sent++) {
      channel.publish(exchange, 'order.paid', BODY)
    }
  }, 20)
}

test('each arrow has the rate of the messages that take it, and a burst that has ended has none', async ({ page, open, connect, check }) => {
  await addVhost('shop')
  const bursting = await connect({ name: 'burst' })
  await bursting.assertExchange('burst', 'fanout')
  await bursting.assertQueue('burst.all')
  await bursting.bindQueue('burst.all', 'burst', '')
  for (let i = 0; i < 4000; i++) {
    bursting.publish('burst', '', BODY)
  }
  await bursting.waitForConfirms()
  const burstEnd = Date.now()

  const channel = await connect({ vhost: 'shop', node: 1, name: 'checkout' })
  await channel.assertExchange('orders', 'topic')
  await channel.assertExchange('notify', 'fanout')
  await channel.bindExchange('notify', 'orders', 'order.#')
  for (const queue of ['mail', 'sms']) {
    await channel.assertQueue(queue)
    await channel.bindQueue(queue, 'notify', '')
  }
  const timers = [sendSteadily(channel, 'orders', 10), sendSteadily(await connect({ vhost: 'shop', node: 3, name: 'support' }), 'notify', 2)]
  try {
    await open('map?vhost=shop')
    for (const [from, to, rate] of [['exchange orders', 'exchange notify', 10], ['exchange notify', 'queue mail', 12], ['exchange notify', 'queue sms', 12]]) {
      await expect.poll(() => rateOf(routeRow(page, from, to)), { timeout: 40_000 }).toBe(rate)
    }
    await expect(page.locator('.route.binding .figure')).toHaveText([/^1[02]\/s$/, /^1[02]\/s$/, /^1[02]\/s$/])
    await expect.poll(async () => (await cluster.quorate('map', '--vhost', 'shop')).out, { timeout: 40_000 }).toMatch(/exchange orders +exchange notify +binding +(9\.[5-9]|10\.[0-4]) +order\.#/)
    await check('map')
  } finally {
    timers.forEach(clearInterval)
  }

  // Nobody has looked since the burst, so the first answer must have no rate already.
  await expect.poll(() => Date.now() - burstEnd, { timeout: 20_000 }).toBeGreaterThan(11_000)
  await open('map?vhost=%2F&exchange=burst')
  expect(await rateOf(routeRow(page, 'exchange burst', 'queue burst.all'))).toBe(0)
  expect(await rateOf(routeRow(page, 'publisher burst', 'exchange burst'))).toBe(0)
  await open('exchanges?filter=burst')
  expect(await page.getByRole('row', { name: /^burst/ }).textContent()).toMatch(/fanout0\/s0\/s/)
})

test('long names, all keys and dead letters can be read', async ({ page, open, connect, check }) => {
  await addVhost('names')
  await open('map?vhost=names')
  await expect(page.getByText('Nothing to draw yet')).toBeVisible()
  const channel = await connect({ vhost: 'names' })
  const queues = ['created', 'cancelled', 'charged'].map((end) => `com.example.orders.${end}`)
  const keys = ['eu.de', 'eu.fr', 'eu.it', 'us.ca', 'us.ny', 'us.tx']
  await channel.assertExchange('events', 'direct')
  await channel.assertQueue('parked')
  for (const queue of queues) {
    await channel.assertQueue(queue, queue === queues[0] ? { messageTtl: 0, deadLetterExchange: '', deadLetterRoutingKey: 'parked' } : {})
    for (const key of queue === queues[0] ? keys : [queue]) {
      await channel.bindQueue(queue, 'events', key)
    }
  }
  channel.publish('events', keys[0], BODY)
  await expect.poll(async () => (await channel.checkQueue('parked')).messageCount).toBe(1)

  await page.reload()
  const drawing = page.getByRole('group', { name: 'From publishers to consumers' })
  for (const queue of queues) {
    await expect.poll(async () => (await drawing.getByRole('link', { name: new RegExp(`^${queue};`) }).locator('.name').allTextContents()).join('')).toBe(queue)
  }
  for (const key of keys) {
    await expect(drawing.locator('text').getByText(key, { exact: true })).toBeVisible()
  }
  await expect(routeRow(page, `queue ${queues[0]}`, 'queue parked')).toContainText('dead letters')
  await expect(drawing.locator('.route.dead_letter')).toHaveCount(1)
  await expect(drawing.getByRole('link', { name: 'default exchange' })).toHaveCount(0)
  await check('map-names')
})

test('the map works by keyboard, and markup in names stays text', async ({ page, open, connect }) => {
  const [entry, work] = ['<i>entry', '<b>work']
  const channel = await connect({ name: 'billing' })
  await channel.assertExchange(entry, 'topic')
  await channel.assertQueue(work)
  await channel.bindQueue(work, entry, '<s>.#')
  await open('exchanges')
  await page.getByRole('searchbox').fill(entry)
  await expect(page.getByText('1 exchange', { exact: true })).toBeVisible()
  await page.getByRole('link', { name: entry }).press('Enter')
  await page.getByRole('link', { name: 'Show on the map' }).press('Enter')
  await expect(page.getByRole('link', { name: `${entry}; topic exchange; to ${work}` })).toBeVisible()
  await page.getByRole('group', { name: 'Map', exact: true }).press('Tab')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await expect(page.getByRole('heading', { name: work })).toBeVisible()

  channel.sendToQueue(work, BODY)
  await channel.waitForConfirms()
  await open('map?vhost=%2F')
  await expect(page.getByRole('link', { name: 'billing; user guest; 1 connection; to default exchange' })).toBeVisible()
  await page.getByLabel('Around the queue').fill('none')
  await button(page, 'Show').click()
  await expect(page.getByRole('alert')).toContainText('none')
})
