import { type ComponentChildren, createContext } from 'preact'
import { useContext, useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Problem } from './status'

function Field({ label, hint, children }: { label: string; hint?: ComponentChildren; children: (id: string) => ComponentChildren }) {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children(id)}
      {hint && <small>{hint}</small>}
    </div>
  )
}

interface Input {
  label: string
  value: string
  onValue: (value: string) => void
  hint?: ComponentChildren
  type?: 'text' | 'password' | 'number'
  placeholder?: string
  autocomplete?: string
  pattern?: string
  title?: string
  required?: boolean
  autofocus?: boolean
  readonly?: boolean
  /** The id of a datalist with suggestions. */
  list?: string
}

export const Text = ({ label, value, onValue, hint, type = 'text', ...rest }: Input) => (
  <Field label={label} hint={hint}>
    {(id) => <input id={id} type={type as 'text'} value={value} onInput={(e) => onValue(e.currentTarget.value)} autocomplete="off" spellcheck={false} {...rest} />}
  </Field>
)

export const Lines = ({ label, value, onValue, rows, hint, required }: { label: string; value: string; onValue: (value: string) => void; rows: number; hint?: ComponentChildren; required?: boolean }) => (
  <Field label={label} hint={hint}>
    {(id) => <textarea id={id} rows={rows} value={value} onInput={(e) => onValue(e.currentTarget.value)} spellcheck={false} required={required} />}
  </Field>
)

export function Choice({ label, value, onValue, options, hint, disabled }: {
  label: string
  value: string
  onValue: (value: string) => void
  options: (string | [string, string])[]
  hint?: ComponentChildren
  disabled?: boolean
}) {
  return (
    <Field label={label} hint={hint}>
      {(id) => (
        <select id={id} value={value} disabled={disabled} onChange={(e) => onValue(e.currentTarget.value)}>
          {options.map((option) => {
            const [key, text] = typeof option === 'string' ? [option, option] : option
            return <option key={key} value={key}>{text}</option>
          })}
        </select>
      )}
    </Field>
  )
}

export const Check = ({ label, value, onValue, disabled }: { label: ComponentChildren; value: boolean; onValue: (value: boolean) => void; disabled?: boolean }) => (
  <label class="check"><input type="checkbox" checked={value} disabled={disabled} onChange={(e) => onValue(e.currentTarget.checked)} /><span>{label}</span></label>
)

/** Puts fields side by side while there is room. */
export const Row = ({ children }: { children: ComponentChildren }) => <div class="row">{children}</div>

/** The node can reply between the two clicks of a double click. */
const ignoreSecondClick = (event: MouseEvent) => event.detail > 1 && event.preventDefault()

/** The action of a form, while it runs. */
export interface Running {
  /** Missing if it cannot be stopped. */
  stop?: () => void
}

/** Tells the dialog around a form what runs in it. */
export const OnRunning = createContext<(running?: Running) => void>(() => {})

/** A form that says what went wrong, or what is done, and cannot be sent twice at a time. */
export function Form({ action, submit, other, danger, children, progress, onStop, onCancel }: {
  action: () => Promise<string | void>
  submit: ComponentChildren
  /** A second way to send the form, which Enter does not choose. */
  other?: { submit: string; action: () => Promise<string | void> }
  danger?: boolean
  children?: ComponentChildren
  /** How far the action is, such as "3 of 20 done". */
  progress?: string
  /** Ends an action of several steps early. */
  onStop?: () => void
  onCancel?: () => void
}) {
  const [state, setState] = useState<{ isBusy?: boolean; done?: string; error?: Error }>({})
  const cancel = useRef<HTMLButtonElement>(null)
  // Enter alone must not lose anything: the attribute is for a new window, the effect for one that is open
  const isQuestion = danger === true && !children
  useEffect(() => {
    if (isQuestion) {
      cancel.current?.focus()
    }
  }, [])
  const onRunning = useContext(OnRunning)
  useLayoutEffect(() => {
    if (state.isBusy) {
      onRunning({ stop: onStop })
      return () => onRunning(undefined)
    }
  }, [state.isBusy])
  const leave = state.isBusy ? onStop : onCancel
  const send = async (event: SubmitEvent) => {
    event.preventDefault()
    if (state.isBusy) {
      return
    }
    setState({ isBusy: true })
    try {
      setState({ done: (await (other && event.submitter?.dataset.other ? other.action() : action())) || '' })
    } catch (error) {
      setState({ error: error as Error })
    }
  }
  return (
    <form onSubmit={send}>
      {children}
      <Problem error={state.error} />
      <div class="actions">
        <button type="submit" class={danger ? 'danger' : 'main'} aria-disabled={state.isBusy} onClick={ignoreSecondClick}>{submit}</button>
        {other && <button type="submit" data-other="true" aria-disabled={state.isBusy} onClick={ignoreSecondClick}>{other.submit}</button>}
        {onCancel && <button ref={cancel} type="button" autofocus={isQuestion} aria-disabled={!leave} onClick={() => leave?.()}>{state.isBusy && onStop ? 'Stop' : 'Cancel'}</button>}
        <output>{state.isBusy ? `${progress ?? 'In progress'} …` : state.done}</output>
      </div>
    </form>
  )
}
