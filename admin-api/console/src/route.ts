import { useLayoutEffect, useState } from 'preact/hooks'
import { path, query } from './data/api'

/** The address after '#': the names in its path, and the parameters of the screen. */
export interface Route {
  names: string[]
  parameters: URLSearchParams
}

function current(): Route {
  const [address, search] = location.hash.replace(/^#\/?/, '').split('?')
  return { names: address.split('/').filter(Boolean).map(decodeURIComponent), parameters: new URLSearchParams(search) }
}

export function useRoute(): Route {
  const [route, setRoute] = useState(current)
  useLayoutEffect(() => { // later, the first letters of a fast user would be lost
    const follow = () => setRoute(current())
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  return route
}

export const link = (...names: string[]) => '#/' + path(...names)

/** The map around a queue or an exchange. The default exchange has the name that paths give it. */
export const mapLink = (vhost: string, kind: string, name: string) => link('map') + query({ vhost, [kind]: name || 'amq.default' })

export const exchangeLink = (vhost: string, name: string) => link('routing') + query({ vhost, exchange: name || 'amq.default' })

/** Changes a parameter in the address, without a new entry in the browser's history. */
export function setParameter(name: string, value: string) {
  const { names, parameters } = current()
  if (value) {
    parameters.set(name, value)
  } else {
    parameters.delete(name)
  }
  const search = parameters.toString()
  history.replaceState(null, '', link(...names) + (search && '?' + search))
  dispatchEvent(new HashChangeEvent('hashchange'))
}
