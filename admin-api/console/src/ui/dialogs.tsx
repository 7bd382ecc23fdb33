import { X } from 'lucide-preact'
import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Form, OnRunning, type Running } from './forms'
import { Notice } from './status'

/**
 * A window above the page. The browser keeps the focus in it, closes it with Escape, and gives the focus back.
 * While the action of its form runs, it stays open, and an attempt to close it stops the action if that is possible.
 */
export function Dialog({ title, isLarge, onClose, children }: { title: string; isLarge?: boolean; onClose: () => void; children: ComponentChildren }) {
  const dialog = useRef<HTMLDialogElement>(null)
  const id = useId()
  // before the browser takes the next key, which may be Escape
  useLayoutEffect(() => {
    const element = dialog.current!
    element.showModal()
    return () => element.close()
  }, [])
  const [running, setRunning] = useState<Running>()
  const onEscape = (event: Event) => {
    if (running) {
      event.preventDefault()
      running.stop?.()
    }
  }
  // a browser lets no page refuse a second Escape
  const onClosed = () => (running ? dialog.current!.showModal() : onClose())
  const leave = running ? running.stop : onClose
  return (
    <dialog ref={dialog} class={isLarge ? 'large' : undefined} aria-labelledby={id} onCancel={onEscape} onClose={(event) => event.currentTarget.isConnected && onClosed()}>
      <h2 id={id}>{title}</h2>
      <OnRunning.Provider value={setRunning}>{children}</OnRunning.Provider>
      <button type="button" class="close" aria-label="Close the window" aria-disabled={!leave} onClick={() => leave?.()}><X aria-hidden="true" /></button>
    </dialog>
  )
}

/** Says before a step that it has no way back, or that a part of it has none. */
export const Irreversible = ({ part, reason }: { part?: string; reason?: string }) => (
  <Notice severity="warning">This cannot be undone{part && <> for <bdi>{part}</bdi></>}{reason && `, because ${reason}`}.</Notice>
)

/** A question before something is lost for good. */
export function Question({ title, submit, action, onClose, children }: {
  title: string
  submit: string
  action: () => Promise<unknown>
  onClose: () => void
  children: ComponentChildren
}) {
  const run = async () => {
    await action()
    onClose()
  }
  return (
    <Dialog title={title} onClose={onClose}>
      <p>{children}</p>
      <Irreversible />
      <Form action={run} submit={submit} danger onCancel={onClose} />
    </Dialog>
  )
}
