import type { Item } from '../data/api'
import { count } from '../format'

type Difference = Item<'ImportReport', 'differences'>

const MAX_SHOWN = 50

const ACTIONS: Record<string, { word: string; severity: string } | undefined> = {
  change: { word: 'Replaced', severity: 'warning' },
  differ: { word: 'Stays different', severity: 'degraded' },
  add: { word: 'New', severity: 'ok' },
}

/** JSON tells the text "5" from the number, and shows an outer space. */
const Value = ({ value }: { value: unknown }) => (value === undefined ? <span class="quiet">none</span> : <code><bdi>{JSON.stringify(value)}</bdi></code>)

function Entry({ difference: { action, text, fields } }: { difference: Difference }) {
  return (
    <li>
      <span class="badge" data-severity={ACTIONS[action]?.severity}>{ACTIONS[action]?.word}</span> <bdi>{text}</bdi>
      {fields.map((field) => (
        <div key={field.name}>
          <bdi class="quiet">{field.name}</bdi>: {action !== 'add' && <><Value value={field.old_value} /> → </>}<Value value={field.new_value} />
        </div>
      ))}
    </li>
  )
}

/** The old and new values of an import. Additions come last, because a slip in them removes nothing. */
export function Differences({ differences, omitted }: { differences: Difference[]; omitted: number }) {
  const shown = Object.keys(ACTIONS).flatMap((action) => differences.filter((one) => one.action === action)).slice(0, MAX_SHOWN)
  const further = differences.length - shown.length + omitted
  return (
    <>
      <ul class="concerns" aria-label="Old and new values">{shown.map((one, i) => <Entry key={i} difference={one} />)}</ul>
      {further > 0 && <p class="quiet">and {count(further)} more</p>}
    </>
  )
}
