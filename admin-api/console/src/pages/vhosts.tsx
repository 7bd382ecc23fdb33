import { Plus } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Schema, change, create } from '../data/api'
import { bytes, ifKnown } from '../format'
import { link, query } from '../route'
import { Button, Dialog, Form, Section, Table, Text } from '../ui'
import { VhostDeletion } from './removals'

type Vhost = Schema<'Vhost'>

const MIB = 1024 * 1024

function NewVhost({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState('')
  const save = async () => {
    await create('/vhosts/{name}', { path: { name }, body: {} })
    onClose()
  }
  return (
    <Dialog title="New virtual host" onClose={onClose}>
      <Form action={save} submit="Create" onCancel={onClose}>
        <Text label="Name" value={name} onValue={setName} hint="It has queues and exchanges of its own. You get all permissions in it." required />
      </Form>
    </Dialog>
  )
}

function QuotaEditor({ vhost, onClose }: { vhost: Vhost; onClose: () => void }) {
  const [quota, setQuota] = useState(vhost.max_bytes === undefined ? '' : String(vhost.max_bytes / MIB))
  const save = async () => {
    const path = { vhost: vhost.name, limit: 'max-bytes' }
    const value = Math.round(Number(quota) * MIB)
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new Error(`invalid quota: expected a number of MiB, got ${quota}`)
    }
    await (quota.trim() === '' ? change('delete', '/vhost-limits/{vhost}/{limit}', { path }) : change('put', '/vhost-limits/{vhost}/{limit}', { path, body: { value } }))
    onClose()
  }
  return (
    <Dialog title={`Quota of ${vhost.name}`} onClose={onClose}>
      <Form action={save} submit="Save" onCancel={onClose}>
        <Text label="Quota in MiB" value={quota} onValue={setQuota} hint="For all its queues and streams. Beyond it, publishers are refused. Empty: no quota." />
      </Form>
    </Dialog>
  )
}

const quotaText = ({ max_bytes, used_bytes }: Vhost) => (max_bytes === undefined ? 'none' : `${ifKnown(used_bytes, bytes)} of ${bytes(max_bytes)}`)

export function Vhosts({ vhosts }: { vhosts?: Vhost[] }) {
  const [isCreating, setCreating] = useState(false)
  const [limited, setLimited] = useState<Vhost>()
  const [removed, setRemoved] = useState<string>()
  return (
    <Section title="Virtual hosts" actions={<Button icon={Plus} onClick={() => setCreating(true)}>New virtual host</Button>}>
      <Table<Vhost>
        label="Virtual hosts"
        items={vhosts}
        keyOf={(one) => one.name}
        empty="None. Create one, because each queue and each connection belongs to a virtual host."
        columns={[
          { name: 'Name', cell: (one) => <a href={link('queues') + query({ vhost: one.name })}>{one.name}</a> },
          { name: 'Quota', cell: (one) => <Button kind="link" onClick={() => setLimited(one)}>{quotaText(one)}<span class="hidden">: quota of {one.name}</span></Button> },
          { name: '', cell: (one) => <Button onClick={() => setRemoved(one.name)}>Delete …<span class="hidden"> {one.name}</span></Button> },
        ]}
      />
      {isCreating && <NewVhost onClose={() => setCreating(false)} />}
      {limited && <QuotaEditor vhost={limited} onClose={() => setLimited(undefined)} />}
      {removed !== undefined && <VhostDeletion vhost={removed} onClose={() => setRemoved(undefined)} />}
    </Section>
  )
}
