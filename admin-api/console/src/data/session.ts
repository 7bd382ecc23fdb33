import { useQuery } from '@tanstack/preact-query'
import { type Reading, SESSION, cache, refresh } from './cache'
import { ApiError, isLoginMissing, isOutage, send } from './client'
import { RETRY_MS, attempt } from './read'
import type { Me, Schema } from './types'

const SIGN_ON = '/quorate/v1/sign-on'

/** The key under which the screen waits while the browser is at the provider. */
const SCREEN = 'quorate-screen'

/** The key of a logout that the node has not yet heard of. Only the node can delete the cookie. */
const LOGOUT = 'quorate-logout'

const LOGOUT_TIMEOUT_MS = 5000

/** Why the provider's answer has led to no session. */
let refusal: string | undefined

export const signOnRefusal = () => refusal

export const hasTag = (me: Me, tag: string) => me.tags.includes('administrator') || me.tags.includes(tag)

/** Passes on the answer of the provider, if it has just sent the browser back. */
async function finishSignOn() {
  const answer = new URLSearchParams(location.search)
  if (!answer.has('state')) {
    return
  }
  history.replaceState(null, '', location.pathname + (sessionStorage.getItem(SCREEN) ?? ''))
  sessionStorage.removeItem(SCREEN)
  dispatchEvent(new HashChangeEvent('hashchange'))
  const error = answer.has('error') ? answer.get('error_description') || answer.get('error') : undefined
  await send('put', SIGN_ON, { body: { state: answer.get('state'), code: answer.get('code') ?? '', error } }).catch((failure: ApiError) => {
    refusal = failure.message
  })
}

async function finishLogOut() {
  if (localStorage.getItem(LOGOUT) !== null) {
    const { url } = (await send('delete', SIGN_ON, {}, { timeoutMs: LOGOUT_TIMEOUT_MS })).json() as Schema<'Redirect'>
    localStorage.removeItem(LOGOUT)
    if (url) {
      location.assign(url)
    }
  }
}

export interface Session {
  /** Null without a login, and missing while that is unknown. */
  me?: Me | null
  /** Why there is no login, or why that is unknown. */
  problem?: Error
}

/** Why a session has ended; nothing for a visitor who has had none. */
function ending(refused: ApiError, last?: Session) {
  if (refused.error === 'session_ended' || !isLoginMissing(refused)) {
    return refused
  }
  return last?.me ? new Error('The session has ended, because this browser has logged out or deleted its cookie.') : last?.problem
}

/** Who is logged in. Each reply that asks for a login makes it look again. */
export function useSession(): Session {
  const { data } = useQuery<Reading<Session>>({
    ...SESSION,
    refetchInterval: ({ state }) => isOutage(state.data?.error) && RETRY_MS,
    queryFn: ({ signal }) =>
      attempt<Session>(SESSION.queryKey, signal, async (read, last) => {
        await finishSignOn()
        await finishLogOut()
        try {
          return { me: await read('/whoami', {}) }
        } catch (error) {
          if (!(error instanceof ApiError && error.status === 401)) {
            throw error
          }
          return { me: null, problem: ending(error, last) }
        }
      }),
  }, cache)
  return { me: data?.value?.me, problem: data?.error ?? data?.value?.problem }
}

export async function logIn(user: string, password: string) {
  await finishLogOut()
  const credentials = btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))
  await send('post', '/quorate/v1/session', { headers: { Authorization: 'Basic ' + credentials } }).catch((error: ApiError) => {
    throw error.error === 'not_authorised' ? new Error(`${user} may not use the console. An administrator can give it the tag management.`) : error
  })
  refusal = undefined
  await refresh(SESSION)
}

/** Sends the browser to the provider. */
export async function beginSignOn() {
  await finishLogOut()
  // else the provider would send back the user who was just refused, without a question
  const { url } = (await send('post', SIGN_ON, { body: { ask_again: refusal !== undefined } })).json() as Schema<'Redirect'>
  sessionStorage.setItem(SCREEN, location.hash)
  location.assign(url!)
}

/** Ends the session, also at the provider. If the node does not reply, the screen is cleared anyway, and the session ends when the node is back. */
export async function logOut() {
  localStorage.setItem(LOGOUT, '')
  await finishLogOut().catch(() => {}) // useSession repeats it, and reports its error
  cache.setQueryData<Reading<Session>>(SESSION.queryKey, { value: { me: null }, missing: [] })
  refresh(SESSION)
}
