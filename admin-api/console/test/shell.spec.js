// The frame of all pages: the login's look, the navigation, and what the first page loads.
import { api, button, expect, logIn, test } from './fixtures.js'

const navigation = (page) => page.getByRole('navigation', { name: 'Screens' })

test('the login and the pages carry the name and the mark', async ({ page, check }) => {
  const isDrawn = (mark) => expect.poll(() => mark.evaluate((image) => image.naturalWidth)).toBeGreaterThan(0)
  await page.goto('/')

  const mark = page.getByRole('heading', { name: 'Quorate' }).locator('img')
  await isDrawn(mark)
  expect(await mark.evaluate((image) => image.src)).toBe(await page.locator('link[rel=icon]').evaluate((icon) => icon.href))
  await expect(page.getByLabel('User')).toBeFocused()
  await page.getByLabel('User').fill('guest')
  await page.getByLabel('Password').fill('wrong')
  await page.keyboard.press('Enter')
  await expect(page.getByRole('alert')).toBeVisible()
  await check('login')

  await logIn(page)
  await isDrawn(page.getByRole('banner').getByRole('link', { name: 'Quorate' }).locator('img'))
  await expect(page).toHaveTitle('Overview – Quorate')
})

test('the first page takes at most 250 kB, all from its own node', async ({ page, open, baseURL }) => {
  const requests = []
  const encodings = {}
  page.on('request', (request) => requests.push(request.url()))
  page.on('response', (reply) => (encodings[new URL(reply.url()).pathname] ??= reply.headers()['content-encoding']))
  await open('overview')
  await expect(page.getByRole('region', { name: 'Nodes' })).toBeVisible()
  await expect(page.getByText('Nothing needs attention.')).toBeVisible()

  const sent = await page.evaluate(() => [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')].reduce((sum, one) => sum + one.transferSize, 0))
  expect(sent).toBeGreaterThan(50_000)
  expect(sent).toBeLessThanOrEqual(250_000)
  expect([encodings['/console.js'], encodings['/console.css']]).toEqual(['gzip', 'gzip'])
  expect(requests.filter((url) => new URL(url).origin !== new URL(baseURL).origin)).toEqual([])
  expect(await page.evaluate(() => document.fonts.size)).toBe(0)
  expect((await page.request.get('/')).headers()['content-security-policy']).toBe("default-src 'self'; frame-ancestors 'none'")
})

test('the keyboard reaches each screen, and can skip the navigation', async ({ page, open }) => {
  await open('overview')
  await page.reload()
  await expect(navigation(page).getByRole('list')).toHaveCount(4)
  const links = await navigation(page).getByRole('list').getByRole('link').all()
  expect(links).toHaveLength(12)

  await page.keyboard.press('Tab')
  await expect(page.getByRole('link', { name: 'Skip to the content' })).toBeInViewport()
  await page.keyboard.press('Enter')
  await expect(page.getByRole('main')).toBeFocused()

  await page.getByRole('link', { name: 'Quorate', exact: true }).focus()
  for (const link of links) {
    await page.keyboard.press('Tab')
    await expect(link).toBeFocused()
    await expect(link.locator('svg')).toBeVisible()
    await page.keyboard.press('Enter')
    await expect(link).toHaveAttribute('aria-current', 'page')
    await expect(page).toHaveTitle(`${await link.innerText()} – Quorate`)
    await link.focus() // A page may put the cursor into its form.
  }
})

test('on a phone the navigation is a menu', async ({ page, open, check }) => {
  await page.setViewportSize({ width: 390, height: 800 })
  await open('overview')
  const menu = button(page, 'Menu')
  await expect(menu).toHaveAttribute('aria-expanded', 'false')
  await expect(navigation(page)).toBeHidden()

  await menu.press('Enter')
  await expect(button(page, 'Log out')).toBeInViewport()
  await page.keyboard.press('Tab')
  await page.keyboard.press('Escape')
  await expect(navigation(page)).toBeHidden()
  await expect(menu).toBeFocused()

  await menu.click()
  await navigation(page).getByRole('link', { name: 'Queues' }).click()
  await expect(page.getByRole('heading', { name: 'Queues', level: 1 })).toBeInViewport()
  await expect(navigation(page)).toBeHidden()

  await menu.click()
  await check('menu')
})

test('a user without further tags sees no empty group, and an overview without the nodes', async ({ page, check }) => {
  await api('PUT', 'users/viewer', { password: 'a password', tags: 'management' })
  await page.goto('/')
  await logIn(page, 'viewer', 'a password')

  await expect(page.getByText('Nothing needs attention.')).toBeVisible()
  await expect(navigation(page).getByRole('list')).toHaveCount(3)
  await expect(navigation(page).getByText('Administer')).toBeHidden()
  await expect(page.getByRole('region', { name: 'Nodes' })).toBeHidden()
  for (const [screen, tags] of [['access', 'administrator'], ['cluster', 'monitoring'], ['policies', 'policymaker'], ['bridges', 'policymaker or monitoring']]) {
    await page.goto('/#/' + screen)
    await expect(page.getByText(`This page needs the tag ${tags}.`)).toBeVisible()
    await expect(page.getByRole('main').getByRole('button')).toHaveCount(0)
  }
  await page.goto('/#/nowhere')
  await expect(page.getByText('There is no such page.')).toBeVisible()
  await check('no-such-page')
})
