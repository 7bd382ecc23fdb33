import { useState } from 'preact/hooks'
import { type Me, type Schema, change, hasTag, useOnce, useRead, useVhosts } from '../data/api'
import { parseSettings, plural, settingLines, settingText } from '../format'
import { type Impact, Removals, isHarmful, makeChange } from './impact'
import { Choice, Dialog, Form, Lines, Problem, Table, Text } from '../ui'

type Policy = Schema<'Policy'>

const POLICY = '/quorate/v1/policies/{vhost}/{policy}'

const KINDS: [string, string][] = [['all', 'queues and exchanges'], ['queues', 'queues'], ['exchanges', 'exchanges'], ['classic_queues', 'classic queues'], ['quorum_queues', 'quorum queues'], ['streams', 'streams']]

/** The queues that a policy applies to. */
function Matches({ vhost, pattern, appliesTo }: { vhost: string; pattern: string; appliesTo: string }) {
  const { value, error } = useRead('/quorate/v1/policies/{vhost}/matches', { path: { vhost }, query: { pattern, 'apply-to': appliesTo } }, { subject: 'matches' })
  return (
    <span class="matches" aria-live="polite">
      {error ? <span class="problem">{error.message}</span> : value ? (
        <>
          <strong>{plural(value.queue_count, 'queue')}</strong>
          {value.queue_count > 0 && ': ' + value.queues.slice(0, 8).join(', ') + (value.queue_count > 8 ? ' …' : '')}
        </>
      ) : '…'}
    </span>
  )
}

function Editor({ policy, vhosts, onClose }: { policy?: Policy; vhosts: string[]; onClose: () => void }) {
  const [chosen, setVhost] = useState(policy?.vhost)
  const vhost = chosen ?? vhosts[0] ?? '/' // the window can open before the list has arrived
  const [name, setName] = useState(policy?.name ?? '')
  const [pattern, setPattern] = useState(policy?.pattern ?? '')
  const [applyTo, setApplyTo] = useState(policy?.['apply-to'] ?? 'queues')
  const [priority, setPriority] = useState(String(policy?.priority ?? 0))
  const [settings, setSettings] = useState(settingLines(policy?.definition ?? {}))
  const [plan, setPlan] = useState<Impact>()
  const put = (isPlan: boolean) =>
    change('put', POLICY, { path: { vhost, policy: name }, query: { dry_run: isPlan }, body: { pattern, 'apply-to': applyTo, priority: Number(priority), definition: parseSettings(settings) } })
  const apply = async () => {
    await makeChange(`The policy ${name} is saved.`, plan, () => put(false))
    onClose()
  }
  const save = async () => {
    const impact = await put(true)
    return isHarmful(impact) ? setPlan(impact) : apply()
  }
  const title = policy ? `Policy ${policy.name}` : 'New policy'
  return plan ? (
    <Dialog key="question" title={title} onClose={onClose}>
      <Removals impact={plan} />
      <Form action={apply} submit="Save and remove the messages" danger onCancel={() => setPlan(undefined)} />
    </Dialog>
  ) : (
    <Dialog title={title} onClose={onClose}>
      <Form action={save} submit="Save" onCancel={onClose}>
        {!policy && vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={setVhost} options={vhosts} />}
        {!policy && <Text label="Name" value={name} onValue={setName} required />}
        <Text label="Pattern" value={pattern} onValue={setPattern} placeholder="^orders\." hint="A regular expression that is found anywhere in the name." />
        <Matches vhost={vhost} pattern={pattern} appliesTo={applyTo} />
        <div class="row">
          <Choice label="Applies to" value={applyTo} onValue={setApplyTo} options={KINDS} />
          <Text label="Priority" type="number" value={priority} onValue={setPriority} required />
        </div>
        <Lines label="Settings" value={settings} onValue={setSettings} rows={4} hint="One a line, such as message-ttl = 60000 or max-length = 100000." required />
      </Form>
    </Dialog>
  )
}

function Deletion({ policy, onClose }: { policy: Policy; onClose: () => void }) {
  const remove = (isPlan: boolean) => change('delete', POLICY, { path: { vhost: policy.vhost, policy: policy.name }, query: { dry_run: isPlan } })
  const { value: plan, error } = useOnce(() => remove(true))
  const run = async () => {
    await makeChange(`The policy ${policy.name} is deleted.`, plan, () => remove(false))
    onClose()
  }
  return (
    <Dialog title={`Delete policy ${policy.name}?`} onClose={onClose}>
      <p>It matches <Matches vhost={policy.vhost} pattern={policy.pattern} appliesTo={policy['apply-to']} />. Its settings no longer apply there.</p>
      <Problem error={error} />
      {isHarmful(plan) && <Removals impact={plan} />}
      {plan ? <Form action={run} submit="Delete" danger onCancel={onClose} /> : !error && <p role="status">Counting messages …</p>}
    </Dialog>
  )
}

export function Policies({ me }: { me: Me }) {
  const mayEdit = hasTag(me, 'policymaker')
  const policies = useRead('/policies', mayEdit ? {} : null, { everyMs: 15_000 })
  const vhosts = useVhosts()
  const [edited, setEdited] = useState<Policy | 'new'>()
  const [removed, setRemoved] = useState<Policy>()
  const close = () => {
    setEdited(undefined)
    setRemoved(undefined)
  }
  return (
    <>
      <header>
        <h1>Policies</h1>
        {mayEdit && <button type="button" onClick={() => setEdited('new')}>New policy</button>}
      </header>
      <Problem error={policies.error} />
      <Table<Policy>
        label="Policies"
        items={policies.value}
        keyOf={(one) => one.vhost + '\n' + one.name}
        empty="None. A policy has settings for all queues whose names match its pattern."
        columns={[
          { name: 'Name', cell: (one) => <>{mayEdit ? <button type="button" class="link" onClick={() => setEdited(one)}>{one.name}</button> : one.name}{vhosts.length > 1 && <small class="narrow">{one.vhost}</small>}</> },
          ...(vhosts.length > 1 ? [{ name: 'Virtual host', wide: true, cell: (one: Policy) => one.vhost }] : []),
          { name: 'Pattern', cell: (one) => <code>{one.pattern}</code> },
          { name: 'Priority', number: true, wide: true, cell: (one) => one.priority },
          { name: 'Settings', wide: true, cell: (one) => Object.entries(one.definition).map(([key, value]) => <code key={key} class="setting">{key} = {settingText(value)}</code>) },
          ...(mayEdit ? [{ name: '', cell: (one: Policy) => <button type="button" onClick={() => setRemoved(one)}>Delete …<span class="hidden"> {one.name}</span></button> }] : []),
        ]}
      />
      {edited && <Editor policy={edited === 'new' ? undefined : edited} vhosts={vhosts} onClose={close} />}
      {removed && <Deletion policy={removed} onClose={close} />}
    </>
  )
}
