import type { Queue } from '../data/api'
import { count, duration } from '../format'
import { Section, Table } from '../ui'

/** How long the acked messages were in a queue. */
export function TimeInQueue({ buckets = [] }: { buckets: Queue['time_in_queue'] }) {
  const all = buckets.reduce((sum, one) => sum + one.messages, 0)
  const used = buckets.flatMap((one, i) => (one.messages > 0 ? [i] : []))
  const bound = (seconds: number) => (seconds < 10 ? `${seconds} s` : duration(seconds))
  return all === 0 ? null : (
    <Section title="Time in the queue">
      <Table
        label="Time in the queue"
        items={buckets.slice(used[0], used.at(-1)! + 1)}
        keyOf={(one) => String(one.max_seconds)}
        empty=""
        columns={[
          { name: 'Until the ack', cell: (one) => (one.max_seconds ? `up to ${bound(one.max_seconds)}` : 'longer') },
          { name: 'Messages', number: true, cell: (one) => count(one.messages) },
          { name: 'Share', cell: (one) => <span class="share" role="img" aria-label={`${Math.round((100 * one.messages) / all)} %`}><span style={{ width: `${(100 * one.messages) / all}%` }} /></span> },
        ]}
      />
      <p class="quiet">Since the queue has its present leader.</p>
    </Section>
  )
}
