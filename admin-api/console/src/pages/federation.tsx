import { Plus } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Schema, useRead } from '../data/api'
import { ifKnown } from '../format'
import { link } from '../route'
import { Button, Dialog, Form, Problem, Question, Section, Table } from '../ui'
import { End, Name, State } from './bridge-cells'
import { BY_URI, type Keys, type Stored, deleteBridge, uriText, useDefinition, useFurtherKeys, usePlace } from './bridge-fields'

type Link = Schema<'FederationLink'>

const UPSTREAM = 'federation-upstream'

/** Without `stored` it creates one. */
function UpstreamEditor({ stored, onClose }: { stored?: Stored; onClose: () => void }) {
  const definition = useDefinition(UPSTREAM, stored)
  const place = usePlace('Take from', BY_URI, stored?.keys.uri)
  const further = useFurtherKeys(stored?.keys ?? {}, ['uri'], 'max-hops = 2')
  const save = async () => {
    await definition.save({ ...further.parse(), uri: place.uri })
    onClose()
  }
  return (
    <Dialog title={stored ? `Edit upstream ${stored.name} in ${stored.vhost}` : 'New upstream'} onClose={onClose}>
      <Form action={save} submit={stored ? 'Save' : 'Create'} onCancel={onClose}>
        {definition.fields}
        {place.fields}
        {further.field}
      </Form>
    </Dialog>
  )
}

function Upstreams() {
  const upstreams = useRead('/parameters/{component}', { path: { component: UPSTREAM } })
  const [edited, setEdited] = useState<Stored | 'new'>()
  const [removed, setRemoved] = useState<Stored>()
  const actions = (one: Stored) => (
    <div class="actions">
      <Button onClick={() => setEdited(one)}>Edit …<span class="hidden"> upstream {one.name}</span></Button>
      <Button onClick={() => setRemoved(one)}>Delete …<span class="hidden"> upstream {one.name}</span></Button>
    </div>
  )
  return (
    <Section title="Federation upstreams" actions={<Button icon={Plus} onClick={() => setEdited('new')}>New upstream</Button>}>
      <Problem error={upstreams.error} />
      <Table<Stored>
        label="Federation upstreams"
        items={upstreams.value?.map(({ vhost, name, value }) => ({ vhost, name, keys: value as Keys }))}
        keyOf={(one) => one.vhost + '\n' + one.name}
        empty="None. An upstream is the broker or the virtual host from which federation fetches messages."
        columns={[
          { name: 'Name', cell: (one) => <End name={one.name} vhost={one.vhost} /> },
          { name: 'URI', cell: (one) => <code>{uriText(one.keys.uri)}</code> },
          { name: '', cell: actions },
        ]}
      />
      {edited && <UpstreamEditor stored={edited === 'new' ? undefined : edited} onClose={() => setEdited(undefined)} />}
      {removed && (
        <Question title={`Delete upstream ${removed.name}?`} submit="Delete" action={() => deleteBridge(UPSTREAM, removed)} onClose={() => setRemoved(undefined)}>
          Its links end, so its messages no longer arrive here. Its definition cannot be restored.
        </Question>
      )}
    </Section>
  )
}

function Links() {
  const links = useRead('/federation-links', {})
  return (
    <Section title="Federation links">
      <Problem error={links.error} />
      <Table<Link>
        label="Federation links"
        items={links.value}
        keyOf={(one) => one.vhost + '\n' + one.id}
        empty={<>None. A <a href={link('policies')}>policy</a> with the key federation-upstream links its exchanges or queues to that upstream.</>}
        columns={[
          { name: 'Here', cell: (one) => <Name reason={one.error}>{one.type} <End name={one.exchange ?? one.queue} vhost={one.vhost} /></Name> },
          { name: 'Upstream', cell: (one) => one.upstream },
          { name: 'From', wide: true, cell: (one) => <End name={one.upstream_exchange ?? one.upstream_queue} vhost={one.upstream_vhost} uri={one.uri} /> },
          { name: 'Forwarded', number: true, wide: true, cell: (one) => ifKnown(one.forwarded) },
          { name: 'State', cell: (one) => <State state={one.status} /> },
        ]}
      />
    </Section>
  )
}

export const Federation = ({ mayEdit }: { mayEdit: boolean }) => <>{mayEdit && <Upstreams />}<Links /></>
