import { useState } from 'preact/hooks'
import { type Me, type Schema, change, useRead } from '../data/api'
import { count, plural } from '../format'
import { Badge, Button, Problem, Question, Section, Table } from '../ui'
import { Grant, PermissionEditor, Permissions } from './permissions'
import { UserEditor } from './user-editor'

type User = Schema<'User'>

/** The longest page that a node sends. */
const MAX_USERS = 500

function UserDeletion({ user, isMe, onClose }: { user: string; isMe: boolean; onClose: () => void }) {
  return (
    <Question title={`Delete user ${user}?`} submit="Delete" action={() => change('delete', '/users/{user}', { path: { user } })} onClose={onClose}>
      {isMe && <><strong>This is you. You cannot log in afterwards.</strong> </>}
      Its connections are closed, and its permissions are removed.
    </Question>
  )
}

export function Users({ me, vhosts, topics }: { me: Me; vhosts: string[]; topics?: Schema<'TopicPermissions'>[] }) {
  const [filter, setFilter] = useState('')
  const users = useRead('/users', { query: { page: 1, page_size: MAX_USERS, name: filter } }, { everyMs: 15_000, subject: 'users' })
  const permissions = useRead('/permissions', {}, { everyMs: 15_000 })
  const [edited, setEdited] = useState<User>()
  const [removed, setRemoved] = useState<string>()
  const [permission, setPermission] = useState<Schema<'Permissions'>>()
  const [grant, setGrant] = useState<{ user: string; vhosts: string[] }>()
  const found = users.value?.filtered_count
  const permissionsOf = ({ name }: User) => (
    <Permissions
      user={name}
      vhosts={vhosts}
      granted={permissions.value!.filter((one) => one.user === name)}
      topics={topics!.filter((one) => one.user === name)}
      onEdit={setPermission}
      onGrant={(others) => setGrant({ user: name, vhosts: others })}
    />
  )
  const actions = (user: User) => (
    <div class="actions">
      <Button onClick={() => setEdited(user)}>Edit …<span class="hidden"> {user.name}</span></Button>
      <Button onClick={() => setRemoved(user.name)}>Delete …<span class="hidden"> {user.name}</span></Button>
    </div>
  )
  return (
    <Section title="Users">
      <Problem error={users.error ?? permissions.error} />
      <div class="bar" role="search">
        <input type="search" aria-label="Filter users by name" placeholder="User (Ctrl+K)" value={filter} onInput={(e) => setFilter(e.currentTarget.value)} />
        <output>{found !== undefined && plural(found, 'user') + (found > MAX_USERS ? `, the first ${count(MAX_USERS)} are shown` : '')}</output>
      </div>
      <Table<User>
        label="Users"
        items={permissions.value && topics && users.value?.items /* With a part missing, a row would claim other rights than the user has. */}
        keyOf={(one) => one.name}
        empty={filter ? 'No user has such a name.' : 'No users. Create one with New user.'}
        columns={[
          { name: 'User', cell: (one) => <bdi>{one.name}</bdi> },
          { name: 'Tags', wide: true, cell: (one) => (one.tags.length === 0 ? '–' : one.tags.map((tag) => <><Badge>{tag}</Badge> </>)) },
          { name: 'Permissions', cell: permissionsOf },
          { name: '', cell: actions },
        ]}
      />
      {edited && <UserEditor user={edited} onClose={() => setEdited(undefined)} />}
      {permission && <PermissionEditor permission={permission} isMe={permission.user === me.name} onClose={() => setPermission(undefined)} />}
      {grant && <Grant {...grant} onClose={() => setGrant(undefined)} />}
      {removed !== undefined && <UserDeletion user={removed} isMe={removed === me.name} onClose={() => setRemoved(undefined)} />}
    </Section>
  )
}
