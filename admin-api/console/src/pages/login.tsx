import { useState } from 'preact/hooks'
import { beginSignOn, logIn, signOnRefusal, useRead } from '../data/api'
import { Entrance, Form, Problem, Text } from '../ui'

function SignOn() {
  const [refusal, setRefusal] = useState(signOnRefusal)
  const begin = () => {
    setRefusal(undefined)
    return beginSignOn()
  }
  return (
    <Form action={begin} submit="Log in with single sign-on">
      {refusal && <p class="problem" role="alert">Single sign-on failed: {refusal}</p>}
    </Form>
  )
}

function Password({ isOnly }: { isOnly: boolean }) {
  const [user, setUser] = useState('')
  const [password, setPassword] = useState('')
  return (
    <Form action={() => logIn(user, password)} submit="Log in">
      <Text label="User" value={user} onValue={setUser} autocomplete="username" autofocus={isOnly} required />
      <Text label="Password" type="password" value={password} onValue={setPassword} autocomplete="current-password" />
    </Form>
  )
}

/** @param problem why the last session has ended, or that the node does not reply */
export function Login({ problem }: { problem?: Error }) {
  const { value, error } = useRead('/auth', {}, { everyMs: 60_000 })
  if (!value && !error && !problem) {
    return null
  }
  const hasSignOn = value?.oauth_enabled ?? false
  const hasPassword = !value?.oauth_disable_basic_auth
  return (
    <Entrance>
      <Problem error={problem} />
      {hasSignOn && <SignOn />}
      {hasSignOn && hasPassword && <p class="or">or</p>}
      {hasPassword && <Password isOnly={!hasSignOn} />}
    </Entrance>
  )
}
