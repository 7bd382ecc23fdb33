import { useState } from 'preact/hooks'
import { change } from '../../data/api'
import { Form, Lines } from '../../ui'
import { Body, isCut } from './body'
import { Properties } from './facts'
import type { Message } from './listing'

/** What steps make of a message for consumers. It begins with the steps that the queue has. */
export function Transformation({ message, queueSteps, onWhole }: { message: Message; queueSteps: string; onWhole: () => Promise<Message> }) {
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
          <Body message={transformed} onWhole={onWhole} />
        </>
      )}
    </>
  )
}
