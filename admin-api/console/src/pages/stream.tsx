import { type Queue, type Schema, useRead } from '../data/api'
import { bytes, count, moment, rate, ifKnown } from '../format'
import { Figure, FigureRow, Problem, Section, Table } from '../ui'

type NamedConsumer = Schema<'NamedConsumer'>

/** The messages from an offset to the end. */
export const lag = ({ first_offset = 0, next_offset }: Queue, offset?: number) =>
  offset === undefined || next_offset === undefined ? '–' : count(Math.max(0, next_offset - Math.max(first_offset, offset)))

/** The figures of a stream, whose messages stay after they were read. */
export function StreamFigures({ stream }: { stream: Queue }) {
  const isKnown = stream.messages !== 0 && stream.next_offset !== undefined
  return (
    <FigureRow>
      <Figure name="Messages" value={ifKnown(stream.messages)} note={isKnown && `since ${moment(stream.first_appended_at! / 1000)}`} />
      <Figure name="Last offset" value={isKnown ? count(stream.next_offset! - 1) : '–'} note={isKnown && `first ${count(stream.first_offset!)}`} />
      <Figure name="In" value={ifKnown(stream.message_stats?.publish_details?.rate, rate)} />
      <Figure name="Consumers" value={ifKnown(stream.consumers)} />
      <Figure name="Size" value={ifKnown(stream.message_bytes, bytes)} />
    </FigureRow>
  )
}

/** The names under which consumers store offsets, those that are furthest behind first. */
export function NamedConsumers({ vhost, name }: { vhost: string; name: string }) {
  const consumers = useRead('/quorate/v1/streams/{vhost}/{queue}/consumers', { path: { vhost, queue: name } })
  const number = (value?: number) => (value === undefined ? '–' : count(value))
  return (
    <Section title="Stored offsets">
      <Problem error={consumers.error} />
      <Table<NamedConsumer>
        label="Stored offsets"
        items={consumers.value && [...consumers.value].sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0))}
        keyOf={(one) => one.name}
        empty="None. A consumer with a name stores how far it has read."
        columns={[
          { name: 'Consumer', cell: (one) => one.name },
          { name: 'Offset', number: true, cell: (one) => number(one.offset) },
          { name: 'Lag', number: true, cell: (one) => number(one.lag) },
          { name: 'Group members', number: true, wide: true, cell: (one) => count(one.members) },
        ]}
      />
    </Section>
  )
}
