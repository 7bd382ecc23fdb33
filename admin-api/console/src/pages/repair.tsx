import { useEffect, useState } from 'preact/hooks'
import { type Parts, type Schema, change } from '../data/api'
import { count, plural } from '../format'
import { Dialog, Form, Problem, Text } from '../ui'
import { offerUndo } from './undo'

/** Positions, or all messages of a queue. */
export type Chosen = Set<number> | 'all'

/** A node takes no more in one call. */
export const MAX_CHOSEN = 1000

const MESSAGES = '/quorate/v1/queues/{vhost}/{queue}/messages'

const ACTIONS = {
  retry: { verb: 'Retry', done: 'retried', effect: 'Each dead letter goes back to the queue that has dropped it.' },
  move: { verb: 'Move', done: 'moved', effect: 'They are ready at once, at the end of that queue. None is lost or doubled.' },
  delete: { verb: 'Delete', done: 'deleted', effect: 'They do not become dead letters.' },
}

type Action = keyof typeof ACTIONS
type Request = Exclude<Parts<`${typeof MESSAGES}/move`, 'post'>['body'], string | undefined> extends infer Move ? Partial<Move> : never
type Result = Schema<'Repair'>

const MAX_NAMED = 20

/** Calls until nothing is left, or `onPart` returns false, and adds up the replies. */
async function repair(action: Action, path: { vhost: string; queue: string }, request: Request, onPart: (sum: Result) => boolean = () => true) {
  const post = (body: Request & { deletion_ms?: number }) => change('post', `${MESSAGES}/${action}`, { path, body })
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
      {result.skipped.slice(0, MAX_NAMED).map((one) => <li key={one.position} class="warning">Skipped {count(one.position)}: {one.text}</li>)}
      {result.skipped_total > MAX_NAMED && <li class="warning">and {count(result.skipped_total - MAX_NAMED)} more</li>}
    </ul>
  )

function Repair({ vhost, queue, action, chosen, onClose }: { vhost: string; queue: string; action: Action; chosen: Chosen; onClose: (isTried: boolean) => void }) {
  const { verb, done, effect } = ACTIONS[action]
  const path = { vhost, queue }
  const messages = chosen === 'all' ? { all: true } : { positions: [...chosen] }
  const [to, setTo] = useState('')
  const [plan, setPlan] = useState<Result>()
  const [result, setResult] = useState<Result>()
  const [error, setError] = useState<Error>()
  const [run] = useState({ isTried: false, isClosed: false })
  useEffect(() => {
    // a move has no target yet, and takes what a deletion would
    repair(action === 'move' ? 'delete' : action, path, { ...messages, plan: true }).then(setPlan, setError)
  }, [])
  const send = async () => {
    run.isTried = true
    // messages that have come since the count are not among those agreed to
    await repair(action, path, { ...messages, to: action === 'move' ? to : undefined, last_position: chosen === 'all' ? plan!.last_position : 0 }, (sum) => {
      setResult(sum)
      if (sum.undo) {
        offerUndo(`Deleted ${plural(sum.messages, 'message')} of ${queue}.`, [sum.undo])
      }
      return !run.isClosed
    })
  }
  const close = () => {
    run.isClosed = true
    onClose(run.isTried)
  }
  const isComplete = result && !result.next_position
  const shown = result ?? plan
  return (
    <Dialog title={`${verb} messages`} onClose={close}>
      <p class="quiet">Of the queue <bdi>{queue}</bdi>. {!isComplete && effect}</p>
      {action === 'delete' && plan && !result && (plan.undo?.obstacle ? <p class="problem">This cannot be undone, because {plan.undo.obstacle}.</p> : <p>They go to the trash.</p>)}
      <Problem error={error} />
      <p role="status">{result ? `${plural(result.messages, 'message')} ${done}${isComplete ? '.' : ' so far.'}` : !plan ? !error && 'Counting messages …' : plan.messages === 0 && `No message can be ${done}.`}</p>
      {shown && <Details result={shown} />}
      {plan && plan.messages > 0 && !isComplete ? (
        <Form action={send} danger={action === 'delete'} submit={`${verb} ${plural(plan.messages, 'message')}`} onCancel={close}>
          {action === 'move' ? <Text label="To the queue" value={to} onValue={setTo} required /> : undefined}
        </Form>
      ) : (
        (plan || error) && <div class="actions"><button type="button" ref={(button) => button?.focus()} onClick={close}>Close</button></div>
      )}
    </Dialog>
  )
}

/**
 * What can be done with chosen messages.
 *
 * @param total the messages in the queue
 */
export function Selection({ vhost, queue, chosen, total, onChosen, onChanged }: { vhost: string; queue: string; chosen: Chosen; total: number; onChosen: (chosen: Chosen) => void; onChanged: () => void }) {
  const [action, setAction] = useState<Action>()
  const close = (isTried: boolean) => {
    setAction(undefined)
    if (isTried) {
      onChosen(new Set())
      onChanged()
    }
  }
  return chosen !== 'all' && chosen.size === 0 ? null : (
    <>
      <div class="bar selected" role="group" aria-label="Selected messages">
        <strong>{chosen === 'all' ? 'The whole queue is' : count(chosen.size)} selected</strong>
        {(Object.keys(ACTIONS) as Action[]).map((one) => <button key={one} type="button" onClick={() => setAction(one)}>{ACTIONS[one].verb}<span class="hidden"> the selected messages</span> …</button>)}
        {chosen !== 'all' && total > chosen.size && <button type="button" onClick={() => onChosen('all')}>Select the whole queue</button>}
        <button type="button" onClick={() => onChosen(new Set())}>Select none</button>
      </div>
      {action && <Repair vhost={vhost} queue={queue} action={action} chosen={chosen} onClose={close} />}
    </>
  )
}
