import { Lock } from 'lucide-preact'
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
import { useRoute } from './route'
import { Routing } from './pages/routing'
import { Trash } from './pages/trash'
import { UndoBar } from './pages/undo'
import { lackedTags, menu, titleOf } from './screens'
import { Button, Empty, Freshness, PageHeader, Shell } from './ui'
import './plain'
import './styles/index.css'

function Screen({ names, me }: { names: string[]; me: Me }) {
  const [name = 'overview', ...rest] = names
  const tags = lackedTags(name, (tag) => hasTag(me, tag))
  if (tags) {
    return <><PageHeader title={titleOf(name)!} /><Empty icon={Lock} title={`This page needs the tag ${tags.join(' or ')}.`}>An administrator can give it to your user.</Empty></>
  }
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
      return <Access me={me} />
    default:
      return <><PageHeader title="Not found" /><Empty title="There is no such page." action={<Button href="#/overview">Go to the overview</Button>} /></>
  }
}

function App() {
  const { me, problem } = useSession()
  const { names } = useRoute()
  const screen = names[0] ?? 'overview'
  const title = titleOf(screen) ?? 'Quorate'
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
    <Shell groups={menu(screen, (tag) => hasTag(me, tag))} user={me.name} onLogOut={logOut}>
      <Freshness />
      <UndoBar />
      <Screen names={names} me={me} />
    </Shell>
  )
}

render(<App />, document.body)
