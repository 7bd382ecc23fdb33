import { useState } from 'preact/hooks'
import { type Me, type Queue, type Schema, change, hasTag, useRead, useVhosts } from '../data/api'
import { ifKnown, parseSettings, plural } from '../format'
import { Migration } from './migration'
import { Choice, Dialog, Form, Lines, Problem, Question, Section, Table, Text } from '../ui'
import { nameOf } from './queues'
import { link } from '../route'

type Shovel = Schema<'Shovel'>
type Link = Schema<'FederationLink'>

const State = ({ state }: { state: string }) => <span class={state === 'running' || state === 'paused' ? '' : 'warning'}>{state}</span>

/** The first column has the most room, also on a narrow screen. */
const Name = ({ name, reason }: { name: string; reason?: string }) => <>{name}{reason && <small class="reason">{reason}</small>}</>

/** An address without a host is this cluster. */
const End = ({ name, uri = '' }: { name?: string; uri?: string }) => (
  <>{name}{/^\w+:\/\/[^/?]/.test(uri) && <code class="setting">{uri}</code>}</>
)

const EXAMPLE = 'src-uri = amqp://\nsrc-queue = \ndest-uri = amqp://\ndest-queue = '

function NewShovel({ onClose }: { onClose: () => void }) {
  const vhosts = useVhosts()
  const [chosen, setVhost] = useState<string>()
  const vhost = chosen ?? vhosts[0] ?? '/'
  const [name, setName] = useState('')
  const [settings, setSettings] = useState(EXAMPLE)
  const save = async () => {
    await change('put', '/parameters/{component}/{vhost}/{name}', { path: { component: 'shovel', vhost, name }, body: { value: parseSettings(settings) } })
    onClose()
  }
  return (
    <Dialog title="New shovel" onClose={onClose}>
      <Form action={save} submit="Save" onCancel={onClose}>
        <Text label="Name" value={name} onValue={setName} required />
        {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={setVhost} options={vhosts} />}
        <Lines label="Settings" value={settings} onValue={setSettings} rows={6} hint="RabbitMQ's keys, one a line. An address without a host is this cluster." required />
      </Form>
    </Dialog>
  )
}

/** Moves the messages that a queue has now, by a shovel that then deletes itself. */
export function Move({ queue, onClose }: { queue: Queue; onClose: () => void }) {
  const [to, setTo] = useState('')
  const [isStarted, setStarted] = useState(false)
  const move = async () => {
    await change('post', '/quorate/v1/queues/{vhost}/{queue}/move', { path: { vhost: queue.vhost, queue: queue.name }, body: { to } })
    setStarted(true)
  }
  return (
    <Dialog title={`Move the messages of ${queue.name}`} onClose={onClose}>
      {isStarted ? (
        <p role="status">The messages are on their way to <a href={link('queues', queue.vhost, to)}>{to}</a>. Until the last one is there, <a href={link('bridges')}>Bridges</a> shows the shovel that moves them.</p>
      ) : (
        <Form action={move} submit={`Move ${queue.messages_ready === undefined ? 'all messages' : plural(queue.messages_ready, 'message')}`} onCancel={onClose}>
          <Text label="To the queue" value={to} onValue={setTo} hint="No message is lost or doubled. Unacknowledged messages stay." required />
        </Form>
      )}
    </Dialog>
  )
}

function Shovels({ mayEdit }: { mayEdit: boolean }) {
  const shovels = useRead('/shovels', {})
  const [dialog, setDialog] = useState<Shovel | 'new'>()
  const [error, setError] = useState<Error>()
  const close = () => setDialog(undefined)
  const act = (one: Shovel, title: string, action: () => Promise<unknown>) => (
    <button type="button" onClick={() => action().then(() => setError(undefined), setError)}>{title}<span class="hidden"> {one.name}</span></button>
  )
  const actions = (one: Shovel) => {
    const path = { vhost: one.vhost, name: one.name }
    return (
      <div class="actions">
        {one.state === 'paused' ? act(one, 'Resume', () => change('put', '/shovels/{vhost}/{name}/resume', { path })) : act(one, 'Pause', () => change('put', '/shovels/{vhost}/{name}/pause', { path }))}
        {one.state !== 'paused' && act(one, 'Restart', () => change('delete', '/shovels/vhost/{vhost}/{name}/restart', { path }))}
        <button type="button" onClick={() => setDialog(one)}>Delete …<span class="hidden"> {one.name}</span></button>
      </div>
    )
  }
  return (
    <Section title="Shovels" actions={mayEdit && <button type="button" onClick={() => setDialog('new')}>New shovel</button>}>
      <Problem error={error ?? shovels.error} />
      <Table<Shovel>
        label="Shovels"
        items={shovels.value}
        keyOf={(one) => one.vhost + '\n' + one.name}
        empty="None. A shovel takes messages from one queue or exchange to another, also in another broker."
        columns={[
          { name: 'Name', cell: (one) => <Name name={nameOf(one)} reason={one.reason ?? (one.no_route && `No queue takes messages for ${one.no_route}.`)} /> },
          { name: 'From', wide: true, cell: (one) => <End name={one.src_queue ?? one.src_exchange ?? one.src_address} uri={one.src_uri} /> },
          { name: 'To', wide: true, cell: (one) => <End name={one.dest_queue ?? one.dest_exchange ?? one.dest_address} uri={one.dest_uri} /> },
          { name: 'Forwarded', number: true, wide: true, cell: (one) => ifKnown(one.forwarded) },
          { name: 'Unroutable', number: true, wide: true, cell: (one) => ifKnown(one.unroutable) },
          { name: 'State', cell: (one) => <State state={one.blocked_status ?? one.state} /> },
          ...(mayEdit ? [{ name: '', cell: actions }] : []),
        ]}
      />
      {dialog === 'new' && <NewShovel onClose={close} />}
      {dialog && dialog !== 'new' && (
        <Question title={`Delete shovel ${dialog.name}?`} submit="Delete" action={() => change('delete', '/parameters/{component}/{vhost}/{name}', { path: { component: 'shovel', vhost: dialog.vhost, name: dialog.name } })} onClose={close}>
          Its source no longer sends messages to its destination.
        </Question>
      )}
    </Section>
  )
}

function Links() {
  const links = useRead('/federation-links', {})
  return (
    <Section title="Federation">
      <Problem error={links.error} />
      <Table<Link>
        label="Federation links"
        items={links.value}
        keyOf={(one) => one.vhost + '\n' + one.id}
        empty="No links. A policy with federation-upstream links exchanges or queues to another broker."
        columns={[
          { name: 'Here', cell: (one) => <Name name={`${one.type} ${nameOf({ vhost: one.vhost, name: one.exchange ?? one.queue ?? '' })}`} reason={one.error} /> },
          { name: 'Upstream', wide: true, cell: (one) => <End name={one.upstream} uri={one.uri} /> },
          { name: 'State', cell: (one) => <State state={one.status} /> },
        ]}
      />
    </Section>
  )
}

export function Bridges({ me }: { me: Me }) {
  return (
    <>
      <header><h1>Bridges</h1></header>
      {hasTag(me, 'monitoring') && <Migration />}
      <Shovels mayEdit={hasTag(me, 'policymaker')} />
      <Links />
    </>
  )
}
