/*
 * Plans one recovery from all findings. Pure.
 *
 * The order is fixed: save the only copy, stop what serves outside the quorum, remove obstacles, repair or resync, start,
 * remove the other faults, verify. The planner only selects commands. Each has its own gates, which examine the files
 * and the ensemble again.
 */
import { diagnoseCommand } from '../../../ensemble/remedies.ts'
import { latestFirst } from '../../../ensemble/start-order.ts'
import { hex64 } from '../../../support/bigint.ts'
import { forbidsStop } from '../../../support/finding.ts'
import { type Draft, worded } from '../draft.ts'
import { OUTAGE } from '../load.ts'
import { isCause, isSymptom } from '../order.ts'
import { isDataFault } from '../problem.ts'
import type { DiagnoseResult } from '../result.ts'
import { type Evidence, type MemberFacts, memberFacts } from './evidence.ts'
import { damageOf, isDamage, isObstacle, isUnstartedPod, obstaclesOf, serverListFaults } from './obstacles.ts'
import { LOST_DATA, realizedRisks, remedySteps } from './remaining.ts'
import {
  ensembleStep,
  memberStep,
  readingStep,
  reasonOf,
  remedyStep,
  resolving,
  type Step,
  startOrderStep,
  startStep,
} from './steps.ts'

const NETWORK = /^diagnose\.(?:isolated|election-loop|peer-un|sync-timeout|tls|sasl|server-lists)/
const BROKEN_PROCESS = /^diagnose\.fatal-error|^health\.unrecoverable-errors/
const OTHER_HISTORY = /^health\.(?:two-leaders|standalone|znodes-differ|digest-mismatches)|leader-epoch-behind/
const OTHER_QUORUM = /^(?:health\.(?:config|epoch|members|role)-differ|config\.server-lists-differ)/

export function planRecovery(all: readonly Draft[], evidence: Evidence): Pick<DiagnoseResult, 'findings' | 'recovery'> {
  const faults = all.filter((finding) => isCause(finding) && !finding.past && !finding.recovered)
  const steps = faults.length === 0 ? [] : stepsFor(faults, realizedRisks(all, faults), evidence)
  const findings = all.map((finding) => {
    const next = steps.find(({ isNextFor }) => isNextFor?.includes(finding))?.command
    return worded(next === undefined ? finding : { ...finding, next })
  })
  const distinct = new Map(
    steps.map(({ resolves, isNextFor, ...step }) => [step.command ?? step.why + step.manual, step]),
  )
  return { findings, recovery: [...distinct.values()] }
}

/** Every fault is resolved by a step, or follows from one that is, or gets its remedy as a step. */
function stepsFor(faults: readonly Draft[], risks: readonly Draft[], evidence: Evidence): readonly Step[] {
  const { target, collected } = evidence
  if (collected === undefined && target?.servers.some(({ exec }) => exec)) {
    return [{ why: "the recovery depends on the state of the members' hosts", command: diagnoseCommand(target) }]
  }
  const members = memberFacts(faults, evidence)
  const { protect, restore } = memberSteps(members, faults, evidence)
  const resolved = new Set([...protect, ...restore].flatMap(({ resolves = [] }) => resolves))
  const open = faults.filter(
    (fault) => !resolved.has(fault) && !faults.some(({ code }) => code === fault.consequenceOf),
  )
  const causes = open.filter(({ code }) => faults.some(({ consequenceOf }) => consequenceOf === code))
  const others = open.filter((fault) => !causes.includes(fault))
  return [
    ...protect,
    ...remedySteps(causes, faults[0]),
    ...restore,
    ...remedySteps([...others, ...risks], faults[0]),
    ensembleStep('health check', 'verify the result', evidence),
  ]
}

interface MemberSteps {
  /** These keep writes from being lost, so nothing comes before them. */
  readonly protect: readonly Step[]
  readonly restore: readonly Step[]
}

function memberSteps(members: readonly MemberFacts[], faults: readonly Draft[], evidence: Evidence): MemberSteps {
  // These say only that members are missing, so they end with the steps that bring the members back.
  const absences = faults.filter((fault) => isAbsence(fault) && !isObstacle(fault))
  const conflicts = faults.filter(({ code }) =>
    [OTHER_HISTORY, OTHER_QUORUM, LOST_DATA].some((codes) => codes.test(code)),
  )
  const endingAbsence = (step: Step): Step => resolving(step, [...(step.resolves ?? []), ...absences])
  // No files are repaired until it is decided which history to keep.
  const damage = members.flatMap((member) => (isMissing(member) ? endedByRepair(member) : (damageOf(member) ?? [])))
  const endingConflict = (step: Step): Step => resolving(step, [...conflicts, ...absences, ...damage])
  const unsaved = members.filter((member) => member.faults.some(forbidsStop))
  const save = (member: MemberFacts): Step =>
    resolving(
      memberStep('save', member, `${member.name} has data only in memory, so do not stop it`, evidence),
      member.faults.filter((fault) => forbidsStop(fault) || isDamage(fault, member)),
    )
  const leader = members.find(({ state, outsider }) => state === 'leading' && !outsider)
  const outsiders = members.filter((member) => hasOtherHistory(member, leader))
  const setAside = outsiders.map((member) =>
    endingConflict(memberStep('set aside', member, `${member.name} may have writes from outside the quorum`, evidence)),
  )
  // A snapshot needs a serving member, and disks that can take it.
  const canSave = ({ condition }: MemberFacts): boolean =>
    /serving|standalone|unknown/.test(condition) && members.every(({ access }) => !access?.some(isError))
  const choice = historyChoice(members, leader, faults, evidence)
  // A member must not be connected to a leader that may have the wrong history.
  const hasRival = leader !== undefined || members.some(({ isOverruled }) => isOverruled)
  const network = choice && hasRival ? [] : networkSteps(members, faults, evidence)
  const obstacles = [
    ...members.flatMap((member) =>
      obstaclesOf(member, evidence).map((step) => (isMissing(member) ? endingAbsence(step) : step)),
    ),
    ...network.map(endingAbsence),
  ]
  const first = unsaved.filter(canSave).map(save)
  if (choice !== undefined) return { protect: first, restore: [...obstacles, ...choice.map(endingConflict)] }
  const others = members.filter((member) => !outsiders.includes(member) && !unsaved.includes(member))
  const repairs = repairSteps(others, leader !== undefined, evidence)
  const rejoin = (member: MemberFacts): Step =>
    resolving(memberStep('rejoin', member, `${member.name} has to rejoin`, evidence), [
      ...endedByRepair(member),
      ...serverListFaults(member),
    ])
  return {
    protect: [...first, ...(leader === undefined ? [] : setAside)],
    restore: [
      ...obstacles,
      ...(others.some(isMissing) ? repairs.map(endingAbsence) : repairs),
      ...unsaved.filter((member) => !canSave(member)).map(save),
      ...(leader === undefined ? setAside : []),
      ...outsiders.map(rejoin),
    ],
  }
}

const isMissing = ({ condition }: MemberFacts): boolean => condition !== 'serving' && condition !== 'unknown'

const isAbsence = (fault: Draft): boolean =>
  OUTAGE.test(fault.code) ||
  isSymptom(fault) ||
  /^(?:diagnose\.not-running|health\.(?:read-only|learners-stuck))/.test(fault.code)

/** What ends with the old process and its files. An obstacle that is still there has had its own step. */
function endedByRepair(member: MemberFacts): readonly Draft[] {
  return member.faults.filter((fault) => {
    const { code, source } = fault
    if (source !== 'log') return isDamage(fault, member) || BROKEN_PROCESS.test(code) || source === 'doctor'
    return !isSymptom(fault) && (isError(fault) || isDataFault(code))
  })
}

const isError = ({ severity }: Pick<Draft, 'severity'>): boolean => severity === 'error'

/** Data of an epoch that neither the member nor the leader has reached comes from another ensemble. */
function hasOtherHistory(member: MemberFacts, leader: MemberFacts | undefined): boolean {
  const { outsider, condition, hasData, listsNoPeer, logged, epoch = NaN, dataEpoch = 0 } = member
  const wasAlone = listsNoPeer || (logged?.role === 'standalone' && leader !== undefined)
  const isForeign = dataEpoch > Math.max(epoch, leader?.epoch ?? NaN)
  return outsider ?? (condition === 'down' && hasData === true && (wasAlone || isForeign))
}

/** The member with the latest data starts first, even if it needs a repair, because a quorum without it would lose that. */
function repairSteps(members: readonly MemberFacts[], hasLeader: boolean, evidence: Evidence): readonly Step[] {
  const ordered = members.toSorted(startOrder)
  const [latest] = ordered.toSorted((a, b) => latestFirst(a.lastZxid, b.lastZxid))
  const runningHasLatest = members.some(
    ({ condition, lastZxid }) => condition !== 'down' && lastZxid === latest!.lastZxid,
  )
  const stepsOf = (member: MemberFacts): readonly Step[] =>
    repairOf(member, evidence).map((step) => resolving(step, endedByRepair(member)))
  if (latest?.lastZxid === undefined || runningHasLatest) {
    const steps = ordered.flatMap(stepsOf)
    const isByHand = evidence.bundleFlags === undefined || steps.some(({ manual }) => manual !== undefined)
    const isOrderOpen =
      latest?.lastZxid === undefined && members.filter(({ condition }) => condition === 'down').length > 1
    return !hasLeader && isByHand && isOrderOpen ? [startOrderStep, ...steps] : steps
  }
  const reason = `; it has the latest data (${hex64(latest.lastZxid)}), so it starts first`
  const first = stepsOf(latest).map((step) => ({ ...step, why: step.why + reason }))
  return [...first, ...ordered.filter((member) => member !== latest).flatMap(stepsOf)]
}

/** Intact members with the latest data complete the quorum, against which the others are then repaired. */
function startOrder(a: MemberFacts, b: MemberFacts): number {
  const rank = (one: MemberFacts): number =>
    (one.hasData === false || damageOf(one) ? 1 : 0) + (one.condition === 'down' ? 0 : 2)
  return rank(a) - rank(b) || latestFirst(a.lastZxid, b.lastZxid) || (b.epoch || 0) - (a.epoch || 0)
}

/** The network is suspect if members without a fault of their own do not join a quorum, or are enough to form one. */
function networkSteps(members: readonly MemberFacts[], faults: readonly Draft[], evidence: Evidence): readonly Step[] {
  const waiting = members.filter(
    (member) =>
      /cut-off|no-leader/.test(member.condition) &&
      [...repairOf(member, evidence), ...obstaclesOf(member, evidence)].length === 0,
  )
  const hasLeader = members.some(({ state, outsider }) => state === 'leading' && !outsider)
  if (waiting.length <= (hasLeader ? 0 : members.length / 2)) return []
  const cause = faults.find(({ code, consequenceOf }) => NETWORK.test(code) && !consequenceOf)
  const why = `the evidence does not decide which path ${waiting[0]!.name} lacks`
  return [...(cause === undefined ? [] : [remedyStep(cause)]), ensembleStep('health network', why, evidence)]
}

function repairOf(member: MemberFacts, evidence: Evidence): readonly Step[] {
  const { id, name, faults, condition } = member
  if (isUnstartedPod(member, evidence)) return []
  const damage = damageOf(member)
  const refusesLeader = faults.find(({ code }) => code === 'diagnose.leader-epoch-behind')
  // A member that runs has loaded its files, so no repair of them would make it accept the leader.
  if (refusesLeader !== undefined && (damage === undefined || condition !== 'down')) {
    return [memberStep('resync', member, reasonOf(refusesLeader), evidence)]
  }
  if (damage !== undefined) {
    const why = `the files of ${name} need a repair (${damage.code})`
    const isLocal = evidence.bundleFlags === undefined && (damage.next ?? damage.inquiry) !== undefined
    return isLocal
      ? [{ ...readingStep(damage), why }, startStep(member)]
      : [memberStep('repair', member, why, evidence)]
  }
  if (condition === 'down') {
    const isBlocked = obstaclesOf(member, evidence).length > 0
    const why = isBlocked ? `once that is corrected, ${name} has to start` : `${name} is not running`
    return [memberStep('repair', member, why, evidence)]
  }
  const isStuck = /cut-off|no-leader|unreachable/.test(condition)
  const broken = faults.find(
    (fault) =>
      BROKEN_PROCESS.test(fault.code) || (isStuck && isObstacle(fault) && !/^health|client-port/.test(fault.code)),
  )
  if (broken === undefined || evidence.bundleFlags === undefined) return []
  const scope = evidence.present?.members.length === 1 ? '--accept downtime' : `--member ${id}`
  return [ensembleStep(`roll restart ${scope}`, `${name} needs a new process after ${broken.code}`, evidence)]
}

/** The steps if the quorum may not have the ensemble's data. Starting or resyncing a member could then lose it. */
function historyChoice(
  members: readonly MemberFacts[],
  leader: MemberFacts | undefined,
  faults: readonly Draft[],
  evidence: Evidence,
): readonly Step[] | undefined {
  const isEmptied = ({ condition, emptyTree, hasData, faults }: MemberFacts): boolean =>
    condition === 'serving' ? emptyTree === true : hasData === false && !faults.some(forbidsStop)
  const holders = members.filter((member) => !isEmptied(member))
  const isAhead = (one: MemberFacts): boolean =>
    one.condition !== 'serving' &&
    !one.outsider &&
    !one.listsNoPeer &&
    !damageOf(one) &&
    one.epoch! > (leader?.epoch ?? NaN)
  const lacksMajority = leader === undefined && holders.length > 0 && 2 * holders.length <= members.length
  const isDoubtful = members.some(isAhead) || lacksMajority || holders.some(({ isOverruled }) => isOverruled)
  if (isDoubtful && holders.length === 1) {
    return [memberStep('keep', holders[0]!, `only ${holders[0]!.name} has data, and the others were emptied`, evidence)]
  }
  const conflict = faults.find((one) => isError(one) && OTHER_HISTORY.test(one.code))
  const isExplained =
    members.some(({ outsider }) => outsider) || (conflict?.source === 'log' && evidence.hosts.length > 0)
  if (!isDoubtful && (conflict === undefined || isExplained)) return undefined
  const divergent = members.find(({ id }) => [conflict?.evidence?.divergent].flat().includes(String(id)))
  if (divergent !== undefined && !isDoubtful && !leader?.emptyTree) {
    return [
      memberStep('resync', divergent, `the data of ${divergent.name} differs from that of the majority`, evidence),
    ]
  }
  const why = 'the members have different histories, and the evidence does not decide which to keep'
  if (evidence.bundleFlags === undefined) {
    return [
      { why, manual: 'Keep all files, and run "zkops data compare" on copies of the data directories of all members.' },
    ]
  }
  const manual = `Run "zkops data repair --member ID" with "--remedy data.set-aside" to give up that member's history, or with "--remedy data.resync-others" to keep only that one. Both export what they discard.`
  return [ensembleStep('data compare', why, evidence), { why: 'the writes of one side will be lost', manual }]
}
