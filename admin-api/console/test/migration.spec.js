import amqp from 'amqplib'
import { HOME, api, cluster, expect, test } from './fixtures.js'

test('a migration shows what is still at RabbitMQ, and its account at the end', async ({ page, open, check }) => {
  const rabbitMq = await cluster.rabbitMq()
  const allowed = [rabbitMq.api, rabbitMq.amqp].map((address) => new URL(address).host).join()
  expect(await cluster.quorate('settings', 'set', `bridge.allow=${allowed}`, '--key', (await cluster.node(HOME)).key)).toMatchObject({ code: 0 })
  const client = await amqp.connect(rabbitMq.amqp, { clientProperties: { connection_name: '<b>billing' } })
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('<i>invoices')
  for (let i = 0; i < 3; i++) {
    channel.sendToQueue('<i>invoices', Buffer.from('invoice'), { persistent: true })
  }
  await channel.waitForConfirms()
  await api('PUT', 'migration', { url: rabbitMq.api, amqp_url: rabbitMq.amqp, user: 'guest', password: 'guest' })

  await open('bridges')

  const migration = page.getByRole('region', { name: 'Migration' })
  await expect(migration).toContainText('Clients can move in any order.')
  await expect(migration.getByText('Still at RabbitMQ')).toContainText('<b>billing')
  await expect(migration.getByRole('table', { name: 'Queues of the migration' }).getByRole('row', { name: '<i>invoices' })).toContainText('3 / 0')
  await check('migration')

  await client.close()
  await api('POST', 'migration/finish', { force: true })

  await expect(migration).toContainText('The migration is finished.', { timeout: 90_000 })
  await expect(migration.getByRole('table', { name: 'Account of the migration' }).getByRole('row', { name: '<i>invoices' }).getByRole('cell')).toHaveText(['<i>invoices', '3', '3', '0', '0', '0'])
  expect((await api('GET', 'queues/%2F/' + encodeURIComponent('<i>invoices'))).messages).toBe(3)
})
