import { Plus } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Me, useRead } from '../data/api'
import { Button, PageHeader, Problem } from '../ui'
import { TopicPermissions } from './topic-permissions'
import { NewUser } from './user-editor'
import { Users } from './users'
import { Vhosts } from './vhosts'

/** Users, what they may do, and the virtual hosts. */
export function Access({ me }: { me: Me }) {
  const vhosts = useRead('/vhosts', { query: { columns: 'name,max_bytes,used_bytes' } })
  const topics = useRead('/topic-permissions', {}, { everyMs: 15_000 })
  const names = (vhosts.value ?? []).map((one) => one.name)
  const [isCreating, setCreating] = useState(false)
  return (
    <>
      <PageHeader title="Access" about="Who may log in, and what each user may do in each virtual host.">
        <Button kind="main" icon={Plus} onClick={() => setCreating(true)}>New user</Button>
      </PageHeader>
      <Problem error={vhosts.error ?? topics.error} />
      <Users me={me} vhosts={names} topics={topics.value} />
      <TopicPermissions topics={topics.value} vhosts={names} />
      <Vhosts vhosts={vhosts.value} />
      {isCreating && <NewUser vhosts={names} onClose={() => setCreating(false)} />}
    </>
  )
}
