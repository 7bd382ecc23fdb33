import { useState } from 'preact/hooks'
import { type ApiError, type Me, call, get, useFigures } from '../data/api'
import { Form, Text } from '../ui'

const SIGN_ON = 'quorate/v1/sign-on'

/** The key under which the screen waits while the browser is at the provider. */
const SCREEN = 'quorate-screen'

/** Why the provider's answer has led to no session. */
let refusal: string | undefined

/** Passes on the answer of the provider, if it has just sent the browser back. */
export async function finishSignOn() {
  const answer = new URLSearchParams(location.search)
  if (!answer.has('state')) {
    return
  }
  history.replaceState(null, '', location.pathname + (sessionStorage.getItem(SCREEN) ?? ''))
  sessionStorage.removeItem(SCREEN)
  dispatchEvent(new HashChangeEvent('hashchange'))
  const error = answer.has('error') ? answer.get('error_description') || answer.get('error') : undefined
  await call('PUT', SIGN_ON, { state: answer.get('state'), code: answer.get('code') ?? '', error }).catch((failure: ApiError) => {
    refusal = failure.message
  })
}

/** Ends the session, also at the provider. Returns whether the browser stays on this page. */
export async function logOut() {
  const { url } = await call<{ url?: string }>('DELETE', SIGN_ON)
  if (url) {
    location.assign(url)
  }
  return !url
}

function SignOn() {
  const [shown, setShown] = useState(refusal)
  const begin = async () => {
    setShown(undefined)
    // else the provider would send back the user who was just refused, without a question
    const { url } = await call<{ url: string }>('POST', SIGN_ON, { ask_again: refusal !== undefined })
    sessionStorage.setItem(SCREEN, location.hash)
    location.assign(url)
  }
  return (
    <Form action={begin} submit="Log in with single sign-on">
      {shown && <p class="problem" role="alert">Single sign-on failed: {shown}</p>}
    </Form>
  )
}

function Password({ onDone, isOnly }: { onDone: (me: Me) => void; isOnly: boolean }) {
  const [user, setUser] = useState('')
  const [password, setPassword] = useState('')
  const logIn = async () => {
    const credentials = btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))
    await call('POST', 'quorate/v1/session', undefined, { Authorization: 'Basic ' + credentials }).catch((error: ApiError) => {
      throw error.error === 'not_authorised' ? new Error(`${user} may not use the console. An administrator can give it the tag management.`) : error
    })
    refusal = undefined
    onDone(await get<Me>('whoami'))
  }
  return (
    <Form action={logIn} submit="Log in">
      <Text label="User" value={user} onValue={setUser} autocomplete="username" autofocus={isOnly} required />
      <Text label="Password" type="password" value={password} onValue={setPassword} autocomplete="current-password" />
    </Form>
  )
}

export function Login({ onDone }: { onDone: (me: Me) => void }) {
  const { value, error } = useFigures<{ oauth_enabled: boolean; oauth_disable_basic_auth?: boolean }>('auth', 60_000)
  if (!value && !error) {
    return null
  }
  const hasSignOn = value?.oauth_enabled ?? false
  const hasPassword = !value?.oauth_disable_basic_auth
  return (
    <main class="login">
      <h1>Quorate</h1>
      {hasSignOn && <SignOn />}
      {hasSignOn && hasPassword && <p class="or">or</p>}
      {hasPassword && <Password onDone={onDone} isOnly={!hasSignOn} />}
    </main>
  )
}
