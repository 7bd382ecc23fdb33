import { useState } from 'preact/hooks'
import type { Item, Queue } from '../data/api'
import { settingText } from '../format'
import { Badge, Button, Facts, Section, Table } from '../ui'
import { QueueChange } from './queue-change'

type Setting = Item<'Queue', 'settings'>

const DEFAULTS: Record<string, string> = { vhost: 'default of the virtual host', node: 'default of the node' }

function originOf({ origin, policy }: Setting, queue: Queue) {
  if (origin === 'queue_type') {
    return `default of ${queue.type === 'stream' ? 'streams' : `${queue.type} queues`}`
  }
  return policy === undefined ? (DEFAULTS[origin] ?? origin) : <>{origin.replace('_', ' ')} <bdi>{policy}</bdi></>
}

function Outcome({ setting: { state, reason } }: { setting: Setting }) {
  if (state === 'applies') {
    return <><Badge severity="ok">applies</Badge> {reason && <span class="quiet">{reason}</span>}</>
  }
  return <>{state === 'overridden' ? <Badge>overridden</Badge> : <Badge severity="warning">no effect</Badge>} <span class="quiet">because {reason}</span></>
}

/** The value of a setting that a queue uses, if it has one. */
export const appliedValue = (queue: Queue | undefined, key: string) => queue?.settings?.find((one) => one.key === key && one.state === 'applies')?.value

const argumentLines = (table: Queue['arguments']) => Object.keys(table).length > 0 && Object.entries(table).map(([key, value]) => <div key={key}><code>{key} = {settingText(value)}</code></div>)

/** What the node says of the arguments, the policies and the defaults of a queue. */
export function QueueSettings({ queue }: { queue: Queue }) {
  const [isChanging, setChanging] = useState(false)
  const flags = [queue.durable ? 'durable' : 'not durable', queue.exclusive && 'exclusive', queue.auto_delete && 'auto-delete']
  return (
    <Section title="Settings" actions={!queue.exclusive && <Button onClick={() => setChanging(true)}>Change arguments …</Button>}>
      <Table<Setting>
        label="Settings"
        items={queue.settings}
        keyOf={(one) => [one.key, one.origin, one.policy].join('\n')}
        empty="The queue has no limits. An argument or a policy can set them while it is in use."
        columns={[
          { name: 'Setting', cell: (one) => one.key },
          { name: 'Value', cell: (one) => <><code>{one.state === 'applies' ? settingText(one.value) : <s>{settingText(one.value)}</s>}</code><small class="narrow">{originOf(one, queue)}</small></> },
          { name: 'From', wide: true, cell: (one) => originOf(one, queue) },
          { name: 'Outcome', cell: (one) => <Outcome setting={one} /> },
        ]}
      />
      <Facts
        facts={[
          ['Policy', queue.policy],
          ['Operator policy', queue.operator_policy],
          ['Declared as', flags.filter(Boolean).join(', ')],
          ['Arguments', argumentLines(queue.arguments)],
          ['Previous arguments', queue.previous_arguments && (argumentLines(queue.previous_arguments) || 'none')],
        ]}
      />
      {isChanging && <QueueChange queue={queue} onClose={() => setChanging(false)} />}
    </Section>
  )
}
