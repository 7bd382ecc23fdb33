import { api, button, cluster, dialog, expect, field, logIn, row, submit, test } from './fixtures.js'

const declare = (name, type = 'classic') => api('PUT', `queues/%2F/${name}`, { durable: true, type })
const reach = (page) => page.getByRole('group', { name: 'Where it applies' })
const policyRow = (page, table, name) => page.getByRole('table', { name: table, exact: true }).getByRole('row').filter({ has: page.getByRole('cell', { name, exact: true }) })

async function begin(page, action, name, pattern, settings) {
  await button(page, action).click()
  await field(page, 'Name').fill(name)
  await field(page, 'Pattern').fill(pattern)
  await field(page, 'Settings').fill(settings)
}

test('a pattern shows the queues to which the policy will really apply', async ({ page, open, check }) => {
  await open('policies')
  await expect(page.getByText('No policies yet')).toBeVisible()
  await Promise.all([declare('typed.free'), declare('typed.held'), declare('typed.tied'), declare('typed.log', 'stream')])
  await api('PUT', 'policies/%2F/holder', { pattern: '^typed.held', priority: 5, definition: { 'max-length': 9 } })
  await api('PUT', 'policies/%2F/twin', { pattern: '^typed.tied', definition: { 'max-length': 9 } })

  await begin(page, 'New policy', 'typed', '^typed\\.', 'max-length = 1000\ndead-letter-routing-key = 2024')

  await expect(reach(page)).toContainText('1 queue: typed.free')
  await expect(reach(page)).toContainText("The policy has no effect in queue 'typed.held', because policy 'holder' comes first.")
  await expect(reach(page)).toContainText("max-length has no effect in queue 'typed.log', because streams lack it")
  await expect(reach(page)).toContainText("Policy 'twin' has the same priority and also matches queue 'typed.tied'")
  await check('policy-editor')
  await field(page, 'Priority').fill('1')
  await expect(reach(page)).toContainText('2 queues: typed.free, typed.tied')
  await expect(reach(page)).not.toContainText('same priority')
  await field(page, 'Pattern').fill('(')
  await expect(reach(page)).toContainText('invalid pattern')
  await field(page, 'Pattern').fill('^typed\\.')
  await button(page, 'Save').click()
  await submit(page, 'Save anyway')

  await expect(policyRow(page, 'Policies', 'typed')).toContainText('max-length = 1000')
  expect((await api('GET', 'policies/%2F/typed')).definition).toEqual({ 'dead-letter-routing-key': '2024', 'max-length': 1000 })
  const queues = await api('GET', 'queues/%2F?columns=name,policy')
  expect(queues.filter((one) => one.policy === 'typed').map((one) => one.name)).toEqual(['typed.free', 'typed.tied'])
})

test('a policy for exchanges names its exchanges', async ({ page, open, check }) => {
  await api('PUT', 'exchanges/%2F/routed.in', { type: 'direct' })
  await open('policies')
  await begin(page, 'New policy', 'routed', '^routed', 'alternate-exchange = amq.fanout')
  await field(page, 'Applies to').selectOption('exchanges')
  await expect(reach(page)).toContainText('1 exchange: routed.in')
  await expect(reach(page)).not.toContainText('queue')
  await button(page, 'Save').click()
  await expect(policyRow(page, 'Policies', 'routed')).toContainText('exchanges')
  expect((await api('GET', 'exchanges/%2F/routed.in')).policy).toBe('routed')
  expect((await cluster.quorate('policy', 'delete', 'routed', '--plan')).out).toContain('exchanges: routed.in')

  await button(page, 'Delete … routed').click()
  await expect(reach(page)).toContainText('1 exchange: routed.in')
  await expect(page.getByRole('dialog')).toContainText('This cannot be undone.')
  await check('policy-deletion')
  await button(page, 'Delete').click()

  await expect(policyRow(page, 'Policies', 'routed')).toHaveCount(0)
  expect((await api('GET', 'exchanges/%2F/routed.in')).policy).toBeUndefined()
})

test('New policy refuses a taken name, and Edit changes the policy', async ({ page, open }) => {
  await api('PUT', 'policies/%2F/taken', { pattern: '^taken', definition: { 'max-length': 5 } })
  await open('policies')
  await begin(page, 'New policy', 'taken', '^other', 'max-length = 6')
  await button(page, 'Save').click()
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('exists already')
  expect(await api('GET', 'policies/%2F/taken')).toMatchObject({ pattern: '^taken', definition: { 'max-length': 5 } })
  await button(page, 'Cancel').click()

  await button(page, 'Edit taken').click()
  await expect(field(page, 'Settings')).toHaveValue('max-length = 5')
  await field(page, 'Settings').fill('max-length = 1234567890123456789')
  await button(page, 'Save').click()

  await expect(policyRow(page, 'Policies', 'taken')).toContainText('max-length = 1234567890123456789')
})

test('an edit keeps the values whose lines are untouched', async ({ page, open }) => {
  await api('PUT', 'policies/%2F/spaced', { pattern: '^spaced', definition: { 'dead-letter-exchange': 'dead ', 'dead-letter-routing-key': ' key ', 'max-length': 5 } })
  await open('policies')
  await button(page, 'Edit spaced').click()
  await field(page, 'Settings').fill((await field(page, 'Settings').inputValue()).replace('= 5', '= 6').replace('dead ', 'dead'))
  await button(page, 'Save').click()
  await submit(page, 'Save anyway')

  expect((await api('GET', 'policies/%2F/spaced')).definition).toEqual({ 'dead-letter-exchange': 'dead', 'dead-letter-routing-key': ' key ', 'max-length': 6 })
})

test('an operator policy is made, listed, edited and deleted', async ({ page, open, check }) => {
  await declare('capped')
  await api('PUT', 'policies/%2F/cap', { pattern: '^capped$', definition: { 'max-length': 99 } })
  await open('policies')
  await begin(page, 'New operator policy', 'cap', '^capped$', 'max-length = 7')
  await expect(reach(page)).toContainText('1 queue: capped')
  await button(page, 'Save').click()
  await expect(policyRow(page, 'Operator policies', 'cap')).toContainText('max-length = 7')
  await check('policies')

  await begin(page, 'New operator policy', 'cap', '^other', 'max-length = 1')
  await button(page, 'Save').click()
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('exists already')
  await button(page, 'Cancel').click()
  await button(page, 'Edit operator policy cap').click()
  await field(page, 'Settings').fill('max-length = 8')
  await button(page, 'Save').click()
  await expect(policyRow(page, 'Operator policies', 'cap')).toContainText('max-length = 8')
  expect(await api('GET', 'queues/%2F/capped')).toMatchObject({ operator_policy: 'cap', effective_policy_definition: { 'max-length': 8 } })

  await button(page, 'Delete … operator policy cap').click()
  await expect(reach(page)).toContainText('1 queue: capped')
  await button(page, 'Delete').click()
  await expect(policyRow(page, 'Operator policies', 'cap')).toHaveCount(0)
  expect(await api('GET', 'operator-policies')).toEqual([])
  await expect(policyRow(page, 'Policies', 'cap')).toContainText('max-length = 99')
})

test('a policymaker sees operator policies, and cannot change them', async ({ page }) => {
  await api('PUT', 'users/maker', { password: 'secret', tags: 'policymaker' })
  await api('PUT', 'permissions/%2F/maker', { configure: '.*', write: '.*', read: '.*' })
  await api('PUT', 'operator-policies/%2F/fixed', { pattern: '^fixed', 'apply-to': 'queues', definition: { 'max-length': 5 } })
  await page.goto('/#/policies')
  await logIn(page, 'maker', 'secret')

  await expect(policyRow(page, 'Operator policies', 'fixed')).toContainText('max-length = 5')
  await expect(button(page, 'New policy')).toBeVisible()
  await expect(button(page, 'operator policy', false)).toHaveCount(0)
})

test('a policy that removes messages asks first, and can be undone', async ({ page, open, check }) => {
  await declare('slipped')
  for (const payload of ['a', 'b', 'c']) {
    await api('POST', 'exchanges/%2F/amq.default/publish', { routing_key: 'slipped', payload, payload_encoding: 'string', properties: {} })
  }
  await open('policies')
  await begin(page, 'New policy', 'slip', '^slipped$', 'max-length = 1')
  await button(page, 'Save').click()
  await expect(page.getByText('This will remove 2 waiting messages from 1 queue.')).toBeVisible()
  await expect(button(page, 'Cancel')).toBeFocused()
  await check('policy-impact')
  await button(page, 'Save and remove the messages').click()
  await button(page, 'Undo').click()

  await expect(page.getByText('2 of 2 messages').first()).toBeVisible()
  await expect.poll(async () => (await api('GET', 'queues/%2F/slipped')).messages).toBe(3)
  expect((await api('GET', 'policies')).map((one) => one.name)).not.toContain('slip')
})

test('a policy that displaces another asks first, and the queue shows what it has lost', async ({ page, open, check }) => {
  await declare('orders.new')
  await api('PUT', 'policies/%2F/dl', { pattern: '^orders\\.', definition: { 'dead-letter-exchange': 'amq.fanout' } })
  const loss = "It displaces policy 'dl' in queue 'orders.new', which turns off dead-letter-exchange there."
  await open('policies')
  await begin(page, 'New policy', 'big', '^orders', 'max-length = 1000')
  await field(page, 'Priority').fill('5')
  await expect(reach(page)).toContainText(loss)
  await button(page, 'Save').click()
  await expect(button(page, 'Cancel')).toBeFocused()
  await expect(dialog(page)).toContainText(loss)
  await check('policy-displaces')
  expect((await api('GET', 'queues/%2F/orders.new')).policy).toBe('dl')
  await submit(page, 'Save anyway')

  await open('queues/%2F/orders.new')
  await expect(row(page, 'Settings', /^dead-letter-exchange/)).toContainText(/policy dl.*overridden because policy 'big' comes first/)
})

test('a mistyped key or exchange of a policy is named before it is saved', async ({ page, open }) => {
  await declare('cased')
  await open('policies')
  await begin(page, 'New policy', 'cased', '^cased$', 'x-message-ttl = 5000')
  await button(page, 'Save').click()
  await expect(dialog(page).getByRole('alert')).toContainText('did you mean message-ttl?')
  await field(page, 'Settings').fill('dead-letter-exchange = AMQ.fanout')
  await button(page, 'Save').click()
  await expect(dialog(page)).toContainText("dead-letter-exchange has no effect in queue 'cased', because there is no exchange 'AMQ.fanout'.")
  await button(page, 'Cancel').click()
  await field(page, 'Settings').fill('dead-letter-exchange = amq.fanout')
  await submit(page, 'Save')
  expect((await api('GET', 'policies/%2F/cased')).definition).toEqual({ 'dead-letter-exchange': 'amq.fanout' })
})

test('an edit of a policy keeps what someone else has changed meanwhile', async ({ page, open }) => {
  const put = (priority, definition) => api('PUT', 'policies/%2F/shared', { pattern: '^shared', priority, definition })
  await put(0, { 'max-length': 5, expires: 90000 })
  await open('policies')
  await button(page, 'Edit shared').click()
  await field(page, 'Settings').fill('max-length = 6')
  await put(0, { 'max-length': 7, expires: 90000 })
  await button(page, 'Save').click()
  await expect(dialog(page).getByRole('alert')).toContainText('Someone else has changed max-length')
  await put(3, { 'max-length': 5, expires: 90000, 'message-ttl': 60000 })
  await submit(page, 'Save')

  const { priority, definition } = await api('GET', 'policies/%2F/shared')
  expect([priority, definition]).toEqual([3, { 'max-length': 6, 'message-ttl': 60000 }])
})
