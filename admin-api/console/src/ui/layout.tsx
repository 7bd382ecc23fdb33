import { Inbox, type LucideIcon } from 'lucide-preact'
import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'

/** The top of each page. Its children are the actions, of which one is the main action. */
export function PageHeader({ title, about, trail, badges, children }: {
  title: ComponentChildren
  /** One sentence that says what the page is for. */
  about?: ComponentChildren
  /** Links to the pages above this one. */
  trail?: ComponentChildren
  badges?: ComponentChildren
  children?: ComponentChildren
}) {
  return (
    <header class="page-header">
      <div class="heading">
        {trail && <p class="trail">{trail}</p>}
        <div><h1>{title}</h1>{badges}</div>
        {about && <p>{about}</p>}
      </div>
      {children && <div class="actions">{children}</div>}
    </header>
  )
}

/** A card with a heading. */
export function Section({ title, about, children, actions }: { title: string; about?: ComponentChildren; children: ComponentChildren; actions?: ComponentChildren }) {
  const id = useId()
  return (
    <section aria-labelledby={id}>
      <header>
        <div class="heading">
          <h2 id={id}>{title}</h2>
          {about && <p>{about}</p>}
        </div>
        {actions}
      </header>
      {children}
    </section>
  )
}

/** A card that needs no heading, such as the one form of a page. */
export const Card = ({ children }: { children: ComponentChildren }) => <div class="card">{children}</div>

/** Stands in place of a list without items. Its children say what to do first. */
export function Empty({ icon: Icon = Inbox, title, action, children }: { icon?: LucideIcon; title: string; action?: ComponentChildren; children?: ComponentChildren }) {
  return (
    <div class="empty-state">
      <Icon aria-hidden="true" />
      <strong>{title}</strong>
      {children && <p>{children}</p>}
      {action && <div class="actions">{action}</div>}
    </div>
  )
}

export const Loading = () => <p class="empty">Loading …</p>

/** The parts of a page, each of which has an address. */
export const Tabs = ({ label, tabs }: { label: string; tabs: { title: string; href: string; isCurrent: boolean }[] }) => (
  <ul class="tabs" aria-label={label}>
    {tabs.map((tab) => <li key={tab.href}><a href={tab.href} aria-current={tab.isCurrent ? 'page' : undefined}>{tab.title}</a></li>)}
  </ul>
)

/** Names with their values. A pair without a value is left out. */
export const Facts = ({ facts }: { facts: [string, ComponentChildren][] }) => (
  <dl class="properties">
    {facts.filter(([, value]) => value !== undefined && value !== null && value !== false).map(([name, value]) => <><dt>{name}</dt><dd>{value}</dd></>)}
  </dl>
)

/** For what cannot be made narrower. The keyboard can scroll it too. */
export const Scrolling = ({ label, children }: { label: string; children: ComponentChildren }) => (
  <div class="scrolling" role="group" aria-label={label} tabIndex={0}>{children}</div>
)
