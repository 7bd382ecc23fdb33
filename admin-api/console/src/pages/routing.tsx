import { Plus, Send, Workflow } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Schema, useRead, useVhosts } from '../data/api'
import { plural, settingLines } from '../format'
import { exchangeLink, link, mapLink, query, setParameter, useRoute } from '../route'
import { Button, Card, Choice, Facts, Notice, PageHeader, Problem, Row, Section, Text } from '../ui'
import { Bindings } from './bindings'
import { featuresOf, isBuiltIn } from './exchanges'
import { ExchangeFlows } from './flows'
import { NewExchange } from './new-exchange'
import { Publish } from './publish'
import { ExchangeDeletion } from './removals'

/** The default exchange, in paths. */
const DEFAULT = 'amq.default'

/** Asks the node where a message would go. Any exchange can lead to one that reads headers, so each has that field. */
function Trial({ vhost, exchange, type }: { vhost: string; exchange: string; type: string }) {
  const key = useRoute().parameters.get('key') ?? ''
  const [headers, setHeaders] = useState('')
  const [isDescribed, setDescribed] = useState(key !== '')
  const [isPublishing, setPublishing] = useState(false)
  const { value: route, error } = useRead('/quorate/v1/exchanges/{vhost}/{exchange}/route', { path: { vhost, exchange }, query: { routing_key: key, headers: headers || undefined } }, { subject: link(vhost, exchange) })
  // Before a message is described, "to no queue" would be a false alarm.
  const isWaiting = !isDescribed && route?.queue_count === 0 && type !== 'fanout'
  return (
    <Section title="Where would this message go?">
      <Row>
        <Text label="Routing key" value={key} onValue={(value) => { setDescribed(true); setParameter('key', value) }} />
        <Text label="Headers" value={headers} onValue={(value) => { setDescribed(true); setHeaders(value) }} placeholder='{"region": "eu"}' />
      </Row>
      <Problem error={error} />
      {isWaiting && <p class="quiet">Enter {type === 'headers' ? 'headers' : 'a routing key'}.</p>}
      {route && !error && !isWaiting && (route.queue_count === 0
        ? <Notice severity="warning" role="status">To no queue: it would be lost, or returned if it is mandatory.</Notice>
        : (
          <Notice severity="ok" role="status" title={`To ${plural(route.queue_count, 'queue')}.`}>
            <ul class="names told">{route.queues.map((queue) => <li key={queue}><a href={link('queues', vhost, queue)}>{queue}</a></li>)}</ul>
            {route.queue_count > route.queues.length && <p>The first {route.queues.length} are shown.</p>}
          </Notice>
        ))}
      {isPublishing ? <Publish vhost={vhost} exchange={exchange} routingKey={key} headers={headers} /> : <Button icon={Send} onClick={() => setPublishing(true)}>Publish a message there</Button>}
    </Section>
  )
}

function Properties({ exchange }: { exchange: Schema<'Exchange'> }) {
  const settings = settingLines(exchange.arguments)
  return <Facts facts={[['Features', featuresOf(exchange).join(', ') || 'durable'], ['Policy', exchange.policy], ['Arguments', settings !== '' && <code>{settings.replaceAll('\n', ', ')}</code>]]} />
}

/** The page of an exchange: where a message would go, its bindings, and who publishes to it. */
export function Routing() {
  const { parameters } = useRoute()
  const vhosts = useVhosts()
  const vhost = parameters.get('vhost') ?? vhosts[0] ?? ''
  const name = parameters.get('exchange') ?? 'amq.topic'
  const [dialog, setDialog] = useState<'new' | 'delete'>()
  const names = useRead('/exchanges/{vhost}', vhost ? { path: { vhost }, query: { columns: 'name,type' } } : null, { everyMs: 15_000 })
  const found = useRead('/exchanges/{vhost}/{exchange}', vhost ? { path: { vhost, exchange: name }, query: { columns: 'name,type,durable,auto_delete,internal,arguments,policy' } } : null, { everyMs: 15_000 })
  const exchange = found.value
  const deleted = (isDone: boolean) => {
    setDialog(undefined)
    if (isDone) {
      setParameter('exchange', '')
    }
  }
  return (
    <>
      <PageHeader title="Routing" about="Try where an exchange sends a message, and change its bindings.">
        {exchange && <Button icon={Workflow} href={mapLink(vhost, 'exchange', name)}>Show on the map</Button>}
        {exchange && !isBuiltIn(name) && <Button onClick={() => setDialog('delete')}>Delete …</Button>}
        <Button icon={Plus} onClick={() => setDialog('new')}>New exchange</Button>
      </PageHeader>
      <Card>
        <Row>
          {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={(value) => (location.hash = link('routing') + query({ vhost: value }))} options={vhosts} />}
          <Choice
            label="Exchange"
            value={name}
            onValue={(value) => (location.hash = exchangeLink(vhost, value))}
            options={(names.value ?? []).map((other): [string, string] => [other.name || DEFAULT, `${other.name || 'default exchange'} (${other.type})`])}
          />
        </Row>
        {found.error?.status === 404 ? <Notice severity="warning">There is no exchange {name} in {vhost}. Choose another one.</Notice> : <Problem error={found.error ?? names.error} />}
        {exchange && <Properties exchange={exchange} />}
      </Card>
      {exchange && (
        <div class="stack" key={link(vhost, name)}>
          <Trial vhost={vhost} exchange={name} type={exchange.type} />
          {name === DEFAULT
            ? <Notice severity="info">The default exchange has no bindings. It sends a message to the queue that its routing key names.</Notice>
            : <><Bindings vhost={vhost} name={name} end="source" /><Bindings vhost={vhost} name={name} end="exchange" /></>}
          <ExchangeFlows vhost={vhost} name={name} />
        </div>
      )}
      {dialog === 'new' && <NewExchange vhost={vhost} onClose={() => setDialog(undefined)} />}
      {dialog === 'delete' && <ExchangeDeletion vhost={vhost} exchange={name} onClose={deleted} />}
    </>
  )
}
