/* Whether a member would start with the expected membership. The network probes check its addresses. Pure. */

import { isQuorum, votersOf } from '../../config/ensemble.ts'
import { isOn } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import type { NextStart } from '../../hosts/survey/next-start.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { findSplitBrain } from '../../quorum/rolling-change.ts'
import { isCode } from '../../support/errors.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { nameList } from '../network/model.ts'
import type { Remedy } from '../remedies.ts'
import { checkItem, no, type Outcome, passIfExamined, unknown } from './answer.ts'
import type { MemberEvidence } from './judge.ts'
import { completeVotingView, listChange, quorumList } from './server-lists.ts'

type MembershipEvidence = Pick<MemberEvidence, 'id' | 'answer' | 'release' | 'expected'>

const RESTORE_REMEDY = 'Restore the entries'

/**
 * With reconfigEnabled (3.5 and later), a member adopts the ensemble's membership from the first peer that sends it a
 * vote. This is not assumed if the running membership has version 0, or is known only from a file.
 */
export const adoptsMembership = ({ config }: NextStart, running: Membership | null, release: Release): boolean =>
  running?.version !== 0n && running?.from !== 'file' && release.minor > 4 && isOn(config, 'reconfigEnabled', release)

const listFileOf = ({ config }: NextStart): string => config.dynamic?.file ?? config.file

const isQuorumAlone = (list: Membership, id: number): boolean => isQuorum(list, new Set([BigInt(id)]))

/** Checks that the server would start as a member of an ensemble, and then compares its list with the expected one. */
export function judgeMembership(evidence: MembershipEvidence, nextStart: NextStart): Outcome {
  const { id, answer, expected, release } = evidence
  // `list` is undefined if the dynamic file could not be read, and null if there are no server entries.
  const { config, list } = nextStart
  const file = listFileOf(nextStart)
  if (list === undefined) return unknown(`cannot read ${file}`)
  if (answer?.state === 'standalone') return passIfExamined([{ subject: file }])

  const allowsStandalone = release.minor === 4 || isOn(config, 'standaloneEnabled', release)
  if (allowsStandalone && isSoleServerDown(evidence, list)) {
    return unknown('the only server is down, so it may have been standalone before')
  }
  // A joiner's list may differ from the expected one, as long as the joiner cannot form a quorum by itself.
  if (list !== null && isJoiner(evidence) && !isQuorumAlone(list, id)) return passIfExamined([{ subject: file }])
  if (list === null || (allowsStandalone && votersOf(list).length <= 1)) {
    return noEnsembleFault(id, nextStart, allowsStandalone)
  }

  if (expected === null) return unknown(SETUP_GAPS.noListInUse)
  if (!list.servers.has(BigInt(id))) {
    return no('membership', `server ${id} would not start, because ${file} has no server.${id}`, 'Restore the entry')
  }
  return compareLists({ ...evidence, expected }, nextStart, list)
}

function isSoleServerDown({ id, answer, expected }: MembershipEvidence, list: Membership | null): boolean {
  const isSoleServer = expected?.servers.size === 1 && expected.servers.has(BigInt(id))
  return answer === null && isSoleServer && (list?.servers.size ?? 0) <= 1
}

/**
 * Whether the server has yet to be added, so that the expected list has no entry for it. A voting view lists only
 * voters, so an observer that is missing from it is not a joiner.
 */
function isJoiner({ id, answer, expected }: MembershipEvidence): boolean {
  const isOmittedObserver = expected?.from === 'voting-view' && answer?.state === 'observing'
  return expected?.servers.has(BigInt(id)) === false && !isOmittedObserver
}

function noEnsembleFault(id: number, nextStart: NextStart, allowsStandalone: boolean): Outcome {
  const cause = nextStart.list === null ? 'has no server.N entries' : 'lists only one voter'
  const result = allowsStandalone ? 'start standalone and accept writes of its own' : 'not start'
  return no('membership', `server ${id} would ${result}, because ${listFileOf(nextStart)} ${cause}`, RESTORE_REMEDY)
}

/** A different list is tolerated only if the member adopts the ensemble's, and cannot form a second quorum before. */
function compareLists(
  { id, expected, release }: MembershipEvidence & { readonly expected: Membership },
  nextStart: NextStart,
  list: Membership,
): Outcome {
  const file = listFileOf(nextStart)
  const isVotingView = expected.from === 'voting-view'
  const checkItems = [
    checkItem(file, !isVotingView || list.groups.size === 0, 'the groups and weights in use are not reported'),
  ]
  const difference = listChange(list, expected)
  if (difference === undefined) return passIfExamined(checkItems)

  const problem = `${file} of server ${id} lists ${difference}`
  const startsAsMember = !isQuorumAlone(list, id)
  if (!adoptsMembership(nextStart, expected, release)) {
    const remedy: Remedy = `Restore the list, or deploy the same list on all members and roll it out with "zkops roll restart"`
    return { ...no('membership', problem, remedy), starts: startsAsMember }
  }

  try {
    const quorums = findSplitBrain(quorumList(completeVotingView(expected, list)), quorumList(list))?.quorums
    if (quorums === undefined) {
      return passIfExamined(checkItems, `${problem}, so the server depends on a running peer for the membership`)
    }
    const [currentQuorum, ownQuorum] = quorums.map((ids) => nameList(ids.map(String)))
    return {
      ...no('membership', `${problem}, so ${ownQuorum} could elect a leader beside ${currentQuorum}`, RESTORE_REMEDY),
      starts: startsAsMember,
    }
  } catch (error) {
    // The search throws `usage` if there are too many voters. The answer is then unknown, with a warning.
    if (!isCode(error, 'usage')) throw error
    return passIfExamined([{ subject: file, gap: error.message }], problem)
  }
}
