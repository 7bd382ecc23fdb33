import { Pause, Play } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Me, type Schema, change, hasTag, useRead } from '../data/api'
import { Move } from './move'
import { QueueFlows } from './flows'
import { bytes, count, duration, rate, settingText, ifKnown } from '../format'
import { Messages } from './messages'
import { Publish } from './publish'
import { Badge, Button, Chart, Figure, FigureRow, Loading, Notice, PageHeader, Problem, Section, Table, Tabs, rateRows, rows, toneOf, trend, useRange } from '../ui'
import { Bindings } from './bindings'
import { QueueRemoval } from './removals'
import { QueueSettings, appliedValue } from './queue-settings'
import { Tenants } from './tenants'
import { TimeInQueue } from './time-in-queue'
import { link, mapLink, query } from '../route'
import { NamedConsumers, StreamFigures, lag } from './stream'

type Consumer = Schema<'Consumer'>
const PARTS: [string | undefined, string][] = [[undefined, 'State'], ['messages', 'Messages'], ['clients', 'Clients']]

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

function QueueFigures({ queue }: { queue: Schema<'Queue'> }) {
  const { message_stats: stats, dropped } = queue
  return (
    <FigureRow>
      <Figure name="Ready" value={ifKnown(queue.messages_ready)} note={trend(queue.messages_ready, queue.messages_ready_details?.rate)} />
      <Figure name="Unacknowledged" value={ifKnown(queue.messages_unacknowledged)} />
      <Figure name="Oldest" value={queue.oldest_message_seconds === undefined ? '–' : duration(queue.oldest_message_seconds)} />
      <Figure name="In" value={ifKnown(stats?.publish_details?.rate, rate)} />
      <Figure name="Out" value={ifKnown(stats?.deliver_get_details?.rate, rate)} />
      <Figure name="Consumers" value={ifKnown(queue.consumers)} />
      <Figure name="Size" value={ifKnown(queue.message_bytes, bytes)} />
      {dropped && <Dropped dropped={dropped} />}
      {dropped && dropped.refused > 0 && <Figure name="Refused" value={count(dropped.refused)} />}
    </FigureRow>
  )
}

function Consumers({ queue }: { queue: Schema<'Queue'> }) {
  const consumers = useRead('/consumers/{vhost}', { path: { vhost: queue.vhost }, query: { queue: queue.name } })
  const isStream = queue.type === 'stream'
  // The list has only the consumers of connections, and the figure of the queue has all.
  const hasOthers = consumers.value !== undefined && (queue.consumers ?? 0) > consumers.value.length
  const shovels = (useRead('/shovels', hasOthers ? {} : null).value ?? []).filter((one) => one.src_vhost === queue.vhost && one.src_queue === queue.name && one.state === 'running')
  const others = shovels.length > 0 ? 'No client consumes from it.' : 'Its consumers are bridges, or clients that you may not see.'
  return (
    <Section title="Consumers">
      <Problem error={consumers.error} />
      {shovels.map((one) => <p key={link(one.vhost, one.name)}>The shovel <a href={link('bridges')}>{one.name}</a> consumes from this queue.</p>)}
      <Table<Consumer>
        label="Consumers"
        items={consumers.value}
        keyOf={(one) => one.id + one.consumer_tag}
        empty={hasOthers ? others : 'None.'}
        columns={[
          { name: 'Client', cell: (one) => <a href={link('connections') + query({ filter: one.channel_details.connection_name })}>{settingText(one.channel_details.user_provided_name ?? one.channel_details.user)}, {one.channel_details.peer_host}</a> },
          { name: 'Tag', wide: true, cell: (one) => <code>{one.consumer_tag}</code> },
          ...(isStream ? [{ name: 'Lag', number: true, cell: (one: Consumer) => lag(queue, one.arguments['x-stream-offset-now'] as number | undefined) }] : []),
          { name: 'Prefetch', number: true, wide: isStream, cell: (one) => (one.prefetch_count === 0 ? 'no limit' : count(one.prefetch_count)) },
          { name: 'Unacked', number: true, cell: (one) => count(one.messages_unacknowledged) },
          { name: 'Oldest for', number: true, wide: isStream, cell: (one) => (one.oldest_unacknowledged_ms === undefined ? '–' : duration(one.oldest_unacknowledged_ms / 1000)) },
          { name: 'Acks', wide: true, cell: (one) => (one.ack_required ? 'by the client' : 'automatic') },
        ]}
      />
    </Section>
  )
}

const Replicas = ({ queue }: { queue: Schema<'Queue'> }) => (
  <Section title="Replicas">
    <Table<string>
      label="Replicas"
      items={queue.members ?? []}
      keyOf={(one) => one}
      empty={`None. The queue is in the memory of ${queue.node}, since it is ${queue.exclusive ? 'exclusive' : 'not durable'}.`}
      columns={[
        { name: 'Node', cell: (one) => one },
        { name: 'Role', cell: (one) => (one === queue.leader ? 'leader' : 'follower') },
        { name: 'State', cell: (one) => (queue.online?.includes(one) ? <Badge severity="ok">reachable</Badge> : <Badge severity="degraded">unreachable</Badge>) },
      ]}
    />
  </Section>
)

export function Queue({ vhost, name, view, me }: { vhost: string; name: string; view?: string; me: Me }) {
  const range = useRange()
  const path = { vhost, queue: name }
  const queue = useRead('/queues/{vhost}/{queue}', { path, query: view ? {} : range.parameters }, { subject: link(vhost, name) })
  const value = queue.value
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
  return (
    <>
      <PageHeader
        title={name}
        trail={<><a href={link('queues')}>Queues</a>{vhost !== '/' && <> / {vhost}</>}</>}
        badges={value && <><Badge>{value.type}</Badge>{isPaused && <Badge severity="warning">paused</Badge>}</>}
      >
        {value && (
          <>
            <Button href={mapLink(vhost, 'queue', name)}>Show on the map</Button>
            {!isStream && <Button kind={isPaused ? 'main' : undefined} icon={isPaused ? Play : Pause} onClick={pause}>{isPaused ? 'Resume' : 'Pause'}</Button>}
            {!isStream && hasTag(me, 'policymaker') && <Button onClick={() => setDialog('move')}>Move messages …</Button>}
            {!isStream && <Button onClick={() => setDialog('purge')}>Purge …</Button>}
            <Button onClick={() => setDialog('delete')}>Delete …</Button>
          </>
        )}
      </PageHeader>
      <Problem error={error ?? queue.error} />
      {!view && value?.problem && <Notice severity={toneOf(value.problem_severity)} role="status">{value.problem}</Notice>}
      {view && isPaused && <Notice severity="warning">The queue is paused.</Notice>}
      {value && (isStream ? <StreamFigures stream={value} /> : <QueueFigures queue={value} />)}
      <Tabs label="Parts of the queue" tabs={PARTS.map(([part, title]) => ({ title, href: link('queues', vhost, name, ...(part ? [part] : [])), isCurrent: part === view }))} />
      {!view && !value && !queue.error && <Loading />}
      {view === 'messages' && <Messages vhost={vhost} queue={name} steps={String(appliedValue(value, 'transform') ?? '')} total={value?.messages} isStream={isStream} />}
      {view === 'clients' && <QueueFlows vhost={vhost} name={name} />}
      {!view && value && (
        <>
          {appliedValue(value, 'tenant-key') !== undefined && <Tenants vhost={vhost} queue={name} />}
          <Consumers queue={value} />
          {isStream && <NamedConsumers vhost={vhost} name={name} />}
          <Section title="Messages" actions={range.buttons}>
            <div class="charts">
              <Chart title="In the queue" names={['ready', 'unacked']} samples={rows([value.messages_ready_details, value.messages_unacknowledged_details])} age={range.age} format={count} />
              <Chart title="Per second" names={['in', 'out']} samples={rateRows([stats?.publish_details, stats?.deliver_get_details])} age={range.age} format={rate} />
            </div>
          </Section>
          <TimeInQueue buckets={value.time_in_queue} />
          <Section title="Publish a message">
            <Publish vhost={vhost} exchange="" routingKey={name} />
          </Section>
          <Bindings vhost={vhost} name={name} />
          <QueueSettings queue={value} />
          <Replicas queue={value} />
        </>
      )}
      {dialog === 'move' && value && <Move queue={value} onClose={() => close(false)} />}
      {dialog && dialog !== 'move' && value && <QueueRemoval kind={dialog} queues={[value]} onClose={close} />}
    </>
  )
}

