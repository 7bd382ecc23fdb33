import { useState } from 'preact/hooks'
import { change, useRead, useVhosts } from '../data/api'
import { ExchangeFlows } from './flows'
import { parseSettings, plural } from '../format'
import { Publish } from './publish'
import { Choice, Dialog, Form, Lines, Problem, Section, Table, Text } from '../ui'
import type { Binding } from './queue'
import { link, mapLink, setParameter, useRoute } from '../route'
import { ExchangeDeletion } from './removals'

/** The default exchange, in paths. */
const DEFAULT = 'amq.default'

/** Exchanges that send each message to the same queues, or to any of them. */
const ANY_MESSAGE = ['fanout', 'x-random']

const TYPES = ['direct', 'topic', 'fanout', 'headers', 'x-consistent-hash', 'x-modulus-hash', 'x-random']

function NewExchange({ vhost, onClose }: { vhost: string; onClose: (name?: string) => void }) {
  const [name, setName] = useState('')
  const [type, setType] = useState('topic')
  const [settings, setSettings] = useState('')
  const declare = async () => {
    await change('put', '/exchanges/{vhost}/{exchange}', { path: { vhost, exchange: name }, body: { type, durable: true, arguments: parseSettings(settings) } })
    onClose(name)
  }
  return (
    <Dialog title="New exchange" onClose={onClose}>
      <Form action={declare} submit="Declare" onCancel={onClose}>
        <Text label="Name" value={name} onValue={setName} required />
        <Choice label="Type" value={type} onValue={setType} options={TYPES} />
        <Lines label="Arguments" value={settings} onValue={setSettings} rows={2} hint="One a line, such as alternate-exchange = unrouted. None are needed." />
      </Form>
    </Dialog>
  )
}

/** Where a message would go, and what an exchange is bound to. */
export function Routing() {
  const { parameters } = useRoute()
  const vhosts = useVhosts()
  const vhost = parameters.get('vhost') ?? vhosts[0] ?? ''
  const exchange = parameters.get('exchange') ?? 'amq.topic'
  const key = parameters.get('key') ?? ''
  const [headers, setHeaders] = useState('')
  const [isDescribed, setDescribed] = useState(key !== '')
  const [dialog, setDialog] = useState<'new' | 'delete'>()
  const [isPublishing, setPublishing] = useState(false)
  const exchanges = useRead('/exchanges/{vhost}', vhost ? { path: { vhost }, query: { columns: 'name,type' } } : null, { everyMs: 15_000 })
  const path = { vhost, exchange }
  const route = useRead('/quorate/v1/exchanges/{vhost}/{exchange}/route', vhost ? { path, query: { routing_key: key, headers: headers || undefined } } : null, { subject: link(vhost, exchange) })
  const bindings = useRead('/exchanges/{vhost}/{exchange}/bindings/source', vhost ? { path } : null, { everyMs: 15_000 })
  const type = exchanges.value?.find((other) => other.name === exchange)?.type
  // before a message is described, "to no queue" would be a false alarm
  const isWaiting = !isDescribed && route.value?.queue_count === 0 && !ANY_MESSAGE.includes(type ?? '')
  const name = exchange === DEFAULT ? 'the default exchange' : exchange
  const close = (chosen?: string) => {
    setDialog(undefined)
    if (chosen) {
      setParameter('exchange', chosen)
    }
  }
  return (
    <>
      <header>
        <h1>Routing</h1>
        {type && <a href={mapLink(vhost, 'exchange', exchange)}>Show on the map</a>}
        <button type="button" onClick={() => setDialog('new')}>New exchange</button>
        {type && !exchange.startsWith('amq.') && <button type="button" onClick={() => setDialog('delete')}>Delete {exchange} …</button>}
      </header>
      <Section title="Where would this message go?">
        <div class="row">
          {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={(value) => { setParameter('exchange', ''); setParameter('vhost', value) }} options={vhosts} />}
          <Choice
            label="Exchange"
            value={exchange}
            onValue={(value) => setParameter('exchange', value)}
            options={(exchanges.value ?? []).map((other) => [other.name || DEFAULT, `${other.name || 'default exchange'} (${other.type})`] as [string, string])}
          />
          <Text label="Routing key" value={key} onValue={(value) => { setDescribed(true); setParameter('key', value) }} />
          {type === 'headers' && <Text label="Headers" value={headers} onValue={(value) => { setDescribed(true); setHeaders(value) }} placeholder='{"region": "eu"}' />}
        </div>
        <Problem error={route.error} />
        {isWaiting && <p class="quiet">Enter {type === 'headers' ? 'headers' : 'a routing key'}.</p>}
        {route.value && !route.error && !isWaiting && (
          <div aria-live="polite">
            <p class={route.value.queue_count === 0 ? 'health degraded' : 'health ok'}>
              {route.value.queue_count === 0 ? 'To no queue: it would be lost, or returned if it is mandatory.' : `To ${plural(route.value.queue_count, 'queue')}.`}
            </p>
            <ul class="names">{route.value.queues.map((queue) => <li key={queue}><a href={link('queues', vhost, queue)}>{queue}</a></li>)}</ul>
            {route.value.queue_count > route.value.queues.length && <p class="quiet">The first {route.value.queues.length} are shown.</p>}
          </div>
        )}
        {isPublishing ? <Publish vhost={vhost} exchange={exchange} routingKey={key} /> : <button type="button" onClick={() => setPublishing(true)}>Publish a message there</button>}
      </Section>
      <Section title={`Bindings of ${name}`}>
        <Problem error={bindings.error} />
        <Table<Binding>
          label="Bindings"
          items={bindings.value}
          keyOf={(binding) => [binding.destination_type, binding.destination, binding.properties_key].join('\n')}
          empty="None."
          columns={[
            { name: 'To', cell: (binding) => (binding.destination_type === 'queue' ? <a href={link('queues', vhost, binding.destination)}>{binding.destination}</a> : `exchange ${binding.destination}`) },
            { name: 'Routing key', cell: (binding) => <code>{binding.routing_key}</code> },
            { name: 'Arguments', wide: true, cell: (binding) => (Object.keys(binding.arguments).length > 0 ? <code>{JSON.stringify(binding.arguments)}</code> : '') },
          ]}
        />
      </Section>
      {vhost && <ExchangeFlows vhost={vhost} name={exchange} />}
      {dialog === 'new' && <NewExchange vhost={vhost} onClose={close} />}
      {dialog === 'delete' && (
        <ExchangeDeletion vhost={vhost} exchange={exchange} onClose={(isDone) => { close(); if (isDone) setParameter('exchange', '') }} />
      )}
    </>
  )
}
