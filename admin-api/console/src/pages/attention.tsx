import { CircleCheck, TrendingUp } from 'lucide-preact'
import { type ClusterHealth, type Item, type Shown, useFreshness, useRead } from '../data/api'
import { count, nameOf, plural, rate } from '../format'
import { link } from '../route'
import { Empty, Loading, Problem, Section } from '../ui'
import { ClusterConcern, type Concern, ConcernRow, clusterConcerns, isAllDown } from './concerns'

type Group = Item<'ListQueueProblemsResponse', 'groups'>

/** The most urgent comes first. */
const SEVERITIES = ['critical', 'degraded', 'warning']

/** To look at more queues every few seconds would slow the nodes. */
const MAX_EXAMINED = 5000

const listOf = (problem: string) => `${link('queues')}?${new URLSearchParams({ filter: `problem:${problem}`, sort: 'problem' })}`

function byKind(concerns: Concern[]) {
  const groups = new Map<string, Concern[]>()
  concerns.forEach((one) => groups.set(one.kind, [...(groups.get(one.kind) ?? []), one]))
  return [...groups.values()]
}

/** The kinds of problems of a queue that its node also reports as "queue_late". */
const LATE = ['late', 'dead_letters_wait']

/** Whether a problem of the cluster only repeats that of a listed queue. Only its text names the queue. */
const repeats = (concern: Concern, groups: Group[]) =>
  concern.kind === 'queue_late' && groups.some((group) => LATE.includes(group.kind) && group.queues.some(({ name, vhost }) => concern.text.startsWith(`Queue '${name}' in vhost '${vhost}' `)))

/** Of several queues that rest, the names are enough. */
function QueueConcern({ group, isPartial }: { group: Group; isPartial: boolean }) {
  const isTold = group.worsening || group.queue_count === 1
  const more = group.queue_count - group.queues.length
  const least = isPartial ? 'at least ' : ''
  const sums = [plural(group.queue_count, 'queue'), ...(group.messages ? [plural(group.messages, 'message')] : [])]
  return (
    <ConcernRow severity={group.severity}>
      <p class="concern-title">
        <strong>{group.title}</strong> <span class="quiet">{least}{sums.join(' with ')}</span>{' '}
        {group.growth_per_second > 0 && <span class="growth"><TrendingUp aria-hidden="true" /> grows {rate(group.growth_per_second)}</span>}
      </p>
      <div class={isTold ? undefined : 'names'}>
        {group.queues.map((queue) => (
          <p key={link(queue.vhost, queue.name)}>
            <a href={link('queues', queue.vhost, queue.name)} title={isTold ? undefined : queue.problem}>{nameOf(queue)}</a> {isTold && <span>{queue.problem}</span>}
          </p>
        ))}
        {more > 0 && <p><a class="more" href={listOf(group.kind)}>{least}{count(more)} more</a></p>}
      </div>
    </ConcernRow>
  )
}

/**
 * The nodes rank the problems of the cluster, and those of queues. This joins the two lists by severity.
 *
 * @param cluster missing if the user may not see it
 * @param queues how many there are; missing until that is known
 */
export function Attention({ cluster, queues }: { cluster?: Shown<ClusterHealth>; queues: Shown<number> }) {
  const isPartial = queues.value === undefined || queues.value > MAX_EXAMINED
  const { value, error } = useRead('/quorate/v1/queue-problems', queues.value === undefined && !queues.error ? null : { query: { busiest: isPartial } }, { everyMs: 10_000 })
  const { outage } = useFreshness()
  // without any leader, the last figures of the queues are old
  const groups = cluster?.value && isAllDown(cluster.value) ? [] : value?.groups ?? []
  const rows = [
    ...byKind(clusterConcerns(cluster?.value).filter((one) => !repeats(one, groups))).map((alike) => ({ severity: alike[0].severity, row: <ClusterConcern key={alike[0].kind} alike={alike} /> })),
    ...groups.map((group) => ({ severity: group.severity, row: <QueueConcern key={`queues ${group.kind} ${group.worsening}`} group={group} isPartial={isPartial} /> })),
  ].sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity))
  return (
    <Section title="Needs attention" actions={(groups.length > 0 || (value && isPartial)) && <a href={listOf('yes')}>All queues with a problem</a>}>
      <Problem error={error} />
      {rows.length > 0 ? <ul class="concerns">{rows.map((one) => one.row)}</ul>
      : outage || error || cluster?.error ? <p class="empty">Unknown.</p>
      : value && (!cluster || cluster.value) ? <Empty icon={CircleCheck} title="Nothing needs attention.">A queue that grows or has no consumer appears here, and so does a node that fails.</Empty>
      : <Loading />}
      {value && isPartial && <p class="quiet">With more than {count(MAX_EXAMINED)} queues, only the busiest and the longest ones are examined here.</p>}
    </Section>
  )
}
