const isSame = (one: unknown, other: unknown) => JSON.stringify(one) === JSON.stringify(other)

/**
 * Applies what the user has changed in a form to what the node has now, so that a PUT keeps the changes of others. It throws if both have changed one field.
 *
 * @param opened what the form began with
 */
export function withEdits<T extends object>(current: T, opened: T, edited: T): T {
  const [now, before, mine] = [current, opened, edited].map((one) => new Map<string, unknown>(Object.entries(one)))
  for (const key of new Set([...before.keys(), ...mine.keys()])) {
    if (isSame(mine.get(key), before.get(key))) {
      continue
    }
    if (!isSame(now.get(key), before.get(key)) && !isSame(now.get(key), mine.get(key))) {
      throw new Error(`Someone else has changed ${key} meanwhile, so nothing is saved. Close this window, and edit again.`)
    }
    if (mine.has(key)) {
      now.set(key, mine.get(key))
    } else {
      now.delete(key)
    }
  }
  return Object.fromEntries(now) as T
}
