/* Whether Kubernetes could start a member's pod again. Pure. */

import { DELETED_CLAIM_REMEDY, deletedClaimText } from '../../net/platform/pod-needs.ts'
import type { PodStart } from '../../net/platform/pod-start.ts'
import { checkItem, no, type Outcome, passIfExamined } from './answer.ts'

const LIST = new Intl.ListFormat('en-GB')

export function judgePodStart(id: number, { needs, unread }: PodStart): Outcome {
  const gone = needs.filter(({ state }) => state === 'gone').map(({ kind, name }) => `${kind} ${name}`)
  if (gone.length > 0) {
    const problem = `server ${id} would not start: its pod needs ${LIST.format(gone)}, which ${gone.length === 1 ? 'does' : 'do'} not exist`
    return no('config.rejected', problem, 'Apply the missing manifests before any pod ends')
  }
  const deleted = needs.find(({ state }) => state === 'deleted')
  if (deleted !== undefined) return no('moved-data', `server ${id}: ${deletedClaimText(deleted)}`, DELETED_CLAIM_REMEDY)

  const items = needs.map((need) => ({ subject: need.name, gap: need.state === 'unknown' ? need.why : undefined }))
  return passIfExamined([checkItem('its pod', unread === undefined, unread ?? ''), ...items])
}
