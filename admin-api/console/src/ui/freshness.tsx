import { useFreshness, usePulse } from '../data/api'
import { moment } from '../format'
import './freshness.css'

/** Stands in front of a page. It dims one that is old and says since when, and it names what the figures lack. */
export function Freshness() {
  usePulse()
  const { outage, since, missing } = useFreshness()
  if (outage) {
    return <p class="freshness old" role="alert">{sentence(outage)}{since !== undefined && ` This page has not been current since ${moment(since / 1000)}.`}</p>
  }
  return missing ? <p class="freshness" role="status">This page is incomplete, because there was no reply from {missing}.</p> : null
}

const sentence = (text: string) => text.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, '.')
