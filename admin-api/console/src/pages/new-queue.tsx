import { useState } from 'preact/hooks'
import { type Parts, create, useRead } from '../data/api'
import { parseSettings } from '../format'
import { link } from '../route'
import { Choice, Dialog, Form, Lines, Row, Text } from '../ui'

const TYPES: Record<string, string> = {
  classic: 'Durable and replicated. A message can be requeued without limit.',
  quorum: 'Durable and replicated, with priorities. A message that is requeued too often leaves the queue.',
  stream: 'Durable and replicated. Messages stay after they were read.',
}

/** Declares a durable queue and shows it. The node refuses a name that is taken. */
export async function declareQueue(vhost: string, name: string, body: Exclude<Parts<'/queues/{vhost}/{queue}', 'put'>['body'], string> = {}) {
  await create('/queues/{vhost}/{queue}', { path: { vhost, queue: name }, body: { durable: true, ...body } })
  location.hash = link('queues', vhost, name)
}

export function NewQueue({ inVhost, suggested, onClose }: { inVhost: string; suggested: string; onClose: () => void }) {
  const vhosts = useRead('/vhosts', { query: { columns: 'name,default_queue_type' } }, { everyMs: false }).value ?? []
  const [name, setName] = useState(suggested)
  const [vhost, setVhost] = useState(inVhost)
  const [chosenType, setType] = useState<string>()
  const [lines, setLines] = useState('')
  const type = chosenType ?? vhosts.find((one) => one.name === vhost)?.default_queue_type ?? 'classic'
  const declare = async () => {
    const settings = parseSettings(lines)
    if ((settings['x-queue-type'] ?? type) !== type) {
      throw new Error(`The argument x-queue-type contradicts the type ${type}. Remove the argument, and choose the type above.`)
    }
    await declareQueue(vhost, name, { type, arguments: settings })
  }
  const example = type === 'stream' ? 'x-max-age = 7D. Without a limit, a stream fills the disk.' : 'x-single-active-consumer = true. None are needed.'
  return (
    <Dialog title="New queue" onClose={onClose}>
      <Form action={declare} submit="Declare" onCancel={onClose}>
        <Row>
          <Text label="Name" value={name} onValue={setName} required />
          {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={setVhost} options={vhosts.map((one) => one.name)} />}
        </Row>
        <Choice label="Type" value={type} onValue={setType} options={Object.keys(TYPES)} hint={TYPES[type]} />
        <Lines label="Arguments" value={lines} onValue={setLines} rows={3} hint={`One a line, such as ${example}`} />
      </Form>
    </Dialog>
  )
}
