import { Plus } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Me, hasTag } from '../data/api'
import { Button, PageHeader } from '../ui'
import { Federation } from './federation'
import { Migration } from './migration'
import { NewShovel } from './shovel-editor'
import { Shovels } from './shovels'

export function Bridges({ me }: { me: Me }) {
  const [isCreating, setCreating] = useState(false)
  const mayEdit = hasTag(me, 'policymaker')
  return (
    <>
      <PageHeader title="Bridges" about="Shovels and federation carry messages between queues, virtual hosts and brokers.">
        {mayEdit && <Button kind="main" icon={Plus} onClick={() => setCreating(true)}>New shovel</Button>}
      </PageHeader>
      {hasTag(me, 'monitoring') && <Migration />}
      <Shovels mayEdit={mayEdit} />
      <Federation mayEdit={mayEdit} />
      {isCreating && <NewShovel onClose={() => setCreating(false)} />}
    </>
  )
}
