// The screens on a bad day: node 3 is down, there are 5,000 queues, and the names have markup. Argument: the address of another node.
import assert from 'node:assert/strict'
import { api, browser, check, open, page, problems, text } from './screen.js'

const address = process.argv[2]
const screens = [[1200, 'light'], [390, 'dark']]
const exchange = '<i>orders'
const queues = Array.from({ length: 5000 }, (_, i) => `<u>region.${i}`)

await page.goto(address)
await page.getByLabel('User').fill('guest')
await page.getByLabel('Password').fill('guest')
await page.keyboard.press('Enter')

// ---- the dead node comes before the queue that nobody reads
const concerns = page.locator('.concerns li')
await concerns.filter({ hasText: 'Node 3 does not reply' }).first().waitFor()
await concerns.filter({ hasText: '<i>forgotten' }).waitFor()
assert.match(await concerns.first().innerText(), /^Degraded/)
assert.match(await concerns.last().innerText(), /<i>forgotten/)
await check('outage-overview', screens)

// ---- only the dead node's column says that it is unreachable
await open('Cluster')
await page.getByText('No node may fail.').waitFor()
const catalog = page.getByRole('row', { name: /^catalog/ }).getByRole('cell')
await catalog.filter({ hasText: 'leads' }).waitFor()
assert.deepEqual((await catalog.allInnerTexts()).slice(2).map((cell) => cell === 'unreachable'), [false, false, true])
await check('outage-cluster', screens)

await open('Connections')
await text('This page is incomplete, because there was no reply from node 3.')
await page.getByRole('link', { name: '<b>billing' }).press('Enter')
await page.getByRole('table', { name: 'Channels' }).waitFor()
await check('outage-connection', screens)

// ---- the map shows a part of a large virtual host, and the way to the rest
await api('POST', 'definitions/%2F', {
  exchanges: [{ name: exchange, type: 'topic', durable: true }],
  queues: queues.map((name) => ({ name, durable: true, arguments: {} })),
  bindings: queues.map((name) => ({ source: exchange, destination: name, destination_type: 'queue', routing_key: name })),
})
await api('PUT', 'vhosts/second', {}) // adds a column
await api('PUT', 'policies/%2F/' + encodeURIComponent('<s>cap'), { pattern: 'forgotten', definition: { 'max-length': 1000, overflow: 'reject-publish' } })
await open('Queues')
const forgotten = page.getByRole('row', { name: /<i>forgotten/ })
await forgotten.getByRole('cell', { name: '<s>cap', exact: true }).waitFor()
await forgotten.getByRole('cell', { name: 'classic', exact: true }).waitFor()
await forgotten.locator('strong.warning', { hasText: '0' }).waitFor() // its consumers
for (const width of [390, 721, 961, 1181]) {
  await page.setViewportSize({ width, height: 800 })
  const name = await page.getByRole('link', { name: /^<i>forgotten/ }).boundingBox()
  assert.ok(name.width >= 100, `at ${width} px the names of the queues have ${name.width} px`)
}
await check('outage-queues', screens)

await open('Exchanges')
await page.getByRole('searchbox').fill(exchange)
await text('1 exchange')
await check('outage-exchanges', screens)

await open('Map')
await page.getByText('The busiest parts are shown.').waitFor()
await page.getByRole('link', { name: /^<b>billing; user guest; 1 connection/ }).first().waitFor()
assert.equal(await page.locator('svg.map .name', { hasText: '<u>region' }).count(), 12, 'one exchange does not fill the map')
await check('outage-map', screens)

await page.getByLabel('Around the queue').fill(queues[4321])
await page.keyboard.press('Enter')
await page.getByRole('heading', { name: `Map around ${queues[4321]}` }).waitFor()
await page.locator('svg.map .centre').waitFor()
await page.getByRole('link', { name: /more around <i>orders$/ }).waitFor()
assert.equal(await page.locator('svg.map .name').count(), 2, 'the siblings are left out')
await check('outage-neighbourhood', screens)
await page.locator('svg.map .centre a').first().press('Enter')
await page.getByRole('heading', { name: queues[4321], exact: true }).waitFor()

assert.deepEqual(problems, [])
await browser.close()
console.log('ok')
