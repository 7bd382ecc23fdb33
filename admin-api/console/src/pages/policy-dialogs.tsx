import { useState } from 'preact/hooks'
import { type Schema, change, create, read, useOnce, withEdits } from '../data/api'
import { parseSettings, sentence, settingLines } from '../format'
import { Choice, Dialog, Form, Lines, Notice, Problem, Row, Text } from '../ui'
import { type Impact, Removals, isHarmful, makeChange, policyRoute } from './impact'
import { Displaced, Reach, readReach } from './policy-reach'

export type Policy = Schema<'Policy'>

/** The values of "apply-to" in words. */
export const TARGETS: Record<string, string> = {
  queues: 'all queues',
  classic_queues: 'classic queues',
  quorum_queues: 'quorum queues',
  streams: 'streams',
  exchanges: 'exchanges',
  all: 'queues and exchanges',
}

export const kindOf = (isOperator: boolean) => (isOperator ? 'operator policy' : 'policy')

type Rule = Omit<Policy, 'vhost' | 'name'>

const fieldsOf = (rule: Rule) => ({ pattern: rule.pattern, 'apply-to': rule['apply-to'], priority: rule.priority })

const candidateOf = ({ vhost, name, pattern, priority, 'apply-to': appliesTo, definition }: Policy, isOperator: boolean) =>
  ({ vhost, name, isOperator, pattern, appliesTo, priority, keys: Object.keys(definition) })

/** Also of lines whose values are not typed yet. */
const keysIn = (lines: string) => [...lines.matchAll(/^([^=\s]+)[ \t]*=/gm)].map((match) => match[1])

/** Edits a policy. Without one it makes a new one, which never replaces another. */
export function PolicyEditor({ policy, isOperator, vhosts, onClose }: { policy?: Policy; isOperator: boolean; vhosts: string[]; onClose: () => void }) {
  const [chosen, setVhost] = useState(policy?.vhost)
  const vhost = chosen ?? vhosts[0] ?? '/' // The window can open before the list has arrived.
  const [name, setName] = useState(policy?.name ?? '')
  const [pattern, setPattern] = useState(policy?.pattern ?? '')
  const [appliesTo, setAppliesTo] = useState(policy?.['apply-to'] ?? 'queues')
  const [priority, setPriority] = useState(String(policy?.priority ?? 0))
  const [settings, setSettings] = useState(settingLines(policy?.definition ?? {}))
  const [plan, setPlan] = useState<{ impact: Impact; reach: Schema<'Matches'> }>()
  const kind = kindOf(isOperator)
  const path = { vhost, policy: name }
  const readRule = async () => {
    const fields = { pattern, 'apply-to': appliesTo, priority: Number(priority) }
    const definition = parseSettings(settings, policy?.definition)
    if (!policy) {
      return { ...fields, definition }
    }
    const current = await read(isOperator ? '/operator-policies/{vhost}/{policy}' : '/policies/{vhost}/{policy}', { path })
    return { ...withEdits(fieldsOf(current), fieldsOf(policy), fields), definition: withEdits(current.definition, policy.definition, definition) }
  }
  const put = (body: Rule, isPlan: boolean) => {
    const parts = { path, query: { dry_run: isPlan }, body }
    return policy ? change('put', policyRoute(isOperator), parts) : create(policyRoute(isOperator), parts)
  }
  const apply = async () => {
    await makeChange(`The ${kind} ${name} is saved.`, plan?.impact, async () => put(await readRule(), false))
    onClose()
  }
  const save = async () => {
    const rule = await readRule()
    const impact = await put(rule, true)
    const reach = await readReach(candidateOf({ vhost, name, ...rule }, isOperator))
    return impact && (reach.turns_off_keys || impact.doubts.length > 0 || isHarmful(impact)) ? setPlan({ impact, reach }) : apply()
  }
  const title = policy ? `Edit ${kind} ${policy.name}` : `New ${kind}`
  const targets = Object.entries(TARGETS).filter(([value]) => !isOperator || value === policy?.['apply-to'] || !['exchanges', 'all'].includes(value))
  const example = appliesTo === 'exchanges' ? 'alternate-exchange = unrouted' : appliesTo === 'streams' ? 'max-age = 7D' : 'message-ttl = 60000 or max-length = 100000'
  return plan ? (
    <Dialog key="question" title={title} onClose={onClose}>
      <Displaced reach={plan.reach} />
      {plan.impact.doubts.map((doubt) => <Notice key={doubt} severity="warning">{sentence(doubt)}</Notice>)}
      {isHarmful(plan.impact) && <Removals impact={plan.impact} />}
      <Form action={apply} submit={isHarmful(plan.impact) ? 'Save and remove the messages' : 'Save anyway'} danger onCancel={() => setPlan(undefined)} />
    </Dialog>
  ) : (
    <Dialog title={title} isLarge onClose={onClose}>
      <Form action={save} submit="Save" onCancel={onClose}>
        {!policy && (
          <Row>
            <Text label="Name" value={name} onValue={setName} required />
            {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={setVhost} options={vhosts} />}
          </Row>
        )}
        <Text label="Pattern" value={pattern} onValue={setPattern} placeholder="^orders\." hint="A regular expression that is found anywhere in the name." />
        <Row>
          <Choice label="Applies to" value={appliesTo} onValue={setAppliesTo} options={targets} />
          <Text label="Priority" type="number" value={priority} onValue={setPriority} required />
        </Row>
        <Lines label="Settings" value={settings} onValue={setSettings} rows={3} hint={`One a line, such as ${example}.`} required />
        <Reach policy={{ vhost, name, isOperator, pattern, appliesTo, priority: Number(priority), keys: keysIn(settings) }} isDraft />
      </Form>
    </Dialog>
  )
}

export function PolicyDeletion({ policy, isOperator, onClose }: { policy: Policy; isOperator: boolean; onClose: () => void }) {
  const { vhost, name } = policy
  const kind = kindOf(isOperator)
  const remove = (isPlan: boolean) => change('delete', policyRoute(isOperator), { path: { vhost, policy: name }, query: { dry_run: isPlan } })
  const { value: plan, error } = useOnce(() => remove(true))
  const run = async () => {
    await makeChange(`The ${kind} ${name} is deleted.`, plan, () => remove(false))
    onClose()
  }
  return (
    <Dialog title={`Delete ${kind} ${name}?`} onClose={onClose}>
      <Reach policy={candidateOf(policy, isOperator)} />
      <Problem error={error} />
      {isHarmful(plan) ? <Removals impact={plan} /> : plan && <p>Its settings end there, and the next {kind} that matches takes over. This cannot be undone.</p>}
      {plan ? <Form action={run} submit="Delete" danger onCancel={onClose} /> : !error && <p role="status">Counting messages …</p>}
    </Dialog>
  )
}
