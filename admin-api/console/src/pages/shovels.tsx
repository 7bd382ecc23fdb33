import { ArrowLeftRight } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Schema, change, useRead } from '../data/api'
import { ifKnown } from '../format'
import { Button, Empty, Problem, Question, Section, Table } from '../ui'
import { End, Name, State } from './bridge-cells'
import { deleteBridge } from './bridge-fields'
import { StoredShovel } from './shovel-editor'

type Shovel = Schema<'Shovel'>

const source = (one: Shovel) => <End name={one.src_queue ?? one.src_exchange ?? one.src_address} vhost={one.src_vhost} uri={one.src_uri} />
const destination = (one: Shovel) => <End name={one.dest_queue ?? one.dest_exchange ?? one.dest_address} vhost={one.dest_vhost} uri={one.dest_uri} />
const state = (one: Shovel) => <State state={one.blocked_status ?? one.state} />

export function Shovels({ mayEdit }: { mayEdit: boolean }) {
  const shovels = useRead('/shovels', {})
  const [dialog, setDialog] = useState<{ kind: 'view' | 'edit' | 'delete'; shovel: Shovel }>()
  const [error, setError] = useState<Error>()
  const close = () => setDialog(undefined)
  const name = (shovel: Shovel) => (
    <Name reason={shovel.reason ?? (shovel.no_route && `No queue takes messages for ${shovel.no_route}.`)}>
      <Button kind="link" title="Show its definition" onClick={() => setDialog({ kind: 'view', shovel })}>{shovel.name}</Button>
      {shovel.vhost !== '/' && <> <small class="setting">defined in <bdi>{shovel.vhost}</bdi></small></>}
      <small class="narrow">{state(shovel)} {source(shovel)} → {destination(shovel)}</small>
    </Name>
  )
  const actions = (shovel: Shovel) => {
    const path = { vhost: shovel.vhost, name: shovel.name }
    const button = (title: string, onClick: () => unknown) => <Button onClick={onClick}>{title}<span class="hidden"> {shovel.name}</span></Button>
    const request = (title: string, send: () => Promise<unknown>) => button(title, () => send().then(() => setError(undefined), setError))
    const isPaused = shovel.state === 'paused'
    return (
      <div class="actions">
        {request(isPaused ? 'Resume' : 'Pause', () => change('put', isPaused ? '/shovels/{vhost}/{name}/resume' : '/shovels/{vhost}/{name}/pause', { path }))}
        {!isPaused && request('Restart', () => change('delete', '/shovels/vhost/{vhost}/{name}/restart', { path }))}
        {button('Edit …', () => setDialog({ kind: 'edit', shovel }))}
        {button('Delete …', () => setDialog({ kind: 'delete', shovel }))}
      </div>
    )
  }
  return (
    <Section title="Shovels">
      <Problem error={error ?? shovels.error} />
      <Table<Shovel>
        label="Shovels"
        items={shovels.value}
        keyOf={(one) => one.vhost + '\n' + one.name}
        empty={<Empty icon={ArrowLeftRight} title="No shovels">A shovel takes messages from a queue or an exchange to another one, also in another broker.{mayEdit && ' Begin with New shovel.'}</Empty>}
        columns={[
          { name: 'Name', cell: name },
          { name: 'From', wide: true, cell: source },
          { name: 'To', wide: true, cell: destination },
          { name: 'Forwarded', number: true, wide: true, cell: (one) => ifKnown(one.forwarded) },
          { name: 'Unroutable', number: true, wide: 'wider', cell: (one) => ifKnown(one.unroutable) },
          { name: 'State', wide: true, cell: state },
          ...(mayEdit ? [{ name: '', cell: actions }] : []),
        ]}
      />
      {dialog && dialog.kind !== 'delete' && <StoredShovel shovel={dialog.shovel} isEdited={dialog.kind === 'edit'} onClose={close} />}
      {dialog?.kind === 'delete' && (
        <Question title={`Delete shovel ${dialog.shovel.name}?`} submit="Delete" action={() => deleteBridge('shovel', dialog.shovel)} onClose={close}>
          Its source no longer sends messages to its destination. Its definition cannot be restored.
        </Question>
      )}
    </Section>
  )
}
