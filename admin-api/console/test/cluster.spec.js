import { amend, api, button, cluster, expect, test } from './fixtures.js'

const rowOf = (page, node) => page.getByRole('table', { name: 'Nodes' }).getByRole('row').nth(node)

test('a leader moves, and a node is drained and resumed', async ({ page, open, check }) => {
  await open('cluster')
  const leader = page.getByLabel('Leader of shard 0')
  await expect(leader).toHaveValue(/\d/)
  await check('cluster')
  const next = (await leader.inputValue()) === '1' ? '2' : '1'

  await leader.selectOption(next)
  await expect(leader).toBeEnabled()
  expect((await api('GET', 'quorate/v1/cluster')).groups.find((group) => group.id === 0).leader).toBe(Number(next))

  await button(page, 'Drain … node 3').click()
  await expect(page.getByRole('dialog')).toContainText('the node can be stopped when it leads nothing')
  await check('drain')
  await button(page, 'Drain').click()
  await button(page, 'Resume … node 3').click()
  await button(page, 'Resume').click()
  await expect(button(page, 'Drain … node 3')).toBeVisible()
})

test('the memory of a node is its use, and what is left for messages', async ({ page, open }) => {
  await amend(page, '**/api/nodes', (nodes) => nodes.map((node) => ({ ...node, mem_used: 253 * 2 ** 20, mem_limit: 603 * 2 ** 20 })))
  await open('cluster')

  await expect(rowOf(page, 1).getByRole('cell').filter({ hasText: /^\d+ MiB/ })).toHaveText(['253 MiB', '350 MiB'])
})

test('the queues on a filling disk are listed', async ({ page, open, check }) => {
  // The real disk is too large to fill, so the reply of the node gets the warning.
  const filler = { vhost: '/', name: '<b>orders</b>', bytes: 3 * 2 ** 30, bytes_per_second: 2 ** 20 }
  const filling = { kind: 'disk_filling', severity: 'warning', text: `the disk of node 1 will be full: queue '${filler.name}'` }
  const disks = [{ node: 1, seconds_until_full: 600, queues: [filler] }, { node: 2, queues: [filler] }]
  const json = { ...(await api('GET', 'quorate/v1/cluster')), notices: [filling.text], named_problems: [filling], disks }
  await page.route('**/api/quorate/v1/cluster', (route) => route.fulfill({ json }))

  await open('cluster')

  await expect(page.getByRole('row', { name: '<b>orders</b> / 3 GiB 1 MiB/s node 1: full in 10 min' })).toBeVisible()
  await expect(page.getByRole('link', { name: filler.name })).toHaveCount(1)
  await check('filling-disk')
})

test('while a node is down, another one must not stop and cannot be removed', async ({ page, open, check }) => {
  await open('cluster')
  await cluster.kill(1)
  const catalog = page.getByRole('row', { name: /^catalog/ }).getByRole('cell')
  await expect(catalog.filter({ hasText: 'unreachable' })).toHaveCount(1)
  await expect(catalog.nth(2)).toHaveText('unreachable')
  await expect(catalog.filter({ hasText: 'leads' })).toHaveCount(1)
  await check('cluster-with-a-node-down')

  await button(page, 'Drain … node 3').click()
  await expect(page.getByRole('dialog')).toContainText('Do not stop this node now')
  await expect(page.getByRole('dialog')).not.toContainText('can be stopped')
  await button(page, 'Cancel').click()

  await button(page, 'Remove … node 3').click()
  await expect(page.getByRole('dialog')).toContainText('node 3 must stay')
  await expect(button(page, 'Remove')).toHaveCount(0)
  expect((await api('GET', 'quorate/v1/cluster')).nodes.map((node) => node.state)).toEqual(['active', 'active', 'active'])
})

test('a removed node leaves the page, and its messages stay', async ({ page, open, connect }) => {
  const channel = await connect()
  const queues = ['kept.1', 'kept.2', 'kept.3']
  for (const queue of queues) {
    await channel.assertQueue(queue)
    channel.sendToQueue(queue, Buffer.from('order'), { persistent: true })
  }
  await channel.waitForConfirms()
  await open('cluster')
  expect(await cluster.join()).toBe(4)
  await cluster.heal()
  await expect(rowOf(page, 4)).toContainText('active')

  await button(page, 'Remove … node 3').click()
  await expect(page.getByRole('dialog')).toContainText('This cannot be undone')
  await button(page, 'Remove').click()

  await expect(page.getByRole('columnheader', { name: 'Node 3' })).toHaveCount(0, { timeout: 150_000 })
  await cluster.forget(3)
  await expect(rowOf(page, 4)).toHaveCount(0)
  await expect(page.getByText('unreachable')).toHaveCount(0)
  for (const queue of queues) {
    expect((await channel.checkQueue(queue)).messageCount).toBe(1)
  }
})
