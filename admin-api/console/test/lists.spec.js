// Long lists, and the addresses of pages.
import { api, button, expect, hold, test } from './fixtures.js'

const names = (prefix, count) => Array.from({ length: count }, (_, i) => prefix + String(i).padStart(4, '0'))

const declare = (queues) => api('POST', 'definitions/%2F', { queues: queues.map((name) => ({ name, durable: true, arguments: {} })) })

const queueLink = (page, name) => page.getByRole('link', { name, exact: true })

test('an address with a stray percent sign gets a message', async ({ page, open }) => {
  await open('queues/%2F/100%')
  await expect(page.getByRole('heading', { name: '100%' })).toBeVisible()
  await expect(page.getByRole('main')).toContainText(/does not exist|no queue/)
})

test('all rows of a filter are selected and deleted, also those out of sight', async ({ page, open }) => {
  await declare(names('doomed.', 150))
  await open('queues?filter=doomed.')
  await expect(queueLink(page, 'doomed.0000')).toBeVisible()
  await page.getByLabel('Select all queues').check()
  await expect(page.getByText('150 selected')).toBeVisible()
  await page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight))
  await expect(queueLink(page, 'doomed.0149')).toBeVisible()
  await button(page, 'Delete …').click()
  await button(page, 'Delete 150 queues').click()
  await expect(page.getByText('No queues match the filter.')).toBeVisible()
})

test('a selection ends with its filter, also while "Select all" loads', async ({ page, open }) => {
  await declare([...names('left.', 3), ...names('right.', 3)])
  await open('queues?filter=left.')
  const [all, rows] = [await hold(page, /page_size=500/), await hold(page, /filter=right/)]
  await page.getByLabel('Select all queues').check()

  await page.getByRole('searchbox').fill('right.')
  await expect(page.getByLabel('Select left.0000')).toBeDisabled()
  await expect(page.getByLabel('Select all queues')).not.toBeChecked()
  const late = page.waitForEvent('requestfinished', (request) => request.url().includes('page_size=500'))
  all.release()
  await late
  rows.release()

  await page.getByLabel('Select right.0001').check()
  await expect(page.getByRole('group', { name: 'Selected queues' }).locator('strong')).toHaveText('1 selected')
})

test('the overview counts the problems of all queues, or says that it does not', async ({ page, open, connect }) => {
  const queues = names('waiting.', 700)
  await declare(queues)
  const channel = await connect()
  for (const queue of [...queues, 'waiting.0699']) {
    channel.sendToQueue(queue, Buffer.from('job'))
  }
  await channel.waitForConfirms()
  const attention = page.getByRole('region', { name: 'Needs attention' })
  await open('overview')
  await expect(attention).toContainText(/No consumer 700 queues with 701 messages\s*waiting\.0699 /)

  await declare(names('many.', 5000))
  await expect(attention).toContainText(/No consumer at least \d+ queues with \d+ messages\s*waiting\.0699 /)
  await expect(attention).toContainText('only the busiest and the longest ones are examined')
})

test('a list of 5,000 queues has and asks for only the rows in sight, and Back returns to them', async ({ page, open }) => {
  await declare(names('many.', 5000))
  const asked = new Set()
  page.on('request', (request) => {
    const { pathname, searchParams } = new URL(request.url())
    if (pathname === '/api/queues') {
      asked.add(`page ${searchParams.get('page')} of ${searchParams.get('page_size')} rows`)
    }
  })
  await open('queues?filter=many.')
  await expect(page.getByRole('table', { name: 'Queues' })).toHaveAttribute('aria-rowcount', '5001')
  await page.evaluate(() => scrollTo(0, 3050 * 34))
  await expect(queueLink(page, 'many.3055')).toBeInViewport()
  expect(await page.getByRole('row').count()).toBeLessThan(50)
  expect([...asked]).toEqual(['page 1 of 100 rows', 'page 31 of 100 rows'])

  await queueLink(page, 'many.3055').click()
  await expect(page.getByRole('heading', { name: 'many.3055' })).toBeInViewport()
  await page.goBack()
  await expect(queueLink(page, 'many.3055')).toBeInViewport()

  await page.getByRole('searchbox').fill('many.4999')
  await expect(queueLink(page, 'many.4999')).toBeInViewport()
})

test('the map shows a part of 5,000 queues, and the way to the rest', async ({ page, open, check }) => {
  const queues = names('many.', 5000)
  await declare(queues)
  await api('POST', 'definitions/%2F', {
    exchanges: [{ name: 'regions', type: 'topic', durable: true }],
    bindings: queues.map((name) => ({ source: 'regions', destination: name, destination_type: 'queue', routing_key: name })),
  })
  const boxes = page.locator('svg.map .name')
  await open('map')
  await expect(page.getByText('The busiest parts are shown.')).toBeVisible()
  await expect(boxes.filter({ hasText: 'many.' }), 'one exchange does not fill the map').toHaveCount(12)
  await check('map-large')

  await page.getByLabel('Around the queue').fill('many.4321')
  await page.keyboard.press('Enter')
  await expect(page.getByRole('heading', { name: 'Map around many.4321' })).toBeVisible()
  await expect(page.getByRole('link', { name: /more around regions$/ })).toBeVisible()
  await expect(boxes, 'the siblings are left out').toHaveCount(2)
  await check('map-neighbourhood')
  await page.locator('svg.map .centre a').first().press('Enter')
  await expect(page.getByRole('heading', { name: 'many.4321', exact: true })).toBeVisible()
})
