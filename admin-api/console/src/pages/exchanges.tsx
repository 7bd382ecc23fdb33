import { Plus } from 'lucide-preact'
import { useState } from 'preact/hooks'
import type { Schema } from '../data/api'
import { plural, rate } from '../format'
import { exchangeLink, link, setParameter, useRoute } from '../route'
import { Button, type Column, Empty, PageHeader, PagedTable } from '../ui'
import { NewExchange } from './new-exchange'
import { ExchangeDeletion } from './removals'

type Exchange = Schema<'Exchange'>

const nameOf = (exchange: Exchange) => exchange.name || 'default exchange'

/** Every virtual host has these, so no page offers to delete them. */
export const isBuiltIn = (name: string) => name === '' || name.startsWith('amq.')

export const featuresOf = (one: Exchange) => [!one.durable && 'transient', one.auto_delete && 'auto-delete', one.internal && 'internal'].filter((text) => text !== false)

const COLUMNS: Column<Exchange>[] = [
  { name: 'Name', sort: 'name', cell: (one) => <a href={exchangeLink(one.vhost, one.name)} title={one.name}>{nameOf(one)}<small class="narrow">{one.vhost}</small></a> },
  { name: 'Virtual host', width: '13%', sort: 'vhost', wide: true, cell: (one) => one.vhost },
  { name: 'Type', width: '20%', sort: 'type', wide: true, cell: (one) => [one.type, ...featuresOf(one)].join(', ') },
  { name: 'Policy', width: '13%', wide: true, cell: (one) => one.policy },
  { name: 'In', sort: 'message_stats.publish_in_details.rate', number: true, cell: (one) => rate(one.message_stats?.publish_in_details?.rate ?? 0) },
  { name: 'Routed', sort: 'message_stats.publish_out_details.rate', number: true, wide: true, cell: (one) => rate(one.message_stats?.publish_out_details?.rate ?? 0) },
]

export function Exchanges() {
  const { parameters } = useRoute()
  const filter = parameters.get('filter') ?? ''
  const [found, setFound] = useState<number>()
  const [isCreating, setCreating] = useState(false)
  const [deleted, setDeleted] = useState<Exchange>()
  const actions: Column<Exchange> = {
    name: '',
    width: '104px',
    cell: (one) => !isBuiltIn(one.name) && <Button onClick={() => setDeleted(one)}>Delete …<span class="hidden"> {one.name}</span></Button>,
  }
  return (
    <>
      <PageHeader title="Exchanges" about="Publishers send to an exchange, and its bindings decide which queues get a message.">
        <Button kind="main" icon={Plus} onClick={() => setCreating(true)}>New exchange</Button>
      </PageHeader>
      <div class="bar" role="search">
        <input type="search" aria-label="Filter by name" placeholder="Name (Ctrl+K)" value={filter} onInput={(e) => setParameter('filter', e.currentTarget.value)} />
        <output>{found !== undefined && plural(found, 'exchange')}</output>
      </div>
      <PagedTable<Exchange>
        load={(read, paging) => read('/exchanges', { query: { name: filter, ...paging } })}
        filter={{ filter }}
        columns={[...COLUMNS, actions]}
        keyOf={(one) => link(one.vhost, one.name)}
        nameOf={nameOf}
        label="Exchanges"
        sort={parameters.get('sort') ?? 'name'}
        onSort={(value) => setParameter('sort', value)}
        onCount={setFound}
        empty={<Empty title="No exchanges">Ask an administrator for permissions in a virtual host.</Empty>}
      />
      {isCreating && <NewExchange onClose={() => setCreating(false)} />}
      {deleted && <ExchangeDeletion vhost={deleted.vhost} exchange={deleted.name} onClose={() => setDeleted(undefined)} />}
    </>
  )
}
