import { useState } from 'preact/hooks'
import { type Item, type Schema, useRead, useVhosts } from '../data/api'
import { type Arrow, type Box, Drawing } from './drawing'
import { count, plural, rate } from '../format'
import { Choice, Problem, Scrolling, Text } from '../ui'
import { exchangeLink, link, mapLink, query, useRoute } from '../route'

type Place = Item<'FlowMap', 'places'>
type Route = Item<'FlowMap', 'routes'>

const ROUTE_NAMES: Record<string, string> = { dead_letter: 'dead letters', alternate: 'unroutable' }

function titleOf({ kind, name }: Place) {
  return name || (kind === 'exchange' ? 'default exchange' : `other ${kind}s`)
}

function linesOf({ kind, name, detail, count: n, severity }: Place) {
  switch (kind) {
    case 'exchange':
      return [`${detail} exchange`]
    case 'queue':
      return [detail === 'stream' ? detail : `${detail} queue`, (n === undefined ? 'no answer' : plural(n, 'message')) + (severity ? ' ⚠' : '')]
    case 'bridge':
      return ['bridge', detail]
    case 'remote':
      return ['elsewhere']
    default:
      return name ? [`user ${detail}`, n === undefined ? 'closed connections' : plural(n, 'connection')] : []
  }
}

function pageOf(vhost: string, { kind, name, connection }: Place) {
  switch (kind) {
    case 'exchange':
      return exchangeLink(vhost, name)
    case 'queue':
      return link('queues', vhost, name)
    case 'bridge':
    case 'remote':
      return link('bridges')
    default:
      return connection ? link('connections', connection) : link('connections') + query({ filter: name })
  }
}

const arrowOf = (route: Route): Arrow => ({
  from: route.from,
  to: route.to,
  look: route.kind + (route.per_second ? ' busy' : ''),
  name: [ROUTE_NAMES[route.kind], ...route.keys].filter(Boolean).join(', '),
  figure: route.per_second === undefined ? '' : rate(route.per_second),
})

function boxOf(vhost: string, map: Schema<'FlowMap'>, place: Place, centre: string): Box {
  const title = titleOf(place)
  const lines = linesOf(place)
  const targets = map.routes.filter((route) => route.from === place.id).map((route) => titleOf(map.places.find((other) => other.id === route.to)!))
  const isCentre = place.id === centre
  const canBeCentre = place.kind === 'queue' || place.kind === 'exchange'
  const more = `${count(place.hidden_neighbours)} more`
  return {
    id: place.id,
    look: [place.kind, place.severity, isCentre && 'centre'].filter(Boolean).join(' '),
    title,
    lines,
    label: [title, ...lines, place.severity && 'has a problem', targets.length > 0 && `to ${targets.join(', ')}`].filter(Boolean).join('; '),
    href: pageOf(vhost, place),
    more:
      canBeCentre && place.hidden_neighbours > 0
        ? { text: more, label: `${more} around ${title}`, href: isCentre ? pageOf(vhost, place) : mapLink(vhost, place.kind, place.name) }
        : undefined,
  }
}

/** How messages flow through a virtual host, or around one of its queues or exchanges. */
export function FlowMap() {
  const { parameters } = useRoute()
  const vhosts = useVhosts()
  // the first virtual host is often the empty "/"
  const someQueues = useRead('/queues', parameters.has('vhost') ? null : { query: { page: 1, page_size: 1, columns: 'vhost' } }, { everyMs: 60_000 })
  const vhost = parameters.get('vhost') ?? (someQueues.value || someQueues.error ? (someQueues.value?.items[0]?.vhost ?? vhosts[0]) : '')
  const kind = ['queue', 'exchange'].find((one) => parameters.has(one))
  const name = kind && parameters.get(kind)!.replace(/^amq\.default$/, '')
  const [wanted, setWanted] = useState('')
  const { value: map, error } = useRead('/quorate/v1/vhosts/{vhost}/map', vhost ? { path: { vhost }, query: kind ? { [kind]: name } : {} } : null)
  const go = (event: Event) => {
    event.preventDefault()
    location.hash = mapLink(vhost, 'queue', wanted)
  }
  return (
    <>
      <header>
        <h1>Map{kind && <> around {name || 'the default exchange'}</>}</h1>
        {kind && <a href={link('map') + query({ vhost })}>Whole virtual host</a>}
      </header>
      <div class="inline">
        <form onSubmit={go}>
          {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={(value) => (location.hash = link('map') + query({ vhost: value }))} options={vhosts} />}
          <Text label="Around the queue" value={wanted} onValue={setWanted} required />
          <div class="actions"><button type="submit">Show</button></div>
        </form>
      </div>
      <Problem error={error} />
      {map && !kind && map.hidden_places > 0 && <p class="quiet">The busiest parts are shown. {count(map.hidden_places)} further exchanges, queues and bridges are left out.</p>}
      {map?.places.length === 0 && <p class="empty">The virtual host has no queues or exchanges of its own yet.</p>}
      {map && map.places.length > 0 && (
        <Scrolling label="Map">
          <Drawing label="From publishers to consumers" boxes={map.places.map((place) => boxOf(vhost, map, place, `${kind}:${name}`))} arrows={map.routes.map(arrowOf)} />
        </Scrolling>
      )}
    </>
  )
}
