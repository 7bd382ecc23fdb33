import { useEffect, useState } from 'preact/hooks'
import { type Schema, useLoad } from '../data/api'
import { count, plural } from '../format'
import { link } from '../route'
import { Button, Form, SeverityIcon, type Tone } from '../ui'
import { type Entry, KINDS, TRASH, restore } from './trash-entry'

/** One thing that a removal has concerned. */
export interface Removed {
  /** Without it, the entry gives the name. */
  name?: string
  /** How many messages were removed with it, if the node has said so. */
  messages?: number
  /** Its id in the trash. */
  entry?: string
  /** Why it cannot return. */
  obstacle?: string
  /** Why it was not removed, or may not have been, as a sentence. */
  failure?: string
  /** Finds its entry, if the reply to the removal has named none. */
  isIn?: (entry: Entry) => boolean
}

interface Offer {
  text: string
  items: Removed[]
  /** What the items are called. Without it, they are only messages. */
  things?: [one: string, many?: string]
  /** The other items must not return without the first. */
  isFirstNeeded?: boolean
  /** What Undo does before it restores anything. It returns further items. */
  reversal?: { done: string; run: () => Promise<Removed[]> }
}

let show: (offer: Offer) => void = () => {}

/** The offer outlasts the page that has made it, because a deletion leaves the page of its queue. */
export const offerUndo = (text: string, items: Removed[], more: Pick<Offer, 'things' | 'isFirstNeeded' | 'reversal'> = {}) => show({ text, items, ...more })

type Attempt = Schema<'Restore'> | Error

interface Line {
  severity: Tone
  text: string
}

/** Undefined while there is nothing to say but that it can return. */
function describe({ obstacle, failure }: Removed, entry?: Entry, attempt?: Attempt): Line | undefined {
  if (entry?.state === 'yielded' || (!entry && obstacle)) {
    return { severity: 'warning', text: `This cannot be undone, because ${entry?.note ?? obstacle}.` }
  } else if (attempt instanceof Error && entry?.state !== 'restoring' && entry?.state !== 'restored') {
    return { severity: 'critical', text: `It has not returned: ${attempt.message}` }
  } else if (!entry) {
    return failure ? { severity: 'critical', text: failure } : undefined
  }
  const account = attempt instanceof Error ? undefined : attempt
  const place = entry.target && entry.target !== entry.name ? ` in queue ${entry.target}` : ''
  const back = entry.messages > 0
    ? `${count(entry.restored)} of ${plural(entry.messages, 'message')} ${entry.messages === 1 ? 'is' : 'are'} back${place}`
    : `The ${KINDS[entry.kind]} is back${place && ` as ${entry.target}`}`
  const text = back + (account?.bindings ? `, with ${plural(account.bindings, 'binding')}` : '')
  const gaps = [...account?.reasons ?? [], ...entry.note ? [entry.note] : []]
  if (entry.state === 'kept' && !account && entry.restored === 0) {
    return undefined
  } else if (gaps.length > 0) {
    return { severity: 'warning', text: `${text}. The rest ${entry.state === 'restoring' ? 'waits' : 'is not'}, because ${gaps.join('; ')}.` }
  }
  return entry.state === 'restored' ? { severity: 'ok', text: `${text}.` } : { severity: 'info', text: `${text} so far.` }
}

const ORDER: Tone[] = ['critical', 'warning', 'info', 'ok']

const MAX_LINES = 200

/** The pauses between two readings of the trash. */
const RESTORING_MS = 1000
const IDLE_MS = 5000

function Report({ lines }: { lines: (Line & { name?: string })[] }) {
  const shown = lines.sort((a, b) => ORDER.indexOf(a.severity) - ORDER.indexOf(b.severity)).slice(0, MAX_LINES)
  return (
    <ul aria-label="Report" tabIndex={0}>
      {shown.map(({ severity, name, text }, i) => (
        <li key={i} data-severity={severity}><SeverityIcon severity={severity} /><span>{name && <><bdi>{name}</bdi>: </>}{text}</span></li>
      ))}
      {lines.length > shown.length && <li class="quiet">and {count(lines.length - shown.length)} more</li>}
    </ul>
  )
}

/** The trash says what has come back, so a restore by another way, or an entry that yields, shows here too. */
function Undo({ offer, number, onClose }: { offer: Offer; number: number; onClose: () => void }) {
  const [further, setFurther] = useState<Removed[]>()
  const [attempts, setAttempts] = useState(new Map<Removed, Attempt>())
  const [everyMs, setEveryMs] = useState<number | false>(IDLE_MS)
  const trash = useLoad(['undo', number], async (read, last?: Map<string, Entry>) => {
    const { entries, silent_shards: silent } = await read(TRASH, {})
    // While a shard elects its leader, its entries are missing.
    return new Map([...silent.length > 0 ? last ?? [] : [], ...entries.map((entry) => [entry.id, entry] as const)])
  }, { everyMs }).value

  const follow = (item: Removed) => {
    const attempt = attempts.get(item)
    const begun = attempt instanceof Error ? undefined : attempt?.entry
    const id = begun?.id ?? item.entry
    const listed = id ? trash?.get(id) : item.isIn && [...trash?.values() ?? []].find(item.isIn)
    // The list can be older than the reply to the restore.
    const entry = begun?.state === 'restored' ? begun : listed ?? begun
    const canReturn = entry ? entry.state === 'kept' : Boolean(id)
    return { item, entry, id: canReturn ? entry?.id ?? id : undefined, line: describe(item, entry, attempt) }
  }
  const rows = [...offer.items, ...further ?? []].map(follow)
  const isOver = rows.every(({ item, entry, id }) => !id && entry?.state !== 'restoring' && (entry || !item.isIn))
  const isRestoring = rows.some(({ entry }) => entry?.state === 'restoring')
  useEffect(() => setEveryMs(!isOver && (isRestoring ? RESTORING_MS : IDLE_MS)), [isOver, isRestoring])

  const reversal = further ? undefined : offer.reversal
  const undo = async () => {
    const found = await reversal?.run()
    if (found) {
      setFurther(found)
    }
    // They return one after another, because the first may create the virtual host and grant the permissions that the others need.
    for (const { item, id } of [...rows, ...found?.map(follow) ?? []]) {
      const attempt = id && await restore(id).catch((error: Error) => error)
      if (attempt) {
        setAttempts((old) => new Map(old).set(item, attempt))
      }
      if (attempt instanceof Error && offer.isFirstNeeded && item === offer.items[0]) {
        return
      }
    }
  }
  const lines = rows.flatMap(({ item, entry, line }) => (line ? [{ ...line, name: item.name ?? entry?.name }] : []))
  const whole = lines.filter((line) => line.severity === 'ok').length
  const removed = rows.filter(({ item, entry }) => entry ?? (item.entry || item.obstacle)).length
  const back = rows.reduce((sum, { entry }) => sum + (entry?.restored ?? 0), 0)
  const messages = rows.reduce((sum, { item, entry }) => sum + (entry?.messages ?? item.messages ?? 0), 0)
  const restored = offer.things ? `Restored ${count(whole)} of ${plural(removed, ...offer.things)} in full.` : `Restored ${count(back)} of ${plural(messages, 'message')}.`
  return (
    <div class="bar undo" role="group" aria-label="Last removal" aria-live="polite">
      <strong>{further ? offer.reversal!.done : attempts.size > 0 || whole > 0 ? restored : offer.text}</strong>
      {(reversal || rows.some((row) => row.id)) && <Form action={undo} submit="Undo" />}
      <a href={link('trash')}>Open the trash</a>
      <Button onClick={onClose}>Dismiss</Button>
      {lines.length > 0 && <Report lines={lines} />}
    </div>
  )
}

let offers = 0

/** Offers to undo the last removal, on every page, until it is dismissed. */
export function UndoBar() {
  const [last, setLast] = useState<{ offer: Offer; number: number }>()
  useEffect(() => {
    show = (offer) => setLast({ offer, number: ++offers })
  }, [])
  return last ? <Undo key={last.number} {...last} onClose={() => setLast(undefined)} /> : null
}
