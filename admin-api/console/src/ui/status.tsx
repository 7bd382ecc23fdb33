import { CircleAlert, CircleCheck, Info, OctagonAlert, TriangleAlert } from 'lucide-preact'
import type { ComponentChildren } from 'preact'

/** Each severity has a shape of its own, for those who cannot tell the colours apart. */
const ICONS = { ok: CircleCheck, info: Info, warning: TriangleAlert, degraded: CircleAlert, critical: OctagonAlert }

/** The severities of the API, and 'ok'. */
export type Tone = keyof typeof ICONS

/** The API types a severity as a text. One that this console does not know counts as a warning. */
export const toneOf = (severity: string | undefined) => (severity !== undefined && Object.hasOwn(ICONS, severity) ? (severity as Tone) : 'warning')

export function SeverityIcon({ severity }: { severity: Tone }) {
  const Icon = ICONS[severity]
  return <Icon aria-hidden="true" />
}

/** A state or a kind in one or two words. Without a severity it is grey and has no icon. */
export const Badge = ({ severity, title, children }: { severity?: Tone; title?: string; children: ComponentChildren }) => (
  <span class="badge" data-severity={severity ?? 'none'} title={title}>{severity && <SeverityIcon severity={severity} />}{children}</span>
)

/** Some sentences that a person should not miss. With a role, a screen reader reads them when they appear. */
export function Notice({ severity, title, actions, role, children }: {
  severity: Tone
  title?: string
  actions?: ComponentChildren
  role?: 'alert' | 'status'
  children?: ComponentChildren
}) {
  return (
    <div class="notice" data-severity={severity} role={role}>
      <SeverityIcon severity={severity} />
      <div class="notice-text">{title && <><strong class="notice-title">{title}</strong> </>}{children}</div>
      {actions && <div class="actions">{actions}</div>}
    </div>
  )
}

export const Problem = ({ error }: { error?: Error | null }) => (error ? <Notice severity="critical" role="alert">{error.message}</Notice> : null)

/** A share of a whole, as a bar. The text beside it has the figures. */
export const Meter = ({ value, max, severity }: { value: number; max: number; severity?: Tone }) => (
  <span class="meter" data-severity={severity} aria-hidden="true"><span style={{ width: `${max > 0 ? Math.min(100, (100 * value) / max) : 0}%` }} /></span>
)
