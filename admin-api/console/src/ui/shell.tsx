import { BookOpen, CircleUser, LogOut, type LucideIcon, Menu, X } from 'lucide-preact'
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'

/** The node adds this link to the page if its installation has the manual. */
const MANUAL = document.querySelector<HTMLLinkElement>('link[rel=help]')?.href

const Brand = () => <span class="brand"><img src="icon.svg" alt="" />Quorate</span>

export interface MenuGroup {
  title: string
  items: { title: string; href: string; icon: LucideIcon; isCurrent: boolean }[]
}

function focusContent(event: Event) {
  event.preventDefault()
  document.getElementById('main')!.focus()
}

/** The frame around each page. Its children go into the main part. */
export function Shell({ groups, user, onLogOut, children }: { groups: MenuGroup[]; user: string; onLogOut: () => unknown; children: ComponentChildren }) {
  // Only a narrow window hides the menu while it is not open.
  const [isOpen, setOpen] = useState(false)
  const toggle = useRef<HTMLButtonElement>(null)
  const close = () => {
    if (isOpen) {
      setOpen(false)
      toggle.current!.focus()
    }
  }
  return (
    <>
      <a class="skip" href="#main" onClick={focusContent}>Skip to the content</a>
      <header class={isOpen ? 'side open' : 'side'} onKeyDown={(event) => event.key === 'Escape' && close()}>
        <div class="side-top">
          <a href="#/" onClick={close}><Brand /></a>
          <button ref={toggle} type="button" class="menu-button" aria-expanded={isOpen} aria-controls="menu" onClick={() => setOpen(!isOpen)}>
            {isOpen ? <X aria-hidden="true" /> : <Menu aria-hidden="true" />}Menu
          </button>
        </div>
        <div id="menu" class="menu">
          <nav aria-label="Screens">
            {groups.map((group) => (
              <div key={group.title}>
                <p aria-hidden="true">{group.title}</p>
                <ul aria-label={group.title}>
                  {group.items.map(({ title, href, icon: Icon, isCurrent }) => (
                    <li key={href}><a href={href} aria-current={isCurrent ? 'page' : undefined} onClick={close}><Icon aria-hidden="true" />{title}</a></li>
                  ))}
                </ul>
              </div>
            ))}
            {MANUAL && <div><p aria-hidden="true">Help</p><a href={MANUAL} target="_blank"><BookOpen aria-hidden="true" />Manual</a></div>}
          </nav>
          <div class="user">
            <CircleUser aria-hidden="true" />
            <bdi title={user}>{user}</bdi>
            <button type="button" onClick={() => onLogOut()}><LogOut aria-hidden="true" />Log out</button>
          </div>
        </div>
      </header>
      <div class="content">
        <main id="main" tabIndex={-1}>{children}</main>
      </div>
    </>
  )
}

/** The frame of what comes before the login. */
export const Entrance = ({ children }: { children: ComponentChildren }) => (
  <main class="entrance">
    <h1><Brand /></h1>
    <div class="card">{children}</div>
    <p>The console of your message broker</p>
  </main>
)
