import { readFileSync } from 'node:fs'
import { api, button, dialog, expect, test } from './fixtures.js'

const offers = (page) => dialog(page).getByRole('button', { name: /^Import/ })
const queueNames = async (vhost) => (await api('GET', `queues/${encodeURIComponent(vhost)}?columns=name`)).map((one) => one.name)

const choose = (page, definitions) =>
  page.getByLabel('Import a file').setInputFiles({ name: 'mine.json', mimeType: 'application/json', buffer: Buffer.from(JSON.stringify(definitions)) })

async function download(page) {
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Export').click()])
  return JSON.parse(readFileSync(await file.path(), 'utf8'))
}

test('an import shows its plan, and then says what it did', async ({ page, open, check }) => {
  await api('PUT', 'queues/%2F/exported', {})
  await open('cluster')
  const definitions = await download(page)
  expect(definitions.queues).toMatchObject([{ name: 'exported' }])
  await choose(page, { ...definitions, queues: [{ name: 'imported', vhost: '/', durable: true, arguments: {} }] })
  await button(page, 'Import 1 definition').waitFor()
  await check('import')
  expect(await queueNames('/')).toEqual(['exported'])

  await button(page, 'Import 1 definition').click()
  await expect(dialog(page).getByRole('status')).toHaveText('mine.json is imported. It has created 1 definition, and replaced 0.')
  await check('import-done')
  expect(await queueNames('/')).toEqual(['exported', 'imported'])
  await button(page, 'Done').click()
  await dialog(page).waitFor({ state: 'detached' })
})

test('the plan of an import has the old and the new values', async ({ page, open, check }) => {
  const policy = (ttl) => ({ name: 'docs', vhost: '/', pattern: '^docs$', 'apply-to': 'queues', definition: { 'message-ttl': ttl } })
  await api('POST', 'definitions', { policies: [policy(86400000)], queues: [{ name: 'docs', vhost: '/' }] })
  await open('cluster')
  const queues = [{ name: 'docs', vhost: '/', arguments: { 'x-max-length': 5 } }]
  await choose(page, { policies: [policy(864)], queues, users: [{ name: '<b>ann</b>', password: 'very-secret' }] })

  await expect(dialog(page).getByRole('list', { name: 'Old and new values' }).getByRole('listitem')).toHaveText([
    /^Replaced policy 'docs' in vhost '\/'definition.message-ttl: 86400000 → 864$/,
    /^Stays different queue 'docs' in vhost '\/'arguments.x-max-length: none → 5$/,
    /^New user '<b>ann<\/b>'password: "\(hidden\)"/,
  ])
  await check('import-values')
  await api('DELETE', 'policies/%2F/docs')
})

test('the export of one virtual host is imported into another', async ({ page, open }) => {
  await Promise.all(['shop', 'copy'].map((name) => api('PUT', `vhosts/${name}`, {})))
  await api('PUT', 'queues/shop/orders', {})
  await open('cluster')
  await page.getByLabel('Export of').selectOption('shop')
  await choose(page, await download(page))
  await expect(dialog(page).getByRole('alert')).toContainText('the file is of a single virtual host')

  await page.getByLabel('Import into').selectOption('copy')
  await button(page, 'Import 1 definition').click()
  await dialog(page).getByText('mine.json is imported.').waitFor()
  expect(await queueNames('copy')).toEqual(['orders'])
})

test('an import is offered only if its plan says that it succeeds', async ({ page, open }) => {
  const queues = ['a', 'b'].map((name) => ({ name: 'part.' + name, vhost: '/' }))
  await open('cluster')
  const policy = (name, priority, length) => ({ name, priority, vhost: '/', pattern: '^part', definition: { 'max-length': length } })
  await choose(page, { queues, policies: [policy('invalid', 1, 'many'), policy('lower', 0, 5)] })
  await expect(dialog(page).getByRole('alert')).toContainText('This file cannot be imported.')
  await expect(dialog(page)).toContainText("policy 'lower' could apply in its place")
  await expect(offers(page)).toHaveCount(0)
  await page.keyboard.press('Escape')

  await choose(page, { queues, exchanges: [{ name: 'odd', vhost: '/', type: 'unheard-of' }] })
  await button(page, 'Import 2 definitions').click()
  await dialog(page).getByText('mine.json is imported in part.').waitFor()
  expect(await queueNames('/')).toEqual(expect.arrayContaining(['part.a', 'part.b']))
})
