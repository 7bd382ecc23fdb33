import { api, button, cluster, expect, hold, logIn, test } from './fixtures.js'

const bar = (page) => page.getByRole('group', { name: 'Last removal' })
const report = (page) => bar(page).getByRole('listitem')
const dialog = (page) => page.getByRole('dialog')

async function fill(channel, queue, messages, options) {
  await channel.assertQueue(queue, options)
  for (let i = 0; i < messages; i++) {
    channel.sendToQueue(queue, Buffer.from(`message ${i}`), { persistent: true })
  }
  await channel.waitForConfirms()
}

const expectReady = (channel, queue, messages) => expect.poll(async () => (await channel.checkQueue(queue)).messageCount).toBe(messages)

async function selectAll(page, queues) {
  await expect(page.getByRole('checkbox', { name: /^Select (?!all)/ })).toHaveCount(queues)
  await page.getByLabel('Select all queues').check()
  await expect(page.getByText(`${queues} selected`)).toBeVisible()
}

test('each deleted queue returns with its bindings and arguments, also an empty one', async ({ page, open, connect, check }) => {
  const channel = await connect()
  await fill(channel, 'three.full', 3)
  await fill(channel, 'three.<b>empty', 0)
  await fill(channel, 'three.bound', 0, { maxLength: 7 })
  await channel.bindQueue('three.bound', 'amq.topic', 'order.#')
  await channel.consume('three.bound', () => {})
  await open('queues?filter=three.')
  await selectAll(page, 3)

  await button(page, 'Delete …').click()
  await expect(dialog(page)).toContainText('This removes 3 messages, and the arguments and bindings of the queues. It cancels 1 consumer.')
  await expect(dialog(page)).toContainText('You can undo this.')
  await expect(button(page, 'Cancel')).toBeFocused()
  await check('delete-queues')
  await button(page, 'Delete 3 queues').click()
  await button(page, 'Undo').click()

  await expect(bar(page)).toContainText('Restored 3 of 3 queues in full.')
  await expect(report(page)).toHaveText(['three.<b>empty: The queue is back.', 'three.bound: The queue is back, with 1 binding.', 'three.full: 3 of 3 messages are back.'])
  await expect(button(page, 'Undo')).toHaveCount(0)
  await check('undo')
  await expectReady(channel, 'three.full', 3)
  expect((await api('GET', 'queues/%2F/three.bound')).arguments).toMatchObject({ 'x-max-length': 7 })
  expect(await api('GET', 'bindings/%2F/e/amq.topic/q/three.bound')).toHaveLength(1)
})

test('a purge says that later messages go too, and then how many have gone', async ({ page, open, connect }) => {
  const channel = await connect()
  await fill(channel, 'filling', 29)
  await open('queues/%2F/filling')
  await button(page, 'Purge …').click()
  await expect(dialog(page)).toContainText('Messages that arrive in the meantime are removed too.')
  await fill(channel, 'filling', 100)
  await button(page, 'Purge 29 messages').click()

  await expect(bar(page)).toContainText('Purged 129 messages of queue filling.')
  await button(page, 'Undo').click()
  await expect(bar(page)).toContainText('Restored 129 of 129 messages.')
})

test('Escape stops the deletion of several queues, and those that are gone can return', async ({ page, open }) => {
  await api('POST', 'definitions/%2F', { queues: Array.from({ length: 10 }, (_, i) => ({ name: `halted.${i}`, durable: true, arguments: {} })) })
  const left = async () => (await api('GET', 'queues?filter=halted.&columns=name')).length
  await open('queues?filter=halted.')
  await selectAll(page, 10)
  const deletions = await hold(page, /halted\.[2-9]\?offer-undo/)
  await button(page, 'Delete …').click()
  await button(page, 'Delete 10 queues').click()
  await expect(dialog(page)).toContainText('2 of 10 queues …')

  await page.keyboard.press('Escape')
  await page.keyboard.press('Escape')
  await expect(button(dialog(page), 'Stop')).toBeVisible()
  deletions.release()

  await expect(bar(page)).toContainText('Stopped. The node has confirmed the deletion of 6 of 10 queues.')
  expect(await left()).toBe(4)
  await button(page, 'Undo').click()
  await expect(bar(page)).toContainText('Restored 6 of 6 queues in full.')
  expect(await left()).toBe(10)
})

test('a dialog stays open during an action that cannot be stopped', async ({ page, open, connect }) => {
  await fill(await connect(), 'single', 1)
  await open('queues/%2F/single')
  const purge = await hold(page, '**/contents?*')
  await button(page, 'Purge …').click()
  await button(page, 'Purge 1 message').click()
  await expect(button(page, 'Cancel')).toBeDisabled()

  await page.keyboard.press('Escape')
  await expect(dialog(page)).toContainText('In progress …')
  purge.release()
  await expect(bar(page)).toContainText('Purged 1 message of queue single.')
  await expect(dialog(page)).toHaveCount(0)
})

test('a purge leaves a queue of the same name in another virtual host alone', async ({ page, open, connect }) => {
  await api('PUT', 'vhosts/other', {})
  const [here, there] = [await connect(), await connect({ vhost: 'other' })]
  await fill(here, 'twin', 2)
  await fill(there, 'twin', 5)
  await open('queues?filter=twin')

  await page.getByLabel('Select twin in other').check()
  await button(page, 'Purge …').click()
  await button(page, 'Purge 5 messages').click()

  await expectReady(there, 'twin', 0)
  await expectReady(here, 'twin', 2)
  await button(page, 'Dismiss').click()
  await expect(bar(page)).toHaveCount(0)
})

test('a purge that is refused for one queue can be undone for the other', async ({ page, connect }) => {
  const channel = await connect()
  for (const queue of ['part.mine', 'part.revoked', 'part.theirs']) {
    await fill(channel, queue, 2)
  }
  const permit = (read) => api('PUT', 'permissions/%2F/clerk', { configure: '.*', write: '.*', read })
  await api('PUT', 'users/clerk', { password: 'a password', tags: 'management' })
  await permit('mine|revoked')
  await page.goto('/#/queues?filter=part.')
  await logIn(page, 'clerk', 'a password')
  await selectAll(page, 3)

  await button(page, 'Purge …').click()
  await expect(dialog(page)).toContainText('Left as it is: part.theirs.')
  await expect(dialog(page)).toContainText('as far as the trash has room')
  await permit('mine')
  await button(page, 'Purge 4 messages').click()
  await expect(bar(page)).toContainText('the purge of 1 of 3 queues, with 2 messages.')
  await expectReady(channel, 'part.mine', 0)
  await button(page, 'Undo').click()

  await expect(report(page)).toHaveText([/^part.revoked: .*refused/, /^part.theirs: .*refused/, 'part.mine: 2 of 2 messages are back.'])
  await expectReady(channel, 'part.mine', 2)
  await expectReady(channel, 'part.revoked', 2)
})

test('a purge whose reply is lost can be undone, without an earlier purge', async ({ page, open, connect }) => {
  const channel = await connect()
  await fill(channel, 'lost', 5)
  await channel.purgeQueue('lost')
  await fill(channel, 'lost', 2)
  await page.route('**/contents?*', async (route) => {
    await route.fetch()
    await route.abort()
  })
  await open('queues/%2F/lost')

  await button(page, 'Purge …').click()
  await button(page, 'Purge 2 messages').click()
  await button(page, 'Undo').click()

  await expect(report(page)).toHaveText(['lost: 2 of 2 messages are back.'])
  await expectReady(channel, 'lost', 2)
})

test('after a restore under another name, Undo is gone and says where the messages are', async ({ page, open, connect, check }) => {
  const channel = await connect()
  const copy = '<img src=x onerror=alert(1)>'
  await fill(channel, 'Renamed', 3)
  await open('queues/%2F/Renamed')
  await button(page, 'Purge …').click()
  await button(page, 'Purge 3 messages').click()

  await bar(page).getByRole('link', { name: 'Open the trash' }).click()
  await page.getByRole('searchbox').fill('rENAMED')
  await button(page, 'Restore … Renamed').click()
  await page.getByLabel('Another name').fill(copy)
  await check('restore')
  await button(page, 'Restore 3 messages').click()

  await expect(report(page)).toHaveText([`Renamed: 3 of 3 messages are back in queue ${copy}.`])
  await expect(button(page, 'Undo')).toHaveCount(0)
  await expectReady(channel, copy, 3)
  await expectReady(channel, 'Renamed', 0)
})

test('a dialog says beforehand what cannot be undone', async ({ page, open, connect }) => {
  const channel = await connect()
  await fill(channel, 'transient', 2, { durable: false })
  await open('queues/%2F/transient')

  await button(page, 'Purge …').click()
  await expect(dialog(page)).toContainText('This cannot be undone, because the trash keeps only replicated queues.')
  await button(page, 'Purge 2 messages').click()
  await expect(report(page)).toContainText(['This cannot be undone'])
  await expect(button(page, 'Undo')).toHaveCount(0)

  await button(page, 'Delete …').click()
  await expect(dialog(page)).toContainText('This removes 0 messages')
  await expect(dialog(page)).toContainText('This cannot be undone')
})

test('a virtual host returns with all its queues, and without an earlier purge', async ({ page, open, connect }) => {
  await api('PUT', 'vhosts/shop', {})
  const channel = await connect({ vhost: 'shop' })
  for (let i = 0; i < 4; i++) {
    await fill(channel, `cart.${i}`, 1)
  }
  await channel.purgeQueue('cart.0')
  await open('access')
  await button(page, 'Delete … shop').click()
  await expect(dialog(page)).toContainText('4 queues with 3 messages')
  await button(page, 'Delete').click()
  await expect(bar(page)).toContainText('Deleted virtual host shop.')

  // The real trash is too large to fill, so only its replies say that entries have yielded.
  const kept = await api('GET', 'quorate/v1/trash?vhost=shop')
  for (const [prefix, lines, offers] of [['cart.1', 1, 1], ['', 4, 0]]) {
    const entries = kept.entries.map((one) => (one.name.startsWith(prefix) ? { ...one, state: 'yielded', note: 'room is short' } : one))
    await page.route('**/api/quorate/v1/trash', (route) => route.fulfill({ json: { ...kept, entries } }))
    await expect(report(page).filter({ hasText: 'cannot be undone, because room is short' })).toHaveCount(lines)
    await expect(button(page, 'Undo')).toHaveCount(offers)
  }
  await page.unroute('**/api/quorate/v1/trash')
  await page.getByRole('link', { name: 'Open the trash' }).click()
  await button(page, 'Restore … shop').click()
  await button(page, 'Restore').click()

  await expect(bar(page)).toContainText('Restored 4 of 4 parts of the virtual host in full.')
  await expect.poll(async () => (await api('GET', 'queues/shop')).map((queue) => queue.messages)).toEqual([0, 1, 1, 1])

  await page.goto('/#/access')
  await button(page, 'Delete … shop').click()
  await button(page, 'Delete').click()
  await button(page, 'Undo').click()
  await expect(bar(page)).toContainText('Restored 4 of 4 parts of the virtual host in full.')
  await expect(report(page).first()).toHaveText('shop: The virtual host is back.')
})

test('the trash restores an exchange and all entries of a queue, and drops an entry', async ({ page, open, connect, check }) => {
  const channel = await connect()
  await fill(channel, 'capped', 3, { deadLetterExchange: 'nowhere', maxLength: 2 })
  await channel.assertExchange('events', 'topic')
  await channel.bindQueue('capped', 'events', 'a')
  await channel.deleteExchange('events')
  await channel.get('capped', { noAck: true })
  await open('trash')
  const pushedOut = page.getByRole('row').filter({ hasText: 'Removed because the dead-letter exchange was missing' })
  await expect(pushedOut).toBeVisible()
  await channel.purgeQueue('capped')
  await expect(button(page, 'Restore … capped')).toHaveCount(2)
  await check('trash')

  await pushedOut.getByRole('button', { name: 'Restore' }).click()
  await page.getByLabel('Entries, the oldest first').selectOption('queue')
  await button(page, 'Restore 2 messages').click()
  await expectReady(channel, 'capped', 2)

  await button(page, 'Restore … events').click()
  await expect(dialog(page)).toContainText('It had 1 binding.')
  await button(page, 'Restore').click()
  await expect(button(page, 'Restore … events')).toHaveCount(0)
  expect(await api('GET', 'exchanges/%2F/events/bindings/source')).toHaveLength(1)

  await channel.deleteQueue('capped')
  await button(page, 'Drop … capped').click()
  await expect(dialog(page)).toContainText('This cannot be undone')
  await button(page, 'Drop for ever').click()
  await expect(button(page, 'Drop … capped')).toHaveCount(0)
})

test('a restore goes on after a failover, and the report ends with the true count', async ({ page, open, connect }) => {
  const channel = await connect()
  await fill(channel, 'failover', 300, { maxLength: 300, overflow: 'reject-publish' })
  const { groups } = await api('GET', 'quorate/v1/cluster')
  for (const group of groups.filter((one) => one.id >= 0)) {
    await api('PUT', `quorate/v1/groups/${group.id}/leader`, { node: 1 })
  }
  await open('queues/%2F/failover')
  await button(page, 'Purge …').click()
  await button(page, 'Purge 300 messages').click()
  await expect(button(page, 'Undo')).toBeVisible()
  // The queue's limit keeps the restore under way until a consumer makes room.
  await fill(channel, 'failover', 200, { maxLength: 300, overflow: 'reject-publish' })
  await button(page, 'Undo').click()
  await expect(report(page)).toContainText(['100 of 300 messages are back'])

  await cluster.kill(1)
  let received = 0
  await channel.consume('failover', () => received++, { noAck: true })

  await expect(report(page)).toHaveText(['failover: 300 of 300 messages are back.'], { timeout: 60_000 })
  await expect.poll(() => received).toBe(500)
})
