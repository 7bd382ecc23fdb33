import { useState } from 'preact/hooks'
import { type Me, type Schema, change, hasTag, useRead } from '../data/api'
import { Move } from './bridges'
import { QueueFlows } from './flows'
import { bytes, count, duration, rate, settingText, ifKnown } from '../format'
import { Messages } from './messages'
import { Publish } from './publish'
import { Chart, Choice, Figure, Form, Problem, Question, Section, Table, Text, rateRows, rows, trend, useRange } from '../ui'
import { Removal } from './queues'
import { TimeInQueue } from './time-in-queue'
import { link, mapLink } from '../route'
import { NamedConsumers, StreamFigures, lag } from './stream'

type Consumer = Schema<'Consumer'>
export type Binding = Schema<'Binding'>

/** The arguments and policies of a queue as a list: which one decides is said by its origin. */
function settings(queue: Schema<'Queue'>) {
  const declared = Object.entries(queue.arguments).map(([key, value]) => ({ key, value, origin: 'argument' }))
  const names = [queue.policy, queue.operator_policy].filter(Boolean).join(' and ')
  const byPolicy = Object.entries(queue.effective_policy_definition).map(([key, value]) => ({ key, value, origin: `policy ${names}` }))
  return [...declared, ...byPolicy]
}

/** The steps that change messages for consumers: an argument comes before a policy. */
const transformation = (queue?: Schema<'Queue'>) => String(queue?.arguments['x-transform'] ?? queue?.effective_policy_definition.transform ?? '')

type Removed = NonNullable<Schema<'Queue'>['dropped']>

const REASONS: [keyof Removed, string][] = [
  ['expired', 'expired'],
  ['over_length', 'over the length limit'],
  ['over_delivery_limit', 'over the delivery limit'],
]

/** Messages that the rules of the queue have removed, and the reasons. The trash may have them. */
function Dropped({ dropped }: { dropped: Removed }) {
  const reasons = REASONS.filter(([key]) => dropped[key] > 0)
  const all = reasons.reduce((sum, [key]) => sum + dropped[key], 0)
  const note = reasons.length === 1 ? reasons[0][1] : reasons.map(([key, reason]) => `${count(dropped[key])} ${reason}`).join(', ')
  return all > 0 ? <Figure name="Removed" value={count(all)} note={note} /> : null
}

function Bindings({ vhost, name }: { vhost: string; name: string }) {
  const bindings = useRead('/queues/{vhost}/{queue}/bindings', { path: { vhost, queue: name } }, { everyMs: 15_000 })
  const exchanges = useRead('/exchanges/{vhost}', { path: { vhost }, query: { columns: 'name' } }, { everyMs: 60_000 })
  const [exchange, setExchange] = useState('amq.topic')
  const [key, setKey] = useState('')
  const bind = async () => {
    await change('post', '/bindings/{vhost}/e/{source}/{kind}/{destination}', { path: { vhost, source: exchange, kind: 'q', destination: name }, body: { routing_key: key } })
    setKey('')
  }
  const [removed, setRemoved] = useState<Binding>()
  const unbind = (binding: Binding) => change('delete', '/bindings/{vhost}/e/{source}/{kind}/{destination}/{key}', { path: { vhost, source: binding.source, kind: 'q', destination: name, key: binding.properties_key } })
  const close = () => setRemoved(undefined)
  return (
    <Section title="Bindings">
      <Problem error={bindings.error} />
      <Table<Binding>
        label="Bindings"
        items={bindings.value?.filter((one) => one.source !== '')}
        keyOf={(one) => one.source + '\n' + one.properties_key}
        empty="None but the default exchange, by the name of the queue."
        columns={[
          { name: 'Exchange', cell: (one) => one.source },
          { name: 'Routing key', cell: (one) => <code>{one.routing_key}</code> },
          { name: 'Arguments', wide: true, cell: (one) => (Object.keys(one.arguments).length > 0 ? <code>{JSON.stringify(one.arguments)}</code> : '') },
          { name: '', cell: (one) => <button type="button" onClick={() => setRemoved(one)}>Unbind …<span class="hidden"> {one.source} {one.routing_key}</span></button> },
        ]}
      />
      <div class="inline">
        <Form action={bind} submit="Bind">
          <Choice label="Exchange" value={exchange} onValue={setExchange} options={(exchanges.value ?? [{ name: 'amq.topic' }]).map((one) => one.name).filter(Boolean)} />
          <Text label="Routing key" value={key} onValue={setKey} />
        </Form>
      </div>
      {removed && (
        <Question title={`Unbind ${name} from ${removed.source}?`} submit="Unbind" action={() => unbind(removed)} onClose={close}>
          The queue no longer gets messages with the routing key <code>{removed.routing_key || '(empty)'}</code> from there.
        </Question>
      )}
    </Section>
  )
}

export function Queue({ vhost, name, view, me }: { vhost: string; name: string; view?: string; me: Me }) {
  const range = useRange()
  const path = { vhost, queue: name }
  const queue = useRead('/queues/{vhost}/{queue}', { path, query: view ? {} : range.parameters }, { subject: link(vhost, name) })
  const value = queue.value
  const consumers = useRead('/consumers/{vhost}', view ? null : { path: { vhost }, query: { queue: name } })
  const [dialog, setDialog] = useState<'purge' | 'delete' | 'move'>()
  const isStream = value?.type === 'stream'
  const stats = value?.message_stats
  const close = (isDone: boolean) => {
    if (isDone && dialog === 'delete') {
      location.hash = '#/queues'
    }
    setDialog(undefined)
  }
  const isPaused = value?.state === 'paused'
  const [error, setError] = useState<Error>()
  const pause = () => change('put', `/queues/{vhost}/{queue}/${isPaused ? 'resume' : 'pause'}`, { path }).then(() => setError(undefined), setError)
  const tabs: [string | undefined, string][] = [[undefined, 'State'], ['messages', 'Messages'], ['clients', 'Clients']]
  return (
    <>
      <p class="trail"><a href="#/queues">Queues</a>{vhost !== '/' && <> / {vhost}</>}</p>
      <header>
        <h1>{name}</h1>
        {value && (
          <div class="actions">
            <a href={mapLink(vhost, 'queue', name)}>Show on the map</a>
            {!isStream && <button type="button" class={isPaused ? 'main' : undefined} onClick={pause}>{isPaused ? 'Resume' : 'Pause'}</button>}
            {!isStream && hasTag(me, 'policymaker') && <button type="button" onClick={() => setDialog('move')}>Move messages …</button>}
            {!isStream && <button type="button" onClick={() => setDialog('purge')}>Purge …</button>}
            <button type="button" onClick={() => setDialog('delete')}>Delete …</button>
          </div>
        )}
      </header>
      <Problem error={error ?? queue.error} />
      {isStream && <StreamFigures stream={value} />}
      {value && !isStream && (
        <dl class="figures">
          <Figure name="Ready" value={ifKnown(value.messages_ready)} note={trend(value.messages_ready, value.messages_ready_details?.rate)} />
          <Figure name="Unacknowledged" value={ifKnown(value.messages_unacknowledged)} />
          <Figure name="Oldest" value={value.oldest_message_seconds === undefined ? '–' : duration(value.oldest_message_seconds)} />
          <Figure name="In" value={ifKnown(stats?.publish_details?.rate, rate)} />
          <Figure name="Out" value={ifKnown(stats?.deliver_get_details?.rate, rate)} />
          <Figure name="Consumers" value={ifKnown(value.consumers)} />
          <Figure name="Size" value={ifKnown(value.message_bytes, bytes)} />
          {value.dropped && <Dropped dropped={value.dropped} />}
          {value.dropped && value.dropped.refused > 0 && <Figure name="Refused" value={count(value.dropped.refused)} />}
        </dl>
      )}
      <ul class="tabs" aria-label="Parts of the queue">
        {tabs.map(([part, title]) => (
          <li key={title}><a href={link('queues', vhost, name, ...(part ? [part] : []))} aria-current={part === view ? 'page' : undefined}>{title}</a></li>
        ))}
      </ul>
      {view && isPaused && <p class="health degraded">The queue is paused.</p>}
      {view === 'messages' && <Messages vhost={vhost} queue={name} steps={transformation(value)} total={value?.messages} isStream={isStream} />}
      {view === 'clients' && <QueueFlows vhost={vhost} name={name} />}
      {!view && value && (
        <>
          {value.problem && <p class={'health ' + (value.state === 'down' ? 'unavailable' : 'degraded')} role="status">{value.problem}</p>}
          <Section title="Consumers">
            <Problem error={consumers.error} />
            <Table<Consumer>
              label="Consumers"
              items={consumers.value}
              keyOf={(one) => one.id + one.consumer_tag}
              empty="None."
              columns={[
                { name: 'Client', cell: (one) => <a href={`#/connections?filter=${encodeURIComponent(one.channel_details.connection_name)}`}>{settingText(one.channel_details.user_provided_name ?? one.channel_details.user)}, {one.channel_details.peer_host}</a> },
                { name: 'Tag', wide: true, cell: (one) => <code>{one.consumer_tag}</code> },
                ...(isStream ? [{ name: 'Lag', number: true, cell: (one: Consumer) => lag(value, one.arguments['x-stream-offset-now'] as number | undefined) }] : []),
                { name: 'Prefetch', number: true, wide: isStream, cell: (one) => (one.prefetch_count === 0 ? 'no limit' : count(one.prefetch_count)) },
                { name: 'Unacked', number: true, cell: (one) => count(one.messages_unacknowledged) },
                { name: 'Oldest for', number: true, wide: isStream, cell: (one) => (one.oldest_unacknowledged_ms === undefined ? '–' : duration(one.oldest_unacknowledged_ms / 1000)) },
                { name: 'Acks', wide: true, cell: (one) => (one.ack_required ? 'by the client' : 'automatic') },
              ]}
            />
          </Section>
          {isStream && <NamedConsumers vhost={vhost} name={name} />}
          <Section title="Messages" actions={range.buttons}>
            <div class="charts">
              <Chart title="In the queue" names={['ready', 'unacked']} samples={rows([value.messages_ready_details, value.messages_unacknowledged_details])} age={range.age} format={(n) => count(Math.round(n))} />
              <Chart title="Per second" names={['in', 'out']} samples={rateRows([stats?.publish_details, stats?.deliver_get_details])} age={range.age} format={(n) => count(Math.round(n))} />
            </div>
          </Section>
          <TimeInQueue buckets={value.time_in_queue} />
          <Section title="Publish a message">
            <Publish vhost={vhost} exchange="" routingKey={name} />
          </Section>
          <Bindings vhost={vhost} name={name} />
          <Section title="Replicas">
            {value.members ? (
              <Table<string>
                label="Replicas"
                items={value.members}
                keyOf={(one) => one}
                empty="None."
                columns={[
                  { name: 'Node', cell: (one) => one },
                  { name: 'Role', cell: (one) => (one === value.leader ? 'leader' : 'follower') },
                  { name: 'State', cell: (one) => (value.online?.includes(one) ? 'reachable' : <strong class="warning">unreachable</strong>) },
                ]}
              />
            ) : (
              <p class="empty">None. The queue is in the memory of {value.node}, since it is {value.exclusive ? 'exclusive' : 'not durable'}.</p>
            )}
          </Section>
          <Section title="Settings">
            <Table
              label="Settings"
              items={settings(value)}
              keyOf={(one) => one.origin + one.key}
              empty="No arguments, no policy."
              columns={[
                { name: 'Key', cell: (one) => one.key },
                { name: 'Value', cell: (one) => <code>{settingText(one.value)}</code> },
                { name: 'From', cell: (one) => one.origin },
              ]}
            />
            {value.settings_without_effect?.map((one) => (
              <p key={one.key + ' ' + one.policy} class="warning"><code>{one.key}</code>{one.policy && ` of policy ${one.policy}`} has no effect, because {one.reason}.</p>
            ))}
          </Section>
        </>
      )}
      {dialog === 'move' && value && <Move queue={value} onClose={() => close(false)} />}
      {dialog && dialog !== 'move' && value && <Removal kind={dialog} queues={[value]} onClose={close} />}
    </>
  )
}

