import { useState } from 'preact/hooks'
import { bytes, count, moment, settingText } from '../../format'
import { Button } from '../../ui'
import { Body } from './body'
import { Facts } from './facts'
import { type Message, readWhole } from './listing'
import { Transformation } from './transformation'

/** AMQP counts seconds, but many publishers write milliseconds. */
const sentAt = (timestamp: number) => moment(timestamp > 1e11 ? timestamp / 1000 : timestamp)

/** Only a live list has messages that are gone: they were in the queue when it was read before. */
const STATES: Record<string, string> = { ready: 'ready', unacked: 'unacked', delayed: 'delayed', dead_letter: 'dead letter', gone: 'gone' }

/** A message in a list, which opens to show all of it. */
export function MessageRow({ vhost, queue, listed, queueSteps, isOpen, onOpen }: {
  vhost: string
  queue: string
  listed: Message
  queueSteps: string
  isOpen: boolean
  onOpen: (isOpen: boolean) => void
}) {
  const [isTrying, setTrying] = useState(false)
  const [whole, setWhole] = useState<Message>()
  const message = whole ? { ...listed, payload: whole.payload, payload_encoding: whole.payload_encoding } : listed
  const showWhole = async () => {
    const found = await readWhole({ vhost, queue }, listed)
    setWhole(found)
    return found
  }
  const start = message.payload_encoding === 'string' ? message.payload.slice(0, 200) : `${bytes(message.payload_bytes)} of binary data`
  return (
    <details class="message" open={isOpen} onToggle={(event) => onOpen(event.currentTarget.open)}>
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
          <Facts vhost={vhost} queue={queue} message={message} />
          <Body message={message} onWhole={showWhole} actions={<Button isExpanded={isTrying} onClick={() => setTrying(!isTrying)}>Transform</Button>} />
          {isTrying && <Transformation message={message} queueSteps={queueSteps} onWhole={showWhole} />}
        </>
      )}
    </details>
  )
}
