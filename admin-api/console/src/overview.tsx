import { type ClusterHealth, type Me, type Overview as Totals, type Page, type Queue, hasTag, query, useFigures } from './api'
import { Notices } from './cluster'
import { count, plural, rate } from './format'
import { Chart, Figure, Problem, Section, rateRows, rows, useRange } from './parts'
import { FindQueue, nameOf } from './queues'
import { link } from './route'

/** Of many queues, the nodes look at the busiest and the longest ones. */
const WITH_PROBLEM = 'queues' + query({ busiest: true, filter: 'problem:yes', page: 1, page_size: 50, sort: 'messages', sort_reverse: true, columns: 'name,vhost,problem' })

function sentence(cluster: ClusterHealth) {
  switch (cluster.health) {
    case 'ok':
      return cluster.nodes.length === 1
        ? 'The node works. There is no other one: if it fails, clients have to wait.'
        : `All ${cluster.nodes.length} nodes work. ${cluster.nodes_to_lose === 0 ? 'No node may fail.' : `Clients continue if ${plural(cluster.nodes_to_lose, 'node')} fail${cluster.nodes_to_lose === 1 ? 's' : ''}.`}`
    case 'degraded':
      return 'The cluster works, but needs attention.'
    default:
      return 'Some queues cannot be used.'
  }
}

interface Concern {
  text: string
  href: string
  link: string
}

/** Notices that leave the cluster healthy but need a person, by kind. */
const PLACES: Record<string, Omit<Concern, 'text'>> = {
  bridge_failed: { href: link('bridges'), link: 'Bridge' },
  disk_filling: { href: link('cluster'), link: 'Disk' },
  stream_consumer_stuck: { href: link('queues'), link: 'Stream' },
}

const urgentNotices = (cluster: ClusterHealth | undefined) => (cluster?.named_problems ?? []).filter((one) => one.kind in PLACES)
const capitalize = (text: string) => text[0].toUpperCase() + text.slice(1)

/** What a person should look at, the worst first. */
function concerns(cluster: ClusterHealth | undefined, queues: Queue[] | undefined): Concern[] {
  const problems = (cluster?.problems ?? []).map((problem) => ({ text: capitalize(problem), href: link('cluster'), link: 'Cluster' }))
  const stuck = (queues ?? []).map((queue) => ({ text: queue.problem, href: link('queues', queue.vhost, queue.name), link: nameOf(queue) }))
  const notices = urgentNotices(cluster).map((one) => ({ text: capitalize(one.text), ...PLACES[one.kind] }))
  return [...problems, ...notices, ...stuck]
}

export function Overview({ me }: { me: Me }) {
  const range = useRange()
  // others see only their virtual hosts: no rates, no connections of others, and totals that the nodes have to sum up for them
  const seesAll = hasTag(me, 'monitoring')
  const totals = useFigures<Totals>('overview' + query(seesAll ? range.parameters : {}), seesAll ? 5000 : 30_000, 'overview')
  const cluster = useFigures<ClusterHealth>(seesAll ? 'quorate/v1/cluster' : null)
  const troubled = useFigures<Page<Queue>>(WITH_PROBLEM, 15_000)
  const messages = totals.value?.message_stats as Record<string, any>
  const queueTotals = totals.value?.queue_totals as Record<string, any>
  const published = messages?.publish_details?.rate ?? 0
  const delivered = messages?.deliver_get_details?.rate ?? 0
  const found = concerns(cluster.value, troubled.value?.items)
  const shown = found.slice(0, 10)
  return (
    <>
      <header>
        <h1>{totals.value?.cluster_name ?? 'Overview'}</h1>
        <FindQueue />
      </header>
      {cluster.value && <p class={'health ' + cluster.value.health} role="status">{sentence(cluster.value)}</p>}
      <Notices cluster={cluster.value} except={urgentNotices(cluster.value).map((one) => one.text)} />
      <Problem error={totals.error ?? cluster.error ?? troubled.error} />
      {totals.value && (
        <dl class="figures">
          {seesAll && <Figure name="Published" value={rate(published)} />}
          {seesAll && <Figure name="Delivered" value={rate(delivered)} />}
          <Figure name="Ready" value={count(totals.value.queue_totals.messages_ready)} />
          <Figure name="Unacknowledged" value={count(totals.value.queue_totals.messages_unacknowledged)} />
          <Figure name="Queues" value={<a href="#/queues">{count(totals.value.object_totals.queues)}</a>} />
          {seesAll && <Figure name="Connections" value={<a href="#/connections">{count(totals.value.object_totals.connections)}</a>} />}
        </dl>
      )}
      <Section title="Needs attention">
        {shown.length === 0 ? (
          <p class="empty">{troubled.value ? 'Nothing.' : troubled.error ? 'Unknown.' : '…'}</p>
        ) : (
          <ul class="concerns">
            {shown.map((one) => <li key={one.href + one.text}><a href={one.href}>{one.link}</a> <span>{one.text}</span></li>)}
            {found.length > shown.length && <li><a href="#/queues?filter=problem:yes&sort=-messages_ready">All queues with a problem</a></li>}
          </ul>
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
