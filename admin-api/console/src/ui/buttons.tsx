import type { LucideIcon } from 'lucide-preact'
import type { ComponentChildren } from 'preact'

const focus = (button: HTMLButtonElement | null) => button?.focus()

/** A page has at most one of the kind 'main'. With an address, it is a link that looks like a button. */
export function Button({ kind, icon: Icon, href, onClick, disabled, title, isSubmit, isExpanded, isFocused, children }: {
  kind?: 'main' | 'danger' | 'link'
  icon?: LucideIcon
  href?: string
  onClick?: () => unknown
  disabled?: boolean
  title?: string
  /** Whether it sends the form around it. */
  isSubmit?: boolean
  /** Whether the part that it opens and closes is open. */
  isExpanded?: boolean
  /** Whether it takes the focus when it appears. */
  isFocused?: boolean
  children: ComponentChildren
}) {
  const content = <>{Icon && <Icon aria-hidden="true" />}{children}</>
  return href === undefined
    ? <button ref={isFocused ? focus : undefined} type={isSubmit ? 'submit' : 'button'} class={kind} title={title} aria-expanded={isExpanded} disabled={disabled} onClick={() => onClick?.()}>{content}</button>
    : <a class={`button ${kind ?? ''}`} title={title} href={href}>{content}</a>
}

/** A few buttons, of which one is pressed. */
export function Segments<T>({ label, value, onValue, options }: { label: string; value: T; onValue: (value: T) => void; options: [T, string][] }) {
  return (
    <div class="segments" role="group" aria-label={label}>
      {options.map(([one, text]) => <button key={text} type="button" aria-pressed={one === value} onClick={() => onValue(one)}>{text}</button>)}
    </div>
  )
}
