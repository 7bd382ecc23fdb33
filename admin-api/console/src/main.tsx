import { render } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { type Me, hasTag, logOut, useSession } from './data/api'
import { Access } from './pages/access'
import { Bridges } from './pages/bridges'
import { Cluster } from './pages/cluster'
import { Connection } from './pages/connection'
import { Connections } from './pages/connections'
import { Exchanges } from './pages/exchanges'
import { Find } from './pages/find'
import { Login } from './pages/login'
import { FlowMap } from './pages/map'
import { Overview } from './pages/overview'
import { Policies } from './pages/policies'
import { Queue } from './pages/queue'
import { Queues } from './pages/queues'
import { link, useRoute } from './route'
import { Routing } from './pages/routing'
import { Trash } from './pages/trash'
import { Freshness } from './ui'
import { UndoBar } from './pages/undo'
import './plain'
import './style.css'

/** Who may see a screen: the users with a tag, or with permissions. */
const SCREENS: { name: string; title: string; tags?: string[] }[] = [
  { name: 'overview', title: 'Overview' },
  { name: 'map', title: 'Map' },
  { name: 'queues', title: 'Queues' },
  { name: 'exchanges', title: 'Exchanges' },
  { name: 'connections', title: 'Connections' },
  { name: 'routing', title: 'Routing' },
  { name: 'find', title: 'Find' },
  { name: 'policies', title: 'Policies', tags: ['policymaker'] },
  { name: 'bridges', title: 'Bridges', tags: ['policymaker', 'monitoring'] },
  { name: 'trash', title: 'Trash' },
  { name: 'cluster', title: 'Cluster', tags: ['monitoring'] },
  { name: 'access', title: 'Access', tags: ['administrator'] },
]

/** The node adds this link to the page if its installation has the manual. */
const MANUAL = document.querySelector<HTMLLinkElement>('link[rel=help]')?.href

function Screen({ names, me }: { names: string[]; me: Me }) {
  const [name = 'overview', ...rest] = names
  switch (name) {
    case 'overview':
      return <Overview me={me} />
    case 'queues':
      return rest.length >= 2 ? <Queue key={rest.slice(0, 2).join('/')} vhost={rest[0]} name={rest[1]} view={rest[2]} me={me} /> : <Queues />
    case 'connections':
      return rest.length > 0 ? <Connection name={rest[0]} /> : <Connections me={me} />
    case 'map':
      return <FlowMap />
    case 'exchanges':
      return <Exchanges />
    case 'routing':
      return <Routing />
    case 'find':
      return <Find />
    case 'policies':
      return <Policies me={me} />
    case 'bridges':
      return <Bridges me={me} />
    case 'trash':
      return <Trash />
    case 'cluster':
      return <Cluster me={me} />
    case 'access':
      return <Access />
    default:
      return <p class="empty">There is no such page. <a href="#/overview">Overview</a></p>
  }
}

function App() {
  const { me, problem } = useSession()
  const { names } = useRoute()
  const screen = names[0] ?? 'overview'
  const title = SCREENS.find((one) => one.name === screen)?.title ?? 'Quorate'
  useEffect(() => {
    // the browser's own shortcuts stay: the filter has one with a modifier
    const onKey = (event: KeyboardEvent) => {
      const filter = document.querySelector<HTMLInputElement>('input[type=search]')
      if (event.key === 'k' && (event.ctrlKey || event.metaKey) && filter) {
        event.preventDefault()
        filter.select()
      }
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [])
  const address = names.join('/')
  const shown = useRef(address)
  useEffect(() => {
    document.title = me ? `${names.length > 2 ? names[2] : title} – Quorate` : 'Quorate'
    // what led here with the keyboard can be gone: go on in the new content
    if (shown.current !== address && document.activeElement === document.body) {
      document.getElementById('main')?.focus()
    }
    shown.current = address
  }, [me, title, address])
  if (!me) {
    return me === null || problem ? <Login problem={problem} /> : null
  }
  return (
    <>
      <a class="skip" href="#main" onClick={(event) => { event.preventDefault(); document.getElementById('main')!.focus() }}>Skip to the content</a>
      <nav aria-label="Screens">
        <ul>
          {SCREENS.filter((one) => one.tags?.some((tag) => hasTag(me, tag)) ?? true).map((one) => (
            <li key={one.name}><a href={link(one.name)} aria-current={one.name === screen ? 'page' : undefined}>{one.title}</a></li>
          ))}
          {MANUAL && <li><a href={MANUAL} target="_blank">Manual</a></li>}
        </ul>
        <span class="user"><bdi>{me.name}</bdi> <button type="button" onClick={logOut}>Log out</button></span>
      </nav>
      <main id="main" tabIndex={-1}>
        <UndoBar />
        <Freshness />
        <Screen names={names} me={me} />
      </main>
    </>
  )
}

render(<App />, document.body)
