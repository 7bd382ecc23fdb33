// Logs in to the console through the provider. Arguments: the issuer, the client's secret, a directory with crt and key, the nodes.
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { setTimeout as pause } from 'node:timers/promises'
import { chromium } from 'playwright-core'
import { granted, plan, startBalancer, startProvider, usual } from './servers.js'

const [issuer, secret, directory, ...nodes] = process.argv.slice(2)
const tls = { cert: readFileSync(`${directory}/crt`), key: readFileSync(`${directory}/key`) }
const address = await startBalancer(nodes, tls)
await startProvider(issuer, secret, tls, address)
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
const browser = await chromium.launch({
  executablePath: process.env.PATH.split(':').map((one) => `${one}/chromium`).find(existsSync),
  args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-proxy-server',
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*'],
})
const context = await browser.newContext({ ignoreHTTPSErrors: true })
const page = await context.newPage()
page.setDefaultTimeout(30_000)
const problems = []
page.on('pageerror', (error) => problems.push(error.message))

const button = (name) => page.getByRole('button', { name, exact: true })
const signOn = button('Log in with single sign-on')
const alert = (text) => page.getByRole('alert').filter({ hasText: text }).waitFor()
const status = () => page.evaluate(() => fetch('api/whoami', { headers: { 'X-Quorate-Console': '1' } }).then((reply) => reply.status))

async function until(what, condition) {
  for (const end = Date.now() + 60_000; !(await condition()); await pause(200)) {
    assert.ok(Date.now() < end, what)
  }
}

/** A new visitor. */
async function visit(title, changes = {}, screen = '') {
  console.log(title)
  await page.goto('about:blank')
  await context.clearCookies()
  Object.assign(plan, usual, changes)
  granted.length = 0
  await page.goto(address + screen)
}

async function logIn(name = 'alice') {
  await signOn.click()
  await page.getByLabel('Account').fill(name)
  await button('Enter').click()
}

async function look(name) {
  for (const width of [1200, 320]) {
    for (const colorScheme of ['light', 'dark']) {
      await page.setViewportSize({ width, height: 560 })
      await page.emulateMedia({ colorScheme })
      await page.screenshot({ path: `screenshots/${name}-${width}-${colorScheme}.png` })
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is wider than ${width} px`)
      await page.evaluate(axe)
      const { violations } = await page.evaluate(() => axe.run())
      assert.deepEqual(violations.map((one) => `${one.id}: ${one.nodes[0].html}`), [], `${name}, ${width} px, ${colorScheme}`)
    }
  }
  await page.setViewportSize({ width: 1200, height: 800 }) // A narrow window hides the menu, which has Log out.
}

await visit('the provider is down, and passwords work', { isDown: true })
await signOn.waitFor()
await look('login')
await signOn.click()
await alert('the provider of logins is not available')
await page.getByLabel('User').fill('guest')
await page.getByLabel('Password').fill('guest')
await button('Log in').click()
await button('Log out').click()
await signOn.waitFor()
assert.equal(await status(), 401)

await visit('a login leads to the screen that was asked for, and a logout ends both sessions', {}, '#/connections')
// A node that has found the provider down leaves it alone for two seconds, which can be longer than the steps since then have taken.
for (const node of nodes) {
  const request = { method: 'POST', headers: { Origin: node, 'Content-Type': 'application/json', 'X-Quorate-Console': '1' }, body: '{}' }
  await until('each node reaches the provider again', async () => (await fetch(`${node}/mq/api/quorate/v1/sign-on`, request)).ok)
}
await logIn('<i>al\u202eice</i>')
await page.getByRole('heading', { name: 'Connections' }).waitFor()
assert.equal(page.url(), address + '#/connections')
assert.equal(await page.locator('.user bdi').textContent(), String.raw`<i>al\u202eice</i>`)
assert.equal(await page.getByRole('link', { name: 'Cluster', exact: true }).count(), 1, 'the role is an alias of the tag monitoring')
assert.equal(await page.getByRole('link', { name: 'Access' }).count(), 0)
assert.equal(await page.evaluate(() => document.cookie + localStorage.length + sessionStorage.length), '00', 'scripts see no login')
const session = (await context.cookies(address)).find((cookie) => cookie.name.startsWith('quorate-'))
assert.deepEqual([session.httpOnly, session.secure, session.sameSite], [true, true, 'Strict'])
await button('Log out').click()
await button('Leave').click()
await signOn.waitFor()
await context.addCookies([session])
assert.equal(await status(), 401, 'the node has forgotten the session')
await signOn.click()
await page.getByLabel('Account').waitFor()

console.log('a wrong state')
await page.goto(`${address}?code=a&state=wrong&error=a&error_description=Call+this+number`)
await alert('wrong state')
await look('refused')
assert.deepEqual(granted, ['authorization_code'])

await visit('the answer for another browser')
await signOn.click()
await page.getByLabel('Account').fill('alice')
await context.clearCookies({ name: /^quorate-/ })
await button('Enter').click()
await alert('this browser has begun no login at this node')
assert.deepEqual(granted, [])

await visit('a wrong code')
const asked = page.waitForRequest((request) => request.url().startsWith(`${issuer}/auth?`))
await signOn.click()
await page.getByLabel('Account').waitFor()
await page.goto(`${address}?code=wrong&state=${new URL((await asked).url()).searchParams.get('state')}`)
await alert('the provider refused the login: invalid_grant')

console.log('the provider refuses')
await signOn.click()
await button('Deny').click()
await alert('the provider refused the login: <b>not today</b>')

// After each refusal the provider asks for the account again, although it has a session.
for (const [title, changes, reason] of [
  ['a foreign audience', { audience: 'another-service' }, "the provider's token was refused"],
  ['an expired token', { isExpired: true }, "the provider's token was refused"],
  ['an opaque token', { format: 'opaque' }, 'is no JWT'],
  ['a user without a role', { roles: ['Visitors'] }, "user 'alice' may not use the console"],
]) {
  console.log(title)
  Object.assign(plan, usual, changes)
  await logIn()
  await alert(reason)
  assert.equal(await status(), 401)
}

await visit('tokens are renewed, one at a time, also after an outage', { seconds: 8 })
await logIn()
await button('Log out').waitFor()
await until('a renewal', async () => {
  assert.deepEqual(await Promise.all([status(), status(), status(), status()]), [200, 200, 200, 200])
  return granted.includes('refresh_token')
})
plan.isDown = true
await until('the token expires', async () => (await status()) === 503)
plan.isDown = false
await until('the session goes on', async () => (await status()) === 200)

console.log('a renewal that is refused ends the session')
plan.audience = 'another-service'
await until('the session ends', async () => (await status()) === 401)
await signOn.waitFor()

await visit('without a refresh token the session ends with the token', { seconds: 8, refreshes: false })
await logIn()
await button('Log out').waitFor()
await until('the session ends', async () => (await status()) === 401)
await signOn.waitFor()

assert.deepEqual(problems, [])
await browser.close()
console.log('ok')
process.exit()
