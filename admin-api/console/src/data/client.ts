import createClient from 'openapi-fetch'
import { parseReply } from './json'
import type { Method, Schema } from './types'

/** An error reply, with the reason that the node gives. The status is 0 if there was no reply. */
export class ApiError extends Error {
  constructor(readonly status: number, readonly error: string, reason: string) {
    super(reason)
  }
}

/** Whether the same request may succeed later. */
export const isOutage = (error: unknown): error is ApiError => error instanceof ApiError && (error.status === 0 || error.status >= 500)

/** "not_authorised", with an s, is a missing right. */
export const isLoginMissing = (error: unknown) => error instanceof ApiError && error.status === 401 && error.error !== 'not_authorised'

/** By default a node gives up after 30 s, and then says why. */
const TIMEOUT_MS = 35_000

/** The node has no limit for an import or an export. */
const FILE_TIMEOUT_MS = 600_000

export interface AnyParts {
  path?: Record<string, unknown>
  query?: Record<string, unknown>
  body?: unknown
  headers?: Record<string, string>
}

// The functions that pages call check a request against its route.
const client = createClient<Record<string, Record<Method, { parameters: AnyParts; requestBody?: { content: { 'application/json': unknown } } }>>>({
  baseUrl: new URL('api', location.href).href,
  headers: { 'X-Quorate-Console': '1' },
  bodySerializer: (body) => (typeof body === 'string' ? body : JSON.stringify(body)),
})

/** The only place that sends a request. */
export async function send(method: Method, route: string, { path, query, body, headers }: AnyParts, { signal, timeoutMs }: { signal?: AbortSignal; timeoutMs?: number } = {}) {
  // The browser would resolve these as folders, also if they were escaped, and so ask for another route.
  const dots = Object.values(path ?? {}).find((part) => part === '.' || part === '..')
  if (dots) {
    throw new ApiError(400, 'bad_request', `A browser cannot send the name '${String(dots)}'. Choose another name, or use the command line.`)
  }
  const timeout = AbortSignal.timeout(timeoutMs ?? (route.startsWith('/definitions') ? FILE_TIMEOUT_MS : TIMEOUT_MS))
  const { data, error, response } = await client
    .request(method, route, { params: { path, query }, body, headers, parseAs: 'text', signal: signal ? AbortSignal.any([signal, timeout]) : timeout })
    .catch(() => {
      throw new ApiError(0, 'unreachable', 'The node does not reply.')
    })
  if (!response.ok) {
    // a proxy in front of the node has its own error pages
    const { error: kind = '', reason = `The node replied with status ${response.status}.` } = (error ?? {}) as Partial<Schema<'Error'>>
    // "queue_not_found" is for programs
    throw new ApiError(response.status, kind, reason.replace(/^(\w+)_not_found$/, 'The $1 does not exist.'))
  }
  const text = data ?? ''
  return {
    text,
    json: () => (text ? parseReply(text) : undefined),
    // the header begins with the number of its warnings
    warning: response.headers.get('Quorate-Warnings')?.replace(/^\d+; /, ''),
    missing: response.headers.get('Quorate-Incomplete')?.split(', ') ?? [],
  }
}
