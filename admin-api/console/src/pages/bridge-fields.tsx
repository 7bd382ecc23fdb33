// What the forms of shovels and of upstreams have in common. A form writes back as it was whatever the user has not changed.
import { useState } from 'preact/hooks'
import { change, create, read, useVhosts, withEdits } from '../data/api'
import { parseSettings, settingLines } from '../format'
import { Choice, Lines, Row, Text } from '../ui'

/** The keys of a shovel or an upstream, as the node shows them: with a placeholder for each secret. */
export type Keys = Record<string, unknown>

export interface Stored {
  vhost: string
  name: string
  keys: Keys
}

const ROUTE = '/parameters/{component}/{vhost}/{name}'

/** No virtual host has this name. */
export const BY_URI = ''

/** Where a bridge is defined, and how it is saved. Without `stored` it is a new one. */
export function useDefinition(component: string, stored?: Stored) {
  const vhosts = useVhosts()
  const [name, setName] = useState(stored?.name ?? '')
  const [chosen, setVhost] = useState(stored?.vhost)
  const vhost = chosen ?? vhosts[0] ?? '/'
  const save = async (value: Keys) => {
    const path = { component, vhost, name }
    if (!stored) {
      return create(ROUTE, { path, body: { value } })
    }
    // The route of one parameter would bring its secrets into the browser.
    const current = (await read('/parameters/{component}/{vhost}', { path: { component, vhost } })).find((one) => one.name === name)
    if (!current) {
      throw new Error('Someone else has deleted it meanwhile, so nothing is saved.')
    }
    return change('put', ROUTE, { path, body: { value: withEdits(current.value as Keys, stored.keys, value) } })
  }
  const fields = !stored && (
    <Row>
      <Text label="Name" value={name} onValue={setName} required />
      <Choice label="Virtual host" value={vhost} onValue={setVhost} options={vhosts} />
    </Row>
  )
  return { vhost, fields, save }
}

export const deleteBridge = (component: string, { vhost, name }: { vhost: string; name: string }) => change('delete', ROUTE, { path: { component, vhost, name } })

/** A key has one URI or a list of them. */
export const uriText = (uri: unknown) => [uri ?? []].flat().join(' ')

/**
 * The broker and the virtual host of one end.
 *
 * @param preset a virtual host of this cluster, or BY_URI
 * @param stored the URI that the preset stands for; missing for a new bridge
 */
export function usePlace(label: string, preset: string, stored?: unknown) {
  const vhosts = useVhosts()
  const [chosen, setPlace] = useState<string>()
  const presetText = preset === BY_URI ? uriText(stored) : ''
  const [text, setText] = useState(presetText)
  const place = chosen ?? preset
  const isMoved = place !== preset || (place === BY_URI && text !== presetText)
  const typed = text.trim().split(/\s+/)
  const entered = place !== BY_URI ? `amqp:///${encodeURIComponent(place)}` : typed.length === 1 ? typed[0] : typed
  const local = [...new Set([preset, ...vhosts])].filter((one) => one !== BY_URI).sort()
  const hint = stored === undefined ? 'Such as amqps://user:password@host/vhost.' : 'A hidden password is kept as long as no URI of this form changes. Otherwise write it again.'
  const fields = (
    <>
      <Choice label={label} value={place} onValue={setPlace} options={[...local.map((one): [string, string] => [one, `Virtual host ${one}`]), [BY_URI, 'What a URI names']]} />
      {place === BY_URI && <Text label="URI" value={text} onValue={setText} hint={hint} required />}
    </>
  )
  return { fields, vhost: place, isMoved, uri: stored === undefined || isMoved ? entered : stored }
}

/** The keys that have no field of their own. */
export function useFurtherKeys(all: Keys, shown: string[], example: string) {
  const stored = Object.fromEntries(Object.entries(all).filter(([key]) => !shown.includes(key)))
  const [lines, setLines] = useState(settingLines(stored))
  const isOn = (key: string) => new RegExp(`^${key}\\s*=\\s*true\\s*$`, 'm').test(lines)
  const parse = () => {
    const keys = parseSettings(lines, stored)
    const twice = Object.keys(keys).find((key) => shown.includes(key))
    if (twice) {
      throw new Error(`${twice} has a field of its own: remove it from the further settings.`)
    }
    return keys
  }
  return { parse, isOn, field: <Lines label="Further settings" value={lines} onValue={setLines} rows={3} hint={`RabbitMQ's keys, one a line, such as ${example}.`} /> }
}
