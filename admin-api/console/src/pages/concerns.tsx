import type { ComponentChildren } from 'preact'
import { type ClusterHealth, useFreshness } from '../data/api'
import { plural } from '../format'
import { link } from '../route'

/** The most urgent comes first. */
const SEVERITIES = ['critical', 'degraded', 'warning', 'info']

/** Something that a person should look at. The nodes decide how severe it is. */
export interface Concern {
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
  stream_consumer_stuck: ['queues', 'Stream'],
}

const capitalize = (text: string) => text[0].toUpperCase() + text.slice(1)

export const worstFirst = (concerns: Concern[]) => [...concerns].sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity))

export function clusterConcerns(cluster: ClusterHealth | undefined): Concern[] {
  const known = cluster?.named_problems ?? []
  // the queues and the page of the trash have the details
  const inTrash = known.filter((one) => one.kind === 'messages_in_trash').slice(0, 1).map((one) => ({ ...one, text: 'the broker has put messages into the trash' }))
  // a change of the nodes that is under way has no kind
  const changes = (cluster?.problems ?? []).filter((text) => !known.some((one) => one.text === text)).map((text) => ({ kind: '', severity: 'warning' as const, text }))
  return [...known.filter((one) => one.severity !== 'info' && one.kind !== 'messages_in_trash'), ...inTrash, ...changes].map(({ kind, severity, text }) => {
    const [screen, name] = PLACES[kind] ?? ['cluster', 'Cluster']
    return { severity, text: capitalize(text), href: link(screen), link: name }
  })
}

export const Concerns = ({ items, children }: { items: Concern[]; children?: ComponentChildren }) => (
  <ul class="concerns">
    {items.map((one) => (
      <li key={one.href + one.text}><span class={'severity ' + one.severity}>{capitalize(one.severity)}</span> <a href={one.href}>{one.link}</a> <span>{one.text}</span></li>
    ))}
    {children}
  </ul>
)

/** Problems that are only information. */
export const Notices = ({ cluster }: { cluster: ClusterHealth | undefined }) => (
  <>{cluster?.named_problems.filter((one) => one.severity === 'info').map((one) => <p class="quiet" key={one.text}>Notice: {one.text}</p>)}</>
)

function sentence({ health, nodes, nodes_to_lose: spare }: ClusterHealth) {
  const margin = spare === 0 ? 'No node may fail.' : `Clients continue if ${plural(spare, 'node')} fail${spare === 1 ? 's' : ''}.`
  switch (health) {
    case 'ok':
      return nodes.length === 1 ? 'The node works. There is no other one: if it fails, clients have to wait.' : `All ${nodes.length} nodes work. ${margin}`
    case 'degraded':
      return `The cluster works, but needs attention. ${margin}`
    default:
      return 'Some queues cannot be used.'
  }
}

/** An old page must not say that the cluster works. */
export function HealthLine({ cluster }: { cluster: ClusterHealth | undefined }) {
  const { outage } = useFreshness()
  return cluster && !outage ? <p class={'health ' + cluster.health} role="status">{sentence(cluster)}</p> : null
}
