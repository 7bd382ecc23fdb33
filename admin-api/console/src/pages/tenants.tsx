import { useState } from 'preact/hooks'
import { ApiError, type Item, useRead } from '../data/api'
import { count, duration, plural } from '../format'
import { Problem, Section, Table } from '../ui'
import { messagesLink } from './messages/selector'

type Tenant = Item<'ListTenantsResponse', 'tenants'>

const capsOf = ({ held_by, full }: Tenant) => [held_by, full && 'tenant-max-length'].filter(Boolean)

function Name({ vhost, queue, tenant: { name, without_key, selector } }: { vhost: string; queue: string; tenant: Tenant }) {
  const text = name ? <bdi>{name}</bdi> : <i>{name === '' ? 'empty name' : without_key ? 'without key' : 'name unknown'}</i>
  return selector ? <a href={messagesLink(vhost, queue, selector)}>{text}</a> : text
}

/** The largest tenants of a queue with fair turns. A name leads to the tenant's messages. */
export function Tenants({ vhost, queue }: { vhost: string; queue: string }) {
  const [isRefused, setRefused] = useState(false)
  const { value, error } = useRead('/quorate/v1/queues/{vhost}/{queue}/tenants', isRefused ? null : { path: { vhost, queue } })
  if (!isRefused && error instanceof ApiError && error.error === 'not_authorised') {
    setRefused(true)
  }
  // tenants without a name differ only in their place
  const tenants = value?.tenants.map((one, place) => ({ ...one, key: one.selector ? `=${one.name}` : String(place) }))
  const others = value ? value.count - value.tenants.length : 0
  return (
    <Section title="Tenants">
      {isRefused ? <p class="quiet">The names of tenants are content of messages, so they need the permission to read the queue.</p> : <Problem error={error} />}
      {!isRefused && !error && (
        <Table<Tenant & { key: string }>
          label="Tenants"
          items={tenants}
          keyOf={(one) => one.key}
          empty="No tenant has ready or unacknowledged messages."
          columns={[
            { name: 'Tenant', cell: (one) => <><Name vhost={vhost} queue={queue} tenant={one} /><small class="narrow">{capsOf(one).join(', ')}</small></> },
            { name: 'Ready', number: true, cell: (one) => count(one.ready) },
            { name: 'Unacked', number: true, cell: (one) => count(one.unacked) },
            { name: 'Oldest', number: true, cell: (one) => duration(one.oldest_ms / 1000) },
            { name: 'Held by', wide: true, cell: (one) => capsOf(one).join(', ') },
          ]}
        />
      )}
      {others > 0 && <p class="quiet">And {plural(others, 'more tenant')}.</p>}
    </Section>
  )
}
