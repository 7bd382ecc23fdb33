// What the console shows while its node, or the leader of a queue, does not reply.
import { HOME, amend, api, button, cluster, expect, hold, logIn, row, test, tile } from './fixtures.js'

const OTHERS = [1, 2, 3].filter((node) => node !== HOME)

/** Declares a queue with three messages, whose leader is another node than that of the console. Returns that node. */
async function fillElsewhere(connect, queue) {
  const channel = await connect()
  await channel.assertQueue(queue)
  for (const body of ['one', 'two', 'three']) {
    channel.sendToQueue(queue, Buffer.from(body))
  }
  await channel.waitForConfirms()
  let leader
  await expect(async () => {
    const { groups, nodes } = await api('GET', 'quorate/v1/cluster')
    for (const group of groups.filter((one) => one.id >= 0 && one.leader === HOME)) {
      await api('PUT', `quorate/v1/groups/${group.id}/leader`, { node: OTHERS[0] })
    }
    const figures = await api('GET', `queues/%2F/${queue}`)
    leader = nodes.find((node) => node.name === figures.leader)?.id
    expect(OTHERS).toContain(leader)
  }, 'the queue has its leader at another node').toPass()
  return leader
}

test('a frozen node makes the page old, and its return makes it current', async ({ page, open, check }) => {
  await open('overview')
  await expect(page.getByText('All 3 nodes work')).toBeVisible()

  await cluster.freeze(HOME)
  await expect(page.getByRole('alert')).toHaveText(/^The node does not reply\. This page has not been current since \d\d:\d\d:\d\d\.$/)
  await expect(page.getByRole('main')).not.toContainText(/nodes? works?/)
  await expect(page.getByRole('heading', { name: 'Needs attention' })).toBeVisible()
  expect(await page.getByRole('heading', { level: 1 }).evaluate((heading) => getComputedStyle(heading.closest('main > *')).filter)).toContain('grayscale')
  await check('old-overview')

  await cluster.thaw(HOME)
  await expect(page.getByText('The node does not reply.')).toHaveCount(0)
  await expect(page.getByText('All 3 nodes work')).toBeVisible()
})

test('a killed node gets one statement, and Log out works without it', async ({ page, open, baseURL }) => {
  // the session is at another node, so that it outlives this one
  await page.goto((await cluster.node(OTHERS[0])).api)
  await logIn(page)
  const [cookie] = await page.context().cookies()
  const whoami = async () => (await fetch(`${(await cluster.node(OTHERS[0])).api}/api/whoami`, { headers: { Cookie: `${cookie.name}=${cookie.value}`, 'X-Quorate-Console': '1' } })).status
  await page.context().addCookies([{ name: cookie.name, value: cookie.value, url: baseURL, httpOnly: true, sameSite: 'Strict' }])
  await page.goto('/#/cluster')
  await expect(page.getByText('All 3 nodes work')).toBeVisible()

  await cluster.kill(HOME)
  await expect(page.getByRole('alert')).toHaveText(/^The node does not reply\. This page/)
  await expect(page.getByRole('main')).not.toContainText(/nodes? works?/)
  await button(page, 'Log out').click()
  await expect(page.getByLabel('Password')).toBeVisible()
  await expect(page.getByRole('alert')).toHaveText('The node does not reply.')

  await cluster.heal()
  await expect(page.getByRole('alert')).toHaveCount(0)
  await expect(page.getByLabel('Password')).toBeVisible()
  expect(await page.context().cookies(baseURL)).toEqual([])
  await expect.poll(whoami).toBe(401)
  await open('overview')
})

test('the figures of a queue that is down are unknown, and not 0', async ({ page, open }) => {
  await api('PUT', 'queues/%2F/lost', { durable: true })
  // Each of three nodes has every shard, so a queue stays down only without a majority, and then no node lists it.
  const down = (queue) => ({ ...Object.fromEntries(Object.entries(queue).filter(([name]) => !/^(message|consumer|memory|dropped)/.test(name))), state: 'down' })
  await amend(page, /\/api\/queues\?/, (list) => ({ ...list, items: list.items.map(down) }))
  await amend(page, /\/api\/queues\/%2F\/lost\?/, down)

  await open('queues?filter=lost')
  await expect(row(page, 'Queues', 'lost').getByRole('cell', { name: 'unknown', exact: true })).toHaveCount(5)
  await open('queues/%2F/lost')
  for (const name of ['Ready', 'Unacknowledged', 'In', 'Out', 'Consumers', 'Size']) {
    await expect(tile(page, name)).toHaveText(name + 'unknown')
  }
})

test('while a node is down, the pages name it, and the map has no rate of 0', async ({ page, open, connect, check }) => {
  const incomplete = page.getByText('This page is incomplete, because there was no reply from node 3.')
  const channel = await connect({ name: '<b>billing' })
  await channel.assertExchange('<i>orders', 'fanout')
  await channel.assertQueue('kept')
  await channel.bindQueue('kept', '<i>orders', '')
  const arrow = row(page, 'Routes', /^exchange <i>orders queue kept/)
  await open('map?vhost=%2F')
  await expect(arrow).toContainText('0/s')

  await cluster.kill(3)
  await open('connections')
  await expect(incomplete).toBeVisible()
  await page.getByRole('link', { name: '<b>billing' }).press('Enter')
  await expect(page.getByRole('table', { name: 'Channels' })).toBeVisible()
  await check('outage-connection')

  await open('queues?filter=kept')
  await expect(row(page, 'Queues', 'kept').getByRole('cell', { name: '0', exact: true })).toHaveCount(3)
  await check('outage-queues')

  await open('exchanges?filter=orders')
  await expect(page.getByRole('link', { name: '<i>orders' })).toBeVisible()
  await check('outage-exchanges')

  await open('map?vhost=%2F')
  await expect(arrow).toContainText('unknown')
  await expect(incomplete).toBeVisible()
  await check('outage-map')
})

test('a repair whose dialog is open outlives the leader of its queue', async ({ page, open, connect }) => {
  const leader = await fillElsewhere(connect, 'leaderless')
  await api('PUT', 'queues/%2F/rescued', { durable: true })
  await open('queues/%2F/leaderless/messages')
  await page.getByLabel('Select message 1', { exact: true }).check()
  await button(page, 'Move the selected messages …').click()
  await page.getByLabel('To the queue').fill('rescued')

  await cluster.kill(leader)
  await button(page, 'Move 1 message').click()
  await expect(page.getByText('1 message moved.')).toBeVisible()
  await button(page, 'Close').click()
  await expect(page.locator('summary code')).toHaveText(['two', 'three'])
  await expect.poll(async () => (await api('GET', 'queues/%2F/rescued')).messages).toBe(1)
})

test('a silent shard makes the list of messages old, and never empty', async ({ page, open, connect }) => {
  await fillElsewhere(connect, 'silent')
  await open('queues/%2F/silent/messages')
  await page.getByLabel('Select message 1', { exact: true }).check()

  for (const node of OTHERS) {
    await cluster.freeze(node)
  }
  await expect(page.getByRole('alert')).toContainText('This page has not been current since', { timeout: 90_000 })
  await expect(page.locator('summary code')).toHaveText(['one', 'two', 'three'])
  await button(page, 'Delete the selected messages …').click()
  await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible({ timeout: 90_000 })
  await expect(button(page, 'Delete 1 message')).toHaveCount(0)
  await button(page, 'Close').click()

  await cluster.heal()
  await expect(page.getByRole('alert')).toHaveCount(0)
  await button(page, 'Delete the selected messages …').click()
  await button(page, 'Delete 1 message').click()
  await button(page, 'Close').click()
  await expect(page.locator('summary code')).toHaveText(['two', 'three'])
})

test('a node without a majority says so, leads nothing, and shows no old problems of queues', async ({ page, open, connect }) => {
  await fillElsewhere(connect, 'stranded')
  await api('PUT', 'quorate/v1/groups/0/leader', { node: HOME })
  await open('overview')
  const attention = page.getByRole('region', { name: 'Needs attention' })
  await expect(attention).toContainText('stranded')
  // The page is not old until this request fails.
  const problems = await hold(page, '**/queue-problems*')

  await cluster.kill(OTHERS[0])
  await cluster.freeze(OTHERS[1])
  await expect(page.getByText('No replicated queue can be used through this node')).toBeVisible()
  await expect(page.getByRole('region', { name: 'Nodes' }).getByRole('listitem')).toHaveText([/leads 0 of/, /leads 0 of/, /leads 0 of/])
  await expect(attention).not.toContainText('stranded')
  problems.release()

  await open('queues')
  await expect(page.getByRole('alert').first()).toContainText(/^this node reaches no majority, so it cannot check the login; use another node/i)
  await expect(page.getByRole('main')).not.toContainText('--key')
})
