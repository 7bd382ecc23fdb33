// What the rows of shovels and of federation links have in common.
import type { ComponentChildren } from 'preact'
import { Badge, type Tone } from '../ui'

const TONES: Record<string, Tone | undefined> = { running: 'ok', starting: 'info', blocked: 'warning', terminated: 'critical', error: 'critical' }

export const State = ({ state }: { state: string }) => <Badge severity={TONES[state]}>{state}</Badge>

/** The first column has the most room, also on a narrow screen. */
export const Name = ({ reason, children }: { reason?: string; children: ComponentChildren }) => <>{children}{reason && <small class="reason">{reason}</small>}</>

/** The node names the virtual host of an end in this cluster. Any other end has only its URI. */
export const End = ({ name, vhost, uri }: { name?: string; vhost?: string; uri?: string }) => (
  <><bdi>{name}</bdi> {vhost === undefined ? <code class="setting">{uri}</code> : <span class="quiet">in <bdi>{vhost}</bdi></span>}</>
)
