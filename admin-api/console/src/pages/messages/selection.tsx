import { useState } from 'preact/hooks'
import { count } from '../../format'
import { Button } from '../../ui'
import type { QueuePath } from './listing'
import { ACTIONS, type Action, Repair } from './repair'

/** Positions, or all messages of a queue. */
export type Chosen = Set<number> | 'all'

/** A node takes no more in one call. */
export const MAX_CHOSEN = 1000

/**
 * What can be done with chosen messages.
 *
 * @param total the messages in the queue
 */
export function Selection({ path, chosen, total, onChosen }: { path: QueuePath; chosen: Chosen; total: number; onChosen: (chosen: Chosen) => void }) {
  const [action, setAction] = useState<Action>()
  const close = (isTried: boolean) => {
    setAction(undefined)
    if (isTried) {
      onChosen(new Set())
    }
  }
  return chosen !== 'all' && chosen.size === 0 ? null : (
    <>
      <div class="bar selected" role="group" aria-label="Selected messages">
        <strong>{chosen === 'all' ? 'The whole queue is' : count(chosen.size)} selected</strong>
        {(Object.keys(ACTIONS) as Action[]).map((one) => <Button key={one} onClick={() => setAction(one)}>{ACTIONS[one].verb}<span class="hidden"> the selected messages</span> …</Button>)}
        {chosen !== 'all' && total > chosen.size && <Button onClick={() => onChosen('all')}>Select the whole queue</Button>}
        <Button onClick={() => onChosen(new Set())}>Select none</Button>
      </div>
      {action && <Repair path={path} action={action} positions={chosen === 'all' ? undefined : [...chosen]} onClose={close} />}
    </>
  )
}
