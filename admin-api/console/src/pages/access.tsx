import { useState } from 'preact/hooks'
import { type Schema, change, read, useRead } from '../data/api'
import { bytes, count, ifKnown, plural } from '../format'
import { Choice, Dialog, Form, Problem, Question, Section, Table, Text } from '../ui'
import { VhostDeletion } from './removals'

type User = Schema<'User'>

/** Regular expressions for names. */
type Rights = Pick<Permission, 'configure' | 'write' | 'read'>
type Permission = Schema<'Permissions'>
type Vhost = Schema<'Vhost'>

const MIB = 1024 * 1024

/** The longest page that a node sends. */
const MAX_USERS = 500

const ALL: Rights = { configure: '.*', write: '.*', read: '.*' }

const summary = ({ configure, write, read }: Rights) =>
  [configure, write, read].every((one) => one === '.*') ? 'all' : `configure ${configure || '–'}, write ${write || '–'}, read ${read || '–'}`

function UserEditor({ user, vhosts, onClose }: { user?: User; vhosts: string[]; onClose: () => void }) {
  const [name, setName] = useState(user?.name ?? '')
  const [password, setPassword] = useState('')
  const [tags, setTags] = useState(user?.tags.join(', ') ?? '')
  const [chosen, setVhost] = useState<string>()
  const vhost = chosen ?? vhosts[0] ?? '' // the window can open before the list has arrived
  const save = async () => {
    const path = { user: name }
    const known = user && !password ? await read('/users/{user}', { path }) : undefined
    const login = known ? { password_hash: known.password_hash, hashing_algorithm: known.hashing_algorithm } : { password }
    await change('put', '/users/{user}', { path, body: { ...login, tags: tags.split(/[\s,]+/).filter(Boolean).join(',') } })
    if (!user && vhost) {
      await change('put', '/permissions/{vhost}/{user}', { path: { vhost, user: name }, body: ALL })
    }
    onClose()
  }
  return (
    <Dialog title={user ? `User ${user.name}` : 'New user'} onClose={onClose}>
      <Form action={save} submit="Save" onCancel={onClose}>
        {!user && <Text label="Name" value={name} onValue={setName} required />}
        <Text label={user ? 'New password' : 'Password'} type="password" value={password} onValue={setPassword} autocomplete="new-password" required={!user} hint={user && 'Empty: it stays as it is.'} />
        {!user && <Choice label="May do everything in" value={vhost} onValue={setVhost} options={[...vhosts, ['', 'no virtual host yet']]} />}
        <Text label="Tags" value={tags} onValue={setTags} hint="For this console: management, policymaker, monitoring or administrator. Programs that publish and consume need none." />
      </Form>
    </Dialog>
  )
}

/** What a user may do in a virtual host, or in another one of them. */
function PermissionEditor({ user, permissions, vhosts, onClose }: { user: string; permissions: Permission[]; vhosts: string[]; onClose: () => void }) {
  const [vhost, setVhost] = useState(vhosts[0])
  const known = permissions.find((one) => one.vhost === vhost)
  const [{ configure, write, read }, setRights] = useState<Rights>(known ?? ALL)
  const set = (changed: Partial<Rights>) => setRights({ configure, write, read, ...changed })
  const path = { vhost, user }
  const save = async () => {
    await change('put', '/permissions/{vhost}/{user}', { path, body: { configure, write, read } })
    onClose()
  }
  const revoke = async () => {
    await change('delete', '/permissions/{vhost}/{user}', { path })
    onClose()
  }
  return (
    <Dialog title={`Permissions of ${user}${vhosts.length === 1 ? ` in ${vhost}` : ''}`} onClose={onClose}>
      <Form action={save} submit="Save" onCancel={onClose}>
        {vhosts.length > 1 && <Choice label="Virtual host" value={vhost} onValue={setVhost} options={vhosts} />}
        <Text label="Configure" value={configure} onValue={(value) => set({ configure: value })} hint="Names of queues and exchanges that the user may declare and delete." />
        <Text label="Write" value={write} onValue={(value) => set({ write: value })} hint="Exchanges to publish to; queues to bind." />
        <Text label="Read" value={read} onValue={(value) => set({ read: value })} hint="Queues to consume from and to purge." />
      </Form>
      <p class="quiet">Regular expressions: .* permits all, ^$ permits none.</p>
      {known && <Form action={revoke} submit="Revoke all" danger />}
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

export function Access() {
  const [filter, setFilter] = useState('')
  const users = useRead('/users', { query: { page: 1, page_size: MAX_USERS, name: filter } }, { everyMs: 15_000, subject: 'users' })
  const permissions = useRead('/permissions', {}, { everyMs: 15_000 })
  const vhosts = useRead('/vhosts', { query: { columns: 'name,max_bytes,used_bytes' } })
  const names = (vhosts.value ?? []).map((one) => one.name)
  const [edited, setEdited] = useState<User | 'new'>()
  const [granted, setGranted] = useState<{ user: string; vhosts: string[] }>()
  const [removed, setRemoved] = useState<{ user?: string; vhost?: string }>({})
  const [limited, setLimited] = useState<Vhost>()
  const [vhost, setVhost] = useState('')
  const of = (user: string) => (permissions.value ?? []).filter((one) => one.user === user)
  const close = () => {
    setEdited(undefined)
    setGranted(undefined)
    setRemoved({})
    setLimited(undefined)
  }
  const create = async () => {
    await change('put', '/vhosts/{name}', { path: { name: vhost }, body: {} })
    setVhost('')
    close()
  }
  const rights = (user: string) => {
    const known = of(user)
    const others = names.filter((name) => !known.some((one) => one.vhost === name))
    return (
      <ul>
        {known.map((one) => (
          <li key={one.vhost}>
            <button type="button" class="link" onClick={() => setGranted({ user, vhosts: [one.vhost] })}>{summary(one)} in {one.vhost}<span class="hidden"> for {user}</span></button>
          </li>
        ))}
        {others.length > 0 && <li><button type="button" onClick={() => setGranted({ user, vhosts: others })}>Grant …<span class="hidden"> {user}</span></button></li>}
      </ul>
    )
  }
  return (
    <>
      <header>
        <h1>Access</h1>
        <button type="button" onClick={() => setEdited('new')}>New user</button>
      </header>
      <Problem error={users.error ?? permissions.error ?? vhosts.error} />
      <div class="bar" role="search">
        <input type="search" aria-label="Filter users by name" placeholder="User (Ctrl+K)" value={filter} onInput={(e) => setFilter(e.currentTarget.value)} />
        <output>{users.value && plural(users.value.filtered_count, 'user')}{(users.value?.filtered_count ?? 0) > MAX_USERS && `, the first ${count(MAX_USERS)} are shown`}</output>
      </div>
      <Table<User>
        label="Users"
        items={users.value?.items}
        keyOf={(one) => one.name}
        empty="No user has such a name."
        columns={[
          { name: 'User', cell: (one) => <button type="button" class="link" onClick={() => setEdited(one)}>{one.name}</button> },
          { name: 'Tags', wide: true, cell: (one) => one.tags.join(', ') || '–' },
          { name: 'Permissions', cell: (one) => rights(one.name) },
          { name: '', cell: (one) => <button type="button" onClick={() => setRemoved({ user: one.name })}>Delete …<span class="hidden"> {one.name}</span></button> },
        ]}
      />
      <Section title="Virtual hosts">
        <Table<Vhost>
          label="Virtual hosts"
          items={vhosts.value}
          keyOf={(one) => one.name}
          empty="None."
          columns={[
            { name: 'Name', cell: (one) => <a href={`#/queues?vhost=${encodeURIComponent(one.name)}`}>{one.name}</a> },
            { name: 'Quota', cell: (one) => <button type="button" class="link" onClick={() => setLimited(one)}>{quotaText(one)}<span class="hidden">: quota of {one.name}</span></button> },
            { name: '', cell: (one) => <button type="button" onClick={() => setRemoved({ vhost: one.name })}>Delete …<span class="hidden"> {one.name}</span></button> },
          ]}
        />
        <div class="inline">
          <Form action={create} submit="Create">
            <Text label="New virtual host" value={vhost} onValue={setVhost} required />
          </Form>
        </div>
      </Section>
      {edited && <UserEditor user={edited === 'new' ? undefined : edited} vhosts={names} onClose={close} />}
      {granted && <PermissionEditor {...granted} permissions={of(granted.user)} onClose={close} />}
      {removed.user !== undefined && (
        <Question title={`Delete user ${removed.user}?`} submit="Delete" action={() => change('delete', '/users/{user}', { path: { user: removed.user! } })} onClose={close}>
          Its connections are closed.
        </Question>
      )}
      {limited && <QuotaEditor vhost={limited} onClose={close} />}
      {removed.vhost !== undefined && <VhostDeletion vhost={removed.vhost} onClose={close} />}
    </>
  )
}
