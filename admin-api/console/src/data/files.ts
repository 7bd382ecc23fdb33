import { type AnyParts, send } from './client'
import type { Parts, Route } from './types'

/** Saves a reply as a file, and returns what the node warns of. */
export async function download<R extends Route>(route: R, parts: Parts<R>, name: string) {
  const { text, warning } = await send('get', route, parts as AnyParts)
  save(new Blob([text], { type: 'application/json' }), name)
  return warning
}

export function save(content: Blob, name: string) {
  const address = URL.createObjectURL(content)
  Object.assign(document.createElement('a'), { href: address, download: name }).click()
  URL.revokeObjectURL(address)
}
