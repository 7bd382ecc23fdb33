import { type Item, type Schema, useRead } from '../data/api'
import { findLink } from './find'
import { count, moment, rate } from '../format'
import { type Column, Problem, Section, Table } from '../ui'
import { link } from '../route'

type Client = Unroutable['client']
type Flow = Item<'Uses', 'flows'>
type Unroutable = Item<'Uses', 'unroutable'>

const isPublished = (flow: Flow) => flow.queue === undefined
const isRouted = (flow: Flow) => flow.exchange !== undefined && flow.queue !== undefined
const isDelivered = (flow: Flow) => flow.exchange === undefined

function Who({ client }: { client?: Client }) {
  return client?.connection ? <a href={link('connections', client.connection)}>{client.text}</a> : <span class="told">{client?.text ?? 'other clients'}</span>
}

const CLIENT: Column<Flow> = { name: 'Client', cell: (one) => <Who client={one.client} /> }
const EXCHANGE: Column<Flow> = { name: 'Exchange', cell: (one) => <span class="told">{one.exchange || 'default exchange'}</span> }
const QUEUE: Column<Flow> = { name: 'Queue', cell: (one) => <span class="told">{one.queue}</span> }
const CHANNEL: Column<Flow> = { name: 'Channel', number: true, cell: (one) => one.client?.channel }

function Flows({ title, empty, flows, columns }: { title: string; empty: string; flows?: Flow[]; columns: Column<Flow>[] }) {
  return (
    <Section title={title}>
      <Table<Flow>
        label={title}
        items={flows}
        keyOf={(one) => JSON.stringify([one.client, one.exchange, one.queue])}
        empty={empty}
        columns={[...columns, { name: 'Messages', number: true, wide: true, cell: (one) => count(one.messages) }, { name: 'Rate', number: true, cell: (one) => rate(one.per_second) }]}
      />
    </Section>
  )
}

function withProblems({ value, error }: { value?: Schema<'Uses'>; error?: Error }) {
  const problems = (
    <>
      <Problem error={error} />
      {value?.has_more && <p class="quiet">Only the busiest rows of each node are shown.</p>}
    </>
  )
  return { uses: value, problems }
}

export function QueueFlows({ vhost, name }: { vhost: string; name: string }) {
  const { uses, problems } = withProblems(useRead('/quorate/v1/queues/{vhost}/{queue}/flows', { path: { vhost, queue: name } }))
  return (
    <>
      {problems}
      <Flows title="Filled by" empty="No client has published to it lately." flows={uses?.flows.filter(isRouted)} columns={[CLIENT, EXCHANGE]} />
      <Flows title="Consumed by" empty="No client has got a message from it lately." flows={uses?.flows.filter(isDelivered)} columns={[CLIENT]} />
      <p><a href={findLink('queue', name, vhost)}>What has become of its latest messages?</a></p>
    </>
  )
}

export function ExchangeFlows({ vhost, name }: { vhost: string; name: string }) {
  const { uses, problems } = withProblems(useRead('/quorate/v1/exchanges/{vhost}/{exchange}/flows', { path: { vhost, exchange: name } }))
  return (
    <>
      {problems}
      <Flows title="Publishers" empty="No client has published to it lately." flows={uses?.flows.filter(isPublished)} columns={[CLIENT]} />
      <Section title="Latest unroutable keys">
        <Table<Unroutable>
          label="Latest unroutable keys"
          items={uses?.unroutable}
          keyOf={(one) => JSON.stringify([one.routing_key, one.client])}
          empty="No message has lacked a queue lately."
          columns={[
            { name: 'Key', cell: (one) => <code>{one.routing_key}</code> },
            { name: 'Last from', cell: (one) => <Who client={one.client} /> },
            { name: 'Messages', number: true, wide: true, cell: (one) => count(one.messages) },
            { name: 'Last at', wide: true, cell: (one) => moment(one.time_ms / 1000) },
          ]}
        />
      </Section>
    </>
  )
}

export function ConnectionFlows({ name }: { name: string }) {
  const { uses, problems } = withProblems(useRead('/quorate/v1/connections/{connection}/flows', { path: { connection: name } }))
  return (
    <>
      {problems}
      <Flows title="Publishes to" empty="It has published nothing." flows={uses?.flows.filter(isPublished)} columns={[EXCHANGE, CHANNEL]} />
      <Flows title="Fills" empty="None of its messages has reached a queue." flows={uses?.flows.filter(isRouted)} columns={[QUEUE, CHANNEL]} />
      <Flows title="Consumes from" empty="It has got no message." flows={uses?.flows.filter(isDelivered)} columns={[QUEUE, CHANNEL]} />
    </>
  )
}
