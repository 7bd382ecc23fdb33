import { api, button, dialog, expect, field, row, submit, test } from './fixtures.js'

const ALL = { configure: '.*', write: '.*', read: '.*' }

async function fill(page, values) {
  for (const [name, value] of Object.entries(values)) {
    await field(page, name).fill(value)
  }
}

async function expectRefusal(page, name, cause) {
  await button(dialog(page), name).click()
  await expect(dialog(page).getByRole('alert')).toContainText(cause)
}

const statusOfLogin = async (baseURL, login) => (await fetch(baseURL + '/api/whoami', { headers: { Authorization: 'Basic ' + btoa(login) } })).status

test('New user refuses a taken name and names that nobody means', async ({ page, open, baseURL, check }) => {
  await open('access')
  await button(page, 'New user').click()
  await fill(page, { Name: 'guest', Password: 'another' })
  await expectRefusal(page, 'Create with all rights in /', "user 'guest' exists already")
  await check('new-user')
  for (const [Name, Tags, cause] of [['shop:ann', '', 'has a colon'], ['ann ', '', 'ends with a space'], ['ann', 'Administrator', "did you mean 'administrator'"]]) {
    await fill(page, { Name, Tags })
    await expectRefusal(page, 'Create', cause)
  }

  expect(await api('GET', 'users')).toMatchObject([{ name: 'guest', tags: ['administrator'] }])
  expect(await statusOfLogin(baseURL, 'guest:guest')).toBe(200)
})

test('a new user has no rights until they are granted, and an edit keeps what it does not change', async ({ page, open, browser, baseURL }) => {
  await open('access')
  await button(page, 'New user').click()
  await fill(page, { Name: 'ann', Password: 'a password' })
  await page.keyboard.press('Enter')
  await expect(row(page, 'Users', /^ann/)).toContainText('none')
  expect(await api('GET', 'users/ann/permissions')).toEqual([])
  const stranger = await (await browser.newContext()).newPage()
  await stranger.goto(baseURL)
  await stranger.getByLabel('User').fill('ann')
  await stranger.getByLabel('Password').fill('a password')
  await stranger.keyboard.press('Enter')
  await stranger.getByText('ann may not use the console.').waitFor()
  await stranger.close()

  await button(page, 'Grant … ann').click()
  await submit(page, 'Grant')
  await button(page, 'all in / for ann').click()
  await fill(page, { Read: '^orders' })
  await submit(page, 'Save')
  await page.getByText('read ^orders').waitFor()
  await api('PUT', 'user-limits/ann/max-connections', { value: 7 })
  await button(page, 'Edit … ann').click()
  await fill(page, { Tags: 'management' })
  await submit(page, 'Save')

  expect(await api('GET', 'users/ann')).toMatchObject({ tags: ['management'], limits: { 'max-connections': 7 } })
  expect(await api('GET', 'users/ann/permissions')).toMatchObject([{ ...ALL, read: '^orders' }])
  expect(await statusOfLogin(baseURL, 'ann:a password')).toBe(200)
  await button(page, 'Delete … ann').click()
  await submit(page, 'Delete')
  await row(page, 'Users', /^ann/).waitFor({ state: 'detached' })
})

test('Grant replaces no permission that someone else has granted meanwhile', async ({ page, open }) => {
  await api('PUT', 'users/bob', { password_hash: '', tags: '' })
  await open('access')
  await button(page, 'Grant … bob').click()
  await api('PUT', 'permissions/%2F/bob', { ...ALL, write: '^$' })
  await expectRefusal(page, 'Grant', 'exists already')
  expect(await api('GET', 'permissions/%2F/bob')).toMatchObject({ write: '^$' })
})

test('New virtual host refuses a taken name and a blank one', async ({ page, open }) => {
  await open('access')
  await button(page, 'New virtual host').click()
  for (const [Name, cause] of [['/', "vhost '/' exists already"], [' ', 'ends with a space']]) {
    await fill(page, { Name })
    await expectRefusal(page, 'Create', cause)
  }
  await fill(page, { Name: 'depot' })
  await submit(page, 'Create')
  await button(page, 'quota of depot', false).click()
  await fill(page, { 'Quota in MiB': '5' })
  await submit(page, 'Save')
  await expect(row(page, 'Virtual hosts', /^depot/)).toContainText('of 5 MiB')
})

test('topic permissions are listed and edited, and the page fits on a phone', async ({ page, open, check }) => {
  const long = 'com.example.accounting.invoices.reconciliation.nightly'
  await api('PUT', 'vhosts/billing', {})
  for (const [user, rights] of [['eve', ALL], [long, { configure: long, write: long, read: long }]]) {
    await api('PUT', `users/${user}`, { password_hash: '', tags: 'monitoring,policymaker' })
    await api('PUT', `permissions/billing/${user}`, rights)
  }
  await api('PUT', `topic-permissions/billing/${long}`, { exchange: long, write: long, read: long })
  await open('access')
  await expect(row(page, 'Users', /^eve/)).toContainText('all in billing')
  const create = async (Write) => {
    await button(page, 'New topic permission').click()
    await field(page, 'Virtual host').selectOption('billing')
    await fill(page, { User: 'eve', Write })
  }
  await create('^invoice')
  await submit(page, 'Create')
  await expect(row(page, 'Users', /^eve/)).toContainText('with topic limits')
  await expect(row(page, 'Users', /^eve/)).not.toContainText('all in billing')
  await check('access')

  await create('.*')
  await expectRefusal(page, 'Create', 'exists already')
  await check('new-topic-permission')
  await submit(page, 'Cancel')
  await button(page, 'Edit … eve for amq.topic in billing').click()
  await fill(page, { Read: '^paid' })
  await submit(page, 'Save')
  await expect(row(page, 'Topic permissions', /^eve/)).toContainText('^paid')
  expect(await api('GET', 'topic-permissions/billing/eve')).toMatchObject([{ exchange: 'amq.topic', write: '^invoice', read: '^paid' }])
  await button(page, 'Delete … eve for amq.topic in billing').click()
  await expect(dialog(page)).toContainText('more rights')
  await submit(page, 'Delete')
  await expect(row(page, 'Users', /^eve/)).toContainText('all in billing')
})

test('the last administrator stays, and Revoke all asks first', async ({ page, open }) => {
  await api('PUT', 'vhosts/own', {})
  await open('access')
  await button(page, 'Delete … guest').click()
  await expect(dialog(page)).toContainText('This is you.')
  await expectRefusal(page, 'Delete', 'is the last administrator')
  await submit(page, 'Cancel')

  await button(page, 'all in own for guest').click()
  await button(page, 'Revoke all …').click()
  await expect(dialog(page)).toContainText('These are your own.')
  expect(await api('GET', 'permissions/own/guest')).toMatchObject(ALL)
  await submit(page, 'Revoke all')
  await button(page, 'all in own for guest').waitFor({ state: 'detached' })
  expect(await api('GET', 'vhosts/own/permissions')).toEqual([])
})

test('an edit of permissions keeps what someone else has changed meanwhile', async ({ page, open }) => {
  const topic = { exchange: 'amq.topic', write: '.*', read: '.*' }
  await api('PUT', 'users/joe', { password_hash: '', tags: '' })
  await api('PUT', 'permissions/%2F/joe', ALL)
  await api('PUT', 'topic-permissions/%2F/joe', topic)
  await open('access')
  for (const [edit, path, stored] of [['in / for joe', 'permissions/%2F/joe', ALL], ['Edit … joe for amq.topic in /', 'topic-permissions/%2F/joe', topic]]) {
    await button(page, edit, false).click()
    await fill(page, { Read: '^mine' })
    await api('PUT', path, { ...stored, write: '^$' })
    await submit(page, 'Save')
    expect([await api('GET', path)].flat()).toMatchObject([{ write: '^$', read: '^mine' }])
  }

  await button(page, 'Delete … joe').click()
  await expect(dialog(page).getByText('This cannot be undone.')).toHaveCount(1)
})
