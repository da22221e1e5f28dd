/* The network paths that restarts will need. They are probed for the plan, and again before each restart. */

import type { RollMember, RollView } from '../../../change/restart/view.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import type { PathReport } from '../../../ensemble/network/model.ts'
import {
  BLOCKED_PATH,
  faultsText,
  IDLE_CAVEAT,
  misdirectedText,
  uncheckedText,
} from '../../../ensemble/network/paths.ts'
import { predatesConfig } from '../../../hosts/survey/next-start.ts'
import { refusal } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { PASSED_NOTE, reasonText, UNCHECKED_NOTE } from '../../../support/plan-phrases.ts'
import { plural } from '../../../support/plural.ts'
import { rollFinding } from '../findings.ts'
import type { Surveys } from '../members/member-facts.ts'
import { deployedList } from '../members/server-lists.ts'
import { isStray, probeFor } from './path-probe.ts'
import type { Roll } from './preflight.ts'

export interface PathJudgement extends Judgement {
  /** Notes for the plan on which paths were checked. */
  readonly notes: readonly string[]
}

/** `ids` are the members that are still to be restarted. */
export async function checkPaths(
  view: RollView,
  ids: readonly number[],
  roll: Roll,
  surveys: Surveys = new Map(),
): Promise<PathJudgement> {
  const restartedMembers = view.members.filter(({ id }) => ids.includes(id))
  const repairsVoter = restartedMembers.some(({ ready, role }) => !ready && role === 'participant')
  if (repairsVoter) return checkRepairPaths(view, restartedMembers, surveys, roll)

  const restartsVoter = restartedMembers.some(({ role }) => role === 'participant')
  const report = await probeFor(view, restartedMembers, surveys, roll, { betweenAllVoters: restartsVoter })
  const faults = relevantFaults(report, ids)
  const notes = notesOf(report)
  const { refused, findings } = judgeMisdirected(report, roll)
  if (refused !== null || faults.length === 0) return { refused, findings, notes }

  const faultText = faultsText(faults)
  if (roll.accept.includes(BLOCKED_PATH)) {
    return { refused: null, findings: [...findings, rollFinding('roll.blocked-path', 'warning', faultText)], notes }
  }

  const advice = repairAdvice(faults, restartedMembers, view, surveys, roll)
  const why = `${faultText}. A restart could leave a member out or stop the ensemble. ${advice}, or pass --accept ${BLOCKED_PATH}`
  return { refused: refusal('blocked-path', why), findings: [], notes }
}

/**
 * A voter that is not serving is restarted first, which cannot break the quorum, so blocked paths are left until it has
 * rejoined. If its file has other addresses than the ensemble uses, they must still lead to the right servers.
 */
async function checkRepairPaths(
  view: RollView,
  restartedMembers: readonly RollMember[],
  surveys: Surveys,
  roll: Roll,
): Promise<PathJudgement> {
  const notes = restartedMembers.length > 1 ? ['the network paths are probed once all voters are serving'] : []
  const hasOtherAddresses = restartedMembers.some((member) => isStray(member, view, surveys, roll))
  if (!hasOtherAddresses) return { refused: null, findings: [], notes }

  const report = await probeFor(view, restartedMembers, surveys, roll, { betweenAllVoters: true })
  return { ...judgeMisdirected(report, roll), notes }
}

/** Refuses `server.N` entries that lead to the wrong servers, or warns about them if the risk is accepted. */
function judgeMisdirected({ misdirected }: PathReport, { accept }: Roll): Judgement {
  if (misdirected.length === 0) return { refused: null, findings: [] }
  const message = misdirectedText(misdirected)
  if (accept.includes('membership')) {
    return { refused: null, findings: [rollFinding('roll.preflight', 'warning', message)] }
  }
  return { refused: refusal('membership', `${message}, or pass --accept membership`), findings: [] }
}

function repairAdvice(
  faults: PathReport['faults'],
  restartedMembers: readonly RollMember[],
  view: RollView,
  surveys: Surveys,
  roll: Roll,
): string {
  const firstTarget = faults[0]!.to
  const oneMemberLacksListener = faults.every(({ unbound, to }) => unbound && to === firstTarget)
  if (oneMemberLacksListener) {
    return `Restart that member first (zkops roll restart --member ${firstTarget}${roll.flags})`
  }

  // A static list is probed as it is on disk, so the fault may be in an edit and not in the network.
  const isEdited = (member: RollMember): boolean =>
    predatesConfig(surveys.get(member.id)) && deployedList(member, view, surveys, roll) !== undefined
  const mayBeBadEdit = restartedMembers.some(
    (member) => isEdited(member) && faults.some(({ from }) => from === member.id),
  )
  const repair = mayBeBadEdit
    ? 'Check the server.N entries in the changed zoo.cfg and the network'
    : 'Repair the network'
  return `${repair} first (zkops health network)`
}

/** Probes what the restart of `member` needs, which for a leader is every path. Throws `refused.*`. */
export async function requirePaths(
  view: RollView,
  member: RollMember,
  roll: Roll,
  surveys: Surveys = new Map(),
): Promise<void> {
  if (!member.ready) return
  const report = await probeFor(view, [member], surveys, roll, { betweenAllVoters: false })
  if (report.misdirected.length > 0 && !roll.accept.includes('membership')) {
    throw new ZkopsError('refused.membership', `cannot restart ${member.name}: ${misdirectedText(report.misdirected)}`)
  }
  const faults = relevantFaults(report, [member.id])
  if (faults.length === 0 || roll.accept.includes(BLOCKED_PATH)) return
  throw new ZkopsError('refused.blocked-path', `cannot restart ${member.name}: ${faultsText(faults)}`, {
    hint: `Repair the network (zkops health network), or pass --accept ${BLOCKED_PATH}.`,
  })
}

/**
 * An `unbound` fault means that the target does not listen on its port. It is ignored if only that member is restarted,
 * because the restart repairs it.
 */
const relevantFaults = ({ faults }: PathReport, ids: readonly number[]): PathReport['faults'] => {
  if (ids.length !== 1) return faults
  return faults.filter(({ unbound, to }) => !unbound || to !== ids[0])
}

function notesOf({ passed, unchecked }: PathReport): readonly string[] {
  const ports = 'quorum and election ports'
  const notes: string[] = []
  if (passed.length > 0) {
    const probed = `${plural(passed.length, 'path')} to the ${ports}`
    notes.push(`${PASSED_NOTE}${probed} ${reasonText(IDLE_CAVEAT)}`)
  }
  if (unchecked.size > 0) notes.push(`${UNCHECKED_NOTE}the paths to the ${ports} from ${uncheckedText(unchecked)}`)
  return notes
}
