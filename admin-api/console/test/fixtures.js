// What a browser test can ask for. The tests of a file run in their order on the same nodes, so each one uses names of its own.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { test as base, expect } from '@playwright/test'
import amqp from 'amqplib'
import { HOME, cluster } from './cluster.js'

export { HOME, cluster, expect }

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

const SCREENS = [[1280, 'light'], [1280, 'dark'], [390, 'dark']]

/** Calls the HTTP API as guest, beside the browser. */
export const api = (method, path, body, node) => cluster.api(method, path, body, node)

/** Logs in through the form, at the page that is open. */
export async function logIn(page, user = 'guest', password = 'guest') {
  await page.getByLabel('User').fill(user)
  await page.getByLabel('Password').fill(password)
  await page.keyboard.press('Enter')
  await page.getByLabel('Password').waitFor({ state: 'detached' })
}

export const button = (within, name, exact = true) => within.getByRole('button', { name, exact })

export const dialog = (page) => page.getByRole('dialog')

/** A field of the dialog that is open. */
export const field = (page, name) => dialog(page).getByLabel(name, { exact: true })

export const row = (page, table, name) => page.getByRole('table', { name: table, exact: true }).getByRole('row', { name })

/** The tile of a figure. */
export const tile = (page, name) => page.locator('.figure').filter({ has: page.getByRole('term').filter({ hasText: new RegExp(`^${name}$`) }) })

/** Sends the form of a dialog, and waits until that has closed. */
export async function submit(page, name) {
  await button(dialog(page), name).click()
  await dialog(page).waitFor({ state: 'detached' })
}

/** Changes the replies of a route on their way to the page. */
export const amend = (page, route, change) => page.route(route, async (request) => request.fulfill({ json: change(await (await request.fetch()).json()) }))

/** Keeps the requests of a route from the node until `release` is called. */
export async function hold(page, route) {
  let release
  const released = new Promise((resolve) => (release = resolve))
  await page.route(route, (request) => released.then(() => request.continue()))
  return { release }
}

export const test = base.extend({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads the needs of a fixture from this pattern.
  baseURL: async ({}, use) => use((await cluster.node(HOME)).api),

  /** A page without a login. An error of a script, a refusal by the Content Security Policy or a request to another origin fails the test. */
  page: async ({ page }, use) => {
    const problems = []
    page.on('pageerror', (error) => problems.push(error.message))
    page.on('console', (line) => /Content Security Policy/.test(line.text()) && problems.push(line.text()))
    page.on('request', (request) => /^https?:\/\/(?!127\.)/.test(request.url()) && problems.push(request.url()))
    await use(page)
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    await cluster.heal()
    expect(problems).toEqual([])
  },

  /** Opens an address such as 'queues/%2F/orders' in `page`. The first call logs in as guest. */
  open: async ({ page }, use) => {
    let isLoggedIn = false
    await use(async (address) => {
      await page.goto('/#/' + address)
      if (!isLoggedIn) {
        await logIn(page)
        isLoggedIn = true
      }
    })
  },

  /** Opens a channel of amqplib with confirms, which the end of the test closes. `channel.client` is its connection. */
  // eslint-disable-next-line no-empty-pattern -- Playwright reads the needs of a fixture from this pattern.
  connect: async ({}, use) => {
    const clients = []
    await use(async ({ vhost = '/', node = HOME, name = 'test' } = {}) => {
      const client = await amqp.connect(`${(await cluster.node(node)).amqp}/${encodeURIComponent(vhost)}`, { clientProperties: { connection_name: name } })
      clients.push(client.on('error', () => {})) // A test may kill its node, or close it in the console.
      return Object.assign(await client.createConfirmChannel(), { client })
    })
    await Promise.allSettled(clients.map((client) => client.close()))
  },

  /** Checks what `page` shows in both themes and on a phone: axe finds nothing, and nothing scrolls sideways. It keeps pictures in "screenshots". */
  check: async ({ page, viewport }, use) => {
    await use(async (name) => {
      if (await page.evaluate(() => !('axe' in globalThis))) {
        await page.evaluate(AXE)
      }
      for (const [width, colorScheme] of SCREENS) {
        const where = `${name}-${width}-${colorScheme}`
        await page.setViewportSize({ ...viewport, width })
        await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
        await page.screenshot({ path: `screenshots/${where}.png`, fullPage: true })
        expect.soft(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), `${where} scrolls sideways`).toBeLessThanOrEqual(0)
        const { violations } = await page.evaluate(() => globalThis.axe.run({
          runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'],
          resultTypes: ['violations'], // Describing each element that passes takes long.
        }))
        expect.soft(violations.map((one) => `${one.id}: ${one.nodes[0].html}`), where).toEqual([])
      }
      await page.setViewportSize(viewport)
      await page.emulateMedia({ colorScheme: 'light' })
    })
  },
})
