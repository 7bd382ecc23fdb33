import { Plus } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Schema, change, create, read, withEdits } from '../data/api'
import { Button, Choice, Dialog, Form, Question, Row, Section, Table, Text } from '../ui'

type Topic = Schema<'TopicPermissions'>

const ROUTE = '/topic-permissions/{vhost}/{user}'

const nameOf = ({ user, exchange, vhost }: Topic) => `${user} for ${exchange} in ${vhost}`

async function readAgain({ vhost, user, exchange }: Topic) {
  const current = (await read('/users/{user}/topic-permissions', { path: { user } })).find((one) => one.vhost === vhost && one.exchange === exchange)
  if (!current) {
    throw new Error('Someone else has deleted this topic permission meanwhile, so nothing is saved.')
  }
  return current
}

/** Without `stored` it creates one. */
function TopicEditor({ stored, vhosts, onClose }: { stored?: Topic; vhosts: string[]; onClose: () => void }) {
  const [topic, setTopic] = useState(stored ?? { user: '', vhost: vhosts[0], exchange: 'amq.topic', write: '.*', read: '.*' })
  const field = (key: keyof Topic) => ({ value: topic[key], onValue: (value: string) => setTopic({ ...topic, [key]: value }) })
  const save = async () => {
    const { user, vhost, ...body } = stored ? withEdits(await readAgain(stored), stored, topic) : topic
    const parts = { path: { vhost, user }, body }
    await (stored ? change('put', ROUTE, parts) : create(ROUTE, parts))
    onClose()
  }
  return (
    <Dialog title={stored ? `Edit the topic permission of ${nameOf(stored)}` : 'New topic permission'} onClose={onClose}>
      <Form action={save} submit={stored ? 'Save' : 'Create'} onCancel={onClose}>
        {!stored && (
          <>
            <Row>
              <Text label="User" {...field('user')} required />
              <Choice label="Virtual host" {...field('vhost')} options={vhosts} />
            </Row>
            <Text label="Topic exchange" {...field('exchange')} required />
          </>
        )}
        <p class="quiet">Regular expressions: .* permits all routing keys, and ^$ permits none. {'{username}'} stands for the name of the user.</p>
        <Text label="Write" {...field('write')} hint="Routing keys to publish with." />
        <Text label="Read" {...field('read')} hint="Routing keys to bind with." />
      </Form>
    </Dialog>
  )
}

export function TopicPermissions({ topics, vhosts }: { topics?: Topic[]; vhosts: string[] }) {
  const [edited, setEdited] = useState<Topic | 'new'>()
  const [removed, setRemoved] = useState<Topic>()
  const actions = (one: Topic) => (
    <div class="actions">
      <Button onClick={() => setEdited(one)}>Edit …<span class="hidden"> {nameOf(one)}</span></Button>
      <Button onClick={() => setRemoved(one)}>Delete …<span class="hidden"> {nameOf(one)}</span></Button>
    </div>
  )
  const remove = ({ vhost, user, exchange }: Topic) => change('delete', `${ROUTE}/{exchange}`, { path: { vhost, user, exchange } })
  return (
    <Section
      title="Topic permissions"
      about="They limit the routing keys that a user may use at a topic exchange."
      actions={<Button icon={Plus} disabled={vhosts.length === 0} onClick={() => setEdited('new')}>New topic permission</Button>}
    >
      <Table<Topic>
        label="Topic permissions"
        items={topics}
        keyOf={(one) => JSON.stringify([one.user, one.vhost, one.exchange])}
        empty="None. A user who may use an exchange may use all of its routing keys."
        columns={[
          { name: 'User', cell: (one) => <><bdi>{one.user}</bdi><small class="reason"><bdi>{one.exchange}</bdi> in <bdi>{one.vhost}</bdi></small></> },
          { name: 'Routing keys', cell: (one) => <><div>write <code>{one.write || '–'}</code></div> <div>read <code>{one.read || '–'}</code></div></> },
          { name: '', cell: actions },
        ]}
      />
      {edited && <TopicEditor stored={edited === 'new' ? undefined : edited} vhosts={vhosts} onClose={() => setEdited(undefined)} />}
      {removed && (
        <Question title={`Delete the topic permission of ${nameOf(removed)}?`} submit="Delete" action={() => remove(removed)} onClose={() => setRemoved(undefined)}>
          This gives the user <strong>more rights</strong>: its routing keys at this exchange are no longer limited.
        </Question>
      )}
    </Section>
  )
}
