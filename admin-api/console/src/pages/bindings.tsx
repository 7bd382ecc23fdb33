import { Link2 } from 'lucide-preact'
import { useId, useState } from 'preact/hooks'
import { type Schema, change, changeForWarning, useLoad, useRead } from '../data/api'
import { parseSettings, sentence, settingLines } from '../format'
import { exchangeLink, link } from '../route'
import { Button, Choice, Dialog, Empty, Form, Lines, Notice, Problem, Row, Section, Table, Text } from '../ui'
import { offerUndo } from './undo'

type Binding = Schema<'Binding'>
type Wanted = Omit<Binding, 'properties_key'>

/** The end of the bindings that a page is about: a queue, an exchange that they lead to, or the exchange that they begin at. */
type End = 'queue' | 'exchange' | 'source'

const pathOf = ({ vhost, source, destination, destination_type: type }: Wanted) => ({ vhost, source, kind: type === 'queue' ? 'q' : 'e', destination })

const bind = (binding: Wanted) =>
  changeForWarning('post', '/bindings/{vhost}/e/{source}/{kind}/{destination}', { path: pathOf(binding), body: { routing_key: binding.routing_key, arguments: binding.arguments } })

/** A space at the start or the end of a key decides what matches, and would not be seen. */
const Key = ({ text }: { text: string }) => <code>{text.replace(/^\s+|\s+$/g, (spaces) => '␣'.repeat(spaces.length))}</code>

const useExchanges = (vhost: string) =>
  (useRead('/exchanges/{vhost}', { path: { vhost }, query: { columns: 'name,type,auto_delete' } }, { everyMs: 15_000 }).value ?? []).filter((one) => one.name !== '')

/** A virtual host can have too many queues for a choice, so the field suggests those that match. */
function QueueName({ vhost, value, onValue }: { vhost: string; value: string; onValue: (value: string) => void }) {
  const id = useId()
  const found = useRead('/queues/{vhost}', { path: { vhost }, query: { name: value, page: 1, page_size: 20, columns: 'name' } }, { everyMs: false, subject: vhost })
  return (
    <div>
      <Text label="Queue" value={value} onValue={onValue} list={id} required />
      <datalist id={id}>{found.value?.items.map((one) => <option key={one.name} value={one.name} />)}</datalist>
    </div>
  )
}

function NewBinding({ vhost, name, end }: { vhost: string; name: string; end: End }) {
  const exchanges = useExchanges(vhost)
  const [kind, setKind] = useState('queue')
  const [queue, setQueue] = useState('')
  const [exchange, setExchange] = useState('amq.topic')
  const [key, setKey] = useState('')
  const [settings, setSettings] = useState('')
  const [warning, setWarning] = useState<string>()
  const isToQueue = end === 'source' && kind === 'queue'
  const ends = end === 'source'
    ? { source: name, destination: isToQueue ? queue : exchange, destination_type: kind }
    : { source: exchange, destination: name, destination_type: end }
  const isByHeaders = exchanges.find((one) => one.name === ends.source)?.type === 'headers'
  const add = async () => {
    setWarning(undefined)
    setWarning(await bind({ vhost, ...ends, routing_key: key, arguments: parseSettings(settings) }))
    setKey('')
    setSettings('')
  }
  return (
    <Form action={add} submit="Bind">
      <Row>
        {end === 'source' && <Choice label="Bind to" value={kind} onValue={setKind} options={[['queue', 'a queue'], ['exchange', 'an exchange']]} />}
        {isToQueue
          ? <QueueName vhost={vhost} value={queue} onValue={setQueue} />
          : <Choice label={end === 'source' ? 'Destination' : 'Exchange'} value={exchange} onValue={setExchange} options={exchanges.length > 0 ? exchanges.map((one) => one.name) : [exchange]} />}
        <Text label={end === 'source' ? 'Binding key' : 'Routing key'} value={key} onValue={setKey} />
        <Lines label="Arguments" value={settings} onValue={setSettings} rows={isByHeaders ? 3 : 1} hint={isByHeaders ? 'One a line, such as x-match = all and region = eu.' : 'One KEY = VALUE a line. None are needed.'} />
      </Row>
      {warning && <Notice severity="warning" role="status" title="The binding is made.">{sentence(warning)}</Notice>}
    </Form>
  )
}

function Unbinding({ binding, onClose }: { binding: Binding; onClose: () => void }) {
  const { source, destination, destination_type: type } = binding
  const isAutoDelete = useExchanges(binding.vhost).find((one) => one.name === source)?.auto_delete
  const restore = async () => {
    await bind(binding)
    return []
  }
  const unbind = async () => {
    await change('delete', '/bindings/{vhost}/e/{source}/{kind}/{destination}/{key}', { path: { ...pathOf(binding), key: binding.properties_key } })
    offerUndo(`Unbound ${type} ${destination} from ${source}.`, [], { reversal: { done: `The binding of ${type} ${destination} to ${source} is back.`, run: restore } })
    onClose()
  }
  return (
    <Dialog title={`Unbind ${destination} from ${source}?`} onClose={onClose}>
      <p>The {type} no longer gets the messages of this binding{binding.routing_key && <>, which has the key <Key text={binding.routing_key} /></>}.</p>
      {isAutoDelete && <Notice severity="warning">The exchange is deleted with its last binding, and then Undo cannot bind it again.</Notice>}
      <p class="quiet">Undo brings the binding back, but not the messages that were published without it.</p>
      <Form action={unbind} danger submit="Unbind" onCancel={onClose} />
    </Dialog>
  )
}

const TEXTS: Record<End, { title: string; none: string; advice: string }> = {
  queue: { title: 'Bindings', none: 'No bindings', advice: 'The queue gets only what is sent to the default exchange with its name. Bind it to an exchange below.' },
  exchange: { title: 'Bindings from other exchanges', none: 'No exchange leads here', advice: 'Bind it to another exchange below, and it gets messages from there too.' },
  source: { title: 'Bindings', none: 'No bindings', advice: 'Bind a queue or another exchange below, so that its messages have somewhere to go.' },
}

function OtherEnd({ binding: { vhost, source, destination, destination_type: type }, end }: { binding: Binding; end: End }) {
  if (end !== 'source') {
    return <a href={exchangeLink(vhost, source)}>{source}</a>
  }
  return <><span class="quiet">{type}</span> <a href={type === 'queue' ? link('queues', vhost, destination) : exchangeLink(vhost, destination)}>{destination}</a></>
}

/** Lists, adds and removes the bindings that have a queue or an exchange at one end. */
export function Bindings({ vhost, name, end = 'queue' }: { vhost: string; name: string; end?: End }) {
  const { value, error } = useLoad(['bindings', vhost, end, name], (read) => (end === 'queue'
    ? read('/queues/{vhost}/{queue}/bindings', { path: { vhost, queue: name } })
    : read(`/exchanges/{vhost}/{exchange}/bindings/${end === 'source' ? end : 'destination'}`, { path: { vhost, exchange: name } })), { everyMs: 15_000 })
  const [removed, setRemoved] = useState<Binding>()
  const { title, none, advice } = TEXTS[end]
  return (
    <Section title={title}>
      <Problem error={error} />
      <Table<Binding>
        label={title}
        items={value?.filter((one) => one.source !== '')}
        keyOf={(one) => link(one.source, one.destination_type, one.destination, one.properties_key)}
        empty={<Empty icon={Link2} title={none}>{advice}</Empty>}
        columns={[
          { name: end === 'source' ? 'To' : 'From', cell: (one) => <OtherEnd binding={one} end={end} /> },
          { name: 'Key', cell: (one) => one.routing_key && <Key text={one.routing_key} /> },
          { name: 'Arguments', cell: (one) => Object.entries(one.arguments).map(([key, text]) => <div key={key}><code>{settingLines({ [key]: text })}</code></div>) },
          { name: '', cell: (one) => <Button onClick={() => setRemoved(one)}>Unbind …<span class="hidden"> {end === 'source' ? one.destination : one.source} {one.routing_key}</span></Button> },
        ]}
      />
      <NewBinding vhost={vhost} name={name} end={end} />
      {removed && <Unbinding binding={removed} onClose={() => setRemoved(undefined)} />}
    </Section>
  )
}
