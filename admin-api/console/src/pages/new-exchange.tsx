import { useState } from 'preact/hooks'
import { create, useVhosts } from '../data/api'
import { parseSettings } from '../format'
import { exchangeLink } from '../route'
import { Check, Choice, Dialog, Form, Lines, Row, Text } from '../ui'

const TYPES: Record<string, string> = {
  topic: 'It routes by patterns for the routing key, such as order.*.',
  direct: 'It routes to what is bound with the same routing key.',
  fanout: 'It routes to all that is bound.',
  headers: 'It routes by the headers of a message.',
  'x-consistent-hash': 'It routes to one queue, by a hash of the routing key. The key of a binding is its weight.',
  'x-modulus-hash': 'It routes to one queue, by a hash of the routing key.',
  'x-random': 'It routes to one queue at random.',
  'x-local-random': 'It routes to one queue at random.',
  'x-message-deduplication': 'It routes to all that is bound, without duplicates.',
  'x-delayed-message': 'It routes after a delay, and needs an argument such as x-delayed-type = topic.',
}

/** Declares an exchange, and opens its routing. The node refuses a name that is taken. */
export function NewExchange({ vhost: preferred, onClose }: { vhost?: string; onClose: () => void }) {
  const vhosts = useVhosts()
  const [chosen, setChosen] = useState(preferred)
  const vhost = chosen ?? vhosts[0] ?? '/'
  const [name, setName] = useState('')
  const [type, setType] = useState('topic')
  const [isDurable, setDurable] = useState(true)
  const [isAutoDelete, setAutoDelete] = useState(false)
  const [isInternal, setInternal] = useState(false)
  const [settings, setSettings] = useState('')
  const declare = async () => {
    await create('/exchanges/{vhost}/{exchange}', {
      path: { vhost, exchange: name },
      body: { type, durable: isDurable, auto_delete: isAutoDelete, internal: isInternal, arguments: parseSettings(settings) },
    })
    onClose()
    location.hash = exchangeLink(vhost, name)
  }
  return (
    <Dialog title="New exchange" onClose={onClose}>
      <Form action={declare} submit="Declare" onCancel={onClose}>
        <Row>
          <Text label="Name" value={name} onValue={setName} required />
          {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={setChosen} options={vhosts} />}
        </Row>
        <Choice label="Type" value={type} onValue={setType} options={Object.keys(TYPES)} hint={TYPES[type]} />
        <Check label="Durable: it outlasts a restart of the cluster" value={isDurable} onValue={setDurable} />
        <Check label="Auto-delete: it is deleted with its last binding" value={isAutoDelete} onValue={setAutoDelete} />
        <Check label="Internal: only other exchanges can send to it" value={isInternal} onValue={setInternal} />
        <Lines label="Arguments" value={settings} onValue={setSettings} rows={2} hint="One a line, such as alternate-exchange = unrouted." />
      </Form>
    </Dialog>
  )
}
