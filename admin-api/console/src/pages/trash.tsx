import { Trash2 } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { change, forEach, useRead } from '../data/api'
import { bytes, count, moment, plural, settingLines } from '../format'
import { link, setParameter, useRoute } from '../route'
import { Badge, Button, Choice, Dialog, Empty, Form, Notice, PageHeader, Problem, Question, Table, Text } from '../ui'
import { type Entry, KINDS, TRASH, restore } from './trash-entry'

/** So many of the definitions in an entry are named. */
const NAMED = 20

const CAUSES: Record<string, string> = { purged: 'Purged', deleted: 'Deleted', expired: 'Expired', auto_deleted: 'Auto-deleted', vhost_deleted: 'Deleted with its virtual host', messages_deleted: 'Messages deleted' }

/** Returns a sentence if definitions could not return. */
async function beginRestore(id: string, to = '', after = '') {
  const begun = await restore(id, to, after)
  const skipped = begun.bindings_skipped === 0 ? 'A part' : plural(begun.bindings_skipped, 'binding')
  return begun.reasons.length === 0 ? '' : `${skipped} of ${begun.entry.target || begun.entry.name} could not return: ${begun.reasons.join('; ')}.`
}

/** The messages return only after their virtual host, which grants the permissions that they need. */
async function restoreVhost(vhost: Entry, messages: Entry[]) {
  const warnings = [await beginRestore(vhost.id)]
  await forEach(messages, (one) => one.name, async (one) => warnings.push(await beginRestore(one.id)), 1)
  return warnings.find(Boolean)
}

function Happening({ entry }: { entry: Entry }) {
  const [first, last] = [moment(entry.time_ms / 1000), moment(entry.last_ms / 1000)]
  return (
    <span class="happening">
      {entry.kind === 'vhost' ? CAUSES.deleted : CAUSES[entry.cause] ?? `Removed because ${entry.reason}`}
      {typeof entry.user === 'string' && <> by <bdi>{entry.user || 'the operator'}</bdi></>}, {first === last ? first : `from ${first} to ${last}`}
    </span>
  )
}

function State({ entry }: { entry: Entry }) {
  const target = <a href={link('queues', entry.vhost, entry.target)}>{entry.target}</a>
  const note = entry.note && <span class="problem"> ({entry.note})</span>
  switch (entry.state) {
    case 'kept':
      return <>Kept until {moment(entry.expires_ms / 1000)}{note}</>
    case 'restoring':
      return <>{count(entry.restored)} restored into {target} so far{note}</>
    case 'restored':
      return entry.messages > 0 ? <>Restored into {target}</> : <>Restored{entry.target !== entry.name && <> as {target}</>}</>
    default:
      return <><Badge severity="warning">Removed to make room</Badge>{note}</>
  }
}

/** The entries of the same queue that still wait for a restore, the oldest first. */
const keptOfQueue = (entry: Entry, all: Entry[]) =>
  all.filter((one) => one.state === 'kept' && one.remaining > 0 && one.queue === entry.queue && one.vhost === entry.vhost && one.vhost_deleted === entry.vhost_deleted).reverse()

const remainingOf = (entries: Entry[]) => plural(entries.reduce((sum, one) => sum + one.remaining, 0), 'message')

function Restoration({ entry, ofQueue, onClose }: { entry: Entry; ofQueue: Entry[]; onClose: (warning?: string) => void }) {
  const bindings = useRead(`${TRASH}/{id}`, { path: { id: entry.id } }, { everyMs: 60_000 }).value?.bindings
  const [to, setTo] = useState('')
  const [scope, setScope] = useState('entry')
  const ofCause = ofQueue.filter((one) => one.cause === entry.cause)
  const scopes: [string, string, Entry[]][] = [['entry', 'Only this entry', [entry]]]
  if (ofCause.length > 1 && ofCause.length < ofQueue.length) {
    scopes.push(['cause', `All ${count(ofCause.length)} entries of the queue with this cause`, ofCause])
  }
  if (ofQueue.some((one) => one.id !== entry.id)) {
    scopes.push(['queue', 'All entries of the queue', ofQueue])
  }
  const chosen = scopes.find(([key]) => key === scope)?.[2] ?? [entry]
  const restoreChosen = async () => {
    const warnings = []
    for (const [at, one] of chosen.entries()) {
      warnings.push(await beginRestore(one.id, to, chosen[at - 1]?.id))
    }
    onClose(warnings.find(Boolean))
  }
  const settings = settingLines(entry.arguments).replaceAll('\n', ', ')
  return (
    <Dialog title={`Restore ${entry.queue}`} onClose={onClose}>
      <p class="quiet">The queue had {bindings ? plural(bindings.length, 'binding') : '…'} and {settings ? `the arguments ${settings}` : 'no arguments'}.</p>
      {entry.remedy && <Notice severity="warning">The messages were removed because {entry.reason}. {entry.remedy}, and then restore them.</Notice>}
      {entry.vhost_deleted && <p>Its virtual host was deleted. The users of a new virtual host {entry.vhost} will be able to read the messages.</p>}
      <Form action={restoreChosen} submit={`Restore ${remainingOf(chosen)}`} onCancel={onClose}>
        {scopes.length > 1 && <Choice label="Entries, the oldest first" value={scope} onValue={setScope} options={scopes.map(([key, name, entries]) => [key, `${name}: ${remainingOf(entries)}`])} />}
        <Text label="Another name" value={to} onValue={setTo} hint="Leave it empty for the old queue. A missing queue is declared." />
      </Form>
    </Dialog>
  )
}

/** An entry without messages. Those of a virtual host are in further entries, which return with it. */
function DefinitionRestoration({ entry, all, onClose }: { entry: Entry; all: Entry[]; onClose: (warning?: string) => void }) {
  const details = useRead(`${TRASH}/{id}`, { path: { id: entry.id } }, { everyMs: 60_000 }).value
  const [to, setTo] = useState('')
  const isVhost = entry.kind === 'vhost'
  const messages = all.filter((one) => isVhost && one.cause === 'vhost_deleted' && one.vhost === entry.vhost && one.time_ms === entry.time_ms && one.remaining > 0)
  const run = async () => onClose(await (isVhost ? restoreVhost(entry, messages) : beginRestore(entry.id, to)))
  const settings = settingLines(details?.arguments ?? {}).replaceAll('\n', ', ')
  const contents = details?.contents ?? []
  return (
    <Dialog title={`Restore ${KINDS[entry.kind]} ${entry.name}`} onClose={onClose}>
      <p class="quiet">It had {details ? plural(details.bindings.length, 'binding') : '…'}{settings && ` and the arguments ${settings}`}{messages.length > 0 && ` and ${remainingOf(messages)}`}.</p>
      {contents.length > 0 && <p class="quiet">These return with it: {contents.slice(0, NAMED).join(', ')}{contents.length > NAMED && ` and ${count(contents.length - NAMED)} more`}.</p>}
      <Form action={run} submit="Restore" onCancel={onClose}>
        {entry.kind === 'queue' && <Text label="Another name" value={to} onValue={setTo} hint="Leave it empty for the old name." />}
      </Form>
    </Dialog>
  )
}

function Name({ entry }: { entry: Entry }) {
  const hasPlace = entry.kind !== 'vhost' && (entry.vhost !== '/' || entry.vhost_deleted)
  return (
    <>
      <bdi>{entry.name}</bdi>
      {entry.kind !== 'queue' && <span class="quiet"> ({KINDS[entry.kind]})</span>}
      {hasPlace && <span class="quiet"> in {entry.vhost_deleted && 'the deleted '}<bdi>{entry.vhost}</bdi></span>}
    </>
  )
}

/** What purges, deletions and the broker have removed. */
export function Trash() {
  const trash = useRead(TRASH, {})
  const filter = useRoute().parameters.get('filter') ?? ''
  const [restored, setRestored] = useState<Entry>()
  const [dropped, setDropped] = useState<Entry>()
  const [warning, setWarning] = useState<string>()
  const close = (text?: string) => {
    setWarning(text)
    setRestored(undefined)
    setDropped(undefined)
  }
  return (
    <>
      <PageHeader title="Trash" about="What was purged, deleted or removed by the broker waits here, so that you can restore it." />
      <div class="bar" role="search">
        <input type="search" aria-label="Filter by name" placeholder="Filter by name" value={filter} onInput={(event) => setParameter('filter', event.currentTarget.value)} />
      </div>
      <Problem error={trash.error} />
      {warning && <Notice severity="warning" role="alert">{warning}</Notice>}
      <Table<Entry>
        label="Trash"
        items={trash.value?.entries.filter((one) => one.name.toLowerCase().includes(filter.trim().toLowerCase()))}
        keyOf={(one) => one.id}
        empty={filter ? 'No entries match the filter.' : <Empty icon={Trash2} title="The trash is empty">When a queue, an exchange or a virtual host is deleted by mistake, or a queue is purged, come back here to restore it.</Empty>}
        columns={[
          { name: 'Name', cell: (one) => <Name entry={one} /> },
          { name: 'Messages', number: true, wide: true, cell: (one) => count(one.messages) },
          { name: 'Size', number: true, wide: true, cell: (one) => (one.remaining > 0 ? bytes(one.bytes) : '–') },
          { name: 'What happened', wide: true, cell: (one) => <Happening entry={one} /> },
          { name: 'State', cell: (one) => <State entry={one} /> },
          {
            name: '',
            cell: (one) => (one.remaining > 0 || (one.messages === 0 && one.state === 'kept')) && (
              <div class="actions">
                <Button onClick={() => setRestored(one)}>Restore …<span class="hidden"> {one.name}</span></Button>
                <Button onClick={() => setDropped(one)}>Drop …<span class="hidden"> {one.name}</span></Button>
              </div>
            ),
          },
        ]}
      />
      {restored?.messages === 0 && <DefinitionRestoration entry={restored} all={trash.value?.entries ?? []} onClose={close} />}
      {restored && restored.messages > 0 && <Restoration entry={restored} ofQueue={keptOfQueue(restored, trash.value?.entries ?? [])} onClose={close} />}
      {dropped && (
        <Question title={`Drop the entry of ${dropped.name}?`} submit="Drop for ever" action={() => change('delete', `${TRASH}/{id}`, { path: { id: dropped.id } })} onClose={close}>
          This removes <strong>{dropped.messages > 0 ? plural(dropped.remaining, 'message') : `the definitions of the ${KINDS[dropped.kind]}`}</strong>.
        </Question>
      )}
    </>
  )
}
