import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'
import { duration, rate } from '../format'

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
