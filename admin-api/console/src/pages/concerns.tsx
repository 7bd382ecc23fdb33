import type { ComponentChildren } from 'preact'
import { type ClusterHealth, useFreshness } from '../data/api'
import { capitalize, count, plural } from '../format'
import { link } from '../route'
import { Badge, Notice, type Tone, toneOf } from '../ui'

/** Something that a person should look at. The nodes decide how severe it is. */
export interface Concern {
  kind: string
  severity: string
  text: string
  href: string
  link: string
}

/** Where a person mends a problem of this kind, unless that is the cluster's page. */
const PLACES: Record<string, [string, string]> = {
  bridge_failed: ['bridges', 'Bridge'],
  disk_filling: ['cluster', 'Disk'],
  messages_in_trash: ['trash', 'Trash'],
  queue_late: ['queues', 'Queue'],
  stream_consumer_stuck: ['queues', 'Stream'],
}

export function clusterConcerns(cluster: ClusterHealth | undefined): Concern[] {
  const known = cluster?.named_problems ?? []
  // the queues and the page of the trash have the details
  const inTrash = known.filter((one) => one.kind === 'messages_in_trash').slice(0, 1).map((one) => ({ ...one, text: 'the broker has put messages into the trash' }))
  // a change of the nodes that is under way has no kind
  const changes = (cluster?.problems ?? []).filter((text) => !known.some((one) => one.text === text)).map((text) => ({ kind: '', severity: 'warning' as const, text }))
  return [...known.filter((one) => one.severity !== 'info' && one.kind !== 'messages_in_trash'), ...inTrash, ...changes].map(({ kind, severity, text }) => {
    const [screen, name] = PLACES[kind] ?? ['cluster', 'Cluster']
    return { kind, severity, text: capitalize(text), href: link(screen), link: name }
  })
}

/** A row of the list. Its children say where the problem is. */
export const ConcernRow = ({ severity, children }: { severity: string; children: ComponentChildren }) => (
  <li class="concern">
    <Badge severity={toneOf(severity)}>{capitalize(severity)}</Badge>
    <div>{children}</div>
  </li>
)

/** Problems of the cluster. Equal ones, such as one in each shard, are folded behind the first. */
export const ClusterConcern = ({ alike: [first, ...others] }: { alike: Concern[] }) => (
  <ConcernRow severity={first.severity}>
    <p><a href={first.href}>{first.link}</a> <span>{first.text}</span></p>
    {others.length > 0 && (
      <details>
        <summary>{count(others.length)} more of this kind</summary>
        {others.map((one) => <p key={one.text}>{one.text}</p>)}
      </details>
    )}
  </ConcernRow>
)

/** Each problem in a row of its own. */
export const Concerns = ({ items }: { items: Concern[] }) => (
  <ul class="concerns">{items.map((one) => <ClusterConcern key={one.text} alike={[one]} />)}</ul>
)

/** Problems that are only information. */
export const Notices = ({ cluster }: { cluster: ClusterHealth | undefined }) => (
  <>{cluster?.named_problems.filter((one) => one.severity === 'info').map((one) => <Notice key={one.text} severity="info">{capitalize(one.text)}</Notice>)}</>
)

/** Whether no shard works, as far as the node that has replied can see. */
export const isAllDown = ({ health, groups }: ClusterHealth) => health === 'unavailable' && groups.every((group) => group.id < 0 || !group.available)

function verdict(cluster: ClusterHealth) {
  const { health, nodes, nodes_to_lose: spare } = cluster
  const margin = spare === 0 ? 'No node may fail.' : `Clients continue if ${plural(spare, 'node')} fail${spare === 1 ? 's' : ''}.`
  switch (health) {
    case 'ok':
      return nodes.length === 1 ? 'The node works. There is no other one: if it fails, clients have to wait.' : `All ${nodes.length} nodes work. ${margin}`
    case 'degraded':
      return `The cluster works, but needs attention. ${margin}`
    default:
      return isAllDown(cluster) ? 'No replicated queue can be used through this node, because it reaches no shard with a leader and a majority.' : 'Some queues cannot be used.'
  }
}

const TONES: Record<string, Tone> = { ok: 'ok', degraded: 'degraded' }

/** An old page must not say that the cluster works. */
export function HealthLine({ cluster }: { cluster: ClusterHealth | undefined }) {
  const { outage } = useFreshness()
  return cluster && !outage ? <Notice severity={TONES[cluster.health] ?? 'critical'} role="status">{verdict(cluster)}</Notice> : null
}
