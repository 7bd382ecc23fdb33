import { useState } from 'preact/hooks'
import { type Schema, change, useOnce } from '../data/api'
import { count, plural } from '../format'
import { Button, Choice, Dialog, Form, Loading, Notice, Problem, Table } from '../ui'
import { Differences } from './differences'
import { Removals, isHarmful, makeChange } from './impact'

type Report = Schema<'ImportReport'>

export interface Chosen {
  name: string
  text: string
}

const MAX_SHOWN = 20

/** The options of a choice. An empty name stands for the whole cluster. */
export const scopes = (vhosts: string[]) => [['', 'The whole cluster'], ...vhosts.map((one) => [one, `Virtual host ${one}`])] as [string, string][]

const send = (body: string, vhost: string, query: { dry_run?: boolean; skip_refused?: boolean; 'offer-undo'?: boolean }) =>
  vhost ? change('post', '/definitions/{vhost}', { path: { vhost }, query, body }) : change('post', '/definitions', { query, body })

const sum = ({ counts }: Report, field: 'created' | 'changed') => Object.values(counts).reduce((total, one) => total + one[field], 0)

function List({ title, texts }: { title: string; texts: string[] }) {
  if (texts.length === 0) {
    return null
  }
  return (
    <div>
      <strong>{title}</strong>
      <ul class="concerns">{texts.slice(0, MAX_SHOWN).map((text) => <li key={text}>{text}</li>)}</ul>
      {texts.length > MAX_SHOWN && <p class="quiet">and {count(texts.length - MAX_SHOWN)} more</p>}
    </div>
  )
}

/** What an import does, or has done. */
function Changes({ report: { counts, differences, omitted_differences, refused, warnings, omitted } }: { report: Report }) {
  return (
    <>
      <Table
        label="Changes"
        items={Object.entries(counts).filter(([, one]) => one.created + one.changed + one.unchanged + one.differing > 0)}
        keyOf={([kind]) => kind}
        empty="The file has no definitions that can be imported."
        columns={[
          { name: 'Kind', cell: ([kind]) => kind.replace('_', ' ') },
          { name: 'New', number: true, cell: ([, one]) => count(one.created) },
          { name: 'Replaced', number: true, cell: ([, one]) => count(one.changed) },
          { name: 'Same', number: true, cell: ([, one]) => count(one.unchanged) },
          { name: 'Different', number: true, cell: ([, one]) => count(one.differing) },
        ]}
      />
      <Differences differences={differences} omitted={omitted_differences} />
      <List title="Refused, and left out" texts={refused} />
      <List title="Not imported" texts={omitted} />
      <List title="Notes" texts={warnings.filter((text) => !omitted.includes(text))} />
    </>
  )
}

const outcome = (file: Chosen, { refused, omitted }: Report) => `${file.name} is imported${refused.length + omitted.length > 0 ? ' in part' : ''}.`

function Plan({ file, vhost, onDone, onClose }: { file: Chosen; vhost: string; onDone: (report: Report) => void; onClose: () => void }) {
  const { value: plan, error } = useOnce(() => send(file.text, vhost, { dry_run: true }))
  if (!plan) {
    return error ? <Problem error={error} /> : <Loading />
  } else if (!plan.can_skip_refused) {
    return (
      <>
        <Notice severity="critical" role="alert" title="This file cannot be imported.">Mend what is refused, and choose the file again.</Notice>
        <List title="Refused" texts={plan.refused} />
      </>
    )
  }
  const total = sum(plan, 'created') + sum(plan, 'changed')
  const run = () =>
    makeChange(outcome(file, plan), plan.impact, async () => {
      const report = await send(file.text, vhost, { skip_refused: plan.refused.length > 0, 'offer-undo': true })
      onDone(report)
      return report.impact
    })
  return (
    <>
      <Changes report={plan} />
      {isHarmful(plan.impact) ? <Removals impact={plan.impact} /> : <p class="quiet">{total === 0 ? 'Nothing would change.' : 'Nothing is deleted.'}</p>}
      {total > 0 && <Form action={run} danger={isHarmful(plan.impact)} submit={`Import ${plural(total, 'definition')}`} onCancel={onClose} />}
    </>
  )
}

/** Shows what a file would change, and afterwards what it has changed. */
export function Import({ file, vhosts, onClose }: { file: Chosen; vhosts: string[]; onClose: () => void }) {
  const [vhost, setVhost] = useState('')
  const [done, setDone] = useState<Report>()
  return (
    <Dialog title={`Import ${file.name}`} onClose={onClose}>
      {done ? (
        <>
          <Notice severity={done.refused.length + done.omitted.length > 0 ? 'warning' : 'ok'} role="status" title={outcome(file, done)}>
            It has created {plural(sum(done, 'created'), 'definition')}, and replaced {count(sum(done, 'changed'))}.
          </Notice>
          <Changes report={done} />
          <div class="actions"><Button kind="main" onClick={onClose}>Done</Button></div>
        </>
      ) : (
        <>
          <Choice label="Import into" value={vhost} onValue={setVhost} options={scopes(vhosts)} hint="For the export of one virtual host, choose the one that is to get its definitions." />
          <Plan key={vhost} file={file} vhost={vhost} onDone={setDone} onClose={onClose} />
        </>
      )}
    </Dialog>
  )
}
