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
  /** Its lines do not change with the figures, and tell arrows between the same boxes apart. */
  caption: string[]
  figure: string
}

const WIDTH = 152
const LINE = 15
const MORE_HEIGHT = 24
const LETTER_WIDTH = 6.6
const TITLE_LETTERS = 17
const TITLE_LINES = 4

/** Leaves out the middle, because related names share their beginning and differ at their end. */
function cut(text: string, most: number) {
  const letters = [...text]
  const head = Math.floor((most - 1) / 3)
  return letters.length > most ? [...letters.slice(0, head), '…', ...letters.slice(head + 1 - most)].join('') : text
}

/** Breaks a name into lines, after its dots and dashes where it can. */
function wrap(name: string) {
  const lines = ['']
  for (const word of name.match(new RegExp(`[^-._:/ ]{1,${TITLE_LETTERS - 1}}[-._:/ ]?|.`, 'gsu')) ?? []) {
    if ([...lines[lines.length - 1] + word].length > TITLE_LETTERS) {
      lines.push('')
    }
    lines[lines.length - 1] += word
  }
  return lines.length > TITLE_LINES ? [lines[0] + '…', ...lines.slice(1 - TITLE_LINES)] : lines
}

const heightOf = (box: Box) => 14 + LINE * (wrap(box.title).length + box.lines.length)
const captionOf = (arrow: Arrow) => arrow.caption.map((line) => cut(line, 26))
const keyOf = (arrow: Arrow) => JSON.stringify([arrow.from, arrow.to, arrow.caption])

/** The library keeps its nodes in plain objects, so it gets numbers in place of the users' names. */
function layOut(boxes: Box[], arrows: Arrow[]) {
  const numbers = new Map(boxes.map((box) => box.id).sort().map((id, i) => [id, String(i)]))
  const graph = new dagre.graphlib.Graph({ multigraph: true })
  graph.setGraph({ rankdir: 'LR', nodesep: MORE_HEIGHT + 2, ranksep: 20, edgesep: 14, marginx: 6, marginy: MORE_HEIGHT })
  boxes.slice().sort((a, b) => a.id.localeCompare(b.id)).forEach((box) => graph.setNode(numbers.get(box.id)!, { width: WIDTH, height: heightOf(box) }))
  const edges = new Map(
    [...arrows].sort((a, b) => keyOf(a).localeCompare(keyOf(b))).map((arrow, i) => {
      const edge = { v: numbers.get(arrow.from)!, w: numbers.get(arrow.to)!, name: String(i) }
      const lines = captionOf(arrow)
      // The line passes the middle of its label, and the caption stands above it.
      graph.setEdge(edge, { width: Math.max(7, ...lines.map((line) => line.length)) * LETTER_WIDTH, height: 2 * LINE * Math.max(1, lines.length), labelpos: 'c' })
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
  const title = wrap(box.title)
  return (
    <>
      <title>{box.label}</title>
      <rect width={WIDTH} height={heightOf(box)} rx={box.look.startsWith('exchange') ? 16 : 6} />
      {title.map((line, i) => <text key={i} class="name" x={10} y={18 + LINE * i}>{line}</text>)}
      {box.lines.map((line, i) => <text key={i} x={10} y={19 + LINE * (title.length + i)}>{cut(line, 21)}</text>)}
    </>
  )
}

/** Boxes and arrows from left to right. Nothing moves while only the figures change. */
export function Drawing({ boxes, arrows, label }: { boxes: Box[]; arrows: Arrow[]; label: string }) {
  const structure = JSON.stringify([boxes.map((box) => [box.id, heightOf(box)]).sort(), arrows.map(keyOf).sort()])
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
            <title>{arrow.caption.join(', ')}</title>
            <path d={curve(points)} marker-end="url(#tip)" />
            {captionOf(arrow).map((line, i, all) => <text key={i} x={x} y={y - 5 - LINE * (all.length - 1 - i)}>{line}</text>)}
            <text class="figure" x={x} y={y + 14}>{arrow.figure}</text>
          </g>
        )
      })}
      {placed.map(({ box, x, y }) => (
        <g key={box.id} class={box.look} transform={`translate(${x - WIDTH / 2},${y - heightOf(box) / 2})`}>
          {box.href ? <a href={box.href}><Shape box={box} /></a> : <g role="img" aria-label={box.label}><Shape box={box} /></g>}
          {box.more && (
            <a href={box.more.href} aria-label={box.more.label}>
              <rect class="more-area" y={heightOf(box)} width={WIDTH} height={MORE_HEIGHT} />
              <text class="more" x={10} y={heightOf(box) + 15}>{box.more.text}</text>
            </a>
          )}
        </g>
      ))}
    </svg>
  )
}
