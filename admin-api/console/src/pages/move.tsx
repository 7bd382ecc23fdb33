import { useState } from 'preact/hooks'
import { type Queue, change } from '../data/api'
import { plural } from '../format'
import { link } from '../route'
import { Dialog, Form, Text } from '../ui'

/** Moves the messages that a queue has now, by a shovel that then deletes itself. */
export function Move({ queue, onClose }: { queue: Queue; onClose: () => void }) {
  const [to, setTo] = useState('')
  const [isStarted, setStarted] = useState(false)
  const move = async () => {
    await change('post', '/quorate/v1/queues/{vhost}/{queue}/move', { path: { vhost: queue.vhost, queue: queue.name }, body: { to } })
    setStarted(true)
  }
  return (
    <Dialog title={`Move the messages of ${queue.name}`} onClose={onClose}>
      {isStarted ? (
        <p role="status">The messages are on their way to <a href={link('queues', queue.vhost, to)}>{to}</a>. Until the last one is there, <a href={link('bridges')}>Bridges</a> shows the shovel that moves them.</p>
      ) : (
        <Form action={move} submit={`Move ${queue.messages_ready === undefined ? 'all messages' : plural(queue.messages_ready, 'message')}`} onCancel={onClose}>
          <Text label="To the queue" value={to} onValue={setTo} hint="No message is lost or doubled. Unacknowledged messages stay." required />
        </Form>
      )}
    </Dialog>
  )
}
