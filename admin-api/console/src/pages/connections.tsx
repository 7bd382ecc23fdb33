import { Cable } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Me, type Schema, change, forEach, hasTag } from '../data/api'
import { bytes, count, duration, plural } from '../format'
import { Badge, Button, type Column, Dialog, Empty, Form, Irreversible, Notice, PageHeader, PagedTable, Text } from '../ui'
import { link, setParameter, useRoute } from '../route'

export type Connection = Schema<'Connection'>

/** The name that the application has given its connection, or else its library. */
export function client(connection: Connection) {
  const { connection_name, product, version } = connection.client_properties
  return connection_name ? String(connection_name) : [product, version].filter(Boolean).join(' ') || 'unnamed'
}

const QueueLink = ({ connection, queue }: { connection: Connection; queue: string }) => <a href={link('queues', connection.vhost, queue)}>{queue}</a>

const nameOf = (connections: Connection[]) => (connections.length === 1 ? client(connections[0]) : plural(connections.length, 'connection'))

export const State = ({ connection: { state } }: { connection: Connection }) => <Badge severity={state === 'running' ? 'ok' : 'warning'}>{state}</Badge>

export function Closing({ connections, onClose }: { connections: Connection[]; onClose: (isDone: boolean) => void }) {
  const [reason, setReason] = useState('')
  const [tried, setTried] = useState(0)
  const run = async () => {
    setTried(0)
    const headers: Record<string, string> = reason ? { 'X-Reason': reason } : {}
    await forEach(connections, client, (one) => change('delete', '/connections/{connection}', { path: { connection: one.name }, headers }).finally(() => setTried((old) => old + 1)))
    onClose(true)
  }
  return (
    <Dialog title={`Close ${nameOf(connections)}?`} onClose={() => onClose(false)}>
      <p>Unacknowledged messages are requeued. Most clients connect again at once.</p>
      <Irreversible />
      <Form action={run} progress={`${count(tried)} of ${plural(connections.length, 'connection')}`} danger submit={connections.length === 1 ? 'Close connection' : `Close ${plural(connections.length, 'connection')}`} onCancel={() => onClose(false)}>
        <Text label="Reason, for the client" value={reason} onValue={setReason} placeholder="Closed via management API" pattern="[ -~]*" title="letters, digits and punctuation of ASCII" />
      </Form>
    </Dialog>
  )
}

export function Connections({ me }: { me: Me }) {
  const { parameters } = useRoute()
  const filter = parameters.get('filter') ?? ''
  const [selection, setSelection] = useState(new Map<string, Connection>())
  const [closing, setClosing] = useState(false)
  /** Whose queues are shown. */
  const [asked, setAsked] = useState<Connection>()
  const [closed, setClosed] = useState<Connection[]>([])
  const [counts, setCounts] = useState<[number, number]>()
  const columns: Column<Connection>[] = [
    { name: 'Client', sort: 'client_properties.connection_name', cell: (one) => <a href={link('connections', one.name)} title={client(one)}>{client(one)}</a> },
    {
      name: 'Consumes from',
      width: '150px',
      wide: true,
      cell: (one) => (
        <span class="links">
          {one.queues.slice(0, 1).map((queue) => <QueueLink connection={one} queue={queue} />)}
          {one.queue_count > 1 && <Button kind="link" onClick={() => setAsked(one)}>and {count(one.queue_count - 1)} more</Button>}
        </span>
      ),
    },
    { name: 'Address', width: '140px', sort: 'peer_host', wide: 'wider', cell: (one) => `${one.peer_host}:${one.peer_port}` },
    { name: 'User', width: '72px', sort: 'user', cell: (one) => one.user },
    { name: 'Virtual host', width: '100px', sort: 'vhost', wide: 'wider', cell: (one) => one.vhost },
    { name: 'State', width: '104px', sort: 'state', cell: (one) => <State connection={one} /> },
    { name: 'Channels', width: '84px', sort: 'channels', number: true, wide: 'widest', cell: (one) => count(one.channels) },
    { name: 'From client', width: '96px', sort: 'recv_oct_details.rate', number: true, wide: 'wider', cell: (one) => bytes(one.recv_oct_details.rate) + '/s' },
    { name: 'To client', width: '84px', sort: 'send_oct_details.rate', number: true, wide: 'wider', cell: (one) => bytes(one.send_oct_details.rate) + '/s' },
    { name: 'Since', width: '68px', sort: 'connected_at', number: true, wide: true, cell: (one) => duration((Date.now() - one.connected_at) / 1000) },
  ]
  const close = (isDone: boolean) => {
    setClosing(false)
    if (isDone) {
      setClosed([...selection.values()])
      if (selection.has(filter)) {
        setParameter('filter', '') // no other connection has this name
      }
      setSelection(new Map())
    }
  }
  return (
    <>
      <PageHeader title="Connections" about="The clients of all nodes. Select some to close them." />
      <div class="bar" role="search">
        <input type="search" aria-label="Filter by client name, address, user or virtual host" placeholder="Client, address, user … (Ctrl+K)" value={filter} onInput={(e) => { setClosed([]); setParameter('filter', e.currentTarget.value) }} />
        <output>{counts && plural(counts[0], 'connection')}</output>
      </div>
      {closed.length > 0 && <Notice severity="ok" role="status">{closed.length === 1 ? `The connection ${nameOf(closed)} is` : `${nameOf(closed)} are`} closed.</Notice>}
      {selection.size > 0 && (
        <div class="bar selected" role="group" aria-label="Selected connections">
          <strong>{count(selection.size)} selected</strong>
          <Button onClick={() => setClosing(true)}>Close …</Button>
          <Button onClick={() => setSelection(new Map())}>Select none</Button>
        </div>
      )}
      <PagedTable<Connection>
        load={(read, paging) => read('/connections', { query: { filter, ...paging } })}
        filter={{ filter }}
        columns={columns}
        keyOf={(one) => one.name}
        nameOf={(one) => `${client(one)}, ${one.peer_host}:${one.peer_port}`}
        label="Connections"
        sort={parameters.get('sort') ?? 'client_properties.connection_name'}
        onSort={(value) => setParameter('sort', value)}
        selection={selection}
        onSelection={setSelection}
        onCount={(filtered, total) => setCounts((old) => (old?.[0] === filtered ? old : [filtered, total]))}
        empty={<Empty icon={Cable} title="No connections">Connect a client of AMQP, MQTT, STOMP or the stream protocol to any node, and it appears here.</Empty>}
      />
      {!hasTag(me, 'monitoring') && <p class="quiet">Only your own connections are listed.</p>}
      {asked && (
        <Dialog title={`Queues that ${client(asked)} consumes from`} onClose={() => setAsked(undefined)}>
          <ul class="names">{asked.queues.map((queue) => <li key={queue}><QueueLink connection={asked} queue={queue} /></li>)}</ul>
          {asked.queue_count > asked.queues.length && <p class="quiet">The first {asked.queues.length} of {count(asked.queue_count)} are shown.</p>}
        </Dialog>
      )}
      {closing && <Closing connections={[...selection.values()]} onClose={close} />}
    </>
  )
}
