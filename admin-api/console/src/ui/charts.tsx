import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import type { Rate } from '../data/api'
import { moment } from '../format'
import { Segments } from './buttons'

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
    buttons: <Segments label="Range of the charts" value={chosen} onValue={setChosen} options={RANGES.map((one) => [one, one[0]])} />,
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

const HEIGHT = 180
const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' })
const darkMode = matchMedia('(prefers-color-scheme: dark)')

/** A tick is labelled with its value, which is never rounded. */
const tick = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 15 })

/** The distances between ticks: whole numbers of messages, and whole minutes. */
const VALUE_STEPS = Array.from({ length: 16 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat()
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60)

const MIN_SECONDS = 120

/** A history that is shorter than the range gets the whole width, so that a new node or queue does not show a blank chart. */
function timeRange(first: number | null, last: number | null, age: number): [number, number] {
  const end = last ?? Date.now() / 1000
  return [Math.max(end - age, Math.min(first ?? 0, end - MIN_SECONDS)), end]
}

function plotOptions(element: HTMLElement, lines: number, age: number, onCursor: (plot: uPlot) => void): uPlot.Options {
  const style = getComputedStyle(element)
  const token = (name: string) => style.getPropertyValue(name)
  const axis = { stroke: token('--quiet'), font: `11px ${style.fontFamily}`, grid: { stroke: token('--line'), width: 1 }, ticks: { show: false } }
  const line = (i: number): uPlot.Series => {
    const color = token(`--chart-${i + 1}`)
    return { stroke: color, width: 2, points: { show: false }, ...(i === 0 ? { fill: color + '1f' } : { dash: [5, 3] }) }
  }
  return {
    width: element.clientWidth,
    height: HEIGHT,
    cursor: { y: false, drag: { x: false, y: false }, points: { size: 8 } },
    legend: { show: false },
    hooks: { setCursor: [onCursor] },
    scales: {
      x: { range: (_, first, last) => timeRange(first, last, age) },
      y: { range: (_, __, max) => [0, Math.max((max ?? 0) * 1.1, 4)] },
    },
    axes: [
      { ...axis, grid: { show: false }, size: 26, space: 70, incrs: TIME_STEPS, values: (_, ticks) => ticks.map((at) => clock.format(at * 1000)) },
      { ...axis, size: 44, space: 26, incrs: VALUE_STEPS, values: (_, ticks) => ticks.map((value) => tick.format(value)) },
    ],
    series: [{}, ...Array.from({ length: lines }, (_, i) => line(i))],
  }
}

const seriesClass = (i: number) => (i === 0 ? 'series' : 'series second')

/**
 * A chart of one or two figures over time. It shows the values of the sample under the pointer, or of the one that the arrow keys have reached.
 *
 * @param format writes the value of a sample
 */
export function Chart({ title, names, samples, age, format }: { title: string; names: string[]; samples: number[][]; age: number; format: (value: number) => string }) {
  const place = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const [cursor, setCursor] = useState<{ index: number; x: number }>()
  const data = useRef<uPlot.AlignedData>([[]])
  data.current = [0, ...names.map((_, i) => i + 1)].map((column) => samples.map((sample) => sample[column])) as uPlot.AlignedData
  useLayoutEffect(() => {
    const element = place.current!
    const follow = ({ cursor: { idx, left = 0 }, over }: uPlot) => setCursor(idx === null || idx === undefined ? undefined : { index: idx, x: over.offsetLeft + left })
    const draw = () => {
      plot.current?.destroy()
      plot.current = new uPlot(plotOptions(element, names.length, age, follow), data.current, element)
    }
    draw()
    darkMode.addEventListener('change', draw)
    const resized = new ResizeObserver(() => plot.current?.setSize({ width: element.clientWidth, height: HEIGHT }))
    resized.observe(element)
    return () => {
      darkMode.removeEventListener('change', draw)
      resized.disconnect()
      plot.current?.destroy()
      plot.current = null
    }
  }, [names.length, age])
  useEffect(() => plot.current?.setData(data.current), [samples])

  const step = (event: KeyboardEvent) => {
    const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key]
    const sample = direction && samples[cursor ? cursor.index + direction : samples.length - 1]
    if (sample && plot.current) {
      event.preventDefault()
      plot.current.setCursor({ left: plot.current.valToPos(sample[0], 'x'), top: 0 })
    }
  }
  const latest = samples.at(-1)
  const pointed = cursor && samples[cursor.index]
  const width = place.current?.clientWidth ?? 0
  return (
    <figure class="chart">
      <figcaption><strong>{title}</strong>{names.map((name, i) => <span key={name} class={seriesClass(i)}>{name}</span>)}</figcaption>
      <div class="plot">
        <div
          ref={place}
          role="img"
          tabIndex={0}
          aria-label={`${title}: ${latest ? names.map((name, i) => `${name} ${format(latest[i + 1])}`).join(', ') : 'no figures yet'}`}
          onKeyDown={step}
          onBlur={() => plot.current?.setCursor({ left: -10, top: -10 })}
        />
        <div aria-live="polite">
          {pointed && (
            <div class="readout" style={cursor.x < width / 2 ? { left: `${cursor.x + 12}px` } : { right: `${width - cursor.x + 12}px` }}>
              <time>{moment(pointed[0])}</time>
              {names.map((name, i) => <><span class={seriesClass(i)}>{name}</span> <strong>{format(pointed[i + 1])}</strong> </>)}
            </div>
          )}
        </div>
      </div>
    </figure>
  )
}

/** The last values of a figure, without axes. */
export function Spark({ values }: { values: number[] }) {
  if (values.length < 2) {
    return null
  }
  const max = Math.max(...values, 1)
  const points = values.map((value, i) => `${(i / (values.length - 1)) * 60},${17 - (value / max) * 16}`).join(' ')
  return <svg class="spark" viewBox="0 0 60 18" preserveAspectRatio="none" aria-hidden="true"><polygon points={`0,18 ${points} 60,18`} /><polyline points={points} /></svg>
}
