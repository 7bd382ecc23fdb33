import { type Item, type Schema, ApiError, change, read } from '../data/api'
import { count } from '../format'
import { Notice } from '../ui'
import { type Entry, TRASH } from './trash-entry'
import { offerUndo } from './undo'

/** A policy as it was before a change. */
type FormerPolicy = Item<'ChangeImpact', 'former_policies'>

/** What a change of policies or arguments removes from queues. */
export type Impact = Schema<'ChangeImpact'>

const MAX_SHOWN = 20

export const policyRoute = (isOperator: boolean) => (isOperator ? '/quorate/v1/operator-policies/{vhost}/{policy}' : '/quorate/v1/policies/{vhost}/{policy}')

export const isHarmful = (impact?: Impact): impact is Impact => impact !== undefined && impact.removals.length > 0

/** Sets a policy as it was, or deletes one that was new. */
async function restorePolicy({ vhost, name, operator, missing, pattern, applies_to, priority, definition = {} }: FormerPolicy) {
  const route = policyRoute(operator)
  const path = { vhost, policy: name }
  try {
    await (missing ? change('delete', route, { path }) : change('put', route, { path, body: { pattern, 'apply-to': applies_to, priority, definition } }))
  } catch (error) {
    // an earlier attempt may have deleted it
    if (!(missing && error instanceof ApiError && error.status === 404)) {
      throw error
    }
  }
}

const entries = async () => (await read(TRASH, {})).entries

/**
 * Makes a change, and offers to undo it if it removes messages. Some of them reach the trash later, so Undo takes the entries that have grown since.
 *
 * @param plan what the user has agreed to
 * @param back takes back a change that is not one of policies
 */
export async function makeChange(done: string, plan: Impact | undefined, make: () => Promise<Impact | undefined>, back?: { done: string; run: () => Promise<unknown> }) {
  const before = isHarmful(plan) ? new Map((await entries()).map((one) => [one.id, one.messages])) : undefined
  const impact = await make()
  if (!isHarmful(impact)) {
    return
  }
  const isFilled = (entry: Entry) =>
    impact.removals.some((one) => one.entry === entry.id || (before && one.vhost === entry.vhost && one.queue === entry.queue && one.cause === entry.cause && entry.messages > (before.get(entry.id) ?? 0)))
  const run = async () => {
    // the limits come first, because a queue that still has one takes no message back
    await back?.run()
    for (const policy of impact.former_policies) {
      await restorePolicy(policy)
    }
    return (await entries()).filter(isFilled).map((one) => ({ entry: one.id })).reverse()
  }
  const lost = impact.removals.filter((one) => one.obstacle).map((one) => ({ name: one.queue, obstacle: one.obstacle }))
  offerUndo(`${done} This will ${impact.text}.`, lost, { reversal: { done: back?.done ?? 'The policies are as before.', run } })
}

export function Removals({ impact }: { impact: Impact }) {
  const further = Math.max(0, impact.removals.length - MAX_SHOWN) + impact.omitted_removals
  return (
    <Notice severity={impact.removals.some((one) => one.fate === 'gone') ? 'critical' : 'warning'} role="alert" title={`This will ${impact.text}.`}>
      {impact.removals.slice(0, MAX_SHOWN).map((one, i) => (
        <div key={i}><bdi>{one.queue}</bdi>{one.vhost !== '/' && <> in <bdi>{one.vhost}</bdi></>}: {one.text}.</div>
      ))}
      {further > 0 && <div>and {count(further)} more</div>}
    </Notice>
  )
}
