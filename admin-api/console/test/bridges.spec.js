import { HOME, api, button, cluster, dialog, expect, field, logIn, row, submit, test } from './fixtures.js'

const queueAt = (page, end) => page.getByRole('group', { name: end }).getByLabel('Queue', { exact: true })

async function fillShovel(page, name, from, to) {
  await field(page, 'Name').fill(name)
  await queueAt(page, 'Source').fill(from)
  await queueAt(page, 'Destination').fill(to)
}

async function fillQueue(channel, queue, messages) {
  await channel.assertQueue(queue)
  for (let i = 0; i < messages; i++) {
    channel.sendToQueue(queue, Buffer.from(String(i)))
  }
  await channel.waitForConfirms()
}

const messagesIn = async (channel, queue) => (await channel.checkQueue(queue)).messageCount

/** A node of the test, to which no bridge connects, because bridge.allow is empty. */
const remote = async () => `amqp://app:hunter2@${new URL((await cluster.node(HOME)).amqp).host}`

test('a new shovel in shop moves the messages of shop, and keeps its count while it is paused', async ({ page, open, connect, check }) => {
  await api('PUT', 'vhosts/shop', {})
  const [root, shop] = [await connect(), await connect({ vhost: 'shop' })]
  await fillQueue(root, 'incoming', 5)
  await fillQueue(shop, 'incoming', 2000)
  await open('bridges')
  await page.getByText('No shovels').waitFor()
  await check('bridges-empty')
  await button(page, 'New shovel').click()
  await field(page, 'Virtual host').selectOption('shop')
  await fillShovel(page, 'sorting', 'incoming', 'sorted')
  await expect(field(page, 'Take from')).toHaveValue('shop')
  await expect(field(page, 'Send to')).toHaveValue('shop')
  await check('new-shovel')
  await submit(page, 'Create')

  await row(page, 'Shovels', 'incoming in shop sorted in shop 2,000 0 running').waitFor()
  expect([await messagesIn(shop, 'sorted'), await messagesIn(root, 'incoming')]).toEqual([2000, 5])
  await button(page, 'Pause sorting').click()
  await row(page, 'Shovels', '2,000 0 paused').waitFor()
  await fillQueue(shop, 'incoming', 1)
  await button(page, 'Resume sorting').click()
  await row(page, 'Shovels', '2,001 0 running').waitFor()
  await button(page, 'Restart sorting').click()

  await button(page, 'Edit … sorting').click()
  await field(page, 'Take from').selectOption('/')
  await submit(page, 'Save')
  await row(page, 'Shovels', 'incoming in / sorted in shop 5 0 running').waitFor()
  await button(page, 'Delete … sorting').click()
  await submit(page, 'Delete')
  await page.getByText('No shovels').waitFor()
})

test('New shovel refuses a taken name and a loop', async ({ page, open }) => {
  const value = { 'src-uri': 'amqp://', 'src-queue': 'a', 'dest-uri': 'amqp://', 'dest-queue': 'b' }
  await api('PUT', 'parameters/shovel/%2F/taken', { value })
  await open('bridges')
  await button(page, 'New shovel').click()
  for (const [name, to, cause] of [['taken', 'd', "shovel 'taken' in vhost '/' exists already"], ['loop', 'c', "the destination is the source queue 'c'"]]) {
    await fillShovel(page, name, 'c', to)
    await button(dialog(page), 'Create').click()
    await expect(dialog(page).getByRole('alert')).toContainText(cause)
  }
  expect(await api('GET', 'parameters/shovel')).toMatchObject([{ name: 'taken', value }])
})

test('an edit of a shovel keeps its hidden password and the keys without a field', async ({ page, open }) => {
  const value = {
    'src-uri': 'amqp://',
    'src-queue': 'outgoing',
    'src-consumer-name': ' 7 ',
    'src-queue-args': { 'x-max-length': 10 },
    'dest-uri': [await remote(), (await remote()) + '/other'],
    'dest-exchange': 'amq.fanout',
    'dest-exchange-key': '',
  }
  await api('PUT', 'parameters/shovel/%2F/far', { value })
  await open('bridges')
  await expect(row(page, 'Shovels', /^far/)).toContainText('bridge.allow')
  await button(page, 'far').click()
  await expect(dialog(page)).toContainText('app:[redacted]@')
  await page.keyboard.press('Escape')

  await button(page, 'Edit … far').click()
  await queueAt(page, 'Source').fill('leaving')
  await field(page, 'Take from').selectOption('shop')
  await button(dialog(page), 'Save').click()
  await expect(dialog(page).getByRole('alert')).toContainText('write it again')
  await field(page, 'Take from').selectOption('/')
  expect((await page.content()) + (await field(page, 'URI').inputValue())).not.toContain('hunter2')
  await submit(page, 'Save')

  expect((await api('GET', 'parameters/shovel/%2F/far')).value).toEqual({ ...value, 'src-queue': 'leaving' })
})

test('an upstream is created once, and an edit keeps its hidden password', async ({ page, open }) => {
  const uri = await remote()
  await open('bridges')
  const create = async (address) => {
    await button(page, 'New upstream').click()
    await field(page, 'Name').fill('east')
    await field(page, 'URI').fill(address)
    await field(page, 'Further settings').fill('max-hops = 2')
  }
  await create(uri)
  await submit(page, 'Create')
  await create('amqp:///shop')
  await button(dialog(page), 'Create').click()
  await expect(dialog(page).getByRole('alert')).toContainText('exists already')
  await submit(page, 'Cancel')

  await button(page, 'Edit … upstream east').click()
  await expect(field(page, 'URI')).toHaveValue(uri.replace('hunter2', '[redacted]'))
  await field(page, 'Further settings').fill('max-hops = 3')
  await submit(page, 'Save')
  expect((await api('GET', 'parameters/federation-upstream/%2F/east')).value).toEqual({ uri, 'max-hops': 3 })

  await api('PUT', 'exchanges/%2F/distant', { type: 'topic' })
  await api('PUT', 'policies/%2F/distant', { pattern: '^distant$', 'apply-to': 'exchanges', definition: { 'federation-upstream': 'east' } })
  await expect(row(page, 'Federation links', /^exchange distant.*east.*error/)).toContainText('bridge.allow')
  expect(await page.content()).not.toContain('hunter2')
})

test('federation brings the messages of another virtual host, and its link shows that', async ({ page, open, connect, check }) => {
  await api('PUT', 'vhosts/paris', {})
  const [here, paris] = [await connect(), await connect({ vhost: 'paris' })]
  await Promise.all([here, paris].map((channel) => channel.assertExchange('news', 'topic')))
  await here.assertQueue('readers')
  await here.bindQueue('readers', 'news', '#')
  await open('bridges')
  await button(page, 'New upstream').click()
  await field(page, 'Name').fill('france')
  await field(page, 'Take from').selectOption('paris')
  await check('new-upstream')
  await submit(page, 'Create')
  await api('PUT', 'policies/%2F/news', { pattern: '^news$', 'apply-to': 'exchanges', definition: { 'federation-upstream': 'france' } })

  await row(page, 'Federation links', 'exchange news in / france news in paris 0 running').waitFor()
  await expect.poll(() => api('GET', 'exchanges/paris/news/bindings/source')).not.toEqual([])
  paris.publish('news', 'weather', Buffer.from('rain'))
  await row(page, 'Federation links', 'news in paris 1 running').waitFor()
  expect(await messagesIn(here, 'readers')).toBe(1)
  await check('bridges')

  await button(page, 'Delete … upstream france').click()
  await submit(page, 'Delete')
  await row(page, 'Federation links', 'france').waitFor({ state: 'detached' })
})

test('a user with the tag monitoring reads a shovel, and is offered no change', async ({ page }) => {
  await api('PUT', 'users/watcher', { password: 'watcher', tags: 'monitoring' })
  await api('PUT', 'parameters/shovel/%2F/watched', { value: { 'src-uri': 'amqp://', 'src-queue': 'seen', 'dest-uri': 'amqp://', 'dest-queue': 'heard' } })
  await page.goto('/#/bridges')
  await logIn(page, 'watcher', 'watcher')
  await button(page, 'watched').click()
  await expect(dialog(page)).toContainText('heard')
  await page.keyboard.press('Escape')
  await expect(page.getByRole('button', { name: /^(New|Edit|Delete|Pause)/ })).toHaveCount(0)
  await expect(page.getByRole('alert')).toHaveCount(0)
})

test('the messages of a queue are moved by a shovel', async ({ page, open, connect, check }) => {
  const channel = await connect()
  await fillQueue(channel, 'moved.from', 1)
  await channel.assertQueue('moved.to')
  await open('queues/%2F/moved.from')
  await button(page, 'Move messages …').click()
  await page.getByLabel('To the queue').fill('moved.to')
  await check('move')
  await button(page, 'Move 1 message').click()
  await page.getByRole('link', { name: 'moved.to' }).click()
  await expect.poll(() => messagesIn(channel, 'moved.to')).toBe(1)
})

test('a shovel names a mistyped queue beforehand, and its source names the shovel', async ({ page, open, connect }) => {
  const channel = await connect()
  await Promise.all(['dead', 'revived'].map((queue) => channel.assertQueue(queue)))
  await open('bridges')
  await button(page, 'New shovel').click()
  await fillShovel(page, 'reviving', 'Dead', 'Revived')
  await expect(page.getByRole('group', { name: 'Source' })).toContainText('The queue Dead does not exist in /. The shovel will make it.')
  await field(page, 'Further settings').fill('dest-predeclared = true')
  await expect(page.getByRole('group', { name: 'Destination' })).toContainText('The queue Revived does not exist in /. The shovel will wait for it.')
  await fillShovel(page, 'reviving', 'dead', 'revived')
  await expect(dialog(page)).not.toContainText('does not exist')
  await submit(page, 'Create')
  await row(page, 'Shovels', /^reviving.*running/).waitFor()

  await open('queues/%2F/dead')
  await page.getByText('The shovel reviving consumes from this queue.').waitFor()
  await expect(page.getByText('None.', { exact: true })).toHaveCount(0)
})

test('an edit of a bridge keeps what someone else has changed meanwhile', async ({ page, open }) => {
  const bridges = [
    ['shovel', 'Edit … joint', { 'src-uri': 'amqp://', 'src-queue': 'left', 'dest-uri': 'amqp://', 'dest-queue': 'right' }],
    ['federation-upstream', 'Edit … upstream joint', { uri: 'amqp:///shop' }],
  ]
  await Promise.all(bridges.map(([component, , value]) => api('PUT', `parameters/${component}/%2F/joint`, { value })))
  await open('bridges')
  for (const [component, edit, value] of bridges) {
    const path = `parameters/${component}/%2F/joint`
    await button(page, edit).click()
    await field(page, 'Further settings').fill('reconnect-delay = 9')
    await api('PUT', path, { value: { ...value, 'ack-mode': 'on-publish' } })
    await submit(page, 'Save')
    expect((await api('GET', path)).value).toEqual({ ...value, 'ack-mode': 'on-publish', 'reconnect-delay': 9 })
  }
})
