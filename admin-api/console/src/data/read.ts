import { hashKey, useQuery } from '@tanstack/preact-query'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { type Reading, SESSION, cache } from './cache'
import { type AnyParts, isLoginMissing, isOutage, send } from './client'
import type { Parts, Reply, Route } from './types'

const EVERY_MS = 5000

/** After an outage. */
export const RETRY_MS = 2000

/** If a user types faster than the node replies, the node is asked only after such a pause. */
const TYPING_MS = 150

export type Read = <R extends Route, Given extends Parts<R>>(route: R, parts: Given & Parts<R>) => Promise<Reply<R, 'get', Given>>

const reader = (signal?: AbortSignal, missing = new Set<string>()) =>
  (async (route: string, parts: AnyParts) => {
    const reply = await send('get', route, parts, { signal })
    reply.missing.forEach((one) => missing.add(one))
    return reply.json()
  }) as Read

/** Reads something once, for an action. What stays on the screen needs useRead. */
export const read = reader()

export interface Shown<T> {
  value?: T
  /** For the page to show. It is missing where the shell says that the page is old, or asks for a login. */
  error?: Error & { status?: number }
}

interface Options {
  /** The pause between a reply and the next request; false for none but those after a change or an outage. */
  everyMs?: number | false
  /** What the value is of. It stays on the screen while a request with other parameters, such as a filter, is under way. */
  subject?: string
}

/** Whether the shell reports the error of a reading, in one statement for the whole page. */
export const isOld = ({ error, value }: Reading) => isOutage(error) && (error.status === 0 || value !== undefined)

/** Makes a query that never fails: its result has the error, and after an outage also the last value. */
export async function attempt<T>(key: unknown[], signal: AbortSignal, load: (read: Read, last?: T) => Promise<T>): Promise<Reading<T>> {
  const last = cache.getQueryData<Reading<T>>(key)
  const missing = new Set<string>()
  try {
    return { value: await load(reader(signal, missing), last?.value), at: Date.now(), missing: [...missing] }
  } catch (error) {
    signal.throwIfAborted() // a request that the console has cancelled says nothing about the node
    return { missing: [], ...(isOutage(error) && last), error: error as Error }
  }
}

/**
 * Keeps a value current that takes several requests.
 *
 * @param key all that the value depends on; null reads nothing
 */
export function useLoad<T>(key: unknown[] | null, load: (read: Read, last?: T) => Promise<T>, { everyMs = EVERY_MS, subject }: Options = {}): Shown<T> {
  const queryKey = key ?? ['nothing']
  const isWaiting = useRef(false)
  const notBefore = useMemo(() => (isWaiting.current ? performance.now() + TYPING_MS : 0), [hashKey(queryKey)])
  const { data, isPlaceholderData } = useQuery<Reading<T>>({
    queryKey,
    enabled: key !== null,
    meta: { subject },
    placeholderData: (last, query) => (subject !== undefined && query?.meta?.subject === subject ? last : undefined),
    refetchInterval: ({ state }) => (isOutage(state.data?.error) ? RETRY_MS : everyMs),
    refetchOnWindowFocus: everyMs !== false,
    queryFn: async ({ signal }) => {
      if (notBefore > performance.now()) {
        await new Promise((resume) => setTimeout(resume, notBefore - performance.now()))
      }
      const reading = await attempt(queryKey, signal, load)
      if (isLoginMissing(reading.error)) {
        cache.invalidateQueries(SESSION, { cancelRefetch: false })
      }
      return reading
    },
  }, cache)
  isWaiting.current = key !== null && (data === undefined || isPlaceholderData)
  return { value: data?.value, error: data && !isOld(data) && !isLoginMissing(data.error) ? data.error : undefined }
}

/** Keeps the reply of a route current while the component is on the screen. With null for the parts it reads nothing. */
export function useRead<R extends Route, Given extends Parts<R>>(route: R, parts: (Given & Parts<R>) | null, options?: Options) {
  return useLoad(parts && [route, parts], (read) => read<R, Given>(route, parts!), options)
}

/** Asks once, when the component appears. It is for a plan, which must not change while the user reads and accepts it. */
export function useOnce<T>(load: () => Promise<T>) {
  const [state, setState] = useState<{ value?: T; error?: Error }>({})
  useEffect(() => {
    load().then((value) => setState({ value }), (error: Error) => setState({ error }))
  }, [])
  return state
}

/** The names of the virtual hosts that the user can see; none until they have arrived. */
export const useVhosts = () => (useRead('/vhosts', { query: { columns: 'name' } }, { everyMs: 60_000 }).value ?? []).map((one) => one.name)
