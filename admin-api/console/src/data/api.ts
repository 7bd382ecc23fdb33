import { useEffect, useRef, useState } from 'preact/hooks'

/** An error reply, with the reason that the node gives. */
export class ApiError extends Error {
  constructor(readonly status: number, readonly error: string, reason: string) {
    super(reason)
  }
}

/** Runs when the session has ended. */
let onLoggedOut = () => {}

export function whenLoggedOut(action: () => void) {
  onLoggedOut = action
}

/** A body that is a text is sent as it is. */
export async function call<T = unknown>(method: string, path: string, body?: unknown, headers: Record<string, string> = {}): Promise<T> {
  return parse<T>((await send(method, path, body, headers)).text)
}

const parse = <T>(text: string) => (text ? JSON.parse(text) : undefined) as T

async function send(method: string, path: string, body: unknown, headers: Record<string, string>) {
  let reply: Response
  try {
    reply = await fetch('api/' + path, {
      method,
      headers: { 'X-Quorate-Console': '1', ...headers },
      body: body === undefined || typeof body === 'string' ? body : JSON.stringify(body),
    })
  } catch {
    throw new ApiError(0, 'unreachable', 'The node does not reply.')
  }
  const text = await reply.text()
  if (reply.ok) {
    // the header begins with the number of its warnings
    const warning = reply.headers.get('Quorate-Warnings')?.replace(/^\d+; /, '')
    return { text, warning, missing: reply.headers.get('Quorate-Incomplete')?.split(', ') ?? [] }
  }
  // a proxy in front of the node has its own error pages
  const json = text && reply.headers.get('Content-Type')?.includes('json') ? JSON.parse(text) : undefined
  // "not_authorised" is a missing right, "not_authorized" a missing login
  if (reply.status === 401 && json?.error === 'not_authorized' && !headers.Authorization) {
    onLoggedOut()
  }
  const reason: string = json?.reason ?? `The node replied with status ${reply.status}.`
  // "queue_not_found" is for programs
  throw new ApiError(reply.status, json?.error ?? '', reason.replace(/^(\w+)_not_found$/, 'The $1 does not exist.'))
}

export const get = <T>(path: string) => call<T>('GET', path)

/** Saves a reply as a file, and returns what the node warns of. */
export async function download(path: string, name: string) {
  const { text, warning } = await send('GET', path, undefined, {})
  save(new Blob([text], { type: 'application/json' }), name)
  return warning
}

export function save(content: Blob, name: string) {
  const address = URL.createObjectURL(content)
  Object.assign(document.createElement('a'), { href: address, download: name }).click()
  URL.revokeObjectURL(address)
}

/** Requests at one time: a browser has six connections to a node. */
const AT_ONCE = 6

/** Does something with each item, and says what has failed. An item that is gone needs nothing. */
export async function forEach<T>(items: T[], nameOf: (item: T) => string, action: (item: T) => Promise<unknown>, atOnce = AT_ONCE) {
  const left = [...items].reverse()
  const failed: string[] = []
  const work = async () => {
    while (left.length > 0) {
      const item = left.pop()!
      await action(item).catch((error: ApiError) => error.status === 404 || failed.push(`${nameOf(item)}: ${error.message}`))
    }
  }
  await Promise.all(Array.from({ length: atOnce }, work))
  if (failed.length > 0) {
    throw new Error(`${failed.length} of ${items.length} failed. ${failed.slice(0, 5).join(' ')}`)
  }
}

/** Joins the parts of a path. */
export const path = (...parts: string[]) => parts.map(encodeURIComponent).join('/')

export const query = (values: Record<string, string | number | boolean | undefined>) =>
  '?' + new URLSearchParams(Object.entries(values).flatMap(([k, v]) => (v === undefined || v === '' ? [] : [[k, String(v)]])))

/** Pause after a key, before the node is asked. */
export const TYPING_MS = 150

/** Runs an action again and again while the page is visible, and never twice at a time. */
export function repeat(action: (isOver: () => boolean) => Promise<void>, everyMs: number, delayMs = 0) {
  let timer = 0
  let isBusy = false
  let isWanted = false
  let isOver = false
  const run = async () => {
    clearTimeout(timer)
    isWanted = isBusy
    if (isBusy || isOver || document.hidden) {
      return
    }
    isBusy = true
    const began = performance.now()
    await action(() => isOver)
    isBusy = false
    // what takes long is asked for less often
    const pauseMs = isWanted ? 0 : Math.max(everyMs, 5 * (performance.now() - began))
    timer = isOver ? 0 : window.setTimeout(run, pauseMs)
  }
  timer = window.setTimeout(run, delayMs)
  document.addEventListener('visibilitychange', run)
  const end = () => {
    isOver = true
    clearTimeout(timer)
    document.removeEventListener('visibilitychange', run)
  }
  return { run, end }
}

/** The nodes and shards that the figures on the screen lack, by what has asked for them. */
const gaps = new Map<object, string[]>()
let onGaps = (_missing: string[]) => {}

function noteGaps(asker: object, missing: string[]) {
  missing.length > 0 ? gaps.set(asker, missing) : gaps.delete(asker)
  onGaps([...new Set([...gaps.values()].flat())].sort())
}

/** Asks for figures that stay on the screen. The page names what they lack, until the subject changes or the component goes. */
export function useGetShown(subject: string | null) {
  const asker = useRef(null)
  useEffect(() => () => noteGaps(asker, []), [subject])
  return async <T>(address: string, isOver: () => boolean) => {
    const { text, missing } = await send('GET', address, undefined, {})
    isOver() || noteGaps(asker, missing)
    return parse<T>(text)
  }
}

/** Such as "node 3, shard 1"; empty while all figures on the screen are whole. For one component. */
export function useMissing() {
  const [missing, setMissing] = useState('')
  onGaps = (all) => setMissing(all.join(', '))
  return missing
}

export interface Figures<T> {
  value?: T
  error?: ApiError
  /** Asks again now. */
  refresh: () => void
}

/**
 * Asks every few seconds, and keeps the last reply if there is none. Null asks for nothing.
 *
 * @param subject what the figures are of: they stay while another address of it is asked
 */
export function useFigures<T>(address: string | null, everyMs = 5000, subject = address): Figures<T> {
  const [state, setState] = useState<{ subject: string | null; value?: T; error?: ApiError }>({ subject })
  const refresh = useRef(() => {})
  const asked = useRef<string | null>(null)
  const getShown = useGetShown(subject)
  useEffect(() => {
    const delayMs = asked.current === null ? 0 : TYPING_MS
    asked.current = address
    if (address === null) {
      return
    }
    const { run, end } = repeat(async (isOver) => {
      try {
        const value = await getShown<T>(address, isOver)
        isOver() || setState({ subject, value })
      } catch (error) {
        isOver() || setState((old) => ({ subject, value: old.subject === subject ? old.value : undefined, error: error as ApiError }))
      }
    }, everyMs, delayMs)
    refresh.current = run
    return end
  }, [address, everyMs])
  const isCurrent = state.subject === subject
  return { value: isCurrent ? state.value : undefined, error: isCurrent ? state.error : undefined, refresh: () => refresh.current() }
}

// ---- what the API replies with

/** The most urgent comes first. */
export const SEVERITIES = ['critical', 'degraded', 'warning', 'info'] as const
export type Severity = (typeof SEVERITIES)[number]

export interface Rate {
  rate: number
  /** Its history, if it was asked for, newest first. */
  samples?: { sample: number; timestamp: number }[]
}

/** It has no figures while its leader does not reply. */
export interface Queue {
  name: string
  vhost: string
  type: string
  durable: boolean
  auto_delete: boolean
  exclusive: boolean
  arguments: Record<string, unknown>
  node: string
  state: string
  consumers?: number
  /** Why its messages stay, or are not kept; empty without a problem. */
  problem: string
  problem_severity?: Severity
  /** Only in the reply about one queue. Without a policy, the key is an argument. */
  settings_without_effect?: { key: string; policy?: string; reason: string }[]
  messages?: number
  messages_details?: Rate
  messages_ready?: number
  messages_ready_details?: Rate
  messages_unacknowledged?: number
  messages_unacknowledged_details?: Rate
  message_bytes?: number
  oldest_message_seconds?: number
  /** The last bucket has no maximum. */
  time_in_queue?: { max_seconds?: number; messages: number }[]
  message_stats?: { publish_details: Rate; deliver_get_details: Rate; ack_details: Rate }
  /** Since the queue was declared. */
  dropped?: { expired: number; over_length: number; over_delivery_limit: number; refused: number; dead_lettered: number }
  policy?: string
  operator_policy?: string
  effective_policy_definition: Record<string, unknown>
  /** Of a stream; times are in milliseconds. */
  first_offset?: number
  next_offset?: number
  first_appended_at?: number
  leader?: string
  members?: string[]
  online?: string[]
}

export interface Page<T> {
  total_count: number
  filtered_count: number
  items: T[]
}

export interface Overview {
  cluster_name: string
  node: string
  quorate_version: string
  object_totals: { connections: number; channels: number; consumers?: number; queues: number; exchanges: number }
  queue_totals: { messages_ready?: number; messages_unacknowledged?: number }
  message_stats: Record<string, any>
}

export interface ClusterHealth {
  health: string
  problems: string[]
  notices?: string[]
  named_problems: { kind: string; severity: Severity; text: string }[]
  disks?: { node: number; seconds_until_full?: number; queues: { vhost: string; name: string; bytes: number; bytes_per_second: number }[] }[]
  nodes_to_lose: number
  nodes: { id: number; name: string; reachable: boolean; state: string; version: string }[]
  groups: { id: number; leader?: number; term?: number; commit_index?: number; replicas: { node: number; reachable: boolean; behind?: number }[] }[]
}

export interface Me {
  name: string
  tags: string[]
}

export const hasTag = (me: Me, tag: string) => me.tags.includes('administrator') || me.tags.includes(tag)
