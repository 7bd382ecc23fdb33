import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { ApiError, type Page, TYPING_MS, get, query, repeat, useGetShown } from '../data/api'
import { count } from '../format'
import { Problem } from './layout'
import { type Column, kind } from './table'

const PAGE = 100

/** The longest page that a node sends. */
const MAX_PAGE = 500

const ROW_PX = 34

/** A longer list cannot be selected in one step. */
const MAX_SELECTED = 1000

/**
 * A list of any length: only the rows in sight exist, and only their pages are asked for. They are asked for again every few seconds.
 */
export function PagedTable<T>({ address, filter, columns, keyOf, nameOf, label, sort, onSort, selection, onSelection, version = 0, onCount }: {
  address: string
  filter: Record<string, string>
  columns: Column<T>[]
  keyOf: (item: T) => string
  /** For a person. */
  nameOf: (item: T) => string
  label: string
  /** A field, with '-' in front of it for the highest first. */
  sort: string
  onSort: (sort: string) => void
  selection?: Map<string, T>
  onSelection?: (selection: Map<string, T>) => void
  /** A new number asks for everything again. */
  version?: number
  onCount?: (filtered: number, total: number) => void
}) {
  const [pages, setPages] = useState<{ request: string; items: Map<number, T[]>; count?: number; error?: ApiError }>({ request: '', items: new Map() })
  const [range, setRange] = useState<[number, number]>([0, 40])
  const [isSelecting, setSelecting] = useState(false)
  const body = useRef<HTMLTableSectionElement>(null)
  const list = address + query(filter)
  const request = address + query({ ...filter, sort: sort.replace('-', ''), sort_reverse: sort.startsWith('-') || undefined })

  // a filter or an order begins at the first row; with another filter, selected rows could be out of sight
  const asked = useRef({ list, request })
  useLayoutEffect(() => {
    if (asked.current.request !== request) {
      scrollTo(0, 0)
    }
    if (asked.current.list !== list) {
      onSelection?.(new Map())
    }
    asked.current = { list, request }
  }, [request])

  useEffect(() => {
    const look = () => {
      const top = body.current!.getBoundingClientRect().top
      const first = Math.max(0, Math.floor(-top / ROW_PX) - 5)
      const last = first + Math.ceil(innerHeight / ROW_PX) + 10
      setRange((old) => (old[0] === first && old[1] === last ? old : [first, last]))
    }
    look()
    addEventListener('scroll', look, { passive: true })
    addEventListener('resize', look)
    return () => {
      removeEventListener('scroll', look)
      removeEventListener('resize', look)
    }
  }, [])

  const getShown = useGetShown(request)
  const firstPage = Math.floor(range[0] / PAGE)
  const lastPage = Math.floor(Math.min(range[1], Math.max(0, (pages.count ?? 1) - 1)) / PAGE)
  useEffect(() => {
    const read = async (isOver: () => boolean) => {
      for (let page = firstPage; page <= lastPage && !isOver(); page++) {
        try {
          const reply = await getShown<Page<T>>(`${request}&page=${page + 1}&page_size=${PAGE}`, isOver)
          if (isOver()) {
            return
          }
          onCount?.(reply.filtered_count, reply.total_count)
          setPages((old) => ({ request, count: reply.filtered_count, items: new Map(old.request === request ? old.items : []).set(page, reply.items) }))
        } catch (error) {
          const failure = error as ApiError
          // the list has become shorter
          const isShorter = failure.error === 'page_out_of_range'
          isOver() || setPages((old) => ({ ...old, request, ...(isShorter ? { count: page * PAGE } : { error: failure }) }))
        }
      }
    }
    const isTyping = pages.request !== request && pages.request !== ''
    return repeat(read, 5000, isTyping ? TYPING_MS : 0).end
  }, [request, firstPage, lastPage, version])

  const rows = pages.count ?? 0
  const first = Math.min(range[0], Math.max(0, rows - 1))
  const last = Math.min(range[1], rows)
  const selected = (item: T, isOn: boolean) => {
    const changed = new Map(selection)
    isOn ? changed.set(keyOf(item), item) : changed.delete(keyOf(item))
    onSelection!(changed)
  }
  /** By name: an order by figures could change between two pages. */
  const selectAll = async (isOn: boolean) => {
    const all = new Map<string, T>()
    setSelecting(isOn)
    try {
      for (let page = 1; isOn && page <= Math.ceil(rows / MAX_PAGE); page++) {
        const reply = await get<Page<T>>(address + query({ ...filter, page, page_size: MAX_PAGE }))
        reply.items.forEach((item) => all.set(keyOf(item), item))
      }
      onSelection!(all)
    } catch (error) {
      setPages((old) => ({ ...old, error: error as ApiError }))
    }
    setSelecting(false)
  }
  return (
    <>
      <Problem error={pages.error} />
      <table class="paged" aria-rowcount={rows + 1} aria-label={label}>
        <thead>
          <tr>
            {selection && (
              <th class="check">
                <input type="checkbox" aria-label={`Select all ${label.toLowerCase()}`} title={rows > MAX_SELECTED ? `At most ${count(MAX_SELECTED)}` : undefined} disabled={rows === 0 || rows > MAX_SELECTED} checked={isSelecting || (rows > 0 && selection.size >= rows)} onChange={(e) => selectAll(e.currentTarget.checked)} />
              </th>
            )}
            {columns.map((column) => {
              const isOn = column.sort !== undefined && sort.replace('-', '') === column.sort
              const isDown = sort.startsWith('-')
              return (
                <th key={column.name} class={kind(column)} style={{ width: column.width }} aria-sort={isOn ? (isDown ? 'descending' : 'ascending') : undefined}>
                  {column.sort === undefined ? column.name : (
                    <button type="button" onClick={() => onSort((isOn ? !isDown : column.number) ? '-' + column.sort : column.sort!)}>
                      {column.name}
                    </button>
                  )}
                </th>
              )
            })}
          </tr>
        </thead>
        <tbody ref={body}>
          {first > 0 && <Gap rows={first} />}
          {Array.from({ length: Math.max(0, last - first) }, (_, i) => first + i).map((index) => {
            const item = pages.items.get(Math.floor(index / PAGE))?.[index % PAGE]
            return (
              <tr key={item ? keyOf(item) : index} aria-rowindex={index + 2}>
                {selection && (
                  <td class="check">
                    {item && <input type="checkbox" aria-label={`Select ${nameOf(item)}`} checked={selection.has(keyOf(item))} onChange={(e) => selected(item, e.currentTarget.checked)} />}
                  </td>
                )}
                {columns.map((column, i) => <td key={column.name} class={kind(column)}>{item ? column.cell(item) : i === 0 && '…'}</td>)}
              </tr>
            )
          })}
          {last < rows && <Gap rows={rows - last} />}
        </tbody>
      </table>
      {pages.count === 0 && <p class="empty">No {label.toLowerCase()}{filter.filter ? ' match the filter' : ''}.</p>}
    </>
  )
}

/** Stands for rows that are out of sight. A cell that spanned all columns would also give room to the hidden ones. */
const Gap = ({ rows }: { rows: number }) => <tr aria-hidden="true"><td style={{ height: `${rows * ROW_PX}px`, padding: 0, border: 0 }} /></tr>
