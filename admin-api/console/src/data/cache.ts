import { type QueryFilters, QueryClient } from '@tanstack/preact-query'

/** What the cache has for something on the screen. */
export interface Reading<T = unknown> {
  value?: T
  /** When the value was read, in milliseconds. */
  at?: number
  /** The nodes and shards that the value lacks. */
  missing: string[]
  /** Of the last attempt. Only after an outage is the value still there. */
  error?: Error
}

/** It keeps only what is on the screen, so a page never opens with the figures of an earlier visit. */
export const cache = new QueryClient({
  defaultOptions: { queries: { gcTime: 0, retry: false, networkMode: 'always', structuralSharing: false } },
})
cache.mount()

export const SESSION = { queryKey: ['session'] }
export const PULSE = { queryKey: ['pulse'] }
export const ALL_BUT_PULSE: QueryFilters = { predicate: (one) => one.queryKey[0] !== 'pulse' }

/** Reads again what is on the screen. A request that is under way could still bring the state of before. */
export async function refresh(filters = ALL_BUT_PULSE) {
  await cache.cancelQueries(filters)
  await cache.invalidateQueries(filters)
}
