import { useState } from 'preact/hooks'
import { count } from '../../format'
import { Button } from '../../ui'
import type { QueuePath } from './listing'
import { ACTIONS, type Action, Repair } from './repair'
import type { Selector } from './selector'

/** Positions, or all messages of a queue that its selector chooses. */
export type Chosen = Set<number> | 'all'

/** A node takes no more in one call. */
export const MAX_CHOSEN = 1000

/**
 * What can be done with chosen messages.
 *
 * @param total the messages in the queue
 */
export function Selection({ path, selector, chosen, total, onChosen }: { path: QueuePath; selector?: Selector; chosen: Chosen; total: number; onChosen: (chosen: Chosen) => void }) {
  const [action, setAction] = useState<Action>()
  const close = (isTried: boolean) => {
    setAction(undefined)
    if (isTried) {
      onChosen(new Set())
    }
  }
  const kind = selector?.header ? 'header' : selector?.source ? 'source' : 'routing key'
  return chosen !== 'all' && chosen.size === 0 ? null : (
    <>
      <div class="bar selected" role="group" aria-label="Selected messages">
        <strong>{chosen !== 'all' ? count(chosen.size) : selector ? `All messages with this ${kind} are` : 'The whole queue is'} selected</strong>
        {(Object.keys(ACTIONS) as Action[]).map((one) => <Button key={one} onClick={() => setAction(one)}>{ACTIONS[one].verb}<span class="hidden"> the selected messages</span> …</Button>)}
        {chosen !== 'all' && total > chosen.size && <Button onClick={() => onChosen('all')}>{selector ? `Select all with this ${kind}` : 'Select the whole queue'}</Button>}
        <Button onClick={() => onChosen(new Set())}>Select none</Button>
      </div>
      {action && <Repair path={path} action={action} positions={chosen === 'all' ? undefined : [...chosen]} selector={chosen === 'all' ? selector : undefined} onClose={close} />}
    </>
  )
}
