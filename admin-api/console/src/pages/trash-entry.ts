import { type Schema, change } from '../data/api'

export type Entry = Schema<'TrashEntry'>

export const TRASH = '/quorate/v1/trash'

export const KINDS: Record<string, string> = { queue: 'queue', exchange: 'exchange', vhost: 'virtual host' }

/** Begins a restore, which waits for that of the entry `after`. */
export const restore = (id: string, to = '', after = '') => change('post', `${TRASH}/{id}/restore`, { path: { id }, body: { to, after } })
