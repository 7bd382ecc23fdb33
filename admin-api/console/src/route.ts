import { useLayoutEffect, useState } from 'preact/hooks'

/** The address after '#': the names in its path, and the parameters of the screen. */
export interface Route {
  names: string[]
  parameters: URLSearchParams
}

/** A name that someone has typed can have a percent sign that begins no escape. */
function decode(name: string) {
  try {
    return decodeURIComponent(name)
  } catch {
    return name
  }
}

function current(): Route {
  const [, address, search] = /^#?([^?]*)(.*)$/s.exec(location.hash)!
  return { names: address.split('/').filter(Boolean).map(decode), parameters: new URLSearchParams(search) }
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

export const link = (...names: string[]) => '#/' + names.map(encodeURIComponent).join('/')

/** The parameters of a link, without the empty ones. */
export const query = (values: Record<string, string | undefined>) => '?' + new URLSearchParams(Object.entries(values).flatMap(([name, value]) => (value ? [[name, value]] : [])))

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

/**
 * Lets Back return to the place in a long list. The browser tries that too early, before the list has its length.
 *
 * @param isReady whether the list has its length
 */
export function usePlace(isReady: boolean) {
  const [top] = useState<number | undefined>(history.state?.top)
  useLayoutEffect(() => {
    if (!isReady) {
      return
    }
    if (top !== undefined) {
      scrollTo(0, top)
    }
    const note = () => history.replaceState({ top: scrollY }, '')
    addEventListener('click', note, true)
    return () => removeEventListener('click', note, true)
  }, [isReady])
}
