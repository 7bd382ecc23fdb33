import { Plus, SlidersHorizontal } from 'lucide-preact'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { type Me, hasTag, useRead, useVhosts } from '../data/api'
import { settingText } from '../format'
import { link } from '../route'
import { Button, type Column, Empty, PageHeader, Problem, Section, Table } from '../ui'
import { type Policy, PolicyDeletion, PolicyEditor, TARGETS, kindOf } from './policy-dialogs'

type Task = { isOperator: boolean } & ({ verb: 'edit'; policy?: Policy } | { verb: 'delete'; policy: Policy })

/** Without `onTask` the user can only read them. */
function PolicyTable({ label, isOperator, hasVhosts, empty, onTask }: { label: string; isOperator: boolean; hasVhosts: boolean; empty: ComponentChildren; onTask?: (task: Task) => void }) {
  const { value, error } = useRead(isOperator ? '/operator-policies' : '/policies', {}, { everyMs: 15_000 })
  const actions = (policy: Policy) => {
    const whose = <span class="hidden"> {isOperator && `${kindOf(true)} `}{policy.name}</span>
    return (
      <div class="actions">
        <Button onClick={() => onTask?.({ verb: 'edit', isOperator, policy })}>Edit{whose}</Button>
        <Button onClick={() => onTask?.({ verb: 'delete', isOperator, policy })}>Delete …{whose}</Button>
      </div>
    )
  }
  const columns: (Column<Policy> | false)[] = [
    { name: 'Name', cell: (one) => <><bdi>{one.name}</bdi><small class="narrow">{one.pattern}{hasVhosts && ` in ${one.vhost}`}</small></> },
    hasVhosts && { name: 'Virtual host', wide: true, cell: (one) => one.vhost },
    { name: 'Pattern', wide: true, cell: (one) => <code>{one.pattern}</code> },
    { name: 'Applies to', wide: 'wider', cell: (one) => TARGETS[one['apply-to']] },
    { name: 'Priority', number: true, wide: true, cell: (one) => one.priority },
    { name: 'Settings', cell: (one) => Object.entries(one.definition).map(([key, setting]) => <div key={key}><code>{key} = {settingText(setting)}</code></div>) },
    onTask !== undefined && { name: '', cell: actions },
  ]
  return error ? <Problem error={error} /> : <Table<Policy> label={label} items={value} keyOf={(one) => link(one.vhost, one.name)} empty={empty} columns={columns.filter((one) => one !== false)} />
}

export function Policies({ me }: { me: Me }) {
  const vhosts = useVhosts()
  const [task, setTask] = useState<Task>()
  const close = () => setTask(undefined)
  const about = 'Settings for all queues or exchanges whose names match a pattern.'
  if (!hasTag(me, 'policymaker')) {
    return (
      <>
        <PageHeader title="Policies" about={about} />
        <Empty icon={SlidersHorizontal} title="You cannot see the policies">Ask an administrator for the tag policymaker. The page of a queue shows the settings that it gets from its policies.</Empty>
      </>
    )
  }
  const isAdministrator = hasTag(me, 'administrator')
  return (
    <>
      <PageHeader title="Policies" about={about}>
        <Button kind="main" icon={Plus} onClick={() => setTask({ verb: 'edit', isOperator: false })}>New policy</Button>
      </PageHeader>
      <PolicyTable
        label="Policies"
        isOperator={false}
        hasVhosts={vhosts.length > 1}
        empty={<Empty icon={SlidersHorizontal} title="No policies yet">Begin with a length limit or a dead-letter exchange. Of several policies that match, the one with the highest priority applies.</Empty>}
        onTask={setTask}
      />
      <Section
        title="Operator policies"
        about="Limits that apply in addition to a queue's policy and arguments, and that only administrators can change."
        actions={isAdministrator && <Button icon={Plus} onClick={() => setTask({ verb: 'edit', isOperator: true })}>New operator policy</Button>}
      >
        <PolicyTable label="Operator policies" isOperator hasVhosts={vhosts.length > 1} empty="None." onTask={isAdministrator ? setTask : undefined} />
      </Section>
      {task?.verb === 'edit' && <PolicyEditor policy={task.policy} isOperator={task.isOperator} vhosts={vhosts} onClose={close} />}
      {task?.verb === 'delete' && <PolicyDeletion policy={task.policy} isOperator={task.isOperator} onClose={close} />}
    </>
  )
}
