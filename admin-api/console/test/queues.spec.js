import { api, button, dialog, expect, field, submit, test } from './fixtures.js'

const address = (name) => `queues/%2F/${encodeURIComponent(name)}`
const publish = (name, payload) => api('POST', 'exchanges/%2F/amq.default/publish', { routing_key: name, payload, payload_encoding: 'string', properties: {} })
const filter = (page) => page.getByRole('searchbox', { name: 'Filter' })
const queueRow = (page, name) => page.getByRole('row').filter({ has: page.getByTitle(name, { exact: true }) })
const setting = (page, key, value) => page.getByRole('table', { name: 'Settings' }).getByRole('row', { name: `${key} ${value} ` })

test('New queue has a choice of type, and refuses a taken name', async ({ page, open, check }) => {
  await open('queues')
  await expect(page.getByText('No queues yet')).toBeVisible()
  await check('queues-empty')
  await button(page, 'New queue').click()
  await page.keyboard.press('Escape')
  await expect(button(page, 'New queue')).toBeFocused()
  await page.keyboard.press('Enter')
  await field(page, 'Name').fill('made')
  await field(page, 'Type').selectOption('quorum')
  await check('new-queue')
  await button(page, 'Declare').click()
  await expect(page.getByRole('heading', { name: 'made' })).toBeVisible()
  expect((await api('GET', address('made'))).type).toBe('quorum')

  await open('queues')
  await expect(queueRow(page, 'made').getByRole('cell', { name: 'quorum', exact: true })).toBeVisible()
  await button(page, 'New queue').click()
  await field(page, 'Name').fill('made')
  await field(page, 'Type').selectOption('quorum')
  await button(page, 'Declare').click()
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('exists already')
})

test('the filter has conditions, and offers to declare only a plain name', async ({ page, open }) => {
  await Promise.all(['filtered.full', 'filtered.empty'].map((name) => api('PUT', address(name), {})))
  await publish('filtered.full', 'one')
  await publish('filtered.full', 'two')
  await open('queues')
  await expect(queueRow(page, 'filtered.empty')).toBeVisible()
  await page.keyboard.press('Control+k')
  await page.keyboard.type('filtered. ready>1')
  await expect(queueRow(page, 'filtered.empty')).toHaveCount(0)
  await button(page, 'consumers=0').click()
  await expect(filter(page)).toHaveValue('filtered. ready>1 consumers=0')
  await expect(queueRow(page, 'filtered.full')).toBeVisible()
  await filter(page).fill('ready>many')
  await expect(page.getByText("expected a number, got 'many'")).toBeVisible()

  for (const text of ['svc.*', 'state:paused', '^svc', 'svc.#']) {
    await filter(page).fill('svc.orders')
    await expect(button(page, 'Declare queue svc.orders')).toBeVisible()
    await filter(page).fill(text)
    await expect(page.getByText('No queues match the filter.')).toBeVisible()
    await expect(button(page, 'Declare queue', false)).toHaveCount(0)
  }
})

test('a queue shows the value that applies, and marks the loser', async ({ page, open, check }) => {
  await api('PUT', 'policies/%2F/ten', { pattern: '^limited', definition: { 'max-length': 10, overflow: 'drop-head' } })
  await api('PUT', 'operator-policies/%2F/cap', { pattern: '^limited', 'apply-to': 'queues', definition: { 'message-ttl': 600000 } })
  for (const type of ['classic', 'quorum']) {
    await api('PUT', address(`limited.${type}`), { type, arguments: { 'x-max-length': 3, 'x-overflow': 'reject-publish', 'x-dead-letter-strategy': 'at-least-once' } })
  }

  await open(address('limited.classic'))
  await expect(setting(page, 'max-length', 3)).toHaveText(/argument.*applies/)
  await expect(setting(page, 'max-length', 10)).toHaveText(/policy ten.*overridden because the argument x-max-length has a lower limit/)
  await expect(setting(page, 'overflow', 'reject-publish')).toHaveText(/argument.*applies/)
  await expect(setting(page, 'overflow', 'drop-head')).toContainText('overridden because the argument x-overflow comes first in a classic queue')
  await expect(setting(page, 'message-ttl', 600000)).toHaveText(/operator policy cap.*applies/)
  await expect(setting(page, 'dead-letter-strategy', 'at-least-once')).toContainText('no effect because the queue has no dead-letter-exchange')

  await open(address('limited.quorum'))
  await expect(setting(page, 'overflow', 'drop-head')).toHaveText(/policy ten.*applies/)
  await expect(setting(page, 'overflow', 'reject-publish')).toContainText("overridden because policy 'ten' comes first in a quorum queue")
  await expect(setting(page, 'delivery-limit', 20)).toHaveText(/default of quorum queues.*applies/)
  await check('queue-settings')
})

test('the page of a queue publishes, pauses, and says what is wrong', async ({ page, open, check }) => {
  const name = '<i>worked'
  await api('PUT', address(name), {})
  await open(address(name))
  await expect(page.getByRole('heading', { name })).toBeVisible()
  await page.getByLabel('Body').fill('{"order": 1}')
  await button(page, 'Publish').click()
  await expect(page.getByText('No consumer reads the queue. 1 message waits.')).toBeVisible()
  await publish(name, 'second')
  await api('POST', `${address(name)}/get`, { count: 1, ackmode: 'ack_requeue_false' })

  await button(page, 'Pause').click()
  await expect(page.getByText('The queue is paused, and delivers nothing. 1 message waits.')).toBeVisible()
  await expect(page.getByRole('table', { name: 'Time in the queue' }).getByRole('img', { name: '100 %' })).toBeVisible()
  await expect(page.locator('.figure', { hasText: /^Oldest\d+ s$/ })).toBeVisible()
  await check('queue')
  await button(page, 'Resume').click()
  await expect(button(page, 'Pause')).toBeVisible()
  expect((await api('GET', address(name))).state).toBe('running')
})

test('a stream shows its offsets, and how far its consumers are behind', async ({ page, open, connect, check }) => {
  await open('queues')
  await button(page, 'New queue').click()
  await field(page, 'Name').fill('invoices')
  await field(page, 'Type').selectOption('stream')
  await field(page, 'Arguments').fill('release = 1.50\nid = 12345678901234567890\nfloor = 4\nx-max-length-bytes = 1e9')
  await button(page, 'Declare').click()
  await expect(page.getByText('None. A consumer with a name stores how far it has read.')).toBeVisible()
  expect((await api('GET', address('invoices'))).arguments).toEqual({ release: '1.50', id: '12345678901234567890', floor: 4, 'x-max-length-bytes': 1e9, 'x-queue-type': 'stream' })
  await expect(button(page, 'Purge …')).toHaveCount(0)

  for (const payload of ['zero', 'one', 'two', 'three', 'four']) {
    await publish('invoices', payload)
  }
  const channel = await connect()
  await channel.prefetch(1)
  const ackTwo = (message) => message.properties.headers['x-stream-offset'] < 2 && channel.ack(message)
  await channel.consume('invoices', ackTwo, { arguments: { 'x-stream-offset': 'first', 'x-stream-consumer': 'ledger' } })

  await expect(page.getByRole('row', { name: 'ledger 1 3 1' })).toBeVisible()
  await expect(page.getByRole('table', { name: 'Consumers' }).getByRole('cell', { name: '2', exact: true })).toBeVisible()
  await check('stream')
})

test('the list has the problem of each queue, and leaves room for its name', async ({ page, open, check }) => {
  await api('PUT', 'vhosts/second', { default_queue_type: 'quorum' })
  await api('PUT', 'permissions/second/guest', { configure: '.*', write: '.*', read: '.*' })
  await api('PUT', 'policies/%2F/' + encodeURIComponent('<s>cap'), { pattern: 'forgotten', definition: { 'max-length': 1000, overflow: 'reject-publish' } })
  await api('PUT', address('<i>forgotten'), {})
  await publish('<i>forgotten', 'one')
  await open('queues')

  const forgotten = queueRow(page, '<i>forgotten')
  await expect(forgotten.getByRole('cell', { name: 'warning: No consumer reads the queue. 1 message waits.' })).toBeVisible()
  await expect(forgotten.getByRole('cell', { name: 'classic', exact: true })).toBeVisible()
  await check('queues')
  for (const width of [390, 721, 961, 1181, 1401]) {
    await page.setViewportSize({ width, height: 800 })
    expect.soft((await forgotten.getByRole('link').boundingBox()).width, `the names at ${width} px`).toBeGreaterThanOrEqual(100)
  }
  await expect(forgotten.getByRole('cell', { name: '<s>cap', exact: true })).toBeVisible()
  await page.screenshot({ path: 'screenshots/queues-1401-light.png' })
  await page.setViewportSize({ width: 320, height: 800 })
  await expect(page.getByRole('link', { name: '<i>forgotten /', exact: true })).toBeVisible()

  await button(page, 'New queue').click()
  await field(page, 'Virtual host').selectOption('second')
  await expect(field(page, 'Type')).toHaveValue('quorum')
  await field(page, 'Type').selectOption('classic')
  await field(page, 'Name').fill('plain')
  await button(page, 'Declare').click()
  await expect(page.getByRole('heading', { name: 'plain' })).toBeVisible()
  expect((await api('GET', 'queues/second/plain')).type).toBe('classic')
})

test('the arguments of a queue change in a dialog, which asks before it removes messages', async ({ page, open, check }) => {
  await api('PUT', address('resized'), { durable: true, arguments: { 'x-max-length': 5, 'x-expires': 3600000 } })
  for (const payload of ['a', 'b', 'c']) {
    await publish('resized', payload)
  }
  const stored = () => api('GET', address('resized'))
  await open(address('resized'))
  await button(page, 'Change arguments …').click()
  await field(page, 'Arguments').fill('x-max-priority = 3')
  await button(page, 'Save').click()
  await expect(dialog(page)).toContainText('x-max-priority cannot change')
  await field(page, 'Arguments').fill('x-max-length = 50')
  await check('queue-change')
  await submit(page, 'Save')
  await expect(setting(page, 'max-length', 50)).toBeVisible()
  await expect(page.getByText('x-expires = 3600000')).toBeVisible()
  expect((await stored()).arguments).toEqual({ 'x-max-length': 50 })

  await button(page, 'Change arguments …').click()
  await field(page, 'Arguments').fill('x-max-length = 1')
  await field(page, 'Accept only the new arguments').check()
  await button(page, 'Save').click()
  await expect(dialog(page)).toContainText('This will remove 2 waiting messages from 1 queue.')
  await expect(dialog(page)).toContainText('can no longer declare the queue')
  await check('queue-change-impact')
  await submit(page, 'Save and remove the messages')
  expect((await stored()).previous_arguments).toBeUndefined()
  await button(page, 'Undo').click()
  await expect(page.getByText('2 of 2 messages').first()).toBeVisible()
  await expect.poll(stored).toMatchObject({ messages: 3, arguments: { 'x-max-length': 50 } })
})
