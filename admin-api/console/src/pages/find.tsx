import { useEffect, useState } from 'preact/hooks'
import { type Item, type Schema, read } from '../data/api'
import { moment } from '../format'
import { Choice, Form, Problem, Section, Table, Text } from '../ui'
import { link, query, setParameter, useRoute } from '../route'

type Story = Item<'Stories', 'stories'>
type Step = Story['steps'][number]
type Stories = Schema<'Stories'>

const FIELDS: [string, string][] = [['id', 'Message id'], ['correlation-id', 'Correlation id'], ['routing-key', 'Routing key'], ['queue', 'Queue']]

/** How many minutes ago the messages came, at least. */
const AGES: [string, string][] = [['', 'Now'], ['5', '5 minutes ago'], ['30', '30 minutes ago'], ['60', 'An hour ago'], ['360', '6 hours ago'], ['1440', 'A day ago']]

const exactly = (ms: number) => `${moment(ms / 1000)}.${String(ms % 1000).padStart(3, '0')}`

const sentence = (text: string) => text.charAt(0).toUpperCase() + text.slice(1) + '.'

/** The address of a search. */
export const findLink = (by: string, text: string, vhost: string) => link('find') + query({ by, text, vhost })

function titleOf(story: Story, number: number) {
  const ids = [story.message_id, story.correlation_id && `correlation id ${story.correlation_id}`].filter(Boolean).join(', ')
  return `Message ${number}${ids && ': ' + ids}`
}

function Told({ story, title }: { story: Story; title: string }) {
  return (
    <Section title={title}>
      <Table<Step & { key: string }>
        label={title}
        items={story.steps.map((step, at) => ({ ...step, key: String(at) }))}
        keyOf={(one) => one.key}
        empty="No steps."
        columns={[
          { name: 'Time', cell: (one) => exactly(one.time_ms) },
          { name: 'What happened', cell: (one) => <span class="told">{sentence(one.text)}</span> },
          { name: 'Queue', wide: true, cell: (one) => one.queue !== undefined && <a href={link('queues', one.vhost, one.queue)}>{one.queue}</a> },
        ]}
      />
      {story.notes.map((note) => <p key={note} class="quiet told">{sentence(note)}</p>)}
    </Section>
  )
}

/** What has become of messages, by the records of all nodes. */
export function Find() {
  const { parameters } = useRoute()
  const by = parameters.get('by') ?? 'id'
  const text = parameters.get('text') ?? ''
  const vhost = parameters.get('vhost') ?? ''
  const [age, setAge] = useState('')
  const [found, setFound] = useState<Stories>()
  const [error, setError] = useState<Error>()
  const search = async () => {
    setFound(undefined)
    setError(undefined)
    const until = age ? Date.now() - Number(age) * 60_000 : undefined
    setFound(await read('/quorate/v1/messages', { query: { vhost: vhost || undefined, 'until-ms': until, [by]: text } }))
  }
  useEffect(() => {
    if (text) { // a link has brought the search along
      search().catch(setError)
    }
  }, [])
  return (
    <>
      <header><h1>Find a message</h1></header>
      <div class="inline">
        <Form action={search} submit="Find">
          <Choice label="By" value={by} onValue={(value) => setParameter('by', value)} options={FIELDS} />
          <Text label="Value" value={text} onValue={(value) => setParameter('text', value)} required={by !== 'routing-key'} />
          <Text label="Virtual host" value={vhost} onValue={(value) => setParameter('vhost', value)} placeholder="all" />
          <Choice label="The latest before" value={age} onValue={setAge} options={AGES} />
        </Form>
      </div>
      <Problem error={error} />
      {found && (
        <div role="status">
          <p class="quiet">
            {found.stories.length === 0 && 'No record matches. '}
            {found.has_more && 'Earlier messages may match too. '}
            {found.covered_since_ms !== undefined && `The records reach back to ${moment(found.covered_since_ms / 1000)}.`}
          </p>
          {found.gaps.map((gap) => <p key={gap} class="warning">{sentence(gap)}</p>)}
        </div>
      )}
      {found?.stories.map((story, at) => <Told key={at} story={story} title={titleOf(story, at + 1)} />)}
    </>
  )
}
