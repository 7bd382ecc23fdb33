import dagre from '@dagrejs/dagre'
import { useMemo } from 'preact/hooks'

export interface Box {
  id: string
  /** Classes of the style sheet. */
  look: string
  title: string
  lines: string[]
  /** All that the box says, for a tooltip and for those who do not see it. */
  label: string
  href?: string
  /** A second link, below the box. */
  more?: { text: string; label: string; href: string }
}

export interface Arrow {
  from: string
  to: string
  look: string
  /** It does not change with the figures, and tells arrows between the same boxes apart. */
  name: string
  figure: string
}

const WIDTH = 164
const HEIGHT = 56
const MORE_HEIGHT = 24
const LETTER_WIDTH = 6.6

const cut = (text: string, letters: number) => ([...text].length > letters ? [...text].slice(0, letters - 1).join('') + '…' : text)
const captionOf = (arrow: Arrow) => cut(arrow.name, 18)
const keyOf = (arrow: Arrow) => JSON.stringify([arrow.from, arrow.to, arrow.name])

/** The library keeps its nodes in plain objects, so it gets numbers in place of the users' names. */
function layOut(boxes: Box[], arrows: Arrow[]) {
  const numbers = new Map(boxes.map((box) => box.id).sort().map((id, i) => [id, String(i)]))
  const graph = new dagre.graphlib.Graph({ multigraph: true })
  graph.setGraph({ rankdir: 'LR', nodesep: MORE_HEIGHT + 2, ranksep: 28, edgesep: 14, marginx: 6, marginy: MORE_HEIGHT })
  numbers.forEach((number) => graph.setNode(number, { width: WIDTH, height: HEIGHT }))
  const edges = new Map(
    [...arrows].sort((a, b) => keyOf(a).localeCompare(keyOf(b))).map((arrow, i) => {
      const edge = { v: numbers.get(arrow.from)!, w: numbers.get(arrow.to)!, name: String(i) }
      graph.setEdge(edge, { width: Math.max(7, captionOf(arrow).length) * LETTER_WIDTH, height: 28, labelpos: 'c' })
      return [keyOf(arrow), edge]
    }),
  )
  dagre.layout(graph)
  return {
    size: graph.graph() as { width: number; height: number },
    box: (id: string) => graph.node(numbers.get(id)!) as Point,
    arrow: (arrow: Arrow) => graph.edge(edges.get(keyOf(arrow))!) as Point & { points: Point[] },
  }
}

interface Point {
  x: number
  y: number
}

/** Rounds the corners between the points. */
function curve(points: Point[]) {
  const last = points.length - 1
  const bends = points.slice(1, last).map((point, i) => {
    const next = points[i + 2]
    const end = i + 2 === last ? next : { x: (point.x + next.x) / 2, y: (point.y + next.y) / 2 }
    return `Q${point.x},${point.y} ${end.x},${end.y}`
  })
  return `M${points[0].x},${points[0].y} ${bends.join(' ') || `L${points[last].x},${points[last].y}`}`
}

function Shape({ box }: { box: Box }) {
  return (
    <>
      <title>{box.label}</title>
      <rect width={WIDTH} height={HEIGHT} rx={box.look.startsWith('exchange') ? 16 : 4} />
      <text class="name" x={10} y={18}>{cut(box.title, 19)}</text>
      {box.lines.map((line, i) => <text key={i} x={10} y={34 + 15 * i}>{cut(line, 23)}</text>)}
    </>
  )
}

/** Boxes and arrows from left to right. Nothing moves while only the figures change. */
export function Drawing({ boxes, arrows, label }: { boxes: Box[]; arrows: Arrow[]; label: string }) {
  const structure = JSON.stringify([boxes.map((box) => box.id).sort(), arrows.map(keyOf).sort()])
  const layout = useMemo(() => layOut(boxes, arrows), [structure])
  // the keyboard follows the flow
  const placed = boxes.map((box) => ({ box, ...layout.box(box.id) })).sort((a, b) => a.x - b.x || a.y - b.y)
  return (
    <svg class="map" width={layout.size.width} height={layout.size.height} role="group" aria-label={label}>
      <marker id="tip" viewBox="0 0 8 8" refX={8} refY={4} markerWidth={8} markerHeight={8} markerUnits="userSpaceOnUse" orient="auto"><path d="M0,0 L8,4 L0,8 z" /></marker>
      {arrows.map((arrow) => {
        const { x, y, points } = layout.arrow(arrow)
        return (
          <g key={keyOf(arrow)} class={'route ' + arrow.look} aria-hidden="true">
            <title>{arrow.name}</title>
            <path d={curve(points)} marker-end="url(#tip)" />
            <text x={x} y={y - 5}>{captionOf(arrow)}</text>
            <text x={x} y={y + 14}>{arrow.figure}</text>
          </g>
        )
      })}
      {placed.map(({ box, x, y }) => (
        <g key={box.id} class={box.look} transform={`translate(${x - WIDTH / 2},${y - HEIGHT / 2})`}>
          {box.href ? <a href={box.href}><Shape box={box} /></a> : <g role="img" aria-label={box.label}><Shape box={box} /></g>}
          {box.more && (
            <a href={box.more.href} aria-label={box.more.label}>
              <rect class="more-area" y={HEIGHT} width={WIDTH} height={MORE_HEIGHT} />
              <text class="more" x={10} y={HEIGHT + 15}>{box.more.text}</text>
            </a>
          )}
        </g>
      ))}
    </svg>
  )
}
