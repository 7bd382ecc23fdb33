import { Unplug } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Schema, useRead } from '../data/api'
import { type Connection as Details, Closing, State, client } from './connections'
import { ConnectionFlows } from './flows'
import { bytes, count, moment, rate, settingText } from '../format'
import { Button, Card, Empty, Facts, PageHeader, Problem, Section, Table } from '../ui'
import { link, query } from '../route'

type Channel = Schema<'Channel'>

function facts(one: Details): [string, string][] {
  const { product, version, platform } = one.client_properties
  return [
    ['Address', `${one.peer_host}:${one.peer_port}`],
    ['Node', one.node],
    ['User', `${one.user}, by ${one.auth_mechanism}`],
    ['Virtual host', one.vhost],
    ['Protocol', one.protocol],
    ['TLS', one.ssl ? 'yes' : 'no'],
    ['Since', moment(one.connected_at / 1000)],
    ['Heartbeat', one.timeout === 0 ? 'none' : `${one.timeout} s`],
    ['Traffic', `${bytes(one.recv_oct_details.rate)}/s from the client, ${bytes(one.send_oct_details.rate)}/s to it`],
    ['Library', [product, version, platform].filter(Boolean).map(settingText).join(' ') || 'unknown'],
  ]
}

export function Connection({ name }: { name: string }) {
  const connection = useRead('/connections/{connection}', { path: { connection: name } })
  const channels = useRead('/connections/{connection}/channels', { path: { connection: name } })
  const [isClosing, setClosing] = useState(false)
  const trail = <a href={link('connections') + query({ filter: name })}>Connections</a>
  const details = connection.value
  if (connection.error?.status === 404) {
    return (
      <>
        <PageHeader title={name} trail={trail} />
        <Empty icon={Unplug} title="The connection is closed, or its node does not answer." action={<Button href={link('connections')}>Show the open connections</Button>} />
      </>
    )
  }
  return (
    <>
      <PageHeader title={details ? client(details) : name} trail={trail} badges={details && <State connection={details} />}>
        {details && <Button icon={Unplug} onClick={() => setClosing(true)}>Close …</Button>}
      </PageHeader>
      <Problem error={connection.error ?? channels.error} />
      {details && <Card><Facts facts={facts(details)} /></Card>}
      {details && isClosing && <Closing connections={[details]} onClose={() => setClosing(false)} />}
      <Section title="Channels">
        <Table<Channel>
          label="Channels"
          items={channels.value}
          keyOf={(one) => String(one.number)}
          empty="It has no open channel."
          columns={[
            { name: 'Channel', cell: (one) => one.number },
            { name: 'Mode', wide: true, cell: (one) => (one.confirm ? 'confirms' : one.transactional ? 'transactions' : '–') },
            { name: 'Consumers', number: true, wide: true, cell: (one) => count(one.consumer_count) },
            { name: 'Prefetch', number: true, wide: true, cell: (one) => (one.prefetch_count === 0 ? 'no limit' : count(one.prefetch_count)) },
            { name: 'Unacked', number: true, cell: (one) => count(one.messages_unacknowledged) },
            { name: 'Unconfirmed', number: true, wide: true, cell: (one) => count(one.messages_unconfirmed) },
            { name: 'In', number: true, cell: (one) => rate(one.message_stats?.publish_details?.rate ?? 0) },
            { name: 'Out', number: true, cell: (one) => rate(one.message_stats?.deliver_get_details?.rate ?? 0) },
          ]}
        />
      </Section>
      <ConnectionFlows name={name} />
    </>
  )
}
