declare global {
  interface JSON {
    rawJSON(text: string): unknown
  }
}

/** A number that JavaScript would write differently, such as 1234567890123456789 or 1.0. JSON.stringify writes its digits. */
export class ExactNumber {
  constructor(private readonly digits: string) {}

  toString() {
    return this.digits
  }

  toJSON() {
    return JSON.rawJSON(this.digits)
  }
}

/** Reads JSON of a user. Its numbers keep their digits. */
export function parseJson(text: string): unknown {
  if (!('rawJSON' in JSON)) {
    throw new Error('This browser would round long numbers. The console needs Chrome 114, Firefox 135, Safari 18.4 or a later one.')
  }
  return JSON.parse(text, (_, value, context?: { source: string }) =>
    typeof value === 'number' && String(value) !== context!.source ? new ExactNumber(context!.source) : value)
}

/** The fields of replies that have the values of users. */
const OF_USERS = /(arguments|properties|definition|headers|value)$/

/** Reads a reply. The node's own figures are plain numbers, also where it writes 2.0. */
export const parseReply = (text: string) => withPlainFigures(parseJson(text))

function withPlainFigures(value: unknown): unknown {
  if (value instanceof ExactNumber) {
    return Number(value.toString())
  } else if (Array.isArray(value)) {
    return value.map(withPlainFigures)
  } else if (typeof value === 'object' && value !== null) {
    return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, OF_USERS.test(name) ? field : withPlainFigures(field)]))
  }
  return value
}
