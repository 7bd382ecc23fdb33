import { useState } from 'preact/hooks'
import { type Schema, change, download } from '../data/api'
import { count, plural } from '../format'
import { Removals, isHarmful, makeChange } from './impact'
import { Dialog, Form, Problem, Section, Table } from '../ui'

type Report = Schema<'ImportReport'>

interface File {
  name: string
  text: string
  report: Report
}

const MAX_SHOWN = 20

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

/** File.text() would replace invalid bytes, and so give a queue or a user another name. */
function decode(bytes: Uint8Array): string {
  const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8'
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw new Error(`The file is not valid ${encoding.toUpperCase()}: save it as UTF-8.`)
  }
}

/** What a file would change, before it does. */
function Plan({ file, onClose }: { file: File; onClose: () => void }) {
  const { counts, changed, refused, warnings, omitted, impact } = file.report
  const kinds = Object.entries(counts).filter(([, one]) => one.created + one.changed + one.unchanged + one.differing > 0)
  const total = kinds.reduce((sum, [, one]) => sum + one.created + one.changed, 0)
  const run = async () => {
    const query = { skip_refused: refused.length > 0, 'offer-undo': true }
    await makeChange(`${file.name} is imported${refused.length + omitted.length > 0 ? ' in part' : ''}.`, impact, async () => (await change('post', '/definitions', { query, body: file.text })).impact)
    onClose()
  }
  return (
    <Dialog title={`Import ${file.name}`} onClose={onClose}>
      <Table
        label="Changes"
        items={kinds}
        keyOf={([kind]) => kind}
        empty="The file has no definitions."
        columns={[
          { name: 'Kind', cell: ([kind]) => kind.replace('_', ' ') },
          { name: 'New', number: true, cell: ([, one]) => count(one.created) },
          { name: 'Replaced', number: true, cell: ([, one]) => count(one.changed) },
          { name: 'Same', number: true, cell: ([, one]) => count(one.unchanged) },
          { name: 'Different', number: true, cell: ([, one]) => count(one.differing) },
        ]}
      />
      <List title="Replaced" texts={changed} />
      <List title="Impossible here, and left out" texts={refused} />
      <List title="Not imported" texts={omitted} />
      <List title="Notes" texts={warnings.filter((text) => !omitted.includes(text))} />
      {isHarmful(impact) ? <Removals impact={impact} /> : <p class="quiet">{total === 0 ? 'Nothing would change.' : 'Nothing is deleted.'}</p>}
      {total > 0 && <Form action={run} danger={isHarmful(impact)} submit={`Import ${plural(total, 'definition')}`} onCancel={onClose} />}
    </Dialog>
  )
}

/** Virtual hosts, users, exchanges, queues, bindings and policies as a file, in the format of RabbitMQ. */
export function Definitions() {
  const [file, setFile] = useState<File>()
  const [error, setError] = useState<Error>()
  const [warning, setWarning] = useState<string>()
  const [isOver, setOver] = useState(false)
  const read = async (chosen?: globalThis.File) => {
    setError(undefined)
    setOver(false)
    if (chosen) {
      try {
        const text = decode(new Uint8Array(await chosen.arrayBuffer()))
        setFile({ name: chosen.name, text, report: await change('post', '/definitions', { query: { dry_run: true }, body: text }) })
      } catch (failure) {
        setError(failure as Error)
      }
    }
  }
  return (
    <Section title="Definitions">
      <div
        class={isOver ? 'bar drop over' : 'bar drop'}
        onDragOver={(event) => { event.preventDefault(); setOver(true) }}
        onDragLeave={() => setOver(false)}
        onDrop={(event) => { event.preventDefault(); read(event.dataTransfer?.files[0]) }}
      >
        <label>
          Import a file{' '}
          <input type="file" accept=".json,application/json" onChange={(event) => { read(event.currentTarget.files?.[0]); event.currentTarget.value = '' }} />
        </label>
        <button type="button" onClick={() => download('/definitions', {}, 'definitions.json').then(setWarning).catch(setError)}>Export</button>
      </div>
      <Problem error={error} />
      <List title="About the export" texts={warning ? [warning] : []} />
      <p class="quiet">Of this cluster or of RabbitMQ. You see what would change before it does.</p>
      {file && <Plan file={file} onClose={() => setFile(undefined)} />}
    </Section>
  )
}
