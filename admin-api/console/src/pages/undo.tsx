import { useEffect, useState } from 'preact/hooks'
import { type Schema, useRead } from '../data/api'
import { count, plural } from '../format'
import { Form, Problem } from '../ui'
import { link } from '../route'
import { TRASH, restoreAll } from './trash'

/** The answer to a purge or a deletion: its entry in the trash, or why it has none. */
export type Removed = Schema<'UndoOffer'>

interface Offer {
  text: string
  ids: string[]
  /** The first entry is a virtual host. */
  hasVhost: boolean
  obstacle?: string
}

let show: (offer?: Shown) => void = () => {}

/** The offer outlasts the screen that has made it, because a deletion leaves the page of its queue. */
export function offerUndo(text: string, removed: Removed[], hasVhost = false) {
  const ids = removed.map((one) => one.entry).filter(Boolean)
  const obstacle = removed.find((one) => one.obstacle)?.obstacle
  show(ids.length > 0 || obstacle ? { text, ids, hasVhost, obstacle } : undefined)
}

function Progress({ ids }: { ids: string[] }) {
  const [isOver, setOver] = useState(false)
  const { value, error } = useRead(TRASH, {}, { everyMs: !isOver && 1000 })
  const entries = value?.silent_shards.length === 0 ? value.entries.filter((one) => ids.includes(one.id)) : undefined
  const hasEnded = entries?.every((one) => one.state !== 'restoring') ?? false
  useEffect(() => setOver(hasEnded), [hasEnded])
  const sum = (figure: 'messages' | 'restored') => (entries ?? []).reduce((total, one) => total + one[figure], 0)
  const messages = sum('messages') > 0 ? ` ${count(sum('restored'))} of ${plural(sum('messages'), 'message')}` : ''
  const note = entries?.find((one) => one.note)?.note
  return (
    <>
      <span>{entries ? `Restored${messages}${hasEnded ? '.' : ' …'}` : 'Restoring …'}</span>
      {entries && entries.length < ids.length && <span class="problem">The trash no longer has {count(ids.length - entries.length)} of its entries.</span>}
      {note && <span class="problem">The rest has not returned, because {note}.</span>}
      <Problem error={error} />
    </>
  )
}

function Undo({ offer }: { offer: Offer }) {
  const [warnings, setWarnings] = useState<string[]>()
  // other entries can push these out at any time, also those of the same selection of queues
  const trash = useRead(TRASH, warnings || offer.ids.length === 0 ? null : {}, { everyMs: 2000 }).value
  const yielded = new Map((trash?.entries ?? []).filter((one) => one.state === 'yielded').map((one) => [one.id, one.note] as const))
  const ids = offer.ids.filter((id) => !yielded.has(id))
  const obstacle = offer.obstacle ?? offer.ids.map((id) => yielded.get(id)).find(Boolean)
  const undo = async () => setWarnings(await restoreAll(ids, offer.hasVhost))
  if (warnings) {
    return <><Progress ids={offer.ids} />{warnings.length > 0 && <span class="problem">{warnings.slice(0, 3).join(' ')}</span>}</>
  }
  return (
    <>
      <span>{offer.text}</span>
      {obstacle && <span class="problem">{ids.length > 0 ? 'A part of this' : 'This'} cannot be undone, because {obstacle}.</span>}
      {ids.length > 0 && <Form action={undo} submit="Undo" />}
    </>
  )
}

/** The offer for a change of policies. Its action returns the entries whose restore it has begun. */
interface Reversal {
  text: string
  obstacle?: string
  action: () => Promise<string[]>
}

let reversals = 0

export const offerReversal = (reversal: Reversal) => show({ ...reversal, number: ++reversals })

function Reverse({ offer }: { offer: Reversal }) {
  const [ids, setIds] = useState<string[]>()
  if (ids) {
    return <><span>The policies are as before.</span>{ids.length > 0 && <Progress ids={ids} />}</>
  }
  return (
    <>
      <span>{offer.text}</span>
      {offer.obstacle && <span class="problem">A part of this cannot be undone, because {offer.obstacle}.</span>}
      <Form action={async () => setIds(await offer.action())} submit="Undo" />
    </>
  )
}

type Shown = Offer | (Reversal & { number: number })

/** Offers to undo the last removal, on every screen, until it is dismissed. */
export function UndoBar() {
  const [offer, setOffer] = useState<Shown>()
  useEffect(() => {
    show = setOffer
  }, [])
  return offer ? (
    <div class="bar undo" role="group" aria-label="Last removal" aria-live="polite">
      {'action' in offer ? <Reverse key={offer.number} offer={offer} /> : <Undo key={offer.ids.join()} offer={offer} />}
      <a href={link('trash')}>Open the trash</a>
      <button type="button" onClick={() => setOffer(undefined)}>Dismiss</button>
    </div>
  ) : null
}
