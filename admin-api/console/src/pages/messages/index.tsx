import { SearchX } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { refresh } from '../../data/api'
import { count, moment, plural } from '../../format'
import { link } from '../../route'
import { Button, Check, Empty, Problem } from '../../ui'
import { LIVE_MS, type Listing, type Message, type View, useListing } from './listing'
import { MessageRow } from './row'
import { type Chosen, MAX_CHOSEN, Selection } from './selection'
import { SelectorFields, useSelector } from './selector'

const isWaiting = (message: Message) => message.state === 'ready' || message.state === 'delayed'

const toggled = (positions: Iterable<number>, changed: number[], isOn: boolean) => new Set([...[...positions].filter((one) => !changed.includes(one)), ...(isOn ? changed : [])].slice(0, MAX_CHOSEN))

/** Such as "2 matches in the first 500 of 900 messages". */
function summary({ messages, seen, next }: Listing, { search, selector, from, position, isLive, isBackwards }: View, total: number) {
  const isSearch = search || selector
  const gone = messages.filter((one) => one.state === 'gone').length
  const found = messages.length - gone
  const read = isSearch ? seen : found
  const which = position !== undefined ? 'next' : isLive || isBackwards ? 'newest' : 'first'
  const range = next === undefined && position === undefined ? plural(read, 'message') : `the ${which} ${count(read)}${total > read && !from ? ` of ${count(total)}` : ''} messages`
  return (isSearch ? `${plural(found, 'match', 'matches')} in ${range}` : range) + (gone > 0 ? `, ${count(gone)} gone` : '')
}

function Nothing({ vhost, queue, view, isWhole }: { vhost: string; queue: string; view: View; isWhole: boolean }) {
  if (view.selector) {
    return <Empty icon={SearchX} title={isWhole ? 'No message matches.' : 'None of these messages matches.'} />
  }
  if (view.search) {
    return <Empty icon={SearchX} title={isWhole ? 'No message has this text.' : 'None of these messages has this text.'} />
  }
  return isWhole
    ? <Empty title="The queue is empty." action={<Button href={link('queues', vhost, queue)}>Publish a message</Button>}>Messages that wait, or that a consumer has not acknowledged, appear here.</Empty>
    : <Empty title="No message is there." />
}

/**
 * The messages of a queue. Unless they are chosen for a repair they stay as they are: nothing is delivered, requeued or flagged.
 *
 * @param steps the transformation of the queue; empty without one
 * @param total the messages in the queue, if that is known
 */
export function Messages({ vhost, queue, steps, total = 0, isStream }: { vhost: string; queue: string; steps: string; total?: number; isStream: boolean }) {
  const selector = useSelector()
  const [typed, setTyped] = useState<View>({ search: '', from: '', isBackwards: false, isLive: false })
  /** Where the pages after the first begin, up to the one that is shown. */
  const [starts, setStarts] = useState<number[]>([])
  const [chosen, setChosen] = useState<Chosen>(new Set())
  const [opened, setOpened] = useState(new Set<number>())
  const view = { ...typed, search: typed.search.trim(), from: typed.from.trim(), position: starts.at(-1) }
  const setView = (changed: Partial<View>) => {
    setTyped({ ...typed, ...changed })
    setStarts([])
    setOpened(new Set())
    setChosen(new Set()) // they could be out of sight
  }
  if (JSON.stringify(selector) !== JSON.stringify(typed.selector)) {
    setView({ selector })
  }

  // a search is costly, and a message must not vanish while a person reads or chooses it
  const isHeld = !view.isLive && (view.search !== '' || selector !== undefined || opened.size > 0 || chosen === 'all' || chosen.size > 0)
  const { listing, error, stop } = useListing({ vhost, queue }, view, isHeld)
  const messages = listing?.messages ?? []
  if (listing && [...opened].some((position) => !messages.some((one) => one.position === position))) {
    setOpened(new Set(messages.map((one) => one.position).filter((position) => opened.has(position))))
  }
  const waiting = messages.filter(isWaiting).map((one) => one.position)
  const isChosen = (position: number) => (chosen === 'all' ? waiting.includes(position) : chosen.has(position))
  const choose = (positions: number[], isOn: boolean) => setChosen(toggled(chosen === 'all' ? waiting : chosen, positions, isOn))
  const next = view.isLive || stop ? undefined : listing?.next
  return (
    <>
      <div class="bar" role="search">
        <input type="search" aria-label="Search in bodies, routing keys and properties" placeholder="Search in messages" value={typed.search} onInput={(e) => setView({ search: e.currentTarget.value })} />
        <SelectorFields />
        {isStream && <input type="text" aria-label="Begin at an offset, an age or a time" placeholder="From: offset, 10m, time" title="Such as 1000, 10m, 7D or 2026-03-01T09:30:00Z" value={typed.from} disabled={view.isLive} onInput={(e) => setView({ from: e.currentTarget.value })} />}
        <select aria-label="Order" value={view.isBackwards || view.isLive ? 'end' : 'front'} disabled={view.isLive} onChange={(e) => setView({ isBackwards: e.currentTarget.value === 'end' })}>
          <option value="front">Oldest first</option>
          <option value="end">Newest first</option>
        </select>
        <Check label="Live" value={view.isLive} onValue={(isLive) => setView({ isLive })} />
        <output>{listing && summary(listing, view, total)}{(stop || (!listing && !error)) && ' …'}</output>
        {stop && <Button onClick={stop}>Stop</Button>}
        {listing && !stop && isHeld && <span class="quiet">as of {moment(listing.at / 1000)} <Button kind="link" onClick={refresh}>Read again</Button></span>}
      </div>
      <Problem error={error} />
      {messages.length > 0 && (
        <div class="messages">
          {!isStream && waiting.length > 0 && <Check label="Select the listed messages" value={waiting.every(isChosen)} onValue={(isOn) => choose(waiting, isOn)} />}
          {messages.map((message) => (
            <div key={message.position} class="choosable">
              {!isStream && <input type="checkbox" aria-label={`Select message ${message.position}`} disabled={!isWaiting(message)} checked={isChosen(message.position)} onChange={(e) => choose([message.position], e.currentTarget.checked)} />}
              <MessageRow vhost={vhost} queue={queue} listed={message} queueSteps={steps} isOpen={opened.has(message.position)} onOpen={(isOpen) => setOpened((old) => toggled(old, [message.position], isOpen))} />
            </div>
          ))}
        </div>
      )}
      {listing?.messages.length === 0 && !stop && <Nothing vhost={vhost} queue={queue} view={view} isWhole={listing.next === undefined && starts.length === 0 && (view.isLive || !view.from)} />}
      {(starts.length > 0 || next !== undefined) && (
        <div class="actions">
          {starts.length > 0 && <Button onClick={() => setStarts(starts.slice(0, -1))}>Previous</Button>}
          {next !== undefined && <Button onClick={() => setStarts([...starts, next])}>{view.search || selector ? 'Search on' : 'Next'}</Button>}
        </div>
      )}
      <Selection path={{ vhost, queue }} selector={selector} chosen={chosen} total={total} onChosen={setChosen} />
      <p class="quiet">
        {view.isLive
          ? `Every ${LIVE_MS / 1000} s the newest messages are read. Those that have left the queue since then stay in the list as “gone”.`
          : 'Reading leaves messages in the queue as they are: consumers do not notice.'}
      </p>
    </>
  )
}
