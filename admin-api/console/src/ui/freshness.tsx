import { useFreshness, usePulse } from '../data/api'
import { moment, sentence } from '../format'
import { Notice } from './status'

/** Stands in front of a page. It dims one that is old and says since when, and it names what the figures lack. */
export function Freshness() {
  usePulse()
  const { outage, since, missing } = useFreshness()
  if (outage) {
    return (
      <div class="outage">
        <Notice severity="critical" role="alert" title={sentence(outage)}>{since !== undefined && `This page has not been current since ${moment(since / 1000)}.`}</Notice>
      </div>
    )
  }
  return missing ? <Notice severity="warning" role="status">This page is incomplete, because there was no reply from {missing}.</Notice> : null
}
