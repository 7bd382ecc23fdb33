import { useState } from 'preact/hooks'
import { change, parseJson } from '../data/api'
import { Choice, Form, Lines, Row, Text } from '../ui'

/**
 * Publishes a message as the user, with its permissions.
 *
 * @param headers as JSON, if the page has a field of its own for them
 */
export function Publish({ vhost, exchange, routingKey, headers: given }: { vhost: string; exchange: string; routingKey: string; headers?: string }) {
  const [payload, setPayload] = useState('')
  const [typed, setTyped] = useState('')
  const headers = given ?? typed
  const [type, setType] = useState('application/json')
  const send = async () => {
    let parsed: unknown
    try {
      parsed = headers.trim() ? parseJson(headers) : undefined
    } catch {
      throw new Error('Invalid headers: expected an object in JSON, such as {"region": "eu"}.')
    }
    const properties = { delivery_mode: 2, content_type: type, ...(parsed ? { headers: parsed } : {}) }
    const reply = await change('post', '/exchanges/{vhost}/{exchange}/publish', { path: { vhost, exchange: exchange || 'amq.default' }, body: { routing_key: routingKey, payload, payload_encoding: 'string', properties } })
    if (!reply.routed) {
      throw new Error('No queue takes the message.')
    }
    return 'Stored'
  }
  return (
    <Form action={send} submit="Publish">
      <Lines label="Body" value={payload} onValue={setPayload} rows={3} />
      <Row>
        <Choice label="Content type" value={type} onValue={setType} options={['application/json', 'text/plain', 'application/octet-stream']} />
        {given === undefined && <Text label="Headers" value={typed} onValue={setTyped} placeholder='{"region": "eu"}' />}
      </Row>
    </Form>
  )
}
