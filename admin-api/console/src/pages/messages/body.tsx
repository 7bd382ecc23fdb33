import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { save } from '../../data/api'
import { bytes } from '../../format'
import { Button, Problem, Segments } from '../../ui'
import type { Message } from './listing'

/** Bytes that are shown as numbers. */
const MAX_HEX = 1 << 16

const octets = (message: Message) =>
  message.payload_encoding === 'base64' ? Uint8Array.from(atob(message.payload), (c) => c.charCodeAt(0)) : new TextEncoder().encode(message.payload)

/** Whether a list has only the start of the body. */
export const isCut = (message: Message) => message.payload_bytes > octets(message).length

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

/**
 * The body of a message in a format of the user's choice.
 *
 * @param onWhole reads the message with its whole body
 */
export function Body({ message, onWhole, actions }: { message: Message; onWhole: () => Promise<Message>; actions?: ComponentChildren }) {
  const [error, setError] = useState<Error>()
  const [chosen, setChosen] = useState<string>()
  const isText = message.payload_encoding === 'string'
  const [data, json] = useMemo(() => [octets(message), isText ? pretty(message.payload) : null] as const, [message.payload])
  const formats = [...(json !== null ? ['JSON'] : []), ...(isText ? ['text'] : []), 'hex']
  const format = formats.find((one) => one === chosen) ?? formats[0]
  const isPart = data.length < message.payload_bytes
  const saveWhole = async () => save(new Blob([isPart ? octets(await onWhole()) : data]), `message-${message.offset ?? message.position}`)
  const reporting = (action: () => Promise<unknown>) => () => action().then(() => setError(undefined), setError)
  return (
    <>
      <div class="bar">
        <Segments label="Format" value={format} onValue={setChosen} options={formats.map((one) => [one, one])} />
        <Button onClick={reporting(saveWhole)}>Save</Button>
        {actions}
        {isPart && (
          <>
            <span class="quiet">the first {bytes(data.length)} of {bytes(message.payload_bytes)}</span>
            <Button onClick={reporting(onWhole)}>Read all</Button>
          </>
        )}
      </div>
      <Problem error={error} />
      <pre tabIndex={0} role="group" aria-label="Body">{format === 'JSON' ? json : format === 'text' ? message.payload : hex(data)}</pre>
    </>
  )
}
