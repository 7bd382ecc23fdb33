import type { ComponentChildren } from 'preact'
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { ApiError, type Page, type Rate, TYPING_MS, get, query, repeat, useGetShown } from './api'
import { count, duration, rate } from './format'

export const Problem = ({ error }: { error?: Error }) => (error ? <p class="problem" role="alert">{error.message}</p> : null)

export function Figure({ name, value, note }: { name: string; value: ComponentChildren; note?: ComponentChildren }) {
  return (
    <div class="figure">
      <dt>{name}</dt>
      <dd>{value}{note && <small>{note}</small>}</dd>
    </div>
  )
}

export function Section({ title, children, actions }: { title: string; children: ComponentChildren; actions?: ComponentChildren }) {
  const id = useId()
  return (
    <section aria-labelledby={id}>
      <header>
        <h2 id={id}>{title}</h2>
        {actions}
      </header>
      {children}
    </section>
  )
}

/** For what cannot be made narrower. The keyboard can scroll it too. */
export const Scrolling = ({ label, children }: { label: string; children: ComponentChildren }) => (
  <div class="scrolling" role="group" aria-label={label} tabIndex={0}>{children}</div>
)

/** Rates are means of 5 s, so a message more or less makes 0.2/s. */
const MIN_TREND = 0.5

/** What "messages" means for a person who waits: "grows 12/s", "empty in 3 min". */
export function trend(messages?: number, perSecond?: number) {
  if (!messages || perSecond === undefined || Math.abs(perSecond) < MIN_TREND) {
    return ''
  }
  return perSecond > 0 ? `grows ${rate(perSecond)}` : `empty in ${duration(messages / -perSecond)}`
}

// ---- forms

function Field({ label, hint, children }: { label: string; hint?: ComponentChildren; children: (id: string) => ComponentChildren }) {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children(id)}
      {hint && <small>{hint}</small>}
    </div>
  )
}

interface Input {
  label: string
  value: string
  onValue: (value: string) => void
  hint?: ComponentChildren
  type?: 'text' | 'password' | 'number'
  placeholder?: string
  autocomplete?: string
  pattern?: string
  title?: string
  required?: boolean
  autofocus?: boolean
}

export const Text = ({ label, value, onValue, hint, type = 'text', ...rest }: Input) => (
  <Field label={label} hint={hint}>
    {(id) => <input id={id} type={type as 'text'} value={value} onInput={(e) => onValue(e.currentTarget.value)} autocomplete="off" spellcheck={false} {...rest} />}
  </Field>
)

export const Lines = ({ label, value, onValue, rows, hint, required }: { label: string; value: string; onValue: (value: string) => void; rows: number; hint?: ComponentChildren; required?: boolean }) => (
  <Field label={label} hint={hint}>
    {(id) => <textarea id={id} rows={rows} value={value} onInput={(e) => onValue(e.currentTarget.value)} spellcheck={false} required={required} />}
  </Field>
)

export function Choice({ label, value, onValue, options }: { label: string; value: string; onValue: (value: string) => void; options: (string | [string, string])[] }) {
  return (
    <Field label={label}>
      {(id) => (
        <select id={id} value={value} onChange={(e) => onValue(e.currentTarget.value)}>
          {options.map((option) => {
            const [key, text] = typeof option === 'string' ? [option, option] : option
            return <option key={key} value={key}>{text}</option>
          })}
        </select>
      )}
    </Field>
  )
}

/** A form that says what went wrong, or what is done, and cannot be sent twice at a time. */
export function Form({ action, submit, danger, children, onCancel }: {
  action: () => Promise<string | void>
  submit: ComponentChildren
  danger?: boolean
  children?: ComponentChildren
  onCancel?: () => void
}) {
  const [state, setState] = useState<{ isBusy?: boolean; done?: string; error?: Error }>({})
  const cancel = useRef<HTMLButtonElement>(null)
  // Enter alone must not lose anything: the attribute is for a new window, the effect for one that is open
  const isQuestion = danger === true && !children
  useEffect(() => {
    if (isQuestion) {
      cancel.current?.focus()
    }
  }, [])
  const send = async (event: Event) => {
    event.preventDefault()
    if (state.isBusy) {
      return
    }
    setState({ isBusy: true })
    try {
      setState({ done: (await action()) || '' })
    } catch (error) {
      setState({ error: error as Error })
    }
  }
  return (
    <form onSubmit={send}>
      {children}
      <Problem error={state.error} />
      <div class="actions">
        <button type="submit" class={danger ? 'danger' : 'main'} aria-disabled={state.isBusy}>{submit}</button>
        {onCancel && <button ref={cancel} type="button" autofocus={isQuestion} onClick={() => onCancel()}>Cancel</button>}
        <output>{state.isBusy ? 'In progress …' : state.done}</output>
      </div>
    </form>
  )
}

/** A window above the page. The browser keeps the focus in it, closes it with Escape, and gives the focus back. */
export function Dialog({ title, onClose, children }: { title: string; onClose: () => void; children: ComponentChildren }) {
  const dialog = useRef<HTMLDialogElement>(null)
  const id = useId()
  // before the browser takes the next key, which may be Escape
  useLayoutEffect(() => {
    const element = dialog.current!
    element.showModal()
    return () => element.close()
  }, [])
  return (
    <dialog ref={dialog} aria-labelledby={id} onClose={(event) => event.currentTarget.isConnected && onClose()}>
      <h2 id={id}>{title}</h2>
      {children}
      <button type="button" class="close" aria-label="Close the window" onClick={() => onClose()}>✕</button>
    </dialog>
  )
}

/** A question before something is lost. */
export function Question({ title, submit, action, onClose, children }: {
  title: string
  submit: string
  action: () => Promise<unknown>
  onClose: () => void
  children: ComponentChildren
}) {
  const run = async () => {
    await action()
    onClose()
  }
  return (
    <Dialog title={title} onClose={onClose}>
      <p>{children}</p>
      <Form action={run} submit={submit} danger onCancel={onClose} />
    </Dialog>
  )
}

// ---- charts

/** How far a chart looks back, and the time between its samples, in seconds. */
const RANGES: [string, number, number][] = [['10 min', 600, 10], ['2 hours', 7200, 60], ['1 day', 86400, 600]]

export interface Range {
  age: number
  /** Asks for the history of figures. */
  parameters: Record<string, number>
  buttons: ComponentChildren
}

export function useRange(): Range {
  const [chosen, setChosen] = useState(RANGES[0])
  const [, age, step] = chosen
  return {
    age,
    parameters: { lengths_age: age, lengths_incr: step, msg_rates_age: age, msg_rates_incr: step },
    buttons: (
      <div class="actions" role="group" aria-label="Range of the charts">
        {RANGES.map((one) => <button key={one[0]} type="button" aria-pressed={one === chosen} onClick={() => setChosen(one)}>{one[0]}</button>)}
      </div>
    ),
  }
}

/** Rows for a chart, oldest first: the second, then the value of each figure. */
export function rows(figures: (Rate | undefined)[]): number[][] {
  const found = new Map<number, number[]>()
  figures.forEach((figure, i) =>
    figure?.samples?.forEach(({ sample, timestamp }) => {
      const row = found.get(timestamp) ?? [timestamp / 1000, ...figures.map(() => 0)]
      row[i + 1] = sample
      found.set(timestamp, row)
    }))
  return [...found.values()].sort((a, b) => a[0] - b[0])
}

/** The same for figures that count up: what each gains in a second. */
export function rateRows(figures: (Rate | undefined)[]): number[][] {
  const totals = rows(figures)
  return totals.slice(1).map((row, i) => row.map((value, column) => (column === 0 ? value : Math.max(0, (value - totals[i][column]) / (row[0] - totals[i][0])))))
}

const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' })
const darkMode = matchMedia('(prefers-color-scheme: dark)')

/** A chart over time. The figures beside it have the same content for those who do not see it. */
export function Chart({ title, names, samples, age, format }: { title: string; names: string[]; samples: number[][]; age: number; format: (value: number) => string }) {
  const place = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const data = useRef<uPlot.AlignedData>([[]])
  data.current = [0, ...names.map((_, i) => i + 1)].map((column) => samples.map((sample) => sample[column])) as uPlot.AlignedData
  const latest = samples.at(-1)
  useLayoutEffect(() => {
    const element = place.current!
    const height = 180
    const draw = () => {
      plot.current?.destroy()
      const style = getComputedStyle(element)
      const color = (name: string) => style.getPropertyValue(name)
      const axis = { stroke: color('--quiet'), grid: { stroke: color('--line'), width: 1 }, ticks: { show: false } }
      plot.current = new uPlot(
        {
          width: element.clientWidth,
          height,
          cursor: { drag: { x: false, y: false } },
          legend: { live: false },
          scales: { x: { range: (_, __, max) => { const end = max ?? Date.now() / 1000; return [end - age, end] } }, y: { range: (_, __, max) => [0, Math.max((max ?? 0) * 1.1, 4)] } },
          axes: [{ ...axis, grid: { show: false }, size: 30, space: 80, values: (_, ticks) => ticks.map((at) => clock.format(at * 1000)) }, { ...axis, size: 64, values: (_, ticks) => ticks.map(format) }],
          series: [
            {},
            ...names.map((label, i) => ({ label, stroke: color(`--chart-${i + 1}`), width: 2, points: { show: false } })),
          ],
        },
        data.current,
        element,
      )
    }
    draw()
    darkMode.addEventListener('change', draw)
    const resized = new ResizeObserver(() => plot.current?.setSize({ width: element.clientWidth, height }))
    resized.observe(element)
    return () => {
      darkMode.removeEventListener('change', draw)
      resized.disconnect()
      plot.current?.destroy()
      plot.current = null
    }
  }, [names.join(), age])
  useEffect(() => plot.current?.setData(data.current), [samples])
  return (
    <figure>
      <figcaption>{title}</figcaption>
      <div ref={place} role="img" aria-label={`${title}: ${latest ? names.map((name, i) => `${name} ${format(latest[i + 1])}`).join(', ') : 'no figures yet'}`} />
    </figure>
  )
}

/** The last values of a row, without axes. */
export function Spark({ values }: { values: number[] }) {
  if (values.length < 2) {
    return null
  }
  const max = Math.max(...values, 1)
  const points = values.map((value, i) => `${(i / (values.length - 1)) * 60},${17 - (value / max) * 16}`).join(' ')
  return <svg class="spark" viewBox="0 0 60 18" aria-hidden="true"><polyline points={points} /></svg>
}

// ---- long lists

const PAGE = 100

/** The longest page that a node sends. */
const MAX_PAGE = 500

const ROW_PX = 34

/** A longer list cannot be selected in one step. */
const MAX_SELECTED = 1000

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

type Wide = boolean | 'wider' | 'widest'

const kind = (column: { name: string; number?: boolean; wide?: Wide }) => [column.number && 'number', column.wide === true ? 'wide' : column.wide, !column.name && 'end'].filter(Boolean).join(' ')

const MAX_ROWS = 500

/** A short list; of a longer one its first rows. */
export function Table<T>({ items, columns, keyOf, empty, label }: { items?: T[]; columns: Column<T>[]; keyOf: (item: T) => string; empty: ComponentChildren; label: string }) {
  if (!items) {
    return <p class="empty">…</p>
  }
  if (items.length === 0) {
    return <p class="empty">{empty}</p>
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
