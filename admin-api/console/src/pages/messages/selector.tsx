import { link, query, setParameter, useRoute } from '../../route'

/** Chooses messages by what they carry, for the list and for a repair of all that it lists. */
export interface Selector {
  header?: string
  header_value?: string
  routing_key?: string
  source?: string
}

const KINDS = { '': 'Any message', header: 'With the header', routing_key: 'With the routing key', source: 'Dead letters of the queue' }

/** The address holds the selector, so that other pages can lead to it. It is missing until it has the name that it needs. */
export function useSelector(): Selector | undefined {
  const { parameters } = useRoute()
  const name = parameters.get('name') ?? ''
  const value = parameters.get('value') ?? ''
  switch (parameters.get('by')) {
    case 'header':
      return name ? { header: name, header_value: value } : undefined
    case 'routing_key':
      return { routing_key: value }
    case 'source':
      return value ? { source: value } : undefined
    default:
      return undefined
  }
}

/** The messages of a queue that have a header or a routing key. */
export const messagesLink = (vhost: string, queue: string, { header, header_value, routing_key }: Selector) =>
  link('queues', vhost, queue, 'messages') + query({ by: header ? 'header' : 'routing_key', name: header, value: header_value ?? routing_key })

/** Such as "with the header customer = acme". */
export const Condition = ({ selector: { header, header_value, routing_key, source } }: { selector: Selector }) =>
  header ? <>with the header <bdi>{header}</bdi> = “<bdi>{header_value}</bdi>”</> : source ? <>that have come from <bdi>{source}</bdi> as dead letters</> : <>with the routing key “<bdi>{routing_key}</bdi>”</>

export function SelectorFields() {
  const { parameters } = useRoute()
  const by = parameters.get('by') ?? ''
  const field = (parameter: string, label: string) => <input type="text" aria-label={label} placeholder={label} value={parameters.get(parameter) ?? ''} onInput={(e) => setParameter(parameter, e.currentTarget.value)} />
  return (
    <>
      <select aria-label="Choose messages" value={by} onChange={(e) => setParameter('by', e.currentTarget.value)}>
        {Object.entries(KINDS).map(([kind, title]) => <option key={kind} value={kind}>{title}</option>)}
      </select>
      {by === 'header' && field('name', 'Name of the header')}
      {by && field('value', by === 'header' ? 'Value of the header' : by === 'source' ? 'Name of the queue' : 'Routing key')}
    </>
  )
}
