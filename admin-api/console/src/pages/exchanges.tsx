import { useState } from 'preact/hooks'
import type { Schema } from '../data/api'
import { plural, rate } from '../format'
import { type Column, PagedTable } from '../ui'
import { exchangeLink, link, setParameter, useRoute } from '../route'

type Exchange = Schema<'Exchange'>

const nameOf = (exchange: Exchange) => exchange.name || 'default exchange'

const COLUMNS: Column<Exchange>[] = [
  { name: 'Name', sort: 'name', cell: (one) => <a href={exchangeLink(one.vhost, one.name)} title={one.name}>{nameOf(one)}<small class="narrow">{one.vhost}</small></a> },
  { name: 'Virtual host', width: '18%', sort: 'vhost', wide: true, cell: (one) => one.vhost },
  { name: 'Type', width: '18%', sort: 'type', wide: true, cell: (one) => one.type },
  { name: 'In', sort: 'message_stats.publish_in_details.rate', number: true, cell: (one) => rate(one.message_stats?.publish_in_details?.rate ?? 0) },
  { name: 'Routed', sort: 'message_stats.publish_out_details.rate', number: true, cell: (one) => rate(one.message_stats?.publish_out_details?.rate ?? 0) },
]

export function Exchanges() {
  const { parameters } = useRoute()
  const filter = parameters.get('filter') ?? ''
  const [found, setFound] = useState<number>()
  return (
    <>
      <header><h1>Exchanges</h1></header>
      <div class="bar" role="search">
        <input type="search" aria-label="Filter by name" placeholder="Name (Ctrl+K)" value={filter} onInput={(e) => setParameter('filter', e.currentTarget.value)} />
        <output>{found !== undefined && plural(found, 'exchange')}</output>
      </div>
      <PagedTable<Exchange>
        load={(read, paging) => read('/exchanges', { query: { name: filter, ...paging } })}
        filter={{ filter }}
        columns={COLUMNS}
        keyOf={(one) => link(one.vhost, one.name)}
        nameOf={nameOf}
        label="Exchanges"
        sort={parameters.get('sort') ?? 'name'}
        onSort={(value) => setParameter('sort', value)}
        onCount={setFound}
      />
    </>
  )
}
