import { Workflow } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Item, type Schema, useRead, useVhosts } from '../data/api'
import { type Arrow, type Box, Drawing } from './drawing'
import { count, plural, rate } from '../format'
import { Button, Card, Choice, Empty, Loading, PageHeader, Problem, Scrolling, Section, Table, Text } from '../ui'
import { exchangeLink, link, mapLink, query, useRoute } from '../route'

type Place = Item<'FlowMap', 'places'>
type Route = Item<'FlowMap', 'routes'>

const ROUTE_NAMES: Record<string, string> = { dead_letter: 'dead letters', alternate: 'unroutable' }

/** An arrow has room for so many keys. The table has the others. */
const KEYS_ON_ARROW = 8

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

/** The first keys of a route, and how many it has beyond those. */
function keysOf({ keys, key_count: all }: Route, most = keys.length) {
  return [...keys.slice(0, most), ...all > most ? [`and ${count(all - most)} more`] : []]
}

const arrowOf = (route: Route): Arrow => ({
  from: route.from,
  to: route.to,
  look: route.kind + (route.per_second ? ' busy' : ''),
  caption: [ROUTE_NAMES[route.kind], ...keysOf(route, KEYS_ON_ARROW)].filter(Boolean),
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

/** The arrows of the map, with their whole names and keys. */
function Routes({ map }: { map: Schema<'FlowMap'> }) {
  const nameOf = (id: string) => {
    const place = map.places.find((one) => one.id === id)!
    return <span class="told">{place.name && <span class="quiet">{place.kind} </span>}{titleOf(place)}</span>
  }
  const keyOf = (route: Route) => link(route.from, route.to, route.kind)
  return (
    <Section title="Routes" about="Each arrow of the map, with its rate in the last five seconds.">
      <Table<Route>
        label="Routes"
        items={[...map.routes].sort((a, b) => keyOf(a).localeCompare(keyOf(b)))}
        keyOf={keyOf}
        empty="Nothing is bound yet, and no client has published or consumed."
        columns={[
          { name: 'From', cell: (route) => nameOf(route.from) },
          { name: 'To', cell: (route) => nameOf(route.to) },
          { name: 'For', cell: (route) => <span class="told">{[ROUTE_NAMES[route.kind], ...keysOf(route)].filter(Boolean).join(', ')}</span> },
          { name: 'Rate', number: true, cell: (route) => (route.per_second === undefined ? 'unknown' : rate(route.per_second)) },
        ]}
      />
    </Section>
  )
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
      <PageHeader title={kind ? `Map around ${name || 'the default exchange'}` : 'Map'} about="How messages flow from publishers to consumers, and how fast.">
        {kind && <Button href={link('map') + query({ vhost })}>Whole virtual host</Button>}
      </PageHeader>
      <div class="inline">
        <form onSubmit={go}>
          {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={(value) => (location.hash = link('map') + query({ vhost: value }))} options={vhosts} />}
          <Text label="Around the queue" value={wanted} onValue={setWanted} required />
          <div class="actions"><Button isSubmit>Show</Button></div>
        </form>
      </div>
      <Problem error={error} />
      {map && !kind && map.hidden_places > 0 && <p class="quiet">The busiest parts are shown. {count(map.hidden_places)} further exchanges, queues and bridges are left out.</p>}
      {!map && !error && <Loading />}
      {map?.places.length === 0 && (
        <Empty icon={Workflow} title="Nothing to draw yet" action={<Button kind="main" href={link('queues')}>Go to the queues</Button>}>
          Declare a queue in this virtual host, and bind it to an exchange.
        </Empty>
      )}
      {map && map.places.length > 0 && (
        <>
          <Card>
            <Scrolling label="Map">
              <Drawing label="From publishers to consumers" boxes={map.places.map((place) => boxOf(vhost, map, place, `${kind}:${name}`))} arrows={map.routes.map(arrowOf)} />
            </Scrolling>
          </Card>
          <Routes map={map} />
        </>
      )}
    </>
  )
}
