import { useState } from 'preact/hooks'
import { type ClusterHealth, type Me, type Member, change, hasTag, useOnce, useRead } from '../data/api'
import { Concerns, HealthLine, Notices, clusterConcerns } from './concerns'
import { Definitions } from './definitions'
import { bytes, count, duration, plural } from '../format'
import { NodeState } from './nodes'
import { Badge, Button, Dialog, Form, Irreversible, Notice, PageHeader, Problem, Scrolling, Section, Table } from '../ui'
import { link } from '../route'

type Group = ClusterHealth['groups'][number]

const CHANGES: Record<string, { title: string; text: string; submit: string }> = {
  draining: { title: 'Drain', submit: 'Drain', text: 'Other nodes take over what it leads. It keeps its replicas.' },
  active: { title: 'Resume', submit: 'Resume', text: 'It leads shards and serves clients again.' },
  leaving: { title: 'Remove', submit: 'Remove', text: 'Its replicas move to other nodes. Until then, Resume cancels the removal.' },
}

/** Says what a change of a node moves, before it does. */
function NodeChange({ node, state, onClose }: { node: Member; state: string; onClose: () => void }) {
  const put = (plan: boolean) => change('put', '/quorate/v1/nodes/{node}/state', { path: { node: String(node.id) }, body: { state, plan } })
  const { value: outcome, error } = useOnce(() => put(true))
  const { title, text, submit } = CHANGES[state]
  return (
    <Dialog title={`${title} node ${node.id}?`} onClose={onClose}>
      <p>{text}</p>
      <Problem error={error} />
      {outcome && (
        <>
          {outcome.moves.length > 0 && <p>Replicas of {plural(outcome.moves.length, 'shard')} move.</p>}
          {outcome.nodes_to_lose === 0 ? <Notice severity="warning">Afterwards no node may fail.</Notice> : <p>Afterwards {plural(outcome.nodes_to_lose, 'node')} may fail.</p>}
          {state === 'draining' && (outcome.may_stop
            ? <p>As the cluster is now, the node can be stopped when it leads nothing.</p>
            : <Notice severity="critical">Do not stop this node now: queues would have no majority without it.</Notice>)}
          {state === 'leaving' && <Irreversible reason="the number of a removed node is never used again" />}
          <Form action={async () => { await put(false); onClose() }} submit={submit} danger={state === 'leaving'} onCancel={onClose} />
        </>
      )}
    </Dialog>
  )
}

function Leader({ group, onError }: { group: Group; onError: (error: Error | undefined) => void }) {
  const [wanted, setWanted] = useState<number>()
  const move = async (node: number) => {
    setWanted(node)
    onError(undefined)
    await change('put', '/quorate/v1/groups/{group}/leader', { path: { group: String(group.id) }, body: { node } }).catch(onError)
    setWanted(undefined)
  }
  return (
    <select aria-label={`Leader of ${nameOf(group)}`} value={String(wanted ?? group.leader)} disabled={wanted !== undefined} onChange={(e) => move(Number(e.currentTarget.value))}>
      {group.replicas.map((replica) => <option key={replica.node} value={String(replica.node)} disabled={!replica.reachable}>node {replica.node}</option>)}
    </select>
  )
}

const nameOf = (group: Group) => (group.id < 0 ? 'catalog' : `shard ${group.id}`)

/** What a node has of a group. */
function Replica({ group, node }: { group: Group; node: number }) {
  const replica = group.replicas.find((one) => one.node === node)
  if (!replica) {
    return <span class="quiet">no replica</span>
  } else if (!replica.reachable) {
    return <Badge severity="critical">unreachable</Badge>
  } else if (!group.available) {
    return <Badge severity="degraded">waits</Badge>
  } else if (replica.behind! > 1000) {
    return <Badge severity="degraded">{count(replica.behind!)} entries behind</Badge>
  }
  return group.leader === node ? <Badge severity="ok">leads</Badge> : <Badge>follows</Badge>
}

/** The queues on the disks of which the nodes warn. */
function FillingQueues({ disks = [] }: { disks?: ClusterHealth['disks'] }) {
  const rows = disks.flatMap(({ node, seconds_until_full: seconds, queues }) => (seconds === undefined ? [] : queues.map((queue) => ({ node, seconds, ...queue }))))
  return rows.length === 0 ? null : (
    <Section title="Queues on filling disks">
      <Table
        label="Queues on filling disks"
        items={rows}
        keyOf={(row) => row.node + link(row.vhost, row.name)}
        empty="None."
        columns={[
          { name: 'Queue', cell: (row) => <a href={link('queues', row.vhost, row.name)}>{row.name}</a> },
          { name: 'Virtual host', wide: true, cell: (row) => row.vhost },
          { name: 'Size', number: true, cell: (row) => bytes(row.bytes) },
          { name: 'Growth', number: true, wide: true, cell: (row) => (row.bytes_per_second === 0 ? '–' : `${bytes(row.bytes_per_second)}/s`) },
          { name: 'Disk', cell: (row) => `node ${row.node}: full${row.seconds === 0 ? '' : ` in ${duration(row.seconds)}`}` },
        ]}
      />
    </Section>
  )
}

export function Cluster({ me }: { me: Me }) {
  const cluster = useRead('/quorate/v1/cluster', {})
  const nodes = useRead('/nodes', {})
  const [asked, setAsked] = useState<{ node: Member; state: string }>()
  const [error, setError] = useState<Error>()
  const figures = (name: string) => nodes.value?.find((node) => node.name === name)
  const mayChange = hasTag(me, 'administrator')
  const isSingle = cluster.value?.nodes.length === 1
  const button = (node: Member, state: string) => (
    <Button onClick={() => setAsked({ node, state })}>{CHANGES[state].title} …<span class="hidden"> node {node.id}</span></Button>
  )
  return (
    <>
      <PageHeader title="Cluster" about="The nodes, and the replicas that each of them holds." />
      <Problem error={error ?? cluster.error ?? nodes.error} />
      <HealthLine cluster={cluster.value} />
      <Concerns items={clusterConcerns(cluster.value)} />
      <Notices cluster={cluster.value} />
      <FillingQueues disks={cluster.value?.disks} />
      <Section title="Nodes">
        <Table
          label="Nodes"
          items={cluster.value?.nodes}
          keyOf={(node) => node.name}
          empty="None."
          columns={[
            { name: 'Node', cell: (node) => node.name },
            { name: 'State', cell: (node) => <NodeState node={node} /> },
            { name: 'Memory', number: true, wide: true, cell: (node) => { const one = figures(node.name); return one?.mem_used === undefined ? '–' : bytes(one.mem_used) } },
            // the limit is the present use, plus what messages may still take
            { name: 'Memory left for messages', number: true, wide: true, cell: (node) => { const one = figures(node.name); return one?.mem_used === undefined ? '–' : bytes(one.mem_limit! - one.mem_used) } },
            { name: 'Free disk', number: true, wide: true, cell: (node) => { const one = figures(node.name); return one?.disk_free === undefined ? '–' : bytes(one.disk_free) } },
            { name: 'Runs for', number: true, wide: true, cell: (node) => { const one = figures(node.name); return one?.uptime === undefined ? '–' : duration(one.uptime / 1000) } },
            { name: 'Version', wide: true, cell: (node) => node.version || '–' },
            ...(mayChange && !isSingle ? [{ name: '', cell: (node: Member) => <div class="actions">{button(node, node.state === 'active' ? 'draining' : 'active')}{node.state !== 'leaving' && button(node, 'leaving')}</div> }] : []),
          ]}
        />
      </Section>
      <Section title="Raft groups" about="The catalog has the definitions, and each shard has a part of the queues.">
        <Scrolling label="Which node holds what"><Table
          label="Raft groups"
          items={cluster.value?.groups}
          keyOf={(group) => String(group.id)}
          empty="None."
          columns={[
            { name: 'Group', cell: nameOf },
            {
              name: 'Leader',
              cell: (group) =>
                !group.available ? <Badge severity="critical">none</Badge>
                : mayChange && !isSingle ? <Leader group={group} onError={setError} />
                : `node ${group.leader}`,
            },
            ...(cluster.value?.nodes ?? []).map((node) => ({ name: `Node ${node.id}`, cell: (group: Group) => <Replica group={group} node={node.id} /> })),
          ]}
        /></Scrolling>
      </Section>
      {mayChange && <Definitions />}
      {asked && <NodeChange {...asked} onClose={() => setAsked(undefined)} />}
    </>
  )
}
