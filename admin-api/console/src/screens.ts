import { ArrowLeftRight, Cable, KeyRound, Layers, LayoutDashboard, type LucideIcon, Route, Search, Server, SlidersHorizontal, Split, Trash2, Workflow } from 'lucide-preact'
import { link } from './route'
import type { MenuGroup } from './ui'

interface Screen {
  name: string
  title: string
  icon: LucideIcon
  /** A user needs one of them to see the screen. Without tags, permissions decide what it shows. */
  tags?: string[]
}

const GROUPS: Record<string, Screen[]> = {
  Monitor: [
    { name: 'overview', title: 'Overview', icon: LayoutDashboard },
    { name: 'map', title: 'Map', icon: Workflow },
    { name: 'connections', title: 'Connections', icon: Cable },
  ],
  Messaging: [
    { name: 'queues', title: 'Queues', icon: Layers },
    { name: 'exchanges', title: 'Exchanges', icon: Split },
    { name: 'policies', title: 'Policies', icon: SlidersHorizontal, tags: ['policymaker'] },
    { name: 'bridges', title: 'Bridges', icon: ArrowLeftRight, tags: ['policymaker', 'monitoring'] },
  ],
  Investigate: [
    { name: 'find', title: 'Find', icon: Search },
    { name: 'routing', title: 'Routing', icon: Route },
    { name: 'trash', title: 'Trash', icon: Trash2 },
  ],
  Administer: [
    { name: 'cluster', title: 'Cluster', icon: Server, tags: ['monitoring'] },
    { name: 'access', title: 'Access', icon: KeyRound, tags: ['administrator'] },
  ],
}

const find = (screen: string) => Object.values(GROUPS).flat().find((one) => one.name === screen)

export const titleOf = (screen: string) => find(screen)?.title

/** The tags of which a user needs one to see a screen; missing if the user may see it. */
export function lackedTags(screen: string, hasTag: (tag: string) => boolean) {
  const tags = find(screen)?.tags
  return tags?.some(hasTag) ? undefined : tags
}

/** The screens that a user may see. */
export const menu = (current: string, hasTag: (tag: string) => boolean): MenuGroup[] =>
  Object.entries(GROUPS)
    .map(([title, screens]) => ({
      title,
      items: screens.filter((one) => !lackedTags(one.name, hasTag)).map((one) => ({ ...one, href: link(one.name), isCurrent: one.name === current })),
    }))
    .filter((group) => group.items.length > 0)
