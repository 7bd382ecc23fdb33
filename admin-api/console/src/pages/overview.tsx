import { type Me, hasTag, useRead } from '../data/api'
import { Concerns, HealthLine, Notices, clusterConcerns, worstFirst } from './concerns'
import { count, ifKnown, rate } from '../format'
import { Chart, Figure, Problem, Section, rateRows, rows, useRange } from '../ui'
import { FindQueue, nameOf } from './queues'
import { link } from '../route'

/** Of many queues, the nodes look at the busiest and the longest ones. */
const WITH_PROBLEM = { busiest: true, filter: 'problem:yes', page: 1, page_size: 50, sort: 'messages', sort_reverse: true, columns: 'name,vhost,problem,problem_severity' }

export function Overview({ me }: { me: Me }) {
  const range = useRange()
  // others see only their virtual hosts: no rates, no connections of others, and totals that the nodes have to sum up for them
  const seesAll = hasTag(me, 'monitoring')
  const totals = useRead('/overview', { query: seesAll ? range.parameters : {} }, { everyMs: seesAll ? 5000 : 30_000, subject: 'overview' })
  const cluster = useRead('/quorate/v1/cluster', seesAll ? {} : null)
  const troubled = useRead('/queues', { query: WITH_PROBLEM }, { everyMs: 15_000 })
  const messages = totals.value?.message_stats
  const queueTotals = totals.value?.queue_totals
  const published = messages?.publish_details?.rate
  const delivered = messages?.deliver_get_details?.rate
  const ofQueues = (troubled.value?.items ?? []).map((queue) => ({ severity: queue.problem_severity ?? 'warning', text: queue.problem, href: link('queues', queue.vhost, queue.name), link: nameOf(queue) }))
  const found = worstFirst([...clusterConcerns(cluster.value), ...ofQueues])
  const shown = found.slice(0, 10)
  const hidden = found.length - ofQueues.length + (troubled.value?.filtered_count ?? 0) - shown.length
  return (
    <>
      <header>
        <h1>{totals.value?.cluster_name ?? 'Overview'}</h1>
        <FindQueue />
      </header>
      <HealthLine cluster={cluster.value} />
      <Notices cluster={cluster.value} />
      <Problem error={totals.error ?? cluster.error ?? troubled.error} />
      {totals.value && (
        <dl class="figures">
          {seesAll && <Figure name="Published" value={ifKnown(published, rate)} />}
          {seesAll && <Figure name="Delivered" value={ifKnown(delivered, rate)} />}
          <Figure name="Ready" value={ifKnown(totals.value.queue_totals.messages_ready)} />
          <Figure name="Unacknowledged" value={ifKnown(totals.value.queue_totals.messages_unacknowledged)} />
          <Figure name="Queues" value={<a href="#/queues">{count(totals.value.object_totals.queues)}</a>} />
          {seesAll && <Figure name="Connections" value={<a href="#/connections">{count(totals.value.object_totals.connections)}</a>} />}
        </dl>
      )}
      <Section title="Needs attention">
        {shown.length === 0 ? (
          <p class="empty">{troubled.value ? 'Nothing.' : troubled.error ? 'Unknown.' : '…'}</p>
        ) : (
          <Concerns items={shown}>
            {hidden > 0 && <li>{count(hidden)} more. <a href="#/queues?filter=problem:yes&sort=-messages_ready">All queues with a problem</a></li>}
          </Concerns>
        )}
      </Section>
      {seesAll && (
        <Section title="Messages" actions={range.buttons}>
          <div class="charts">
            <Chart title="Per second" names={['published', 'delivered']} samples={rateRows([messages?.publish_details, messages?.deliver_get_details])} age={range.age} format={(n) => count(Math.round(n))} />
            <Chart title="In all queues" names={['ready', 'unacked']} samples={rows([queueTotals?.messages_ready_details, queueTotals?.messages_unacknowledged_details])} age={range.age} format={(n) => count(Math.round(n))} />
          </div>
        </Section>
      )}
      {totals.value && <p class="quiet">Quorate {totals.value.quorate_version}, {totals.value.node}</p>}
    </>
  )
}
