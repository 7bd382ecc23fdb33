import { useState } from 'preact/hooks'
import { type Schema, change, create } from '../data/api'
import { Dialog, Form, Text } from '../ui'
import { ALL_RIGHTS } from './permissions'

const tagsOf = (text: string) => text.split(/[\s,]+/).filter(Boolean).join(',')

const Tags = (field: { value: string; onValue: (value: string) => void }) => (
  <Text label="Tags" {...field} hint="For this console: management, policymaker, monitoring or administrator. Programs that publish and consume need none." />
)

export function NewUser({ vhosts, onClose }: { vhosts: string[]; onClose: () => void }) {
  const [user, setUser] = useState('')
  const [password, setPassword] = useState('')
  const [tags, setTags] = useState('')
  const save = async (vhost?: string) => {
    await create('/users/{user}', { path: { user }, body: { password, tags: tagsOf(tags) } })
    if (vhost !== undefined) {
      await create('/permissions/{vhost}/{user}', { path: { vhost, user }, body: ALL_RIGHTS })
    }
    onClose()
  }
  const granting = vhosts.length === 1 ? { submit: `Create with all rights in ${vhosts[0]}`, action: () => save(vhosts[0]) } : undefined
  return (
    <Dialog title="New user" onClose={onClose}>
      <Form action={() => save()} submit="Create" other={granting} onCancel={onClose}>
        <Text label="Name" value={user} onValue={setUser} hint="A new user can use no virtual host until you grant it permissions." required />
        <Text label="Password" type="password" value={password} onValue={setPassword} autocomplete="new-password" required />
        <Tags value={tags} onValue={setTags} />
      </Form>
    </Dialog>
  )
}

export function UserEditor({ user, onClose }: { user: Schema<'User'>; onClose: () => void }) {
  const stored = user.tags.join(', ')
  const [password, setPassword] = useState('')
  const [tags, setTags] = useState(stored)
  const save = async () => {
    // Unlike RabbitMQ's route, this one keeps what the request leaves out, and creates no user.
    await change('put', '/quorate/v1/users/{user}', { path: { user: user.name }, body: { password: password || undefined, tags: tags === stored ? undefined : tagsOf(tags) } })
    onClose()
  }
  return (
    <Dialog title={`Edit user ${user.name}`} onClose={onClose}>
      <Form action={save} submit="Save" onCancel={onClose}>
        <Text label="New password" type="password" value={password} onValue={setPassword} autocomplete="new-password" hint="Empty: it stays as it is." />
        <Tags value={tags} onValue={setTags} />
      </Form>
    </Dialog>
  )
}
