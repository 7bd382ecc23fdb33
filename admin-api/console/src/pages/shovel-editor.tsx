import { useState } from 'preact/hooks'
import { type Schema, read, useOnce, useRead } from '../data/api'
import { settingText } from '../format'
import { Choice, Dialog, Facts, Form, Loading, Notice, Problem, Row, Text } from '../ui'
import { BY_URI, type Keys, type Stored, useDefinition, useFurtherKeys, usePlace } from './bridge-fields'

type Shovel = Schema<'Shovel'>

const SIDES = {
  src: { title: 'Source', place: 'Take from', neither: 'Address in the further settings', keyHint: undefined },
  dest: { title: 'Destination', place: 'Send to', neither: 'The route of each message, or other', keyHint: 'Empty: each message keeps its own.' },
}

/** A mistyped name would give a new queue, and no error. */
function MissingQueue({ vhost, queue, isPredeclared }: { vhost: string; queue: string; isPredeclared: boolean }) {
  const { error } = useRead('/queues/{vhost}/{queue}', vhost === BY_URI || queue === '' ? null : { path: { vhost, queue } }, { everyMs: false })
  if (error?.status !== 404) {
    return null
  }
  return <Notice severity="warning" role="status">The queue <bdi>{queue}</bdi> does not exist in <bdi>{vhost}</bdi>. The shovel will {isPredeclared ? 'wait for' : 'make'} it.</Notice>
}

/** The fields of one end. `stored` is missing for a new shovel. */
function useEnd(side: keyof typeof SIDES, vhost: string, stored?: Keys) {
  const words = SIDES[side]
  const get = (key: string) => stored?.[`${side}-${key}`]
  const storedKind = ['queue', 'exchange'].find((kind) => get(kind) !== undefined) ?? (stored ? '' : 'queue')
  const place = usePlace(words.place, vhost, get('uri'))
  const [kind, setKind] = useState(storedKind)
  const [name, setName] = useState(String(get(storedKind) ?? ''))
  const [key, setKey] = useState(String(get('exchange-key') ?? ''))
  const own = ['uri', 'queue', 'exchange', ...(storedKind === 'exchange' ? ['exchange-key'] : [])]
  const addTo = (further: Keys) => {
    const keys: Keys = { ...further, [`${side}-uri`]: place.uri }
    if (place.isMoved && keys[`${side}-protocol`] === 'local') {
      delete keys[`${side}-protocol`] // With it, the host of the new URI would not count.
    }
    if (kind) {
      keys[`${side}-${kind}`] = name
    }
    if (kind === 'exchange' && (key !== '' || get('exchange-key') === '')) {
      keys[`${side}-exchange-key`] = key
    }
    return keys
  }
  const fields = (isPredeclared: boolean) => (
    <fieldset>
      <legend>{words.title}</legend>
      {place.fields}
      <Choice label="Kind" value={kind} onValue={setKind} options={[['queue', 'Queue'], ['exchange', 'Exchange'], ['', words.neither]]} />
      {kind === 'queue' && <Text label="Queue" value={name} onValue={setName} required />}
      {kind === 'queue' && <MissingQueue vhost={place.vhost} queue={name} isPredeclared={isPredeclared} />}
      {kind === 'exchange' && <Text label="Exchange" value={name} onValue={setName} required={get('exchange') !== ''} />}
      {kind === 'exchange' && <Text label="Routing key" value={key} onValue={setKey} hint={words.keyHint} />}
    </fieldset>
  )
  return { fields, addTo, shown: own.map((one) => `${side}-${one}`) }
}

function ShovelForm({ stored, onClose }: { stored?: Stored & Pick<Shovel, 'src_vhost' | 'dest_vhost'>; onClose: () => void }) {
  const definition = useDefinition('shovel', stored)
  const source = useEnd('src', stored ? stored.src_vhost ?? BY_URI : definition.vhost, stored?.keys)
  const destination = useEnd('dest', stored ? stored.dest_vhost ?? BY_URI : definition.vhost, stored?.keys)
  const further = useFurtherKeys(stored?.keys ?? {}, [...source.shown, ...destination.shown], 'src-prefetch-count = 100')
  const save = async () => {
    await definition.save(destination.addTo(source.addTo(further.parse())))
    onClose()
  }
  return (
    <Form action={save} submit={stored ? 'Save' : 'Create'} onCancel={onClose}>
      {definition.fields}
      <Row>{source.fields(further.isOn('src-predeclared'))}{destination.fields(further.isOn('dest-predeclared'))}</Row>
      {further.field}
    </Form>
  )
}

export const NewShovel = ({ onClose }: { onClose: () => void }) => <Dialog title="New shovel" isLarge onClose={onClose}><ShovelForm onClose={onClose} /></Dialog>

/** The definition of a shovel, to read or to edit. */
export function StoredShovel({ shovel: { vhost, name }, isEdited, onClose }: { shovel: Shovel; isEdited: boolean; onClose: () => void }) {
  const { value: found, error } = useOnce(() => read('/shovels/vhost/{vhost}/{name}', { path: { vhost, name } }))
  const keys = (found?.value ?? {}) as Keys
  return (
    <Dialog title={`${isEdited ? 'Edit shovel' : 'Shovel'} ${name} in ${vhost}`} isLarge={isEdited} onClose={onClose}>
      <Problem error={error} />
      {!found && !error && <Loading />}
      {found && (isEdited
        ? <ShovelForm stored={{ ...found, keys }} onClose={onClose} />
        : <Facts facts={Object.keys(keys).sort().map((key) => [key, <code key={key}>{settingText(keys[key])}</code>])} />)}
    </Dialog>
  )
}
