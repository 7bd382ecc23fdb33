import { MoveRight, TrendingDown, TrendingUp } from 'lucide-preact'
import { type Me, type Rate, type Schema, hasTag, useRead } from '../data/api'
import { count, ifKnown, plural, rate } from '../format'
import { Button, Chart, Figure, FigureRow, PageHeader, Problem, Section, rateRows, rows, trend, useRange } from '../ui'
import { Attention } from './attention'
import { HealthLine, Notices } from './concerns'
import { Nodes } from './nodes'
import { FindQueue } from './queues'

type Totals = Schema<'Overview'>

const valuesOf = (samples: number[][]) => samples.map((sample) => sample[1])

/** @param direction positive if the figure rises, and 0 if it stays */
function Change({ direction, children }: { direction: number; children: string }) {
  const Icon = direction > 0 ? TrendingUp : direction < 0 ? TrendingDown : MoveRight
  return <><Icon aria-hidden="true" />{children}</>
}

/** A rate within this share of its mean counts as steady. */
const STEADY = 0.1

/** A rate, beside its mean in the range of the charts. */
function Throughput({ name, figure }: { name: string; figure?: Rate }) {
  const history = valuesOf(rateRows([figure]))
  const mean = history.reduce((sum, one) => sum + one, 0) / history.length
  const excess = (figure?.rate ?? 0) - mean
  const note = history.length > 0 && <Change direction={Math.abs(excess) > STEADY * Math.max(mean, 1) ? excess : 0}>{`mean ${rate(mean)}`}</Change>
  return <Figure name={name} value={ifKnown(figure?.rate, rate)} note={note} history={history} />
}

function Backlog({ name, messages, figure }: { name: string; messages?: number; figure?: Rate }) {
  const change = trend(messages, figure?.rate)
  const history = valuesOf(rows([figure]))
  const note = history.length > 0 && <Change direction={change ? figure!.rate : 0}>{change || 'steady'}</Change>
  return <Figure name={name} value={ifKnown(messages)} note={note} history={history} />
}

function Tiles({ totals: { message_stats: stats, queue_totals: queued, object_totals: objects }, seesAll }: { totals: Totals; seesAll: boolean }) {
  return (
    <FigureRow>
      {seesAll && <Throughput name="Published" figure={stats.publish_details} />}
      {seesAll && <Throughput name="Delivered" figure={stats.deliver_get_details} />}
      <Backlog name="Ready" messages={queued.messages_ready_without_streams} figure={queued.messages_ready_without_streams_details} />
      <Backlog name="Unacknowledged" messages={queued.messages_unacknowledged} figure={queued.messages_unacknowledged_details} />
      <Figure name="Queues" value={count(objects.queues)} href="#/queues" note={objects.consumers !== undefined && plural(objects.consumers, 'consumer')} />
      {seesAll && <Figure name="Connections" value={count(objects.connections)} href="#/connections" note={plural(objects.channels, 'channel')} />}
    </FigureRow>
  )
}

/** What to do first, while there is no queue. */
function FirstSteps({ totals, me }: { totals: Totals; me: Me }) {
  const own = totals.listeners.filter((one) => one.node === totals.node)
  const listener = own.find((one) => one.protocol === 'amqp') ?? own.find((one) => one.protocol === 'amqp/ssl')
  return (
    <Section title="Get started" about="There are no queues yet.">
      <ol class="steps">
        <li>
          <strong>Make a queue</strong>
          <p>Its page lets you publish a first message, and read it.</p>
          <Button kind="main" href="#/queues">Go to the queues</Button>
        </li>
        <li>
          <strong>Connect an application</strong>
          <p>Any client of AMQP works unchanged, and can declare its own queues.</p>
          {listener && <code>{listener.protocol === 'amqp' ? 'amqp' : 'amqps'}://{location.hostname}:{listener.port}</code>}
        </li>
        {hasTag(me, 'administrator') && (
          <li>
            <strong>Or come from RabbitMQ</strong>
            <p>Import its exported definitions, with queues, exchanges, users and policies.</p>
            <Button href="#/cluster">Import definitions</Button>
          </li>
        )}
      </ol>
    </Section>
  )
}

export function Overview({ me }: { me: Me }) {
  const range = useRange()
  // Other users see only their virtual hosts: no rates, no connections of others, and totals that the nodes have to sum up for them.
  const seesAll = hasTag(me, 'monitoring')
  const { value: totals, error } = useRead('/overview', { query: seesAll ? range.parameters : {} }, { everyMs: seesAll ? 5000 : 30_000, subject: 'overview' })
  const cluster = useRead('/quorate/v1/cluster', seesAll ? {} : null)
  const stats = totals?.message_stats
  const queued = totals?.queue_totals
  return (
    <>
      <PageHeader title="Overview" about={totals && <><strong>{totals.cluster_name}</strong> · {totals.node} · Quorate {totals.quorate_version}</>}><FindQueue /></PageHeader>
      <HealthLine cluster={cluster.value} />
      <Notices cluster={cluster.value} />
      <Problem error={error ?? cluster.error} />
      {totals?.object_totals.queues === 0 && <FirstSteps totals={totals} me={me} />}
      {totals && <Tiles totals={totals} seesAll={seesAll} />}
      <div class="overview">
        <Attention cluster={seesAll ? cluster : undefined} queues={{ value: totals?.object_totals.queues, error }} />
        {cluster.value && <Nodes cluster={cluster.value} />}
      </div>
      {seesAll && (
        <Section title="Messages" actions={range.buttons}>
          <div class="charts">
            <Chart title="Per second" names={['published', 'delivered']} samples={rateRows([stats?.publish_details, stats?.deliver_get_details])} age={range.age} format={rate} />
            <Chart title="In all queues" names={['ready', 'unacked']} samples={rows([queued?.messages_ready_without_streams_details, queued?.messages_unacknowledged_details])} age={range.age} format={count} />
          </div>
        </Section>
      )}
    </>
  )
}
