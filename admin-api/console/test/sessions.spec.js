import { HOME, api, button, cluster, expect, logIn, test } from './fixtures.js'

const whoami = (page) => page.evaluate(() => fetch('/api/whoami', { headers: { 'X-Quorate-Console': '1' } }).then((reply) => reply.status))

async function tryLogin(page, user, password) {
  await page.getByLabel('User').fill(user)
  await page.getByLabel('Password').fill(password)
  await page.keyboard.press('Enter')
}

test('a login needs the password and a tag, outlasts a reload, and is hidden from scripts', async ({ page }) => {
  await api('PUT', 'users/program', { password: 'secret', tags: '' })
  await page.goto('/')
  await expect(page.getByLabel('Password')).toBeVisible()
  await expect(page.getByRole('alert')).toHaveCount(0)
  await tryLogin(page, 'guest', 'wrong')
  await expect(page.getByRole('alert')).toContainText('invalid user or password')
  await tryLogin(page, 'program', 'secret')
  await expect(page.getByRole('alert')).toContainText('program may not use the console.')

  await logIn(page)
  expect(await page.evaluate(() => document.cookie + localStorage.length + sessionStorage.length)).toBe('00')
  await page.reload()
  await expect(button(page, 'Log out')).toBeVisible()
})

test('Log out ends only the session of this browser', async ({ page, open, browser, baseURL }) => {
  const other = await (await browser.newContext()).newPage()
  await other.goto(baseURL)
  await logIn(other)
  await open('overview')

  await button(page, 'Log out').click()
  await expect(page.getByLabel('Password')).toBeVisible()
  await expect(page.getByRole('alert')).toHaveCount(0)
  expect([await whoami(page), await whoami(other)]).toEqual([401, 200])
  await other.context().close()
})

test('a session says that it has ended because its password has changed', async ({ page, check }) => {
  await api('PUT', 'users/ann', { password: 'first', tags: 'management' })
  await page.goto('/#/queues')
  await logIn(page, 'ann', 'first')

  await api('PUT', 'users/ann', { password: 'second', tags: 'management' })
  await expect(page.getByRole('alert')).toHaveText('The session has ended, because its password or its token is no longer valid.')
  await check('session-ended')
  await logIn(page, 'ann', 'second')
  await expect(page.getByRole('heading', { name: 'Queues', level: 1 })).toBeVisible()
})

test('a session says that it has ended because its node has restarted', async ({ page, open }) => {
  await open('queues')
  await cluster.kill(HOME)
  await cluster.heal()
  await expect(page.getByRole('alert')).toContainText('The session has ended, because the node that kept it has restarted')
  await page.reload()
  await expect(page.getByRole('alert')).toContainText('has restarted')
})

test('the login form comes also if Log out interrupts the look at the node', async ({ page, open }) => {
  await open('queues')
  let release
  const released = new Promise((resolve) => (release = resolve))
  await new Promise((held) => page.route('**/api/auth', async (route) => {
    held()
    await released
    await route.continue()
  }))

  const interrupted = page.waitForEvent('requestfailed', (request) => request.url().endsWith('/api/auth'))
  await button(page, 'Log out').click()
  await interrupted
  release()
  await expect(page.getByLabel('Password')).toBeVisible()
})
