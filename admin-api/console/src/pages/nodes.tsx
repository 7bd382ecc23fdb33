import { Server } from 'lucide-preact'
import { type ClusterHealth, type Member, useFreshness } from '../data/api'
import { bytes, count, duration } from '../format'
import { Badge, Meter, Section } from '../ui'

type Disk = ClusterHealth['disks'][number]

/** More marks than these could not be told apart. */
const MAX_MARKS = 48

/** An old page must not say that a node works. */
export function NodeState({ node }: { node: Member }) {
  const { outage } = useFreshness()
  if (outage) {
    return <Badge>unknown</Badge>
  } else if (!node.reachable) {
    return <Badge severity="critical">unreachable</Badge>
  }
  return <Badge severity={node.state === 'active' ? 'ok' : 'info'}>{node.state}</Badge>
}

/** Each shard has its place in the row of each node, so that a column shows its replicas. */
function Shards({ node, groups }: { node: Member; groups: ClusterHealth['groups'] }) {
  const roles = groups.filter((group) => group.id >= 0).map((group) => {
    const replica = group.replicas.find((one) => one.node === node.id)
    return { id: group.id, role: !replica ? 'none' : !replica.reachable ? 'unreachable' : group.available && group.leader === node.id ? 'leader' : 'follower' }
  })
  const held = roles.filter((one) => one.role !== 'none').length
  return (
    <div>
      <div class="marks" aria-hidden="true">
        {roles.length <= MAX_MARKS && roles.map(({ id, role }) => <span key={id} class={'mark ' + role} title={`shard ${id}: ${role === 'none' ? 'no replica' : role}`} />)}
      </div>
      <small>leads {count(roles.filter((one) => one.role === 'leader').length)} of {count(held)} {held === 1 ? 'shard' : 'shards'}</small>
    </div>
  )
}

/** The bar ends where the disk's alarm begins. */
function DiskUse({ disk }: { disk?: Disk }) {
  if (!disk) {
    return <div><Meter value={0} max={0} /><small>disk unknown</small></div>
  }
  const used = disk.queue_bytes + disk.log_bytes + disk.other_bytes
  const seconds = disk.seconds_until_full
  return (
    <div>
      <Meter value={used} max={used + disk.room_bytes} severity={seconds === undefined ? undefined : seconds === 0 ? 'critical' : 'warning'} />
      <small>{seconds === undefined ? `${bytes(disk.room_bytes)} free on disk` : seconds === 0 ? 'disk is full' : `disk full in ${duration(seconds)}`}</small>
    </div>
  )
}

export const Nodes = ({ cluster }: { cluster: ClusterHealth }) => (
  <Section title="Nodes" actions={<a href="#/cluster">Details of the cluster</a>}>
    <ul class="nodes">
      {cluster.nodes.map((node) => (
        <li key={node.id} class={node.reachable ? undefined : 'lost'}>
          <p><Server aria-hidden="true" /><strong>Node {node.id}</strong> <small>{node.name}</small> <NodeState node={node} /></p>
          <Shards node={node} groups={cluster.groups} />
          <DiskUse disk={cluster.disks.find((one) => one.node === node.id)} />
        </li>
      ))}
    </ul>
    <p class="marks legend" aria-hidden="true"><span class="mark leader" /> leader <span class="mark follower" /> follower <span class="mark unreachable" /> unreachable</p>
  </Section>
)
