import type { ComponentChildren } from 'preact'
import { duration, rate } from '../format'
import { Spark } from './charts'
import type { Tone } from './status'

export const FigureRow = ({ children }: { children: ComponentChildren }) => <dl class="figures">{children}</dl>

/** A tile in a FigureRow. */
export function Figure({ name, value, note, history, href, severity }: {
  name: string
  value: ComponentChildren
  note?: ComponentChildren
  /** Its last values, oldest first. */
  history?: number[]
  href?: string
  /** The note must say in words what is wrong. */
  severity?: Tone
}) {
  return (
    <div class="figure" data-severity={severity}>
      <dt>{name}</dt>
      <dd>
        {href ? <a href={href}>{value}<span class="hidden"> {name}</span></a> : <span>{value}</span>}
        {note && <small>{note}</small>}
        {history && <Spark values={history} />}
      </dd>
    </div>
  )
}

/** Rates are means of 5 s, so a message more or less makes 0.2/s. */
const MIN_TREND = 0.5

/** What "messages" means for a person who waits: "grows 12/s", "empty in 3 min". */
export function trend(messages?: number, perSecond?: number) {
  if (!messages || perSecond === undefined || Math.abs(perSecond) < MIN_TREND) {
    return ''
  }
  return perSecond > 0 ? `grows ${rate(perSecond)}` : `empty in ${duration(messages / -perSecond)}`
}
