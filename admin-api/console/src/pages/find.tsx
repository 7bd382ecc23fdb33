import { Search } from 'lucide-preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { type Item, refresh, useLoad } from '../data/api'
import { moment, sentence } from '../format'
import { link, query, useRoute } from '../route'
import { Card, Choice, Empty, Form, Loading, Notice, PageHeader, Problem, Row, Section, Table, Text } from '../ui'

type Story = Item<'Stories', 'stories'>
type Step = Story['steps'][number]

/** A search as the address has it. */
type Asked = Record<'by' | 'text' | 'vhost' | 'age', string>

const FIELDS: [string, string][] = [['id', 'Message id'], ['correlation-id', 'Correlation id'], ['routing-key', 'Routing key'], ['queue', 'Queue']]

/** How many minutes ago the messages came, at least. */
const AGES: [string, string][] = [['', 'Now'], ['5', '5 minutes ago'], ['30', '30 minutes ago'], ['60', 'An hour ago'], ['360', '6 hours ago'], ['1440', 'A day ago']]

const exactly = (ms: number) => `${moment(ms / 1000)}.${String(ms % 1000).padStart(3, '0')}`

/** The address of a search. */
export const findLink = (by: string, text: string, vhost: string) => link('find') + query({ by, text, vhost })

function titleOf(story: Story, number: number) {
  const ids = [story.message_id, story.correlation_id && `correlation id ${story.correlation_id}`].filter(Boolean).join(', ')
  return `Message ${number}${ids && ': ' + ids}`
}

function Told({ story, title }: { story: Story; title: string }) {
  return (
    <Section title={title}>
      <p class="whereabouts told">{story.whereabouts}</p>
      <Table<Step & { key: string }>
        label={title}
        items={story.steps.map((step, at) => ({ ...step, key: String(at) }))}
        keyOf={(one) => one.key}
        empty="No steps."
        columns={[
          { name: 'Time', cell: (one) => <time class="moment">{exactly(one.time_ms)}</time> },
          { name: 'What happened', cell: (one) => <span class="step">{sentence(one.text)}</span> },
          { name: 'Queue', wide: true, cell: (one) => one.queue !== undefined && <a class="place" href={link('queues', one.vhost, one.queue)} title={one.queue}>{one.queue}</a> },
        ]}
      />
      {story.notes.map((note) => <p key={note} class="quiet told">{sentence(note)}</p>)}
    </Section>
  )
}

function SearchForm({ asked }: { asked: Asked }) {
  const [draft, setDraft] = useState(asked)
  const address = link('find') + query(asked)
  useLayoutEffect(() => setDraft(asked), [address])
  const set = (field: keyof Asked) => (value: string) => setDraft((old) => ({ ...old, [field]: value }))
  const search = async () => {
    location.hash = link('find') + query(draft)
    if (link('find') + query(draft) === address) {
      await refresh()
    }
  }
  return (
    <Card>
      <Form action={search} submit="Find">
        <Row>
          <Choice label="By" value={draft.by} onValue={set('by')} options={FIELDS} />
          <Text label="Value" value={draft.text} onValue={set('text')} required={draft.by !== 'routing-key'} />
          <Text label="Virtual host" value={draft.vhost} onValue={set('vhost')} placeholder="all" />
          <Choice label="The latest before" value={draft.age} onValue={set('age')} options={AGES} />
        </Row>
      </Form>
    </Card>
  )
}

function Found({ asked: { by, text, vhost, age } }: { asked: Asked }) {
  const { value: found, error } = useLoad(['stories', by, text, vhost, age], (read) => {
    const until = age ? Date.now() - Number(age) * 60_000 : undefined
    return read('/quorate/v1/messages', { query: { vhost: vhost || undefined, 'until-ms': until, [by]: text } })
  }, { everyMs: by === 'id' && !age && 10_000 }) // Other searches would put newer messages in place of the one that the user reads.
  if (!found) {
    return error ? <Problem error={error} /> : <Loading />
  }
  return (
    <>
      {found.gaps.map((gap) => <Notice key={gap} severity="warning">{sentence(gap)}</Notice>)}
      {found.stories.map((story, at) => <Told key={at} story={story} title={titleOf(story, at + 1)} />)}
      {found.stories.length === 0 && <Empty icon={Search} title="No record matches.">Check the value, or search by the queue that the message was meant for.</Empty>}
      <p class="quiet" role="status">
        {found.has_more && 'Earlier messages may match too. '}
        {found.covered_since_ms !== undefined && `The records reach back to ${moment(found.covered_since_ms / 1000)}.`}
      </p>
    </>
  )
}

/** What has become of messages, by the records of all nodes. The address alone decides what is searched. */
export function Find() {
  const { parameters } = useRoute()
  const asked = { by: parameters.get('by') ?? 'id', text: parameters.get('text') ?? '', vhost: parameters.get('vhost') ?? '', age: parameters.get('age') ?? '' }
  return (
    <>
      <PageHeader title="Find a message" about="See where a message is now, and each step that has brought it there." />
      <SearchForm asked={asked} />
      {asked.text !== '' || asked.by === 'routing-key'
        ? <Found asked={asked} />
        : <Empty icon={Search} title="Which message are you looking for?">Enter its id, its correlation id, its routing key, or a queue that it has come to.</Empty>}
    </>
  )
}
