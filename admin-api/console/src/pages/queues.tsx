import { Layers, Plus } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { type Parts, type Queue, type Read, read, useVhosts } from '../data/api'
import { count, duration, nameOf, plural, rate, ifKnown } from '../format'
import { Badge, Button, type Column, Empty, Form, PageHeader, PagedTable, SeverityIcon, Spark, rows, toneOf, trend } from '../ui'
import { link, query, setParameter, useRoute } from '../route'
import { NewQueue, declareQueue } from './new-queue'
import { QueueRemoval } from './removals'

const SHOWN = 'name,vhost,type,policy,operator_policy,problem,problem_severity,consumers,messages,messages_details,messages_ready,messages_ready_details,messages_unacknowledged,message_stats,state,oldest_message_seconds'

/** The last five minutes of each queue. */
const HISTORY = { lengths_age: 300, lengths_incr: 30 }

/** One for each kind of condition; a click adds it to the filter. */
const EXAMPLES = ['ready>1000', 'consumers=0', 'unacked>0', 'in>100', 'oldest>60', 'state:paused', 'type:quorum', 'type:stream', 'problem:yes']

/** Whether a filter looks like the name of a new queue, and neither like a condition nor like a pattern. */
const isName = (filter: string) => /^[\p{L}\p{N}][\p{L}\p{N}_./-]*$/u.test(filter)

const withCondition = (filter: string, condition: string) => (filter.split(/\s+/).includes(condition) ? filter : `${filter} ${condition}`.trim())

const keyOf = (queue: Queue) => link(queue.vhost, queue.name)

/** Of one virtual host, or of all. */
const readPage = (read: Read, vhost: string, query: Parts<'/queues'>['query'] & { page: number }) => (vhost ? read('/queues/{vhost}', { path: { vhost }, query }) : read('/queues', { query }))

/** Opens the queue that a filter means, or else the list of all that match. */
async function openQueue(filter: string, vhost = '') {
  const list = link('queues') + query({ filter, vhost })
  try {
    const page = await readPage(read, vhost, { filter, page: 1, page_size: 100, columns: 'name,vhost' })
    const named = page.items.filter((queue) => queue.name === filter)
    const [one, ...others] = named.length > 0 ? named : page.items
    location.hash = one && others.length === 0 ? link('queues', one.vhost, one.name) : list
  } catch {
    location.hash = list // which says what is wrong
  }
}

/** The field with which a person goes to a queue from elsewhere. */
export function FindQueue() {
  const [text, setText] = useState('')
  const find = (event: Event) => {
    event.preventDefault()
    openQueue(text.trim())
  }
  return (
    <form class="find" role="search" onSubmit={find}>
      <input type="search" aria-label="Find a queue" placeholder="Find a queue (Ctrl+K)" value={text} onInput={(e) => setText(e.currentTarget.value)} />
    </form>
  )
}

function ProblemOf({ queue: { problem, problem_severity, state } }: { queue: Queue }) {
  if (!problem) {
    return state === 'running' ? null : <Badge severity="warning">{state === 'down' ? 'no leader' : state}</Badge>
  }
  const severity = toneOf(problem_severity)
  return <span class="marked" data-severity={severity} title={problem}><SeverityIcon severity={severity} /><span><span class="hidden">{severity}: </span>{problem}</span></span>
}

function Trend({ queue }: { queue: Queue }) {
  const words = queue.type === 'stream' ? '' : trend(queue.messages_ready, queue.messages_ready_details?.rate)
  return <span title={words}><Spark values={rows([queue.messages_details]).map((row) => row[1])} /><span class="hidden">{words}</span></span>
}

/** A list of problems leaves their texts the room of the rates. */
function columnsOf(hasVhosts: boolean, isOfProblems: boolean) {
  const columns: (Column<Queue> | false)[] = [
    { name: 'Name', sort: 'name', width: isOfProblems ? '22%' : undefined, cell: (queue) => <a href={link('queues', queue.vhost, queue.name)} title={queue.name}>{queue.name}{hasVhosts && <small class="narrow">{queue.vhost}</small>}</a> },
    { name: 'Problem', sort: 'problem', cell: (queue) => <ProblemOf queue={queue} /> },
    hasVhosts && { name: 'Virtual host', width: '92px', wide: true, cell: (queue) => queue.vhost },
    !isOfProblems && { name: 'Type', width: '68px', sort: 'type', wide: 'wider', cell: (queue) => queue.type },
    !isOfProblems && { name: 'Policy', width: '84px', sort: 'policy', wide: 'widest', cell: (queue) => [queue.policy, queue.operator_policy].filter(Boolean).join(', ') },
    { name: 'Ready', sort: 'messages_ready', number: true, cell: (queue) => ifKnown(queue.messages_ready) },
    { name: 'Unacked', sort: 'messages_unacknowledged', number: true, wide: true, cell: (queue) => ifKnown(queue.messages_unacknowledged) },
    { name: 'Oldest', width: '68px', sort: 'oldest_message_seconds', number: true, wide: 'widest', cell: (queue) => (queue.oldest_message_seconds === undefined ? '–' : duration(queue.oldest_message_seconds)) },
    !isOfProblems && { name: 'In', width: '76px', sort: 'message_stats.publish_details.rate', number: true, wide: 'wider', cell: (queue) => ifKnown(queue.message_stats?.publish_details?.rate, rate) },
    !isOfProblems && { name: 'Out', width: '76px', sort: 'message_stats.deliver_get_details.rate', number: true, wide: 'wider', cell: (queue) => ifKnown(queue.message_stats?.deliver_get_details?.rate, rate) },
    { name: 'Consumers', width: '100px', sort: 'consumers', number: true, wide: 'wider', cell: (queue) => ifKnown(queue.consumers) },
    { name: 'Trend', width: '92px', sort: 'messages_details.rate', wide: 'widest', cell: (queue) => <Trend queue={queue} /> },
  ]
  return columns.filter((one) => one !== false)
}

export function Queues() {
  const { parameters } = useRoute()
  const filter = { text: parameters.get('filter') ?? '', vhost: parameters.get('vhost') ?? '' }
  const sort = parameters.get('sort') ?? ''
  const vhosts = useVhosts()
  const newVhost = filter.vhost || vhosts[0] || '/'
  const [selection, setSelection] = useState(new Map<string, Queue>())
  const [counts, setCounts] = useState<[number, number]>()
  const [dialog, setDialog] = useState<'purge' | 'delete' | 'new'>()
  const close = (isDone: boolean) => {
    setDialog(undefined)
    if (isDone) {
      setSelection(new Map())
    }
  }
  return (
    <>
      <PageHeader title="Queues" about="Queues and streams keep messages for their consumers.">
        <Button kind="main" icon={Plus} onClick={() => setDialog('new')}>New queue</Button>
      </PageHeader>
      <form class="bar" role="search" onSubmit={(event) => { event.preventDefault(); openQueue(filter.text, filter.vhost) }}>
        <input type="search" aria-label="Filter" aria-describedby="filter-help" placeholder="Name or condition" value={filter.text} onInput={(e) => setParameter('filter', e.currentTarget.value)} />
        {vhosts.length > 1 && (
          <select aria-label="Virtual host" value={filter.vhost} onChange={(e) => setParameter('vhost', e.currentTarget.value)}>
            <option value="">All virtual hosts</option>
            {vhosts.map((name) => <option key={name} value={name}>{name}</option>)}
          </select>
        )}
        <output>{counts && (counts[0] === counts[1] ? plural(counts[1], 'queue') : `${count(counts[0])} of ${plural(counts[1], 'queue')}`)}</output>
      </form>
      <p id="filter-help" class="quiet">
        Conditions: {EXAMPLES.map((one) => (
          <Button key={one} kind="link" onClick={() => setParameter('filter', withCondition(filter.text, one))}>{one}</Button>
        ))}
      </p>
      {selection.size > 0 && (
        <div class="bar selected" role="group" aria-label="Selected queues">
          <strong>{count(selection.size)} selected</strong>
          <Button onClick={() => setDialog('purge')}>Purge …</Button>
          <Button onClick={() => setDialog('delete')}>Delete …</Button>
          <Button onClick={() => setSelection(new Map())}>Select none</Button>
        </div>
      )}
      <PagedTable<Queue>
        load={(read, paging) => readPage(read, filter.vhost, { filter: filter.text, columns: SHOWN, ...HISTORY, ...paging })}
        filter={{ filter: filter.text, vhost: filter.vhost }}
        columns={columnsOf(vhosts.length > 1, /\bproblem:(?!no\b)/.test(filter.text))}
        keyOf={keyOf}
        nameOf={nameOf}
        label="Queues"
        empty={<Empty icon={Layers} title="No queues yet">Make one with New queue, or let an application declare its own.</Empty>}
        sort={sort}
        onSort={(value) => setParameter('sort', value)}
        selection={selection}
        onSelection={setSelection}
        onCount={(filtered, total) => setCounts((old) => (old?.[0] === filtered && old[1] === total ? old : [filtered, total]))}
      />
      {counts?.[0] === 0 && isName(filter.text) && (
        <Form action={() => declareQueue(newVhost, filter.text)} submit={`Declare queue ${filter.text}`} />
      )}
      {(dialog === 'purge' || dialog === 'delete') && <QueueRemoval kind={dialog} queues={[...selection.values()]} onClose={close} />}
      {dialog === 'new' && <NewQueue inVhost={newVhost} suggested={isName(filter.text) ? filter.text : ''} onClose={() => close(false)} />}
    </>
  )
}
