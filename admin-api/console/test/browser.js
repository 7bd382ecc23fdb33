// Uses each screen of the console in Chromium, as a person would. Argument: the address of a node.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { api, browser, button, check, focus, open, page, problems, text } from './screen.js'
import { countHere } from './tasks.js'

const address = process.argv[2]
const queue = 'console.test'

// ---- logging in
await page.goto(address)
await page.getByLabel('Password').waitFor()
await check('login')
await page.getByLabel('User').fill('guest')
await page.getByLabel('Password').fill('wrong')
await page.keyboard.press('Enter')
await page.getByRole('alert').waitFor()
await page.getByLabel('Password').fill('guest')
await page.keyboard.press('Enter')
await page.getByRole('heading', { name: 'Needs attention' }).waitFor()
assert.equal(await page.evaluate(() => document.cookie + localStorage.length + sessionStorage.length), '00', 'scripts see no login')
await page.reload()
await page.getByRole('status').waitFor()
await check('overview')

// ---- a filling disk: the real one is too large to fill, so the reply of the node gets a warning
const filler = { vhost: '/', name: '<b>orders</b>', bytes: 3 * 2 ** 30, bytes_per_second: 2 ** 20 }
const filling = { kind: 'disk_filling', severity: 'warning', text: `the disk of node 1 will be full: queue '${filler.name}'` }
const healthy = await api('GET', 'quorate/v1/cluster')
const disks = [{ node: 1, seconds_until_full: 600, queues: [filler] }, { node: 2, queues: [filler] }]
await page.route('**/api/quorate/v1/cluster', (route) => route.fulfill({ json: { ...healthy, notices: [filling.text], named_problems: [filling], disks } }))
await page.reload()
await page.getByRole('listitem').filter({ hasText: filling.text }).getByRole('link', { name: 'Disk' }).click()
await page.getByRole('row', { name: '<b>orders</b> / 3 GiB 1 MiB/s node 1: full in 10 min' }).waitFor()
assert.equal(await page.getByRole('link', { name: filler.name }).count(), 1, 'only the disk that fills is listed')
await check('filling disk')
await page.unroute('**/api/quorate/v1/cluster')

// ---- a queue: declare, publish, bind, read without taking
await api('DELETE', `queues/%2F/${queue}`).catch(() => {}) // of a run that failed
await open('Queues')
await button('New queue').click()
await page.keyboard.press('Escape')
await focus('New queue') // a closed window gives it back
await page.keyboard.press('Enter')
await page.getByLabel('Name', { exact: true }).fill(queue)
await button('Declare').click()
await page.getByRole('heading', { name: queue }).waitFor()
for (const body of ['{"order": 1}', '{"order": 2}']) {
  await page.getByLabel('Body').fill(body)
  await button('Publish').click()
  await text('Stored')
}
await page.getByText('No consumer reads the queue. 2 messages wait.').waitFor()
await page.getByLabel('Routing key').fill('console.#')
await button('Bind').click()
await button('Unbind', false).waitFor()
await check('queue')
await page.getByRole('link', { name: 'Messages' }).click()
await page.getByRole('searchbox').fill('"ORDER": 2')
await text('1 match in 2 messages')
await page.locator('summary').click()
await button('hex').click()
await page.getByText('7b 22 6f 72').waitFor()
await button('Transform').click()
await page.getByLabel('Steps').fill('set body.from = missing')
await button('Try').click()
await page.getByText("undeclared reference to 'missing'").waitFor()
await page.getByLabel('Steps').fill('set body.from = routing_key\nset headers.order = body.order')
await button('Try').click()
await page.getByText(`"from": "${queue}"`).waitFor()
await text('{"order":2}') // the headers
await check('messages')
const state = await api('GET', `queues/%2F/${queue}`)
assert.deepEqual([state.messages_ready, state.messages_unacknowledged, state.message_stats.deliver_get], [2, 0, 0], 'reading delivers nothing')

// ---- live: a new message comes, and one that a consumer takes is gone
await page.getByRole('searchbox').fill('order')
await page.getByLabel('Live').check()
await page.locator('summary').nth(1).filter({ hasText: '{"order": 1}' }).waitFor() // only the live list has the oldest one last
await text('2 matches in 2 messages')
await api('POST', 'exchanges/%2F/amq.default/publish', { routing_key: queue, payload: '{"order": 3}', payload_encoding: 'string', properties: {} })
await api('POST', `queues/%2F/${queue}/get`, { count: 1, ackmode: 'ack_requeue_false', encoding: 'auto' })
await page.locator('summary', { hasText: '{"order": 3}' }).waitFor()
await page.locator('summary', { hasText: '{"order": 1}' }).getByText('gone').waitFor()
await text('2 matches in 2 messages, 1 gone')

// ---- a long queue is shown in parts; a dead letter says where it died
const dying = 'console.dying'
await api('PUT', `queues/%2F/${dying}`, { arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'console.dead' } })
await api('PUT', 'queues/%2F/console.dead', {})
const letter = { routing_key: dying, payload: 'x', payload_encoding: 'string', properties: {} }
await Promise.all(Array.from({ length: 51 }, () => api('POST', 'exchanges/%2F/amq.default/publish', letter)))
await api('POST', `queues/%2F/${dying}/get`, { count: 51, ackmode: 'reject_requeue_false', encoding: 'auto' })
while ((await api('GET', 'queues/%2F/console.dead')).messages !== 51) {
  await page.waitForTimeout(100) // dead letters arrive after the reply, and the screen reads its list only once
}
await page.goto(`${address}/#/queues/%2F/console.dead/messages`)
await text('the first 50 of 51 messages')
await page.locator('summary').first().click()
await page.getByText(`${dying}: rejected, `).waitFor()

// ---- a queue is paused; chosen messages are retried, moved and deleted; names and bodies stay text

const everyScreen = [[1200, 'light'], [1200, 'dark'], [320, 'light'], [320, 'dark']]
const parked = 'console.<b>parked\u202e\u0007txt'
const parkedAsShown = 'console.<b>parked\\u202e\\u0007txt'
const select = (position) => page.getByLabel(`Select message ${position}`, { exact: true }).check()
await api('PUT', `queues/%2F/${encodeURIComponent(parked)}`, {})
await button('Pause').click()
await text('The queue is paused.')
assert.deepEqual(await api('POST', 'queues/%2F/console.dead/get', { count: 1 }), [])
await select(1)
await select(2)
await check('repair-selection', everyScreen)
await button('Retry the selected messages …').click()
await text(`2 messages to ${dying}`)
await button('Retry 2 messages').click()
await text('2 messages retried.')
await button('Close').click()
await text('49 messages')
await select(3)
await select(4)
await button('Move the selected messages …').click()
await page.getByLabel('To the queue').fill('console.missing')
await button('Move 2 messages').click()
await page.getByText("no queue 'console.missing'").waitFor()
await page.getByLabel('To the queue').fill(parked)
await check('repair-move')
await api('POST', 'quorate/v1/queues/%2F/console.dead/messages/delete', { positions: [4] })
await button('Move 2 messages').click()
await text(`1 message to ${parkedAsShown}`)
await text('Skipped 4: it is not in the queue')
await check('repair-result')
await button('Close').click()
await text('47 messages')
await select(5)
await button('Select the whole queue').click()
await button('Delete the selected messages …').click()
await focus('Cancel')
await check('repair-delete')
await button('Delete 47 messages').click()
await button('Close').click()
await button('Undo').waitFor()
await button('Dismiss').click()
await api('DELETE', 'quorate/v1/trash/' + (await api('GET', 'quorate/v1/trash')).entries.find((one) => one.cause === 'messages_deleted').id)
await text('The queue is empty.')
await button('Resume').click()
await button('Pause').waitFor()
assert.equal((await api('GET', `queues/%2F/${dying}`)).messages, 2)

await api('POST', 'exchanges/%2F/amq.default/publish', { ...letter, routing_key: parked, payload: '<i>pay\u202e001' })
await api('POST', `queues/%2F/${encodeURIComponent(parked)}/get`, { count: 1, ackmode: 'ack_requeue_false' })
await page.goto(`${address}/#/queues/%2F/${encodeURIComponent(parked)}`)
await page.getByRole('heading', { name: parkedAsShown }).waitFor()
await button('Pause').click()
await text('The queue is paused, and delivers nothing. 1 message waits.')
await page.getByRole('table', { name: 'Time in the queue' }).getByRole('img', { name: '100 %' }).waitFor()
await page.locator('.figure', { hasText: /^Oldest\d+ s$/ }).waitFor()
await check('repair-paused', everyScreen)
await page.getByRole('link', { name: 'Messages' }).click()
await text('<i>pay\\u202e001')
await Promise.all([dying, 'console.dead', parked].map((name) => api('DELETE', `queues/%2F/${encodeURIComponent(name)}`)))

// ---- the list has a filter with conditions, and says which there are
await api('PUT', 'queues/%2F/empty.console', {})
await open('Queues')
await page.keyboard.press('Control+k')
await page.keyboard.type('console. ready>1')
await page.getByText('1 of').waitFor()
await button('consumers=0').click()
await page.getByRole('link', { name: queue }).waitFor()
await page.getByRole('searchbox').fill('ready>many')
await page.getByText("expected a number, got 'many'").waitFor()

// ---- where it would go
await open('Routing')
await text('Enter a routing key.')
await page.getByLabel('Routing key').fill('console.x')
await text('To 1 queue.')
await page.getByLabel('Routing key').fill('elsewhere')
await page.getByText('To no queue').waitFor()
await check('routing')

// ---- policies with their matches while typing
await open('Policies')
await button('New policy').click()
await page.getByLabel('Name', { exact: true }).fill('console')
await page.getByLabel('Pattern').fill('^console\\.')
await text('1 queue')
await page.getByLabel('Settings').fill('max-length = 1000\ndead-letter-routing-key = 2024')
await check('policy')
await button('Save').click()
await text('max-length = 1000') // exactly: a hint in the open window contains it
await check('policies')
assert.deepEqual((await api('GET', 'policies/%2F/console')).definition, { 'dead-letter-routing-key': '2024', 'max-length': 1000 })
await button('Delete … console').click()
await text('1 queue')
await button('Delete').click()
await page.getByText('max-length = 1000').waitFor({ state: 'detached' })

// ---- a policy that removes messages asks first, and can be undone
await api('PUT', 'queues/%2F/slipped', { durable: true })
for (const payload of ['a', 'b', 'c']) {
  await api('POST', 'exchanges/%2F/amq.default/publish', { routing_key: 'slipped', payload, payload_encoding: 'string', properties: {} })
}
await button('New policy').click()
await page.getByLabel('Name', { exact: true }).fill('slip')
await page.getByLabel('Pattern').fill('^slipped$')
await page.getByLabel('Settings').fill('max-length = 1')
await button('Save').click()
await text('This will remove 2 waiting messages from 1 queue.')
await focus('Cancel')
await check('policy-impact')
await button('Save and remove the messages').click()
await button('Undo').click()
await text('Restored 2 of 2 messages.')
assert.ok(!(await api('GET', 'policies')).some((one) => one.name === 'slip'))
await button('Dismiss').click()
await api('DELETE', 'queues/%2F/slipped?forever=true')
await api('DELETE', 'quorate/v1/trash/' + (await api('GET', 'quorate/v1/trash?queue=slipped')).entries[0].id)

// ---- a stream is read from an offset; a named consumer has a lag

await open('Queues')
await button('New queue').click()
await page.getByLabel('Name', { exact: true }).fill('console.log')
await page.getByLabel('A stream').check()
await page.getByLabel('Arguments').fill('release = 1.50\nid = 12345678901234567890\nfloor = 4\nx-max-length-bytes = 1e9')
await button('Declare').click()
await text('None. A consumer with a name stores how far it has read.')
assert.deepEqual((await api('GET', 'queues/%2F/console.log')).arguments, { release: '1.50', id: '12345678901234567890', floor: 4, 'x-max-length-bytes': 1e9, 'x-queue-type': 'stream' })
assert.equal(await button('Purge …').count(), 0, 'a stream cannot be purged')
for (const payload of ['zero', 'one', 'two']) {
  await api('POST', 'exchanges/%2F/amq.default/publish', { routing_key: 'console.log', payload, payload_encoding: 'string', properties: {} })
}
await page.getByRole('link', { name: 'Messages' }).click()
await text('3 messages')
await page.getByLabel('Begin at').fill('2')
await text('1 message')
await page.locator('summary', { hasText: 'two' }).waitFor()
await check('stream-messages')
await page.getByLabel('Begin at').fill('soon')
await page.getByText('an age such as 10m').waitFor()
await api('DELETE', 'queues/%2F/console.log')
await open('Overview')
await page.locator('.concerns').getByText(/^Consumer 'ledger' of stream 'invoices' .* is stuck at offset 2: 3 messages wait$/).waitFor()
await page.goto(`${address}/#/queues/%2F/invoices`) // has five messages; "ledger" has acked two and got one more
await page.getByRole('row', { name: 'ledger 1 3 1' }).waitFor()
await page.getByRole('table', { name: 'Consumers' }).getByRole('cell', { name: '2', exact: true }).waitFor()
await check('stream')
await api('DELETE', 'queues/%2F/invoices')

// ---- messages are moved; a shovel is paused and resumed, and says why it does not run

await Promise.all(['moved.from', 'moved.to'].map((name) => api('PUT', `queues/%2F/${name}`, {})))
await api('POST', 'exchanges/%2F/amq.default/publish', { ...letter, routing_key: 'moved.from' })
await page.goto(`${address}/#/queues/%2F/moved.from`)
await button('Move messages …').click()
await page.getByLabel('To the queue').fill('moved.to')
await check('move')
await button('Move 1 message').click()
await page.getByRole('link', { name: 'moved.to' }).click()
await page.getByText('1 message waits').waitFor()
await api('PUT', 'parameters/shovel/%2F/far', { value: { 'src-uri': 'amqp://', 'src-queue': 'moved.from', 'dest-uri': `amqp://app:secret@${new URL(address).host}` } })
await api('PUT', 'parameters/federation-upstream/%2F/east', { value: { uri: `amqp://app:secret@${new URL(address).host}` } })
await api('PUT', 'exchanges/%2F/moved.events', { type: 'topic' })
await api('PUT', 'policies/%2F/linked', { pattern: '^moved', 'apply-to': 'exchanges', definition: { 'federation-upstream': 'east' } })
// A real migration needs RabbitMQ. The fields are those of Migration in docs/openapi.json.
const side = (messages) => ({ messages, consumers: 1, connections: 2 })
const moving = { vhost: '/', name: 'moved.to', direction: 'pull', moved: 1200, rabbitmq: side(300), quorate: side(5) }
const tally = { vhost: '/', name: 'counted', taken: 1200, stored: 1190, returned: 4, left: 300, dropped: 0 }
const migration = { source: 'http://rabbit:15672', phase: 'running', started_at: Date.now(), read_at: Date.now(), problems: [], rabbitmq: side(300), quorate: side(5), queues: [moving], clients: ['app@10.0.0.9:40000'], account: [tally] }
await page.route('**/api/migration', (route) => route.fulfill({ json: migration }))
await open('Bridges')
await page.getByRole('row', { name: 'moved.to to here 1,200 300 / 1 5 / 1' }).waitFor()
await page.getByRole('row', { name: 'counted 1,200 1,190 4 300 0' }).waitFor()
await page.getByRole('row', { name: 'exchange moved.events' }).waitFor()
await button('New shovel').click()
await page.getByLabel('Name', { exact: true }).fill('back')
await page.getByLabel('Settings').fill('src-uri = amqp://\nsrc-queue = moved.to\ndest-uri = amqp://\ndest-queue = moved.from')
await button('Save').click()
await page.getByRole('row', { name: 'back moved.to moved.from 1 0 running' }).waitFor()
await page.getByRole('table', { name: 'Shovels' }).getByText('bridge.allow').waitFor()
await button('Pause back').click()
await button('Resume back').waitFor()
await check('bridges')
assert.ok(!(await page.content()).includes('secret'))
await button('Resume back').click()
await button('Restart back').click()
await button('Delete … back').click()
await button('Delete').click()
await button('Pause back').waitFor({ state: 'detached' })
await page.unroute('**/api/migration')
await page.getByRole('heading', { name: 'Migration' }).waitFor({ state: 'detached' })
for (const one of ['parameters/shovel/%2F/far', 'policies/%2F/linked', 'parameters/federation-upstream/%2F/east', 'exchanges/%2F/moved.events']) {
  await api('DELETE', one)
}
await Promise.all(['moved.from', 'moved.to'].map((name) => api('DELETE', `queues/%2F/${name}`)))

// ---- the others
await open('Connections')
await page.getByRole('searchbox').fill('BILL')
await text('2 connections')
await check('connections')
await page.getByRole('link', { name: 'reminders' }).click()
await page.getByRole('link', { name: 'Messages' }).click()
await page.locator('summary').click()
await page.getByRole('link', { name: 'billing' }).waitFor() // who has the message
await open('Cluster')
await page.getByRole('cell', { name: 'catalog' }).waitFor()
await check('cluster')

// ---- a leader moves, a node is drained and resumed, definitions go out and in
const leader = page.getByLabel('Leader of shard 0')
const next = (await leader.inputValue()) === '1' ? '2' : '1'
await leader.selectOption(next)
await page.waitForFunction(([element, node]) => !element.disabled && element.value === node, [await leader.elementHandle(), next])
await button('Drain … node 3').click()
await page.getByText('may fail.').waitFor()
await button('Drain').click()
await button('Resume … node 3').click()
await button('Resume').click()
await button('Drain … node 3').waitFor()
const [file] = await Promise.all([page.waitForEvent('download'), button('Export').click()])
const definitions = JSON.parse(readFileSync(await file.path(), 'utf8'))
assert.ok(definitions.queues.some((one) => one.name === queue))
definitions.queues = [{ name: 'console.imported', vhost: '/', durable: true, arguments: {} }]
await page.getByLabel('Import a file').setInputFiles({ name: 'mine.json', mimeType: 'application/json', buffer: Buffer.from(JSON.stringify(definitions)) })
await page.getByRole('dialog', { name: 'Import mine.json' }).waitFor()
await check('import')
await button('Import 1 definition').click()
await page.getByRole('dialog').waitFor({ state: 'detached' })
await api('DELETE', 'queues/%2F/console.imported')

// The window suggests the first virtual host, also if their list arrives after it has opened.
let answerVhosts
const mayAnswerVhosts = new Promise((resolve) => (answerVhosts = resolve))
await page.route((url) => url.pathname === '/api/vhosts', (route) => mayAnswerVhosts.then(() => route.continue()))
await open('Access')
await button('New user').click()
await page.getByLabel('Name', { exact: true }).fill('console-test')
answerVhosts()
await page.getByLabel('May do everything in').getByText('/', { exact: true }).waitFor({ state: 'attached' })
await page.unrouteAll({ behavior: 'wait' })
await page.getByLabel('Password').fill('a password')
await button('Save').click()
await button('all in / for console-test').click()
await page.getByLabel('Read').fill('^console')
await button('Save').click()
await page.getByText('read ^console').waitFor()
const stranger = await (await browser.newContext()).newPage()
await stranger.goto(address)
await stranger.getByLabel('User').fill('console-test')
await stranger.getByLabel('Password').fill('a password')
await stranger.keyboard.press('Enter')
await stranger.getByText('console-test may not use the console.').waitFor()
await button('console-test').click()
await page.getByLabel('Tags').fill('management')
await button('Save').click()
await page.getByRole('cell', { name: 'management' }).waitFor()
const login = { headers: { Authorization: 'Basic ' + btoa('console-test:a password') } }
assert.equal((await fetch(address + '/api/whoami', login)).status, 200, 'other tags keep the password')
await page.getByLabel('New virtual host').fill('console')
await button('Create').click()
await page.getByRole('link', { name: 'console', exact: true }).waitFor()
await check('access')
await button('Delete … console-test').click()
await button('Delete').click()
await button('console-test').waitFor({ state: 'detached' })

// ---- the counts of a queue that is down are unknown, not 0; other tests share the cluster, so only the replies say that it is down
const isOfQueues = (url) => url.pathname === '/api/queues' || url.pathname === `/api/queues/%2F/${queue}`
await page.route(isOfQueues, async (route) => {
  const json = await (await route.fetch()).json()
  for (const one of json.items ?? [json]) {
    one.state = 'down' // as the API reports such a queue
    Object.keys(one).filter((field) => /^(message|consumer|memory|dropped)/.test(field)).forEach((field) => delete one[field])
  }
  await route.fulfill({ json })
})
await page.goto(`${address}/#/queues?filter=${queue}`)
await page.getByRole('row', { name: queue }).first().getByText('unknown').nth(2).waitFor()
await page.goto(`${address}/#/queues/%2F/${queue}`)
for (const name of ['Ready', 'Unacknowledged', 'Consumers', 'Size']) {
  await page.locator('.figure', { hasText: name }).getByText('unknown').waitFor()
}
await page.unrouteAll({ behavior: 'wait' })

// ---- purging and deleting say what is lost, and only selected queues are purged
await api('PUT', `queues/console/${queue}`, {})
await open('Queues')
await page.getByLabel(`Select ${queue} in console`).waitFor()
await page.getByLabel(`Select ${queue}`, { exact: true }).check()
await text('1 selected')
await button('Purge …').click()
await text('2 messages')
await focus('Cancel') // Enter alone loses nothing
await check('purge')
await button('Purge 2 messages').click()
await button('Undo').waitFor()
await check('undo')
await button('Undo').click()
await text('Restored 2 of 2 messages.')
await button('Dismiss').click()

// ---- the story of a message, and who uses what
const id = '<b>order</b> & 1'
const traced = '<i>traced</i>'
await api('PUT', `queues/%2F/${encodeURIComponent(traced)}`, { durable: true, arguments: { 'x-message-ttl': 0 } })
await api('POST', 'exchanges/%2F/amq.default/publish', { routing_key: traced, properties: { message_id: id }, payload: '', payload_encoding: 'string' })
await api('POST', 'exchanges/%2F/amq.topic/publish', { routing_key: '<u>typo</u>', properties: {}, payload: '', payload_encoding: 'string' })
await open('Routing')
await page.getByRole('row', { name: "<u>typo</u> admin API of user 'guest'" }).waitFor()
await check('unroutable keys')
await page.goto(`${address}/#/queues/%2F/${encodeURIComponent(traced)}/clients`)
await page.getByRole('row', { name: "admin API of user 'guest' default exchange 1" }).waitFor()
await check('clients of a queue')
await page.getByRole('link', { name: 'What has become of its latest messages?' }).click()
await page.getByRole('heading', { name: `Message 1: ${id}` }).waitFor()
await page.getByLabel('By', { exact: true }).selectOption('id')
await page.getByLabel('Value').fill('unknown')
await page.keyboard.press('Enter')
await page.getByText('No record matches.').waitFor()
await page.getByLabel('Value').fill(id)
await page.keyboard.press('Enter')
await text(`Expired by the time to live of queue '${traced}' (message-ttl), and was dropped.`)
await check('find')
await api('DELETE', `queues/%2F/${encodeURIComponent(traced)}`)
await page.goto(`${address}/#/connections/${encodeURIComponent('<b>10.0.0.9:40000 -> 10.0.0.1:5672')}`)
await text('The connection is closed, or its node does not answer.')

// ---- the page of a connection
await open('Connections')
await page.getByRole('row', { name: /reminders|invoices/ }).getByRole('link', { name: 'billing' }).press('Enter')
await page.getByRole('table', { name: 'Channels' }).waitFor()
await page.getByRole('term').filter({ hasText: 'TLS' }).waitFor()
await page.getByRole('heading', { name: 'Consumes from' }).waitFor()
await check('connection')

// ---- exchanges, and the map, by keyboard and with markup in each name
const [entry, work, letters] = ['<i>entry', '<b>work', '<u>parked']
const inPath = encodeURIComponent
await api('PUT', `exchanges/%2F/${inPath(entry)}`, { type: 'topic' })
await api('PUT', `queues/%2F/${inPath(letters)}`, {})
await api('PUT', `queues/%2F/${inPath(work)}`, { arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': letters } })
await api('POST', `bindings/%2F/e/${inPath(entry)}/q/${inPath(work)}`, { routing_key: '<s>.#' })
await open('Exchanges')
await page.getByRole('searchbox').fill(entry)
await text('1 exchange')
await check('exchanges')
await page.getByRole('link', { name: entry }).press('Enter')
await page.getByRole('link', { name: 'Show on the map' }).press('Enter')
await page.getByRole('link', { name: `${entry}; topic exchange; to ${work}` }).waitFor()
await check('map')
await page.getByRole('group', { name: 'Map', exact: true }).press('Tab')
await page.keyboard.press('Tab')
await page.keyboard.press('Enter')
await page.getByRole('heading', { name: work }).waitFor()
await open('Map')
await page.getByRole('link', { name: 'billing; user guest; 1 connection; to default exchange' }).waitFor()
await check('map of a virtual host')
await page.getByLabel('Around the queue').fill('none')
await page.keyboard.press('Enter')
await page.getByRole('alert').waitFor()
for (const name of [`exchanges/%2F/${inPath(entry)}`, `queues/%2F/${inPath(work)}`, `queues/%2F/${inPath(letters)}`]) {
  await api('DELETE', name)
}

// ---- what the broker has put into the trash needs attention, ends a story, and returns with the other entries of its queue
const capped = 'console.capped'
await api('PUT', `queues/%2F/${capped}`, { durable: true, arguments: { 'x-dead-letter-exchange': 'nowhere', 'x-max-length': 2 } })
const publishCapped = (id) => api('POST', 'exchanges/%2F/amq.default/publish', { routing_key: capped, payload: id, payload_encoding: 'string', properties: { message_id: id } })
for (const id of ['pushed-out', 'second', 'third']) {
  await publishCapped(id)
}
await open('Overview')
await page.getByRole('listitem').filter({ hasText: capped }).getByText('1 message of the queue is in the trash').waitFor()
await page.getByRole('listitem').filter({ hasText: 'The broker has put messages into the trash' }).getByRole('link', { name: 'Trash' }).waitFor()
await check('overview with trash')
await page.goto(`${address}#/find?by=id&text=pushed-out`)
await page.getByText('quorate trash restore --id').waitFor()
await check('story with trash')
await api('POST', `queues/%2F/${capped}/get`, { count: 1, ackmode: 'ack_requeue_false', encoding: 'auto' })
await api('DELETE', `queues/%2F/${capped}/contents`)
await open('Trash')
await page.getByRole('row').filter({ hasText: capped }).filter({ hasText: 'Removed because the dead-letter exchange was missing' }).getByRole('button', { name: 'Restore' }).click()
await page.getByLabel('Entries, the oldest first').selectOption('queue')
await check('restore of all entries')
await button('Restore 2 messages').click()
await page.getByText(`Restored into ${capped}`, { exact: true }).nth(1).waitFor()
await api('DELETE', `queues/%2F/${capped}?forever=true`)

// ---- the trash restores under another name, and drops for ever
const copy = '<img src=x onerror=alert(1)>'
await api('DELETE', `queues/%2F/${queue}/contents`)
await open('Trash')
await button(`Restore … ${queue}`).click()
await page.getByLabel('Another name').fill(copy)
await check('restore')
await button('Restore 2 messages').click()
await text(`Restored into ${copy}`)
await api('DELETE', `queues/%2F/${encodeURIComponent(copy)}`)
await button(`Drop … ${copy}`).waitFor()
await check('trash')
await button(`Drop … ${copy}`).click()
await button('Drop for ever').click()
await button(`Drop … ${copy}`).waitFor({ state: 'detached' })
await open('Queues')
await page.getByRole('dialog').waitFor({ state: 'detached' })
await page.getByLabel(`Select ${queue}`, { exact: true }).check()
await button('Delete …').click()
await text('No message is lost.')
await button('Delete 1 queue').click()
await page.getByLabel(`Select ${queue}`, { exact: true }).waitFor({ state: 'detached' })
await check('queues')
await page.setViewportSize({ width: 320, height: 800 })
await page.getByRole('link', { name: `${queue} console`, exact: true }).waitFor() // with the virtual host
await page.setViewportSize({ width: 1200, height: 800 })
await open('Access')
await button('Delete … console').click()
await text('1 queue')
await button('Delete').click()
await page.getByRole('link', { name: 'console', exact: true }).waitFor({ state: 'detached' })

// ---- the deletion of a virtual host is undone with all its queues, and without an earlier purge
const shop = 'console.shop'
await api('PUT', `vhosts/${shop}`, {})
for (let i = 0; i < 9; i++) {
  await api('PUT', `queues/${shop}/cart.${i}`, { durable: true })
  await api('POST', `exchanges/${shop}/amq.default/publish`, { routing_key: `cart.${i}`, properties: {}, payload: 'item', payload_encoding: 'string' })
}
await api('DELETE', `queues/${shop}/cart.0/contents`)
await button(`Delete … ${shop}`).click()
await button('Delete').click()
await text(`Deleted virtual host ${shop}.`) // until then, the offer is that of the last deletion
// the offer follows the trash; the real one is too large to fill, so only its replies say that entries have yielded
const kept = await api('GET', `quorate/v1/trash?vhost=${shop}`)
for (const [prefix, part, offers] of [['cart.1', 'A part of this', 1], ['c', 'This', 0]]) {
  const entries = kept.entries.map((one) => (one.name.startsWith(prefix) ? { ...one, state: 'yielded', note: 'room is short' } : one))
  await page.route('**/api/quorate/v1/trash', (route) => route.fulfill({ json: { ...kept, entries } }))
  await text(`${part} cannot be undone, because room is short.`)
  assert.equal(await button('Undo').count(), offers)
}
await page.unroute('**/api/quorate/v1/trash')
await button('Undo').click()
await text('Restored 8 of 8 messages.')
await button('Dismiss').click()
assert.equal((await api('GET', `queues/${shop}`)).length, 9, 'the empty queue has returned too')

// ---- an exchange returns from the page of the trash
await api('PUT', `exchanges/${shop}/events`, { type: 'topic' })
await api('POST', `bindings/${shop}/e/events/q/cart.1`, { routing_key: 'a' })
await api('DELETE', `exchanges/${shop}/events`)
await open('Trash')
await button('Restore … events').click()
await text('It had 1 binding.')
await check('restore of an exchange')
await button('Restore').click()
await button('Restore … events').waitFor({ state: 'detached' })
assert.equal((await api('GET', `exchanges/${shop}/events/bindings/source`)).length, 1)
await api('DELETE', `vhosts/${shop}?forever=true`)

// ---- a long list has its rows where one scrolls to; many queues are deleted in one step
await open('Queues')
for (let i = 100; i < 250; i += 10) {
  await Promise.all(Array.from({ length: 10 }, (_, k) => api('PUT', `queues/%2F/console.many.${i + k}`, {})))
}
await page.getByRole('searchbox').fill('console.many')
await page.getByText('150 of').waitFor()
await page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight))
await page.getByRole('link', { name: 'console.many.249' }).waitFor()
assert.equal(await page.getByRole('link', { name: 'console.many.100' }).count(), 0, 'only rows in sight exist')
await page.getByLabel('Select all queues').check()
await text('150 selected')
await button('Delete …').click()
await button('Delete 150 queues').click()
await text('No queues match the filter.')
await api('DELETE', 'queues/%2F/empty.console')

// ---- docs/benchmarks.md has these numbers
for (const [task, steps] of Object.entries(await countHere(page, address))) {
  console.log(`task: ${task}: ${steps}`)
}

await button('Log out').click()
await page.getByLabel('Password').waitFor()
const refused = await page.evaluate(() => fetch('/api/whoami', { headers: { 'X-Quorate-Console': '1' } }).then((reply) => reply.status))
assert.equal(refused, 401)
assert.deepEqual(problems, [])
await browser.close()
console.log('ok')
