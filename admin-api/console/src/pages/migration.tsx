import { count, ifKnown, moment, nameOf } from '../format'
import { type Item, type Schema, useRead } from '../data/api'
import { Figure, FigureRow, Notice, Problem, Section, Table } from '../ui'
import { link } from '../route'

type Side = Schema<'Migration'>['rabbitmq']
type MovingQueue = Item<'Migration', 'queues'>
type Tally = Item<'Migration', 'account'>

const DIRECTIONS: Record<string, string> = { pull: 'to here', push: 'to RabbitMQ', rest: 'stay' }

const PHASES: Record<string, string> = {
  running: 'Clients can move in any order. When RabbitMQ has none, run quorate migrate finish.',
  finishing: 'The last messages come over.',
  aborting: 'The messages go back to RabbitMQ.',
  finished: 'The migration is finished.',
  aborted: 'The migration is aborted.',
}

const both = (side: Side) => `${ifKnown(side.messages)} / ${ifKnown(side.consumers)}`

/** What is still at RabbitMQ, and what is here. Shows nothing without a migration. */
export function Migration() {
  const { value, error } = useRead('/migration', {})
  if (!value) {
    return error?.status === 404 ? null : <Problem error={error} />
  }
  const left = (name: string, key: keyof Side) => <Figure name={`${name} at RabbitMQ`} value={ifKnown(value.rabbitmq[key])} note={`${ifKnown(value.quorate[key])} here`} />
  return (
    <Section title="Migration">
      <Notice severity="info">
        From {value.source}, since {moment(value.started_at / 1000)}. {PHASES[value.phase] ?? value.phase}
      </Notice>
      {value.problems.map((one) => <Notice key={one} severity="degraded">{one}</Notice>)}
      {value.quorate.connections !== undefined && (
        <FigureRow>
          {left('Connections', 'connections')}
          {left('Consumers', 'consumers')}
          {left('Messages', 'messages')}
        </FigureRow>
      )}
      {value.clients.length > 0 && <p class="quiet">Still at RabbitMQ: {value.clients.join(', ')}</p>}
      <Table<MovingQueue>
        label="Queues of the migration"
        items={value.queues}
        keyOf={(one) => one.vhost + '\n' + one.name}
        empty="No queues."
        columns={[
          { name: 'Queue', cell: (one) => <><a href={link('queues', one.vhost, one.name)}>{nameOf(one)}</a>{one.problem && <small class="reason">{one.problem}</small>}</> },
          { name: 'Messages go', cell: (one) => DIRECTIONS[one.direction] ?? one.direction },
          { name: 'Moved', number: true, cell: (one) => ifKnown(one.moved) },
          { name: 'Messages / consumers at RabbitMQ', number: true, wide: true, cell: (one) => both(one.rabbitmq) },
          { name: 'Here', number: true, wide: true, cell: (one) => both(one.quorate) },
        ]}
      />
      {value.account.length > 0 && (
        <Table<Tally>
          label="Account of the migration"
          items={value.account}
          keyOf={(one) => one.vhost + '\n' + one.name}
          empty="Nothing has crossed."
          columns={[
            { name: 'Account of', cell: (one) => (one.name ? nameOf(one) : 'Other queues') },
            { name: 'Taken', number: true, wide: true, cell: (one) => count(one.taken) },
            { name: 'Stored', number: true, cell: (one) => count(one.stored) },
            { name: 'Returned', number: true, wide: true, cell: (one) => count(one.returned) },
            { name: 'Left', number: true, cell: (one) => count(one.left) },
            { name: 'Dropped', number: true, cell: (one) => count(one.dropped) },
          ]}
        />
      )}
    </Section>
  )
}
