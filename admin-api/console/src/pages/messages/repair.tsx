import { useEffect, useState } from 'preact/hooks'
import { type Parts, type Schema, change, useOnce } from '../../data/api'
import { count, plural } from '../../format'
import { Button, Dialog, Form, Notice, Problem, Text } from '../../ui'
import { offerUndo } from '../undo'
import { MESSAGES, type QueuePath } from './listing'
import { Condition, type Selector } from './selector'

export const ACTIONS = {
  retry: { verb: 'Retry', done: 'retried', effect: 'Each dead letter goes back to the queue that has dropped it.' },
  move: { verb: 'Move', done: 'moved', effect: 'They are ready at once, at the end of that queue. None is lost or doubled.' },
  delete: { verb: 'Delete', done: 'deleted', effect: 'They do not become dead letters.' },
}

export type Action = keyof typeof ACTIONS
type Fields<Of extends Action> = Exclude<Parts<`${typeof MESSAGES}/${Of}`, 'post'>['body'], string | undefined>
type Request = Partial<Fields<'move'> & Fields<'delete'>>
type Result = Schema<'Repair'>

const MAX_NAMED = 20

/** Calls until nothing is left, or `onPart` returns false, and adds up the replies. */
async function repair(action: Action, path: QueuePath, request: Request, onPart: (sum: Result) => boolean = () => true) {
  const post = (body: Request) => change('post', `${MESSAGES}/${action}`, { path, body })
  let sum = await post(request)
  while (onPart(sum) && sum.next_position) {
    const part = await post({ ...request, from_position: sum.next_position, last_position: sum.last_position, deletion_ms: sum.deletion_ms })
    const targets = new Map(Object.entries(sum.targets))
    Object.entries(part.targets).forEach(([name, more]) => targets.set(name, (targets.get(name) ?? 0) + more))
    sum = {
      ...part,
      messages: sum.messages + part.messages,
      undo: part.undo?.entry || part.undo?.obstacle ? part.undo : sum.undo,
      targets: Object.fromEntries(targets),
      skipped: [...sum.skipped, ...part.skipped].slice(0, MAX_NAMED),
      skipped_total: sum.skipped_total + part.skipped_total,
    }
  }
  return sum
}

const Details = ({ result }: { result: Result }) =>
  result.skipped_total === 0 && Object.keys(result.targets).length === 0 ? null : (
    <ul class="matches">
      {Object.entries(result.targets).map(([name, messages]) => <li key={name}>{plural(messages, 'message')} to <bdi>{name}</bdi></li>)}
      {result.skipped.slice(0, MAX_NAMED).map((one) => <li key={one.position} class="warning">Skipped the message at position {one.position}: {one.text}</li>)}
      {result.skipped_total > MAX_NAMED && <li class="warning">and {count(result.skipped_total - MAX_NAMED)} more</li>}
    </ul>
  )

/**
 * Says what a repair would do, and then what it has done.
 *
 * @param positions missing for all messages of the queue, or all of the `selector`
 */
export function Repair({ path, action, positions, selector, onClose }: { path: QueuePath; action: Action; positions?: number[]; selector?: Selector; onClose: (isTried: boolean) => void }) {
  const { verb, done, effect } = ACTIONS[action]
  const { queue } = path
  // a node of release 0.4.0 ignores a selector, and would obey "all" beside it
  const messages = positions ? { positions } : (selector ?? { all: true })
  const [to, setTo] = useState('')
  const [result, setResult] = useState<Result>()
  const [isStopped, setStopped] = useState(false)
  const [run] = useState({ isTried: false, isStopped: false })
  // a move has no target yet, and takes what a deletion would
  const { value: plan, error } = useOnce(() => repair(action === 'move' ? 'delete' : action, path, { ...messages, plan: true }))
  const send = async () => {
    Object.assign(run, { isTried: true, isStopped: false })
    // messages that have come since the count are not among those agreed to
    await repair(action, path, { ...messages, to: action === 'move' ? to : undefined, last_position: positions ? 0 : plan!.last_position }, (sum) => {
      setResult(sum)
      if (sum.undo) {
        offerUndo(`Deleted ${plural(sum.messages, 'message')} of ${queue}.`, [sum.undo])
      }
      setStopped(run.isStopped && Boolean(sum.next_position))
      return !run.isStopped
    })
  }
  const stop = () => {
    run.isStopped = true
  }
  useEffect(() => stop, []) // Back takes the dialog away
  const close = () => onClose(run.isTried)
  const isComplete = result && (!result.next_position || isStopped)
  const shown = result ?? plan
  return (
    <Dialog title={`${verb} messages`} onClose={close}>
      <p class="quiet">Of the queue <bdi>{queue}</bdi>{selector && <>, only those <Condition selector={selector} /></>}. {!isComplete && effect}</p>
      {action === 'delete' && plan && !result && (plan.undo?.obstacle ? <Notice severity="critical">This cannot be undone, because {plan.undo.obstacle}.</Notice> : <p>They go to the trash.</p>)}
      <Problem error={error} />
      <p role="status">{isStopped && 'Stopped. '}{result ? `${plural(result.messages, 'message')} ${done}${isComplete ? '.' : ' so far.'}` : !plan ? !error && 'Counting messages …' : plan.messages === 0 && `No message can be ${done}.`}</p>
      {shown && <Details result={shown} />}
      {plan && plan.messages > 0 && !isComplete ? (
        <Form action={send} danger={action === 'delete'} submit={`${verb} ${plural(plan.messages, 'message')}`} onStop={stop} onCancel={close}>
          {action === 'move' ? <Text label="To the queue" value={to} onValue={setTo} required /> : undefined}
        </Form>
      ) : (
        (plan || error) && <div class="actions"><Button isFocused onClick={close}>Close</Button></div>
      )}
    </Dialog>
  )
}
