import { refresh } from './cache'
import { type AnyParts, ApiError, send } from './client'
import type { paths } from './schema'
import type { Method, Parts, Reply, Route } from './types'

/** A series of changes causes one refresh. The second one shows what follows the reply, such as the messages of a restore. */
const REFRESH_AFTER_MS = [30, 1500]

/** It is a POST only because it has a body. */
const TRIAL: string = '/quorate/v1/transform'

let timers: number[] = []

/** Asks the node for a change. Afterwards all that is on the screen is read again, also if the change has failed, because a part of it may have been made. */
async function request<M extends Exclude<Method, 'get'>, R extends Route<M>>(method: M, route: R, parts: Parts<R, M>) {
  const { query, body } = parts as AnyParts
  const isPlan = route === TRIAL || query?.dry_run === true || (body as { plan?: unknown } | undefined)?.plan === true
  try {
    return await send(method, route, parts as AnyParts)
  } catch (error) {
    const isInDoubt = !isPlan && error instanceof ApiError && error.status === 0
    throw isInDoubt ? new ApiError(0, error.error, 'The node did not reply, so it is unknown whether this was done.') : error
  } finally {
    if (!isPlan) {
      timers.forEach(clearTimeout)
      timers = REFRESH_AFTER_MS.map((delayMs) => window.setTimeout(() => refresh(), delayMs))
    }
  }
}

/** Makes a change, and returns the reply. */
export const change = async <M extends Exclude<Method, 'get'>, R extends Route<M>>(method: M, route: R, parts: Parts<R, M>) => (await request(method, route, parts)).json() as Reply<R, M>

/** Makes a change, and returns what the node warns of, if anything. */
export const changeForWarning = async <M extends Exclude<Method, 'get'>, R extends Route<M>>(method: M, route: R, parts: Parts<R, M>) => (await request(method, route, parts)).warning

type Creating = { [R in Route<'put'>]: paths[R]['put'] extends { parameters: { header?: infer Header } } ? ([Header] extends [undefined] ? never : R) : never }[Route<'put'>]

/** As a PUT by change, but the node refuses a name that is taken. */
export const create = <R extends Creating>(route: R, parts: Parts<R, 'put'>) => change('put', route, { ...parts, headers: { 'If-None-Match': '*' } })

/** A browser has six connections to a node, and the page needs some for itself. */
const AT_ONCE = 4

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
