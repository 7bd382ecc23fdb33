import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { type Item, type Parts, type Schema, change, read, save, useLoad, useRead } from '../data/api'
import { bytes, count, duration, moment, plural, settingText } from '../format'
import { Form, Lines, Problem } from '../ui'
import { type Chosen, MAX_CHOSEN, Selection } from './repair'
import { link, query } from '../route'

export type Message = Item<'Messages', 'messages'>

/** AMQP counts seconds, but many publishers write milliseconds. */
const sentAt = (timestamp: number) => moment(timestamp > 1e11 ? timestamp / 1000 : timestamp)

const MESSAGES = '/quorate/v1/queues/{vhost}/{queue}/messages'

const PAGE = 50
const SEARCH_PAGE = 500
const LIVE_MS = 2000

/** Rows of a live list. */
const MAX_LIVE = 500

/** Bytes that are shown as numbers. */
const MAX_HEX = 1 << 16

/** Only a live list has messages that are gone: they were in the queue when it was read before. */
const STATES: Record<string, string> = { ready: 'ready', unacked: 'unacked', delayed: 'delayed', dead_letter: 'dead letter', gone: 'gone' }

const octets = (message: Message) =>
  message.payload_encoding === 'base64' ? Uint8Array.from(atob(message.payload), (c) => c.charCodeAt(0)) : new TextEncoder().encode(message.payload)

/** Whether a list has only the start of the body. */
const isCut = (message: Message) => message.payload_bytes > octets(message).length

function hex(data: Uint8Array) {
  const lines: string[] = []
  for (let at = 0; at < Math.min(data.length, MAX_HEX); at += 16) {
    const part = [...data.subarray(at, at + 16)]
    const codes = part.map((code) => code.toString(16).padStart(2, '0')).join(' ')
    lines.push(`${at.toString(16).padStart(6, '0')}  ${codes.padEnd(47)}  ${part.map((code) => (code >= 32 && code < 127 ? String.fromCharCode(code) : '.')).join('')}`)
  }
  return lines.join('\n') + (data.length > MAX_HEX ? '\n…' : '')
}

/** JSON in lines; null if the text is none. Numbers stay as they were published: JavaScript would round long ones. */
function pretty(text: string) {
  try {
    JSON.parse(text)
  } catch {
    return null
  }
  let depth = 0
  const line = (change: number) => '\n' + '  '.repeat((depth += change))
  return text.trim().replace(/"(?:[^"\\]+|\\.)*"|[{[]\s*[}\]]|\s+|[{}[\],:]/g, (part) => {
    switch (part) {
      case '{':
      case '[':
        return part + line(1)
      case '}':
      case ']':
        return line(-1) + part
      case ',':
        return part + line(0)
      case ':':
        return ': '
      default:
        return part.startsWith('"') ? part : part.replace(/\s+/, '')
    }
  })
}

/** The client that has an unacknowledged message: of a basic.get, only its node is known. */
function Holder({ vhost, queue, message }: { vhost: string; queue: string; message: Message }) {
  const consumers = useRead('/consumers/{vhost}', { path: { vhost }, query: { queue, columns: 'id,channel_details' } }, { everyMs: false }).value
  const client = consumers?.find((one) => one.id === message.consumer)?.channel_details
  return (
    <>
      <dt>With</dt>
      <dd>
        {client
          ? <><a href={`${link('connections')}${query({ filter: client.connection_name })}`}>{settingText(client.user_provided_name ?? client.user)}</a> ({client.peer_host}:{client.peer_port})</>
          : `a client of ${message.node}`}
        , for {duration(message.unacked_ms! / 1000)}
      </dd>
    </>
  )
}

/** Why a dead letter has left a queue. */
interface Death {
  queue: string
  reason: string
  time: number
  count: number
  exchange: string
  'routing-keys'?: string[]
}

/** The deaths of a message, the latest first, and its properties without them. */
function withoutDeaths(message: Message): [Death[], Message] {
  const { 'x-death': deaths, ...headers } = (message.properties.headers ?? {}) as Record<string, unknown>
  // a client can publish anything under this name
  return Array.isArray(deaths) && deaths.every((one) => one?.queue && one.reason)
    ? [deaths, { ...message, properties: { ...message.properties, headers } }]
    : [[], message]
}

const REASONS: Record<string, string> = { delivery_limit: 'delivery limit', maxlen: 'length limit' }

const Properties = ({ message }: { message: Message }) => (
  <>
    {Object.entries(message.properties).map(([name, value]) => (
      <><dt>{name}</dt><dd><code>{typeof value === 'object' ? JSON.stringify(value) : String(value)}</code></dd></>
    ))}
  </>
)

function Payload({ message, onWhole, actions }: { message: Message; onWhole: () => Promise<unknown>; actions?: ComponentChildren }) {
  const [error, setError] = useState<Error>()
  const json = message.payload_encoding === 'string' ? pretty(message.payload) : null
  const [format, setFormat] = useState(json !== null ? 'JSON' : message.payload_encoding === 'string' ? 'text' : 'hex')
  const formats = [...(json !== null ? ['JSON'] : []), ...(message.payload_encoding === 'string' ? ['text'] : []), 'hex']
  const data = octets(message)
  return (
    <>
      <div class="bar" role="group" aria-label="Format">
        {formats.map((one) => <button key={one} type="button" aria-pressed={one === format} onClick={() => setFormat(one)}>{one}</button>)}
        <button type="button" onClick={() => save(new Blob([data]), `message-${message.offset ?? message.position}`)}>Save</button>
        {actions}
        {isCut(message) && (
          <>
            <span class="quiet">the first {bytes(data.length)} of {bytes(message.payload_bytes)}</span>
            <button type="button" onClick={() => onWhole().catch(setError)}>Read all</button>
          </>
        )}
      </div>
      <Problem error={error} />
      <pre tabIndex={0} aria-label="Body">{format === 'JSON' ? json : format === 'text' ? message.payload : hex(data)}</pre>
    </>
  )
}

/** What steps make of a message for consumers. It begins with the steps that the queue has. */
function Transformation({ message, queueSteps, onWhole }: { message: Message; queueSteps: string; onWhole: () => Promise<Message> }) {
  const [steps, setSteps] = useState(queueSteps)
  const [transformed, setTransformed] = useState<Message>()
  const run = async () => {
    setTransformed(undefined)
    const { exchange, routing_key, properties } = message
    const { payload, payload_encoding } = isCut(message) ? await onWhole() : message
    const reply = await change('post', '/quorate/v1/transform', { body: { steps, exchange, routing_key, properties, payload, payload_encoding } })
    setTransformed({ ...message, ...reply })
    return 'Consumers receive:'
  }
  return (
    <>
      <Form action={run} submit="Try">
        <Lines label="Steps" value={steps} onValue={setSteps} rows={3} hint="One a line, such as remove body.card. A policy with the setting transform applies them." required />
      </Form>
      {transformed && (
        <>
          <dl class="properties"><Properties message={transformed} /></dl>
          <Payload message={transformed} onWhole={onWhole} />
        </>
      )}
    </>
  )
}

function Row({ vhost, queue, listed, queueSteps, read }: { vhost: string; queue: string; listed: Message; queueSteps: string; read: (position: number, bodyBytes: number) => Promise<Message | undefined> }) {
  const [isOpen, setOpen] = useState(false)
  const [isTrying, setTrying] = useState(false)
  const [whole, setWhole] = useState<Message>()
  const message = whole ? { ...listed, payload: whole.payload, payload_encoding: whole.payload_encoding } : listed
  const readWhole = async () => {
    const found = await read(listed.position, listed.payload_bytes)
    if (found?.position !== listed.position) {
      throw new Error('The message has left the queue.')
    }
    setWhole(found)
    return found
  }
  const start = message.payload_encoding === 'string' ? message.payload.slice(0, 200) : `${bytes(message.payload_bytes)} of binary data`
  const [deaths, others] = withoutDeaths(message)
  return (
    <details class="message" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <span class="position">{count(message.offset ?? message.position)}</span>
        <span class={'state ' + message.state}>{message.appended_at ? moment(message.appended_at / 1000) : (STATES[message.state] ?? message.state)}</span>
        <code class="start">{start || 'empty'}</code>
        <span class="size id">{settingText(message.properties.message_id ?? '')}</span>
        <span class="size">{typeof message.properties.timestamp === 'number' && !message.appended_at && sentAt(message.properties.timestamp)}</span>
        <span class="size">{bytes(message.payload_bytes)}</span>
      </summary>
      {isOpen && (
        <>
          <dl class="properties">
            {deaths.map((death) => (
              <>
                <dt>Dead letter of</dt>
                <dd>
                  {death.queue}: {REASONS[death.reason] ?? death.reason}, {moment(death.time)}{death.count > 1 && `, ${plural(death.count, 'time')}`}; published
                  to {death.exchange || 'the default exchange'}, routing key <code>{[death['routing-keys']].flat().join(', ')}</code>
                </dd>
              </>
            ))}
            <dt>{deaths.length > 0 ? 'Received from' : 'Published to'}</dt>
            <dd>{message.exchange || 'the default exchange'}, routing key <code>{message.routing_key}</code></dd>
            {message.node && <Holder vhost={vhost} queue={queue} message={message} />}
            {message.delivery_count > 0 && <><dt>Requeued</dt><dd>{plural(message.delivery_count, 'time')}</dd></>}
            {message.redelivered && !message.node && <><dt>Next delivery</dt><dd>flagged redelivered: a consumer may have had the message</dd></>}
            <Properties message={others} />
          </dl>
          <Payload message={message} onWhole={readWhole} actions={<button type="button" aria-expanded={isTrying} onClick={() => setTrying(!isTrying)}>Transform</button>} />
          {isTrying && <Transformation message={message} queueSteps={queueSteps} onWhole={readWhole} />}
        </>
      )}
    </details>
  )
}

const contains = (message: Message, text: string) =>
  [message.payload_encoding === 'string' ? message.payload : '', message.routing_key, JSON.stringify(message.properties)].some((one) => one.toLowerCase().includes(text))

type MessagePage = Schema<'Messages'>

/** A live list with the newest messages on top. Those that have left the queue stay in it. */
function follow(known: Message[], newest: MessagePage, isWanted: (message: Message) => boolean) {
  const oldest = newest.next === undefined ? 0 : (newest.messages.at(-1)?.position ?? Infinity)
  const current = new Set(newest.messages.map((one) => one.position))
  const others = known.filter((one) => !current.has(one.position)).map((one) => (one.position >= oldest ? { ...one, state: 'gone' } : one))
  return [...newest.messages.filter(isWanted), ...others].sort((a, b) => b.position - a.position).slice(0, MAX_LIVE)
}

/**
 * The messages of a queue. Unless they are chosen for a repair they stay as they are: nothing is delivered, requeued or flagged.
 *
 * @param steps the transformation of the queue; empty without one
 * @param total the messages in the queue, if that is known
 */
export function Messages({ vhost, queue, steps, total = 0, isStream }: { vhost: string; queue: string; steps: string; total?: number; isStream: boolean }) {
  const [from, setFrom] = useState('front')
  const [place, setPlace] = useState('')
  const [text, setText] = useState('')
  const [isLive, setLive] = useState(false)
  const [messages, setMessages] = useState<Message[]>([])
  const [next, setNext] = useState<number>()
  const [searched, setSearched] = useState(0)
  const [state, setState] = useState<'busy' | 'done'>('busy')
  const [error, setError] = useState<Error>()
  const [chosen, setChosen] = useState<Chosen>(new Set())
  const [version, setVersion] = useState(0)
  const run = useRef(0)
  const wanted = text.trim().toLowerCase()
  const isWanted = (message: Message) => !wanted || contains(message, wanted)
  const size = wanted ? SEARCH_PAGE : PAGE

  const readPage = (query: Parts<typeof MESSAGES>['query']) => read(MESSAGES, { path: { vhost, queue }, query })

  /** Reads on until there is a page of messages with the text, or none is left. */
  const more = async (begin: number | undefined, known: Message[]) => {
    const mine = ++run.current
    let position = begin
    let found = known
    let seen = begin === undefined ? 0 : searched
    setState('busy')
    setError(undefined)
    try {
      do {
        const page = await readPage({ position, from: position === undefined ? place.trim() : undefined, backwards: from === 'end' || undefined, count: size })
        if (mine !== run.current) {
          return
        }
        position = page.next
        seen += page.messages.length
        found = [...found, ...page.messages.filter(isWanted)]
        setMessages(found)
        setNext(position)
        setSearched(seen)
      } while (wanted && position !== undefined && found.length < known.length + PAGE)
    } catch (failure) {
      if (mine === run.current) {
        setError(failure as Error)
      }
    }
    if (mine === run.current) {
      setState('done')
    }
  }

  const { error: liveError } = useLoad(isLive ? ['newest', vhost, queue, wanted] : null, async (read) => {
    const newest = await read(MESSAGES, { path: { vhost, queue }, query: { backwards: true, count: size } })
    setMessages((known) => follow(known, newest, isWanted))
    setNext(newest.next)
    setSearched(newest.messages.length)
    setState('done')
    return newest
  }, { everyMs: LIVE_MS })

  useEffect(() => {
    const delayMs = text || place ? 300 : 0
    if (isLive) {
      setMessages([])
      setState('busy')
      return
    }
    const timer = setTimeout(() => more(undefined, []), delayMs)
    return () => {
      run.current++
      clearTimeout(timer)
    }
  }, [vhost, queue, from, place, text, isLive, version])

  // with another search, chosen messages could be out of sight
  useEffect(() => setChosen(new Set()), [from, text, isLive])
  const waiting = messages.filter((one) => one.state === 'ready' || one.state === 'delayed').map((one) => one.position)
  const isChosen = (position: number) => (chosen === 'all' ? waiting.includes(position) : chosen.has(position))
  const choose = (position: number, isOn: boolean) => {
    const others = [...(chosen === 'all' ? waiting : chosen)].filter((one) => one !== position)
    setChosen(new Set((isOn ? [...others, position] : others).slice(0, MAX_CHOSEN)))
  }
  const changed = () => setVersion(version + 1)

  const live = (isOn: boolean) => {
    setLive(isOn)
    setFrom(isOn ? 'end' : from)
  }
  const gone = messages.filter((one) => one.state === 'gone').length
  const found = messages.length - gone
  const seen = wanted ? searched : found
  const range = next === undefined ? plural(seen, 'message') : `the ${isLive ? 'newest' : 'first'} ${count(seen)}${total > seen && !place ? ` of ${count(total)}` : ''} messages`
  return (
    <>
      <div class="bar" role="search">
        <input type="search" aria-label="Search in bodies, routing keys and properties" placeholder="Search in messages" value={text} onInput={(e) => setText(e.currentTarget.value)} />
        {isStream && <input type="text" aria-label="Begin at an offset, an age or a time" placeholder="From: offset, 10m, time" title="Such as 1000, 10m, 7D or 2026-03-01T09:30:00Z" value={place} disabled={isLive} onInput={(e) => setPlace(e.currentTarget.value)} />}
        <select aria-label="Order" value={from} disabled={isLive} onChange={(e) => setFrom(e.currentTarget.value)}>
          <option value="front">Oldest first</option>
          <option value="end">Newest first</option>
        </select>
        <label class="check"><input type="checkbox" checked={isLive} onChange={(e) => live(e.currentTarget.checked)} /> Live</label>
        <output>
          {wanted ? `${plural(found, 'match', 'matches')} in ${range}` : range}
          {gone > 0 && `, ${count(gone)} gone`}
          {state === 'busy' && ' …'}
        </output>
        {state === 'busy' && wanted && !isLive && <button type="button" onClick={() => { run.current++; setState('done') }}>Stop</button>}
      </div>
      <Problem error={error ?? liveError} />
      <div class="messages">
        {!isStream && waiting.length > 0 && (
          <label class="check">
            <input type="checkbox" checked={waiting.every(isChosen)} onChange={(e) => setChosen(new Set(e.currentTarget.checked ? waiting.slice(0, MAX_CHOSEN) : []))} /> Select the listed messages
          </label>
        )}
        {messages.map((message) => (
          <div key={message.position} class="choosable">
            {!isStream && <input type="checkbox" aria-label={`Select message ${message.position}`} disabled={message.state !== 'ready' && message.state !== 'delayed'} checked={isChosen(message.position)} onChange={(e) => choose(message.position, e.currentTarget.checked)} />}
            <Row vhost={vhost} queue={queue} listed={message} queueSteps={steps} read={async (position, bodyBytes) => (await readPage({ position, count: 1, body_bytes: bodyBytes })).messages[0]} />
          </div>
        ))}
      </div>
      <Selection vhost={vhost} queue={queue} chosen={chosen} total={total} onChosen={setChosen} onChanged={changed} />
      {messages.length === 0 && state === 'done' && !error && <p class="empty">{wanted ? 'No message has this text.' : place && !isLive ? 'No message is there.' : 'The queue is empty.'}</p>}
      {next !== undefined && state === 'done' && !isLive && <button type="button" onClick={() => more(next, messages)}>{wanted ? 'Search on' : 'More'}</button>}
      <p class="quiet">
        {isLive
          ? `Every ${LIVE_MS / 1000} s the newest ${size} messages are read. Those that have left the queue since then stay in the list as “gone”.`
          : 'Reading leaves messages in the queue as they are: consumers do not notice.'}
      </p>
    </>
  )
}
