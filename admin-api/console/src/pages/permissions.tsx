import { useState } from 'preact/hooks'
import { type Schema, change, create, read, withEdits } from '../data/api'
import { Button, Choice, Dialog, Form, Question, Text } from '../ui'

type Permission = Schema<'Permissions'>

/** Regular expressions for names. */
type Rights = Pick<Permission, 'configure' | 'write' | 'read'>

const ROUTE = '/permissions/{vhost}/{user}'

export const ALL_RIGHTS: Rights = { configure: '.*', write: '.*', read: '.*' }

const summary = ({ configure, write, read }: Rights) =>
  [configure, write, read].every((one) => one === '.*') ? 'all' : `configure ${configure || '–'}, write ${write || '–'}, read ${read || '–'}`

function Patterns({ value, onValue }: { value: Rights; onValue: (value: Rights) => void }) {
  return (
    <>
      <p class="quiet">Regular expressions: .* permits all names, and ^$ permits none.</p>
      <Text label="Configure" value={value.configure} onValue={(configure) => onValue({ ...value, configure })} hint="Queues and exchanges that the user may declare and delete." />
      <Text label="Write" value={value.write} onValue={(write) => onValue({ ...value, write })} hint="Exchanges to publish to, and queues to bind." />
      <Text label="Read" value={value.read} onValue={(read) => onValue({ ...value, read })} hint="Queues to consume from and to purge." />
    </>
  )
}

export function Grant({ user, vhosts, onClose }: { user: string; vhosts: string[]; onClose: () => void }) {
  const [vhost, setVhost] = useState(vhosts[0])
  const [rights, setRights] = useState(ALL_RIGHTS)
  const save = async () => {
    await create(ROUTE, { path: { vhost, user }, body: rights })
    onClose()
  }
  return (
    <Dialog title={`Grant permissions to ${user}`} onClose={onClose}>
      <Form action={save} submit="Grant" onCancel={onClose}>
        <Choice label="Virtual host" value={vhost} onValue={setVhost} options={vhosts} />
        <Patterns value={rights} onValue={setRights} />
      </Form>
    </Dialog>
  )
}

export function PermissionEditor({ permission: { user, vhost, ...stored }, isMe, onClose }: { permission: Permission; isMe: boolean; onClose: () => void }) {
  const [rights, setRights] = useState<Rights>(stored)
  const [isRevoking, setRevoking] = useState(false)
  const path = { vhost, user }
  const save = async () => {
    const current = await read(ROUTE, { path })
    await change('put', ROUTE, { path, body: withEdits<Rights>({ configure: current.configure, write: current.write, read: current.read }, stored, rights) })
    onClose()
  }
  return isRevoking ? (
    <Question title={`Revoke all permissions of ${user} in ${vhost}?`} submit="Revoke all" action={() => change('delete', ROUTE, { path })} onClose={onClose}>
      {isMe && <><strong>These are your own. Until you grant them again, you cannot change queues or read messages there.</strong> </>}
      Programs that log in as this user can no longer use this virtual host.
    </Question>
  ) : (
    <Dialog title={`Edit the permissions of ${user} in ${vhost}`} onClose={onClose}>
      <Form action={save} submit="Save" other={{ submit: 'Revoke all …', action: async () => setRevoking(true) }} onCancel={onClose}>
        <Patterns value={rights} onValue={setRights} />
      </Form>
    </Dialog>
  )
}

/** What one user may do in each virtual host. */
export function Permissions({ user, vhosts, granted, topics, onEdit, onGrant }: {
  user: string
  vhosts: string[]
  granted: Permission[]
  topics: Schema<'TopicPermissions'>[]
  onEdit: (permission: Permission) => void
  onGrant: (vhosts: string[]) => void
}) {
  const others = vhosts.filter((name) => !granted.some((one) => one.vhost === name))
  return (
    <ul class="rights">
      {granted.length === 0 && <li class="quiet">none</li>}
      {granted.map((one) => (
        <li key={one.vhost}>
          <Button kind="link" title="Edit these permissions" onClick={() => onEdit(one)}>
            {summary(one)}{topics.some(({ vhost }) => vhost === one.vhost) && ', with topic limits,'} in {one.vhost}<span class="hidden"> for {user}</span>
          </Button>
        </li>
      ))}
      {others.length > 0 && <li><Button onClick={() => onGrant(others)}>Grant …<span class="hidden"> {user}</span></Button></li>}
    </ul>
  )
}
