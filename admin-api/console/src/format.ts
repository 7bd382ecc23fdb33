import { ExactNumber, parseJson } from './data/json'

const whole = new Intl.NumberFormat('en')
const oneDigit = new Intl.NumberFormat('en', { maximumFractionDigits: 1 })

export const count = (n: number) => whole.format(n)

/** The API leaves out a figure that it does not know. */
export const ifKnown = (figure: number | undefined, format: (n: number) => string = count) => (figure === undefined ? 'unknown' : format(figure))

export const rate = (perSecond: number) =>
  perSecond === 0 ? '0/s' : (Math.abs(perSecond) >= 10 ? whole.format(Math.round(perSecond)) : oneDigit.format(perSecond)) + '/s'

export function bytes(n: number) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  let unit = 0
  while (n >= 1024 && unit < units.length - 1) {
    n /= 1024
    unit++
  }
  return `${unit === 0 || n >= 100 ? whole.format(Math.round(n)) : oneDigit.format(n)} ${units[unit]}`
}

export function duration(seconds: number) {
  const steps: [number, string][] = [[86400, 'd'], [3600, 'h'], [60, 'min']]
  const [size, unit] = steps.find(([size]) => seconds >= size * 2) ?? [1, 's']
  return `${whole.format(Math.round(seconds / size))} ${unit}`
}

/** A time of today, or with the day in front of it. */
export function moment(seconds: number) {
  const date = new Date(seconds * 1000)
  const time = date.toLocaleTimeString('en-GB')
  return date.toDateString() === new Date().toDateString() ? time : `${date.toLocaleDateString('en-GB', { dateStyle: 'medium' })}, ${time}`
}

/** "1 queue", "2 queues". */
export const plural = (n: number, one: string, many = one + 's') => `${count(n)} ${n === 1 ? one : many}`

export const capitalize = (text: string) => text.charAt(0).toUpperCase() + text.slice(1)

/** Makes a sentence of a node's clause. The key of a setting keeps its spelling at the beginning. */
export const sentence = (clause: string) => (/^\S+ (has no effect|does not apply)/.test(clause) ? clause : capitalize(clause)).replace(/\.?$/, '.')

// ---- settings of policies and arguments of queues, as lines of KEY = VALUE

/** Their values are texts, even if they look like numbers. The command line has the same rules in TypedValues. */
const TEXT_SETTING = /^(x-)?(alternate-exchange|dead-letter-(exchange|routing-key)|deduplication-header|transform|history-stream|federation-upstream(-set|-pattern)?|hash-(header|property))$/
const TEXT_OF_BRIDGE = /^(src|dest)-(queue|exchange(-key)?|address|consumer-name|cacertfile|secrets-file)$/
const isText = (key: string, text: string) => TEXT_SETTING.test(key) || TEXT_OF_BRIDGE.test(key) || (/^dest-(headers|secrets)$/.test(key) && !/^["[]/.test(text))

/** Their values are numbers in any spelling, such as 1e6 or 0.50. */
const NUMBER =
  /^(x-|src-|dest-)?(message-ttl|expires|consumer-timeout|max-(in-memory-)?(length|bytes)|max-length-bytes|delivery-limit|max-(delivery-rate|priority|hops|unacked)|tenant-max-(unacked|length|delivery-rate)|delayed-retry-(min|max)|cache-(size|ttl)|queue-version|quorum-(initial|target)-group-size|initial-cluster-size|stream-(max-segment|filter)-size-bytes|stream-partition-order|target-group-size|timeout|prefetch-count|reconnect-delay|retry|delete-after(-duration)?)$/

export const settingText = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value))

/** A text that would be read back as something else, such as "5", gets quotes. */
const lineOf = (key: string, value: unknown) => (typeof value === 'string' && !isText(key, value) && fromJson(key, value) !== value ? JSON.stringify(value) : settingText(value))

/** A value with several lines goes on in lines that begin with a space. */
const entryOf = (key: string, value: unknown) => `${key} = ${lineOf(key, value).replaceAll('\n', '\n  ')}`

export const settingLines = (settings: Record<string, unknown>) => Object.entries(settings).map(([key, value]) => entryOf(key, value)).join('\n')

/** A text area has only one kind of line end, and empty lines may follow a setting. */
const asShown = (line: string) => line.replace(/\r\n?/g, '\n').replace(/\n+$/, '')

/** @param stored the settings that the lines were made of. Reading trims a value, so one whose line is untouched is taken from here. */
export function parseSettings(lines: string, stored: Record<string, unknown> = {}) {
  const settings: Record<string, unknown> = {}
  for (const line of lines.split(/\n(?!\s)/).filter((one) => one.trim())) {
    const [, key, value] = /^([^=\s]+)\s*=(.*)$/s.exec(line.trim()) ?? []
    if (!key) {
      throw new Error(`Invalid setting: expected KEY = VALUE, got ${line.trim()}. Further lines of a value begin with a space.`)
    }
    const text = value.trim().replace(/\n\s+/g, '\n')
    const isUntouched = Object.hasOwn(stored, key) && asShown(line) === asShown(entryOf(key, stored[key]))
    settings[key] = isUntouched ? stored[key] : isText(key, text) ? text : fromJson(key, text)
  }
  return settings
}

/** The broker keeps integers of 64 bits, and prints other numbers as Java does. */
const isKeptAsTyped = (number: string) => /^-?\d{1,7}\.0$/.test(number) || (/^-?[1-9]\d*$/.test(number) && BigInt.asIntN(64, BigInt(number)) === BigInt(number))

/** What is no JSON is a text, and so is a number that would not be printed as it was typed, such as 1.50. */
function fromJson(key: string, text: string): unknown {
  try {
    const value = parseJson(text)
    return value instanceof ExactNumber && !isKeptAsTyped(text) && !NUMBER.test(key) ? text : value
  } catch {
    return text
  }
}

/** The name of a queue or an exchange, with its virtual host unless that is the usual one. */
export const nameOf = ({ vhost, name }: { vhost: string; name: string }) => (vhost === '/' ? name : `${name} in ${vhost}`)
