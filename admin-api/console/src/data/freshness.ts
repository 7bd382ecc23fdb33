import { useQuery } from '@tanstack/preact-query'
import { useEffect, useState } from 'preact/hooks'
import { ALL_BUT_PULSE, PULSE, type Reading, cache, refresh } from './cache'
import { send } from './client'
import { RETRY_MS, attempt, isOld } from './read'

/** The route of the pulse waits for no other node, so only a node that is gone or frozen takes this long. */
const PULSE_TIMEOUT_MS = 5000

/** Finds out within seconds that the node has stopped replying, or replies again, however rarely the page reads. */
export function usePulse() {
  useQuery({
    ...PULSE,
    refetchInterval: RETRY_MS,
    queryFn: async ({ signal }) => {
      const hadFailed = cache.getQueryData<Reading>(PULSE.queryKey)?.error !== undefined
      const pulse = await attempt(PULSE.queryKey, signal, async () => (await send('get', '/auth', {}, { signal, timeoutMs: PULSE_TIMEOUT_MS })).text)
      if (pulse.error) {
        cache.cancelQueries(ALL_BUT_PULSE) // they would take all connections from the next pulse
      } else if (hadFailed) {
        refresh()
      }
      return pulse
    },
  }, cache)
}

export interface Freshness {
  /** Why the page is not current; missing while it is. */
  outage?: string
  /** When the page was last current, in milliseconds; missing if it never was. */
  since?: number
  /** The nodes and shards that the page lacks, such as "node 3, shard 1". */
  missing: string
}

function current(): Freshness {
  const readings = cache.getQueryCache().findAll({ type: 'active' }).flatMap((one) => (one.state.data ? [one.state.data as Reading] : []))
  const pulse = cache.getQueryData<Reading>(PULSE.queryKey)
  const isDown = pulse !== undefined && isOld(pulse)
  const old = isDown ? [pulse] : readings.filter(isOld)
  // the node can fail between the page's first reply and the first pulse
  const times = (isDown && pulse.at === undefined ? readings : old).flatMap((one) => one.at ?? [])
  return {
    outage: old[0]?.error?.message,
    since: times.length > 0 ? Math.min(...times) : undefined,
    missing: [...new Set(readings.flatMap((one) => one.missing))].sort().join(', '),
  }
}

/** Whether all that is on the screen is current and whole. */
export function useFreshness() {
  const [freshness, setFreshness] = useState(current)
  useEffect(() => {
    const look = () => {
      const now = current()
      setFreshness((last) => (JSON.stringify(last) === JSON.stringify(now) ? last : now))
    }
    look()
    return cache.getQueryCache().subscribe(look)
  }, [])
  return freshness
}
