import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import type { Rate } from '../data/api'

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
