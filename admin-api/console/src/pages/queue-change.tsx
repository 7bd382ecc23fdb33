import { useState } from 'preact/hooks'
import { type Queue, type Schema, change } from '../data/api'
import { parseSettings, sentence, settingLines } from '../format'
import { Check, Dialog, Form, Lines, Notice } from '../ui'
import { Removals, isHarmful, makeChange } from './impact'

type Arguments = Queue['arguments']

/** Only what differs is sent, so that the changes of others stay. */
const difference = (before: Arguments, after: Arguments) => ({
  arguments: Object.fromEntries(Object.entries(after).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(before[name]))),
  remove_arguments: Object.keys(before).filter((name) => !Object.hasOwn(after, name)),
})

/** Gives a queue other arguments. It asks first if that removes messages, or does less than it seems to. */
export function QueueChange({ queue, onClose }: { queue: Queue; onClose: () => void }) {
  const [opened] = useState(queue.arguments)
  const [lines, setLines] = useState(settingLines(opened))
  const [strict, setStrict] = useState(false)
  const [plan, setPlan] = useState<Schema<'ChangeQueueResponse'>>()
  const send = (from: Arguments, to: Arguments, isStrict: boolean, isPlan: boolean) =>
    change('post', '/quorate/v1/queues/{vhost}/{queue}/change', { path: { vhost: queue.vhost, queue: queue.name }, query: { dry_run: isPlan }, body: { ...difference(from, to), strict: isStrict } })
  const apply = async () => {
    const edited = parseSettings(lines, opened)
    const back = { done: 'The arguments are as before.', run: () => send(edited, opened, false, false) }
    await makeChange(`The queue ${queue.name} is changed.`, plan?.impact, async () => (await send(opened, edited, strict, false)).impact, back)
    onClose()
  }
  const save = async () => {
    const found = await send(opened, parseSettings(lines, opened), strict, true)
    return found.warnings.length > 0 || found.forgotten_arguments || isHarmful(found.impact) ? setPlan(found) : apply()
  }
  const title = `Change queue ${queue.name}`
  const example = queue.type === 'stream' ? 'x-max-age = 7D' : 'x-max-length = 100000'
  return plan ? (
    <Dialog key="question" title={title} onClose={onClose}>
      {plan.warnings.map((warning) => <Notice key={warning} severity="warning">{sentence(warning)}</Notice>)}
      {plan.forgotten_arguments && <Notice severity="warning">Programs can no longer declare the queue with these earlier arguments: <code>{settingLines(plan.forgotten_arguments).replaceAll('\n', ', ') || 'none'}</code></Notice>}
      {isHarmful(plan.impact) && <Removals impact={plan.impact} />}
      <Form action={apply} submit={isHarmful(plan.impact) ? 'Save and remove the messages' : 'Save anyway'} danger onCancel={() => setPlan(undefined)} />
    </Dialog>
  ) : (
    <Dialog title={title} onClose={onClose}>
      <p>Messages, bindings and consumers stay. Programs can still declare the queue with the arguments that it has now.</p>
      <Form action={save} submit="Save" onCancel={onClose}>
        <Lines label="Arguments" value={lines} onValue={setLines} rows={5} hint={`One a line, such as ${example}. Those that a policy has too can change.`} />
        <Check label="Accept only the new arguments" value={strict} onValue={setStrict} />
      </Form>
    </Dialog>
  )
}
