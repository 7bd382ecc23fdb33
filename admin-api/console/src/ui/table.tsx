import type { ComponentChildren } from 'preact'
import { count } from '../format'
import { Loading } from './layout'

export interface Column<T> {
  name: string
  /** The field to sort by, in the words of the API. */
  sort?: string
  number?: boolean
  /** Only on wide screens. A list with many columns drops some earlier, to leave room for the name. */
  wide?: Wide
  /** In a long list; in other tables the content decides. */
  width?: string
  cell: (item: T) => ComponentChildren
}

type Wide = boolean | 'wider' | 'widest'

export const kind = (column: { name: string; number?: boolean; wide?: Wide }) => [column.number && 'number', column.wide === true ? 'wide' : column.wide, !column.name && 'end'].filter(Boolean).join(' ')

const MAX_ROWS = 500

/** A short list; of a longer one its first rows. */
export function Table<T>({ items, columns, keyOf, empty, label }: { items?: T[]; columns: Column<T>[]; keyOf: (item: T) => string; empty: ComponentChildren; label: string }) {
  if (!items) {
    return <Loading />
  }
  if (items.length === 0) {
    return <div class="empty">{empty}</div>
  }
  return (
    <>
      <table aria-label={label}>
        <thead><tr>{columns.map((column) => <th key={column.name} class={kind(column)}>{column.name || <span class="hidden">Actions</span>}</th>)}</tr></thead>
        <tbody>{items.slice(0, MAX_ROWS).map((item) => <tr key={keyOf(item)}>{columns.map((column) => <td key={column.name} class={kind(column)}>{column.cell(item)}</td>)}</tr>)}</tbody>
      </table>
      {items.length > MAX_ROWS && <p class="quiet">The first {MAX_ROWS} of {count(items.length)} are shown.</p>}
    </>
  )
}
