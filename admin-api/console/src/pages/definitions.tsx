import { Download } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { download, useVhosts } from '../data/api'
import { Button, Choice, Notice, Problem, Section } from '../ui'
import { type Chosen, Import, scopes } from './import'

/** File.text() would replace invalid bytes, and so give a queue or a user another name. */
function decode(bytes: Uint8Array): string {
  const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8'
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw new Error(`The file is not valid ${encoding.toUpperCase()}: save it as UTF-8.`)
  }
}

/** Virtual hosts, users, exchanges, queues, bindings and policies as a file, in the format of RabbitMQ. */
export function Definitions() {
  const vhosts = useVhosts()
  const [vhost, setVhost] = useState('')
  const [file, setFile] = useState<Chosen>()
  const [outcome, setOutcome] = useState<{ error?: Error; warning?: string }>({})
  const [isOver, setOver] = useState(false)
  const choose = async (chosen?: File) => {
    setOutcome({})
    setOver(false)
    try {
      setFile(chosen && { name: chosen.name, text: decode(new Uint8Array(await chosen.arrayBuffer())) })
    } catch (error) {
      setOutcome({ error: error as Error })
    }
  }
  const save = () =>
    (vhost ? download('/definitions/{vhost}', { path: { vhost } }, `definitions-${vhost}.json`) : download('/definitions', {}, 'definitions.json'))
      .then((warning) => setOutcome({ warning }), (error: Error) => setOutcome({ error }))
  return (
    <Section title="Definitions" about="Users, queues, exchanges, bindings and policies as a file, which RabbitMQ reads and writes too. It has no messages.">
      <div class="bar ends">
        <Choice label="Export of" value={vhost} onValue={setVhost} options={scopes(vhosts)} />
        <Button icon={Download} onClick={save}>Export</Button>
      </div>
      <div
        class={isOver ? 'bar drop over' : 'bar drop'}
        onDragOver={(event) => { event.preventDefault(); setOver(true) }}
        onDragLeave={() => setOver(false)}
        onDrop={(event) => { event.preventDefault(); choose(event.dataTransfer?.files[0]) }}
      >
        <label>
          Import a file{' '}
          <input type="file" accept=".json,application/json" onChange={(event) => { choose(event.currentTarget.files?.[0]); event.currentTarget.value = '' }} />
        </label>
        <span class="quiet">You see what would change before it does.</span>
      </div>
      <Problem error={outcome.error} />
      {outcome.warning && <Notice severity="info" title="About the export:" role="status">{outcome.warning}</Notice>}
      {file && <Import file={file} vhosts={vhosts} onClose={() => setFile(undefined)} />}
    </Section>
  )
}
