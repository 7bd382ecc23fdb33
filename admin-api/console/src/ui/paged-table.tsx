import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type Page, type Read, ApiError, read, useLoad } from '../data/api'
import { count } from '../format'
import { usePlace } from '../route'
import { Problem } from './status'
import { type Column, kind } from './table'

const PAGE = 100

/** The longest page that a node sends. */
const MAX_PAGE = 500

const ROW_PX = 34

/** A longer list cannot be selected in one step. */
const MAX_SELECTED = 1000

/** The parameters that a table adds to the request for its list. */
export interface Paging {
  page: number
  page_size: number
  sort?: string
  sort_reverse?: boolean
}

/** The pages that exist of those from `first` to `last`, which are counted from 0. */
async function readPages<T>(readPage: (page: number) => Promise<Page<T>>, first: number, last: number) {
  const begin = await readPage(first).catch((error: ApiError) => {
    if (error.error !== 'page_out_of_range') {
      throw error
    }
    return readPage(0) // the list has become shorter, and its new length moves the view
  })
  const items = new Map([[begin.page - 1, begin.items]])
  for (let page = first + 1; page <= last && page < begin.page_count; page++) {
    items.set(page, (await readPage(page)).items)
  }
  return { items, filtered: begin.filtered_count, total: begin.total_count }
}

/**
 * A list of any length: only the rows in sight exist, and only their pages are asked for. They are asked for again every few seconds.
 */
export function PagedTable<T>({ load, filter, columns, keyOf, nameOf, label, sort, onSort, selection, onSelection, onCount, empty }: {
  load: (read: Read, paging: Paging) => Promise<Page<T>>
  /** All that `load` depends on. */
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
  onCount?: (filtered: number, total: number) => void
  /** What stands in place of the rows if there are none, and no filter is the reason. */
  empty?: ComponentChildren
}) {
  const [range, setRange] = useState<[number, number]>([0, 40])
  const [selecting, setSelecting] = useState<{ isBusy?: boolean; error?: Error }>({})
  const body = useRef<HTMLTableSectionElement>(null)
  const list = JSON.stringify([label, filter])

  // "Select all" takes several requests, and its result counts only if the list and the selection are still the same
  const lastSelectAll = useRef<object | undefined>(undefined)
  useLayoutEffect(() => {
    lastSelectAll.current = undefined
    setSelecting((old) => (old.isBusy || old.error ? {} : old))
  }, [list, selection])

  // a filter or an order begins at the first row; with another filter, selected rows could be out of sight
  const asked = useRef({ list, sort })
  useLayoutEffect(() => {
    if (asked.current.list !== list || asked.current.sort !== sort) {
      scrollTo(0, 0)
    }
    if (asked.current.list !== list) {
      onSelection?.(new Map())
    }
    asked.current = { list, sort }
  }, [list, sort])

  // a plain effect would still listen when the table is gone
  useLayoutEffect(() => {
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

  const [firstPage, lastPage] = range.map((row) => Math.floor(row / PAGE))
  const order = { sort: sort.replace('-', '') || undefined, sort_reverse: sort.startsWith('-') || undefined }
  const { value: pages, error } = useLoad([list, sort, firstPage, lastPage], async (read) => (
    { list, ...await readPages((page) => load(read, { ...order, page: page + 1, page_size: PAGE }), firstPage, lastPage) }
  ), { subject: label })
  // the rows of the last filter stay on the screen until the new ones arrive
  const isSelectable = pages?.list === list
  const rows = pages?.filtered ?? 0
  usePlace(pages !== undefined)
  useEffect(() => pages && onCount?.(pages.filtered, pages.total), [pages?.filtered, pages?.total])

  const first = Math.min(range[0], Math.max(0, rows - 1))
  const last = Math.min(range[1], rows)
  const selected = (item: T, isOn: boolean) => {
    const changed = new Map(selection)
    if (isOn) {
      changed.set(keyOf(item), item)
    } else {
      changed.delete(keyOf(item))
    }
    onSelection!(changed)
  }
  /** By name: an order by figures could change between two pages. */
  const selectAll = async (isOn: boolean) => {
    const all = new Map<string, T>()
    const own = (lastSelectAll.current = {})
    setSelecting({ isBusy: isOn })
    try {
      for (let page = 1; isOn && page <= Math.ceil(rows / MAX_PAGE); page++) {
        const reply = await load(read, { page, page_size: MAX_PAGE })
        reply.items.forEach((item) => all.set(keyOf(item), item))
      }
      if (lastSelectAll.current === own) {
        onSelection!(all)
      }
    } catch (failure) {
      if (lastSelectAll.current === own) {
        setSelecting({ error: failure as Error })
      }
    }
  }
  return (
    <>
      <Problem error={error ?? selecting.error} />
      <table class="paged" aria-rowcount={rows + 1} aria-label={label}>
        <thead>
          <tr>
            {selection && (
              <th class="check">
                <input type="checkbox" aria-label={`Select all ${label.toLowerCase()}`} title={rows > MAX_SELECTED ? `At most ${count(MAX_SELECTED)}` : undefined} disabled={!isSelectable || rows === 0 || rows > MAX_SELECTED} checked={selecting.isBusy || (rows > 0 && selection.size >= rows)} onChange={(e) => selectAll(e.currentTarget.checked)} />
              </th>
            )}
            {columns.map((column) => {
              const isOn = column.sort !== undefined && sort.replace('-', '') === column.sort
              const isDown = sort.startsWith('-')
              return (
                <th key={column.name} class={kind(column)} style={{ width: column.width }} aria-sort={isOn ? (isDown ? 'descending' : 'ascending') : undefined}>
                  {column.sort === undefined ? column.name || <span class="hidden">Actions</span> : (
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
            const item = pages?.items.get(Math.floor(index / PAGE))?.[index % PAGE]
            return (
              <tr key={item ? keyOf(item) : index} aria-rowindex={index + 2}>
                {selection && (
                  <td class="check">
                    {item && <input type="checkbox" aria-label={`Select ${nameOf(item)}`} disabled={!isSelectable} checked={selection.has(keyOf(item))} onChange={(e) => selected(item, e.currentTarget.checked)} />}
                  </td>
                )}
                {columns.map((column, i) => <td key={column.name} class={kind(column)}>{item ? column.cell(item) : i === 0 && '…'}</td>)}
              </tr>
            )
          })}
          {last < rows && <Gap rows={rows - last} />}
        </tbody>
      </table>
      {pages?.filtered === 0 && (empty && !filter.filter ? empty : <p class="empty">No {label.toLowerCase()}{filter.filter ? ' match the filter' : ''}.</p>)}
    </>
  )
}

/** Stands for rows that are out of sight. A cell that spanned all columns would also give room to the hidden ones. */
const Gap = ({ rows }: { rows: number }) => <tr aria-hidden="true"><td style={{ height: `${rows * ROW_PX}px`, padding: 0, border: 0 }} /></tr>
