/* Whether a member would start with the expected membership. The network probes check its addresses. Pure. */

import { isQuorum, votersOf } from '../../config/ensemble.ts'
import { isOn } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { findSplitBrain } from '../../quorum/rolling-change.ts'
import { isCode } from '../../support/errors.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { nameList } from '../network/model.ts'
import type { Remedy } from '../remedies.ts'
import { checkItem, no, type Outcome, passIfExamined, unknown } from './answer.ts'
import type { MemberEvidence } from './judge.ts'
import type { NextStart } from './next-start.ts'
import { completeVotingView, listChange, quorumList } from './server-lists.ts'

type MembershipEvidence = Pick<MemberEvidence, 'id' | 'answer' | 'release' | 'expected'>

const RESTORE = 'Restore the entries'

/** With reconfigEnabled, a member adopts the ensemble's membership from the first peer that sends it a vote. */
export const adoptsMembership = ({ config }: NextStart, running: Membership | null, release: Release): boolean =>
  running?.version !== 0n && running?.from !== 'file' && release.minor > 4 && isOn(config, 'reconfigEnabled', release)

const listFileOf = ({ config }: NextStart): string => config.dynamic?.file ?? config.file

const isQuorumAlone = (list: Membership, id: number): boolean => isQuorum(list, new Set([BigInt(id)]))

export function judgeMembership(evidence: MembershipEvidence, next: NextStart): Outcome {
  const { id, answer, expected, release } = evidence
  const { config, list } = next
  const file = listFileOf(next)
  if (list === undefined) return unknown(`cannot read ${file}`)
  if (answer?.state === 'standalone') return passIfExamined([{ subject: file }])

  const allowsStandalone = release.minor === 4 || isOn(config, 'standaloneEnabled', release)
  if (allowsStandalone && isSoleServerDown(evidence, list)) {
    return unknown('the only server is down, so it may have been standalone before')
  }
  if (list !== null && isJoiner(evidence) && !isQuorumAlone(list, id)) return passIfExamined([{ subject: file }])
  if (list === null || (allowsStandalone && votersOf(list).length <= 1)) {
    return noEnsembleFault(id, next, allowsStandalone)
  }

  if (expected === null) return unknown(SETUP_GAPS.noListInUse)
  if (!list.servers.has(BigInt(id))) {
    return no('membership', `server ${id} would not start, because ${file} has no server.${id}`, 'Restore the entry')
  }
  return compareLists({ ...evidence, expected }, next, list)
}

function isSoleServerDown({ id, answer, expected }: MembershipEvidence, list: Membership | null): boolean {
  const isSoleServer = expected?.servers.size === 1 && expected.servers.has(BigInt(id))
  return answer === null && isSoleServer && (list?.servers.size ?? 0) <= 1
}

/** A joiner stores the ensemble's list, which has no entry for it until it is added. A voting view also lacks observers. */
function isJoiner({ id, answer, expected }: MembershipEvidence): boolean {
  const isOmittedObserver = expected?.from === 'voting-view' && answer?.state === 'observing'
  return expected?.servers.has(BigInt(id)) === false && !isOmittedObserver
}

function noEnsembleFault(id: number, next: NextStart, allowsStandalone: boolean): Outcome {
  const cause = next.list === null ? 'has no server.N entries' : 'lists only one voter'
  const result = allowsStandalone ? 'start standalone and accept writes of its own' : 'not start'
  return no('membership', `server ${id} would ${result}, because ${listFileOf(next)} ${cause}`, RESTORE)
}

/** A different list is tolerated only if the member adopts the ensemble's, and cannot form a second quorum before. */
function compareLists(
  { id, expected, release }: MembershipEvidence & { readonly expected: Membership },
  next: NextStart,
  list: Membership,
): Outcome {
  const file = listFileOf(next)
  const isPartial = expected.from === 'voting-view'
  const checkItems = [
    checkItem(file, !isPartial || list.groups.size === 0, 'the groups and weights in use are not reported'),
  ]
  const change = listChange(list, expected)
  if (change === undefined) return passIfExamined(checkItems)

  const problem = `${file} of server ${id} lists ${change}`
  const starts = !isQuorumAlone(list, id)
  if (!adoptsMembership(next, expected, release)) {
    const remedy: Remedy = ({ live }) =>
      `Restore the list, or deploy the same list on all members and roll it out with "${live('roll restart')}"`
    return { ...no('membership', problem, remedy), starts }
  }

  try {
    const quorums = findSplitBrain(quorumList(completeVotingView(expected, list)), quorumList(list))?.quorums
    if (quorums === undefined) {
      return passIfExamined(checkItems, `${problem}, so the server depends on a running peer for the membership`)
    }
    const [current, own] = quorums.map((ids) => nameList(ids.map(String)))
    return { ...no('membership', `${problem}, so ${own} could elect a leader beside ${current}`, RESTORE), starts }
  } catch (error) {
    if (!isCode(error, 'usage')) throw error
    return passIfExamined([{ subject: file, gap: error.message }], problem)
  }
}
