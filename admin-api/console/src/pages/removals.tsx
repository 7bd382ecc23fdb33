// The questions before something goes to the trash. Each shows the node's plan, which also says whether the step can be undone.
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { ApiError, change, forEach, read, useOnce } from '../data/api'
import { count, nameOf, plural } from '../format'
import { Dialog, Form, Irreversible, Loading, Notice, Problem } from '../ui'
import { type Entry, TRASH } from './trash-entry'
import { type Removed, offerUndo } from './undo'

interface Named {
  vhost: string
  name: string
}

const OFFER_UNDO = { 'offer-undo': true }

const some = (names: string[]) => names.slice(0, 10).join(', ') + (names.length > 10 ? ` and ${count(names.length - 10)} more` : '')

/** The node cannot foresee the room for messages that it has not counted, or for those of several plans together. */
const Undoable = ({ isRoomKnown = true }) => <p class="quiet">You can undo this{!isRoomKnown && ', as far as the trash has room for all the messages'}.</p>

function PlannedRemoval<Plan>({ title, plan, submit, action, progress, onStop, onClose, children }: {
  title: string
  plan: () => Promise<Plan>
  /** Undefined if nothing can be removed. */
  submit: (plan: Plan) => string | undefined
  action: (plan: Plan) => Promise<void>
  progress?: string
  onStop?: () => void
  onClose: (isDone: boolean) => void
  children: (plan: Plan) => ComponentChildren
}) {
  const { value, error } = useOnce(plan)
  const label = value && submit(value)
  const run = async () => {
    await action(value!)
    onClose(true)
  }
  return (
    <Dialog title={title} onClose={() => onClose(false)}>
      <Problem error={error} />
      {value ? children(value) : !error && <Loading />}
      {label && <Form action={run} danger submit={label} progress={progress} onStop={onStop} onCancel={() => onClose(false)} />}
    </Dialog>
  )
}

interface QueuePlan {
  queue: Named
  messages?: number
  consumers?: number
  obstacle?: string
  refusal?: string
}

async function planQueues(queues: Named[], isPurge: boolean) {
  const plans: QueuePlan[] = queues.map((queue) => ({ queue }))
  await forEach(plans, (plan) => plan.queue.name, async (plan) => {
    const path = { vhost: plan.queue.vhost, queue: plan.queue.name }
    try {
      const reply = await read(`/quorate/v1/queues/{vhost}/{queue}/${isPurge ? 'purge' : 'deletion'}-plan`, { path })
      plan.messages = reply.messages
      plan.consumers = 'consumers' in reply ? reply.consumers : 0
      plan.obstacle = reply.undo.obstacle
    } catch (error) {
      plan.refusal = (error as Error).message
    }
  })
  return { accepted: plans.filter((plan) => !plan.refusal), refused: plans.filter((plan) => plan.refusal) }
}

/** Groups the names of queues by a reason that they share. */
function byReason(plans: QueuePlan[], key: 'obstacle' | 'refusal') {
  const reasons = [...new Set(plans.flatMap((plan) => plan[key] || []))].slice(0, 5)
  return reasons.map((reason) => ({ reason, names: some(plans.filter((plan) => plan[key] === reason).map((plan) => nameOf(plan.queue))) }))
}

/** Goes on after a failure, so that the others can be undone. After a stop, it returns only those that it has tried. */
async function removeQueues(queues: Named[], isPurge: boolean, run: { isStopped: boolean }, onTried: () => void) {
  const before = await read(TRASH, {})
  const known = new Set(before.entries.map((entry) => entry.id))
  const items: Removed[] = []
  await forEach(queues, nameOf, async ({ vhost, name }) => {
    if (run.isStopped) {
      return
    }
    const item: Removed = { name: nameOf({ vhost, name }) }
    items.push(item)
    // An entry of a silent shard would look new, although it is of an earlier removal.
    const isIn = (entry: Entry) => before.silent_shards.length === 0 && !known.has(entry.id)
      && entry.vhost === vhost && entry.queue === name && entry.cause === (isPurge ? 'purged' : 'deleted')
    try {
      const reply = await change('delete', isPurge ? '/queues/{vhost}/{queue}/contents' : '/queues/{vhost}/{queue}', { path: { vhost, queue: name }, query: OFFER_UNDO })
      Object.assign(item, { messages: reply.messages, entry: reply.entry, obstacle: reply.obstacle }, reply.messages > 0 && { isIn })
    } catch (error) {
      const isInDoubt = error instanceof ApiError && (error.status === 0 || error.status >= 500)
      Object.assign(item, { failure: (error as Error).message }, isInDoubt && { isIn })
    }
    onTried()
  })
  return items
}

const sum = (parts: Pick<QueuePlan, 'messages' | 'consumers'>[], key: 'messages' | 'consumers') => parts.reduce((total, part) => total + (part[key] ?? 0), 0)

const describe = (queues: Named[]) => (queues.length === 1 ? `queue ${nameOf(queues[0])}` : plural(queues.length, 'queue'))

/** The reply to a deletion counts only the ready messages, so only a purge names their number. */
function outcome(queues: Named[], items: Removed[], isPurge: boolean) {
  const removed = items.filter((item) => !item.failure).length
  const messages = plural(sum(items, 'messages'), 'message')
  if (removed === queues.length) {
    return isPurge ? `Purged ${messages} of ${describe(queues)}.` : `Deleted ${describe(queues)}.`
  }
  const part = `${count(removed)} of ${plural(queues.length, 'queue')}`
  return `The node has confirmed the ${isPurge ? `purge of ${part}, with ${messages}` : `deletion of ${part}`}.`
}

export function QueueRemoval({ kind, queues: given, onClose }: { kind: 'purge' | 'delete'; queues: Named[]; onClose: (isDone: boolean) => void }) {
  const isPurge = kind === 'purge'
  const verb = isPurge ? 'Purge' : 'Delete'
  const [queues] = useState(given) // the plan is of these
  const [run] = useState({ isStopped: false })
  const [progress, setProgress] = useState<string>()
  const stop = () => {
    run.isStopped = true
  }
  useEffect(() => stop, []) // Back takes the dialog away
  return (
    <PlannedRemoval
      title={`${verb} ${describe(queues)}?`}
      plan={() => planQueues(queues, isPurge)}
      submit={({ accepted }) => (accepted.length === 0 ? undefined : `${verb} ${isPurge ? plural(sum(accepted, 'messages'), 'message') : plural(accepted.length, 'queue')}`)}
      action={async ({ accepted, refused }) => {
        let tried = 0
        const show = () => setProgress(`${count(tried)} of ${plural(accepted.length, 'queue')}`)
        show()
        run.isStopped = false
        const items = await removeQueues(accepted.map((plan) => plan.queue), isPurge, run, () => {
          tried++
          show()
        })
        const left = refused.map((plan) => ({ name: nameOf(plan.queue), failure: plan.refusal }))
        offerUndo((items.length < accepted.length ? 'Stopped. ' : '') + outcome(queues, items, isPurge), [...items, ...left], isPurge ? {} : { things: ['queue'] })
      }}
      progress={queues.length > 1 ? progress : undefined}
      onStop={queues.length > 1 ? stop : undefined}
      onClose={onClose}
    >
      {({ accepted, refused }) => {
        const [messages, consumers] = [sum(accepted, 'messages'), sum(accepted, 'consumers')]
        const obstacles = byReason(accepted, 'obstacle')
        const isUncounted = accepted.some((plan) => plan.messages === undefined)
        return (
          <>
            {queues.length > 1 && <p class="quiet">{some(accepted.map((plan) => nameOf(plan.queue)))}</p>}
            {accepted.length > 0 && (
              <p>
                This removes <strong>{isUncounted ? 'an unknown number of messages' : plural(messages, 'message')}</strong>
                {isPurge ? '. Unacknowledged messages stay.' : `, and the arguments and bindings of ${accepted.length === 1 ? 'the queue' : 'the queues'}.`}
                {consumers > 0 && ` It cancels ${plural(consumers, 'consumer')}.`}
                {' '}Messages that arrive in the meantime are removed too.
              </p>
            )}
            {byReason(refused, 'refusal').map(({ reason, names }) => <Notice key={reason} severity="critical" title={`Left as it is: ${names}.`}>{reason}</Notice>)}
            {obstacles.map(({ reason, names }) => <Irreversible key={reason} part={queues.length > 1 ? names : undefined} reason={reason} />)}
            {accepted.length > 0 && obstacles.length === 0 && <Undoable isRoomKnown={!isUncounted && accepted.filter((plan) => plan.messages).length <= 1} />}
          </>
        )
      }}
    </PlannedRemoval>
  )
}

export function ExchangeDeletion({ vhost, exchange, onClose }: { vhost: string; exchange: string; onClose: (isDone: boolean) => void }) {
  const path = { vhost, exchange }
  const name = nameOf({ vhost, name: exchange })
  return (
    <PlannedRemoval
      title={`Delete exchange ${name}?`}
      plan={() => read('/quorate/v1/exchanges/{vhost}/{exchange}/deletion-plan', { path })}
      submit={() => 'Delete'}
      action={async () => offerUndo(`Deleted exchange ${name}.`, [{ name, ...await change('delete', '/exchanges/{vhost}/{exchange}', { path, query: OFFER_UNDO }) }], { things: ['exchange'] })}
      onClose={onClose}
    >
      {(plan) => (
        <>
          <p>This also removes <strong>{plural(plan.bindings, 'binding')}</strong>. Its publishers will get an error.</p>
          {plan.undo_obstacle ? <Irreversible reason={plan.undo_obstacle} /> : <Undoable />}
        </>
      )}
    </PlannedRemoval>
  )
}

export function VhostDeletion({ vhost, onClose }: { vhost: string; onClose: (isDone: boolean) => void }) {
  return (
    <PlannedRemoval
      title={`Delete virtual host ${vhost}?`}
      plan={() => read('/quorate/v1/vhosts/{vhost}/deletion-plan', { path: { vhost } })}
      submit={() => 'Delete'}
      action={async (plan) => {
        const { entry, entries, obstacle } = await change('delete', '/vhosts/{name}', { path: { name: vhost }, query: OFFER_UNDO })
        const items: Removed[] = [{ name: vhost, entry, obstacle: plan.definitions_obstacle }, ...entries.map((id) => ({ entry: id }))]
        const lost = obstacle || plan.undo_obstacle
        offerUndo(`Deleted virtual host ${vhost}.`, lost ? [...items, { name: 'Some or all of its messages', obstacle: lost }] : items, { isFirstNeeded: true, things: ['part of the virtual host', 'parts of the virtual host'] })
      }}
      onClose={onClose}
    >
      {(plan) => (
        <>
          <p>
            This removes <strong>{plural(plan.queues, 'queue')}</strong> with {plan.messages === undefined ? 'all messages' : plural(plan.messages, 'message')},
            and its exchanges, policies and permissions. It closes its connections.
          </p>
          {plan.undo_obstacle && <Irreversible part="some or all of its messages" reason={plan.undo_obstacle} />}
          {plan.definitions_obstacle && <Irreversible part="its definitions" reason={plan.definitions_obstacle} />}
          {!plan.undo_obstacle && !plan.definitions_obstacle && <Undoable isRoomKnown={plan.messages !== undefined} />}
        </>
      )}
    </PlannedRemoval>
  )
}
