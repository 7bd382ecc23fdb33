// The overview: its first steps, tiles, nodes and charts, and what needs attention.
import { amend, api, button, cluster, expect, logIn, test, tile } from './fixtures.js'

const attention = (page) => page.getByRole('region', { name: 'Needs attention' })
const nodes = (page) => page.getByRole('region', { name: 'Nodes' })

async function fill(channel, queue, messages) {
  await channel.assertQueue(queue)
  for (let i = 0; i < messages; i++) {
    channel.sendToQueue(queue, Buffer.from('job'))
  }
  await channel.waitForConfirms()
}

test('a new cluster says what to do first, and shows its nodes', async ({ page, open, check }) => {
  await open('overview')

  const steps = page.getByRole('region', { name: 'Get started' })
  await expect(steps).toContainText(`amqp://${new URL((await cluster.node(2)).amqp).host}`)
  await expect(page.getByRole('status').filter({ hasText: 'All 3 nodes work.' })).toBeVisible()
  await expect(attention(page)).toContainText('Nothing needs attention.')
  await expect(nodes(page).getByRole('listitem')).toHaveText([1, 2, 3].map((node) => new RegExp(`^Node ${node} .*active.*leads \\d+ of \\d+ shards.* free on disk$`)))
  const shards = (await api('GET', 'quorate/v1/cluster')).groups.filter((group) => group.id >= 0)
  await expect(nodes(page).getByRole('listitem').locator('.leader')).toHaveCount(shards.length)
  await check('overview-new')

  await api('PUT', 'queues/%2F/first', { durable: true })
  await expect(steps).toBeHidden()
})

test('the messages of a stream are no backlog', async ({ page, open, connect }) => {
  const channel = await connect()
  await channel.assertQueue('events', { arguments: { 'x-queue-type': 'stream' } })
  await fill(channel, 'jobs', 3)
  const publisher = setInterval(() => channel.sendToQueue('events', Buffer.from('event')), 50)
  try {
    await open('overview')
    await expect.poll(async () => (await api('GET', 'overview')).queue_totals.messages_ready_details?.rate).toBeGreaterThan(5)
    await expect(tile(page, 'Ready')).toHaveText('Ready3steady')

    await api('PUT', 'vhosts/unseen', {})
    await api('PUT', 'users/clerk', { password: 'secret', tags: 'management' })
    await api('PUT', 'permissions/%2F/clerk', { configure: '', write: '', read: '' })
    await button(page, 'Log out').click()
    await logIn(page, 'clerk', 'secret')
    await expect(tile(page, 'Ready')).toHaveText('Ready3')
  } finally {
    clearInterval(publisher)
  }
  await api('DELETE', 'vhosts/unseen?forever=true')
  await api('DELETE', 'queues/%2F/jobs?forever=true')
  await api('DELETE', 'queues/%2F/events?forever=true')
})

test('a late queue is listed once', async ({ page, open }) => {
  // Only an overloaded node is late.
  const notices = ['listed', 'other'].map((name) => ({ kind: 'queue_late', severity: 'warning', text: `queue '${name}' in vhost '/' has fallen behind at node 1` }))
  const queues = [{ vhost: '/', name: 'listed', problem: 'Expired messages have waited.' }]
  await amend(page, '**/api/quorate/v1/cluster', (health) => ({ ...health, named_problems: notices }))
  await amend(page, '**/api/quorate/v1/queue-problems*', (found) => ({ ...found, groups: [{ kind: 'late', severity: 'warning', title: 'Late', queue_count: 1, queues }] }))
  await open('overview')

  await expect(attention(page).getByRole('listitem')).toHaveText([/Queue 'other' in vhost '\/' has fallen behind at node 1$/, /Late 1 queue listed Expired/])
})

test('a queue that grows comes before twelve longer ones that rest', async ({ page, open, connect, check }) => {
  const channel = await connect()
  for (let i = 1; i <= 12; i++) {
    await fill(channel, `idle.${i}`, i === 12 ? 4000 : i)
  }
  await fill(channel, '<b>stuck', 1100)
  await channel.prefetch(1)
  await channel.consume('<b>stuck', () => {})
  const publisher = setInterval(() => channel.sendToQueue('<b>stuck', Buffer.from('job')), 100)
  try {
    await open('overview')

    const groups = attention(page).getByRole('listitem')
    await expect(groups).toHaveText([
      /^Warning.* 1 queue with .* grows [\d.]+\/s<b>stuck The queue grows/,
      /^WarningNo consumer 12 queues with 4,066 messages idle\.12 idle\.11 idle\.10 idle\.9 idle\.8 7 more$/,
    ])
    await expect(tile(page, 'Ready')).toContainText(/grows [\d.]+\/s/)
    await expect(tile(page, 'Published').locator('polyline')).toBeAttached()
    await expect(tile(page, 'Queues')).toContainText('1 consumer')
    const { out } = await cluster.quorate('queue', 'problems')
    expect([...out.matchAll(/^ {2}'(.+?)' in/gm)].map((line) => line[1])).toEqual(['<b>stuck', 'idle.12', 'idle.11', 'idle.10', 'idle.9', 'idle.8'])
    expect(out).toContain('7 more: quorate queue list --filter problem:no_consumer')
    await check('overview')

    const rows = page.getByRole('table', { name: 'Queues' }).locator('tbody tr')
    await attention(page).getByRole('link', { name: '7 more' }).click()
    await expect(rows).toHaveText(Array.from({ length: 12 }, (_, i) => new RegExp(`idle\\.${12 - i}.*No consumer`)))
    await page.goBack()
    await attention(page).getByRole('link', { name: 'All queues with a problem' }).click()
    await expect(rows).toHaveCount(13)
    await expect(rows.first()).toContainText(/<b>stuck.*The queue grows/)
  } finally {
    clearInterval(publisher)
  }
})

test('a warning has a colour and an icon of its own', async ({ page, open, connect }) => {
  await fill(await connect(), 'forgotten', 1)
  await open('overview')

  const badge = attention(page).locator('.badge', { hasText: 'Warning' }).first()
  await expect(badge.locator('svg')).toBeVisible()
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme })
    const [red, , blue] = (await badge.evaluate((element) => getComputedStyle(element).color)).match(/\d+/g)
    expect(red - blue, `amber in the ${colorScheme} theme`).toBeGreaterThan(100)
  }
})

test('problems of the cluster lead to their page, and equal ones are folded', async ({ page, open, connect }) => {
  const channel = await connect()
  await channel.assertQueue('capped', { arguments: { 'x-dead-letter-exchange': 'nowhere', 'x-max-length': 2 } })
  for (const id of ['pushed-out', 'second', 'third']) {
    channel.sendToQueue('capped', Buffer.from(id))
  }
  await channel.assertQueue('invoices', { arguments: { 'x-queue-type': 'stream' } })
  await channel.prefetch(1)
  await channel.consume('invoices', (message) => message.fields.deliveryTag <= 2 && channel.ack(message), { arguments: { 'x-stream-offset': 'first', 'x-stream-consumer': 'ledger' } })
  for (let i = 0; i < 5; i++) {
    channel.sendToQueue('invoices', Buffer.from('invoice'))
  }
  // A real disk is too large to fill.
  const filling = [1, 3].map((node) => ({ kind: 'disk_filling', severity: 'warning', text: `the disk of node ${node} will be full` }))
  await amend(page, '**/api/quorate/v1/cluster', (health) => ({
    ...health,
    named_problems: [...health.named_problems, ...filling],
    disks: health.disks.map((disk) => (disk.node === 2 ? disk : { ...disk, seconds_until_full: 600 })),
  }))
  await open('overview')

  const rows = attention(page).getByRole('listitem')
  await expect(rows.filter({ hasText: 'capped' })).toContainText('1 message of the queue is in the trash')
  await expect(rows.filter({ hasText: 'The broker has put messages into the trash' }).getByRole('link', { name: 'Trash' })).toHaveAttribute('href', '#/trash')
  const disks = rows.filter({ hasText: 'The disk of node 1 will be full' })
  await expect(disks.getByRole('link', { name: 'Disk' })).toHaveAttribute('href', '#/cluster')
  await expect(disks.getByText('The disk of node 3')).toBeHidden()
  await disks.getByText('1 more of this kind').click()
  await expect(disks.getByText('The disk of node 3')).toBeVisible()
  await expect(nodes(page).getByText('disk full in 10 min')).toHaveCount(2)
  // The nodes report a reader after 20 s.
  await expect(rows.getByText(/^Consumer 'ledger' of stream 'invoices' .* is stuck at offset 2: 3 messages wait$/)).toBeVisible({ timeout: 90_000 })
})

/** Gives the chart "Per second" a history with these rates, of which the last one is the newest. */
async function showRates(page, rates) {
  const now = Math.floor(Date.now() / 10_000) * 10_000
  const details = (factor) => {
    let total = 0
    const samples = [0, ...rates].map((rate, i) => ({ sample: (total += rate * factor * 10), timestamp: now - (rates.length - i) * 10_000 }))
    return { rate: rates.at(-1) * factor, samples: samples.reverse() }
  }
  await amend(page, '**/api/overview*', (totals) => ({ ...totals, message_stats: { publish_details: details(1), deliver_get_details: details(0.2) } }))
}

test('a chart shows the values under the pointer, and those that the arrow keys reach', async ({ page, open }) => {
  await showRates(page, [...Array(30).fill(2.5), ...Array(29).fill(7.5), 9])
  await open('overview')
  const chart = page.getByRole('figure').filter({ hasText: 'Per second' })
  const plot = chart.getByRole('img', { name: 'Per second: published 9/s, delivered 1.8/s' })
  const readout = chart.locator('.readout')
  const { width } = await plot.boundingBox()

  await plot.hover({ position: { x: width * 0.3, y: 80 } })
  await expect(readout).toHaveText(/\d\d:\d\d:\d0published 2\.5\/s delivered 0\.5\/s/)
  await plot.hover({ position: { x: width * 0.8, y: 80 } })
  await expect(readout).toContainText('published 7.5/s delivered 1.5/s')
  await page.mouse.move(0, 0)
  await expect(readout).toBeHidden()

  await plot.press('ArrowLeft')
  await expect(readout).toContainText('published 9/s')
  await plot.press('ArrowLeft')
  await expect(readout).toContainText('published 7.5/s')
})

for (const highest of [3, 9.5, 95, 1400]) {
  test(`the ticks of a chart up to ${highest} have their true values`, async ({ page, open }) => {
    await page.addInitScript(() => {
      const { clearRect, fillText } = CanvasRenderingContext2D.prototype
      CanvasRenderingContext2D.prototype.clearRect = function (...area) {
        this.canvas.ticks = []
        clearRect.apply(this, area)
      }
      CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
        if (this.textAlign === 'right') {
          this.canvas.ticks.push({ text, y })
        }
        fillText.call(this, text, x, y)
      }
    })
    await showRates(page, [0, highest])
    await open('overview')
    const canvas = page.getByRole('img', { name: /^Per second: published [1-9]/ }).locator('canvas')
    const read = async () => (await canvas.evaluate((element) => element.ticks ?? [])).map(({ text, y }) => ({ value: parseFloat(text) * (text.endsWith('K') ? 1000 : 1), y }))
    await expect.poll(async () => (await read()).at(-1)?.value).toBeGreaterThan(highest / 2)

    // A rounded label would stand at another height than its value has.
    const ticks = await read()
    const [bottom, top] = [ticks[0], ticks.at(-1)]
    expect(ticks.length).toBeGreaterThan(2)
    for (const { value, y } of ticks) {
      expect(Math.abs(bottom.y + ((top.y - bottom.y) * value) / top.value - y), `tick ${value}`).toBeLessThanOrEqual(1)
    }
  })
}

test('the picture of the nodes shows the one that is lost', async ({ page, open, check }) => {
  await open('overview')
  await cluster.kill(3)

  await expect(nodes(page).getByRole('listitem')).toHaveText([/active/, /active/, /unreachable.*leads 0 of/])
  await expect(page.getByRole('status').filter({ hasText: 'The cluster works, but needs attention. No node may fail.' })).toBeVisible()
  await expect(attention(page).getByRole('listitem').first()).toContainText(/^DegradedCluster Node 3 does not reply/)
  await expect(attention(page).getByRole('listitem').last()).toContainText('Warning')
  await check('overview-degraded')
})
