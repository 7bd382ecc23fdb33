import { useRead } from '../../data/api'
import { duration, moment, plural, settingText } from '../../format'
import { link, query } from '../../route'
import type { Message } from './listing'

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

export const Properties = ({ message }: { message: Message }) => (
  <>
    {Object.entries(message.properties).map(([name, value]) => (
      <><dt>{name}</dt><dd><code>{settingText(value)}</code></dd></>
    ))}
  </>
)

/** Where a message comes from, who has it, and its properties. */
export function Facts({ vhost, queue, message }: { vhost: string; queue: string; message: Message }) {
  const [deaths, others] = withoutDeaths(message)
  return (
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
  )
}
