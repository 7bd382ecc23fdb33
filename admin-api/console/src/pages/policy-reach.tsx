import { type Schema, read, useRead } from '../data/api'
import { count, plural, sentence } from '../format'
import { Notice, Problem } from '../ui'

/** A policy as far as that decides where it applies. */
export interface Candidate {
  vhost: string
  name: string
  isOperator: boolean
  pattern: string
  appliesTo: string
  priority: number
  keys: string[]
}

const MAX_NAMES = 8

const MATCHES = '/quorate/v1/policies/{vhost}/matches'

const partsOf = ({ vhost, name, isOperator, pattern, appliesTo, priority, keys }: Candidate) =>
  ({ path: { vhost }, query: { name, operator: isOperator, pattern, 'apply-to': appliesTo, priority, keys: keys.join(',') } })

export const readReach = (policy: Candidate) => read(MATCHES, partsOf(policy))

/** The policies that queues and exchanges lose to another one. */
export function Displaced({ reach }: { reach: Schema<'Matches'> }) {
  const lines = reach.displaced.map((one) => <div key={one}>{sentence(one)}</div>)
  if (reach.turns_off_keys) {
    return <Notice severity="warning">{lines}<div>Only one policy applies to each. To keep a setting, add it to this one.</div></Notice>
  }
  return lines.length > 0 ? <div class="quiet">{lines}</div> : null
}

function Names({ kind, names, all }: { kind: string; names: string[]; all: number }) {
  const shown = names.slice(0, MAX_NAMES)
  return (
    <div>
      <strong>{plural(all, kind)}</strong>: {shown.map((name, i) => <>{i > 0 && ', '}<bdi>{name || '(default)'}</bdi></>)}
      {all > shown.length && ` and ${count(all - shown.length)} more`}
    </div>
  )
}

function Targets({ reach, title }: { reach: Schema<'Matches'>; title: string }) {
  const isIdle = reach.queue_count + reach.exchange_count === 0
  return (
    <Notice severity="info" title={isIdle ? `${title} no queue and no exchange.` : title}>
      {reach.queue_count > 0 && <Names kind="queue" names={reach.queues} all={reach.queue_count} />}
      {reach.exchange_count > 0 && <Names kind="exchange" names={reach.exchanges} all={reach.exchange_count} />}
    </Notice>
  )
}

/**
 * The queues and exchanges that have a policy, as the node decides it.
 *
 * @param isDraft whether the user is writing the policy, and so should learn what keeps it from other names
 */
export function Reach({ policy, isDraft }: { policy: Candidate; isDraft?: boolean }) {
  const { value, error } = useRead(MATCHES, partsOf(policy), { subject: 'reach' })
  return (
    <div class="stack" role="group" aria-label="Where it applies" aria-live="polite">
      <Problem error={error} />
      {value && <Targets reach={value} title={isDraft ? 'It will apply to' : 'It applies to'} />}
      {isDraft && value && <Displaced reach={value} />}
      {isDraft && value?.ties.map((tie) => <Notice key={tie} severity="warning">{sentence(tie)}</Notice>)}
      {isDraft && value && value.passed_over.length > 0 && <div class="quiet">{value.passed_over.map((note) => <div key={note}>{sentence(note)}</div>)}</div>}
    </div>
  )
}
